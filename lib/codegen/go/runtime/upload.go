package runtime

import (
	"errors"
	"iter"
)

// StreamOf returns the values as the argument for a stream parameter.
func StreamOf[T any](values ...T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for _, value := range values {
			if !yield(value, nil) {
				return
			}
		}
	}
}

// upload sends a stream parameter. It runs in a goroutine of its own, since the caller's iterator may block.
type upload func(*call)

// uploadOf sends the items; nil is a stream without items. An error among them ends the call.
func uploadOf[T any](items iter.Seq2[T, error], write func(*writer, T)) upload {
	if items == nil {
		items = StreamOf[T]()
	}
	return func(c *call) {
		if !c.beginUpload() {
			return
		}
		for item, cause := range items {
			payload, err := c.packItem(cause, func(w *writer) { write(w, item) })
			if err != nil {
				c.cancel(err)
			}
			if err != nil || !c.sendItem(payload) {
				return
			}
		}
		c.sendItem(nil)
	}
}

func (c *call) packItem(cause error, write func(*writer)) ([]byte, *CellError) {
	if cause != nil {
		code := ErrCancelled
		var coded interface{ CellCode() string }
		if errors.As(cause, &coded) {
			code = ErrorCode(coded.CellCode())
		}
		return nil, newError(code, "%s: the stream parameter has failed: %v", c.what(), cause).causedBy(cause)
	}
	payload, err := pack(write, "item", func(w *writer, write func(*writer)) {
		w.service = c.connection.service
		write(w)
	})
	if err != nil {
		return nil, newError(err.Code, "%s: %s", c.what(), err.Message)
	}
	if bytesMax := c.connection.messageBytesMax; len(payload) > bytesMax {
		return nil, tooLarge(c.what(), "an item", len(payload), bytesMax)
	}
	return payload, nil
}

// beginUpload notes that the caller's iterator is used, after which the call cannot be repeated.
// It returns false if the call is over already.
func (c *call) beginUpload() bool {
	c.connection.mutex.Lock()
	defer c.connection.mutex.Unlock()
	if !c.isOver {
		c.hasUploaded = true
	}
	return !c.isOver
}

// sendItem sends an item of the stream parameter once there is credit; nil is the stream's end.
// It returns false if the server reads no further items.
func (c *call) sendItem(item []byte) bool {
	link := c.connection
	link.mutex.Lock()
	defer link.mutex.Unlock()
	for item != nil && c.credit <= 0 && !c.isOver && !c.isUnwanted {
		arrival := make(chan struct{}, 1)
		c.creditArrival = arrival
		link.mutex.Unlock()
		<-arrival
		link.mutex.Lock()
	}
	if c.isOver || c.isUnwanted {
		return false
	}
	frame := header{kind: kindItem, callID: c.id}
	if item == nil {
		frame.kind = kindEnd
	}
	c.credit -= headerBytes + int64(len(item))
	link.out.send(frame, item)
	return item != nil
}
