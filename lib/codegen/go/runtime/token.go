package runtime

import (
	"fmt"
	"math"
	"strconv"
)

// row is how a value begins on the wire.
type row uint8

const (
	rowAbsent row = iota
	rowNil
	rowFalse
	rowTrue
	rowNumber
	// rowBigint is an integer that is written in 64 bits.
	rowBigint
	rowString
	rowBytes
	rowDate
	rowList
	rowMap
	rowCount
)

// token is a value without parts, or the header of a list or a map.
type token struct {
	row row
	// bits is an integer, in two's complement if isNegative; a float64 if isFloat; or a count.
	bits                uint64
	isNegative, isFloat bool
	// body is the content of a string or of bytes; of an extension, its type and content.
	body []byte
}

// next reads a token, whose row is rowAbsent at the end of the message.
func (r *reader) next() token {
	if r.position == len(r.bytes) {
		return token{}
	}
	lead := r.bytes[r.position]
	r.position++
	switch {
	case lead < 0x80 || lead >= 0xe0:
		return token{row: rowNumber, bits: uint64(int8(lead)), isNegative: lead >= 0xe0}
	case lead < 0x90:
		return r.counted(rowMap, uint64(lead&0x0f))
	case lead < 0xa0:
		return r.counted(rowList, uint64(lead&0x0f))
	case lead < 0xc0:
		return token{row: rowString, body: r.take(uint64(lead & 0x1f))}
	}
	switch lead {
	case 0xc0:
		return token{row: rowNil}
	case 0xc2:
		return token{row: rowFalse}
	case 0xc3:
		return token{row: rowTrue}
	case 0xc4, 0xc5, 0xc6:
		return token{row: rowBytes, body: r.take(r.unsigned(1 << (lead - 0xc4)))}
	case 0xc7, 0xc8, 0xc9:
		return token{row: rowDate, body: r.take(1 + r.unsigned(1<<(lead-0xc7)))}
	case 0xca:
		single := math.Float32frombits(uint32(r.unsigned(4)))
		return token{row: rowNumber, bits: math.Float64bits(float64(single)), isFloat: true}
	case 0xcb:
		return token{row: rowNumber, bits: r.unsigned(8), isFloat: true}
	case 0xcc, 0xcd, 0xce:
		return token{row: rowNumber, bits: r.unsigned(1 << (lead - 0xcc))}
	case 0xcf:
		return token{row: rowBigint, bits: r.unsigned(8)}
	case 0xd0, 0xd1, 0xd2:
		return r.signed(rowNumber, 1<<(lead-0xd0))
	case 0xd3:
		return r.signed(rowBigint, 8)
	case 0xd4, 0xd5, 0xd6, 0xd7, 0xd8:
		return token{row: rowDate, body: r.take(1 + 1<<(lead-0xd4))}
	case 0xd9, 0xda, 0xdb:
		return token{row: rowString, body: r.take(r.unsigned(1 << (lead - 0xd9)))}
	case 0xdc, 0xdd:
		return r.counted(rowList, r.unsigned(2<<(lead-0xdc)))
	case 0xde, 0xdf:
		return r.counted(rowMap, r.unsigned(2<<(lead-0xde)))
	}
	r.refuse("expected a value, found the byte %#x, which begins none that is known", lead)
	return token{}
}

func (r *reader) peek() token {
	position := r.position
	next := r.next()
	r.position = position
	return next
}

// need refuses a length that the message cannot hold, before anything is made for it.
func (r *reader) need(count uint64) {
	if left := len(r.bytes) - r.position; count > uint64(left) {
		r.refuse("expected at least %d more bytes, found %d", count, left)
	}
}

func (r *reader) take(count uint64) []byte {
	r.need(count)
	start := r.position
	r.position += int(count)
	return r.bytes[start:r.position:r.position]
}

func (r *reader) unsigned(size uint64) (bits uint64) {
	for _, part := range r.take(size) {
		bits = bits<<8 | uint64(part)
	}
	return bits
}

func (r *reader) signed(of row, size uint64) token {
	unused := 64 - 8*size
	value := int64(r.unsigned(size)<<unused) >> unused
	return token{row: of, bits: uint64(value), isNegative: value < 0}
}

func (r *reader) counted(of row, count uint64) token {
	head := token{row: of, bits: count}
	r.need(head.parts())
	return head
}

// parts is the number of values that follow the token and belong to it.
func (t token) parts() uint64 {
	switch t.row {
	case rowList:
		return t.bits
	case rowMap:
		return 2 * t.bits
	}
	return 0
}

func (t token) isInteger() bool { return t.row == rowBigint || t.row == rowNumber && !t.isFloat }

// number returns the token as a float64, if that holds it exactly.
func (t token) number() (float64, bool) {
	switch {
	case t.isFloat:
		return math.Float64frombits(t.bits), true
	case !t.isInteger():
		return 0, false
	case t.isNegative:
		value := float64(int64(t.bits))
		return value, int64(value) == int64(t.bits)
	}
	value := float64(t.bits)
	return value, value < 1<<64 && uint64(value) == t.bits
}

// digits returns an integer as decimal text.
func (t token) digits() string {
	if t.isNegative {
		return strconv.FormatInt(int64(t.bits), 10)
	}
	return strconv.FormatUint(t.bits, 10)
}

// String describes the token for a message.
func (t token) String() string {
	switch {
	case t.isFloat:
		return fmt.Sprint("number ", math.Float64frombits(t.bits))
	case t.isInteger():
		return "number " + t.digits()
	case t.row == rowString:
		return "string " + shown(string(t.body))
	}
	return [rowCount]string{
		rowAbsent: "the end of the message", rowNil: "null", rowFalse: "boolean false", rowTrue: "boolean true",
		rowBytes: "bytes", rowDate: "an extension", rowList: "an array", rowMap: "a map",
	}[t.row]
}
