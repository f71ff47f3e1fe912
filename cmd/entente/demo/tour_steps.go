package demo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	tourStepTimeout = time.Minute
	checkInterval   = 100 * time.Millisecond
	// editGap separates the two edits of a conflict, because some systems report times in seconds.
	editGap = 1100 * time.Millisecond

	ticketTitle = "Checkout shows the wrong total"
	reason      = "tour of the demo"
)

// tourStep is one step of the tour. steps.html has its text.
type tourStep struct {
	name, label string
	// isDone inspects the systems and the agents. It is false if an agent does not answer.
	isDone func(context.Context) bool
	// run carries out the step for the user, and waits for its effect.
	run func(context.Context) error
}

func (s *server) steps() []tourStep {
	if !s.Guided {
		return nil
	}
	all := []tourStep{{"create", "Ticket", s.hasArrived, s.create}}
	if s.Comments {
		all = append(all, tourStep{"comment", "Comment", s.hasSharedComment, s.comment})
	}
	all = append(all,
		tourStep{"edit", "Status", s.hasEditFromGlobex, s.editAtGlobex},
		tourStep{"conflict", "Conflict", s.hasConflict, s.causeConflict},
		tourStep{"restore", "Restore", s.hasResolvedConflict, s.restore})
	if s.Gap != nil {
		all = append(all, tourStep{"hold", "Waiting", s.hasHold, s.causeHold}, tourStep{"fix", "Fix", s.hasFixedHold, s.fix})
	}
	return all
}

// progress reports for each step whether it is done. A step that was seen done stays so.
func (s *server) progress(ctx context.Context) map[string]bool {
	out := map[string]bool{}
	for _, step := range s.steps() {
		done := s.wasDone(step.name) || step.isDone(ctx)
		s.mu.Lock()
		s.done[step.name] = s.done[step.name] || done
		s.mu.Unlock()
		out[step.name] = done
	}
	return out
}

func (s *server) wasDone(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.done[name]
}

// runStep responds with the tour's ticket at each site.
func (s *server) runStep(w http.ResponseWriter, r *http.Request) {
	steps := s.steps()
	i := slices.IndexFunc(steps, func(step tourStep) bool { return step.name == r.PathValue("name") })
	if i < 0 {
		http.NotFound(w, r)
		return
	}
	// A closed browser tab must not leave an agent paused.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), tourStepTimeout)
	defer cancel()
	s.acting.Lock()
	defer s.acting.Unlock()
	err := steps[i].run(ctx)
	s.progress(ctx)
	pair := s.pair(ctx)
	respond(w, r, map[string]any{s.Acme.Site: ticketJSON(pair[0]), s.Globex.Site: ticketJSON(pair[1])}, err)
}

// awaitStep waits until done returns true. what completes "gave up waiting for".
func awaitStep(ctx context.Context, what string, done func() bool) error {
	for !done() {
		if !retry.Sleep(ctx, checkInterval) {
			return fmt.Errorf("gave up waiting for %s; look for a pause or a problem in both consoles", what)
		}
	}
	return nil
}

// ticketKey returns the key at Acme of the tour's ticket, which is the first that a user has added.
func (s *server) ticketKey() connectors.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ticket == "" {
		s.ticket = lists.Find(s.Acme.tickets(), func(t simkit.Ticket) bool { return !s.seeds[t.Fields["title"]] }).Key
	}
	return s.ticket
}

// explain returns the state of a field of a shared record, or nil.
func (s *company) explain(ctx context.Context, record, field string) *adminv1.ExplainFieldResponse {
	if record == "" {
		return nil
	}
	resp, err := s.api.ExplainField(ctx, &adminv1.ExplainFieldRequest{Record: record, Field: field})
	if err != nil {
		return nil
	}
	return resp
}

// pair returns the tour's ticket at both sides. One that does not exist yet has no key.
func (s *server) pair(ctx context.Context) (pair [2]simkit.Ticket) {
	pair[0] = s.Acme.ticket(s.ticketKey())
	pair[1] = s.Globex.ticket(s.copyOf(ctx, 0, pair[0].Key))
	return pair
}

// awaitPair creates the tour's ticket if there is none, and waits until both sides have it.
func (s *server) awaitPair(ctx context.Context) (pair [2]simkit.Ticket, err error) {
	if s.Acme.ticket(s.ticketKey()).Key == "" {
		if err := s.create(ctx); err != nil {
			return pair, err
		}
	}
	err = awaitStep(ctx, "the ticket to arrive at Globex", func() bool {
		pair = s.pair(ctx)
		return pair[1].Key != ""
	})
	return pair, err
}

