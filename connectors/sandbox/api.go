package sandbox

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const (
	ticketsPath = "api/v1/tickets"
	scanPath    = "api/v1/scan"
	// dryRunPath is separate, so that a server without dry runs cannot mistake one
	// for a write.
	dryRunPath = "api/v1/dry-run/tickets"

	maxLimit = math.MaxInt16 // of the items in a listing
	// maxExpandedBytes limits the tickets that are embedded in one response.
	maxExpandedBytes = 4 << 20
)

func (s *Server) routeAPI(mux *http.ServeMux) {
	const ticket = "/" + ticketsPath + "/{key}"
	mux.HandleFunc("GET /api/v1/me", s.getMe)
	mux.HandleFunc("GET /api/v1/schema", s.getSchema)
	mux.HandleFunc("GET /"+ticketsPath, s.getTickets)
	mux.HandleFunc("GET /"+scanPath, func(w http.ResponseWriter, r *http.Request) { s.list(w, r, s.caller(r).Scan) })
	mux.HandleFunc("GET "+ticket, s.getTicket)
	mux.HandleFunc("POST /"+ticketsPath, s.writeHandler(connectors.WriteCreate, ""))
	mux.HandleFunc("PATCH "+ticket, s.writeHandler(connectors.WriteUpdate, ""))
	mux.HandleFunc("DELETE "+ticket, s.writeHandler(connectors.WriteDelete, ""))
	mux.HandleFunc("PUT "+ticket+"/restriction", s.setRestriction)
	mux.HandleFunc("DELETE "+ticket+"/restriction", s.setRestriction)
	mux.HandleFunc("POST /"+dryRunPath, s.writeHandler(connectors.WriteCreate, ""))
	mux.HandleFunc("PATCH /"+dryRunPath+"/{key}", s.writeHandler(connectors.WriteUpdate, ""))
	for _, c := range connectors.StandardCollections() {
		path := ticket + "/" + string(c)
		if c != connectors.Attachments {
			mux.HandleFunc("POST "+path, s.writeHandler(connectors.WriteAddEntry, c))
			mux.HandleFunc("PATCH "+path+"/{entry}", s.writeHandler(connectors.WriteUpdateEntry, c))
		}
		mux.HandleFunc("DELETE "+path+"/{entry}", s.writeHandler(connectors.WriteDeleteEntry, c))
	}
	mux.HandleFunc("POST "+ticket+"/attachments", s.postAttachment)
	mux.HandleFunc("GET "+ticket+"/attachments/{file}", func(w http.ResponseWriter, r *http.Request) { s.serveFile(w, r, s.caller(r)) })
}

// caller returns the store as seen by the request's authenticated user.
func (s *Server) caller(r *http.Request) *memory.Connector {
	return s.system.ConnectorOf(userOf(r.Context()))
}

func (s *Server) getMe(w http.ResponseWriter, r *http.Request) {
	respond(w, http.StatusOK, actorJSON{Name: userOf(r.Context()), Self: true})
}

func (s *Server) getSchema(w http.ResponseWriter, r *http.Request) {
	schema, err := s.caller(r).Discover(r.Context())
	if err != nil {
		respondStoreError(w, err)
		return
	}
	respond(w, http.StatusOK, schemaJSON(schema))
}

func (s *Server) getTickets(w http.ResponseWriter, r *http.Request) {
	if !r.URL.Query().Has("correlation") {
		s.list(w, r, s.caller(r).Changes)
		return
	}
	keys, err := s.caller(r).Find(r.Context(), r.URL.Query().Get("correlation"))
	if err != nil {
		respondStoreError(w, err)
		return
	}
	out := listJSON{Tickets: []itemJSON{}}
	for _, key := range keys {
		out.Tickets = append(out.Tickets, itemJSON{Key: key})
	}
	respond(w, http.StatusOK, out)
}

func (s *Server) list(w http.ResponseWriter, r *http.Request, list func(context.Context, connectors.Query) (connectors.Page, error)) {
	query := r.URL.Query()
	limit, err := strconv.Atoi(query.Get("limit"))
	if query.Has("limit") && (err != nil || limit < 1 || limit > maxLimit) {
		respondError(w, http.StatusUnprocessableEntity, connectors.ClassInvalid, "", fmt.Sprintf("limit must be a number from 1 to %d", maxLimit))
		return
	}
	encoded, ours := strings.CutPrefix(query.Get("since"), s.cursorPrefix)
	since, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || !ours && encoded != "" {
		respondError(w, http.StatusGone, connectors.ClassCursorExpired, "", "the cursor is malformed, or the sandbox was restarted")
		return
	}
	page, err := list(r.Context(), connectors.Query{Cursor: since, Limit: limit, KeysOnly: true})
	if err != nil {
		respondStoreError(w, err)
		return
	}
	out := listJSON{Tickets: []itemJSON{}, Next: s.cursorPrefix + base64.RawURLEncoding.EncodeToString(page.Next), More: page.More}
	budget := maxExpandedBytes
	for _, listed := range page.Items {
		item := itemJSON{Key: listed.Key, Revision: listed.Revision}
		if rec, ok := s.system.Get(listed.Key); ok && rec.Deleted {
			if strings.HasSuffix(r.Pattern, scanPath) {
				continue
			}
			item.Deleted = &tombstoneJSON{At: rec.Updated}
		} else if item.Ticket = s.expand(r, listed.Key, &budget); item.Ticket != nil {
			item.Revision = item.Ticket.Revision // the ticket may have changed since it was listed
		}
		out.Tickets = append(out.Tickets, item)
	}
	respond(w, http.StatusOK, out)
}

