package runtime

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

const (
	// silenceStep is how often a silent connection is looked at.
	silenceStep = 5 * time.Second
	// pingAfter is also how long a server may pause within a frame.
	pingAfter   = 30 * time.Second
	giveUpAfter = pingAfter + 60*time.Second
)

var errSilent = errors.New("the server has stopped answering")

// inbox reads frames, and notices a server that has fallen silent.
type inbox struct {
	socket   *net.UnixConn
	buffered *bufio.Reader
	// isAwaited reports whether a call waits for the server.
	isAwaited func() bool
	ping      func()

	silence   time.Duration
	isInFrame bool
}

func newInbox(socket *net.UnixConn, isAwaited func() bool, ping func()) *inbox {
	in := &inbox{socket: socket, isAwaited: isAwaited, ping: ping}
	in.buffered = bufio.NewReaderSize(in, 64<<10)
	socket.SetReadDeadline(time.Now().Add(silenceStep))
	return in
}

// next returns the next frame. A payload beyond payloadBytesMax is nil, and must be dropped with discard.
func (in *inbox) next() (header, []byte, error) {
	in.isInFrame = false
	if _, err := in.buffered.Peek(1); err != nil {
		return header{}, nil, err
	}
	in.isInFrame = true
	bytes, err := in.buffered.Peek(headerBytes)
	if err != nil {
		return header{}, nil, err
	}
	h, err := parseHeader(bytes)
	in.buffered.Discard(headerBytes)
	if err != nil || h.length > payloadBytesMax {
		return h, nil, err
	}
	payload := make([]byte, h.length)
	_, err = io.ReadFull(in.buffered, payload)
	return h, payload, err
}

func (in *inbox) discard(h header) error {
	_, err := io.CopyN(io.Discard, in.buffered, int64(h.length))
	return err
}

// Read reads from the socket. It moves the deadline only when that has passed: a call sets no timer.
func (in *inbox) Read(bytes []byte) (int, error) {
	for {
		count, err := in.socket.Read(bytes)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			in.silence = 0
			return count, err
		}
		if in.isInFrame || in.isAwaited() {
			in.silence += silenceStep
		} else {
			in.silence = 0
		}
		if in.silence > giveUpAfter || in.isInFrame && in.silence > pingAfter {
			return 0, errSilent
		}
		if in.silence == pingAfter {
			in.ping()
		}
		in.socket.SetReadDeadline(time.Now().Add(silenceStep))
	}
}
