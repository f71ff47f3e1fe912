package record

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/checkpoint"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// SaveRevisionOnly records that a suspended record was read, without capturing it.
func SaveRevisionOnly(t *txn.Txn, rc *Context) error {
	rc.Shadow.Revision = ReliableRevision(t, rc)
	t.MarkShadowDirty(rc.System, rc.Shadow)
	return nil
}

// SetShadowField records that the observed local values represent version.
func SetShadowField(t *txn.Txn, rc *Context, f crdt.Field, observed model.Tuple, version shadow.Version) {
	sh := rc.Shadow.Fields[f]
	if version.ID != sh.Version.ID {
		sh.Transition = nil
	}
	sh.Debounce = nil
	sh.Observed, sh.Version = observed, version
	rc.Shadow.Fields[f] = sh
	t.MarkShadowDirty(rc.System, rc.Shadow)
}

// AdoptRegister records that the observed local values represent the version in r.
func AdoptRegister(t *txn.Txn, rc *Context, f crdt.Field, observed model.Tuple, r *crdt.Register) error {
	version, err := t.ShadowVersionOf(r)
	if err != nil {
		return err
	}
	if rc.Shadow.Fields[f].Version.ID != version.ID {
		rc.JournalField(t, f, journal.Unchanged, version.ID, "")
	}
	SetShadowField(t, rc, f, observed, version)
	return nil
}

// LoadCheckpoint returns the record's link register and its checkpoint. The checkpoint is nil
// if the register does not name this local record.
func LoadCheckpoint(t *txn.Txn, rc *Context) (crdt.Register, *checkpoint.Checkpoint, error) {
	r, err := t.DesiredRegister(rc.Key(crdt.LinkField(t.Config.Site, rc.System)))
	if err != nil {
		return r, nil, err
	}
	link, unreadable := seal.Open(t.LinkKey(), &r.Op)
	if key, unlinked := checkpoint.ParseLinkValue(link); unreadable == nil && !unlinked && key == rc.Shadow.Key {
		return r, checkpoint.Decode(link), nil
	}
	return r, nil, nil
}

func (rc *Context) ChildKey(field crdt.Field, child crdt.RecordID, register crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.EntriesType(field), Record: child, Field: register}
}

// IsReplacedRecord reports whether a record's creation time differs from that in its shadow.
func IsReplacedRecord(rc *Context) bool {
	created := model.Millis(rc.Rec.Created)
	return created != 0 && rc.Shadow.Created != 0 && created != rc.Shadow.Created
}

// IsOlderThanShadow reports whether a record's update time went back, or its history lacks the last
// captured entry.
func IsOlderThanShadow(rc *Context) bool {
	if at := model.Millis(rc.Rec.Updated); at != 0 && at < rc.Shadow.Updated {
		return true
	}
	if rc.Rec.Deleted && len(rc.Rec.History) == 0 {
		return false // a tombstone has no history
	}
	return rc.Sys.Capabilities.History && rc.Shadow.HistoryID != "" &&
		!slices.ContainsFunc(rc.Rec.History, func(c connectors.Change) bool { return c.ID == rc.Shadow.HistoryID })
}

// DiffersFromShadow reports whether any mapped field differs from its shadow.
func DiffersFromShadow(t *txn.Txn, rc *Context) bool {
	for f, old := range rc.Shadow.Fields { // order does not matter
		if old.Observed == nil {
			continue
		}
		if observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f)); complete && !model.EqualTuple(observed, old.Observed) {
			return true
		}
	}
	return false
}

// JournalField adds a journal line about one field of the record.
func (rc *Context) JournalField(t *txn.Txn, f crdt.Field, kind journal.Kind, op crdt.OpID, code string) {
	t.AddJournalLine(rc.Pact.Name, rc.Shadow.ID, journal.Line{
		Kind: kind, System: rc.System, Field: f, Op: op, Binding: rc.Sys.Binding.Revision(), Code: code,
	})
}

// SaveNumber stores the number of a linked record in its shadow. A read without a number,
// such as that of a deleted record, keeps the last one.
func SaveNumber(t *txn.Txn, rc *Context) {
	if rc.Rec.Number != "" && rc.Rec.Number != rc.Shadow.Number {
		rc.Shadow.Number = rc.Rec.Number
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
}

// Context holds a freshly read record with its shadow, binding and pact.
type Context struct {
	System     string
	Sys        model.System
	Pact       *pact.Pact
	Rec        *connectors.Record
	Shadow     *shadow.Record
	ClockAhead time.Duration
	// Restored is set if the record was deleted locally and is back, reentered if it left the scope
	// and is back, and hasRefs if the binding maps references to other records.
	Restored, Reentered, HasRefs bool
	Released                     bool                   // an operator accepted its state after a restore from backup as an edit
	Recreated                    bool                   // it replaces a deleted record and inherited that record's shadow
	Debounced                    []crdt.Field           // fields whose edits are being debounced
	checkpoint                   *checkpoint.Checkpoint // cached by SavedCheckpoint

	Reverts     map[crdt.Field]model.Tuple // local values of fields before side effects changed them
	EntryFailed bool                       // the last write was of an entry, and had no effect

	Unconfirmed []*intents.Intent  // ambiguous writes of the record that may still take effect
	Duplicates  []shadow.EntryLink // entries that such writes added a second time
}

func (rc *Context) Key(f crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: rc.Shadow.ID, Field: f}
}

// maxRevisionGranularity is the coarsest resolution assumed for timestamps used as revisions.
const maxRevisionGranularity = time.Minute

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

// SetRegister emits an op for a register that only this system writes, unless it has
// that value.
func SetRegister(t *txn.Txn, rc *Context, f crdt.Field, val value.Value) error {
	r, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if old, err := crdt.OpenPlain(r.Op.Value); err == nil && old.Equal(val) {
		return nil
	}
	base, err := t.ShadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = ops.Emit(t, ops.Spec{
		Key: rc.Key(f), Value: val, System: rc.System, Base: base.Base(), Above: r.Op.Stamp, When: model.EditTime{Class: crdt.EvidencePoll},
	})
	return err
}

// SavedCheckpoint returns the record's checkpoint, which may be empty, and caches it in v.
func SavedCheckpoint(t *txn.Txn, rc *Context) (*checkpoint.Checkpoint, error) {
	if rc.checkpoint != nil {
		return rc.checkpoint, nil
	}
	_, saved, err := LoadCheckpoint(t, rc)
	if err != nil {
		return nil, err
	}
	if saved == nil {
		saved = &checkpoint.Checkpoint{}
	}
	rc.checkpoint = saved
	return saved, nil
}

// IsRestricted reports whether the record must stay at this site.
func (rc *Context) IsRestricted() bool { return rc.Sys.Binding.IsRestricted(rc.Rec) }
