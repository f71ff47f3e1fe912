//go:build servers

package up_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// changeLink previews a change of a link, makes it, and returns the preview.
func (in *instance) changeLink(req *adminv1.ChangeLinkRequest) (preview *adminv1.ChangeLinkResponse) {
	in.t.Helper()
	rig.Eventually(in.t, "the changed link", func() (err error) { // a write in progress delays it
		req.Hash = ""
		if preview, err = in.API().ChangeLink(in.t.Context(), req); err != nil {
			return err
		}
		req.Hash = preview.Hash
		resp, err := in.API().ChangeLink(in.t.Context(), req)
		if err == nil && resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
			return errors.New(resp.String())
		}
		return err
	})
	return preview
}

func TestIssueOfTheTeamIsFoundAndLinked(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	in := start(t, rig.Binary(t), rig.Dir(t))
	in.Entente("sync", "create", in.addSystem("desk", desk), in.addSystem("team", team))
	_, err := desk.System.Create(t.Context(), map[string]string{"title": "Crash", "description": "At the start", "labels": "escalate"})
	must(t, err)
	awaitTitles(t, team, "Crash")
	_, err = desk.System.Create(t.Context(), map[string]string{"title": "Slow printer"})
	must(t, err)
	_, err = team.System.Create(t.Context(), map[string]string{"title": "Leak", "description": "In the parser"})
	must(t, err)
	check := func(system, query string) *adminv1.CheckRecordResponse {
		t.Helper()
		resp, err := in.API().CheckRecord(t.Context(), &adminv1.CheckRecordRequest{System: system, Record: query})
		must(t, err)
		return resp
	}

	ticket, issue := check("desk", "printer"), check("team", "leak")
	if ticket.MissingLabel != "escalate" || check("desk", ticket.Url).Title != "Slow printer" {
		t.Errorf("the ticket is %v", ticket)
	}
	if issue.Effect != adminv1.CheckRecordResponse_EFFECT_NONE || check("team", issue.Url).Title != "Leak" {
		t.Errorf("the issue is %v", issue)
	}

	record := check("desk", "1").LinkedTo
	in.changeLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Record: record, System: "team"})
	preview := in.changeLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_LINK, Record: record, System: "team", Other: "OPS-2"})
	for _, change := range preview.Changes {
		if change.System == "" || strings.HasPrefix(change.Old.GetText(), "{") || strings.HasPrefix(change.Value.Text, "{") {
			t.Errorf("the preview has a change that does not reach the desk, or raw markup: %v", change)
		}
	}
	wantText(t, fmt.Sprint(preview.Changes), "In the parser")
	var page string
	rig.Until(t, "the number of the new issue in the history", func() bool {
		page = in.read(in.console.Get(in.console.URL + "/records/timeline?" + url.Values{"record": {record}}.Encode()))
		return strings.Contains(page, "OPS-2 was linked")
	})
	if !strings.Contains(page, "escalated as OPS-1") {
		t.Errorf("the history credits the escalation to the wrong issue:\n%s", page)
	}
}

func TestSyncThatWasLeftPassesOnItsLabelAndItsPairs(t *testing.T) {
	t.Parallel()
	desk, other := day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	in := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	in.addSystem("jira", desk)
	code := in.invite("globex", "first", "--pact", "ticket", "--from", "jira:OPS", "--template", "provider", "--yes")
	partner := start(t, in.binary, rig.Dir(t), code)
	partner.addSystem("jira", other)
	partner.Entente("sync", "accept", code, "--from", "jira:OPS", "--yes")
	in.awaitActive("first")
	_, err := desk.System.Create(t.Context(), map[string]string{"title": "Outage", "labels": "globex"})
	must(t, err)
	awaitTitles(t, other, "Outage")
	_, err = in.API().LeavePact(t.Context(), &adminv1.LeavePactRequest{Pact: "first"})
	must(t, err)

	side := &adminv1.SetupSide{Connection: "jira", Scope: map[string]string{"project": "OPS"}, Template: "provider"}
	created, err := in.API().ApplyChange(t.Context(), &adminv1.SyncChange{Partner: "globex", Builtin: "ticket", Draft: true, Sides: []*adminv1.SetupSide{side}})
	must(t, err)
	preview, err := in.API().ProposeChange(t.Context(), &adminv1.SyncChange{Pact: created.Pact, Sample: true})
	must(t, err)
	if condition := preview.Previews[0].Count.GetCondition(); !strings.HasPrefix(condition, `"globex" in`) || preview.ContinuingPairs != 1 {
		t.Errorf("the condition is %s, and %d pairs continue: %v", condition, preview.ContinuingPairs, preview)
	}
	wantText(t, fmt.Sprint(preview.Notes), "OPS-1")
}

func TestLastCommentArrivesBeforeTheNoteOfTheClosing(t *testing.T) {
	t.Parallel()
	const last = "We have installed a new certificate"
	slowly := func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // the simulator refuses an incomplete one
			if r.Body = io.NopCloser(bytes.NewReader(body)); bytes.Contains(body, []byte(last)) {
				time.Sleep(8 * time.Second)
			}
			sim.ServeHTTP(w, r)
		})
	}
	desk, team := day.Simulate(t, "servicenow", false), day.SimulateWith(t, "jira", false, simkit.Config{Quota: -1}, slowly)
	in := start(t, rig.Binary(t), rig.Dir(t))
	in.Entente("sync", "create", in.addSystem("desk", desk), in.addSystem("team", team), "--template", "mirror", "--yes")
	key, err := desk.System.Create(t.Context(), map[string]string{"title": "Scanners"})
	must(t, err)
	awaitTitles(t, team, "Scanners")
	must(t, desk.System.Comment(t.Context(), key, last, false))
	must(t, desk.System.Edit(t.Context(), key, map[string]string{"status": "Closed"}))
	var comments []simkit.Comment
	rig.Until(t, "the comment and the note", func() bool {
		tickets, err := team.System.Tickets(t.Context())
		must(t, err)
		comments = tickets[0].Comments
		return len(comments) >= 2 && strings.Contains(fmt.Sprint(comments), last)
	})
	wantText(t, fmt.Sprint(comments[len(comments)-2]), last)
}
