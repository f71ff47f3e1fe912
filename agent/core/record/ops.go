package record

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// OpSpec describes an op that has no stamp or sequence number yet.
type OpSpec struct {
	Key     crdt.Key
	Value   value.Value
	Private bool // seal the value with Txn.LinkKey, which only this agent has, instead of the pact's key
	Base    crdt.Base
	Above   crdt.Stamp // the stamp must be greater than this
	When    plan.EditTime
	Ahead   time.Duration // how far the system's clock is ahead of the agent's
	System  string        // "" if the op concerns no system
	Code    string        // for the journal; "" for a user's edit
}

// clampReportThreshold is how far in the future an edit must be dated to be reported as clamped.
// Less is ordinary clock skew.
const clampReportThreshold = 5 * time.Second

// EmitOp assigns a stamp and a sequence number and appends the op to the outbox. If the op cannot
// be stamped or sealed, Emit opens a hold and returns false. It also does the latter for an erased record.
func EmitOp(t *txn.Txn, spec OpSpec) (v shadow.Version, ok bool, err error) {
	if void, err := txn.IsVoid(t, spec.Key); err != nil || void {
		return v, false, err
	}
	op := plan.Op{Key: spec.Key, Value: spec.Value, Base: spec.Base, Above: spec.Above, When: spec.When, Ahead: spec.Ahead, Code: spec.Code}
	agent := t.Agent()
	if problem := cmp.Or(op.SetStamp(&agent, t.Config.Pacts[spec.Key.Pact]), checkSeal(t, spec.Key, spec.Value, spec.Private)); problem != nil {
		return v, false, waits.OpenHold(t, model.Hold{
			System: spec.System, Record: spec.Key.Record, Field: spec.Key.Field, Code: problem.Code, Message: problem.Message, Outgoing: true,
		})
	}
	id, err := publish(t, spec.System, &op, spec.Private)
	if err != nil {
		return v, false, err
	}
	return shadow.Version{ID: id, Stamp: op.Stamp, Origin: spec.Base.Origin}, true, nil
}

// NextSeq returns the sequence number that the agent's next op in a pact will get.
func NextSeq(t *txn.Txn, name crdt.Pact) (crdt.Seq, error) {
	o, err := t.Outbox(name)
	if err != nil {
		return 0, err
	}
	return o.NextSeq(t.Author()), nil
}

// EmitPlanned is Emit for an op that a plan has checked, stamped and numbered.
func EmitPlanned(t *txn.Txn, system string, op *plan.Op) error {
	id, err := publish(t, system, op, false)
	if err != nil {
		return err
	}
	if id != op.ID { // the plan's shadow would name another op
		return fmt.Errorf("agent core: the op planned as %s became %s", op.ID, id)
	}
	return nil
}

// publish appends a stamped op to the outbox, and adds its journal line.
func publish(t *txn.Txn, system string, stamped *plan.Op, private bool) (crdt.OpID, error) {
	key, when := stamped.Key, &stamped.When
	// Evidence records the source of the edit time (Class), such as the history, and its precision.
	op := crdt.Op{
		Key: key, Stamp: stamped.Stamp, Author: t.Author(), Base: stamped.Base,
		PactVersion: t.Config.Pacts[key.Pact].Version,
		Evidence:    crdt.Evidence{Class: when.Class, UncertaintyMillis: uint32(min(max(when.Uncertainty.Milliseconds(), 0), 1<<32-1))},
	}
	if b := t.Config.Systems[system].Binding; b != nil {
		op.Binding = b.Revision()
	}
	if err := AppendOp(t, &op, stamped.Value, private); err != nil {
		return crdt.OpID{}, err
	}
	t.RequestPublish(key.Pact, false) // no rewind: ops that were already sent are not sent again
	if model.IsBookkeeping(&op) {
		return op.ID(), nil // these get no journal line and appear in no preview
	}
	if err := t.CollectForPreview(&op); err != nil {
		return crdt.OpID{}, err
	}
	code, note := stamped.Code, ""
	if stamped.InFuture > clampReportThreshold {
		code = cmp.Or(code, "stamp.clamped")
		note = fmt.Sprintf("the system dates the edit %s in the future; it counts as made now", stamped.InFuture.Round(time.Second))
		t.AddEffect(effect.Notice{Kind: effect.NoticeClamped, System: system, Pact: key.Pact, Record: key.Record, Field: key.Field})
	}
	t.AddJournalLine(key.Pact, key.Record, journal.Line{
		Kind: journal.Edited, System: system, Field: key.Field, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp,
		Evidence: op.Evidence, Binding: op.Binding, By: when.By, Code: code, Note: note,
	})
	return op.ID(), nil
}

// CheckSeal returns the code and message of a hold if v cannot be sealed for a register. See
// Spec.Private.
func CheckSeal(t *txn.Txn, key crdt.Key, v value.Value, private bool) (code, message string) {
	if problem := checkSeal(t, key, v, private); problem != nil {
		return problem.Code, problem.Message
	}
	return "", ""
}

func checkSeal(t *txn.Txn, key crdt.Key, v value.Value, private bool) *model.Problem {
	if problem := plan.CheckSize(v); problem != nil || private {
		return problem
	}
	return CheckKey(t, key)
}

// CheckKey returns a Problem if the agent lacks the pact's current encryption key for a register.
func CheckKey(t *txn.Txn, key crdt.Key) *model.Problem {
	switch err := t.Config.Keyring.CheckSeal(key); {
	case err == nil:
		return nil
	case errors.Is(err, keyring.ErrNotReader):
		return &model.Problem{Code: pact.ReasonWriter, Message: "the pact does not let this site write the field"}
	}
	return &model.Problem{Code: txn.CodeKeyMissing, Message: "the edit is not sent, because this agent has no current encryption key"}
}

// AppendOp sets op.Seq, and appends op to the outbox with v as its sealed value. v must have passed CheckSeal.
func AppendOp(t *txn.Txn, op *crdt.Op, v value.Value, private bool) error {
	end, err := sharingEndOf(t, op.Key, v)
	if err != nil {
		return err
	}
	return t.AppendOp(op, func(op *crdt.Op) (err error) {
		switch {
		case private:
			op.Value, err = t.LinkKey().Seal(op, v)
		case end != nil:
			op.Value, err = t.Config.Keyring.SealAsOf(op, v, end.PactVersion)
		default:
			op.Value, err = t.Config.Keyring.Seal(op, v)
		}
		if id, _ := seal.KeyID(op.Value); len(id) > 0 && !private {
			op.Opened = &crdt.Opened{Value: v.Append(nil), EnvelopeBytes: len(op.Value)}
		}
		return err
	})
}

// sharingEndOf returns [txn.SharingEnd] for the record that the value v of a register belongs to, if the pact
// has later members. Users still edit the copies of such a record, and those members must not read that.
func sharingEndOf(t *txn.Txn, key crdt.Key, v value.Value) (*crdt.Op, error) {
	if own, last := t.Config.Keyring.Joins(key.Pact); last <= own || key.Field.Reserved() {
		return nil, nil
	}
	if p := t.Config.View(key.Pact, key.Type); p != nil && p.Record != key.Type {
		parent, _ := v.Get("parent")
		key.Type = p.Record
		copy(key.Record[:], parent.AsBytes())
	}
	return txn.SharingEnd(t, key, "")
}