func (s *server) hasArrived(ctx context.Context) bool { return s.pair(ctx)[1].Key != "" }

func (s *server) create(ctx context.Context) error {
	key, err := s.Acme.save(ctx, "", fieldMap{"title": ticketTitle, "description": "The discount is subtracted twice."}, "")
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.ticket = key
	s.mu.Unlock()
	return awaitStep(ctx, "the ticket to arrive at Globex", func() bool { return s.hasArrived(ctx) })
}

// hasSharedComment reports whether the tour's ticket has the same comment at both sides. The copy also names the author.
func (s *server) hasSharedComment(ctx context.Context) bool {
	pair := s.pair(ctx)
	return slices.ContainsFunc(pair[0].Comments, func(a simkit.Comment) bool {
		return slices.ContainsFunc(pair[1].Comments, func(b simkit.Comment) bool {
			return strings.Contains(a.Text, b.Text) || strings.Contains(b.Text, a.Text)
		})
	})
}

func (s *server) comment(ctx context.Context) error {
	pair, err := s.awaitPair(ctx)
	if err != nil {
		return err
	}
	if _, err := s.Globex.save(ctx, pair[1].Key, nil, "We can reproduce this and are working on it"); err != nil {
		return err
	}
	return awaitStep(ctx, "the comment to arrive at Acme", func() bool { return s.hasSharedComment(ctx) })
}

// isFromGlobex reports whether Acme's system shows a version from Globex of a field of the tour's ticket.
func (s *server) isFromGlobex(ctx context.Context, field string) bool {
	state := s.Acme.explain(ctx, string(s.ticketKey()), field)
	return state.GetCurrent().GetVersion().GetSite() == s.Globex.Site &&
		lists.ContainsBy(state.GetSystems(), (*adminv1.FieldInSystem).GetState, adminv1.FieldInSystem_STATE_CURRENT)
}

func (s *server) hasEditFromGlobex(ctx context.Context) bool {
	return s.isFromGlobex(ctx, "status") || s.isFromGlobex(ctx, "title") || s.isFromGlobex(ctx, "priority")
}

func (s *server) editAtGlobex(ctx context.Context) error {
	pair, err := s.awaitPair(ctx)
	if err != nil {
		return err
	}
	field, text := "status", s.Globex.Started
	if pair[1].Fields[field] == text {
		field, text = "title", pair[1].Fields["title"]+" (confirmed)"
	}
	if _, err := s.Globex.save(ctx, pair[1].Key, fieldMap{field: text}, ""); err != nil {
		return err
	}
	return awaitStep(ctx, "the edit to arrive at Acme", func() bool { return s.isFromGlobex(ctx, field) })
}

// conflicts returns the conflicts in a state that a side lists. It is empty if the agent does not answer.
func (s *company) conflicts(ctx context.Context, state adminv1.Conflict_State) []*adminv1.Conflict {
	all, _ := s.api.Conflicts(ctx, &adminv1.ListConflictsRequest{IncludeResolved: true})
	return lists.FilterBy(all, (*adminv1.Conflict).GetState, state)
}

func (s *server) hasConflict(ctx context.Context) bool {
	return len(s.Acme.conflicts(ctx, adminv1.Conflict_STATE_OPEN)) > 0 || s.hasResolvedConflict(ctx)
}

func (s *server) hasResolvedConflict(ctx context.Context) bool {
	return len(s.Acme.conflicts(ctx, adminv1.Conflict_STATE_RESOLVED)) > 0
}

// setPaused pauses or resumes all systems of a side.
func (s *company) setPaused(ctx context.Context, paused bool) (err error) {
	if paused {
		_, err = s.api.PauseSystems(ctx, &adminv1.PauseSystemsRequest{Reason: reason})
	} else {
		_, err = s.api.ResumeSystems(ctx, &adminv1.ResumeSystemsRequest{Reason: reason})
	}
	return err
}

