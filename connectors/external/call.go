package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/entente-sync/entente/connectors"
	connectorv1 "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// call is one unary or streaming call to a running program.
type call struct {
	conn    *connection
	program *program
	op      string
	// writes means that a failure after the request was sent is ClassAmbiguous.
	writes bool

	caller context.Context
	ctx    context.Context // has the token
	end    context.CancelFunc
}

// begin prepares a call. The caller must call its end.
func (c *connection) begin(ctx context.Context, op string) (*call, error) {
	p, err := c.running(ctx, op)
	if err != nil {
		return nil, err
	}
	k := &call{conn: c, program: p, op: op, caller: ctx}
	// The deadline is not passed on, so that only this side decides when a call has taken too long.
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(p.ctx, tokenKey, p.token))
	stop := context.AfterFunc(k.caller, cancel)
	k.ctx, k.end = ctx, func() { stop(); cancel() }
	return k, nil
}

// await runs f, which waits for the program, and classifies its gRPC error. A program that exceeds
// the timeout is killed, so that neither a deadlock lasts nor a write takes effect much later.
func (k *call) await(f func() error) error {
	timeout := k.conn.env.Timeout
	timer := time.AfterFunc(timeout, func() {
		k.program.fail(fmt.Errorf("did not answer a call (%s) within %s, and was killed", k.op, timeout))
	})
	defer timer.Stop()
	return k.classify(f())
}

func (k *call) classify(err error) error {
	if err == nil {
		return nil
	}
	s, class := status.Convert(err), k.class(connectors.ClassUnavailable)
	if s.Code() == codes.Unavailable { // the connection may have broken before the exit is known
		select {
		case <-k.ctx.Done():
		case <-time.After(exitGrace / 4):
		}
	}
	switch {
	case k.caller.Err() != nil:
		return k.conn.canceled(class, k.op, k.caller.Err())
	case k.program.ctx.Err() != nil:
		return k.conn.crashed(class, k.op, k.program)
	case s.Code() == codes.ResourceExhausted, s.Code() == codes.Internal, s.Code() == codes.Unimplemented:
		class = k.class(connectors.ClassMalformed)
	}
	return k.conn.fail(class, k.op, fmt.Sprintf("the call to the connector's program failed (%s): %s", s.Code(), k.program.clean(s.Message())))
}

// class returns the class of a failure that says nothing about the effect of a write.
func (k *call) class(ofRead connectors.Class) connectors.Class {
	if k.writes {
		return connectors.ClassAmbiguous
	}
	return ofRead
}

// malformed returns the error for a response that violates the protocol.
func (k *call) malformed(err error) error {
	return k.conn.fail(k.class(connectors.ClassMalformed), k.op, "the connector's program sent an invalid response: "+k.program.clean(err.Error()))
}

// reported converts the error in a response, which may be nil.
func (k *call) reported(e *connectorv1.Error) error {
	if e == nil {
		return nil
	}
	class, known := errorClasses[e.GetErrorClass()]
	switch {
	case !known:
		return k.malformed(errors.New("an error has no known class: " + e.GetMessage()))
	case len(e.GetMergedInto()) > maxKeyBytes:
		return k.malformed(errKey)
	case class == connectors.ClassMalformed:
		class = k.class(class)
	case class == connectors.ClassAmbiguous:
		class = k.class(connectors.ClassUnavailable)
	}
	return &connectors.Error{
		Class: class, System: k.conn.env.Name, Op: k.op, Field: oneLine(e.GetField()), Message: k.program.clean(e.GetMessage()),
		RetryAfter: time.Duration(e.GetRetryAfterMillis()) * time.Millisecond, MergedInto: connectors.Key(e.GetMergedInto()), Taken: e.GetTaken(),
	}
}

var errorClasses = map[connectorv1.ErrorClass]connectors.Class{
	connectorv1.ErrorClass_ERROR_CLASS_UNAVAILABLE:     connectors.ClassUnavailable,
	connectorv1.ErrorClass_ERROR_CLASS_THROTTLED:       connectors.ClassThrottled,
	connectorv1.ErrorClass_ERROR_CLASS_AMBIGUOUS:       connectors.ClassAmbiguous,
	connectorv1.ErrorClass_ERROR_CLASS_CONFLICT:        connectors.ClassConflict,
	connectorv1.ErrorClass_ERROR_CLASS_INVALID:         connectors.ClassInvalid,
	connectorv1.ErrorClass_ERROR_CLASS_DENIED:          connectors.ClassDenied,
	connectorv1.ErrorClass_ERROR_CLASS_UNAUTHENTICATED: connectors.ClassUnauthenticated,
	connectorv1.ErrorClass_ERROR_CLASS_NOT_FOUND:       connectors.ClassNotFound,
	connectorv1.ErrorClass_ERROR_CLASS_CURSOR_EXPIRED:  connectors.ClassCursorExpired,
	connectorv1.ErrorClass_ERROR_CLASS_MALFORMED:       connectors.ClassMalformed,
}

// unary makes a call, and also returns the error that its response reports, if it can have one.
func unary[Request, Response, Option any](k *call, method func(context.Context, Request, ...Option) (Response, error), request Request) (Response, error) {
	var response Response
	err := k.await(func() (err error) {
		response, err = method(k.ctx, request)
		return err
	})
	if r, ok := any(response).(interface{ GetError() *connectorv1.Error }); ok {
		err = cmp.Or(err, k.reported(r.GetError()))
	}
	return response, err
}
