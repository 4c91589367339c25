package runtime

import (
	"fmt"
	"math/big"
)

// bigLiteral is the decimal digits of a bigint literal. The other literals are a string, a float64 or a bool.
type bigLiteral string

// literal returns the token as a literal, and what else it may mean: 5 is a number or a bigint.
func (t token) literal() (first, second any) {
	var number any
	if value, ok := t.number(); ok {
		number = value
	}
	switch {
	case t.row == rowString:
		return string(t.body), nil
	case t.row == rowFalse || t.row == rowTrue:
		return t.row == rowTrue, nil
	case t.row == rowBigint:
		return bigLiteral(t.digits()), number
	case t.isInteger():
		return number, bigLiteral(t.digits())
	}
	return number, nil
}

// enum reads and writes a type that has a few literals as its values.
type enum[T comparable] struct {
	text     string
	literals map[T]any
	values   map[any]T
}

type member[T comparable] struct {
	value   T
	literal any
}

func newEnum[T comparable](text string, members []member[T]) *enum[T] {
	e := &enum[T]{text, map[T]any{}, map[any]T{}}
	for _, m := range members {
		e.literals[m.value], e.values[m.literal] = m.literal, m.value
	}
	return e
}

// newConstant returns the enum of a single literal.
func newConstant[T comparable](text string, value T, literal any) *enum[T] {
	return newEnum(text, []member[T]{{value, literal}})
}

func (e *enum[T]) read(r *reader) T {
	next := r.next()
	first, second := next.literal()
	value, ok := e.values[first]
	if !ok {
		if value, ok = e.values[second]; !ok {
			r.mismatch(e.text, next)
		}
	}
	return value
}

func (e *enum[T]) write(w *writer, value T) {
	switch literal := e.literals[value].(type) {
	case nil:
		w.refuse("expected %s, found %s", e.text, shown(fmt.Sprint(value)))
	case bigLiteral:
		number, _ := new(big.Int).SetString(string(literal), 10)
		writeBigInt(w, number)
	default:
		writeAny(w, literal)
	}
}

// nameOf returns the literal that a value stands for, as text.
func (e *enum[T]) nameOf(value T) string {
	if literal, ok := e.literals[value]; ok {
		return fmt.Sprint(literal)
	}
	return "invalid"
}
