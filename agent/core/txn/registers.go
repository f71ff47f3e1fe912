package txn

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has the queries about registers that the rules need. The desired version of a register is the version that the
// systems should have. It is the newest among the version in the local feed and this agent's pending ops, which are in the
// outbox.

// Open returns the decrypted value of op; see [keyring.Keyring.Open].
func (t *Txn) Open(op *crdt.Op) (value.Value, error) { return Keys(t).Open(op) }

// LacksKey reports whether the encryption key of r has not arrived yet.
func (t *Txn) LacksKey(r *crdt.Register) bool { return Keys(t).LacksKey(&r.Op) }

// Life returns the desired lifecycle register of a record, which says whether the record is shared or deleted.
func (t *Txn) Life(p *pact.Pact, id crdt.RecordID) (crdt.Register, error) {
	return t.DesiredRegister(plan.RegisterKey(p, id, crdt.FieldLifecycle))
}

// LifeID is [Txn.Life] for the ID of the op only.
func (t *Txn) LifeID(p *pact.Pact, id crdt.RecordID) (crdt.OpID, error) {
	return DesiredID(t, plan.RegisterKey(p, id, crdt.FieldLifecycle))
}

// ReadableValue returns the value of a register. It reports false if the register is unwritten, cannot be decrypted, or violates
// the pact.
func ReadableValue(t *Txn, p *pact.Pact, r *crdt.Register) (value.Value, bool) {
	return t.ReadableValue(Keys(t), p, r)
}

// RankOf returns how the value of r ranks against a concurrent edit; see [plan.RankOf]. A value that cannot be read never
// prevails.
func RankOf(t *Txn, r *crdt.Register) plan.Rank {
	p := t.Config.Pacts[r.Op.Key.Pact]
	if p == nil {
		return plan.RankByTime
	}
	rank := plan.RankOf(p, r.Op.Key, value.Null())
	if rank == plan.RankByTime { // all values of this field rank by time, so r need not be decrypted
		return rank
	}
	if v, ok := ReadableValue(t, p.ViewFor(r.Op.Key.Type), r); ok {
		return plan.RankOf(p, r.Op.Key, v)
	}
	return rank
}

// Prevails reports whether r has a value that wins over every edit whose author had not seen it. A contact's unsubscribe from
// e-mail is such a value.
func Prevails(t *Txn, r *crdt.Register) bool { return RankOf(t, r) == plan.RankPrevails }

// PartRegisters returns the desired registers of a record's set elements, counter shares and counter baselines, sorted by name. A
// share is the sum of one author's deltas, and a baseline sets the counter to an absolute value.
func (t *Txn) PartRegisters(key crdt.Key) ([]crdt.Register, error) {
	r, err := t.Registers(key)
	return r.Parts(), err
}

// ShadowVersionOf returns the version in r, in the form that a shadow stores.
func (t *Txn) ShadowVersionOf(r *crdt.Register) (shadow.Version, error) {
	if r.IsZero() {
		return shadow.Version{}, nil
	}
	all, err := t.Registers(r.Op.Key)
	return all.VersionOf(r), err
}

// BaseCovers reports whether the author of an edit with the given base had seen the version in r.
func (t *Txn) BaseCovers(base crdt.Base, r *crdt.Register) (bool, error) {
	if r.IsZero() {
		return false, nil
	}
	if base.HasSeen(r, nil) { // the hub's lineage cannot turn a yes into a no, so it need not be loaded
		return true, nil
	}
	f, err := localfeed.GetFeed(t.Tx, r.Op.Key.Pact)
	return base.HasSeen(r, f.Lineage), err
}

// Cursor returns the position from which to subscribe to a pact's feed.
func Cursor(tx store.Tx, name crdt.Pact) (crdt.Position, error) {
	f, err := localfeed.GetFeed(tx, name)
	return f.Cursor(), err
}

// FeedCaughtUp reports whether the feed was read up to the last known head. Only then can an
// unknown record that the agent's account created be treated as new: the store may be an old
// backup, and the feed may still deliver the record's link.
func (t *Txn) FeedCaughtUp(name crdt.Pact) (bool, error) {
	f, err := localfeed.GetFeed(t.Tx, name)
	return f.Offset >= f.Head, err
}

// Desired returns the version of a register that the systems should have. That is the newest among the register's version in the
// local feed and this agent's pending ops. The result own is true if the register has pending ops. r is zero if the register is
// unwritten.
func Desired(tx store.Tx, key crdt.Key) (r crdt.Register, own bool, err error) {
	if r, err = localfeed.Register(tx, key); err != nil {
		return r, false, err
	}
	pending, err := outbox.Pending(tx, key)
	for i := range pending {
		local := crdt.NewRegister(pending[i].Op, crdt.Position{})
		r = *crdt.Join(&r, &local)
	}
	return r, len(pending) > 0, err
}

// MergeTargetOf returns the record into which the record id is merged, or zero. everMerged is true if the record was ever
// merged, even if that merge was undone.
func (t *Txn) MergeTargetOf(p *pact.Pact, id crdt.RecordID) (target crdt.RecordID, everMerged bool, err error) {
	if !p.EverAllowedMerges() {
		return target, false, nil
	}
	r, err := t.Registers(plan.RegisterKey(p, id, ""))
	target, everMerged = r.MergeTarget(Keys(t), p)
	return target, everMerged, err
}

// IsOlderThan reports whether r precedes the version with the given stamp and author. That happens
// when a restored hub has not yet received that version again.
func IsOlderThan(r *crdt.Register, stamp crdt.Stamp, author crdt.Author) bool {
	return r.Op.Stamp < stamp || r.Op.Stamp == stamp && r.Op.Author.Compare(author) < 0
}

// RegistersOf returns the registers of a record's fields, including unacknowledged local ops:
// scalars, the parts of sets and counters, and the content and lifecycle of each child entry.
func RegistersOf(tx store.Tx, p *pact.Pact, id crdt.RecordID) ([]crdt.Register, error) {
	t, record := New(tx, nil, 0), plan.RegisterKey(p, id, "")
	out, err := t.PartRegisters(record)
	if err != nil {
		return nil, err
	}
	children, err := localfeed.Children(tx, p.Name, id)
	if err != nil {
		return nil, err
	}
	var keys []crdt.Key
	for i := range p.Fields {
		f := &p.Fields[i]
		if !f.Type.IsCollection() {
			keys = append(keys, record.Sibling(f.Name))
			continue
		}
		for _, child := range children {
			at := crdt.Key{Pact: p.Name, Type: p.EntriesType(f.Name), Record: child, Field: pact.FieldEntry}
			keys = append(keys, at, at.Sibling(crdt.FieldLifecycle))
		}
	}
	for _, key := range keys {
		r, err := t.DesiredRegister(key)
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return slices.DeleteFunc(out, func(r crdt.Register) bool { return r.IsZero() }), nil
}

// SharingEnd returns the op that has ended the sharing of key's record or entry, or nil. That op is a delete, or sets a
// crdt.UnsharedField, by which the system that the record came from says that it no longer shares the record. except names a
// system of this site whose UnsharedField is ignored. See [plan.Env.SharingEnd].
func SharingEnd(t *Txn, key crdt.Key, except string) (*crdt.Op, error) {
	r, err := t.Registers(key)
	return t.SharingEnd(Keys(t), &r, except), err
}
