package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// globex's workflow accepts only "new" in a create, so the status follows in an update.
func TestClosedRecordIsCreatedOpenAndThenClosed(t *testing.T) {
	t.Parallel()
	for _, shared := range []string{ticketPact, strings.Replace(ticketPact, "type: enum,", "type: enum, required: true,", 1)} {
		eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
			w, acme, globex := newYAMLWorld(t, 1, caps, shared, ticketRules, ticketRules+"}\non_create: {status: new")
			globex.sys.SetWorkflows(map[string]connectors.Workflow{"status": {"": {"new"}, "new": {"done"}}})
			a := acme.sys.Create("jane", textFields("title", "printer", "status", "done"), time.Time{})
			acme.addComment(a, "Fixed.")
			w.runUntilIdle()
			w.wantEverywhere(a, "1", "status", "done")
			globex.wantWrites(connectors.WriteAddEntry, 1)
			acme.wantWrites(connectors.WriteUpdate, 0)
		})
	}
}

func TestUnreachableStatusHoldsOnlyItself(t *testing.T) {
	t.Parallel()
	w, _, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules, ticketRules)
	globex.sys.SetWorkflows(map[string]connectors.Workflow{"status": {"": {"new"}}})
	w.share("status", "done")
	if h := globex.holds()["status"]; h.Code != "system.invalid" || h.Quiet {
		t.Errorf("hold %+v", h)
	}
}

func TestRejectedLabelOfNewRecordHoldsOnlyItself(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		withSetDeltas(&caps)
		w := newWorld(t, 1, caps)
		acme, globex := w.sites[0], w.sites[1]
		globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
			if slices.Contains(texts(write.Deltas["labels"].Apply(write.Fields["labels"])), "bad") {
				return &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: "labels"}
			}
			return nil
		}}
		a := acme.sys.Create("jane", map[string]value.Value{"title": value.Text("new"), "labels": listOf("bad", "ok")}, time.Time{})
		w.runUntilIdle()
		b := globex.counterpart(acme, a)
		globex.wantLabels(b, "ok")
		globex.wantHoldCodes("system.invalid")
		acme.wantLabels(a, "bad", "ok")
		acme.setLabels(a, "ok")
		w.runUntilIdle()
		globex.wantLabels(b, "ok")
		globex.wantHoldCodes()
	})
}
