package fields

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores defended edits. A field's defended edit is the local edit to which the field's conflict policy applies if
// the edit loses: the newest local edit, or the op that the policy has since emitted in its place. See [plan.DefendedEdit]. For
// example, under the policy "merge", a local edit of a description loses, and the agent emits the combined text. That op is
// then the defended edit, because it may lose too.

var defendedEdits = table.Convert(table.DefendedEdits, encodeDefendedEdit, decodeDefendedEdit)

func encodeDefendedEdit(c plan.DefendedEdit) *agentv1.DefendedEdit {
	m := &agentv1.DefendedEdit{Op: table.EncodeOpID(c.Op), Merges: c.Merges, Restates: table.EncodeBase(c.Restates)}
	for _, a := range c.Ancestors {
		m.Ancestors = append(m.Ancestors, &agentv1.Ancestor{Op: table.EncodeOpID(a.ID), Origin: table.EncodePosition(a.Origin), Value: table.EncodeValue(a.Value)})
	}
	return m
}

func decodeDefendedEdit(d *table.Decoder, m *agentv1.DefendedEdit) plan.DefendedEdit {
	c := plan.DefendedEdit{Op: d.OpID(m.Op), Merges: m.Merges, Restates: d.Base(m.Restates)}
	for _, a := range m.Ancestors {
		c.Ancestors = append(c.Ancestors, plan.Ancestor{ID: d.OpID(a.Op), Origin: d.Position(a.Origin), Value: d.Value(a.Value)})
	}
	return c
}

// LoadDefended returns the defended edit of a field, or a zero DefendedEdit if the field has no defended edit.
func LoadDefended(t *txn.Txn, system string, record crdt.RecordID, f crdt.Field) (*plan.DefendedEdit, error) {
	c, err := defendedEdits.At(system, table.ID(record), string(f)).Load(t.Tx)
	return &c, err
}

// SetDefended stores the defended edit of a field, or deletes it if c is nil.
func SetDefended(t *txn.Txn, system string, record crdt.RecordID, f crdt.Field, c *plan.DefendedEdit) error {
	row := defendedEdits.At(system, table.ID(record), string(f))
	if c == nil {
		return row.Delete(t.Tx)
	}
	return row.Put(t.Tx, *c)
}

// ReplaceDefendedOp updates the defended edit of the register key after an op was reissued, which means emitted again under a
// new ID. from is the old ID, and to is the new ID. The old ID may also be among the edit's ancestors, the earlier versions
// that are kept for a merge.
func ReplaceDefendedOp(t *txn.Txn, system string, key crdt.Key, from, to crdt.OpID) error {
	c, err := LoadDefended(t, system, key.Record, key.Field)
	if err != nil || from.IsZero() {
		return err
	}
	changed := c.Op == from
	if changed {
		c.Op = to
	}
	for i := range c.Ancestors {
		if c.Ancestors[i].ID == from {
			c.Ancestors[i].ID, changed = to, true
		}
	}
	if !changed {
		return nil
	}
	return SetDefended(t, system, key.Record, key.Field, c)
}

// IsMergeOf reports whether op is the defended edit of its field in system, and is the result of merging a local edit with a
// concurrent edit.
func IsMergeOf(t *txn.Txn, system string, op *crdt.Op) (bool, error) {
	defended, err := LoadDefended(t, system, op.Key.Record, op.Key.Field)
	return defended.Op == op.ID() && defended.Merges > 0, err
}

// LoadAllDefended returns the defended edits of a record.
func LoadAllDefended(t *txn.Txn, system string, id crdt.RecordID) (all map[crdt.Field]*plan.DefendedEdit, err error) {
	if defendedEdits.IsKnownEmpty(t.Tx) {
		return nil, nil
	}
	all = map[crdt.Field]*plan.DefendedEdit{}
	return all, defendedEdits.Range(system, table.ID(id)).Scan(t.Tx, func(key table.Key, edit plan.DefendedEdit) error {
		all[crdt.Field(key.Text(2))] = &edit
		return nil
	})
}
