//go:build servers

package sharing

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// sharedID returns the record ID of a ticket, which the hub stores in the clear.
func (s *site) sharedID(key connectors.Key) crdt.RecordID {
	s.w.Helper()
	id, err := crdt.ParseRecordID(regexp.MustCompile(`\b[0-9a-f]{32}\b`).FindString(s.Entente("record", "why", string(key), "description")))
	s.w.must(err)
	return id
}

// createAsAgent creates an issue in a site's Jira as its agent would.
func (s *site) createAsAgent(correlation string, fields map[string]value.Value) connectors.Key {
	s.w.Helper()
	conn, err := jira.Spec().Open(connectors.Env{Name: "jira", URL: s.url, Auth: s.sim.Definition.SyncAuth})
	s.w.must(err)
	defer conn.Close()
	o, err := conn.Object(connectors.ObjectConfig{Scope: jira.Scope{Project: jirasim.Project}})
	s.w.must(err)
	result := connectors.WriteOne(s.w.Context(), o.(connectors.Sink), connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: fields})
	s.w.must(result.Err)
	return result.Key
}

// forge makes a site with Jira share a ticket under the given record ID. An agent shares a ticket of
// its own account under the ID in its correlation key, which the site can compute from its own keys.
// The bare ID is tried too, in case correlation keys do not depend on the agent.
func (s *site) forge(name crdt.Pact, id crdt.RecordID, title string) (forged connectors.Key) {
	s.w.Helper()
	s.stop()
	db, err := store.Open(filepath.Join(s.Dir, "data", "store"))
	s.w.must(err)
	terms, t := &pact.Pact{Name: name, Record: "ticket"}, &txn.Txn{Env: plan.Env{Config: &model.Config{}}}
	s.w.must(db.View(func(tx store.Tx) error {
		origin, err := table.PactOrigins.At(string(name)).Load(tx)
		if err != nil {
			return err
		}
		t.Config.Keyring = keyring.New(keyring.Pact{Terms: terms, ID: [32]byte(origin.GetId())})
		return nil
	}))
	s.w.must(db.Close())
	own, err := credentials.Load(filepath.Join(s.Dir, "data"), nil)
	s.w.must(err)
	t.Self.Seed = own.Recovery.Seed
	s.start()
	for _, correlation := range []string{t.Correlation(terms, id), id.String()} {
		key := s.createAsAgent(correlation, map[string]value.Value{"summary": value.Text(title)})
		s.edit(key, "description", "Forged text")
		s.comment(key, "Forged comment")
		s.w.await("the forged ticket's ops", func() bool {
			// A site that has had an earlier sync must share the ticket by name. A failure shows in the next step.
			_, _ = s.try("record", "sync", string(key))
			out, _ := s.try("record", "why", string(key), "description")
			return strings.Contains(out, "Forged text")
		})
		if s.sharedID(key) == id {
			return key
		}
	}
	s.w.Fatal("no ticket was shared under the chosen ID")
	return ""
}

// withholdTitles keeps a site from sending any title but "Honest", so that partners create no copies.
func (s *site) withholdTitles(pact string) {
	s.w.Helper()
	s.editBinding(pact, `(?m)^  title: .*$`, "  title: {field: summary, map: {Honest: Honest}, unmapped: hold}")
}

func TestHostileCustomerCannotReachAnothersTicketByItsID(t *testing.T) {
	for path, system := range map[string]string{"listing": "jira", "lookup": "servicenow", "upsert": "salesforce"} {
		t.Run(path, func(t *testing.T) {
			w := newWorld(t)
			acme, initech, globex := w.join("acme", system), w.join("initech", "jira"), w.join("globex", "jira")
			initech.accept(acme.invite(initech, "initech", "--match", "false", "--system", "initech"))
			globex.accept(acme.invite(globex, "globex", "--match", "false", "--system", "globex"))
			original := initech.create("Payroll is down", "description", "Secret salaries")
			victim, honest := acme.awaitTicket("Payroll is down"), globex.create("Honest")
			honestCopy := acme.awaitTicket("Honest")

			switch path {
			case "listing":
				globex.withholdTitles("globex")
			case "lookup":
				acme.stop()
			}
			globex.forge("globex", initech.sharedID(original), "Forged title")
			if path == "lookup" {
				acme.start()
			}
			if path != "listing" {
				acme.awaitText("Forged comment")
			}
			globex.flush(honest, acme)
			acme.comment(victim, "Secret reply")
			acme.flush(victim, initech)
			acme.flush(honestCopy, globex)
			globex.mustLack("Payroll", "Secret")
			initech.mustLack("Forged")
		})
	}
}

