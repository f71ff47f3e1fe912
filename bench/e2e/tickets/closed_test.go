//go:build servers

package tickets_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// awaitNotes waits until each ticket of the first side has exactly one internal note for each of the
// given texts, which says that it did not arrive, and not why.
func (s *fixture) awaitNotes(reason string, texts ...string) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		for _, ticket := range s.tickets(0) {
			for _, text := range texts {
				n := 0
				for _, c := range ticket.Comments {
					if c.Internal && strings.Contains(c.Text, "did not reach Globex") && strings.Contains(c.Text, text) && !strings.Contains(c.Text, reason) {
						n++
					}
				}
				if n != 1 {
					return fmt.Errorf("%d notes about %q in %+v", n, text, ticket.Comments)
				}
			}
		}
		return nil
	}))
}

func (s *fixture) editAll(side int, values fields) {
	s.t.Helper()
	s.act(side, func(tracker simkit.Tracker) error {
		for _, ticket := range tracker.Tickets() {
			if err := tracker.Edit(ticket.Key, values); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *fixture) awaitAll(side, count int, field, want string) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		all, n := s.tickets(side), 0
		for _, ticket := range all {
			if ticket.Fields[field] == want {
				n++
			}
		}
		if n != count {
			return fmt.Errorf("side %d has %+v, want %d tickets with %s %q", side, all, count, field, want)
		}
		return nil
	}))
}

// wantNoAlerts fails if an agent has a hold that needs action.
func (s *fixture) wantNoAlerts() {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		for _, a := range s.rig.Agents {
			if status, err := a.Status(); err != nil || status.Holds > 0 {
				return fmt.Errorf("an agent has %d holds: %w", status.GetHolds(), err)
			}
		}
		return nil
	}))
}

func TestClosingATicketForGoodEndsItsSync(t *testing.T) {
	t.Parallel()
	s := newAccounts(t, servicenowsim.Definition(), zendesksim.Definition(), nil)
	s.act(0, func(tracker simkit.Tracker) error { _, err := tracker.Create(fields{"title": "VPN"}); return err })
	s.start()
	s.awaitAll(1, 1, "title", "VPN")
	s.must(rig.Await(s.ctx, s.rig.CheckIdle))
	s.editAll(1, fields{"status": "solved"})
	s.awaitAll(0, 1, "status", "Resolved")
	time.Sleep(time.Second) // the systems report whole seconds
	s.editAll(1, fields{"status": "closed"})
	incident := s.tickets(0)[0].Key
	closed := rig.Ticket("globex", "1")
	ended, late := wording.Ended(closed, wording.Closed, true), rig.Text(wording.LateComment(rig.Any, closed, wording.Closed))
	s.awaitNotesOf(incident, ended, 1)

	s.comment(0, "Broken again.")
	s.awaitNotesOf(incident, late, 1)
	s.comment(0, "Is anybody there?")
	s.editAll(0, fields{"status": "In Progress"})
	for _, a := range s.rig.Agents {
		s.must(a.Restart())
	}
	s.command(incident, "/sync", ended)
	s.awaitNotesOf(incident, late, 1)
	s.wantNoAlerts()
}

func TestTicketThatWasClosedBeforeTheSyncIsCopiedWithoutANote(t *testing.T) {
	t.Parallel()
	s := newAccounts(t, zendesksim.Definition(), servicenowsim.Definition(), nil)
	s.create(0, "VPN")
	s.editAll(0, fields{"status": "solved"})
	s.editAll(0, fields{"status": "closed"})
	time.Sleep(2 * time.Second) // the systems report whole seconds
	s.start()
	s.awaitAll(1, 1, "status", "Resolved")
	s.must(rig.Await(s.ctx, s.rig.CheckIdle))
	if got := s.tickets(1)[0].Comments; len(got) != 1 || !rig.HasByline(got[0].Text) {
		t.Errorf("the copy has the comments %+v, want only the old one", got)
	}
}

func TestRemovedTagPausesAPairAndADeletedCopyIsReplaced(t *testing.T) {
	t.Parallel()
	s := newAccounts(t, zendesksim.Definition(), jirasim.Cloud(), nil)
	s.systems[0].EditBinding = strings.NewReplacer("share_number:", `match: '"escalate" in it.tags'`+"\nshare_number:")
	s.create(0, "VPN")
	s.start()
	s.must(rig.Await(s.ctx, s.rig.CheckIdle))
	ticket := s.tickets(0)[0].Key
	s.command(ticket, "/escalate", copiedTo("OPS-1"))

	s.editAll(0, fields{"labels": ""})
	s.awaitNotesOf(ticket, rig.Text(wording.Stopped(rig.Tickets("globex", "OPS-1"), "escalate")), 1)
	s.editAll(0, fields{"labels": "escalate"})
	s.awaitNotesOf(ticket, wording.Resumed(rig.Tickets("globex", "OPS-1")), 1)
	s.command(ticket, "/escalate", wording.AlreadyShared(rig.Tickets("globex", "OPS-1")))

	deleteIssue := func() {
		s.must(connectors.WriteOne(s.ctx, s.rig.Agents[1].Object().(connectors.Sink), connectors.Write{Kind: connectors.WriteDelete, Key: s.tickets(1)[0].Key}).Err)
	}
	deleteIssue()
	s.comment(0, "Any news?")
	s.awaitNotesOf(ticket, wording.Ended(rig.Ticket("globex", "OPS-1"), wording.Deleted, true), 1)
	s.command(ticket, "/escalate", copiedTo("OPS-2"))
	s.awaitContent(1, "the new issue has the comments", func(c content) bool { return len(c.comments) == 2 && strings.Contains(c.comments[1], "Any news?") })

	deleteIssue()
	s.comment(0, "Gone again?")
	s.awaitNotesOf(ticket, wording.Ended(rig.Ticket("globex", "OPS-2"), wording.Deleted, true), 1)
	s.editAll(0, fields{"labels": ""})
	rig.Eventually(t, "a read of the ticket without its tag", func() error {
		found, err := s.rig.Agents[0].Admin().ListRecords(s.ctx, &adminv1.ListRecordsRequest{})
		s.must(err)
		for _, r := range found.Records {
			if slices.ContainsFunc(r.Copies, func(c *adminv1.SystemCopy) bool { return c.State == adminv1.SystemCopy_STATE_OUT_OF_SCOPE }) {
				return s.rig.CheckIdle()
			}
		}
		return fmt.Errorf("the records are %v", found.Records)
	})
	s.editAll(0, fields{"labels": "escalate"})
	s.awaitNotesOf(ticket, copiedTo("OPS-3"), 1)
	s.awaitNotesOf(ticket, wording.Resumed(rig.AnyTickets), 1)
	s.wantNoAlerts()
}

func TestUserIsToldThatServiceNowDeniedAComment(t *testing.T) {
	t.Parallel()
	const reason = "ACL Exception Update Failed due to security constraints"
	s := newAccounts(t, zendesksim.Definition(), servicenowsim.Definition(), nil)
	s.refuse(1, "/incident", "Broken again", http.StatusForbidden, `{"error":{"message":"Operation Failed","detail":"`+reason+`"},"status":"failure"}`)
	s.systems[1].AttestationInterval = 100 * time.Millisecond
	s.start()
	s.change(0, fields{"title": "VPN"})
	s.expect(nil, fields{"title": "VPN"})
	s.comment(0, "Broken again.")
	s.awaitNotes(reason, "Broken again.")
}
