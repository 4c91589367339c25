package runtime

import (
	"encoding/binary"
	"fmt"
)

type frameKind uint8

const (
	kindRequest frameKind = iota + 1
	kindResponse
	kindError
	kindItem
	kindEnd
	kindCancel
	kindCredit
	kindPing
	kindPong
	kindGoaway
	kindUpgrade
)

const (
	flagMetadata = 1
	flagLast     = 2

	headerBytes = 20
	// payloadBytesMax is the longest payload that this client reads.
	payloadBytesMax = 16 << 20
	// initialCredit is how many bytes of items a stream may send before its reader takes any.
	initialCredit = 256 << 10
)

// frameRules has the flags and the payload that each kind allows; -1 is the reader's own limit.
var frameRules = [...]struct {
	flags    uint8
	bytesMax int64
}{
	kindRequest:  {flagMetadata, -1},
	kindResponse: {0, -1},
	kindError:    {0, -1},
	kindItem:     {flagLast, -1},
	kindCredit:   {0, 9},
	kindGoaway:   {0, 4096},
	kindUpgrade:  {0, 1024},
}

// header is what stands before every payload.
type header struct {
	length uint32
	kind   frameKind
	flags  uint8
	method uint16
	callID uint32
	// last8 is the gene of a request, or what a pong has to repeat.
	last8 uint64
}

func (h header) appendTo(bytes []byte) []byte {
	bytes = binary.LittleEndian.AppendUint32(bytes, h.length)
	bytes = append(bytes, byte(h.kind), h.flags)
	bytes = binary.LittleEndian.AppendUint16(bytes, h.method)
	bytes = binary.LittleEndian.AppendUint32(bytes, h.callID)
	return binary.BigEndian.AppendUint64(bytes, h.last8)
}

// violation is a breach of the protocol, which ends the connection.
type violation string

func (v violation) Error() string { return string(v) }

func violationf(format string, arguments ...any) error {
	return violation(fmt.Sprintf(format, arguments...))
}

// parseHeader reads headerBytes bytes. Its error is a violation.
func parseHeader(bytes []byte) (header, error) {
	h := header{
		length: binary.LittleEndian.Uint32(bytes),
		kind:   frameKind(bytes[4]),
		flags:  bytes[5],
		method: binary.LittleEndian.Uint16(bytes[6:]),
		callID: binary.LittleEndian.Uint32(bytes[8:]),
		last8:  binary.BigEndian.Uint64(bytes[12:]),
	}
	if h.kind < kindRequest || h.kind > kindUpgrade {
		return h, violationf("a frame of the unknown kind %d", h.kind)
	}
	rule := frameRules[h.kind]
	if h.flags&^rule.flags != 0 {
		return h, violationf("a frame of kind %d with the flags %d", h.kind, h.flags)
	}
	if rule.bytesMax >= 0 && int64(h.length) > rule.bytesMax {
		return h, violationf("a frame of kind %d with %d bytes of payload", h.kind, h.length)
	}
	return h, nil
}
