//go:build servers

package tickets_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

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
		if c.Internal && strings.Contains(c.Text, text) {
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
			s.command(first, "/escalate", "Copied to Globex")
			s.must(rig.Await(s.ctx, func() error {
				found, err := s.rig.Agents[0].Admin().ListRecords(s.ctx, &adminv1.ListRecordsRequest{Query: "OPS-1"})
				if err != nil || len(found.Records) != 1 {
					return fmt.Errorf("the number of the bug has not arrived: %w", err)
				}
				return nil
			}))
			bug := s.tickets(1)[0]
			s.command(first, "/link OPS-99", "already linked to another one")
			s.command(second, "/link OPS-99", "is shared with this system")
			s.command(second, "/link "+bug.Number, "Following Globex")
			s.sims[1].Use(func(tracker simkit.Tracker) { s.must(tracker.Comment(bug.Key, "Fixed in 2.1")) })
			s.awaitNotesOf(second, "Fixed in 2.1", 1)
			found, err := s.rig.Agents[0].Admin().ListRecords(s.ctx, &adminv1.ListRecordsRequest{Query: s.tickets(0)[1].Number})
			if err != nil || len(found.Records) != 1 || len(found.Records[0].Followers) != 1 {
				t.Errorf("the follower's number finds %v, %v", found, err)
			}

			s.must(s.rig.Agents[0].Restart())
			s.command(second, "/sync", "Up to date")
			s.command(second, "/unlink", "Unlinked from Globex")
			s.command(second, "Thanks.\n/escalte", "Did you mean /escalate?")
			if n := s.countNotes(second, "Globex"); n != 4 || len(s.tickets(1)) != 1 {
				t.Errorf("%d notes name the partner, want three answers and its comment; it has %+v", n, s.tickets(1))
			}
			s.command(second, "/escalate", "Copied to Globex")
		})
	}
}
