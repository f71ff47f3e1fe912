//go:build servers

package sharing

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// admitThird adds initech to the pact support of two sites.
func admitThird(inviter, partner *site) *site {
	initech := inviter.w.join("initech", "jira")
	initech.accept(rig.InvitationCode(inviter.Entente("sync", "invite", "initech", "--pact", "support", "--add-member", "--yes")))
	inviter.w.await("the partner's consent", func() bool {
		out, _ := partner.try("sync", "accept", "support", "--yes")
		return strings.Contains(out, "has taken effect")
	})
	return initech
}

// changeIssue sends a user's request for an issue to a simulated Jira.
func (s *site) changeIssue(method string, key connectors.Key, body string) {
	s.w.Helper()
	request, response := httptest.NewRequest(method, "/rest/api/3/issue/"+string(key), strings.NewReader(body)), httptest.NewRecorder()
	request.SetBasicAuth(s.sim.Definition.UserAuth.Username, s.sim.Definition.UserAuth.Secret.Reveal())
	request.Header.Set("Content-Type", "application/json")
	if s.sim.ServeHTTP(response, request); response.Code >= 300 {
		s.w.Fatalf("%s %s: %d %s", method, key, response.Code, response.Body)
	}
}

// joinWithWebhook is join for a Jira with a webhook, which alone reports deleted issues.
func (w *world) joinWithWebhook(name string) *site {
	w.Helper()
	const secret = "secret-of-the-webhook"
	// The indented setting continues the options. Under a natural key, a deletion waits for that time.
	s, address := w.enroll(name, "jira", "  search_lag: 1s", "webhook: {secret_file: hook}"), rig.FreeAddress(w)
	s.write("hook", secret)
	s.AppendConfig(fmt.Sprintf("webhooks: {listen: %q}", address))
	s.sim.Use(func(t simkit.Tracker) {
		t.(simkit.WebhookAdmin).SetUpWebhook("http://"+address+"/webhooks/jira", secret)
	})
	s.start()
	return s
}

func TestHostileNewMemberGetsNoTicketThatIsNoLongerShared(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support", "--match", `it.summary.startsWith("Shared")`))
	kept, deleted := acme.create("Shared outage"), acme.create("Shared mistake")
	unshared, restricted := acme.create("Shared roadmap"), acme.create("Shared breach")
	for key, text := range map[connectors.Key]string{kept: "on outage", deleted: "on mistake", unshared: "on roadmap", restricted: "on breach"} {
		acme.comment(key, text)
		globex.awaitText(text)
	}
	acme.edit(unshared, "title", "Private")
	acme.changeIssue(http.MethodDelete, deleted, "") // no listing shows this
	acme.changeIssue(http.MethodPut, restricted, `{"fields":{"security":{"name":"Internal"}}}`)
	acme.awaitHold("record.restricted")
	acme.flush(kept, globex)

	initech := admitThird(acme, globex)
	initech.awaitText("on outage")
	acme.flush(kept, initech)
	initech.mustLack("mistake", "roadmap", "breach")

	acme.edit(unshared, "title", "Shared again")
	acme.changeIssue(http.MethodPut, restricted, `{"fields":{"security":null}}`)
	initech.awaitText("on roadmap")
	initech.awaitText("on breach")
	initech.mustLack("mistake", "Shared roadmap")
}

func TestHostileNewMemberReadsNoOverwrittenValue(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support"))
	key := acme.create("Outage", "description", "The password is hunter2")
	globex.awaitText("hunter2")
	acme.edit(key, "description", "Ask for the password")
	globex.awaitText("Ask for the password")

	initech := admitThird(acme, globex)
	history := func(s *site) string {
		return s.Entente("record", "trace", string(s.awaitTicket("Outage")), "--field", "description", "-o", "json")
	}
	if text := history(globex); !strings.Contains(text, "hunter2") {
		t.Errorf("an earlier member lacks the history:\n%s", text)
	}
	if text := history(initech); strings.Contains(text, "hunter2") || !strings.Contains(text, "Ask for the password") {
		t.Errorf("the new member must see only the current value:\n%s", text)
	}
	initech.edit(initech.awaitTicket("Outage"), "description", "Solved")
	acme.awaitText("Solved")
	for _, s := range w.sites {
		status, err := s.api.Status(t.Context())
		w.must(err)
		// Jira cannot remove the password from its history, which both operators are told.
		others := slices.DeleteFunc(slices.Clone(status.Problems), func(p *adminv1.Problem) bool {
			return p.Code == "entry.kept_elsewhere" || p.Code == "entry.not_removed"
		})
		if !status.Ready || problem.NeedsAction(others) || slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool { return p.Conflicts > 0 }) {
			t.Errorf("%s: %v", s.name, status)
		}
	}
}
