package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// OutgoingHold returns a hold that keeps the changes of the whole linked record from being sent.
func (rc *Context) OutgoingHold(code, message string) holds.Hold {
	return holds.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: code, Message: message, Outgoing: true}
}

// HoldLocalEdit opens the hold of a local edit. It also blocks incoming writes to the field.
func HoldLocalEdit(t *txn.Txn, rc *Context, f crdt.Field, code, message string, quiet bool) error {
	return HoldProblem(t, rc, f, &model.Problem{Code: code, Message: message, Keep: quiet})
}

// HoldProblem is like [HoldLocalEdit], for an edit that the binding cannot convert.
func HoldProblem(t *txn.Txn, rc *Context, f crdt.Field, p *model.Problem) error {
	if known := rc.Shadow.Fields.Has(f); !known && f.IsPart() { // without a shadow, the hold would outlive the element
		rc.Shadow.Fields.Set(f, shadow.Field{})
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
	h := rc.OutgoingHold(p.Code, p.Message)
	h.Field, h.Quiet, h.Value = f, p.Keep, p.Value
	return holds.Open(t, h)
}

// ForEachRecordHold calls fn for each hold of a record.
func ForEachRecordHold(t *txn.Txn, rc *Context, fn func(*holds.Hold) error) error {
	names := append([]crdt.Field{""}, rc.Shadow.Fields.Keys()...)
	names = append(names, rc.Sys.Binding.Fields()...)
	slices.Sort(names)
	for _, f := range slices.Compact(names) {
		h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
		if err == nil && ok {
			err = fn(&h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CloseIncomingHold closes a field's incoming hold and drops its brake pass, once the remote
// version is applied. The hold of an overwritten reference stays for the operator.
func CloseIncomingHold(t *txn.Txn, rc *Context, f crdt.Field) error {
	if err := brakes.DropPass(t, rc.System, rc.Shadow.ID, f); err != nil {
		return err
	}
	h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !ok || h.Outgoing || h.Code == holds.CodeRefOverwritten {
		return err
	}
	return holds.Close(t, rc.System, rc.Shadow.ID, f)
}
