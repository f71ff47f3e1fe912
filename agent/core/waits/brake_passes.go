package waits

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Pass exempts a change that an operator released: it is neither counted nor stopped.
type Pass struct {
	Kind    model.BrakeKind
	Version crdt.OpID // the hold's Version
}

var passes = table.Convert(table.BrakePasses,
	func(p Pass) *agentv1.BrakePass {
		return &agentv1.BrakePass{Kind: string(p.Kind), Version: table.EncodeOpID(p.Version)}
	},
	func(d *table.Decoder, m *agentv1.BrakePass) Pass {
		return Pass{Kind: model.BrakeKind(m.Kind), Version: d.OpID(m.Version)}
	})

func passRow(system string, record crdt.RecordID, field crdt.Field) table.Row[Pass] {
	return passes.At(system, table.ID(record), string(field))
}

// HasNoPasses reports whether the store is known to have no passes.
func HasNoPasses(tx store.Tx) bool { return passes.IsKnownEmpty(tx) }

// PassOf returns the pass of a field, or of the whole record if field is "".
func PassOf(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) (Pass, bool, error) {
	return passRow(system, record, field).Get(t.Tx)
}

// GrantPass exempts the change that h describes from a brake. The pass for an incoming version
// stays until that version is written, because the write may fail.
func GrantPass(t *txn.Txn, kind model.BrakeKind, h *Hold) error {
	return passRow(h.System, h.Record, h.Field).Put(t.Tx, Pass{Kind: kind, Version: h.Version})
}

// UsePass reports whether there is a pass for the change that h describes. It consumes the
// pass of an outgoing change.
func UsePass(t *txn.Txn, kind model.BrakeKind, h *Hold) (bool, error) {
	row := passRow(h.System, h.Record, h.Field)
	if p, err := row.Load(t.Tx); err != nil || p != (Pass{Kind: kind, Version: h.Version}) {
		return false, err
	}
	if !h.Outgoing {
		return true, nil
	}
	return true, row.Delete(t.Tx)
}

// DropPass deletes the pass of a change that has been applied.
func DropPass(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) error {
	_, err := passRow(system, record, field).Remove(t.Tx)
	return err
}

// PassKindLink is the kind of the pass for a record or entry that an operator confirmed as new, by
// releasing a hold that suspected it of being shared already. No brake has this kind.
const PassKindLink model.BrakeKind = "link"

// HoldUnrecognized opens h, a hold on a record or entry that may be a late write, if suspect
// is set or the hold is open already. It reports false once an operator has released the hold.
func HoldUnrecognized(t *txn.Txn, h Hold, suspect bool) (held bool, err error) {
	h.Code, h.Outgoing = CodeUnrecognized, true
	old, _, err := LoadHold(t, h.System, h.Record, h.Field)
	if err != nil {
		return false, err
	}
	if !suspect && old.Code != CodeUnrecognized {
		return false, nil
	}
	if released, err := UsePass(t, PassKindLink, &h); err != nil || released {
		return false, err
	}
	return true, OpenHold(t, h)
}
