package simkit

import (
	"cmp"
	"errors"
	"net/http"
)

// Endpoint serves a request, and may set the header of the response. Its result is a [Reply], nil for status 204, or
// else a body for status 200. An error that is no [Rejection] has status 500.
type Endpoint func(header http.Header, r *http.Request) (any, error)

// Rejection is an error that has a response in the vendor's form.
type Rejection interface {
	error
	Reply() Reply
}

// Reply is a response with its status.
type Reply struct {
	status int
	body   any
}

// Status returns a Reply. Its body is nil for none, a []byte, or else a value to encode as JSON.
func Status(status int, body any) Reply { return Reply{status, body} }

// Created returns a Reply with status 201.
func Created(body any) Reply { return Reply{http.StatusCreated, body} }

// Write sends the reply. A []byte is an application/octet-stream unless w has another Content-Type.
func (p Reply) Write(w http.ResponseWriter) {
	switch body := p.body.(type) {
	case nil:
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
	result, err := e(w.Header(), r)
	reply, isReply := result.(Reply)
	switch rejection, rejected := errors.AsType[Rejection](err); {
	case rejected:
		reply = rejection.Reply()
	case err != nil:
		reply = Reply{http.StatusInternalServerError, err.Error()}
	case result == nil:
		reply = Reply{status: http.StatusNoContent}
	case !isReply:
		reply = Reply{http.StatusOK, result}
	}
	reply.Write(w)
}

// Route is Handle for an Endpoint.
func (s *Server) Route(pattern string, kind Kind, e Endpoint) { s.Handle(pattern, kind, e.ServeHTTP) }
