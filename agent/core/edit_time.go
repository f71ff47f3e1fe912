package core

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// This file keeps what a listing shows about the times of edits, for a record whose read comes later. The cursor passes the log's
// entries in the same step, and the agent may be restarted before that read. See plan.NeedsDating.

// noteEditTimes stores the times of the edits in a listed record that is queued. If it cannot, it keeps the system's DatedMillis
// from passing those edits.
func noteEditTimes(t *txn.Txn, e *event.Listed, item connectors.Item) error {
	system := e.System
	rc := record.NewContext(t, system)
	if rc.Rec = item.Record; rc.Pact == nil || rc.Sys.Capabilities.History || rc.Rec != nil && !plan.NeedsDating(&rc.Sys, rc.Rec) {
		return nil
	}
	sh, err := t.ShadowByKey(system, item.Key)
	if err != nil || sh == nil || sh.State() != shadow.Synced {
		return err
	}
	if rc.Rec == nil || t.Spent()+sh.Size() > plan.MaxStepBytes {
		return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.HasUndated = true })
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	rc.Shadow, rc.ClockAhead = sh, e.ClockAhead
	notes := plan.NewEditTimes(rc, st, t.Now)
	for f, note := range notes.All() {
		sh.Fields.Edit(f).Debounce = note
	}
	if notes.Len() > 0 {
		t.SpendBytes(sh.Size())
		t.MarkShadowDirty(system, sh)
	}
	return nil
}

// advanceDated notes a page of a listing. After the last page, all edits from before the first page are dated.
func advanceDated(st *waits.SystemState, e *event.Listed, nowMillis int64) {
	if st.ListingBeganMillis == 0 {
		st.ListingBeganMillis = nowMillis - e.Elapsed.Milliseconds()
	}
	if e.More || e.Behind {
		return
	}
	if st.HasUndated = st.HasUndated && st.Items > st.MissingItems; !st.HasUndated {
		st.DatedMillis = st.ListingBeganMillis
	}
	st.ListingBeganMillis = 0
}