// causeConflict lets both sides edit the title while Acme is paused. Globex's edit is later, and wins.
func (s *server) causeConflict(ctx context.Context) error {
	pair, err := s.awaitPair(ctx)
	if err != nil {
		return err
	}
	titles := [2]string{"Checkout total ignores the discount code", "Customer was charged too much"}
	if slices.Contains(titles[:], pair[0].Fields["title"]) { // the step is repeated
		titles = [2]string{titles[0] + " again", titles[1] + " again"}
	}
	if err := s.Acme.setPaused(ctx, true); err != nil {
		return err
	}
	err = s.editBoth(ctx, pair, titles)
	if err := errors.Join(err, s.Acme.setPaused(context.WithoutCancel(ctx), false)); err != nil {
		return err
	}
	isLost := func(c *adminv1.Conflict) bool { return c.Loser.GetValue().GetText() == titles[0] }
	return awaitStep(ctx, "the conflict", func() bool {
		return s.Acme.ticket(pair[0].Key).Fields["title"] == titles[1] &&
			slices.ContainsFunc(s.Acme.conflicts(ctx, adminv1.Conflict_STATE_OPEN), isLost) &&
			slices.ContainsFunc(s.Globex.conflicts(ctx, adminv1.Conflict_STATE_OPEN), isLost)
	})
}

// editBoth sets the titles, and waits until Acme's agent has received Globex's.
func (s *server) editBoth(ctx context.Context, pair [2]simkit.Ticket, titles [2]string) error {
	for i, side := range s.sides {
		if i > 0 && !retry.Sleep(ctx, editGap) {
			return ctx.Err()
		}
		if _, err := side.save(ctx, pair[i].Key, fieldMap{"title": titles[i]}, ""); err != nil {
			return err
		}
	}
	return awaitStep(ctx, "Globex's edit", func() bool {
		return s.Acme.explain(ctx, string(pair[0].Key), "title").GetCurrent().GetVersion().GetValue().GetText() == titles[1]
	})
}

func (s *server) restore(ctx context.Context) error {
	open := s.Acme.conflicts(ctx, adminv1.Conflict_STATE_OPEN)
	if len(open) == 0 {
		return errors.New("there is no open conflict; cause one first")
	}
	c := open[0]
	_, err := s.Acme.api.ResolveInboxItem(ctx, &adminv1.ResolveInboxItemRequest{Id: c.Item, Action: admin.Restore, Records: []string{c.Record}, Reason: reason})
	if err != nil {
		return err
	}
	return awaitStep(ctx, "the conflict to be resolved", func() bool {
		return slices.ContainsFunc(s.Acme.conflicts(ctx, adminv1.Conflict_STATE_RESOLVED), func(other *adminv1.Conflict) bool {
			return other.Loser.GetOp() == c.Loser.GetOp()
		})
	})
}

// unmapped returns the holds for a priority without a mapping.
func (s *server) unmapped(ctx context.Context) ([]*adminv1.Hold, error) {
	return s.side(s.Gap.Site).api.Holds(ctx, &adminv1.HoldFilter{Code: "value.unmapped", Field: "priority"})
}

func (s *server) hasHold(ctx context.Context) bool {
	holds, err := s.unmapped(ctx)
	return err == nil && len(holds) > 0
}

func (s *server) hasFixedHold(ctx context.Context) bool {
	if !s.wasDone("hold") {
		return false
	}
	holds, err := s.unmapped(ctx)
	return err == nil && len(holds) == 0
}

func (s *server) causeHold(ctx context.Context) error {
	pair, err := s.awaitPair(ctx)
	if err != nil {
		return err
	}
	side := s.side(s.Gap.Site)
	key := pair[slices.Index(s.sides[:], side)].Key
	if _, err := side.save(ctx, key, fieldMap{"priority": s.Gap.Value}, ""); err != nil {
		return err
	}
	return awaitStep(ctx, "the change to wait, which needs a priority without a counterpart", func() bool {
		holds, _ := s.unmapped(ctx)
		return lists.ContainsBy(holds, (*adminv1.Hold).GetKey, string(key))
	})
}

func (s *server) fix(ctx context.Context) error {
	s.progress(ctx) // notices a hold that the user has caused
	holds, err := s.unmapped(ctx)
	if err != nil {
		return err
	}
	if len(holds) == 0 {
		return errors.New("no change waits; do the previous step first")
	}
	change := admin.AddValue(holds[0].System, holds[0].Field, true, s.Gap.Value, s.Gap.MapsTo)
	change.Reason = reason
	if _, err := s.side(s.Gap.Site).api.ApplyChange(ctx, change); err != nil {
		return err
	}
	return awaitStep(ctx, "the priority to arrive", func() bool { return s.hasFixedHold(ctx) })
}
