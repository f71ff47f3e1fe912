package core_test

import (
	"context"
	"testing"
	"time"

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

// A missing field does not count as cleared, so other sites keep their values. Incoming changes to
// it wait, other fields keep syncing, and it recovers when it is back.
func TestRenamedFieldHoldsOnlyItself(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.conn = renamedFieldClient{acme.sys.Connector(), "description"}
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	globex.wantField(b, "title", "second")
	globex.wantField(b, "description", "smokes")
	globex.edit(b, "title", "third", "description", "burns")
	w.runUntilIdle()
	acme.wantField(a, "title", "third")
	acme.wantField(a, "description", "smokes")
	if len(globex.holds()) > 0 || len(acme.holds()) > 1 {
		t.Errorf("holds %+v and %+v", acme.holds(), globex.holds())
	}
	acme.conn = acme.sys.Connector()
	globex.edit(b, "description", "smokes again")
	w.runUntilIdle()
	acme.wantField(a, "description", "smokes again")
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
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

// With another tenant's credentials, the same keys belong to other records. Those are neither
// written nor shared.
func TestAnotherTenantIsLeftAlone(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.now += 3_600_000
	caps := acme.sys.Capabilities()
	acme.sys = memory.New(memory.Config{
		Name: "acme", Capabilities: &caps, Seed: 9, Now: func() time.Time { return time.UnixMilli(w.now).UTC() },
	})
	acme.conn = acme.sys.Connector()
	if key := acme.sys.Create("mallory", textFields("title", "theirs", "description", "secret", "status", "open"), time.Time{}); key != a {
		t.Fatalf("the other tenant's record is %s", key)
	}
	acme.observe(a)
	globex.edit(b, "title", "second")
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	globex.wantField(b, "title", "second")
	globex.wantField(b, "description", "smokes")
	if h := acme.holds()[wholeRecord]; h.Code != "record.replaced" {
		t.Errorf("holds %+v", acme.holds())
	}
}
