package adminrpc

import (
	"context"
	"errors"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
)

// Status is the class of an Error. The CLI derives its exit code from it.
type Status = connect.Code

// The classes of errors that handlers return.
const (
	Invalid     = connect.CodeInvalidArgument    // the request is malformed
	NotFound    = connect.CodeNotFound           // the request names something that does not exist
	Refused     = connect.CodeFailedPrecondition // the request is not allowed in the current state
	Denied      = connect.CodePermissionDenied   // the caller is not authorized
	Unavailable = connect.CodeUnavailable        // a retry may succeed
	Internal    = connect.CodeInternal           // the process failed
)

// Error codes that this package assigns.
const (
	CodeInvalid       = "admin.invalid"        // the request is malformed
	CodeFailed        = "admin.failed"         // the handler returned an error that is not an *Error
	CodeUnknownMethod = "admin.unknown_method" // the process runs a different version
	CodeNotRunning    = "admin.not_running"    // no process is listening on the socket
	CodeReadOnly      = "admin.read_only"      // the caller may not change anything
)

// Error codes that many services share. The message and the hint give the details.
const (
	CodeNotFound = "admin.not_found" // the request names something that does not exist
	CodeBusy     = "admin.busy"      // another change is in progress, and the request can be repeated
	CodeStale    = "admin.stale"     // what the caller has reviewed has changed since
)

// ErrNotRunning matches, with errors.Is, the error of a call to a socket on which
// no process is listening.
var ErrNotRunning = errors.New("not running")

// Error is the failure of an admin call. It is equal on the server and the client.
type Error struct {
	Status  Status `json:"-"`
	Code    string `json:"code"`    // stable and dotted, such as "hold.unknown"
	Message string `json:"message"` // what failed
	// Phrase is Message with its subjects marked, or nil if it has none.
	Phrase *adminv1.Phrase `json:"-"`
	// Hint is what the caller can do next. The console shows it too, so it names no command or flag.
	Hint string `json:"hint,omitempty"`
	// Command is the command line, or the flags, that go with Hint. The console leaves it out.
	Command string `json:"command,omitempty"`
}

// Errorf returns an Error with a formatted message. Pass the name of a system or a sync as a type of package phrase.
func Errorf(status Status, code, format string, args ...any) *Error {
	e := &Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
	if phrase.HasSubject(args...) {
		e.Phrase = phrase.Format(format, args...)
	}
	return e
}

// Invalidf returns the Error for a malformed request.
func Invalidf(format string, args ...any) *Error {
	return Errorf(Invalid, CodeInvalid, format, args...)
}

// NotFoundf returns an error for a request that names something that does not exist.
func NotFoundf(code, format string, args ...any) *Error {
	return Errorf(NotFound, code, format, args...)
}

// Refusedf returns an error for a request that is not allowed in the current state.
func Refusedf(code, format string, args ...any) *Error {
	return Errorf(Refused, code, format, args...)
}

// Unavailablef returns an error for a request that may succeed if it is retried.
func Unavailablef(code, format string, args ...any) *Error {
	return Errorf(Unavailable, code, format, args...)
}

// WithHint returns a copy of e with a formatted hint.
func (e *Error) WithHint(format string, args ...any) *Error {
	c := *e
	c.Hint = fmt.Sprintf(format, args...)
	return &c
}

// WithCommand returns a copy of e with a formatted command.
func (e *Error) WithCommand(format string, args ...any) *Error {
	c := *e
	c.Command = fmt.Sprintf(format, args...)
	return &c
}

// Next returns the hint and the command, for the user of a terminal. It may be empty.
func (e *Error) Next() string {
	if e.Hint == "" || e.Command == "" {
		return e.Hint + e.Command
	}
	return e.Hint + ": " + e.Command
}

func (e *Error) Error() string {
	if e.Next() == "" {
		return e.Code + ": " + e.Message
	}
	return e.Code + ": " + e.Message + "; " + e.Next()
}

// Is reports whether target is ErrNotRunning and e has CodeNotRunning.
func (e *Error) Is(target error) bool { return target == ErrNotRunning && e.Code == CodeNotRunning }

// CodeOf returns the code of the first *Error in err's chain, or "" if there is none.
func CodeOf(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

func unknownMethod(procedure string) *Error {
	return Errorf(connect.CodeUnimplemented, CodeUnknownMethod, "the process does not serve %s", procedure).
		WithHint("check that the socket is the right one, and that both sides run the same version of entente")
}

// encodeError converts a handler's error to a Connect error with an ErrorDetail.
func encodeError(err error) error {
	if err == nil {
		return nil
	}
	e, ok := errors.AsType[*Error](err)
	if !ok {
		e = &Error{Status: Internal, Code: CodeFailed, Message: err.Error()}
		if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
			e.Status = Unavailable
		}
	}
	encoded := connect.NewError(e.Status, errors.New(e.Message))
	fields := &adminv1.ErrorDetail{Code: e.Code, Message: validUTF8(e.Message), Phrase: e.Phrase, Hint: validUTF8(e.Hint), Command: validUTF8(e.Command)}
	if detail, err := connect.NewErrorDetail(fields); err == nil {
		encoded.AddDetail(detail)
	}
	return encoded
}

// decodeError converts an error that the server sent to an *Error. It returns
// transport errors and io.EOF unchanged.
func decodeError(procedure string, err error) error {
	if e, ok := errors.AsType[*Error](err); ok { // from the dialer
		return e
	}
	received, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return err
	}
	for _, d := range received.Details() {
		value, _ := d.Value() // nil for a detail of an unknown type
		if detail, ok := value.(*adminv1.ErrorDetail); ok {
			return &Error{Status: received.Code(), Code: detail.Code, Message: detail.Message, Phrase: detail.Phrase, Hint: detail.Hint, Command: detail.Command}
		}
	}
	// Connect itself rejected the request before it reached a handler.
	switch code := received.Code(); {
	case code == connect.CodeUnimplemented:
		return unknownMethod(procedure)
	case connect.IsWireError(received) && (code == Invalid || code == connect.CodeResourceExhausted):
		return Invalidf("%s", received.Message())
	}
	return err
}

// errorCodec is the interceptor that applies encodeError and repairStrings on the server, and decodeError on the client.
type errorCodec struct{}

func (errorCodec) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		resp, err := next(ctx, req)
		if req.Spec().IsClient {
			return resp, decodeError(req.Spec().Procedure, err)
		}
		if err != nil {
			return nil, encodeError(err)
		}
		if m, ok := resp.Any().(proto.Message); ok {
			repairStrings(m.ProtoReflect())
		}
		return resp, nil
	}
}

func (errorCodec) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		return encodeError(next(ctx, conn))
	}
}

func (errorCodec) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return func(ctx context.Context, spec connect.Spec) connect.StreamingClientConn {
		return decodingConn{next(ctx, spec)}
	}
}

type decodingConn struct{ connect.StreamingClientConn }

func (c decodingConn) Send(msg any) error {
	return decodeError(c.Spec().Procedure, c.StreamingClientConn.Send(msg))
}

func (c decodingConn) Receive(msg any) error {
	return decodeError(c.Spec().Procedure, c.StreamingClientConn.Receive(msg))
}
