// Package erasure carries out the erasure of records. Unlike a delete, an erasure removes a record's data from the hub and from
// every agent's store, as when a person asks to be forgotten. It has these steps:
//
//  1. [HandleCommand] or [Expire] emits a tombstone for each entry of a record, and then a tombstone for the record.
//  2. When the feed delivers a tombstone, the local feed drops the record's registers. [Receive] replaces each link and shadow
//     by a copy, which has the local key and the facts needed to decide whether the local record is deleted.
//  3. The local record is read and passes the stage Identify, which keeps it from being shared again. Identify deletes the
//     local record, or opens a task: a hold that asks an operator to deal with it.
//  4. [Advance] erases entries that arrive late, publishes the agent's report, and requests the purge.
//  5. [Purge] runs while the agent is stopped. It deletes the record's remaining rows in the store, and has the store's files
//     rewritten.
//
// A copy is open until it is deleted or an operator keeps it. It is not shared again unless it is released. An agent's report is a
// register that tells the other sites whether the agent has purged the record, and whether it has open copies.
//
// [EraseAddress] removes a person's address from the rows of the records that stay.
//
// The package owns the table Erasures.
//
// Within agent, it may import store/..., effect, event, intents, links, model, plan, record, txn
// and waits.
package erasure

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// erasure is the state of one erased record or entry during a step.
type erasure struct {
	*agentv1.Erasure
	// key names the erased record or entry, and has no field.
	key crdt.Key
	// tombstones has the record's tombstones in the local feed, oldest first. It is empty until the hub has accepted
	// a tombstone.
	tombstones []crdt.Register
}

func keyParts(key crdt.Key) []string {
	return []string{string(key.Pact), string(key.Type), table.ID(key.Record)}
}

// isEntry reports whether key belongs to an entry, such as a comment, and not to a record.
func isEntry(key crdt.Key) bool { return strings.Contains(string(key.Type), ".") }

// load returns the state of the erasure of key's record or entry.
func load(tx store.Tx, key crdt.Key) (*erasure, error) {
	row, err := table.Erasures.At(keyParts(key)...).Load(tx)
	if err != nil {
		return nil, err
	}
	all, err := localfeed.OfRecord(tx, key)
	all = slices.DeleteFunc(all, func(r crdt.Register) bool { return !r.Op.Key.Field.IsTombstone() })
	slices.SortFunc(all, func(a, b crdt.Register) int { return a.Compare(&b) })
	return &erasure{row, key.Sibling(""), all}, err
}

// first returns the oldest tombstone.
func (e *erasure) first() *crdt.Register { return &e.tombstones[0] }

// saveChange stores e and has Advance continue with it at once.
func (e *erasure) saveChange(t *txn.Txn) error {
	// A due time of 0 would mean never, so 1 is the earliest time.
	const longAgo = 1
	e.ChangedMillis = t.Now
	t.WakeAt(t.Now)
	return e.save(t.Tx, longAgo)
}

// save stores e, and makes it due at the given time, or never if that is 0.
func (e *erasure) save(tx store.Tx, dueMillis int64) error {
	dueRow := func() table.Row[*agentv1.Wait] {
		return wait.OfPact(e.key.Pact, wait.ErasureDue).At(uint64(e.DueMillis), wait.Register(e.key))
	}
	if _, err := dueRow().Remove(tx); err != nil {
		return err
	}
	if e.DueMillis = dueMillis; dueMillis != 0 {
		if err := dueRow().Put(tx, nil); err != nil {
			return err
		}
	}
	return table.Erasures.At(keyParts(e.key)...).Put(tx, e.Erasure)
}

// requirePurge records that the store has gained data of the record. It withdraws a pending request for a purge, and Advance
// requests the purge again when the record's ops have left the outbox.
func (e *erasure) requirePurge(tx store.Tx) error {
	e.Purged = false
	_, err := e.purgeRow().Remove(tx)
	return err
}

// HandleCommand emits the tombstones of a record and its entries. It refuses to erase crdt.LeaseRecord, which is no user's
// record, but has the agents' leases.
func HandleCommand(t *txn.Txn, c event.EraseCommand) error {
	if p := t.Config.Pacts[c.Record.Pact]; p == nil || !p.MayErase(t.Config.Site, c.Record.Type) || c.Record.Record == crdt.LeaseRecord() {
		t.AddEffect(effect.Refuse(effect.RefusedEraseDenied, "the sync does not let your side erase the record"))
		return nil
	}
	emitted, err := emitTombstones(t, c.Record, value.Bool(c.DeleteLocal))
	t.AddEffect(effect.CommandResult{AlreadyDone: !emitted})
	return err
}

// emitTombstones erases a record and its entries. v is the value of the record's tombstone: a boolean that says whether the
// operator wants the local records deleted too, or the text of an expiry, which is the automatic erasure of a deleted record.
// emitted is false if the record already has a tombstone.
func emitTombstones(t *txn.Txn, key crdt.Key, v value.Value) (emitted bool, err error) {
	if done, err := HasTombstone(t, key); err != nil || done {
		return false, err
	}
	// The entries go first. Otherwise every agent that receives the record's tombstone would erase them too.
	if _, err := eraseEntries(t, key); err != nil {
		return false, err
	}
	if err := setRegister(t, ownTombstone(t, key), v); err != nil {
		return false, err
	}
	return true, table.Erasures.At(keyParts(key)...).Put(t.Tx, nil)
}

