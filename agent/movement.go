package agent

import (
	"cmp"
	"context"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/operator"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Every movement of a counter stands, whatever came after it, until a stocktake. It is
// taken back by its opposite, at most once: see core.CounterLedger.

// mayHaveMoved reports whether op is the share of a counter with an earlier version that
// could be selected.
func (s *selection) mayHaveMoved(op *crdt.Op) bool {
	_, _, share := op.Key.Field.ShareOf()
	return share && op.Stamp.Millis() >= s.from && (s.asked.Site == "" || s.asked.Site == string(op.Author.Site))
}

// movements asks the hub for the selected movements of one share. It leaves out those that
// were taken back, and those that did it unless their undo is named.
func (a *Agent) movements(ctx context.Context, sel *selection, share back) (out []back, err error) {
	var ledger *operator.CounterLedger
	if err := a.store.View(func(tx store.Tx) (err error) {
		ledger, err = operator.LoadCounterLedger(tx, a.engine.Core(), share.key)
		return err
	}); err != nil {
		return nil, err
	}
	starts, err := a.versionsOf(ctx, wire.HistoryQuery{Key: share.key.Sibling(crdt.BaselineField(sel.pact.FieldOf(share.key)))})
	if err != nil {
		return nil, err
	}
	versions, err := a.versionsOf(ctx, wire.HistoryQuery{Key: share.key})
	var before int64
	for i := range versions {
		v, b := &versions[i], share
		sum, _ := crdt.OpenPlain(v.Register.Op.Value) // mayPut refuses one that cannot be read
		b.stands, b.value, b.moved = v.Register.Op, v.Register.Op.Value, sum.AsInt()-before
		before = sum.AsInt()
		switch refused := ledger.CheckUndo(b.stands.ID()).Code; {
		case !sel.takes(&b.stands, b.by), refused == effect.RefusedAlreadyUndone, sel.ops == nil && ledger.IsReversal(b.stands.ID()):
			continue
		case i == 0 && (v.Replaced != 0 || v.Millis == 0):
			b.code, b.moved = "undo.history_expired", 0
		case len(starts) > 0 && starts[len(starts)-1].Offset > v.Offset:
			b.code = "undo.counter_baseline"
		default:
			b.code = cmp.Or(refused, a.mayPut(sel.pact, &b))
		}
		out = append(out, b)
	}
	return out, err
}
