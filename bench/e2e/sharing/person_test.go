//go:build servers

package sharing

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// findPerson returns a line for each record that is found, with its type and the reasons.
func (s *site) findPerson(email string) (lines []string) {
	s.w.Helper()
	resp, err := s.api.FindPerson(s.w.Context(), &adminv1.FindPersonRequest{Email: email})
	s.w.must(err)
	if len(resp.Gaps) > 0 {
		s.w.Errorf("the search at %s has the gaps %v", s.name, resp.Gaps)
	}
	for _, r := range resp.Records {
		lines = append(lines, r.Type+": "+display.PersonMatches(r.Matches))
	}
	slices.Sort(lines)
	return lines
}

func TestHostilePartnerKeepsNoRecordOfErasedPerson(t *testing.T) {
	const ann = "ann_lee@example.org"
	w := newWorld(t)
	acme, globex := w.joinWithWebhook("acme"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support", "--match", `it.summary != "Private"`))
	other := acme.create("Other", "description", "jo"+ann+" and "+ann+".uk")
	acme.comment(acme.create("Commented"), "Write to ANN_Lee@Example.org.")
	edited, deleted, unshared := acme.create("Edited", "description", "From "+ann), acme.create("Deleted, for "+ann), acme.create("Unshared", "description", "From "+ann)
	acme.flush(other, globex)
	acme.edit(edited, "description", "From a customer")
	acme.edit(unshared, "title", "Private")
	acme.changeIssue(http.MethodDelete, deleted, "")
	acme.flush(other, globex)

	plan := acme.Entente("record", "erase", "--email", "Ann_Lee@example.org", "--dry-run")
	for _, want := range []string{"mentioned in comments", "mentioned in description (earlier value)", "Deleted, for", "globex: the copy"} {
		if !strings.Contains(plan, want) {
			t.Errorf("the plan lacks %q:\n%s", want, plan)
		}
	}
	if out, err := acme.try("record", "erase", "--email", ann); err == nil || len(acme.findPerson(ann)) != 4 {
		t.Fatalf("want 4 records, and no erasure without a confirmation:\n%s", out)
	}
	var done struct {
		Result struct{ Records []struct{ Record string } }
	}
	w.must(json.Unmarshal([]byte(acme.Entente("record", "erase", "--email", ann, "--yes", "--json", "--reason", "case 17")), &done))
	if len(done.Result.Records) != 4 {
		t.Fatalf("erased %v, want 4 records", done)
	}
	w.await("the reports of both agents", func() bool {
		out, _ := acme.try("record", "erase", "list", "--json")
		return strings.Count(out, `"purged": true`) == 8
	})
	acme.flush(other, globex)
	for _, s := range w.sites {
		if left := s.findPerson(ann); len(left) > 0 {
			t.Errorf("%s still has %q", s.name, left)
		}
		if logs := s.read("agent.log") + s.read("data/audit.jsonl"); strings.Contains(strings.ToLower(logs), ann) {
			t.Errorf("%s has logged the address", s.name)
		}
	}
	if audit := acme.Entente("audit"); !strings.Contains(audit, "case 17") {
		t.Errorf("the erasure is not audited:\n%s", audit)
	}
}

// The built-in pact shares what a person writes, but not that person's address.
func TestAuthorIsFoundInTheLocalSystem(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "zendesk"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support"))
	acme.flush(acme.create("Printer"), globex)
	globex.flush(globex.awaitTicket("Printer"), acme)
	for _, s := range w.sites {
		if got := s.findPerson(s.sim.People().User().Email); len(got) != 1 || !strings.Contains(got[0], "author of comments") {
			t.Errorf("%s found %q, want the ticket", s.name, got)
		}
	}
}

func TestCustomersOrdersAreFound(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "shopify"), w.join("globex", "jira")
	globex.Entente("sync", "accept", acme.invite(globex, "orders", "--pact", "order"), "--yes")
	price, _ := connectors.Money("5", "USD")
	lines := connectors.Items([]map[string]value.Value{{"title": value.Text("Mug"), "quantity": value.Int(1), "price": price}})
	acme.sim.Edit(func(e simkit.Editor) {
		for _, email := range []string{"ann@example.org", "bob@example.org"} {
			customer, err := e.CreateRow("order", "customer", map[string]value.Value{"email": value.Text(email)})
			w.must(err)
			order, err := e.CreateRow("order", "order", map[string]value.Value{"customer": value.Text(string(customer)), "lines": lines})
			w.must(err)
			w.must(e.EditRow("order", "order", order, map[string]value.Value{"email": value.Null()})) // only the reference names the person
		}
	})
	w.await("both orders at globex", func() bool {
		return !slices.ContainsFunc([]string{"ann@example.org", "bob@example.org"}, func(email string) bool {
			resp, _ := globex.api.FindPerson(t.Context(), &adminv1.FindPersonRequest{Email: email})
			return len(resp.GetRecords()) < 2
		})
	})
	want := []string{
		"customer: " + display.PersonMatches([]*adminv1.PersonMatch{{Kind: adminv1.PersonMatch_KIND_VALUE, Field: "email"}}),
		"order: " + display.PersonMatches([]*adminv1.PersonMatch{{Kind: adminv1.PersonMatch_KIND_REFERENCE, Field: "customer"}}),
	}
	if got := globex.findPerson("ann@example.org"); !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}