// HasTombstone reports whether a record is erased, or this agent has emitted its tombstone.
func HasTombstone(t *txn.Txn, key crdt.Key) (bool, error) {
	if erased, err := txn.IsErased(t, key); err != nil || erased {
		return erased, err
	}
	own, err := txn.DesiredID(t, ownTombstone(t, key))
	return !own.IsZero(), err
}

// ownTombstone returns the key of the register for this agent's tombstone in key's record or entry.
func ownTombstone(t *txn.Txn, key crdt.Key) crdt.Key {
	return key.Sibling(crdt.TombstoneField(t.Config.Site, t.Config.Agent))
}

// maxEntriesPerStep limits the tombstones that one call of eraseEntries emits.
const maxEntriesPerStep = 2000

// eraseEntries emits tombstones for the entries of a record that the local feed still has, if this site may erase the record.
// left is true if the local feed has any such entry. The hub cannot find the entries by itself, because the ID of their parent
// is encrypted.
func eraseEntries(t *txn.Txn, parent crdt.Key) (left bool, err error) {
	children, err := localfeed.Children(t.Tx, parent.Pact, parent.Record)
	if err != nil {
		return false, err
	}
	p, found := t.Config.Pacts[parent.Pact], 0
	for _, typ := range entryTypes(p, parent.Type) {
		for _, child := range children {
			key := crdt.Key{Pact: parent.Pact, Type: typ, Record: child, Field: pact.FieldEntry}
			content, err := txn.ReceivedRegister(t, key)
			if err != nil {
				return false, err
			}
			if content.IsZero() {
				continue
			}
			if found++; found > maxEntriesPerStep || !p.MayErase(t.Config.Site, parent.Type) {
				return true, nil
			}
			if err := setRegister(t, ownTombstone(t, key), value.Bool(false)); err != nil {
				return false, err
			}
		}
	}
	return found > 0, nil
}

// entryTypes returns the types of the entries that records of a type have had in any version of p.
func entryTypes(p *pact.Pact, typ crdt.Type) (types []crdt.Type) {
	for ; p != nil; p = p.Previous {
		view, ok := p.View(typ)
		for i := 0; ok && i < len(view.Fields); i++ {
			if f := &view.Fields[i]; f.Type.IsCollection() {
				types = lists.Add(types, view.EntriesType(f.Name))
			}
		}
	}
	return types
}

// setRegister emits an op that sets a register of this agent to v. It does nothing if the register already has that value, or
// if another agent has written it, as with the link of another agent of the site.
func setRegister(t *txn.Txn, key crdt.Key, v value.Value) error {
	r, err := t.DesiredRegister(key)
	if err != nil || !r.IsZero() && !t.IsOwnAuthor(r.Op.Author) {
		return err
	}
	// A private register, such as a link register, is sealed with the key that only this agent has.
	open := t.Open
	if key.Field.IsPrivate() {
		open = t.LinkKey().Open
	}
	if old, err := open(&r.Op); err == nil && old.Equal(v) {
		return nil
	}
	t.SpendRow()
	return record.Overwrite(t, "", &r, &plan.Op{Key: key, Value: v, Private: key.Field.IsPrivate(), When: plan.EditTime{Class: crdt.EvidencePoll}})
}

// Receive must be called after the local feed has stored a new version r in an erased record. first is true if r is the
// tombstone that has erased the record.
func Receive(t *txn.Txn, r *crdt.Register, first bool) error {
	if first {
		_, err := Resume(t, r.Op.Key)
		return err
	}
	if !t.IsOwnAuthor(r.Op.Author) || isEntry(r.Op.Key) {
		return nil
	}
	e, err := load(t.Tx, r.Op.Key)
	if err != nil {
		return err
	}
	// A link register from an earlier run of this agent may name copies that the store has lost.
	if _, system, ok := r.Op.Key.Field.LinkOf(); ok && r.Op.Author != t.Author() {
		if err := e.restoreCopies(t, system); err != nil {
			return err
		}
	}
	return e.saveChange(t)
}

// Resume reports whether key's record is erased. If so, it removes what the record has gained since: a
// link from a create that was in flight, or an entry from a site that had not seen the tombstone.
func Resume(t *txn.Txn, key crdt.Key) (bool, error) {
	if erased, err := txn.IsErased(t, key); err != nil || !erased {
		return false, err
	}
	e, err := load(t.Tx, key)
	if err != nil {
		return true, err
	}
	if _, err := e.unlinkAll(t); err != nil {
		return true, err
	}
	if err := e.requirePurge(t.Tx); err != nil {
		return true, err
	}
	return true, e.saveChange(t)
}

// purgeRow returns the wait of e for the next purge.
func (e *erasure) purgeRow() table.Row[*agentv1.Wait] {
	return wait.OfPact(e.key.Pact, wait.Purged).At(0, wait.Register(e.key))
}
