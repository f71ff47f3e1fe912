package core_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// interceptingClient calls before ahead of each write, which may change or fail the write.
type interceptingClient struct {
	memory.Client
	before func(*connectors.Write) error
}

func (m interceptingClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if err := m.before(&w); err != nil {
		return connectors.Receipt{}, err
	}
	return m.Client.WriteOne(ctx, w)
}

// If the system rejects a write without naming a field, the fields are written one by one, and only
// the rejected one is held.
func TestRejectionWithoutFieldSplitsTheWrite(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	refusals := 0
	globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
		if _, named := write.Fields["description"]; !named {
			return nil
		}
		if refusals++; refusals > 3 { // with the title, alone, and after the title was written
			t.Fatal("the rejected field is retried repeatedly")
		}
		return &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write"}
	}}
	acme.edit(a, "title", "scanner", "description", "burns")
	w.runUntilIdle()
	globex.wantField(b, "title", "scanner")
	if h := globex.holds(); len(h) != 1 || h["description"].Code != "system.invalid" {
		t.Errorf("holds %+v", h)
	}
}

// globex always stores "scan" instead of the written title, and has no history that shows why.
func TestRepeatedReadBackMismatchIsAnEcho(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History, c.WriteRevision = false, false })
	globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
		write.Fields = map[string]value.Value{"title": value.Text("scan")}
		return nil
	}}
	for _, want := range []string{"scan", "scanner"} { // the first mismatch may be a user's edit and is sent; the second shows that the system causes it
		acme.edit(a, "title", "scanner")
		w.runUntilIdle()
		acme.wantField(a, "title", want)
		globex.wantField(b, "title", "scan")
	}
}
