//go:build servers

package tickets_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// withEachTracker runs a test for each ticket simulator, on side 1. partner is on side 0, as another company.
func withEachTracker(t *testing.T, partner simkit.Definition, test func(*fixture, simkit.Definition)) {
	partner.Company = "partner"
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			test(newFixture(t, partner, d, 50*time.Millisecond), d)
		})
	}
}

// editOnly changes the only ticket of a side.
func (s *fixture) editOnly(side int, fields map[string]string) {
	s.t.Helper()
	s.sims[side].Use(func(tracker simkit.Tracker) { s.must(tracker.Edit(tracker.Tickets()[0].Key, fields)) })
}

// awaitPair waits until both sides have one ticket, the agents are idle without a hold or conflict, and check passes.
func (s *fixture) awaitPair(check func(first, second map[string]string) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, 30*time.Second)
	defer cancel()
	s.must(rig.Await(ctx, func() error {
		if err := s.rig.CheckIdle(); err != nil {
			return err
		}
		for _, a := range s.rig.Agents {
			if open, err := a.Admin().Conflicts(ctx, &adminv1.ListConflictsRequest{}); err != nil || len(open) > 0 {
				return fmt.Errorf("conflicts: %v (%w)", open, err)
			}
		}
		first, second := s.tickets(0), s.tickets(1)
		if len(first) != 1 || len(second) != 1 {
			return fmt.Errorf("%d and %d tickets", len(first), len(second))
		}
		return check(first[0].Fields, second[0].Fields)
	}))
}

func TestEachCompanyKeepsItsOwnAssignee(t *testing.T) {
	withEachTracker(t, jirasim.Cloud(), func(s *fixture, d simkit.Definition) {
		var staff [2][]string // see simkit.People
		for side, sim := range s.sims {
			sim.Use(func(tracker simkit.Tracker) { staff[side] = tracker.Choices()["assignee"] })
		}
		const user, contractor, hidden, colleague, otherHidden = 0, 1, 2, 3, 4
		// The partner's table sends one of its users as a person who has left the other company.
		left := s.sims[1].People().Staff[3].Email
		s.systems[0].EditBinding = strings.NewReplacer("match_by: email",
			fmt.Sprintf("match_by: email, people: {%s: %s}", left, s.sims[0].People().Active()[colleague].Email))
		if d.Connector == "github" {
			s.systems[1].EditBinding = strings.NewReplacer("  comments:", fmt.Sprintf(
				"  assignee: {field: assignee, match_by: email, people: {%s: %s, %s: stranger}}\n  comments:", simkit.Contractor.Email, staff[1][contractor], left))
		}
		s.start()
		s.sims[0].Use(func(tracker simkit.Tracker) {
			_, err := tracker.Create(map[string]string{"title": "Step 0", "assignee": staff[0][user]})
			s.must(err)
		})
		var nobody string // some systems show the integration user
		s.awaitPair(func(_, second map[string]string) error { nobody = second["assignee"]; return nil })

		a, b := staff[0], staff[1]
		for i, step := range []struct {
			side                  int
			person, first, second string
		}{
			{1, b[user], a[user], b[user]},
			{0, a[colleague], a[colleague], b[user]},
			{0, "", "", b[user]},
			{0, a[hidden], a[hidden], b[user]},
			{1, b[otherHidden], a[hidden], b[otherHidden]},
			{0, a[user], a[user], b[otherHidden]},
			{1, b[contractor], a[contractor], b[contractor]},
			{0, "", "", nobody},
		} {
			title := fmt.Sprint("Step ", i+1) // shows that the edit has arrived
			s.editOnly(step.side, map[string]string{"assignee": step.person, "title": title})
			s.awaitPair(func(first, second map[string]string) error {
				if first["title"] != title || second["title"] != title || first["assignee"] != step.first || second["assignee"] != step.second {
					return fmt.Errorf("%s: %v and %v, want the assignees %q and %q", title, first, second, step.first, step.second)
				}
				return nil
			})
		}
	})
}

func TestLabelsAndTitlesAreAdapted(t *testing.T) {
	withEachTracker(t, githubsim.Definition(), func(s *fixture, _ simkit.Definition) {
		title, labels := "Printer\non fire "+strings.Repeat("🔥", 240), []string{"C++; core", "Needs Review", "waiting on: QA"}
		s.start()
		s.sims[0].Use(func(tracker simkit.Tracker) {
			_, err := tracker.Create(map[string]string{"title": title, "labels": strings.Join(labels, ",")})
			s.must(err)
		})
		var copies []string
		want := func(labels ...string) {
			s.t.Helper()
			s.awaitPair(func(first, second map[string]string) error {
				copies = slices.Sorted(strings.SplitSeq(strings.ToLower(second["labels"]), ","))
				if first["title"] != title || !slices.Equal(slices.Sorted(strings.SplitSeq(first["labels"], ",")), labels) {
					return fmt.Errorf("the original has %q", first)
				}
				if !strings.HasPrefix(second["title"], "Printer on fire 🔥") || s.rig.Agents[1].Binds("labels") && len(copies) != len(labels) {
					return fmt.Errorf("the copy has %q", second)
				}
				return nil
			})
		}
		want(labels...)
		if s.rig.Agents[1].Binds("labels") {
			s.editOnly(0, map[string]string{"labels": strings.Join(labels[1:], ",")})
			want(labels[1:]...)
			kept := slices.DeleteFunc(strings.Split(s.tickets(1)[0].Fields["labels"], ","), func(l string) bool { return strings.HasPrefix(l, "waiting") })
			s.editOnly(1, map[string]string{"labels": strings.Join(kept, ",")})
			want(labels[1])
		}
	})
}
