package runtime

import (
	"context"
	"time"
)

// method is what the generated code knows of one method.
type method struct {
	name  string
	index uint16
	gene  uint64
	// signature and then the schema's types are the MessagePack that asks a server of another species for the method.
	signature     string
	isIdempotent  bool
	streamsResult bool
}

// calling is how errors about a call of the method begin.
func (m *method) calling(service string) string { return "calling " + service + "." + m.name }

// deadlineMetadata tells the server how long the caller still waits; nil without a deadline.
func deadlineMetadata(ctx context.Context) []byte {
	deadline, ok := ctx.Deadline()
	if !ok {
		return nil
	}
	left := min(max((time.Until(deadline)-1).Milliseconds()+1, 1), 1<<31-1)
	return appendInteger(append(make([]byte, 0, 16), "\x81\xa8deadline"...), left)
}

// call is one request and what belongs to it. The connection's mutex guards all that changes.
type call struct {
	connection *connection
	method     *method
	id         uint32
	// requestEnd is the position of the request's end among the bytes of the connection.
	requestEnd int64

	// received holds the result, or items. Only credit bounds it, so an unread stream stops no other call.
	received [][]byte
	isOver   bool
	failure  *CellError
	arrival  chan struct{}
	// serverCredit is what the server may still send; owed is what the caller has read since the last credit frame.
	serverCredit, owed int64

	// credit is what this side may still send of a stream parameter.
	credit int64
	// creditArrival is nil until the stream parameter waits for credit.
	creditArrival           chan struct{}
	isUnwanted, hasUploaded bool
}

func newCall(c *connection, m *method, id uint32) *call {
	return &call{
		connection:   c,
		method:       m,
		id:           id,
		arrival:      make(chan struct{}, 1),
		serverCredit: initialCredit,
		credit:       initialCredit,
	}
}

func wake(waiter chan struct{}) {
	select {
	case waiter <- struct{}{}:
	default:
	}
}

func (c *call) what() string { return c.method.calling(c.connection.service) }

// receive handles a frame of this call. The mutex is held; the error is a violation.
func (c *call) receive(h header, payload []byte) error {
	isOfStream := h.kind == kindItem || h.kind == kindEnd
	switch {
	case h.kind == kindCredit:
		bytes, err := unpack(payload, "credit", readFloat64)
		if err != nil || !isInteger(bytes, 0, 1<<53) {
			return violation("a credit that is no unsigned integer")
		}
		c.credit = min(c.credit+int64(bytes), 1<<53)
		wake(c.creditArrival)
	case h.kind == kindCancel:
		c.isUnwanted = true
		wake(c.creditArrival)
	case h.kind != kindError && isOfStream != c.method.streamsResult:
		return violationf("a frame of kind %d as the answer of %s", h.kind, c.method.name)
	case h.kind == kindItem && c.serverCredit <= 0:
		return violation("an item without credit")
	case payload == nil:
		if h.kind == kindItem && h.flags&flagLast == 0 {
			c.connection.out.send(header{kind: kindCancel, callID: c.id})
		}
		c.finish(tooLarge(c.what(), "the answer", int(h.length), payloadBytesMax))
	case h.kind == kindError:
		c.finish(parseError(payload))
	case h.kind == kindEnd:
		c.finish(nil)
	default:
		c.received = append(c.received, payload)
		c.serverCredit -= headerBytes + int64(h.length)
		if h.kind == kindResponse || h.flags&flagLast != 0 {
			c.finish(nil)
		}
		wake(c.arrival)
	}
	return nil
}

// finish makes the call over. The mutex is held.
func (c *call) finish(failure *CellError) {
	c.isOver, c.failure = true, failure
	c.connection.forget(c.id)
	wake(c.arrival)
	wake(c.creditArrival)
}

// cancel ends the call with the failure, unless it is over.
func (c *call) cancel(failure *CellError) {
	c.connection.mutex.Lock()
	defer c.connection.mutex.Unlock()
	if !c.isOver {
		c.connection.out.send(header{kind: kindCancel, callID: c.id})
		c.finish(failure)
	}
}

// next waits for the result or the next item. At the end of a stream it returns nil twice.
func (c *call) next(ctx context.Context) ([]byte, *CellError) {
	for {
		select {
		case <-ctx.Done():
			err := contextError(ctx, c.what())
			c.cancel(err)
			return nil, err
		default:
		}
		if payload, isOver := c.take(); payload != nil {
			return payload, nil
		} else if isOver {
			return nil, c.failure
		}
		select {
		case <-c.arrival:
		case <-ctx.Done():
		}
	}
}

// take removes the oldest payload, if there is one, and gives its credit back.
func (c *call) take() (payload []byte, isOver bool) {
	c.connection.mutex.Lock()
	defer c.connection.mutex.Unlock()
	if len(c.received) == 0 {
		return nil, c.isOver
	}
	payload, c.received[0] = c.received[0], nil
	c.received = c.received[1:]
	c.owed += headerBytes + int64(len(payload))
	if c.owed >= initialCredit/2 && !c.isOver {
		c.connection.out.send(header{kind: kindCredit, callID: c.id}, appendInteger(nil, c.owed))
		c.serverCredit += c.owed
		c.owed = 0
	}
	return payload, c.isOver
}
