package runtime

import (
	"encoding/json"
	"reflect"
)

// Maybe is a value that may be absent, null, or there. The zero Maybe is absent.
type Maybe[T any] struct {
	value  *T
	isNull bool
}

// Some returns a Maybe that holds the value.
func Some[T any](value T) Maybe[T] { return Maybe[T]{value: &value} }

// Null returns a Maybe that is null.
func Null[T any]() Maybe[T] { return Maybe[T]{isNull: true} }

// Get returns the value, and whether there is one.
func (m Maybe[T]) Get() (value T, ok bool) {
	if m.value == nil {
		return value, false
	}
	return *m.value, true
}

// IsNull reports whether m is null.
func (m Maybe[T]) IsNull() bool { return m.isNull }

// IsAbsent reports whether m is neither null nor holds a value.
func (m Maybe[T]) IsAbsent() bool { return m.value == nil && !m.isNull }

// MarshalJSON writes the value, or null. A struct leaves out an absent Maybe.
func (m Maybe[T]) MarshalJSON() ([]byte, error) { return json.Marshal(m.value) }

// UnmarshalJSON reads a value or null.
func (m *Maybe[T]) UnmarshalJSON(text []byte) error {
	var value *T
	if err := json.Unmarshal(text, &value); err != nil {
		return err
	}
	*m = Maybe[T]{value, value == nil}
	return nil
}

func writeMaybe[T any](write func(*writer, T)) func(*writer, Maybe[T]) {
	return func(w *writer, m Maybe[T]) { writePointer(write)(w, m.value) }
}

func readMaybe[T any](read func(*reader) T) func(*reader) Maybe[T] {
	return func(r *reader) Maybe[T] {
		value := readPointer(read)(r)
		return Maybe[T]{value, value == nil}
	}
}

func writePointer[T any](write func(*writer, T)) func(*writer, *T) {
	return func(w *writer, value *T) {
		if value == nil {
			writeNil(w, struct{}{})
		} else {
			write(w, *value)
		}
	}
}

func readPointer[T any](read func(*reader) T) func(*reader) *T {
	return func(r *reader) *T {
		if r.takeNil() {
			return nil
		}
		return new(read(r))
	}
}

// writeNilable is for the types that have a nil of their own: slices, maps, interfaces and *big.Int.
func writeNilable[T any](write func(*writer, T)) func(*writer, T) {
	return func(w *writer, value T) {
		if reflect.ValueOf(&value).Elem().IsNil() {
			writeNil(w, struct{}{})
		} else {
			write(w, value)
		}
	}
}

func readNilable[T any](read func(*reader) T) func(*reader) T {
	return func(r *reader) (value T) {
		if r.takeNil() {
			return value
		}
		return read(r)
	}
}

// writeRequired is for a pointer that is only there because a type contains itself.
func writeRequired[T any](write func(*writer, T)) func(*writer, *T) {
	return func(w *writer, value *T) {
		if value == nil {
			w.refuse("expected a value, found nil")
		}
		write(w, *value)
	}
}

func readRequired[T any](read func(*reader) T) func(*reader) *T {
	return func(r *reader) *T { return new(read(r)) }
}