// expand returns a ticket to embed in a response, and subtracts its size from budget.
// It returns nil if the request did not ask for it, if it does not fit, or if it
// cannot be read. The client then reads the ticket separately.
func (s *Server) expand(r *http.Request, key connectors.Key, budget *int) *ticketJSON {
	if r.URL.Query().Get("expand") != "true" || *budget <= 0 {
		return nil
	}
	rec, err := s.caller(r).ReadOne(r.Context(), key)
	if err != nil {
		return nil
	}
	ticket := encodeTicket(&rec)
	encoded, err := json.Marshal(ticket)
	if *budget -= len(encoded); err != nil || *budget < 0 {
		return nil
	}
	return ticket
}

func (s *Server) getTicket(w http.ResponseWriter, r *http.Request) {
	rec, err := s.caller(r).ReadOne(r.Context(), connectors.Key(r.PathValue("key")))
	if err != nil {
		respondStoreError(w, err)
		return
	}
	w.Header().Set("ETag", strconv.Quote(rec.Revision))
	respond(w, http.StatusOK, encodeTicket(&rec))
}

// setRestriction marks a ticket as restricted on PUT, and removes the mark on DELETE.
func (s *Server) setRestriction(w http.ResponseWriter, r *http.Request) {
	if err := s.system.SetRestricted(connectors.Key(r.PathValue("key")), r.Method == http.MethodPut); err != nil {
		respondError(w, http.StatusNotFound, connectors.ClassNotFound, "", "no such ticket")
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// writeHandler handles the writes that have a JSON body or none.
func (s *Server) writeHandler(kind connectors.WriteKind, c connectors.Collection) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in writeJSON
		if r.Method != http.MethodDelete {
			if err := readBody(r, &in); err != nil {
				respondError(w, http.StatusBadRequest, connectors.ClassInvalid, "", err.Error())
				return
			}
		}
		fields, invalid, err := decodeFields(in.Fields)
		if err != nil {
			respondError(w, http.StatusUnprocessableEntity, connectors.ClassInvalid, invalid, err.Error())
			return
		}
		if kind == connectors.WriteCreate {
			fields = s.withDefaults(fields)
		}
		write := connectors.Write{
			Kind: kind, Key: connectors.Key(r.PathValue("key")), Correlation: in.Correlation, Fields: fields, Deltas: decodeDeltas(in.Deltas), Collection: c,
			Entry: connectors.EntryInput{Key: r.PathValue("entry"), At: in.At, Body: in.Body, Internal: in.Internal, Seconds: in.Seconds},
		}
		if match := r.Header.Get("If-Match"); match != "*" {
			write.IfRevision = strings.Trim(match, `"`)
		}
		if !strings.Contains(r.Pattern, dryRunPath) {
			s.write(w, r, write)
		} else if err := s.caller(r).DryRun(r.Context(), write); err != nil {
			respondStoreError(w, err)
		} else {
			w.WriteHeader(http.StatusNoContent)
		}
	}
}

// write performs a write and sends its receipt.
func (s *Server) write(w http.ResponseWriter, r *http.Request, write connectors.Write) {
	receipt, err := s.caller(r).WriteOne(r.Context(), write)
	if err != nil {
		respondStoreError(w, err)
		return
	}
	status, budget := http.StatusOK, maxExpandedBytes
	if r.Method == http.MethodPost {
		status = http.StatusCreated
	}
	w.Header().Set("ETag", strconv.Quote(receipt.Revision))
	respond(w, status, receiptJSON{Key: receipt.Key, Revision: receipt.Revision, Entry: receipt.Entry, Ticket: s.expand(r, receipt.Key, &budget)})
}

func readBody(r *http.Request, out any) error {
	b, err := io.ReadAll(r.Body)
	if err != nil {
		return fmt.Errorf("the body is incomplete or larger than %d bytes", maxBodyBytes)
	}
	return httpx.DecodeJSON(b, out)
}

// httpStatus returns the HTTP status and the details of an error from the store.
func httpStatus(err error) (int, *connectors.Error) {
	e := &connectors.Error{Class: connectors.ClassAmbiguous}
	errors.As(err, &e)
	status, ok := map[connectors.Class]int{
		connectors.ClassInvalid:         http.StatusUnprocessableEntity,
		connectors.ClassUnauthenticated: http.StatusUnauthorized,
		connectors.ClassDenied:          http.StatusForbidden,
		connectors.ClassNotFound:        http.StatusNotFound,
		connectors.ClassCursorExpired:   http.StatusGone,
		connectors.ClassConflict:        http.StatusPreconditionFailed,
		connectors.ClassThrottled:       http.StatusTooManyRequests,
		connectors.ClassUnavailable:     http.StatusServiceUnavailable,
	}[e.Class]
	if !ok {
		status = http.StatusInternalServerError
	}
	return status, e
}

func respondStoreError(w http.ResponseWriter, err error) {
	status, e := httpStatus(err)
	if e.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(math.Ceil(e.RetryAfter.Seconds()))))
	}
	respondError(w, status, e.Class, e.Field, e.Message)
}

func respondError(w http.ResponseWriter, status int, class connectors.Class, field, message string) {
	respond(w, status, map[string]errorJSON{"error": {string(class), field, message}})
}

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}
