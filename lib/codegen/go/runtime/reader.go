package runtime

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"time"
	"unicode/utf8"
)

// elementsMax bounds the elements and entries of one message: each takes more memory than its bytes.
const elementsMax = 2 << 20

// reader reads MessagePack.
type reader struct {
	trail
	// service is the sender.
	service  string
	bytes    []byte
	position int
	elements int
	// failedTries counts the variants of unions that were tried in vain.
	failedTries int
}

// unpack decodes a whole message. Its error is INVALID_ARGUMENT and begins with the place.
func unpack[T any](bytes []byte, place string, read func(*reader) T) (value T, _ *CellError) {
	r := &reader{root: place, bytes: bytes}
	refused := attempt(func() {
		whole := read(r)
		if left := len(bytes) - r.position; left > 0 {
			r.refuse("expected the message to end here, found %d more bytes", left)
		}
		value = whole
	})
	return value, refused.toError()
}

func (r *reader) mismatch(expected string, found token) {
	r.refuse("expected %s, found %v", expected, found)
}

func (r *reader) expect(of row, expected string) token {
	next := r.next()
	if next.row != of {
		r.mismatch(expected, next)
	}
	return next
}

// begin reads the header of a list or a map and returns its count; leave ends it.
func (r *reader) begin(of row, expected string) int {
	count := int(r.expect(of, expected).bits)
	r.enter()
	return count
}

func (r *reader) countElements(count int) {
	if r.elements += count; r.elements > elementsMax {
		r.atKey(nil)
		r.refuse("expected at most %d elements in one message, found more", elementsMax)
	}
}

// takeNil reads nil if that comes next.
func (r *reader) takeNil() bool {
	isNil := r.position < len(r.bytes) && r.bytes[r.position] == 0xc0
	if isNil {
		r.position++
	}
	return isNil
}

// skip passes over one value.
func (r *reader) skip() {
	for left := uint64(1); left > 0; left-- {
		next := r.next()
		if next.row == rowAbsent {
			r.mismatch("a value", next)
		}
		left += next.parts()
	}
}

func readNil(r *reader) struct{} {
	r.expect(rowNil, "null")
	return struct{}{}
}

func readBool(r *reader) bool {
	next := r.next()
	if next.row != rowFalse && next.row != rowTrue {
		r.mismatch("boolean", next)
	}
	return next.row == rowTrue
}

func readFloat64(r *reader) float64 {
	next := r.next()
	value, ok := next.number()
	if !ok {
		r.mismatch("number", next)
	}
	return value
}

func readFloat32(r *reader) float32 {
	next := r.next()
	value, ok := next.number()
	if !ok || math.IsInf(float64(float32(value)), 0) && !math.IsInf(value, 0) {
		r.mismatch("f32", next)
	}
	return float32(value)
}

func (r *reader) integer(format string, least, most float64) int64 {
	next := r.next()
	value, ok := next.number()
	if !ok || !isInteger(value, least, most) {
		r.refuse("expected %s, an integer from %.0f to %.0f, found %v", format, least, most, next)
	}
	return int64(value)
}

func readInt8(r *reader) int8     { return int8(r.integer("i8", math.MinInt8, math.MaxInt8)) }
func readUint8(r *reader) uint8   { return uint8(r.integer("u8", 0, math.MaxUint8)) }
func readInt16(r *reader) int16   { return int16(r.integer("i16", math.MinInt16, math.MaxInt16)) }
func readUint16(r *reader) uint16 { return uint16(r.integer("u16", 0, math.MaxUint16)) }
func readInt32(r *reader) int32   { return int32(r.integer("i32", math.MinInt32, math.MaxInt32)) }
func readUint32(r *reader) uint32 { return uint32(r.integer("u32", 0, math.MaxUint32)) }

func readInt64(r *reader) int64 {
	next := r.next()
	if !next.isInteger() || !next.isNegative && next.bits > math.MaxInt64 {
		r.mismatch("i64", next)
	}
	return int64(next.bits)
}

func readUint64(r *reader) uint64 {
	next := r.next()
	if !next.isInteger() || next.isNegative {
		r.mismatch("u64", next)
	}
	return next.bits
}

func readBigInt(r *reader) *big.Int {
	next := r.next()
	if !next.isInteger() {
		r.mismatch("bigint", next)
	}
	if next.isNegative {
		return big.NewInt(int64(next.bits))
	}
	return new(big.Int).SetUint64(next.bits)
}

func readString(r *reader) string { return r.text(r.expect(rowString, "string").body) }

func (r *reader) text(bytes []byte) string {
	if !utf8.Valid(bytes) {
		r.refuse("expected UTF-8, found other bytes")
	}
	return string(bytes)
}

func readBytes(r *reader) []byte { return slices.Clone(r.expect(rowBytes, "Uint8Array").body) }

func readTime(r *reader) time.Time {
	body := r.expect(rowDate, "Date").body
	seconds, nanoseconds := int64(0), int64(-1)
	switch content := body[1:]; len(content) {
	case 4:
		seconds, nanoseconds = int64(binary.BigEndian.Uint32(content)), 0
	case 8:
		both := binary.BigEndian.Uint64(content)
		seconds, nanoseconds = int64(both&(1<<34-1)), int64(both>>34)
	case 12:
		seconds, nanoseconds = int64(binary.BigEndian.Uint64(content[4:])), int64(binary.BigEndian.Uint32(content))
	}
	if body[0] != 0xff || nanoseconds < 0 || nanoseconds >= 1e9 || !isDate(seconds, nanoseconds) {
		r.refuse("expected Date, found an extension of another type or size")
	}
	return time.Unix(seconds, nanoseconds/1e6*1e6).UTC()
}
