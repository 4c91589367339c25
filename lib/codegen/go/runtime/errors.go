package runtime

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// ErrorCode says why a call failed. The codes mean what they mean in gRPC.
// A code is a target for [errors.Is]:
//
//	if errors.Is(err, ErrNotFound) { ... }
type ErrorCode string

// The codes of a [CellError].
const (
	ErrCancelled          ErrorCode = "CANCELLED"
	ErrUnknown            ErrorCode = "UNKNOWN"
	ErrInvalidArgument    ErrorCode = "INVALID_ARGUMENT"
	ErrDeadlineExceeded   ErrorCode = "DEADLINE_EXCEEDED"
	ErrNotFound           ErrorCode = "NOT_FOUND"
	ErrAlreadyExists      ErrorCode = "ALREADY_EXISTS"
	ErrPermissionDenied   ErrorCode = "PERMISSION_DENIED"
	ErrResourceExhausted  ErrorCode = "RESOURCE_EXHAUSTED"
	ErrFailedPrecondition ErrorCode = "FAILED_PRECONDITION"
	ErrAborted            ErrorCode = "ABORTED"
	ErrOutOfRange         ErrorCode = "OUT_OF_RANGE"
	ErrUnimplemented      ErrorCode = "UNIMPLEMENTED"
	ErrInternal           ErrorCode = "INTERNAL"
	ErrUnavailable        ErrorCode = "UNAVAILABLE"
	ErrDataLoss           ErrorCode = "DATA_LOSS"
	ErrUnauthenticated    ErrorCode = "UNAUTHENTICATED"
)

var knownCodes = []ErrorCode{
	ErrCancelled, ErrUnknown, ErrInvalidArgument, ErrDeadlineExceeded, ErrNotFound, ErrAlreadyExists,
	ErrPermissionDenied, ErrResourceExhausted, ErrFailedPrecondition, ErrAborted, ErrOutOfRange,
	ErrUnimplemented, ErrInternal, ErrUnavailable, ErrDataLoss, ErrUnauthenticated,
}

// Error returns the code's name.
func (c ErrorCode) Error() string { return string(c) }

// CellCode returns the code's name. Every generated package has its own
// ErrorCode; this method lets one recognise the codes of another.
func (c ErrorCode) CellCode() string { return string(c) }

// CellError is the error of every failed call.
type CellError struct {
	Code    ErrorCode
	Message string
	// Retryable says whether the same call may succeed when it is made again.
	Retryable bool
	// Data is what the service wants the caller to know, or nil.
	Data any

	cause error
}

// Error returns the code and the message.
func (e *CellError) Error() string { return string(e.Code) + ": " + e.Message }

// Unwrap returns the error in this process that made the call fail, if there is one.
func (e *CellError) Unwrap() error { return e.cause }

// CellCode returns the name of the error's code, for programs that handle
// the errors of several generated packages in one place.
func (e *CellError) CellCode() string { return string(e.Code) }

// Is matches the error's code, also that of another generated package.
// A missed deadline matches [context.DeadlineExceeded], whichever side noticed it.
func (e *CellError) Is(target error) bool {
	if target == context.DeadlineExceeded {
		return e.Code == ErrDeadlineExceeded
	}
	code, ok := target.(interface{ CellCode() string })
	return ok && code.CellCode() == string(e.Code)
}

// NotStarted reports whether the call was certainly not executed.
func (e *CellError) NotStarted() bool { return e.field("started") == false }

func newError(code ErrorCode, format string, arguments ...any) *CellError {
	return &CellError{Code: code, Message: fmt.Sprintf(format, arguments...), Retryable: code == ErrUnavailable}
}

// errClosed is why the contexts of a closed client's calls end.
var errClosed = errors.New("the client is closed")

// contextError is the error of a call whose context is done. It does not wrap
// the context's cause, which may be the error of another call.
func contextError(ctx context.Context, what string) *CellError {
	switch {
	case context.Cause(ctx) == errClosed:
		return newError(ErrCancelled, "%s: %v", what, errClosed)
	case ctx.Err() == context.DeadlineExceeded:
		return newError(ErrDeadlineExceeded, "%s: no answer before the deadline", what).causedBy(ctx.Err())
	}
	return newError(ErrCancelled, "%s: cancelled", what).causedBy(ctx.Err())
}

func (e *CellError) causedBy(cause error) *CellError {
	e.cause = cause
	return e
}

func (e *CellError) field(name string) any {
	fields, _ := e.Data.(map[string]any)
	return fields[name]
}

// unstarted returns a copy that says that nothing was executed.
func (e *CellError) unstarted() *CellError {
	return e.withFields(func(fields map[string]any) { fields["started"] = false })
}

// maybeStarted returns the error without a claim that nothing was executed.
func (e *CellError) maybeStarted() *CellError {
	if !e.NotStarted() {
		return e
	}
	return e.withFields(func(fields map[string]any) { delete(fields, "started") })
}

func (e *CellError) withFields(change func(map[string]any)) *CellError {
	fields := map[string]any{}
	if old, ok := e.Data.(map[string]any); ok {
		maps.Copy(fields, old)
	}
	change(fields)
	changed := *e
	changed.Data = fields
	return &changed
}

// parseError reads the payload of an error frame.
func parseError(payload []byte) *CellError {
	value, err := unpack(payload, "error", readAny)
	fields, _ := value.(map[string]any)
	code, hasCode := fields["code"].(string)
	message, hasMessage := fields["message"].(string)
	if err != nil || !hasCode || !hasMessage {
		return newError(ErrInternal, "the server sent an error that is no map with code and message")
	}
	if !slices.Contains(knownCodes, ErrorCode(code)) {
		code = string(ErrUnknown)
	}
	parsed := newError(ErrorCode(code), "%s", message)
	if retryable, ok := fields["retryable"].(bool); ok {
		parsed.Retryable = retryable
	}
	parsed.Data = fields["data"]
	return parsed
}
