package runtime

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	firstPause   = 5 * time.Millisecond
	longestPause = 250 * time.Millisecond
	// searchTimeMax is how long a call without a deadline waits for a service that is starting.
	searchTimeMax = 15 * time.Second
	// vanishedTimeMax is how long a service that was there may be gone and still come back.
	vanishedTimeMax = 2 * time.Second
	// attemptsMax counts the attempts that an instance has refused, failed or lost.
	attemptsMax = 3
)

// retries decides whether one call goes on after a failure.
// Its methods wait and return nil, or return the call's error.
type retries struct {
	channel      *channel
	firstFailure time.Time
	pause        time.Duration
	attempts     int
}

// afterSearch is asked when no connection could be opened.
func (r *retries) afterSearch(ctx context.Context, what string, err *CellError) *CellError {
	wasReached := r.channel.current.Load() != nil
	isComing := err.Code == ErrUnavailable || err.Code == ErrResourceExhausted && err.Retryable
	if !isComing && !(err.Code == ErrNotFound && wasReached && r.elapsed() < vanishedTimeMax) {
		return err
	}
	if _, hasDeadline := ctx.Deadline(); !hasDeadline && r.elapsed() >= searchTimeMax {
		return err
	}
	r.pause = min(max(2*r.pause, firstPause), longestPause)
	return r.sleep(ctx, what, r.pause/2+rand.N(r.pause/2), err)
}

// afterAttempt is asked when a call has failed on a connection.
func (r *retries) afterAttempt(ctx context.Context, m *method, err *CellError) *CellError {
	what := m.calling(r.channel.service)
	if err.Code == ErrUnavailable && err.NotStarted() {
		return r.afterSearch(ctx, what, err)
	}
	isRefused := err.Code == ErrResourceExhausted && err.NotStarted()
	isHarmless := err.Code == ErrUnavailable && m.isIdempotent
	if r.attempts++; !err.Retryable || !isRefused && !isHarmless || r.attempts == attemptsMax {
		return err
	}
	rest, _ := err.field("retryAfterMs").(float64)
	pause := time.Duration(min(max(rest, 0), 60_000)*float64(time.Millisecond)) + rand.N(firstPause)
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= pause {
		return err
	}
	return r.sleep(ctx, what, pause, err)
}

func (r *retries) elapsed() time.Duration {
	if r.firstFailure.IsZero() {
		r.firstFailure = time.Now()
	}
	return time.Since(r.firstFailure)
}

func (r *retries) sleep(ctx context.Context, what string, duration time.Duration, last *CellError) *CellError {
	ctx, release := r.channel.whileOpen(ctx)
	defer release()
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		err := contextError(ctx, what).unstarted()
		err.Message += ". " + last.Message
		return err
	}
}
