package record

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var recoveries = table.TableRecoveries.Buffered()

// LoadRecovery returns the recovery of a table in the store's current generation, or nil if its position was not loaded.
func LoadRecovery(t *txn.Txn, system string) (*agentv1.TableRecovery, error) {
	r, err := recoveries.At(system).Load(t.Tx)
	if err != nil || r.Generation != t.Self.Generation {
		return nil, err
	}
	return r, nil
}

// SaveRecovery stores the result of LoadRecovery.
func SaveRecovery(t *txn.Txn, system string, r *agentv1.TableRecovery) error {
	return recoveries.At(system).Put(t.Tx, r)
}

// IsListed reports whether a sorted list of a position has a record.
func IsListed(list [][]byte, id crdt.RecordID) bool {
	_, found := slices.BinarySearchFunc(list, id[:], bytes.Compare)
	return found
}

// CameFrom reports whether the agent has captured op in a system, under its present binding.
func CameFrom(t *txn.Txn, system string, op *crdt.Op) bool {
	return t.IsOwnAuthor(op.Author) && op.Binding == t.Config.Systems[system].Binding.Revision()
}

// WasApplied reports whether a table has had the version r: it came from there, or precedes a position, which may be nil. The
// caller checks the records that the position lists.
func WasApplied(t *txn.Txn, system string, r *crdt.Register, at *agentv1.TablePosition) (bool, error) {
	f, err := inbox.GetFeed(t.Tx, r.Op.Key.Pact)
	return CameFrom(t, system, &r.Op) || f.Lineage.Covers(new(table.Decoder).Position(at.GetFeed()), r.Origin), err
}

// checkpointAtPosition returns what the position of a table shows about the shadow of rc.Rec. It lacks the fields that the row
// may have had in either an older version or an edit of that.
func checkpointAtPosition(t *txn.Txn, rc *Context) (*model.Checkpoint, error) {
	recovery, err := LoadRecovery(t, rc.System)
	if err != nil {
		return nil, err
	}
	at, b := recovery.GetPosition(), rc.Sys.Binding
	if at.GetBinding() != b.Revision() || IsListed(at.Unsettled, rc.Shadow.ID) || IsListed(at.Unlinked, rc.Shadow.ID) {
		at = nil
	}
	c := model.NewCheckpoint("", len(b.Fields()))
	c.Positional = true
	for _, f := range b.Fields() {
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return nil, err
		}
		applied, err := WasApplied(t, rc.System, &r, at)
		if err != nil {
			return nil, err
		}
		var was shadow.Field
		if applied || !b.Receives(f) { // in the latter case, only users set the column
			was.Version = shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp}
		}
		if observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f)); ok && at != nil && rc.Rec.Unchanged {
			was.Observed = shadow.ValuesOf(observed)
		}
		if was != (shadow.Field{}) {
			c.Add(f, &was)
		}
	}
	return c, nil
}
