package core_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	ticketPact  = "status: {type: enum, values: [new, open, waiting, done]}, assignee: {type: person, share: [email]}, comments: {type: collection<comment>}"
	ticketRules = "title: title, status: status, assignee: {field: assignee, match_by: email}, comments: comments"
)

// trigger returns an automation rule of the system that sets a field after the agent's calls of one
// kind.
func trigger(call memory.Call, field, to string) memory.Fault {
	return memory.Fault{Kind: memory.Trigger, Calls: []memory.Call{call}, Target: field, Value: value.Text(to)}
}

// eachTrigger runs a test with a rule that acts at once or later under its own account, or at once under
// the agent's ("sync").
func eachTrigger(t *testing.T, rule memory.Fault, test func(*testing.T, memory.Fault)) {
	for _, c := range []memory.Fault{{}, {Duration: 5 * time.Second}, {User: "sync"}} {
		rule.User, rule.Duration = c.User, c.Duration
		t.Run(fmt.Sprintf("by %q after %s", rule.User, rule.Duration), func(t *testing.T) { test(t, rule) })
	}
}

// newTicketWorld returns a world with ticketPact, in which globex has a policy and rules.
func newTicketWorld(t *testing.T, caps connectors.Capabilities, policy model.AutomationPolicy, rules ...memory.Fault) (w *world, acme, globex *site) {
	w, acme, globex = newYAMLWorld(t, 1, caps, ticketPact, ticketRules, ticketRules)
	globex.onAutomation(policy)
	globex.sys.SetFaults(rules...)
	return w, acme, globex
}

func (s *site) onAutomation(policy model.AutomationPolicy) {
	s.configure(func(sys *model.System) { sys.OnAutomation = policy })
}

func withoutHistory() connectors.Capabilities {
	caps := memory.All()
	caps.History = false
	return caps
}

// wantEverywhere fails unless both sites have a value, without holds or conflicts.
func (w *world) wantEverywhere(a, b connectors.Key, field, want string) {
	w.t.Helper()
	w.sites[0].wantField(a, field, want)
	w.sites[1].wantField(b, field, want)
	w.sites[0].wantHolds()
	w.sites[1].wantHolds()
	if lost := w.losers(); len(lost) > 0 {
		w.fatalf("conflicts: %q", lost)
	}
}

func TestResolvingWithACommentEndsResolved(t *testing.T) {
	t.Parallel()
	for name, act := range map[string]func(w *world) (a, b connectors.Key){
		"status and comment in one edit": func(w *world) (a, b connectors.Key) {
			a, b = w.share("status", "waiting")
			w.sites[0].edit(a, "status", "done")
			w.sites[0].addComment(a, "Fixed.")
			return a, b
		},
		"the comment arrives after the status": func(w *world) (a, b connectors.Key) {
			a, b = w.share("status", "waiting")
			w.sites[0].edit(a, "status", "done")
			w.runSeconds(1)
			w.sites[1].wantField(b, "status", "done")
			w.sites[0].addComment(a, "Fixed.")
			return a, b
		},
		"a resolved ticket with comments is shared": func(w *world) (a, b connectors.Key) {
			a = w.sites[0].sys.Create("jane", textFields("title", "printer", "status", "done"), time.Time{})
			for i := range 6 {
				w.sites[0].addComment(a, fmt.Sprint("note ", i))
			}
			return a, "1"
		},
	} {
		t.Run(name, func(t *testing.T) {
			test := func(t *testing.T, caps connectors.Capabilities, rule memory.Fault) {
				w, acme, _ := newTicketWorld(t, caps, "", rule)
				a, b := act(w)
				w.runUntilIdle()
				w.wantEverywhere(a, b, "status", "done")
				acme.wantWrites(connectors.WriteUpdate, 0)
			}
			reopen := trigger(memory.CallAddEntry, "status", "open")
			eachTrigger(t, reopen, func(t *testing.T, rule memory.Fault) { test(t, memory.All(), rule) })
			t.Run("without history", func(t *testing.T) { test(t, withoutHistory(), reopen) })
			reopen.User = "admin"
			t.Run("under a person's name", func(t *testing.T) { test(t, memory.All(), reopen) })
		})
	}
}

// The trigger stands for a person who acts in the second in which a partner's comment arrives.
func TestPersonWhoResolvesAsACommentArrivesIsNotUndone(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"done", "waiting"} {
		person := trigger(memory.CallAddEntry, "status", status)
		person.User = "jane"
		w, acme, _ := newTicketWorld(t, memory.All(), "", person)
		a, b := w.share("status", "new")
		acme.edit(a, "status", "open")
		written := time.UnixMilli(w.now)
		w.runUntilIdle()
		_, err := acme.sys.AddComment("joe", a, "We are on it", false, written) // it arrives late, as a correction does
		w.must(err)
		w.runUntilIdle()
		w.wantEverywhere(a, b, "status", status)
	}
}

