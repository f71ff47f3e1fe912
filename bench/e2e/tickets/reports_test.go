//go:build servers

package tickets_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

// The tests in this file repeat public bug reports of other integrations.

// refuse answers the agent's writes to a side with an error if their path and body contain the given texts.
// It does so until the result is called.
func (s *fixture) refuse(side int, path, body string, status int, answer string) (lift func()) {
	var lifted atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent, _ := io.ReadAll(r.Body)
		if lifted.Load() || r.Method == http.MethodGet || !strings.Contains(r.URL.Path, path) || !bytes.Contains(sent, []byte(body)) {
			r.Body = io.NopCloser(bytes.NewReader(sent))
			s.sims[side].ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	s.t.Cleanup(server.Close)
	s.systems[side].URL = server.URL
	return func() { lifted.Store(true) }
}

// awaitHold waits until the second side has one ticket with the given title and number of public comments, and
// its operator sees one hold, which states the reason.
func (s *fixture) awaitHold(title string, comments int, reason string) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		holds, err := s.rig.Agents[1].Admin().Holds(s.ctx, nil)
		if err != nil {
			return err
		}
		all, isNote := s.tickets(1), func(c simkit.Comment) bool { return c.Internal }
		if len(all) != 1 || all[0].Fields["title"] != title || len(slices.DeleteFunc(slices.Clone(all[0].Comments), isNote)) != comments ||
			len(holds) != 1 || holds[0].Quiet || !strings.Contains(holds[0].Message, reason) {
			return fmt.Errorf("tickets %+v, holds %v", all, holds)
		}
		return nil
	}))
}

func (s *fixture) comment(side int, text string) {
	s.t.Helper()
	s.onTicket(side, func(tracker simkit.Tracker, key connectors.Key) error { return tracker.Comment(key, text) })
}

// https://github.com/danhellem/github-actions-issue-to-work-item/issues/106
func TestLabelWithEmojiReachesAzureDevOps(t *testing.T) {
	t.Parallel()
	s := newAccounts(t, githubsim.Definition(), azuredevopssim.Services(), nil)
	s.start()
	s.change(0, fields{"title": "VPN", "labels": "network,🐛 bug"})
	s.expect(fields{"labels": "network,🐛 bug"}, fields{"labels": "bug,network"})
	s.change(1, fields{"title": "VPN down", "labels": "network"})
	s.expect(fields{"title": "VPN down", "labels": "network"})
	s.change(0, fields{"labels": "network,✨ new feature,🔥"})
	s.expect(fields{"labels": "network,✨ new feature,🔥"}, fields{"labels": "U+1F525,network,new feature"})
}

// https://github.com/zammad/zammad/pull/1249
func TestTicketWithoutSubjectIsShared(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"zendesk", "salesforce", "servicenow", "hubspot"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, ok := simulators.Lookup(name)
			if !ok {
				t.Fatalf("no simulator %q", name)
			}
			s := newAccounts(t, d, jirasim.Cloud(), nil)
			s.start()
			s.change(0, fields{"title": "", "description": "The VPN is down."})
			s.expect(fields{"title": ""}, fields{"title": "(no subject)", "description": "The VPN is down."})
			s.change(1, fields{"title": "VPN"})
			s.expect(fields{"title": "VPN"})
		})
	}
}

// https://github.com/renovatebot/renovate/issues/6215
func TestLockedIssueHoldsOnlyItsComments(t *testing.T) {
	t.Parallel()
	const reason = "Unable to create comment because issue is locked."
	s := newAccounts(t, jirasim.Cloud(), githubsim.Definition(), nil)
	unlock := s.refuse(1, "/comments", "Any news", http.StatusForbidden, `{"message":"`+reason+`"}`)
	s.start()
	s.change(0, fields{"title": "VPN"})
	s.expect(nil, fields{"title": "VPN"})
	s.comment(0, "Any news?")
	s.change(0, fields{"title": "VPN down"})
	s.awaitHold("VPN down", 0, reason)
	unlock()
	s.awaitBoth("title", "VPN down", 1)
}

// https://github.com/checkmarx-ts/checkmarx-cxflow-github-action/issues/46
func TestValidatorHoldsOnlyTheStatus(t *testing.T) {
	t.Parallel()
	const reason = "Field Resolution is required."
	s := newAccounts(t, salesforcesim.Definition(), jirasim.Cloud(), nil)
	repair := s.refuse(1, "/transitions", "", http.StatusBadRequest, `{"errorMessages":["`+reason+`"],"errors":{}}`)
	s.start()
	s.change(0, fields{"title": "VPN", "status": "Closed"})
	s.comment(0, "Fixed.")
	s.awaitHold("VPN", 1, reason)
	repair()
	s.awaitBoth("status", "done", 1)
}

// https://github.com/facetoe/zenpy/issues/114
func TestFieldRequiredToSolveHoldsOnlyTheStatus(t *testing.T) {
	t.Parallel()
	const reason = "Type: is required when solving a ticket"
	s := newAccounts(t, jirasim.Cloud(), zendesksim.Definition(), nil)
	fill := s.refuse(1, "/tickets", `"solved"`, http.StatusUnprocessableEntity, `{"error":"RecordInvalid","description":"Record validation errors",
		"details":{"base":[{"description":"`+reason+`","error":null,"ticket_field_id":12345,"ticket_field_type":"FieldTagger"}]}}`)
	s.start()
	s.change(0, fields{"title": "VPN"})
	s.expect(nil, fields{"title": "VPN"})
	s.change(0, fields{"title": "VPN down", "status": "Done"})
	s.comment(0, "Fixed.")
	s.awaitHold("VPN down", 1, reason)
	fill()
	s.awaitBoth("status", "done", 1)
}

// https://github.com/hkarthik7/azure-devops-java-sdk/issues/105
func TestDeniedTagDoesNotStopTheWorkItem(t *testing.T) {
	t.Parallel()
	const reason = "TF401289: The current user does not have permissions to create tags."
	s := newAccounts(t, jirasim.Cloud(), azuredevopssim.Services(), nil)
	grant := s.refuse(1, "", "brand-new", http.StatusForbidden, `{"message":"`+reason+`","typeKey":"AccessCheckException"}`)
	s.start()
	s.change(0, fields{"title": "VPN", "labels": "brand-new", "status": "In Progress"})
	s.comment(0, "Started.")
	s.awaitHold("VPN", 1, reason)
	grant()
	s.expect(nil, fields{"labels": "brand-new", "status": "Doing"})
}
