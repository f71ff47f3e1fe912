package adminrpc

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"connectrpc.com/connect"
)

// NewLocalClient returns a client that calls handler in the calling goroutine. The handler gets
// the values of the call's context, including its [Caller]. Only unary methods can be called.
func NewLocalClient(handler http.Handler) *Client {
	return &Client{&http.Client{Transport: localTransport{handler}}}
}

type localTransport struct{ handler http.Handler }

func (t localTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	t.handler.ServeHTTP(w, r)
	if err := r.Context().Err(); err != nil {
		return nil, err // the handler may have returned without a response
	}
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.Buffer), Request: r}, nil
}

type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *bufferedResponse) Header() http.Header    { return w.header }
func (w *bufferedResponse) WriteHeader(status int) { w.status = status }

// readOnlyGuard refuses the calls of a read-only caller, unless the method's idempotency_level is
// NO_SIDE_EFFECTS.
func readOnlyGuard() connect.UnaryInterceptorFunc {
	return func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
			if CallerFrom(ctx).ReadOnly && req.Spec().IdempotencyLevel != connect.IdempotencyNoSideEffects {
				return nil, ReadOnlyError()
			}
			return next(ctx, req)
		}
	}
}

// ReadOnlyError returns the error for a change that a read-only caller has requested.
func ReadOnlyError() *Error {
	return Errorf(Denied, CodeReadOnly, "viewers cannot make changes").WithHint("ask an administrator")
}
