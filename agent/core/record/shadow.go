package record

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxRevisionGranularity is the coarsest resolution assumed for timestamps used as revisions.
const maxRevisionGranularity = time.Minute

// Transition applies a lifecycle trigger to a shadow and marks the shadow for saving.
func Transition(t *txn.Txn, system string, sh *shadow.Record, trigger shadow.Trigger) error {
	t.MarkShadowDirty(system, sh)
	if err := sh.Apply(trigger); err != nil {
		return err
	}
	if trigger == shadow.OnRestricted || trigger == shadow.OnLeftScope {
		return MarkUnshared(t, system, sh.ID)
	}
	return nil
}

// SaveNumber stores the number of a linked record in its shadow. A read without a number,
// such as that of a deleted record, keeps the last one.
func SaveNumber(t *txn.Txn, rc *Context) {
	if rc.Rec.Number != "" && rc.Rec.Number != rc.Shadow.Number {
		rc.Shadow.Number = rc.Rec.Number
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
}

// SaveRevisionOnly stores the revision of a record that is read but not synced, such as one that is
// out of scope, so that the next listing does not cause another read.
func SaveRevisionOnly(t *txn.Txn, rc *Context) {
	rc.Shadow.Revision = ReliableRevision(t, rc)
	t.MarkShadowDirty(rc.System, rc.Shadow)
}

// ReliableRevision returns the record's revision, or "" if a later change could have the same one.
// That is the case for a recent timestamp with coarse resolution.
func ReliableRevision(t *txn.Txn, rc *Context) string {
	c := &rc.Sys.Capabilities
	exact := c.ExactRevisions || c.Conditional || c.WriteRevision
	if age := t.SystemNow(rc.ClockAhead) - model.Millis(rc.Rec.Updated); !exact && age < maxRevisionGranularity.Milliseconds() {
		return ""
	}
	return rc.Rec.Revision
}

// IsReplacedRecord reports whether a record's creation time differs from that in its shadow, in a system
// that may reuse keys.
func IsReplacedRecord(rc *Context) bool {
	created := model.Millis(rc.Rec.Created)
	return !rc.Sys.Capabilities.PermanentKeys && created != 0 && rc.Shadow.Created != 0 && created != rc.Shadow.Created
}

// IsOlderThanShadow reports whether a record's update time went back, or its history lacks the last
// captured entry. A history that continues after that entry shows that only the system's clock went back.
func IsOlderThanShadow(rc *Context) bool {
	if at := model.Millis(rc.Rec.Updated); at != 0 && at < rc.Shadow.Updated {
		return !plan.Continues(rc.Rec, rc.Shadow.HistoryID)
	}
	if rc.Rec.Deleted && len(rc.Rec.History) == 0 {
		return false // a tombstone has no history
	}
	if c := &rc.Sys.Capabilities; !c.History || c.HistoryExpires || rc.Shadow.HistoryID == "" || hasOtherFields(rc) {
		return false
	}
	return !slices.ContainsFunc(rc.Rec.History, func(c connectors.Change) bool { return c.ID == rc.Shadow.HistoryID })
}

// hasOtherFields reports whether a read may lack fields that the last one had, because the binding has changed or
// the system hides them now. Its history then lacks their entries too.
func hasOtherFields(rc *Context) bool {
	return rc.Shadow.Binding != 0 && rc.Shadow.Binding != rc.Sys.Binding.Revision() || LacksSyncedField(rc) && !rc.Shadow.Partial
}

// LacksSyncedField reports whether a read lacks a mapped field that has values in the shadow.
func LacksSyncedField(rc *Context) bool {
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		return !model.HasAll(rc.Rec.Fields, rc.Sys.Binding.Locals(f)) && rc.Shadow.Fields.Get(f).Observed != ""
	})
}

// DiffersFromShadow reports whether any mapped field differs from its shadow.
func DiffersFromShadow(rc *Context) bool {
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		locals := rc.Sys.Binding.Locals(f)
		old, sameLocals := model.TupleOf(rc.Shadow.Fields.Get(f).Observed.Tuple(), locals)
		now, returned := model.TupleOf(rc.Rec.Fields, locals)
		return sameLocals && returned && !model.EqualTuple(old, now)
	})
}
