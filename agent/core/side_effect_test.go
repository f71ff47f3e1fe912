package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	ticketPact  = "status: {type: enum, values: [new, open, waiting, done]}, assignee: {type: person, share: [email]}, comments: {type: collection<comment>}"
	ticketRules = "title: title, status: status, assignee: {field: assignee, match_by: email}, comments: comments"
)

// trigger returns an automation rule of the system that sets a field after the agent's calls of one
// kind. Such a change is a side effect of the agent's write.
func trigger(call memory.Call, field, to string) memory.Fault {
	return memory.Fault{Kind: memory.Trigger, Calls: []memory.Call{call}, Target: field, Value: value.Text(to)}
}

// eachTrigger runs a test with rules that act at once or later, under their own account or the
// agent's ("sync").
func eachTrigger(t *testing.T, rule memory.Fault, test func(*testing.T, memory.Fault)) {
	for _, rule.User = range []string{"", "sync"} {
		for _, rule.Duration = range []time.Duration{0, 5 * time.Second} {
			t.Run(fmt.Sprintf("by %q after %s", rule.User, rule.Duration), func(t *testing.T) { test(t, rule) })
		}
	}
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

func TestSideEffectOfACommentIsReverted(t *testing.T) {
	for name, act := range map[string]func(w *world) (a, b connectors.Key){
		"status and note in one edit": func(w *world) (a, b connectors.Key) {
			a, b = w.share("status", "new")
			w.sites[0].edit(a, "status", "done")
			w.sites[0].addComment(a, "Fixed.")
			return a, b
		},
		"notes after the resolution": func(w *world) (a, b connectors.Key) {
			a, b = w.share("status", "done")
			for i := range 6 {
				w.sites[0].comment(a, fmt.Sprint("note ", i))
			}
			return a, b
		},
		"first start": func(w *world) (a, b connectors.Key) {
			a = w.sites[0].sys.Create("jane", fields("title", "printer", "status", "done"), time.Time{})
			for i := range 6 {
				w.sites[0].addComment(a, fmt.Sprint("note ", i))
			}
			return a, "1"
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachTrigger(t, trigger(memory.CallAddEntry, "status", "open"), func(t *testing.T, rule memory.Fault) {
				w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules, ticketRules)
				globex.sys.SetFaults(rule)
				a, b := act(w)
				w.runUntilIdle()
				w.wantEverywhere(a, b, "status", "done")
				acme.wantWrites(connectors.WriteUpdate, 0)
			})
		})
	}
}

func TestSideEffectOfAnyWriteIsReverted(t *testing.T) {
	for _, call := range []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallAddEntry} {
		for field, to := range map[string]string{"assignee": kim, "status": "waiting"} {
			rule := trigger(call, field, to)
			rule.Times = 1
			t.Run(string(call)+" "+field, func(t *testing.T) {
				eachTrigger(t, rule, func(t *testing.T, rule memory.Fault) {
					w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules, ticketRules)
					globex.sys.SetFaults(rule)
					a, b := w.share("status", "open", "assignee", ana)
					acme.edit(a, "title", "scanner")
					acme.comment(a, "hello")
					if h, held := globex.holds()[field]; held && call == memory.CallCreate && rule.User != "" {
						// The system's history makes it look as if the create had stored that
						// value, so an operator must decide.
						globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
						w.runUntilIdle()
					}
					w.wantEverywhere(a, b, "status", "open")
					w.wantEverywhere(a, b, "assignee", ana)
					acme.wantWrites(connectors.WriteUpdate, 0)
				})
			})
		}
	}
}

func TestSideEffectOfAFileIsReverted(t *testing.T) {
	w, acme, _, a, b := newSharedTicket(t, nil, trigger(memory.CallAddEntry, "status", "open"))
	acme.attach(a, "plan.txt", "the plan")
	w.wantEverywhere(a, b, "status", "new")
}

