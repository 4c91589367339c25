package runtime

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// ClientOption changes where a client looks for its service.
type ClientOption func(*locator)

// WithHome makes the client look in this directory instead of $CELL_HOME or ~/.cell.
func WithHome(directory string) ClientOption { return func(l *locator) { l.home = directory } }

// WithService makes the client call a service that runs under another name.
func WithService(name string) ClientOption { return func(l *locator) { l.service = name } }

// channel is the way to a service: one connection at a time, opened when a call needs it.
type channel struct {
	locator
	// types is the named types of the schema document, as MessagePack.
	types string
	// positions is the fingerprint of the names of the schema's parameters.
	positions string

	current atomic.Pointer[connection]
	// dialing holds a token while a caller connects.
	dialing chan struct{}
	// life ends when the client is closed.
	life context.Context
	end  context.CancelCauseFunc

	mutex sync.Mutex
	// connections has the current one, and older ones that still finish calls.
	connections []*connection
}

func newChannel(service, species, types, positions string, options []ClientOption) *channel {
	ch := &channel{service: service, species: species, types: types, dialing: make(chan struct{}, 1)}
	ch.positions = positions
	ch.life, ch.end = context.WithCancelCause(context.Background())
	for _, option := range options {
		option(&ch.locator)
	}
	ch.enterApp()
	ch.enterStage()
	// A connection does not refer to its channel, so a client that is dropped without Close is collected.
	runtime.SetFinalizer(ch, func(ch *channel) { go ch.close() })
	return ch
}

// whileOpen returns a context that also ends when the client is closed.
func (ch *channel) whileOpen(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(ch.life, func() { cancel(errClosed) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

func (ch *channel) usable() *connection {
	if link := ch.current.Load(); link != nil && !link.isLeaving.Load() {
		return link
	}
	return nil
}

// connection returns one that accepts calls. It looks for the service once.
func (ch *channel) connection(ctx context.Context) (*connection, *CellError) {
	if link := ch.usable(); link != nil {
		return link, nil
	}
	if ch.life.Err() != nil {
		return nil, contextError(ch.life, "connecting to "+ch.service).unstarted()
	}
	ctx, release := ch.whileOpen(ctx)
	defer release()
	select {
	case ch.dialing <- struct{}{}:
		defer func() { <-ch.dialing }()
	case <-ctx.Done():
		return nil, contextError(ctx, "connecting to "+ch.service).unstarted()
	}
	if link := ch.usable(); link != nil {
		return link, nil
	}
	link, err := ch.dial(ctx)
	if err != nil {
		return nil, err.unstarted()
	}
	if err = link.greet(ctx); err == nil {
		err = ch.adopt(link)
	}
	if err != nil {
		link.close(nil)
		return nil, err.unstarted()
	}
	return link, nil
}

func (ch *channel) adopt(link *connection) *CellError {
	ch.mutex.Lock()
	defer ch.mutex.Unlock()
	if ch.life.Err() != nil {
		return contextError(ch.life, "connecting to "+ch.service)
	}
	ch.connections = slices.DeleteFunc(ch.connections, func(old *connection) bool { return !old.hasCalls() })
	ch.connections = append(ch.connections, link)
	ch.current.Store(link)
	return nil
}

// connect opens the connection before the first call needs it.
func (ch *channel) connect(ctx context.Context) error {
	tries := retries{channel: ch}
	for {
		_, err := ch.connection(ctx)
		if err == nil {
			return nil
		}
		if err = tries.afterSearch(ctx, "connecting to "+ch.service, err); err != nil {
			return err
		}
	}
}

func (ch *channel) close() {
	ch.end(errClosed)
	ch.mutex.Lock()
	defer ch.mutex.Unlock()
	for _, link := range ch.connections {
		link.close(newError(ErrCancelled, "%v", errClosed))
	}
	ch.connections = nil
}
