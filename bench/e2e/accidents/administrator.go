package accidents

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// pause is the time between two looks at the databases and the agent.
const pause = 300 * time.Millisecond

// rejections has the answer that rejects each question.
var rejections = map[string]string{
	model.BrakeDeleteOut.Code(): "reject",
	model.BrakeRestored.Code():  "reject",
	model.CodeMigrationWaiting:  "theirs",
}

// await waits until check succeeds. It asks the agent to poll, so that the test need not shorten the interval.
func (r *run) await(what string, check func() error) {
	r.t.Helper()
	var err error
	logged := time.Now()
	if !rig.Reaches(rig.Timeout, func() bool {
		rig.Must(r.t, r.agent.API().Poll(r.t.Context()))
		time.Sleep(pause)
		if err = check(); err != nil && time.Since(logged) > 30*time.Second {
			logged = time.Now()
			r.t.Logf("still waiting for %s: %.500v", what, err)
		}
		return err == nil
	}) {
		inbox, _ := r.agent.Try("inbox", "--all", "-o=wide") // the output has any error
		status, _ := r.agent.Try("status", "--details")
		r.t.Fatalf("%s: %v\n%.6000s\n%.6000s", what, err, inbox, status)
	}
}

func (r *run) holds() []*adminv1.Hold {
	holds, err := r.agent.API().Holds(r.t.Context(), nil)
	rig.Must(r.t, err)
	return holds
}

// questions returns the items of the inbox that need a person, except for problems such as a table that does not sync.
func (r *run) questions() []*adminv1.InboxItem {
	items, err := r.agent.API().Inbox(r.t.Context())
	rig.Must(r.t, err)
	return lists.Filter(items, func(item *adminv1.InboxItem) bool { return item.Kind != adminv1.InboxItem_KIND_PROBLEM })
}

// checkIdle returns an error while the agent sends or writes a change, or compares a table.
func (r *run) checkIdle() error {
	status, err := r.agent.API().Status(r.t.Context())
	rig.Must(r.t, err)
	for _, p := range status.Pacts {
		if p.Outbox > 0 || p.Cursor < p.Head {
			return fmt.Errorf("the sync is busy: %v", p)
		}
	}
	for _, s := range status.Systems {
		if s.PendingWrites > 0 || s.CheckingRestore {
			return fmt.Errorf("a table is busy: %v", s)
		}
	}
	return nil
}

// checkAtRest returns an error unless the agent is idle, and has neither a hold nor a question.
func (r *run) checkAtRest() error {
	if holds := r.holds(); len(holds) > 0 {
		return fmt.Errorf("%d changes wait, such as %v", len(holds), holds[0])
	}
	if items := r.questions(); len(items) > 0 {
		return fmt.Errorf("the inbox has %v", items)
	}
	return r.checkIdle()
}

// awaitHeldOrSynced waits until each row that differs between the databases waits for an answer, or for the rows that refer to it.
func (r *run) awaitHeldOrSynced() {
	r.t.Helper()
	r.await("the accident's changes", func() error {
		differing, items := r.sides[0].read(syncedTables...).differing(r.sides[1].read(syncedTables...)), r.questions()
		held := map[string]bool{}
		for _, h := range r.holds() {
			isAsked := rejections[h.Code] != "" && !h.Quiet && lists.ContainsBy(items, (*adminv1.InboxItem).GetCode, h.Code)
			if !isAsked && h.Code != model.CodeReferenced {
				return fmt.Errorf("a change waits with %v", h)
			}
			held[tableOf(h.System)+" "+h.Key] = true
		}
		if left := slices.DeleteFunc(differing, func(row string) bool { return held[row] }); len(left) > 0 {
			return fmt.Errorf("%d rows differ without a hold, such as %s", len(left), left[0])
		}
		return r.checkIdle()
	})
}

// approveDeletes approves each question about deletes. The deletes of an accident count toward their hour's losses even after an
// undo, so an ordinary delete can be the one with which a table has lost over half of its rows.
func (r *run) approveDeletes() {
	for _, item := range r.questions() {
		if item.Code == model.BrakeDeleteOut.Code() && item.Records > 0 {
			r.t.Logf("approving %d ordinary deletes in %s", item.Records, item.System.Name)
			r.agent.Entente("inbox", "resolve", item.Id, "approve")
		}
	}
}

// tableOf returns the table of a system, whose name ends with the singular.
func tableOf(system string) string { return system[strings.LastIndex(system, "-")+1:] + "s" }

// takeBack rejects each question. It then undoes to the time before the accident, but only if that is needed for one of two
// reasons. A part of the accident may have synced without a question. And a rejection also brings back the rows that the table
// has lost earlier in the hour, including those that the ordinary work has deleted. The item must have counted them.
func (a *accident) takeBack() {
	a.t.Helper()
	a.checkUnsynced()
	want, had := a.oracle.read(syncedTables...), a.other.read(syncedTables...)
	needsUndo := len(had.differing(want)) > 0 || lists.ContainsBy(a.holds(), (*adminv1.Hold).GetCode, model.CodeReferenced)
	items := lists.Filter(a.questions(), func(item *adminv1.InboxItem) bool { return rejections[item.Code] != "" })
	for _, item := range items {
		a.t.Logf("rejecting %s in %s: %d rows, and %d sent deletes", item.Code, item.System.Name, item.Records, item.SentDeletes)
		a.agent.Entente("inbox", "resolve", item.Id, rejections[item.Code])
		needsUndo = needsUndo || item.SentDeletes > 0
	}
	if !needsUndo {
		return
	}
	for _, item := range items {
		a.awaitSentDeletes(item, had, len(items) == 1)
	}
	a.await("the rejected changes", func() error {
		if h := lists.Find(a.holds(), func(h *adminv1.Hold) bool { return h.Code != model.CodeReferenced }); h != nil {
			return fmt.Errorf("a change waits with %v", h)
		}
		return nil
	})
	a.awaitHeldOrSynced()
	a.undo()
}

// awaitSentDeletes waits until the other database has got back as many rows as a rejected item has counted. had is its contents
// before. Unless the item was the only question, the rejection of a cascade may bring back more.
func (a *accident) awaitSentDeletes(item *adminv1.InboxItem, had contents, isOnly bool) {
	a.t.Helper()
	a.await("the rows whose deletes were sent", func() error {
		back := lists.Filter(lists.SortedKeys(a.other.read(tableOf(item.System.Name))), func(row string) bool { return had[row] == "" })
		if n := int(item.SentDeletes); len(back) < n || isOnly && len(back) > n {
			return fmt.Errorf("the item has counted %d rows, but these are back: %q", n, back)
		}
		return nil
	})
}

func (a *accident) undo() {
	a.t.Helper()
	args := []string{"record", "undo", "--json", "--since", a.since.Format(time.RFC3339), "--delete-new"}
	var preview struct {
		Summary string
		Result  struct{ Hash string }
	}
	rig.Must(a.t, json.Unmarshal([]byte(a.agent.Entente(args...)), &preview))
	a.t.Log("undo:", preview.Summary)
	a.agent.Entente(append(args, "--confirm", preview.Result.Hash)...)
	a.hasUndone = true
}