func TestCommentsAreWrittenBeforeTheStatus(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil, trigger(memory.CallAddEntry, "status", "open"))
	acme.edit(a, "status", "done")
	acme.addComment(a, "Fixed.")
	acme.observe(a)
	for acme.publish() || globex.feed() {
		continue
	}
	w.runUntilIdle()
	w.wantEverywhere(a, b, "status", "done")
	globex.wantWrites(connectors.WriteUpdate, 1)
}

func TestFailingCommentDoesNotBlockTheStatus(t *testing.T) {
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

// Of several local values that map to one, the user's choice is restored.
func TestSideEffectRevertKeepsTheLocalValue(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil, trigger(memory.CallAddEntry, "status", "new"))
	globex.edit(b, "status", "waiting")
	w.runUntilIdle()
	acme.comment(a, "hello")
	acme.wantField(a, "status", "open")
	globex.wantField(b, "status", "waiting")
}

func TestSideEffectDoesNotHideAnUnreadEdit(t *testing.T) {
	for _, to := range []string{"new", "open"} { // "new" makes the field look unchanged
		w, acme, globex, a, b := newSharedTicket(t, nil, trigger(memory.CallAddEntry, "status", to))
		acme.addComment(a, "hello")
		acme.observe(a)
		for acme.publish() {
			continue
		}
		globex.runUntilWrite(b)
		globex.edit(b, "status", "done")
		w.runUntilIdle()
		w.wantEverywhere(a, b, "status", "done")
	}
}

func TestSideEffectIsRevertedAfterALostStore(t *testing.T) {
	rule := trigger(memory.CallAddEntry, "status", "open")
	rule.Duration = time.Minute
	w, acme, globex, a, b := newSharedTicket(t, nil, rule)
	acme.comment(a, "hello")
	w.now += time.Minute.Milliseconds()
	globex.wantField(b, "status", "open")
	globex.store = newStore()
	globex.restart()
	w.runUntilIdle()
	w.wantEverywhere(a, b, "status", "new")
}

func TestSideEffectIsRevertedAlongAWorkflow(t *testing.T) {
	eachTrigger(t, trigger(memory.CallAddEntry, "status", "new"), func(t *testing.T, rule memory.Fault) {
		w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules,
			"title: title, status: {field: status, via: transition}, comments: comments")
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

func TestPersistentRuleOpensAHold(t *testing.T) {
	eachTrigger(t, trigger(memory.CallUpdate, "status", "open"), func(t *testing.T, rule memory.Fault) {
		for _, byHand := range []bool{false, true} {
			w, acme, globex, a, b := newSharedTicket(t, nil)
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

func TestIgnoredWriteOpensAHold(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, nil, memory.Fault{Kind: memory.Ignore, Field: "status"})
	acme.edit(a, "status", "done")
	w.runUntilIdle()
	acme.wantField(a, "status", "done")
	globex.wantHolds("status:value.overridden")
}

func TestSideEffectOnAnUnsetFieldIsShared(t *testing.T) {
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

func TestSideEffectLosesToAnEarlierConcurrentEdit(t *testing.T) {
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

func TestAutomationWithAnotherCauseIsAnEdit(t *testing.T) {
	for name, cause := range map[string]func(globex *site, b connectors.Key){
		"a user's comment": func(globex *site, b connectors.Key) { globex.addComment(b, "not fixed") },
		"a user's edit":    func(globex *site, b connectors.Key) { globex.edit(b, "title", "scanner") },
		"a timer":          func(globex *site, _ connectors.Key) { globex.w.now += 5 * time.Minute.Milliseconds() },
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.edit(a, "status", "done")
			acme.comment(a, "Fixed.")
			cause(globex, b)
			w.must(globex.sys.Edit("automation", b, fields("status", "open"), time.Time{}))
			w.runUntilIdle()
			w.wantEverywhere(a, b, "status", "open")
		})
	}
}
