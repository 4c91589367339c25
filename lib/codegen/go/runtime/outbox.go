package runtime

import (
	"net"
	"sync"
	"syscall"
)

// keptBufferBytesMax is the largest buffer that an outbox keeps for its next frame.
const keptBufferBytesMax = 64 << 10

// outbox sends frames and never waits. The sender writes what the socket takes
// at once, which saves a switch of goroutines; a goroutine writes the rest.
// So a server that does not read holds up neither a cancelled call nor our reading.
type outbox struct {
	socket *net.UnixConn
	raw    syscall.RawConn

	mutex   sync.Mutex
	pending []byte
	// queued and written count the bytes of the whole connection.
	queued, written int64
	isFlushing      bool
	isBroken        bool
	flusher         sync.WaitGroup
}

// send queues a frame whose payload is the parts, and returns the position of its end.
func (o *outbox) send(h header, parts ...[]byte) int64 {
	for _, part := range parts {
		h.length += uint32(len(part))
	}
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.queued += headerBytes + int64(h.length)
	if o.isBroken {
		return o.queued
	}
	o.pending = h.appendTo(o.pending)
	for _, part := range parts {
		o.pending = append(o.pending, part...)
	}
	if !o.isFlushing {
		o.writeAtOnce()
	}
	return o.queued
}

func (o *outbox) writeAtOnce() {
	count := 0
	// The flusher meets any error again, and handles it.
	_ = o.raw.Write(func(descriptor uintptr) bool {
		count, _ = syscall.Write(int(descriptor), o.pending)
		return true
	})
	count = max(count, 0)
	o.written += int64(count)
	switch {
	case count < len(o.pending):
		o.pending = o.pending[count:]
		o.isFlushing = true
		o.flusher.Go(o.flush)
	case cap(o.pending) > keptBufferBytesMax:
		o.pending = nil
	default:
		o.pending = o.pending[:0]
	}
}

// flush writes until nothing is pending. A failed write does not end the
// connection: the reader does that, since a goaway may still be waiting.
func (o *outbox) flush() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	for len(o.pending) > 0 && !o.isBroken {
		chunk := o.pending
		o.pending = nil
		o.mutex.Unlock()
		count, err := o.socket.Write(chunk)
		o.mutex.Lock()
		o.written += int64(count)
		o.isBroken = o.isBroken || err != nil
	}
	o.pending, o.isFlushing = nil, false
}

// backlog is the number of bytes that the socket has yet to take.
func (o *outbox) backlog() int64 {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.queued - o.written
}

// close closes the socket and returns how many bytes have left the process.
func (o *outbox) close() int64 {
	o.mutex.Lock()
	o.isBroken = true
	o.mutex.Unlock()
	o.socket.Close()
	o.flusher.Wait()
	return o.written
}
