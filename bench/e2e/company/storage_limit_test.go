//go:build servers

package company_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
)

func TestHostileMemberFillsTheHub(t *testing.T) {
	const tickets = 40
	ceiling := int64(20_000)
	c := hubtest.Start(t, 1, nil, func(cfg *hub.Config) { cfg.Limits.SiteStoredBytes = ceiling })
	var keys *keyring.Keyring
	options := rig.DefaultCompany()
	options.Configure = func(cfg *agent.Config) { keys = rig.Keyring(c, cfg) }
	acme, globex := rig.StartCompany(t, c, "acme", c.Addresses()...), options.Start(t, c, "globex", c.Addresses()...)
	long := strings.Repeat("x", 200)
	acme.CreateTicket(long)
	waitInSync(t, acme, globex)
	for i := range tickets {
		acme.CreateTicket(fmt.Sprint(i, long))
	}
	rig.Until(t, "both agents name acme", func() bool {
		own := acme.Status()
		return globex.Status().Pacts[0].Storage[0].HubRefusal == quota.CodeSite && strings.Contains(fmt.Sprint(own.Problems), quota.CodeSite)
	})
	scrape := httptest.NewRecorder()
	c.Leader().Hub().Handler().ServeHTTP(scrape, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for _, want := range []string{`entente_hub_storage_full{pact="tickets",site="acme"} 1`, `entente_hub_storage_full{pact="tickets",site="globex"} 0`} {
		if !strings.Contains(scrape.Body.String(), want) {
			t.Errorf("the hub's metrics lack %s", want)
		}
	}

	acme.Retitle(fmt.Sprint(tickets-1, long), "edited while it waits")
	acme.Retitle(long, "shorter")
	globex.CreateTicket("from globex")
	rig.Until(t, "a shorter value and the partner's ticket", func() bool {
		return globex.Titles()["shorter"] == 1 && acme.Titles()["from globex"] == 1
	})
	if n := len(globex.Titles()); n > tickets*3/4 {
		t.Errorf("globex has %d tickets although acme is full", n)
	}

	ceiling = 1 << 20
	must(t, c.Nodes()[0].Stop())
	c.Restart(c.Nodes()[0])
	waitInSync(t, acme, globex)
	requireNoDuplicates(t, tickets+2, acme, globex)
	if s := acme.Status(); s.Holds != 0 || s.Pacts[0].Conflicts != 0 || s.Pacts[0].Storage[0].HubRefusal != "" || globex.Titles()["edited while it waits"] != 1 {
		t.Errorf("status after the limit was raised: %v", s)
	}

	// The ops that waited are signed and encrypted like the others.
	state := c.Leader().Hub().State()
	_, epoch := state.Hub()
	feed, err := state.Feed(rig.CompanyPact, crdt.Position{Epoch: epoch}, 1000, 1<<20)
	must(t, err)
	titles := 0
	for _, r := range feed.Registers() {
		if op := &r.Register.Op; op.Key.Field == "title" {
			titles++
			_, unreadable := keys.Open(op)
			if err := errors.Join(keys.Verify(rig.CompanyPact, op), unreadable); err != nil || keyring.KeyID(op) == "" || bytes.Contains(op.Value, []byte(long)) {
				t.Errorf("op %v with key %q: %v", op.ID(), keyring.KeyID(op), err)
			}
		}
	}
	if titles != tickets+2 {
		t.Errorf("the hub has %d titles, want %d", titles, tickets+2)
	}
}
