package admission

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// stateWithDocument is a State in which the given document is active.
type stateWithDocument struct {
	State
	document []byte
}

func (h stateWithDocument) Pact(name crdt.Pact) (state.PactInfo, error) {
	info, err := h.State.Pact(name)
	info.Document = h.document
	return info, err
}

// Acceptances of a document that became active in another way no longer count against a site's
// limit.
func TestAcceptancesOfActiveDocumentAreDropped(t *testing.T) {
	a, _ := newReseedAdmission(&reseedLog{leader: "n1", result: applyAll})
	now, active, later := a.cfg.Now(), document(2, "acme", "globex"), document(3, "acme", "globex")
	a.cfg.State = stateWithDocument{a.cfg.State, active}
	a.accepted.add("tickets", "acme", active, now)
	a.accepted.add("tickets", "globex", later, now)
	if got, err := a.AcceptPact(t.Context(), identity.Agent{Site: "acme", Name: "main"}, active); err != nil || got.Version != 2 {
		t.Fatalf("%+v, %v", got, err)
	}
	if n := a.accepted.sites["acme"]; n != 0 {
		t.Errorf("acme has %d pending acceptances, want 0", n)
	}
	if missing := a.accepted.missing("tickets", later, []crdt.Site{"globex"}, now); len(missing) != 0 {
		t.Error("the acceptance of the next version was dropped")
	}
}

// Expired acceptances are dropped when their own site reaches its limit.
func TestAcceptancesExpire(t *testing.T) {
	a, now := newAcceptances(), time.Unix(1000, 0)
	for i := range wire.MaxPacts {
		if !a.add(crdt.Pact(fmt.Sprint("p", i)), "acme", nil, now) {
			t.Fatalf("pact %d is refused", i)
		}
	}
	a.add("p0", "globex", nil, now)
	if a.add("next", "acme", nil, now.Add(acceptanceTTL)) {
		t.Fatal("an acceptance over the limit was added")
	}
	now = now.Add(acceptanceTTL + time.Second)
	if !a.add("next", "acme", nil, now) {
		t.Fatal("expired acceptances count against the limit")
	}
	if missing := a.missing("next", nil, []crdt.Site{"acme"}, now); len(missing) != 0 || a.sites["acme"] != 1 || a.sites["globex"] != 1 || len(a.pacts) != 2 {
		t.Errorf("missing %v; %d and %d of %d pacts", missing, a.sites["acme"], a.sites["globex"], len(a.pacts))
	}
}
