package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file compares a read with the record's shadow as a whole, and stores the record's number and revision in the shadow.
//
// A listing, which is a poll for changed records, causes a read only if it shows another revision than the shadow has. Some systems
// use the time of the last edit as the revision. Such a revision is coarse: two edits within one second or minute may share it.

// maxRevisionGranularity is the coarsest resolution assumed for timestamps used as revisions.
const maxRevisionGranularity = time.Minute

// SaveNumber stores the number of a linked record in its shadow. If the read has no number, as for a deleted record, the shadow
// keeps the last number.
func SaveNumber(p *Planner) {
	if p.Rec.Number != "" && p.Rec.Number != p.Shadow.Number {
		p.EditShadow().Number = p.Rec.Number
	}
}

// SaveRevisionOnly stores the revision of a record that is read but not synced, such as a record that is out of scope. The next
// listing then does not cause another read.
func SaveRevisionOnly(p *Planner) { p.EditShadow().Revision = ReliableRevision(p) }

// ReliableRevision returns the record's revision, or "" if a later change could have the same revision. That can happen if the
// revision is a recent timestamp with a coarse resolution.
func ReliableRevision(p *Planner) string {
	c := &p.Sys.Capabilities
	// Each of these capabilities implies that no two states of a record share a revision.
	exact := c.ExactRevisions || c.Conditional || c.WriteRevision
	if age := p.systemNow() - model.Millis(p.Rec.Updated); !exact && age < maxRevisionGranularity.Milliseconds() {
		return ""
	}
	return p.Rec.Revision
}

// IsReplacedRecord reports whether a new record has taken over the key of the linked record, in a system that may reuse keys. The
// sign is a creation time that differs from the creation time in the shadow.
func IsReplacedRecord(rc *Context) bool {
	created := model.Millis(rc.Rec.Created)
	return !rc.Sys.Capabilities.PermanentKeys && created != 0 && rc.Shadow.Created != 0 && created != rc.Shadow.Created
}

// IsOlderThanShadow reports whether a record seems to be older than at its last read, as after a restore of its system. The signs
// are an update time that went back, or a history that lacks the last captured entry. An earlier update time does not count if
// the history continues after that entry, because then only the system's clock went back.
func IsOlderThanShadow(rc *Context) bool {
	if at := model.Millis(rc.Rec.Updated); at != 0 && at < rc.Shadow.Updated {
		return !Continues(rc.Rec, rc.Shadow.HistoryID)
	}
	if rc.Rec.Deleted && len(rc.Rec.History) == 0 {
		return false // the report of a deletion has no history
	}
	// A missing entry proves nothing if the system has no history or drops old entries, if the shadow has no history mark (the ID
	// of the last captured entry), or if this read covers other fields.
	if c := &rc.Sys.Capabilities; !c.History || c.HistoryExpires || rc.Shadow.HistoryID == "" || hasOtherFields(rc) {
		return false
	}
	return indexOfMark(rc.Rec.History, rc.Shadow.HistoryID) < 0
}

// hasOtherFields reports whether a read may lack fields that the previous read had, because the binding has changed or the system
// hides the fields now. The read's history then lacks the entries of these fields too.
func hasOtherFields(rc *Context) bool {
	rebound := rc.Shadow.Binding != 0 && rc.Shadow.Binding != rc.Sys.Binding.Revision()
	// Partial means that the previous read lacked a field too.
	return rebound || LacksSyncedField(rc) && !rc.Shadow.Partial
}

// LacksSyncedField reports whether a read lacks a mapped field that has values in the shadow.
func LacksSyncedField(rc *Context) bool {
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		return !model.HasAll(rc.Rec.Fields, rc.Locals(f)) && rc.Shadow.Field(f).Observed != ""
	})
}

// DiffersFromShadow reports whether any mapped field differs from its shadow. A field does not count if a migration explains the
// difference; see [model.IsRetyped]. With a nil schema, all fields count.
func DiffersFromShadow(rc *Context, schema *agentv1.TableSchema) bool {
	return slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		locals := rc.Locals(f)
		old, sameLocals := rc.Shadow.Field(f).Observed.Tuple().Only(locals)
		now, returned := model.TupleOf(rc.Rec.Fields, locals)
		return sameLocals && returned && !model.EqualTuple(old, now) && !model.IsRetyped(schema, rc.Sys.Binding, rc.Rec, f)
	})
}

// CreatedAfter reports whether a local record was created after the version r. If the system has no
// creation times, as in a SQL table, the last change counts.
func CreatedAfter(e *Env, rc *Context, r *crdt.Register) bool {
	created := cmp.Or(model.Millis(rc.Rec.Created), model.Millis(rc.Rec.Updated))
	// The two subtractions convert the system's clock to the agent's, and then to the hub's, which stamps use.
	return created != 0 && created-rc.ClockAhead.Milliseconds()-e.Self.AheadMillis > r.Op.Stamp.Millis()
}