func TestReopeningByALaterCommentIsShared(t *testing.T) {
	t.Parallel()
	eachTrigger(t, trigger(memory.CallAddEntry, "status", "open"), func(t *testing.T, rule memory.Fault) {
		for resolver := range 2 {
			w, acme, _ := newTicketWorld(t, memory.All(), "", rule)
			a, b := w.share("status", "new")
			w.sites[resolver].edit([]connectors.Key{a, b}[resolver], "status", "done")
			w.runUntilIdle()
			acme.comment(a, "Still broken")
			w.wantEverywhere(a, b, "status", "open")
		}
	})
}

// The rule's own value is the same under each policy; only where it ends up differs.
func TestPolicyDecidesAboutARulesChange(t *testing.T) {
	t.Parallel()
	for _, call := range []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallAddEntry} {
		for _, f := range []struct{ name, was, to string }{{"assignee", ana, kim}, {"status", "open", "waiting"}} {
			for policy, want := range map[model.AutomationPolicy][2]string{
				"": {f.to, f.to}, model.AutomationLocal: {f.was, f.to}, model.AutomationRevert: {f.was, f.was},
			} {
				rule := trigger(call, f.name, f.to)
				rule.Times = 1
				t.Run(fmt.Sprint(call, " ", f.name, " ", policy), func(t *testing.T) {
					eachTrigger(t, rule, func(t *testing.T, rule memory.Fault) {
						w, acme, globex := newTicketWorld(t, memory.All(), policy, rule)
						a, b := w.share("status", "open", "assignee", ana)
						acme.edit(a, "title", "scanner")
						w.runUntilIdle()
						acme.comment(a, "hello")
						if policy == "" && call == memory.CallCreate && rule.User == "sync" { // it replaces the value within its write
							w.wantRefused(a, b, f.name, f.was, f.to)
							return
						}
						acme.wantField(a, f.name, want[0])
						globex.wantField(b, f.name, want[1])
						globex.wantHolds()
						if n := globex.countNotices(effect.NoticeSharedAccount); n > 0 {
							t.Errorf("%d warnings about the account", n)
						}
						if policy == model.AutomationRevert {
							globex.restoreOverwritten(b, f.name, shadow.UnsharedAutomation)
						} else if policy == model.AutomationLocal {
							return
						}
						w.wantEverywhere(a, b, f.name, f.to)
					})
				})
			}
		}
	}
}

// storeInstead makes a connector store another status than one that is written, as a rule does that
// runs before the system saves a record.
type storeInstead struct {
	memory.Client
	written, stored string
}

func (c storeInstead) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Fields["status"].AsText() == c.written {
		w.Fields = model.OverlayFields(w.Fields, shadow.TupleFrom(textFields("status", c.stored)))
	}
	return c.Client.WriteOne(ctx, w)
}

func TestStatusThatARuleStoresInsteadStaysLocal(t *testing.T) {
	t.Parallel()
	for _, caps := range []connectors.Capabilities{memory.All(), withoutHistory()} {
		w, acme, globex := newTicketWorld(t, caps, "")
		globex.conn = storeInstead{globex.conn, "new", "open"}
		a, b := w.share("status", "new")
		w.wantRefused(a, b, "status", "new", "open")
		globex.wantWrites(connectors.WriteUpdate, 0)
		for _, from := range []string{"open", "done"} {
			acme.edit(a, "status", from)
			w.runUntilIdle()
			w.wantEverywhere(a, b, "status", from)
			acme.edit(a, "status", "new")
			w.runUntilIdle()
			w.wantRefused(a, b, "status", "new", "open")
		}
		globex.edit(b, "status", "done")
		w.runUntilIdle()
		w.wantEverywhere(a, b, "status", "done")
	}
}

// wantRefused fails unless the first site keeps its user's value and the second one its rule's, which only verify lists.
func (w *world) wantRefused(a, b connectors.Key, field, edited, stored string) {
	w.t.Helper()
	w.sites[0].wantField(a, field, edited)
	w.sites[1].wantField(b, field, stored)
	w.sites[1].wantHolds()
	w.sites[1].startVerify(0, 0)
	if found := w.sites[1].awaitVerify(); len(found) != 1 || !strings.Contains(found[0], field) {
		w.fatalf("verify found %q, want a difference of %s", found, field)
	}
}

