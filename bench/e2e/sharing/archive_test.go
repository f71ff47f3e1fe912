//go:build servers

package sharing

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// Mailchimp keeps an archived member's data without a time limit.
// https://github.com/svsticky/constipated-koala/issues/589
func TestHostileErasureLeavesNoMemberInAnArchive(t *testing.T) {
	w := &erasureWorld{world: newWorld(t)}
	acme, globex := w.join("acme", "mailchimp"), w.join("globex", "mailchimp")
	globex.accept(acme.invite(globex, "people", "--pact", "contact"))
	at := func(s *site, do func(*mailchimpsim.Account) error) {
		s.sim.Edit(func(e simkit.Editor) { w.must(do(e.(*mailchimpsim.Account))) })
	}
	var own, partners connectors.Key
	at(acme, func(a *mailchimpsim.Account) (err error) {
		own, err = a.CreateRow("contact", "contact", map[string]value.Value{"email": value.Text("zebulon@example.org"), "consent": value.Text("subscribed")})
		return err
	})
	globex.awaitText("zebulon@")
	at(globex, func(a *mailchimpsim.Account) error {
		partners = a.Rows("contact", "contact")[0].Key
		return a.Archive(partners)
	})
	acme.awaitHold("record.missing_elsewhere")

	acme.Entente("record", "erase", "zebulon@example.org", "--delete-local", "--yes")
	w.awaitReports(acme, copyDeleted, copyTask)
	at(acme, func(a *mailchimpsim.Account) error {
		if a.DeletePermanently(own) == nil {
			t.Error("acme's audience still had the member")
		}
		return nil
	})
	at(globex, func(a *mailchimpsim.Account) error { return a.DeletePermanently(partners) })
	// The agent's own retry may close the hold first.
	if out, err := globex.Try("inbox", "resolve", "record.erased", "retry"); err != nil && !strings.Contains(out, "inbox.unknown") {
		t.Fatal(out)
	}
	w.awaitReports(acme, copyDeleted, copyDeleted)
}
