package main

import (
	"context"
	"encoding/hex"
	"iter"
	"reflect"
	"strings"
	"time"
)

// stream is a streamed result between two commands.
type stream struct {
	next   func() (item, failure reflect.Value, ok bool)
	leave  func()
	encode func(any) ([]byte, error)
}

func unhex(list string) (parts [][]byte) {
	for _, text := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' }) {
		var bytes []byte
		if text != "-" {
			bytes, _ = hex.DecodeString(text)
		}
		parts = append(parts, bytes)
	}
	return parts
}

func contextOf(c command) (context.Context, context.CancelFunc) {
	if c.TimeoutMs == 0 {
		return context.WithCancel(context.Background())
	}
	return context.WithTimeout(context.Background(), time.Duration(c.TimeoutMs)*time.Millisecond)
}

// invoke calls the public method with arguments of its own types.
func (s *session) invoke(ctx context.Context, c command) ([]reflect.Value, error) {
	m := s.methods[c.Method]
	function := reflect.ValueOf(s.client).MethodByName(m.Name)
	signature, given := function.Type(), unhex(c.Args)
	fixed := len(m.Params)
	if signature.IsVariadic() {
		fixed--
	}
	arguments := []reflect.Value{reflect.ValueOf(ctx)}
	for index := range max(fixed, len(given)) {
		wanted := signature.In(1 + min(index, fixed))
		if index >= fixed {
			wanted = wanted.Elem()
		}
		var value any
		var err error
		if index == m.Stream {
			value, err = m.Params[index](unhex(c.Items), c.Repeat, index)
		} else if index < len(given) && given[index] != nil {
			value, err = m.Params[min(index, fixed)](given[index:], 1, index)
		}
		if err != nil {
			return nil, err
		}
		if value == nil {
			arguments = append(arguments, reflect.Zero(wanted))
		} else {
			arguments = append(arguments, reflect.ValueOf(value))
		}
	}
	return function.Call(arguments), nil
}

func (s *session) call(c command) (string, error) {
	ctx, cancel := contextOf(c)
	defer cancel()
	results, err := s.invoke(ctx, c)
	if err == nil {
		err, _ = results[len(results)-1].Interface().(error)
	}
	if err != nil || len(results) == 1 {
		return "c0", err
	}
	bytes, err := s.methods[c.Method].Result(results[0].Interface())
	return hex.EncodeToString(bytes), err
}

func (s *session) openStream(c command) error {
	s.leave()
	ctx, cancel := contextOf(c)
	results, err := s.invoke(ctx, c)
	if err != nil {
		cancel()
		return err
	}
	next, stop := iter.Pull2(results[0].Seq2())
	s.stream = &stream{next, func() { stop(); cancel() }, s.methods[c.Method].Result}
	return nil
}

func (s *session) leave() {
	if s.stream != nil {
		s.stream.leave()
		s.stream = nil
	}
}

func (s *stream) take(count int) ([]string, error) {
	items := []string{}
	for len(items) < count {
		item, failure, ok := s.next()
		if !ok {
			break
		}
		if err, isFailure := failure.Interface().(error); isFailure {
			return nil, err
		}
		bytes, err := s.encode(item.Interface())
		if err != nil {
			return nil, err
		}
		items = append(items, hex.EncodeToString(bytes))
	}
	return items, nil
}
