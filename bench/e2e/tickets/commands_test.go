//go:build servers

package tickets_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// command writes a note on a ticket of the first system, and waits until a new note contains answer.
func (s *fixture) command(key connectors.Key, text, answer string) {
	s.t.Helper()
	want := s.countNotes(key, answer) + 1
	s.sims[0].Use(func(tracker simkit.Tracker) { s.must(tracker.(simkit.NoteTaker).Note(key, text)) })
	s.awaitNotesOf(key, answer, want)
}

// copiedTo is the note that names the copy at Globex.
func copiedTo(number string) string {
	return wording.Linked(wording.CopiedTo, rig.Tickets("globex", number))
}

func (s *fixture) awaitNotesOf(key connectors.Key, text string, want int) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		if got := s.countNotes(key, text); got != want {
			return fmt.Errorf("%d notes of %s have %q, want %d: %+v", got, key, text, want, s.tickets(0))
		}
		return s.rig.CheckIdle()
	}))
}

func (s *fixture) countNotes(key connectors.Key, text string) (n int) {
	all := s.tickets(0)
	for _, c := range all[slices.IndexFunc(all, func(t simkit.Ticket) bool { return t.Key == key })].Comments {
		if c.Internal && rig.Shows(c.Text, text) {
			n++
		}
	}
	return n
}

func TestCommandsInEachSystemWithInternalNotes(t *testing.T) {
	for _, d := range simulators.All() {
		if !slices.Contains([]string{"zendesk", "servicenow", "jsm", "salesforce", "servicedeskplus"}, d.Connector) {
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			s := newFixture(t, d, jirasim.Cloud(), 100*time.Millisecond)
			s.systems[0].EditBinding = strings.NewReplacer("share_number:", "manual: true\nshare_number:")
			s.create(0, "First customer")
			s.create(0, "Second customer")
			first, second := s.tickets(0)[0].Key, s.tickets(0)[1].Key
			s.sims[0].Use(func(tracker simkit.Tracker) { s.must(tracker.(simkit.NoteTaker).Note(second, "/escalate")) })
			time.Sleep(4 * time.Second) // whole seconds and the tolerance for clocks blur the start by three
			s.start()
			s.must(rig.Await(s.ctx, s.rig.CheckIdle))

			s.sims[0].Use(func(tracker simkit.Tracker) { s.must(tracker.Comment(second, "/escalate")) })
			s.command(first, "/escalate", copiedTo(rig.Any))
			s.must(rig.Await(s.ctx, func() error {
				found, err := s.rig.Agents[0].Admin().ListRecords(s.ctx, &adminv1.ListRecordsRequest{Query: "OPS-1"})
				if err != nil || len(found.Records) != 1 {
					return fmt.Errorf("the number of the bug has not arrived: %w", err)
				}
				return nil
			}))
			bug := s.tickets(1)[0]
			s.command(first, "/link OPS-99", wording.AlreadyLinked)
			s.command(second, "/link OPS-99", wording.UnknownNumber("OPS-99"))
			s.command(second, "/link "+bug.Number, wording.Linked(wording.Follows, rig.Tickets("globex", bug.Number)))
			s.sims[1].Use(func(tracker simkit.Tracker) { s.must(tracker.Comment(bug.Key, "Fixed in 2.1")) })
			s.awaitNotesOf(second, "Fixed in 2.1", 1)
			found, err := s.rig.Agents[0].Admin().ListRecords(s.ctx, &adminv1.ListRecordsRequest{Query: s.tickets(0)[1].Number})
			if err != nil || len(found.Records) != 1 || len(found.Records[0].Followers) != 1 {
				t.Errorf("the follower's number finds %v, %v", found, err)
			}

			s.must(s.rig.Agents[0].Restart())
			s.command(second, "/sync", wording.UpToDate(rig.AnyTickets, wording.Unsent{}))
			s.command(second, "/unlink", wording.UnlinkedFrom(rig.Tickets("globex", bug.Number)))
			s.command(second, "Thanks.\n/escalte", wording.Mistyped("/escalte", "escalate"))
			if n := s.countNotes(second, "Globex"); n != 4 || len(s.tickets(1)) != 1 {
				t.Errorf("%d notes name the partner, want three answers and its comment; it has %+v", n, s.tickets(1))
			}
			s.command(second, "/escalate", copiedTo(rig.Any))
		})
	}
}
