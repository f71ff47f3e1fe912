package fields

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A counter, such as a stock level, has one register for each author, which is called the author's share. A share is the sum of
// the deltas that its author has added, and the counter's value is the sum of all shares. Every incarnation of an agent is a
// new author.

// CounterTotal returns the value of a counter. ok is false if the counter was never written, or if its sum cannot be computed.
func CounterTotal(tx store.Tx, cfg *model.Config, p *pact.Pact, id crdt.RecordID, f crdt.Field) (n int64, ok bool, err error) {
	t := txn.New(tx, cfg, 0)
	all, err := t.Registers(plan.RegisterKey(p, id, f))
	if err != nil {
		return 0, false, err
	}
	c, problem := plan.SumCounter(all.Counter(txn.Keys(t), p, f))
	return c.Sum, problem == nil && !c.Newest.IsZero(), nil
}

// MoveToOwnShare converts the op old, which the hub has refused and which belongs to the share of an earlier incarnation, to an
// op that adds the same delta to the share of the current incarnation. For example, if old would have raised its share from 10
// to 13, the new op raises the current share by 3.
//
// The returned op has no value yet, and sum is the value to seal into it. ok is false if a share cannot be decrypted.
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
	// The amounts are the current incarnation's share, the value of the refused op, and the present value of the earlier share.
	// The difference of the last two is the delta. An unwritten share counts as 0.
	var amounts [3]int64
	for i, share := range []*crdt.Op{&ownShare.Op, &old, &current.Op} {
		v, unreadable := t.Open(share)
		if unreadable != nil && !share.ID().IsZero() {
			return op, sum, false, nil
		}
		amounts[i] = v.AsInt()
	}
	version, err := t.ShadowVersionOf(&ownShare)
	// The new op must replace the share's present version, so its stamp must be greater.
	op.Base, op.Stamp = version.Base(), max(stamp, ownShare.Op.Stamp+1)
	return op, value.Int(amounts[0] + amounts[1] - amounts[2]), true, err
}

// ResetCounter drops the counter f from the shadows of key's record in all systems, which forces an initial sync of the
// counter.
func ResetCounter(t *txn.Txn, key crdt.Key, f crdt.Field) error {
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		sh.Fields.Delete(f)
		t.MarkShadowDirty(system, sh)
		if err := waits.EnqueueKey(t, system, sh.Key); err != nil {
			return err
		}
	}
	return nil
}

// DropCountersFromCreates removes the counters from the open creates of a pact. It is meant for a stale store, which does not
// know which deltas were emitted for those counters after its backup.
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
