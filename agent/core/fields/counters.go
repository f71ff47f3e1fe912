package fields

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// loadCounter returns the baseline and the shares of the counter that key names.
func loadCounter(t *txn.Txn, p *pact.Pact, key crdt.Key) (parts []*plan.Register, err error) {
	all, err := t.PartRegisters(key)
	if err != nil {
		return nil, err
	}
	for i := range all {
		if strings.HasPrefix(string(all[i].Op.Key.Field), string(key.Field)+"/") {
			parts = append(parts, txn.OpenRegister(t, p, &all[i]))
		}
	}
	return parts, nil
}

// CounterTotal returns the value of a counter. ok is false if it is unknown.
func CounterTotal(tx store.Tx, cfg *model.Config, p *pact.Pact, id crdt.RecordID, f crdt.Field) (n int64, ok bool, err error) {
	parts, err := loadCounter(txn.New(tx, cfg, 0), p, record.Key(p, id, f))
	if err != nil {
		return 0, false, err
	}
	c, problem := plan.SumCounter(parts)
	return c.Sum, problem == nil && !c.Newest.IsZero(), nil
}

// ConvertToDeltas replaces the counters in an update with deltas where the system accepts those. It
// reports whether an absolute number remains that only the revision check protects.
func ConvertToDeltas(rc *record.Context, w *connectors.Write) (replaces bool) {
	for _, f := range rc.Sys.Binding.Fields() {
		if !model.IsCounter(rc.Pact, f) {
			continue
		}
		local := rc.Sys.Binding.Locals(f)[0]
		total, written := w.Fields[local]
		observed := rc.Rec.Fields[local]
		switch {
		case !written:
		case slices.Contains(rc.Sys.Capabilities.Deltas, local):
			if w.Deltas == nil {
				w.Deltas = map[string]connectors.Delta{}
			}
			w.Deltas[local] = connectors.Delta{By: total.AsInt() - observed.AsInt()}
			delete(w.Fields, local)
		default:
			replaces = replaces || !plan.Covers(&rc.Sys.Capabilities, []string{local})
		}
	}
	return replaces
}

// SeparateDeltas keeps the counters that a system takes as idempotent deltas out of an update of
// other fields, because only an update without other content can be repeated. The counters follow
// in the next one. It reports whether in consists of such counters.
func SeparateDeltas(rc *record.Context, in *plan.Intent) bool {
	caps := &rc.Sys.Capabilities
	if !caps.IdempotentDeltas {
		return false
	}
	others := in.Fields.Clone()
	others.DeleteFunc(func(f crdt.Field, _ plan.FieldWrite) bool {
		return model.IsCounter(rc.Pact, f) && slices.Contains(caps.Deltas, rc.Sys.Binding.Locals(f)[0])
	})
	if others.Len() > 0 {
		in.Fields = others
	}
	return others.Len() == 0
}

// MoveToOwnShare converts a refused op on the share of an earlier incarnation to an op that adds
// the same delta to the current share. It returns that op without a value, and its new sum. ok is
// false if a share cannot be opened.
func MoveToOwnShare(t *txn.Txn, old crdt.Op, counter crdt.Field, stamp crdt.Stamp) (op crdt.Op, sum value.Value, ok bool, err error) {
	current, err := t.DesiredRegister(old.Key)
	if err != nil {
		return op, sum, false, err
	}
	op = old
	op.Key.Field, op.Value = crdt.ShareField(counter, t.Author()), nil
	ownShare, err := t.DesiredRegister(op.Key)
	if err != nil {
		return op, sum, false, err
	}
	var amounts [3]int64
	for i, share := range []*crdt.Op{&ownShare.Op, &old, &current.Op} {
		v, unreadable := t.Open(share)
		if unreadable != nil && !share.ID().IsZero() {
			return op, sum, false, nil
		}
		amounts[i] = v.AsInt()
	}
	version, err := t.ShadowVersionOf(&ownShare)
	op.Base, op.Stamp = version.Base(), max(stamp, ownShare.Op.Stamp+1)
	return op, value.Int(amounts[0] + amounts[1] - amounts[2]), true, err
}

// ResetCounter drops a counter from the shadows of all systems, which forces an initial
// sync.
func ResetCounter(t *txn.Txn, key crdt.Key, f crdt.Field) error {
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		sh.Fields.Delete(f)
		t.MarkShadowDirty(system, sh)
		if err := waits.EnqueueNow(t, system, model.KeyItem(sh.Key)); err != nil {
			return err
		}
	}
	return nil
}

// DropCountersFromCreates removes the counters from open creates. A stale store does not know which
// deltas were emitted for them since.
func DropCountersFromCreates(t *txn.Txn, name crdt.Pact) error {
	for _, system := range t.SystemsOf(name) {
		open, err := intents.List(t.Tx, system)
		if err != nil || t.PactOf(system) == nil {
			return err
		}
		for _, in := range open {
			for f := range in.Fields.All() {
				if in.Kind == connectors.WriteCreate && model.IsCounter(t.PactOf(system), f) {
					in.Fields.Delete(f)
				}
			}
			if err := intents.Save(t, system, in); err != nil {
				return err
			}
		}
	}
	return nil
}
