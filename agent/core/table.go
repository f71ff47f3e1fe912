package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles what only database tables need. Rows can vanish without a listed deletion (handleVanished), and a table can
// be restored from a backup (handleRestoreChecked). One statement can also empty the table or edit most rows. CompareSample
// measures that on a random sample of rows, before the changes are listed.
//
// A key space is a period in which a table has not reused its keys; TRUNCATE, for example, may begin a new one.

// handleVanished treats rows that are proven absent as listed deletions.
//
// In two cases the rows may not have been deleted at all. After a database failover, they may have been lost. After a lost store,
// they may never have been created. handleVanished then engages the brake for deletes, unless the check of a restored table holds
// the rows anyway.
func handleVanished(t *txn.Txn, e event.Vanished) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	checking, err := waits.IsCheckingRestore(t, e.System)
	if err != nil {
		return err
	}
	// After a lost store, a link is presumed if it was rebuilt from the table's position, and no read has confirmed it. If the
	// log has a change of each row (e.Logged), the rows did exist.
	doubtful := e.Restored
	for i := 0; i < len(e.Keys) && !doubtful && !e.Logged; i++ {
		if doubtful, err = links.IsPresumed(t, e.System, e.Keys[i]); err != nil {
			return err
		}
	}
	if doubtful && !checking {
		if err := waits.EngageOutgoing(t, e.System, model.BrakeDeleteOut); err != nil {
			return err
		}
	}
	for _, key := range e.Keys {
		if err := enqueueListed(t, &event.Listed{System: e.System}, connectors.Item{Key: key, Deleted: &connectors.Tombstone{}}, true); err != nil {
			return err
		}
	}
	return nil
}

// handleRestoreChecked ends the recovery of a table after a lost store, or the check of a table that was restored from a backup.
// Either ends only once every listed or absent row has been read. The driver repeats the event until then.
func handleRestoreChecked(t *txn.Txn, e event.RestoreChecked) error {
	if err := links.EndRecovery(t, e.System, e.BeganMillis); err != nil {
		return err
	}
	since, err := waits.RestoreCheckStart(t.Tx, e.System)
	if err != nil || since == 0 {
		return err
	}
	if since > t.Now { // the clock was set back
		return waits.UpdateSystemState(t, e.System, func(st *waits.SystemState) { st.Restore.SinceMillis = t.Now })
	}
	st, err := waits.LoadSystemState(t.Tx, e.System)
	// Both the search for absent rows and the last listing must be newer than the start of the check.
	if err != nil || e.BeganMillis < since || st.ListedMillis < since {
		return err
	}
	if unread, err := waits.HasUnreadLinked(t, e.System); err != nil || unread {
		return err
	}
	if st.Restore.Replaced { // its new rows are part of the question too
		if unread, err := waits.HasUnreadUnlinked(t, e.System); err != nil || unread {
			return err
		}
	}
	return waits.EndComparison(t, e.System)
}

