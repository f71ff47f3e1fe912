//go:build servers

package up_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// threeSystems is a company whose database syncs with Shopify in the sync "warehouse", and whose Shopify syncs with
// Stripe in the sync "billing". All have a mug for 14 USD.
type threeSystems struct {
	*instance
	erp    database
	stripe *day.Company
	agents rig.Agents
}

func startThreeSystems(t *testing.T, billingFlags ...string) *threeSystems {
	t.Helper()
	in := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	s := &threeSystems{instance: in, stripe: day.Simulate(t, "stripe", false)}
	s.agents.APIs = append(s.agents.APIs, in.API())
	day.Simulate(t, "shopify", false).ConnectTo(t, in.Server)
	s.stripe.ConnectTo(t, in.Server)
	in.Entente("sync", "create", "shopify", "erp.db", "--kind", "catalog", "--name", "warehouse")
	s.erp = openSQLite(t, filepath.Join(in.Dir, "erp.db"))
	in.Entente(append([]string{"sync", "create", "shopify", "stripe", "--kind", "catalog", "--name", "billing"}, billingFlags...)...)
	s.erp.run(`INSERT INTO product (handle, title) VALUES ('mug', 'Mug');
		INSERT INTO variant (product_id, sku, title, price) SELECT id, 'MUG', 'Mug', '{"amount": "14", "currency": "USD"}' FROM product`)
	s.agents.AwaitIdle(t)
	return s
}

func (s *threeSystems) setPrice(amount string) {
	s.t.Helper()
	s.erp.run(`UPDATE variant SET price = json_set(price, '$.amount', '` + amount + `')`)
	s.agents.AwaitIdle(s.t)
}

// wantPrices checks what Stripe charges for its products.
func (s *threeSystems) wantPrices(want string) {
	s.t.Helper()
	var prices []string
	s.stripe.Sim.Edit(func(e simkit.Editor) {
		for _, row := range e.Rows("catalog", "variant") {
			prices = append(prices, simkit.FormatField("price", row.Fields["price"]))
		}
	})
	if got := strings.Join(prices, ", "); got != want {
		s.t.Errorf("Stripe charges %q, want %q", got, want)
	}
}

func TestPassingStopsWhenAPartnerJoins(t *testing.T) {
	t.Parallel()
	s := startThreeSystems(t)
	s.setPrice("15")
	s.wantPrices("15 USD")

	code := rig.InvitationCode(s.Entente("sync", "invite", "globex", "--pact", "billing", "--add-member", "--yes"))
	globex := start(t, rig.Binary(t), rig.Dir(t), code)
	day.Simulate(t, "stripe", false).ConnectTo(t, globex.Server)
	globex.Entente("sync", "accept", code, "--from", "stripe", "--yes")
	s.agents.APIs = append(s.agents.APIs, globex.API())
	rig.Until(t, "the partner's joining", func() bool { return strings.Contains(s.Entente("sync", "list"), "globex") })
	s.agents.AwaitIdle(t)
	s.setPrice("16")
	s.wantPrices("15 USD")
	s.wantFailure(`"reason": "withheld"`, "verify", "--json") // nobody has chosen that
}

func TestPassingCanBeTurnedOffAndOn(t *testing.T) {
	t.Parallel()
	s := startThreeSystems(t, "--pass-through=false")
	s.wantPrices("")
	must(t, s.CheckInbox("--kind=change"))

	s.Entente("sync", "edit", "billing", "--pass-through=true", "--yes")
	s.agents.AwaitIdle(t)
	s.wantPrices("14 USD")

	s.Entente("sync", "edit", "billing", "--pass-through=false", "--yes")
	s.setPrice("15")
	s.wantPrices("14 USD")
	s.Entente("verify") // the user has chosen this difference

	// The repair must send the new price, and not bring back the old one.
	s.Entente("sync", "edit", "billing", "--pass-through=true", "--yes")
	s.Entente("verify", "--repair", "--yes")
	s.agents.AwaitIdle(t)
	s.wantPrices("15 USD")
}

func TestRingOfSyncsIsRefused(t *testing.T) {
	t.Parallel()
	s := startThreeSystems(t)
	s.wantFailure("form a ring, so each change would reach", "sync", "create", "stripe", "erp.db", "--kind", "catalog", "--yes")
	day.Simulate(t, "woocommerce", false).ConnectTo(t, s.Server)
	s.Entente("sync", "create", "woocommerce", "erp.db", "--kind", "catalog", "--name", "outlet", "--pass-through=false", "--yes")
	s.wantFailure("counted twice", "sync", "create", "shopify", "woocommerce", "--kind", "catalog", "--pass-through=false")
}
