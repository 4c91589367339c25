package runtime

import (
	"context"
	"errors"
	"math"
	"net"
	"sync"
	"sync/atomic"
)

// pongBacklogBytesMax bounds the memory that a server takes by pinging without reading.
const pongBacklogBytesMax = 4 * payloadBytesMax

// connection carries the calls to one instance. One goroutine reads for all of them.
type connection struct {
	service string
	out     *outbox
	// isLeaving says that no further request may be sent. It is set with the mutex held.
	isLeaving atomic.Bool
	// ended is closed when the reader has failed the last call.
	ended chan struct{}

	// The server's hello sets these before the connection is shared.
	species         string
	positions       string
	messageBytesMax int
	// slots holds a token for each call in flight, as many as the server allows.
	slots chan struct{}

	// negotiated has the server's index of each *method, if the server is of another species.
	negotiated sync.Map

	mutex      sync.Mutex
	calls      map[uint32]*call
	lastID     uint32
	hasWrapped bool
	goaway     *goaway
	// failure is what open calls fail with, if this side has ended the connection.
	failure *CellError
}

// goaway is a server's notice that it accepts no further calls.
type goaway struct {
	lastID          uint32
	reason, message string
}

func newConnection(service string, socket *net.UnixConn) (*connection, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		socket.Close()
		return nil, err
	}
	c := &connection{
		service:         service,
		out:             &outbox{socket: socket, raw: raw},
		ended:           make(chan struct{}),
		messageBytesMax: payloadBytesMax,
		slots:           make(chan struct{}, 1),
		calls:           map[uint32]*call{},
	}
	go c.read(newInbox(socket, c.hasCalls, func() { c.out.send(header{kind: kindPing}) }))
	return c, nil
}

func (c *connection) hasCalls() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return len(c.calls) > 0
}

// open sends a request, as soon as the server allows one more call.
func (c *connection) open(ctx context.Context, m *method, index uint16, arguments []byte) (*call, *CellError) {
	select {
	case c.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, contextError(ctx, m.calling(c.service)).unstarted()
	}
	request := header{kind: kindRequest, method: index, last8: m.gene}
	metadata := deadlineMetadata(ctx)
	if metadata != nil {
		request.flags = flagMetadata
	}

	c.mutex.Lock()
	defer c.mutex.Unlock()
	if err := c.refusal(ctx, m, len(metadata)+len(arguments)); err != nil {
		<-c.slots
		return nil, err.unstarted()
	}
	request.callID = c.nextID()
	opened := newCall(c, m, request.callID)
	c.calls[opened.id] = opened
	opened.requestEnd = c.out.send(request, metadata, arguments)
	return opened, nil
}

// refusal is the reason not to send a request, or nil.
func (c *connection) refusal(ctx context.Context, m *method, payloadBytes int) *CellError {
	switch {
	case ctx.Err() != nil:
		return contextError(ctx, m.calling(c.service))
	case payloadBytes > c.messageBytesMax:
		return tooLarge(m.calling(c.service), "the request", payloadBytes, c.messageBytesMax)
	case c.isLeaving.Load():
		return c.loss(m)
	}
	return nil
}

func tooLarge(what, part string, bytes, bytesMax int) *CellError {
	err := newError(ErrResourceExhausted, "%s: %s has %d bytes, the limit is %d", what, part, bytes, bytesMax)
	err.Data = map[string]any{"limit": "messageBytesMax"}
	return err
}

func (c *connection) nextID() uint32 {
	for {
		c.hasWrapped = c.hasWrapped || c.lastID == math.MaxUint32
		c.lastID++
		if c.lastID != 0 && c.calls[c.lastID] == nil {
			return c.lastID
		}
	}
}

// forget removes a call that is over. The mutex is held.
func (c *connection) forget(id uint32) {
	delete(c.calls, id)
	<-c.slots
	c.closeIfDrained()
}

func (c *connection) closeIfDrained() {
	if c.goaway != nil && len(c.calls) == 0 {
		c.out.socket.Close()
	}
}

// close ends the connection, and its open calls with the failure.
func (c *connection) close(failure *CellError) {
	c.mutex.Lock()
	c.failure = failure
	c.isLeaving.Store(true)
	c.mutex.Unlock()
	c.out.socket.Close()
	<-c.ended
}

func (c *connection) read(in *inbox) {
	for {
		h, payload, err := in.next()
		if err == nil {
			err = c.receive(h, payload)
		}
		if err == nil && payload == nil {
			err = in.discard(h)
		}
		if err != nil {
			c.end(err)
			return
		}
	}
}

// receive handles one frame. Its error is a violation.
func (c *connection) receive(h header, payload []byte) error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	switch h.kind {
	case kindRequest, kindUpgrade:
		return violationf("a frame of kind %d from a server", h.kind)
	case kindPing:
		if c.out.backlog() < pongBacklogBytesMax {
			c.out.send(header{kind: kindPong, callID: h.callID, last8: h.last8})
		}
		return nil
	case kindPong:
		return nil
	case kindGoaway:
		c.goaway = parseGoaway(h.callID, payload)
		c.isLeaving.Store(true)
		c.closeIfDrained()
		return nil
	}
	if open := c.calls[h.callID]; open != nil {
		return open.receive(h, payload)
	}
	isAnswer := h.kind != kindCancel && h.kind != kindCredit
	if isAnswer && (h.callID == 0 || h.callID > c.lastID && !c.hasWrapped) {
		return violationf("an answer to call %d, which was never made", h.callID)
	}
	return nil
}

func parseGoaway(lastID uint32, payload []byte) *goaway {
	value, _ := unpack(payload, "goaway", readAny)
	fields, _ := value.(map[string]any)
	reason, _ := fields["reason"].(string)
	message, _ := fields["message"].(string)
	return &goaway{lastID, reason, message}
}

// end fails the open calls, and says of each whether the server can have started it.
func (c *connection) end(cause error) {
	defer close(c.ended)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.isLeaving.Store(true)
	if broken, ok := errors.AsType[violation](cause); ok {
		payload, _ := pack[any](map[string]any{"reason": "protocol", "message": string(broken)}, "goaway", writeAny)
		c.out.send(header{kind: kindGoaway}, payload)
		c.failure = newError(ErrInternal, "%s broke the protocol: %s", c.service, broken)
	}
	written := c.out.close()
	for id, open := range c.calls {
		err := c.loss(open.method).causedBy(cause)
		if open.requestEnd > written || c.goaway != nil && int32(id-c.goaway.lastID) > 0 {
			err = err.unstarted()
		}
		open.finish(err)
	}
}

// loss is the error of a call on a connection that ends.
func (c *connection) loss(m *method) *CellError {
	what := m.calling(c.service)
	if c.failure != nil {
		return newError(c.failure.Code, "%s: %s", what, c.failure.Message)
	}
	if c.goaway == nil {
		return newError(ErrUnavailable, "%s: the connection was lost", what)
	}
	code := ErrInternal
	switch c.goaway.reason {
	case "draining", "idle", "done":
		code = ErrUnavailable
	case "limit":
		code = ErrResourceExhausted
	case "permission":
		code = ErrPermissionDenied
	}
	err := newError(code, "%s: the server ended the connection (%s): %s", what, c.goaway.reason, c.goaway.message)
	err.Retryable = err.Retryable || code == ErrResourceExhausted
	return err
}
