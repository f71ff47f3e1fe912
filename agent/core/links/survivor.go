package links

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file handles a user's merge of one ticket into another ticket of the same system, the survivor. The pact keeps both
// shared records, and the survivor has the comments and files of both. Entries that the merge carried over are not shared
// again, and new entries of the merged record are written to the survivor.
//
// This differs from an event.MergeCommand, with which an operator merges two shared records.
//
// A system's absence register tells the other sites that the system no longer returns a record, and names the survivor if there
// is one. An absence hold tells an operator of another system about that.

// SetSurvivor stores the survivor of a merged record.
func SetSurvivor(t *txn.Txn, system string, merged, survivor crdt.RecordID) error {
	if err := ForgetMerge(t, system, merged); err != nil {
		return err
	}
	if err := table.Survivors.At(system, table.ID(merged)).Put(t.Tx, survivor); err != nil {
		return err
	}
	return table.MergedRecords.At(system, table.ID(survivor), table.ID(merged)).Put(t.Tx, nil)
}

// restoreMerge stores the survivor that the system's own absence register r names, if an earlier run of the agent has written
// r. A rebuilt store must know the merge before the survivor is read. Otherwise the entries that the merge carried over would
// count as new.
func restoreMerge(t *txn.Txn, system string, r *crdt.Register) error {
	a, _ := decodeAbsence(t, r)
	if r.Op.Author == t.Author() || a.Survivor.IsZero() || a.Survivor == r.Op.Key.Record {
		return nil
	}
	return SetSurvivor(t, system, r.Op.Key.Record, a.Survivor)
}

// ForgetMerge deletes the stored survivor of a record, if it has one.
func ForgetMerge(t *txn.Txn, system string, id crdt.RecordID) error {
	survivor, err := SurvivorOf(t, system, id)
	if err != nil {
		return err
	}
	if survivor == id {
		return nil
	}
	if err := table.Survivors.At(system, table.ID(id)).Delete(t.Tx); err != nil {
		return err
	}
	return table.MergedRecords.At(system, table.ID(survivor), table.ID(id)).Delete(t.Tx)
}

// SurvivorOf returns the record that id was merged into, or id itself.
func SurvivorOf(t *txn.Txn, system string, id crdt.RecordID) (crdt.RecordID, error) {
	survivor, ok, err := table.Survivors.At(system, table.ID(id)).Get(t.Tx)
	if !ok {
		return id, err
	}
	return survivor, nil
}

// MergedInto returns the records that were merged into a survivor.
func MergedInto(t *txn.Txn, system string, survivor crdt.RecordID) ([]crdt.RecordID, error) {
	return table.MergedRecords.Range(system, table.ID(survivor)).IDs(t.Tx)
}

// rereadMergedInto is called when a survivor stops syncing. It forgets the merges into that survivor, and queues a read of each
// merged record. The read finds the merged record's new survivor, or that it has no survivor.
func rereadMergedInto(t *txn.Txn, system string, survivor crdt.RecordID) error {
	ids, err := MergedInto(t, system, survivor)
	if err != nil {
		return err
	}
	for _, id := range ids {
		sh, err := t.LoadShadow(system, id)
		if err != nil {
			return err
		}
		if sh == nil {
			continue
		}
		if err := ForgetMerge(t, system, id); err != nil {
			return err
		}
		if err := waits.EnqueueKey(t, system, sh.Key); err != nil {
			return err
		}
	}
	return nil
}

// StopSyncing ends the absence holds and the merges of a record that is deleted, unlinked or out of
// scope.
func StopSyncing(t *txn.Txn, system string, id crdt.RecordID) error {
	held, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return err
	}
	for _, h := range held {
		if !IsAbsence(h.Field) {
			continue
		}
		if err := waits.CloseHold(t, system, id, h.Field); err != nil {
			return err
		}
	}
	if err := ForgetMerge(t, system, id); err != nil {
		return err
	}
	return rereadMergedInto(t, system, id)
}

// DiscoverMerge queues a read of the ticket sh, because its entries have appeared in another ticket. A system need not list a
// merged ticket as changed, so only a read shows the merge. It does nothing if the merge is already known, or if the ticket
// does not sync.
func DiscoverMerge(t *txn.Txn, system string, sh *shadow.Record) error {
	survivor, err := SurvivorOf(t, system, sh.ID)
	if err != nil {
		return err
	}
	if survivor != sh.ID || !isSynced(sh) {
		return nil
	}
	if err := waits.WakeMissing(t, system, sh.Key); err != nil {
		return err
	}
	return waits.EnqueueKey(t, system, sh.Key)
}

// Merges returns, for each merged record of a pact, the records that it was merged with in either direction. It covers both an
// operator's merges of shared records and users' merges in this agent's systems. If the pact has ever allowed merges, it reads
// the whole local feed.
func Merges(t *txn.Txn, p *pact.Pact) (map[crdt.Key][]crdt.RecordID, error) {
	all := map[crdt.Key][]crdt.RecordID{}
	add := func(view *pact.Pact, a, b crdt.RecordID) {
		keyA, keyB := plan.RegisterKey(view, a, ""), plan.RegisterKey(view, b, "")
		all[keyA], all[keyB] = append(all[keyA], b), append(all[keyB], a)
	}
	for _, system := range t.SystemsOf(p.Name) {
		err := table.MergedRecords.Range(system).Keys(t.Tx, func(k table.Key) error {
			add(t.PactOf(system), k.ID(1), k.ID(2))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	if !p.EverAllowedMerges() {
		return all, nil
	}
	return all, localfeed.Scan(t.Tx, p.Name, nil, func(_ []byte, r crdt.Register) error {
		key := r.Op.Key
		if key.Field != crdt.FieldMergedInto {
			return nil
		}
		target, _, err := t.MergeTargetOf(p.ViewFor(key.Type), key.Record)
		if !target.IsZero() {
			add(p.ViewFor(key.Type), key.Record, target)
		}
		return err
	})
}