// CompareSample compares a random sample of rows with their shadows, and counts the rows that are missing or edited. keys comes
// from localfeed.SampleKeys, and results[i] is the result of reading keys[i].
func CompareSample(tx store.Tx, config *model.Config, nowMillis int64, system string, keys []connectors.Key, results []connectors.ReadResult) (model.Sample, error) {
	s := model.Sample{Size: len(keys), Edited: map[crdt.Field]int{}, Moved: map[string]model.MovedCount{}}
	t := txn.New(tx, config, nowMillis)
	st, err := waits.LoadSystemState(tx, system)
	if err != nil {
		return s, err
	}
	rollback := plan.Rollback{RestoreCheck: st.Restore}
	for i, key := range keys {
		sh, err := t.ShadowByKey(system, key)
		switch {
		case err != nil || sh == nil || sh.State() != shadow.Synced:
		case rollback.MayAffect(sh):
			// A restore may explain a difference in this row. The check of that restore asks the operator about it, so it is not
			// counted as edited. In a replaced table, the row still shows whether the keys were kept.
			if rec := &results[i].Record; results[i].Err == nil {
				if s.Found++; st.Restore.Replaced {
					addMoved(&s, sh, rec, len(editedFields(t.BindingOf(system), st.Schema, sh, rec)) > 0)
				}
			}
		case results[i].Err == nil:
			err = addFound(t, &s, system, sh, &results[i].Record)
		case connectors.ClassOf(results[i].Err) == connectors.ClassNotFound:
			err = addMissing(t, &s, system, sh)
		}
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

// addFound counts a row that exists, and the fields in which it was edited. Edits that the agent already knows about do not
// count: edits that are held, and the edits of a row that is being written or awaits a read.
func addFound(t *txn.Txn, s *model.Sample, system string, sh *shadow.Record, rec *connectors.Record) error {
	b := t.BindingOf(system)
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	edited := editedFields(b, st.Schema, sh, rec)
	s.Found++
	addMoved(s, sh, rec, len(edited) > 0)
	// Under new rules a field may map to another column, so a difference from the shadow need not be an edit.
	rulesChanged := func() bool { return sh.Binding != b.Revision() && sh.Rules != model.RuleDigests(b) }
	if len(edited) == 0 || rulesChanged() {
		return nil
	}
	if writing, err := intents.WriteOpen(t.Tx, system, sh.ID); err != nil || writing {
		return err
	}
	if queued, err := waits.ReadPending(t.Tx, system, sh.Key); err != nil || queued {
		return err
	}
	held, err := waits.HoldsOfRecord(t.Tx, system, sh.ID)
	if err != nil {
		return err
	}
	edited = slices.DeleteFunc(edited, func(f crdt.Field) bool {
		return slices.ContainsFunc(held, func(h model.Hold) bool {
			// An edit that only waits for the target of a reference still counts, because it is going to be sent.
			return h.Outgoing && (h.Field == "" || h.Field == f) && h.Code != model.CodeRefWaiting
		})
	})
	for _, f := range edited {
		s.Edited[f]++
	}
	if len(edited) > 0 {
		s.Changed++
	}
	return nil
}

// addMoved counts a row if its key space has changed.
func addMoved(s *model.Sample, sh *shadow.Record, rec *connectors.Record, edited bool) {
	if sh.KeySpace == "" || sh.KeySpace == rec.KeySpace {
		return
	}
	c := s.Moved[rec.KeySpace]
	if edited {
		c.Different++
	} else {
		c.Same++
	}
	s.Moved[rec.KeySpace] = c
}

// editedFields returns the fields that the binding sends and that differ from their shadows. A field does not count if its column
// was dropped and added again, or if a migration explains the difference.
func editedFields(b model.Binding, schema *agentv1.TableSchema, sh *shadow.Record, rec *connectors.Record) []crdt.Field {
	// A table's columns are numbered in the order in which they were added. A number above the shadow's is a newer column.
	recreated := func(local string) bool { return sh.FieldSerial != 0 && rec.FieldSerials[local] > sh.FieldSerial }
	return lists.Filter(b.Fields(), func(f crdt.Field) bool {
		old, locals := sh.Field(f).Observed, b.Locals(f)
		differs := func() bool { return old != "" && model.HasAll(rec.Fields, locals) && !old.Matches(rec.Fields, locals) }
		return b.Sends(f) && differs() && !slices.ContainsFunc(locals, recreated) && !model.IsRetyped(schema, b, rec, f)
	})
}

// addMissing counts a row that was not found, unless the agent already knows about its absence or another side has deleted it
// too.
func addMissing(t *txn.Txn, s *model.Sample, system string, sh *shadow.Record) error {
	if known, err := isKnownMissing(t, system, sh); err != nil || known {
		return err
	}
	life, err := t.Life(t.PactOf(system), sh.ID)
	if err != nil {
		return err
	}
	if life.IsZero() || !plan.IsDeleted(&life) {
		s.Missing++
	}
	return nil
}

// isKnownMissing reports whether the agent already deals with a missing row: the row is being written, or its delete is queued or
// held. A hold that only says that a read has missed the row does not count, because that hold would not keep the delete from
// being sent.
func isKnownMissing(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	if writing, err := intents.WriteOpen(t.Tx, system, sh.ID); err != nil || writing {
		return writing, err
	}
	h, _, err := waits.LoadHold(t, system, sh.ID, "")
	if err != nil || h.Code == model.CodeNotFound || h.Code == model.CodeKeyReused {
		return false, err
	}
	if h.Outgoing {
		return true, nil
	}
	if queued, err := waits.ReadPending(t.Tx, system, sh.Key); err != nil || !queued {
		return false, err
	}
	return waits.HasTombstone(t, system, sh.Key)
}
