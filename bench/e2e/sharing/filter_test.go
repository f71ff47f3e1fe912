//go:build servers

package sharing

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// setCommentKeys replaces the rule for comments in the binding of a pact.
func (s *site) setCommentKeys(pact, keys string) {
	s.w.Helper()
	s.editBinding(pact, `(?m)^  comments:.*$`, "  comments: {field: comments, "+keys+"}")
}

func TestHostileMarkupDoesNotDefeatFilters(t *testing.T) {
	for _, simulator := range []string{"jira", "jira-datacenter", "zendesk"} {
		t.Run(simulator, func(t *testing.T) {
			w := newWorld(t)
			acme, globex := w.join("acme", simulator), w.join("globex", "jira")
			globex.accept(acme.invite(globex, "support", "--match", `!it.description.startsWith("#private")`))
			acme.setCommentKeys("support", `send: '!it.internal && !it.body.startsWith("#private")'`)
			acme.create("Lawsuit", "description", "#private plan")
			key := acme.create("Outage")
			acme.comment(key, "#private the customer is wrong")
			acme.flush(key, globex)
			globex.mustLack("Lawsuit", "the customer is wrong")
		})
	}
}

func TestHostileInternalCommentsNeedTheirKey(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support"))
	acme.setCommentKeys("support", `send: 'it.body != "internal"'`)
	key := acme.create("Outage")
	acme.sim.Use(func(t simkit.Tracker) { w.must(t.(*jirasim.Site).Note(key, "for our staff")) })
	acme.flush(key, globex)
	globex.mustLack("for our staff")

	acme.setCommentKeys("support", "send_internal: true")
	globex.awaitText("for our staff")
}

func TestHostileFailingSendNeitherSendsNorWithdraws(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support"))
	key := acme.create("Outage")
	acme.comment(key, "sent before")
	globex.awaitText("sent before")
	acme.setCommentKeys("support", `send: 'it.body.contains("marker") || int(it.body) > 0'`)
	acme.comment(key, "undecided")
	if hold := acme.awaitHold("value.expression"); strings.Contains(hold.Message, "undecided") {
		t.Errorf("the hold quotes the comment: %s", hold.Message)
	}
	acme.flush(key, globex)
	globex.mustLack("undecided")
	globex.awaitText("sent before")
}

func TestHostileRemovingTheLastLabelUnshares(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support", "--match", `it.labels.exists(l, l.startsWith("globex"))`))
	key, other := acme.create("Outage", "labels", "globex"), acme.create("Other", "labels", "globex")
	globex.awaitTicket("Outage")
	acme.edit(key, "labels", "")
	acme.comment(key, "after unsharing")
	acme.flush(other, globex)
	globex.mustLack("after unsharing")
	if holds := acme.holds(); len(holds) > 0 {
		t.Errorf("unsharing opened holds: %v", holds)
	}
}

func TestHostileReadsOfUnsharedRecordsAreAudited(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support", "--match", `it.summary == "Outage"`))
	acme.create("Salaries")
	acme.create("Outage")
	globex.awaitTicket("Outage")
	file := acme.bindingFile("support")
	for _, number := range []string{"OPS-1", "OPS-1", "OPS-2"} {
		_, err := acme.api.EditDraft(t.Context(), &adminv1.EditDraftRequest{System: "jira", Preview: &adminv1.PreviewQuery{Record: number}})
		w.must(err)
		_, err = acme.api.CheckRecord(t.Context(), &adminv1.CheckRecordRequest{System: "jira", Record: number})
		w.must(err)
	}
	acme.write("all.yaml", strings.Replace(acme.read(file), "Outage", "Salaries", 1))
	_, _ = acme.try("sync", "plan", "all.yaml") // the exit status reports that there are changes

	log := acme.Entente("audit", "-o", "jsonl")
	const readByPlan = `"records": *"all".*"via": *"[^"]* [0-9a-f]{8}"` // the plan's ID
	for _, event := range []string{"OPS-1.*rules preview", "OPS-1.*record lookup", readByPlan} {
		if n := len(regexp.MustCompile(event).FindAllString(log, -1)); n != 1 {
			t.Errorf("%d events match %q, want 1:\n%s", n, event, log)
		}
	}
	if strings.Contains(log, "OPS-2") || strings.Contains(log, "Salaries") {
		t.Errorf("the log has a shared record or a value:\n%s", log)
	}
}

func TestHostileFloodOfRecordsWithoutTitlesIsRefused(t *testing.T) {
	const records, size = 680, 30_000 // a fifth more than the limit of 16 MiB
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support"))
	globex.editBinding("support", `(?m)^  title: .*$`, "  title: {field: summary, map: {a: a}, unmapped: hold}")
	for range records {
		globex.create("Withheld", "description", strings.Repeat("x", size))
	}
	// The flood is much work for a busy machine, so each part of it has a time limit of its own.
	for part := records / 10; part <= records*8/10; part += records / 10 {
		w.await("a part of the flood", func() bool {
			status, err := globex.api.Status(t.Context())
			return err == nil && len(status.Systems) > 0 && int(status.Systems[0].Linked) >= part
		})
	}
	w.await("the hub's refusal in acme's status", func() bool {
		status, err := acme.api.Status(t.Context())
		return err == nil && len(status.Pacts) > 0 && slices.ContainsFunc(status.Pacts[0].Storage, func(m *adminv1.MemberStorage) bool {
			if m.Bytes >= records*size {
				t.Fatalf("acme stores %d bytes for %s", m.Bytes, m.Site)
			}
			return m.Site == "globex" && m.HubRefusal == "quota.orphan_storage"
		})
	})
}
