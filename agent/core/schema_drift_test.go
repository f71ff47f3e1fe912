package core_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// renamedFieldClient is a system in which a mapped field was renamed.
type renamedFieldClient struct {
	*memory.Connector
	field string
}

func (r renamedFieldClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := r.Connector.ReadOne(ctx, key)
	delete(rec.Fields, r.field)
	return rec, err
}

func (r renamedFieldClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if _, named := w.Fields[r.field]; named {
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: r.field}
	}
	return r.Connector.WriteOne(ctx, w)
}

// A status that the system no longer has is held, until a valid one replaces it.
func TestRemovedStatusHoldsOneField(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "status"})
	globex.edit(b, "status", "done", "title", "second")
	w.runUntilIdle()
	acme.wantField(a, "title", "second")
	acme.wantField(a, "status", "new")
	if h := acme.holds()["status"]; h.Code != "system.invalid" || len(acme.holds()) != 1 {
		t.Fatalf("holds %+v", acme.holds())
	}
	acme.sys.SetFaults()
	globex.edit(b, "status", "open")
	w.runUntilIdle()
	acme.wantField(a, "status", "open")
}
