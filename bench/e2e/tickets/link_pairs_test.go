//go:build servers

package tickets_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// startSwitchover sets up a migration from another sync tool: GitHub and Jira have three
// pairs of tickets, and each Jira title is the GitHub number. Jira's agent is paused.
func startSwitchover(t *testing.T) *fixture {
	s := newFixture(t, githubsim.Definition(), jirasim.Cloud(), 20*time.Millisecond)
	for side := range s.sims {
		for n := 1; n <= 3; n++ {
			s.create(side, fmt.Sprint("#", n))
		}
	}
	s.systems[1].PausedBy = "test"
	s.start()
	return s
}

// dryRun waits until the request's problems are the given codes, one per pair.
func (s *fixture) dryRun(r *adminv1.LinkPairsRequest, codes ...string) (result *adminv1.LinkPairsResponse) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() (err error) {
		// The first agent has published everything once it is idle.
		status, err := s.rig.Agents[0].Status()
		if err != nil || status.Systems[0].Linked < 3 || status.Pacts[0].Outbox > 0 {
			return fmt.Errorf("the partner is still publishing (%w)", err)
		}
		if result, err = s.rig.Agents[1].Admin().LinkPairs(s.ctx, r); err != nil {
			return err
		}
		if !slices.EqualFunc(result.Results, codes, func(p *adminv1.LinkPairResult, code string) bool { return p.Code == code }) {
			return fmt.Errorf("got %+v, want the codes %q", result.Results, codes)
		}
		return nil
	}))
	return result
}

// applyAndSync links the pairs, and checks that only a new comment is copied afterwards.
func (s *fixture) applyAndSync(r *adminv1.LinkPairsRequest) {
	s.t.Helper()
	before := [2][]simkit.Ticket{s.tickets(0), s.tickets(1)}
	result, err := s.rig.Agents[1].Admin().LinkPairs(s.ctx, r)
	if err != nil || result.State != adminv1.ChangeState_CHANGE_STATE_DONE {
		s.t.Fatalf("%+v, %v", result, err)
	}
	_, err = s.rig.Agents[1].Admin().ResumeSystems(context.Background(), &adminv1.ResumeSystemsRequest{})
	s.must(err)
	s.sims[1].Use(func(tracker simkit.Tracker) { s.must(tracker.Comment(before[1][1].Key, "New comment")) })
	s.must(rig.Await(s.ctx, func() error {
		if comments := s.tickets(0)[1].Comments; len(comments) < 2 {
			return fmt.Errorf("the partner has the comments %v", comments)
		}
		return s.rig.CheckIdle()
	}))
	for side := range before {
		after := s.tickets(side)
		if len(after) != len(before[side]) {
			s.t.Fatalf("side %d has %d tickets, want %d", side, len(after), len(before[side]))
		}
		for i, want := range []int{1, 2, 1} {
			if len(after[i].Comments) != want {
				s.t.Errorf("side %d, ticket %s has the comments %v, want %d", side, after[i].Number, after[i].Comments, want)
			}
		}
	}
}

func TestLinkPairsCreatesNothing(t *testing.T) {
	s := startSwitchover(t)
	r := &adminv1.LinkPairsRequest{}
	for i, ticket := range s.tickets(1) {
		r.Pairs = append(r.Pairs, &adminv1.LinkPair{Local: ticket.Number, Partner: s.tickets(0)[i].Number})
	}
	planned := s.dryRun(r, "", "", "")

	wrong := proto.CloneOf(r)
	wrong.Pairs[1].Partner = wrong.Pairs[0].Partner
	wrong.Pairs[2].Partner = "99"
	wrong.Pairs = append(wrong.Pairs, &adminv1.LinkPair{Local: "NONE-1", Partner: "3"})
	wrong.Hash = s.dryRun(wrong, "link.ambiguous", "link.ambiguous", "link.unknown_partner", "link.unknown_local").Hash
	if result, err := s.rig.Agents[1].Admin().LinkPairs(s.ctx, wrong); err != nil || result.State != adminv1.ChangeState_CHANGE_STATE_REFUSED {
		t.Fatalf("pairs with problems: %+v, %v", result, err)
	}

	r.Hash = planned.Hash
	s.applyAndSync(r)
	again := s.dryRun(r, "", "", "")
	if !again.Results[0].AlreadyDone || again.Local.Unpaired+again.Partner.Unpaired != 0 {
		t.Errorf("repeated request: %+v", again)
	}
}

func TestLinkByFieldKeepsUnmatchedRecordsOut(t *testing.T) {
	s := startSwitchover(t)
	s.create(1, "#99")
	r := &adminv1.LinkPairsRequest{Field: "summary", Partial: true}
	r.Hash = s.dryRun(r, "", "", "", "link.unknown_partner").Hash
	s.applyAndSync(r)
}
