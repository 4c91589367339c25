package runtime

import (
	"context"
	"iter"
	"runtime"
)

// invocation is a call as its caller sees it, over all attempts.
type invocation struct {
	channel   *channel
	method    *method
	arguments []byte
	// misfit is set if an argument is not of its type.
	misfit *CellError
	// upload is nil for a method without stream parameter.
	upload upload
}

// prepare encodes the arguments. The caller may change them afterwards.
func (ch *channel) prepare(m *method, items upload, write func(*elements)) invocation {
	arguments, misfit := packArguments(ch.service, write)
	if misfit != nil {
		misfit = newError(misfit.Code, "%s: %s", m.calling(ch.service), misfit.Message).unstarted()
	}
	return invocation{ch, m, arguments, misfit, items}
}

// callForResult makes the call and returns its one result.
func callForResult[T any](ctx context.Context, in invocation, read func(*reader) T) (value T, _ error) {
	defer runtime.KeepAlive(in.channel)
	answered, payload, err := in.begin(ctx)
	if err == nil {
		value, err = unpackAnswer(answered, payload, "result", read)
	}
	if err != nil {
		return value, err
	}
	return value, nil
}

// callForNothing makes the call of a method without result.
func callForNothing(ctx context.Context, in invocation) error {
	_, err := callForResult(ctx, in, readNil)
	return err
}

// callForStream makes the call whenever a loop over the sequence begins, and cancels it when the loop is left.
func callForStream[T any](ctx context.Context, in invocation, read func(*reader) T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		defer runtime.KeepAlive(in.channel)
		var item, none T
		answered, payload, err := in.begin(ctx)
		if err == nil {
			defer answered.cancel(nil)
			// The loop's body may be busy when the context ends.
			stop := context.AfterFunc(ctx, func() { answered.cancel(contextError(ctx, answered.what())) })
			defer stop()
		}
		for err == nil && payload != nil {
			if item, err = unpackAnswer(answered, payload, "item", read); err != nil {
				answered.cancel(err)
				break
			}
			if !yield(item, nil) {
				return
			}
			payload, err = answered.next(ctx)
		}
		if err != nil {
			yield(none, err)
		}
	}
}

// begin makes attempts until one has its first answer. After that a call is never repeated.
func (in invocation) begin(ctx context.Context) (*call, []byte, *CellError) {
	tries := retries{channel: in.channel}
	mayHaveRun := false
	err := in.misfit
	for err == nil {
		var link *connection
		if link, err = in.channel.connection(ctx); err != nil {
			err = tries.afterSearch(ctx, in.method.calling(in.channel.service), err)
			continue
		}
		var opened *call
		if opened, err = in.open(ctx, link); err == nil {
			var payload []byte
			if payload, err = opened.next(ctx); err == nil {
				return opened, payload, nil
			}
		}
		mayHaveRun = mayHaveRun || !err.NotStarted()
		if opened == nil || !opened.hasUploaded {
			err = tries.afterAttempt(ctx, in.method, err)
		}
	}
	if mayHaveRun {
		err = err.maybeStarted()
	}
	return nil, nil, err
}

func (in invocation) open(ctx context.Context, link *connection) (opened *call, err *CellError) {
	index := in.method.index
	// Parameters may have changed places within a species.
	if link.species != in.channel.species || link.positions != "" && link.positions != in.channel.positions {
		if index, err = link.negotiate(ctx, in.method, in.channel.types); err != nil {
			return nil, err
		}
	}
	if opened, err = link.open(ctx, in.method, index, in.arguments); err == nil && in.upload != nil {
		go in.upload(opened)
	}
	return opened, err
}

// unpackAnswer reads a result or an item. One that is not of its type is the server's fault.
func unpackAnswer[T any](c *call, payload []byte, place string, read func(*reader) T) (T, *CellError) {
	value, err := unpack(payload, place, func(r *reader) T {
		r.service = c.connection.service
		return read(r)
	})
	if err != nil {
		err = newError(ErrInternal, "%s: the answer does not fit its type: %s", c.what(), err.Message)
	}
	return value, err
}
