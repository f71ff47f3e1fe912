package simkit

import (
	"cmp"
	"errors"
	"net/http"
)

// Endpoint serves a request. Its result is a [Reply] or another http.Handler, nil for status 204, or else a body for
// status 200. An error that is no [Rejection] has status 500.
type Endpoint func(*Call) (any, error)

// Rejection is an error that has a response in the vendor's form.
type Rejection struct {
	Status  int
	Body    map[string]any
	message string
}

// Reject returns a Rejection. The message is its text as an error, which the users of a Tracker or an Editor see.
func Reject(status int, message string, body map[string]any) *Rejection {
	return &Rejection{status, body, message}
}

// Error implements error.
func (e *Rejection) Error() string { return e.message }

// Reply is a response with its status.
type Reply struct {
	status int
	body   any
}

// Status returns a Reply. Its body is nil for none, a []byte, or else a value to encode as JSON.
func Status(status int, body any) Reply { return Reply{status, body} }

// Created returns a Reply with status 201.
func Created(body any) Reply { return Reply{http.StatusCreated, body} }

// ServeHTTP sends the reply. A []byte is an application/octet-stream unless w has another Content-Type.
func (p Reply) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	switch body := p.body.(type) {
	case nil:
		w.Header().Del("Content-Type")
		w.WriteHeader(p.status)
	case []byte:
		w.Header().Set("Content-Type", cmp.Or(w.Header().Get("Content-Type"), "application/octet-stream"))
		w.WriteHeader(p.status)
		_, _ = w.Write(body) // the client may be gone
	default:
		WriteJSON(w, p.status, body)
	}
}

// ServeHTTP implements http.Handler.
func (e Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	result, err := e(&Call{r, r.URL.Query(), baseURL(r), w.Header()})
	reply, isReply := result.(http.Handler)
	switch rejection, rejected := errors.AsType[*Rejection](err); {
	case rejected:
		reply = Reply{rejection.Status, rejection.Body}
	case err != nil:
		reply = Reply{http.StatusInternalServerError, err.Error()}
	case result == nil:
		reply = Reply{status: http.StatusNoContent}
	case !isReply:
		reply = Reply{http.StatusOK, result}
	}
	reply.ServeHTTP(w, r)
}

// Route is Handle for an Endpoint.
func (s *Server) Route(pattern string, kind Kind, e Endpoint) { s.Handle(pattern, kind, e.ServeHTTP) }

// Routes lists a simulator's handlers by kind and pattern.
type Routes[H any] map[Kind]map[string]H

// Register calls route for each handler, in any order.
func (r Routes[H]) Register(route func(pattern string, kind Kind, h H)) {
	for kind, handlers := range r {
		for pattern, h := range handlers {
			route(pattern, kind, h)
		}
	}
}
