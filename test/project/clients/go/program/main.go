// The Go program of the suite. ../../README.md has its commands.
package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"sync"
	"sync/atomic"

	"program/names"
	"program/suite"
	"program/types"
	"program/vectors"
)

type command struct {
	Do, Client, Service, Home, Method, Args, Items, Key, Name string
	Repeat, TimeoutMs, Count, Threads                         int
}

type client interface {
	io.Closer
	Connect(context.Context) error
}

// session is what stays between commands.
type session struct {
	client  client
	methods map[string]suite.SuiteMethod
	stream  *stream
	// cancel and unload end what start and load have begun.
	cancel func() error
	unload func() (any, error)
}

func main() {
	var s session
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	for input.More() {
		next := command{Repeat: 1}
		if err := input.Decode(&next); err != nil {
			panic(err)
		}
		if value, err := s.perform(next); err != nil {
			output.Encode(map[string]any{"error": describe(err)})
		} else {
			output.Encode(map[string]any{"ok": value})
		}
	}
}

// describe takes the CellError of any of the packages.
func describe(err error) map[string]any {
	if _, ok := err.(interface{ CellCode() string }); !ok {
		return map[string]any{"code": "UNKNOWN", "message": err.Error(), "retryable": false}
	}
	field := func(name string) any { return reflect.ValueOf(err).Elem().FieldByName(name).Interface() }
	fields := map[string]any{"code": field("Code"), "message": field("Message"), "retryable": field("Retryable")}
	if data := field("Data"); data != nil {
		bytes, _ := suite.SuiteData(data)
		fields["data"] = hex.EncodeToString(bytes)
	}
	return fields
}

func (s *session) perform(c command) (any, error) {
	switch c.Do {
	case "open":
		s.open(c)
		return true, nil
	case "connect":
		return true, s.client.Connect(context.Background())
	case "close":
		return true, s.client.Close()
	case "call":
		return s.call(c)
	case "stream":
		return true, s.openStream(c)
	case "take":
		return s.stream.take(c.Count)
	case "leave":
		s.leave()
		return true, nil
	case "start":
		s.start(c.Key)
		return true, nil
	case "cancel":
		return true, s.cancel()
	case "load":
		s.load(c.Threads)
		return true, nil
	case "unload":
		return s.unload()
	case "own":
		return true, runOwnCase(c.Name)
	}
	return nil, fmt.Errorf("unknown command %q", c.Do)
}

func (s *session) open(c command) {
	if s.client != nil {
		s.client.Close()
	}
	switch c.Client {
	case "types":
		s.client, s.methods = types.NewTypesClient(types.SuiteOptions(c.Home, c.Service)...), types.SuiteMethods
	case "suite":
		s.client, s.methods = suite.NewSuiteClient(suite.SuiteOptions(c.Home, c.Service)...), suite.SuiteMethods
	case "vectors":
		s.client, s.methods = vectors.NewVectorsClient(vectors.SuiteOptions(c.Home, c.Service)...), vectors.SuiteMethods
	case "names":
		s.client, s.methods = names.NewNamesClient(names.SuiteOptions(c.Home, c.Service)...), names.SuiteMethods
	}
}

func (s *session) start(key string) {
	ctx, cancel := context.WithCancel(context.Background())
	client, over := s.client.(*suite.SuiteClient), make(chan error, 1)
	go func() { over <- client.Hang(ctx, key) }()
	s.cancel = func() error {
		cancel()
		if err := <-over; !errors.Is(err, suite.ErrCancelled) {
			return fmt.Errorf("expected CANCELLED, found %v", err)
		}
		return nil
	}
}

func (s *session) load(threads int) {
	client := s.client.(*suite.SuiteClient)
	var calls atomic.Int64
	var isStopped atomic.Bool
	var running sync.WaitGroup
	failures := make(chan error, threads+1)
	for thread := range threads {
		running.Go(func() {
			for index := 0.0; index == 0 || !isStopped.Load(); index++ {
				sum, err := client.Add(context.Background(), float64(thread), index)
				if err == nil && sum != float64(thread)+index {
					err = fmt.Errorf("%d + %v is not %v", thread, index, sum)
				}
				if err != nil {
					failures <- err
					return
				}
				calls.Add(1)
			}
		})
	}
	s.unload = func() (any, error) {
		isStopped.Store(true)
		running.Wait()
		failures <- nil
		return calls.Load(), <-failures
	}
}
