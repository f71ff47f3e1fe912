package record

import (
	"cmp"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// clampReportThreshold is how far in the future a system must date an edit for the agent to report that it has clamped the time
// to now. A smaller difference is ordinary clock skew.
const clampReportThreshold = 5 * time.Second

// EmitOp is like [plan.Planner.Emit], but appends the op to the outbox at once. system is "" if the op concerns no system. It
// returns the op's version. ok is false if no op was emitted, because an erasure has removed the register or because the edit
// cannot be stamped or sealed, in which case a hold was opened instead.
func EmitOp(t *txn.Txn, system string, edit *plan.Op) (v shadow.Version, ok bool, err error) {
	if void, err := txn.IsVoid(t, edit.Key); err != nil || void {
		return v, false, err
	}
	op, hold := t.NewOp(system, edit)
	if hold != nil {
		return v, false, waits.OpenHold(t, *hold)
	}
	if err := AppendOp(t, &op, edit.Value, edit.Private); err != nil {
		return v, false, err
	}
	return plan.OwnVersion(&op), true, Publish(t, system, edit, &op)
}

// NextSeq returns the sequence number that the agent's next op in a pact will get.
func NextSeq(t *txn.Txn, name crdt.Pact) (crdt.Seq, error) {
	o, err := t.Outbox(name)
	if err != nil {
		return 0, err
	}
	return o.NextSeq(t.Author()), nil
}

// AppendOp sets op.Seq, and appends op to the outbox with v as its sealed value. v must have passed CheckSeal, which checks
// that the value can be encrypted and sent. If private is set, v is sealed with the key that only this agent has.
func AppendOp(t *txn.Txn, op *crdt.Op, v value.Value, private bool) (err error) {
	var end *crdt.Op
	// Members that joined after the sharing of a record had ended must not read its later edits, so Seal needs the op that has
	// ended the sharing, such as a delete.
	if record, guarded := t.GuardedRecord(op.Key, v); guarded {
		if end, err = txn.SharingEnd(t, record, ""); err != nil {
			return err
		}
	}
	if op.Seq, err = NextSeq(t, op.Key.Pact); err != nil {
		return err
	}
	e := &outbox.Entry{Op: *op, SinceMillis: t.Now}
	// An op that is reissued, which means emitted again under a new ID, still has the batch and the decrypted value of its
	// earlier form.
	e.Op.Batch, e.Op.Opened = nil, nil
	if err := t.Seal(&e.Op, v, private, end); err != nil {
		return err
	}
	return t.AppendOp(e)
}

// Publish asks the driver to send an op that was just appended to the outbox, and adds the op's journal line.
func Publish(t *txn.Txn, system string, edit *plan.Op, op *crdt.Op) error {
	key := op.Key
	// The argument false means no rewind: ops that were already sent are not sent again.
	t.RequestPublish(key.Pact, false)
	if model.IsBookkeeping(op) {
		// Shadow digests and attestations get no journal line, and appear in no preview.
		return nil
	}
	code, note := edit.Code, ""
	if edit.InFuture > clampReportThreshold {
		code = cmp.Or(code, "stamp.clamped")
		note = fmt.Sprintf("the system dates the edit %s in the future; it counts as made now", edit.InFuture.Round(time.Second))
		t.AddEffect(effect.Notice{Kind: effect.NoticeClamped, System: system, Pact: key.Pact, Record: key.Record, Field: key.Field})
	}
	t.AddJournalLine(key.Pact, key.Record, journal.Line{
		Kind: journal.Edited, System: system, Field: key.Field, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp,
		Evidence: op.Evidence, Binding: op.Binding, By: edit.When.By, Code: code, Note: note,
	})
	if err := keepReplacedByOwn(t, op, edit); err != nil {
		return err
	}
	return t.CollectForPreview(op)
}
