package pacts

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func ownTerms(members ...crdt.Site) *pact.Pact {
	p := terms(members...)
	p.Fields = p.Fields[1:]
	return p
}

func (a *testAgent) create(members ...crdt.Site) error {
	_, err := a.CreatePact(a.ctx(), &adminv1.CreatePactRequest{Document: ownTerms(members...).Encode()})
	return err
}

func TestPactWithoutPartner(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	if err := acme.create("acme", "globex"); err == nil {
		t.Fatal("a pact with a partner was created without an invitation")
	}
	if err := acme.create("acme"); err != nil {
		t.Fatal(err)
	}
	for _, a := range []*testAgent{acme, globex} {
		if err := a.create(a.self.Site); adminrpc.CodeOf(err) != codeNameTaken {
			t.Errorf("%s creates the pact again: %v", a.self.Site, err)
		}
	}
	acme.restart()
	w.settle()
	acme.proposeTerms(withField(ownTerms("acme")))
	if info := acme.show(); info.State != active || info.Active.Number != 2 {
		t.Fatalf("after a change: %v, version %d", info.State, info.Active.GetNumber())
	}
	if _, err := acme.ProposePact(acme.ctx(), &adminv1.ProposePactRequest{Document: ownTerms("acme").Encode(), BaseVersion: 1}); adminrpc.CodeOf(err) != codeState {
		t.Errorf("a change of an old version: %v", err)
	}
	if err := globex.join(acme.invite("globex")); err != nil {
		t.Fatal(err)
	}
	if w.settle(); globex.show().State != active {
		t.Errorf("a partner that joins later is %v", globex.show().State)
	}
}

func TestLeavePactWithoutPartner(t *testing.T) {
	w := newWorld(t)
	acme := w.add("acme")
	if err := acme.create("acme"); err != nil {
		t.Fatal(err)
	}
	must(acme.LeavePact(acme.ctx(), &adminv1.LeavePactRequest{Pact: ops}))
	if w.settle(); acme.show().State != left || !w.ledger.Ended() {
		t.Fatalf("state %v, ended at the hub: %v", acme.show().State, w.ledger.Ended())
	}
	if info := must(acme.ErasePact(acme.ctx(), &adminv1.ErasePactRequest{Pact: ops, Hub: true})).Pact; info.State != erased {
		t.Errorf("state %v after erasing", info.State)
	}
}
