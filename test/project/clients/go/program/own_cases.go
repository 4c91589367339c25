package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"runtime"
	"strings"
	"time"

	"program/suite"
	"program/types"
)

// user has a client of each of two packages, as a program that calls two services has.
type user struct {
	ctx   context.Context
	types *types.TypesClient
	suite *suite.SuiteClient
}

func runOwnCase(name string) (err error) {
	defer func() {
		if failure := recover(); failure != nil {
			err = fmt.Errorf("%v", failure)
		}
	}()
	u := user{context.Background(), types.NewTypesClient(), suite.NewSuiteClient()}
	defer u.types.Close()
	defer u.suite.Close()
	ownCases[name](u)
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func expectEqual(found, expected any) {
	if !reflect.DeepEqual(found, expected) {
		panic(fmt.Sprintf("expected %#v, found %#v", expected, found))
	}
}

func expectError(err, target error, text string) {
	if !errors.Is(err, target) || !strings.Contains(err.Error(), text) {
		panic(fmt.Sprintf("expected %v with %q, found %v", target, text, err))
	}
}

// await asks until the call with this key is in that state.
func (u user) await(key string, state suite.State) {
	for must(u.suite.State(u.ctx, key)) != state {
		runtime.Gosched()
	}
}

var ownCases = map[string]func(user){
	"structs": func(u user) {
		ada := types.Person{
			Name:      "Ada",
			Born:      time.Date(1815, 12, 10, 1, 2, 3, 4e6, time.UTC),
			Addresses: []types.Address{{Street: "a", City: new("London")}, {Street: "b", Country: new("")}},
			Contact:   &types.PersonContact{Email: "ada@example.org", Phones: []string{}},
		}
		expectEqual(must(u.types.Person(u.ctx, ada)), ada)
		expectEqual(must(u.types.List(u.ctx, nil)), []string{})
		expectEqual(must(u.types.Sum(u.ctx, "kg", nil, 1, 2)), types.SumResult{Unit: "kg", Total: 3})
		expectEqual(must(u.types.Sum(u.ctx, "g", new(10.0), 1, 2)).Total, 30.0)
		expectEqual(must(u.types.Mirror(u.ctx, types.Point{X: 1, Y: -2})), types.Point{X: -1, Y: 2})
	},
	"unions and enums": func(u user) {
		expectEqual(must(u.types.Shape(u.ctx, types.ShapeCircle{Radius: 2})), types.ShapeCircle{Radius: 2})
		expectEqual(must(u.types.Shape(u.ctx, &types.ShapeRectangle{Width: 1})), types.ShapeRectangle{Width: 1})
		expectEqual(must(u.types.Either(u.ctx, nil)), nil)
		document := types.JSONMap{"a": types.JSONList{types.JSONNumber(1), nil, types.JSONString("x")}}
		expectEqual(must(u.types.JSON(u.ctx, document)), document)
		expectEqual(string(must(u.types.Direction(u.ctx, types.DirectionNorth))), "north")
		expectEqual(must(u.types.Level(u.ctx, 5)), types.Level5)
		expectEqual(must(u.types.Setting(u.ctx, types.SettingValue2Point5)).String(), "2.5")
	},
	"absent, null or there": func(user) {
		var absent types.Maybe[int]
		value, ok := types.Some(0).Get()
		expectEqual([]any{value, ok, types.Some(0).IsAbsent(), types.Some(0).IsNull()}, []any{0, true, false, false})
		expectEqual([]bool{absent.IsAbsent(), absent.IsNull()}, []bool{true, false})
		expectEqual([]bool{types.Null[int]().IsAbsent(), types.Null[int]().IsNull()}, []bool{false, true})
	},
	"a Maybe passes through encoding/json": func(user) {
		sent := []types.Maybe[int]{types.Some(0), types.Null[int]()}
		text := must(json.Marshal(sent))
		expectEqual(string(text), "[0,null]")
		var back []types.Maybe[int]
		expectEqual(json.Unmarshal(text, &back), nil)
		expectEqual(back, sent)
	},
	"any takes Go's own values": func(u user) {
		sent := map[string]any{
			"numbers": []int{1, -2},
			"great":   uint64(math.MaxUint64),
			"shape":   &types.ShapeCircle{Radius: 1},
			"setting": types.SettingValueAuto,
			"keys":    map[int]bool{1: true},
			"none":    (*string)(nil),
		}
		expectEqual(must(u.types.Anything(u.ctx, sent)), map[string]any{
			"numbers": []any{1.0, -2.0},
			"great":   new(big.Int).SetUint64(math.MaxUint64),
			"shape":   map[string]any{"kind": "circle", "radius": 1.0},
			"setting": "auto",
			"keys":    []types.MapEntry[any, any]{{Key: 1.0, Value: true}},
			"none":    nil,
		})
	},
	"values that do not fit": func(u user) {
		// A closed client shows that nothing is sent.
		u.types.Close()
		cycle := []any{nil}
		cycle[0] = cycle
		person := types.Person{Addresses: []types.Address{{}, {Street: "\xff"}}}
		for place, err := range map[string]error{
			"args[0].addresses[1].street: expected UTF-8": errorOf(u.types.Person(u.ctx, person)),
			"args[0]: expected Shape, found nil":          errorOf(u.types.Shape(u.ctx, (*types.ShapeCircle)(nil))),
			`args[0]: expected "north"`:                   errorOf(u.types.Direction(u.ctx, "up")),
			"args[0]: expected bigint, found nil":         errorOf(u.types.Huge(u.ctx, nil)),
			"args[0]: expected a bigint of at most 64":    errorOf(u.types.Huge(u.ctx, new(big.Int).Lsh(big.NewInt(1), 64))),
			"args[0]: expected a date":                    errorOf(u.types.Moment(u.ctx, time.Unix(1<<50, 0))),
			"args[0].f: expected a value that can be":     errorOf(u.types.Anything(u.ctx, map[string]any{"f": func() {}})),
			"at most 128 levels":                          errorOf(u.types.Anything(u.ctx, cycle)),
			`args[0]: expected no key "__proto__"`:        errorOf(u.types.Dictionary(u.ctx, map[string]uint32{"__proto__": 1})),
			"args[0]: expected each key once": errorOf(
				u.types.Attributes(u.ctx, types.Attributes{Extra: map[string]string{"id": ""}})),
		} {
			expectError(err, types.ErrInvalidArgument, place)
		}
	},
	"errors work with errors.Is and errors.As, across packages": func(u user) {
		err := fmt.Errorf("wrapped: %w", u.suite.Fail(u.ctx, "gone", 7))
		expectError(err, suite.ErrNotFound, "gone")
		expectError(err, types.ErrNotFound, "gone")
		expectEqual(errors.Is(err, suite.ErrAborted), false)
		var failure *suite.CellError
		expectEqual(errors.As(err, &failure) && failure.Data == 7.0, true)

		late, cancel := context.WithTimeout(u.ctx, time.Millisecond)
		defer cancel()
		expectError(u.suite.Hang(late, "go late"), context.DeadlineExceeded, "DEADLINE_EXCEEDED")
		cancelled, cancel := context.WithCancel(u.ctx)
		cancel()
		expectError(u.suite.Hang(cancelled, "go never"), context.Canceled, "CANCELLED")
		expectEqual(must(u.suite.State(u.ctx, "go never")), suite.StateUnseen)
	},
	"the cause of a context is not taken for the call's own error": func(u user) {
		// An errgroup cancels with the error of the first call that fails.
		ctx, cancel := context.WithCancelCause(u.ctx)
		go func() {
			u.await("go sibling", suite.StateRunning)
			cancel(&suite.CellError{Code: suite.ErrCancelled, Data: map[string]any{"started": false}})
		}()
		err := u.suite.Hang(ctx, "go sibling")
		expectError(err, context.Canceled, "suite.hang")
		expectEqual(err.(*suite.CellError).NotStarted(), false)
	},
	"both streams take turns": func(u user) {
		turns := make(chan string, 1)
		turns <- "a"
		words := func(yield func(string, error) bool) {
			for word := range turns {
				if !yield(word, nil) {
					return
				}
			}
		}
		last := ""
		for word, err := range u.suite.Prefixed(u.ctx, "+", words) {
			if last = must(word, err); len(last) < 4 {
				turns <- last
			} else {
				close(turns)
			}
		}
		expectEqual(last, "+++a")
	},
	"a stream parameter that fails": func(u user) {
		broken := errors.New("the disk broke")
		numbers := func(yield func(float64, error) bool) { _ = yield(1, nil) && yield(0, broken) }
		expectError(errorOf(u.suite.Total(u.ctx, numbers, nil)), broken, "the disk broke")
		expectError(errorOf(u.types.Gather(u.ctx, types.StreamOf[types.Shape](nil))), types.ErrInvalidArgument, "item:")
		expectEqual(must(u.suite.Total(u.ctx, suite.StreamOf(1.0, 2.0), nil)), 3.0)
	},
	"a context ends a stream while the loop is busy": func(u user) {
		ctx, cancel := context.WithCancel(u.ctx)
		defer cancel()
		var last error
		for _, last = range u.suite.Endless(ctx, "go busy") {
			cancel()
			u.await("go busy", suite.StateStopped)
		}
		expectError(last, suite.ErrCancelled, "suite.endless")
	},
	"a dropped client ends after its calls": func(u user) {
		u.await("go dropped", suite.StateUnseen)
		before := runtime.NumGoroutine()
		// The first credit does not cover so many items.
		for number, err := range suite.NewSuiteClient().Count(u.ctx, 30_000, nil) {
			if must(number, err)%5000 == 0 {
				runtime.GC()
			}
		}
		for runtime.NumGoroutine() > before {
			runtime.GC()
		}
	},
	"Close ends open calls and leaves no goroutine": func(u user) {
		before := runtime.NumGoroutine()
		client, over := suite.NewSuiteClient(), make(chan error)
		go func() { over <- client.Hang(u.ctx, "go closed") }()
		u.await("go closed", suite.StateRunning)
		client.Close()
		expectError(<-over, suite.ErrCancelled, "closed")
		u.suite.Close()
		for runtime.NumGoroutine() > before {
			time.Sleep(time.Millisecond)
		}
	},
}
