package runtime

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"time"
	"unicode/utf8"
)

// dateMillisecondsMax is how far from 1970 a date may be.
const dateMillisecondsMax = 8_640_000_000_000_000

// writer writes MessagePack.
type writer struct {
	trail
	// service is the receiver.
	service string
	bytes   []byte
}

// pack encodes one value. Its error is INVALID_ARGUMENT and begins with the place.
func pack[T any](value T, place string, write func(*writer, T)) ([]byte, *CellError) {
	w := &writer{root: place, bytes: make([]byte, 0, 64)}
	refused := attempt(func() { write(w, value) })
	return w.bytes, refused.toError()
}

// appendHead appends a lead byte and the last size bytes of a number.
func appendHead(bytes []byte, lead byte, number uint64, size int) []byte {
	var all [8]byte
	binary.BigEndian.PutUint64(all[:], number)
	return append(append(bytes, lead), all[8-size:]...)
}

// appendInteger appends an integer from -2^31 to 2^32-1 in its shortest form.
func appendInteger(bytes []byte, value int64) []byte {
	switch bits := uint64(value); {
	case value >= -32 && value < 128:
		return append(bytes, byte(value))
	case value > math.MaxUint16:
		return appendHead(bytes, 0xce, bits, 4)
	case value > math.MaxUint8:
		return appendHead(bytes, 0xcd, bits, 2)
	case value > 0:
		return appendHead(bytes, 0xcc, bits, 1)
	case value >= math.MinInt8:
		return appendHead(bytes, 0xd0, bits, 1)
	case value >= math.MinInt16:
		return appendHead(bytes, 0xd1, bits, 2)
	default:
		return appendHead(bytes, 0xd2, bits, 4)
	}
}

// appendLength appends a length of 16 bits after lead, or of 32 bits after the next lead.
func appendLength(bytes []byte, lead byte, length int) []byte {
	if length <= math.MaxUint16 {
		return appendHead(bytes, lead, uint64(length), 2)
	}
	return appendHead(bytes, lead+1, uint64(length), 4)
}

// container is a list or a map that is being written. Its header is written last, when the count is known.
type container struct {
	*writer
	start, count int
}

func (w *writer) begin() container {
	w.enter()
	w.bytes = append(w.bytes, 0)
	return container{writer: w, start: len(w.bytes) - 1}
}

func (c *container) endList() { c.end(0x90, 0xdc) }
func (c *container) endMap()  { c.end(0x80, 0xde) }

func (c *container) end(shortLead, longLead byte) {
	c.leave()
	if c.count < 16 {
		c.bytes[c.start] = shortLead | byte(c.count)
	} else {
		c.bytes = slices.Replace(c.bytes, c.start, c.start+1, appendLength(nil, longLead, c.count)...)
	}
}

func writeNil(w *writer, _ struct{}) { w.bytes = append(w.bytes, 0xc0) }

func writeBool(w *writer, value bool) {
	if value {
		w.bytes = append(w.bytes, 0xc3)
	} else {
		w.bytes = append(w.bytes, 0xc2)
	}
}

type smallInteger interface {
	int8 | uint8 | int16 | uint16 | int32 | uint32
}

func writeInteger[T smallInteger](w *writer, value T) { w.bytes = appendInteger(w.bytes, int64(value)) }

func isInteger(value, least, most float64) bool {
	return value >= least && value <= most && value == math.Trunc(value)
}

func writeFloat64(w *writer, value float64) {
	switch {
	case isInteger(value, math.MinInt32, math.MaxUint32) && !(value == 0 && math.Signbit(value)):
		w.bytes = appendInteger(w.bytes, int64(value))
	case math.IsNaN(value):
		w.bytes = appendHead(w.bytes, 0xcb, 0x7ff8<<48, 8)
	default:
		w.bytes = appendHead(w.bytes, 0xcb, math.Float64bits(value), 8)
	}
}

func writeFloat32(w *writer, value float32) {
	w.bytes = appendHead(w.bytes, 0xca, uint64(math.Float32bits(value)), 4)
}

func writeInt64(w *writer, value int64)   { w.bytes = appendHead(w.bytes, 0xd3, uint64(value), 8) }
func writeUint64(w *writer, value uint64) { w.bytes = appendHead(w.bytes, 0xcf, value, 8) }

func writeBigInt(w *writer, value *big.Int) {
	switch {
	case value == nil:
		w.refuse("expected bigint, found nil")
	case value.IsInt64():
		writeInt64(w, value.Int64())
	case value.IsUint64():
		writeUint64(w, value.Uint64())
	default:
		w.refuse("expected a bigint of at most 64 bits, found %s", shown(value.String()))
	}
}

func writeString(w *writer, value string) {
	switch length := len(value); {
	case !utf8.ValidString(value):
		w.refuse("expected UTF-8, found other bytes")
	case length < 32:
		w.bytes = append(w.bytes, 0xa0|byte(length))
	case length <= math.MaxUint8:
		w.bytes = append(w.bytes, 0xd9, byte(length))
	default:
		w.bytes = appendLength(w.bytes, 0xda, length)
	}
	w.bytes = append(w.bytes, value...)
}

func writeBytes(w *writer, value []byte) {
	if len(value) <= math.MaxUint8 {
		w.bytes = append(w.bytes, 0xc4, byte(len(value)))
	} else {
		w.bytes = appendLength(w.bytes, 0xc5, len(value))
	}
	w.bytes = append(w.bytes, value...)
}

// isDate reports whether a time, cut to milliseconds, is within the range of dates.
func isDate(seconds, nanoseconds int64) bool {
	const secondsMax = dateMillisecondsMax / 1000
	return seconds >= -secondsMax && (seconds < secondsMax || seconds == secondsMax && nanoseconds < 1e6)
}

func writeTime(w *writer, value time.Time) {
	seconds, nanoseconds := value.Unix(), uint64(value.Nanosecond()/1e6*1e6)
	switch {
	case !isDate(seconds, int64(nanoseconds)):
		w.refuse("expected a date within 100,000,000 days of 1970, found %v", value)
	case seconds>>32 == 0 && nanoseconds == 0:
		w.bytes = appendHead(append(w.bytes, 0xd6), 0xff, uint64(seconds), 4)
	case seconds>>34 == 0:
		w.bytes = appendHead(append(w.bytes, 0xd7), 0xff, nanoseconds<<34|uint64(seconds), 8)
	default:
		w.bytes = appendHead(append(w.bytes, 0xc7, 12), 0xff, nanoseconds, 4)
		w.bytes = binary.BigEndian.AppendUint64(w.bytes, uint64(seconds))
	}
}