func TestHostileFormerPartnerRegainsNoAccess(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "first"))
	ticket := acme.create("Contract")
	oldCopy := globex.awaitTicket("Contract")
	acme.flush(ticket, globex)
	id := globex.sharedID(oldCopy)
	acme.Entente("sync", "remove", "first", "--keep-files", "--yes")
	w.await("the end of the pact", func() bool { return strings.Contains(globex.Entente("sync", "list"), "ended") })
	for _, s := range w.sites {
		s.Entente("pact", "erase", "first", "--local", "--yes")
		w.must(os.Remove(filepath.Join(s.Dir, s.bindingFile("first"))))
		s.Entente("agent", "reload")
	}
	globex.changeIssue(http.MethodDelete, oldCopy, "")
	acme.comment(ticket, "We will sue Globex")

	globex.accept(acme.invite(globex, "second", "--match", "false"))
	honest := globex.create("Honest")
	honestCopy := acme.awaitTicket("Honest")
	globex.withholdTitles("second")
	globex.forge("second", id, "Contract")
	globex.flush(honest, acme)
	acme.edit(ticket, "description", "Secret strategy")
	acme.flush(honestCopy, globex)
	globex.mustLack("We will sue", "Secret")
	acme.mustLack("Forged")
}

func TestHostilePartnerGetsNothingWhileTheMatchFails(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support", "--match", `int(it.summary) > 0`))
	ticket, other := acme.create("1"), acme.create("2")
	globex.awaitTicket("1")
	acme.edit(ticket, "title", "Secret title")
	acme.comment(ticket, "Secret comment")
	acme.flush(other, globex)
	if globex.mustLack("Secret"); t.Failed() {
		return
	}
	if h := acme.awaitHold("match.failed"); h.GetQuiet() || h.GetKey() != string(ticket) {
		t.Errorf("hold = %v, want one that alerts and names ticket %s", h, ticket)
	}

	acme.editBinding("support", `(?m)^match: .*$`, `match: "true"`)
	globex.awaitText("Secret comment")
	w.await("the hold to close", func() bool { return len(acme.holds()) == 0 })
}

func TestHostileUndeleteDoesNotShareAgain(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.joinWithWebhook("globex")
	acme.write("pact.yaml", `apiVersion: entente/v1
kind: Pact
metadata: {name: support, version: 1}
members: [acme, globex]
record: ticket
key: [title]
delete: {grant: [globex]}
fields:
  title: {type: text, required: true}
  description: {type: richtext}
  comments: {type: collection<comment>}
`)
	globex.accept(acme.invite(globex, "support", "--pact", "pact.yaml", "--match", `it.priority == "High"`))
	ticket, other := acme.create("Outage", "priority", "High"), acme.create("Other", "priority", "High")
	acme.flush(ticket, globex)
	globex.changeIssue(http.MethodDelete, globex.awaitTicket("Outage"), "")
	acme.awaitHold("record.deleted_elsewhere")
	acme.Entente("inbox", "resolve", "record.deleted_elsewhere", "skip", "--reason", "we keep it")
	acme.edit(ticket, "priority", "Low")
	acme.comment(ticket, "Secret comment")
	acme.flush(other, globex)

	globex.create("Outage", "description", "Restored text") // the natural key undeletes the record
	globex.flush(globex.awaitTicket("Other"), acme)
	acme.flush(other, globex)
	globex.mustLack("Secret")
	acme.mustLack("Restored text")
}

func addContact(s *site, fields ...string) (key connectors.Key) {
	values := map[string]value.Value{}
	for name, text := range fieldMap(fields...) {
		values[name] = value.Text(text)
	}
	var err error
	s.sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow("contact", "contact", values) })
	s.w.must(err)
	return key
}

// Mailchimp answers the create of an archived member's address by restoring that member.
func TestHostileGuessOfAnAddressRestoresNoArchivedMember(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "mailchimp"), w.join("globex", "salesforce")
	old := addContact(acme, "email", "old@example.org", "first_name", "Secret", "last_name", "Smith")
	acme.sim.Edit(func(e simkit.Editor) { w.must(e.(*mailchimpsim.Account).Archive(old)) })
	globex.accept(acme.invite(globex, "contacts", "--pact", "contact"), "--from", "salesforce")
	addContact(globex, "email", "old@example.org", "last_name", "Guess")
	addContact(globex, "email", "new@example.org", "last_name", "Newcomer")
	acme.awaitText("Newcomer")
	w.await("a hold or a restored member", func() bool { return len(acme.holds()) > 0 || strings.Contains(acme.content(), "Guess") })
	globex.mustLack("Secret")
	if acme.mustLack("Guess"); !t.Failed() {
		acme.awaitHold("key.out_of_scope")
	}
}

func TestHostileGuessOfANaturalKeyNeedsApproval(t *testing.T) {
	w := newWorld(t)
	acme := w.join("acme", "salesforce", "backfill_before: "+time.Now().AddDate(0, 0, 2).Format(time.DateOnly))
	globex := w.join("globex", "mailchimp")
	old := addContact(acme, "email", "old@example.org", "first_name", "Secret", "last_name", "Smith")
	globex.accept(acme.invite(globex, "contacts", "--pact", "contact", "--from", "salesforce"))
	addContact(globex, "email", "old@example.org", "last_name", "Guess")
	w.await("a hold or a leak", func() bool { return len(acme.holds()) > 0 || strings.Contains(globex.content(), "Secret") })
	globex.mustLack("Secret")
	if acme.mustLack("Guess"); t.Failed() {
		return
	}

	acme.Entente("record", "sync", string(old), "--system", acme.awaitHold("key.out_of_scope").GetSystem())
	globex.awaitText("Secret")
}