func TestRuleAfterTheFirstLoadIsShared(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTicketWorld(t, memory.All(), "")
	a := acme.sys.Create("jane", textFields("title", "printer", "status", "open"), time.UnixMilli(w.now).Add(-time.Hour))
	w.runFor(80 * time.Second)
	w.must(globex.sys.Edit("automation", "1", textFields("status", "waiting"), time.Time{}))
	w.runUntilIdle()
	w.wantEverywhere(a, "1", "status", "waiting")
}

func TestBackfillChangesNothingAtItsSource(t *testing.T) {
	t.Parallel()
	load := func(t *testing.T, caps connectors.Capabilities, status string, rules ...memory.Fault) (w *world, a connectors.Key) {
		w, acme, globex := newTicketWorld(t, caps, "", rules...)
		globex.conn = storeInstead{globex.conn, "new", "open"}
		past := time.UnixMilli(w.now).Add(-time.Hour)
		a = acme.sys.Create("jane", textFields("title", "printer", "status", status), past)
		for i := range 5 {
			_, err := acme.sys.AddComment("jane", a, fmt.Sprint("note ", i), false, past.Add(time.Minute))
			w.must(err)
		}
		w.runUntilIdle()
		acme.wantWrites(connectors.WriteUpdate, 0)
		globex.wantHolds()
		return w, a
	}
	for _, call := range []memory.Call{memory.CallCreate, memory.CallAddEntry} {
		eachTrigger(t, trigger(call, "assignee", kim), func(t *testing.T, rule memory.Fault) {
			w, a := load(t, memory.All(), "new", rule)
			w.sites[1].wantField("1", "assignee", kim)
			w.sites[1].wantField("1", "status", "open")
			w.sites[1].edit("1", "status", "waiting")
			w.runUntilIdle()
			w.wantEverywhere(a, "1", "status", "waiting")
		})
	}
	eachTrigger(t, trigger(memory.CallAddEntry, "status", "open"), func(t *testing.T, rule memory.Fault) {
		w, a := load(t, memory.All(), "done", rule)
		w.wantEverywhere(a, "1", "status", "done")
		w.sites[0].comment(a, "Still broken")
		w.wantEverywhere(a, "1", "status", "open")
	})
	t.Run("without history", func(t *testing.T) {
		caps := withoutHistory()
		caps.WriteRevision = false
		load(t, caps, "new", trigger(memory.CallCreate, "assignee", kim))
	})
}

func TestFailingCommentDoesNotBlockTheStatus(t *testing.T) {
	t.Parallel()
	for _, class := range []connectors.Class{connectors.ClassUnavailable, connectors.ClassAmbiguous} {
		w, acme, globex, a, b := newSharedTicket(t, nil, memory.Fault{Kind: memory.FailBefore, Class: class, Calls: []memory.Call{memory.CallAddEntry}})
		acme.edit(a, "status", "done")
		acme.addComment(a, "Fixed.")
		for range 4 {
			w.runSeconds(5)
			w.now += 10 * time.Minute.Milliseconds()
		}
		globex.wantField(b, "status", "done")
	}
}

func TestReactionToAnOlderCommentDoesNotUndoAnUnreadEdit(t *testing.T) {
	t.Parallel()
	for _, to := range []string{"new", "open"} { // "new" makes the field look unchanged
		w, acme, globex, a, b := newSharedTicket(t, nil, trigger(memory.CallAddEntry, "status", to))
		acme.addComment(a, "hello")
		acme.observe(a)
		for acme.publish() {
			continue
		}
		w.now += 5000
		globex.runUntilWrite(b)
		globex.edit(b, "status", "done")
		w.runUntilIdle()
		w.wantEverywhere(a, b, "status", "done")
	}
}

func TestRuleIsRevertedAfterALostStore(t *testing.T) {
	t.Parallel()
	rule := trigger(memory.CallAddEntry, "status", "open")
	rule.Duration = time.Minute
	w, acme, globex, a, b := newSharedTicket(t, nil, rule)
	globex.onAutomation(model.AutomationRevert)
	acme.comment(a, "hello")
	w.now += time.Minute.Milliseconds()
	globex.wantField(b, "status", "open")
	globex.store = newStore()
	globex.restart()
	w.runUntilIdle()
	w.wantEverywhere(a, b, "status", "new")
}

func TestRuleIsRevertedAlongAWorkflow(t *testing.T) {
	t.Parallel()
	eachTrigger(t, trigger(memory.CallAddEntry, "status", "new"), func(t *testing.T, rule memory.Fault) {
		w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules,
			"title: title, status: {field: status, via: transition}, comments: comments")
		globex.onAutomation(model.AutomationRevert)
		globex.sys.SetWorkflows(map[string]connectors.Workflow{"status": {"": {"new"}, "new": {"open"}, "open": {"waiting"}, "waiting": {"done"}}})
		globex.sys.SetFaults(rule)
		a, b := w.share("status", "done")
		for _, body := range []string{"first", "second"} {
			acme.comment(a, body)
			w.wantEverywhere(a, b, "status", "done")
		}
		w.wantNoStatusFromGlobex(a)
	})
}

