//go:build contract

package servicedeskplus

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/crdt/value"
)

// replay returns an object whose server answers with recorded bodies, by method and path
// below /api/v3/requests. The recordings have no metainfo, so that comes from the simulator.
func replay(t *testing.T, status int, files map[string]string) *object {
	dir := contract.SharedPath(t, "fixtures", "servicedeskplus-rapid7")
	s := newSite(t, sim.OnPremises(), -1)
	s.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/_metainfo") {
			s.ServeHTTP(w, r)
			return
		}
		body, err := os.ReadFile(dir + "/" + files[r.Method+strings.TrimPrefix(r.URL.Path, "/api/v3/requests")] + ".json")
		if err != nil {
			t.Errorf("%s %s: %v", r.Method, r.URL.Path, err)
		}
		w.WriteHeader(status)
		_, _ = w.Write(body)
	})}
	return openObject(t, s.env, requests, Scope{})
}

func TestRecordedRequests(t *testing.T) {
	o := replay(t, http.StatusOK, map[string]string{
		"GET": "get_list_request", "GET/201": "get_request", "GET/200": "delete_request", "POST": "add_request", "PUT/200": "edit_request",
		"DELETE/200/move_to_trash": "delete_request",
	})
	rec := mustRead(t, o, "201")
	for name, want := range (values{
		"description": value.Text("dessssc"), "status": value.Text("Open"), "technician": value.Text("4"), // it has no e-mail address
		"group": value.Null(), "resolution": value.Null(), "closure_code": value.Null(), "due_by_time": value.Millis(1659556800775),
	}) {
		if got, ok := rec.Fields[name]; !ok || !got.Equal(want) {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	if rec.Revision != "1659514299775" || rec.Deleted || len(rec.Partial) > 0 || !mustRead(t, o, "200").Deleted {
		t.Errorf("got %+v, or the request in the trash is not deleted", rec)
	}
	page, err := o.Changes(t.Context(), connectors.Query{})
	if err != nil || len(page.Items) != 10 || !page.More || page.Items[0].Key != "98" || page.Items[0].Record != nil {
		t.Errorf("listed %+v, %v; want 10 keys without records, because the rows lack fields", page, err)
	}
	if key := mustCreate(t, o); key != "71" {
		t.Errorf("created %s, want 71", key)
	}
	mustWrite(t, o, update("200", values{"subject": value.Text("New")}))
	mustWrite(t, o, connectors.Write{Kind: connectors.WriteDelete, Key: "200"})
}

func TestRecordedNotes(t *testing.T) {
	o := replay(t, http.StatusOK, map[string]string{
		"GET/42/notes": "get_list_request_notes", "GET/42/notes/332": "add_request_note", "GET/42/notes/200": "edit_request_note",
		"POST/42/notes": "add_request_note", "DELETE/42/notes/337": "delete_request_note",
	})
	w := connectors.Write{Kind: connectors.WriteAddEntry, Key: "42", Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "A note"}}
	w.Entry.Key, w.Kind = mustWrite(t, o, w).Entry, connectors.WriteDeleteEntry
	mustWrite(t, o, w)
	list, err := o.readNotes(t.Context(), document{"id": "42"})
	notes := o.comments(list)
	if err != nil || len(notes) != 2 {
		t.Fatalf("got %+v, %v", notes, err)
	}
	if n := notes[0]; n.Body != "New description edited" || n.Internal || !n.Author.Self || !n.Edited.Equal(time.UnixMilli(1660212744396)) || !notes[1].Edited.IsZero() {
		t.Errorf("got %+v", notes)
	}
}

func TestRecordedErrors(t *testing.T) {
	for file, want := range map[string]connectors.Error{
		"add_request_incorrect_level":            {Class: connectors.ClassInvalid, Field: "level", Message: "Invalid Input"},
		"close_request_request_already_closed":   {Class: connectors.ClassInvalid, Message: "Request is already closed"},
		"delete_request_request_already_deleted": {Class: connectors.ClassNotFound, Message: "Already in trash"},
		"request_not_found":                      {Class: connectors.ClassNotFound, Message: "Invalid URL"},
	} {
		for _, status := range []int{http.StatusOK, http.StatusBadRequest} { // the recordings lack it
			o := replay(t, status, map[string]string{"PUT/1": file})
			err := connectors.WriteOne(t.Context(), o, update("1", values{"subject": value.Text("New")})).Err
			if e := wantError(t, err, want.Class, want.Field); !strings.Contains(e.Message, want.Message) {
				t.Errorf("%s: the message is %q", file, e.Message)
			}
		}
	}
}
