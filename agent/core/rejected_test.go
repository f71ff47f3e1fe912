package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestRejectedCommentsDoNotDelayLaterOnes(t *testing.T) {
	t.Parallel()
	for _, class := range []connectors.Class{connectors.ClassInvalid, connectors.ClassDenied} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
			if !strings.Contains(write.Entry.Body, "bad") {
				return nil
			}
			return &connectors.Error{Class: class, System: "desk", Op: "write"}
		}}
		for _, body := range []string{"bad one", "bad two", "after"} {
			w.now += 1000
			acme.addComment(a, body)
		}
		w.runFor(4 * time.Second)
		globex.wantEntries(b, comments, "after")
		globex.wantHoldCodes("system." + string(class))
	}
}

// The hold of a field that was left out of a create names the record, so that commands can select it by key.
func TestFieldHeldAtCreateGetsKey(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
		if _, set := write.Fields["description"]; set {
			return &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: "description"}
		}
		return nil
	}}
	acme.sys.Create("jane", textFields("title", "second", "status", "new", "description", "bad"), time.Time{})
	w.runUntilIdle()
	if h := globex.holds()["description"]; h.Key != globex.sys.Keys()[1] {
		t.Errorf("hold %+v", h)
	}
}