func TestPersistentRuleUndoesNoEdit(t *testing.T) {
	t.Parallel()
	eachTrigger(t, trigger(memory.CallUpdate, "status", "open"), func(t *testing.T, rule memory.Fault) {
		w, acme, _ := newTicketWorld(t, memory.All(), "", rule)
		a, b := w.share("status", "waiting")
		acme.edit(a, "status", "done")
		acme.comment(a, "Fixed.")
		w.wantRefused(a, b, "status", "done", "open")
	})
}

func TestRevertOfAPersistentRuleOpensAHold(t *testing.T) {
	t.Parallel()
	eachTrigger(t, trigger(memory.CallUpdate, "status", "open"), func(t *testing.T, rule memory.Fault) {
		for _, byHand := range []bool{false, true} {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			globex.onAutomation(model.AutomationRevert)
			globex.sys.SetFaults(rule)
			acme.edit(a, "status", "done")
			w.runUntilIdle()
			acme.wantField(a, "status", "done")
			globex.wantHolds("status:value.overridden")
			if n := globex.sys.Counts().Kinds[connectors.WriteUpdate]; n > 4 {
				t.Errorf("%d writes for one edit", n)
			}

			globex.sys.SetFaults()
			if h := globex.holds()["status"]; byHand {
				globex.edit(b, "status", "done")
			} else {
				globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			}
			w.runUntilIdle()
			w.wantEverywhere(a, b, "status", "done")
		}
	})
}

func TestIgnoredTextOpensAHold(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil, memory.Fault{Kind: memory.Ignore, Field: "title"})
	acme.edit(a, "title", "Printer!") // a system may normalize that much
	w.runUntilIdle()
	globex.wantHolds()
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	acme.wantField(a, "title", "scanner")
	globex.wantHolds("title:value.overridden")

	globex.sys.SetFaults()
	globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: globex.recordOf(b), Field: "title"})
	w.runUntilIdle()
	globex.wantField(b, "title", "scanner")
	globex.wantHolds()
}

func TestReactionOnAnUnsetFieldIsShared(t *testing.T) {
	t.Parallel()
	for _, call := range []memory.Call{memory.CallCreate, memory.CallAddEntry} {
		eachTrigger(t, trigger(call, "assignee", kim), func(t *testing.T, rule memory.Fault) {
			w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules, ticketRules)
			globex.sys.SetFaults(rule)
			a, b := w.share()
			acme.comment(a, "hello")
			w.wantEverywhere(a, b, "assignee", kim)
		})
	}
}

func TestReactionLosesToAnEarlierConcurrentEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules, ticketRules)
	globex.sys.SetFaults(trigger(memory.CallAddEntry, "assignee", kim))
	a, b := w.share()
	acme.addComment(a, "hello")
	acme.observe(a)
	acme.edit(a, "assignee", ana)
	w.now += 5000
	for acme.publish() || globex.feed() || globex.work() || globex.publish() {
		continue
	}
	w.runUntilIdle()
	acme.wantField(a, "assignee", ana)
	globex.wantField(b, "assignee", ana)
}

// A user comments on a ticket, and puts it on hold a moment later. Meanwhile, the comment has set off a rule in the other system.
func TestReactionThatLosesNeedsNoDecision(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		caps      connectors.Capabilities
		conflicts int
	}{
		"the history shows the rule":    {memory.All(), 0},
		"a user may have made the edit": {withoutHistory(), 1},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex := newTicketWorld(t, c.caps, "", trigger(memory.CallAddEntry, "status", "open"))
			a, b := w.share("status", "new")
			w.now += 5000
			acme.addComment(a, "hello")
			acme.observe(a)
			w.now += 1000
			acme.edit(a, "status", "waiting")
			for acme.publish() || globex.feed() || globex.work() || globex.publish() {
				continue
			}
			w.runUntilIdle()
			if lost := w.losers(); len(lost) != 1 || lost[0] != "open" {
				t.Fatalf("the hub keeps the replaced values %q, want the rule's", lost)
			}
			acme.wantField(a, "status", "waiting")
			globex.wantField(b, "status", "waiting")
			for _, s := range w.sites {
				if open := s.openConflicts(); len(open) != c.conflicts {
					t.Errorf("%d open conflicts, want %d", len(open), c.conflicts)
				}
			}
		})
	}
}
