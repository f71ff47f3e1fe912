package links

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// When a user merges one local record into another, the survivor, the pact keeps both records. The
// survivor's collections then contain the entries of both: entries that the merge carried over are
// not exported again, and new entries of the merged record are written to the survivor. This
// differs from a event.MergeCommand, which merges two shared records.

const (
	tableSurvivor = '>' // system, merged record -> survivor
	tableMergedIn = '<' // system, survivor, merged record -> nothing
)

const survivorVersion = 1

// recordMerge notes that a record was merged into the one with the local key into. It
// returns the survivor, or zero if that is not synced.
func recordMerge(t *txn.Txn, system string, merged *shadow.Record, into connectors.Key) (crdt.RecordID, error) {
	var none crdt.RecordID
	if err := forgetMerge(t, system, merged.ID); err != nil {
		return none, err
	}
	id, _, err := t.RecordByKey(system, into)
	if err != nil {
		return none, err
	}
	survivor, err := t.LoadShadow(system, id)
	if err != nil {
		return none, err
	}
	h, _, err := holds.Load(t, system, id, "")
	if err != nil {
		return none, err
	}
	if !isSynced(survivor) || id == merged.ID || h.Code == holds.CodeNotFound || h.Code == holds.CodeDenied {
		return none, nil
	}
	in, err := intents.Load(t, system, merged.ID)
	if err != nil {
		return none, err
	}
	// No read can confirm this write. If it added an entry, children.matchOwnEntry finds that in the
	// survivor.
	if in != nil && !in.AwaitsDriver() {
		if err := intents.Delete(t, system, in); err != nil {
			return none, err
		}
	}
	if err := putMerge(t, system, merged.ID, id); err != nil {
		return none, err
	}
	return id, queue.EnqueueNow(t, system, queue.KeyItem(into))
}

// putMerge stores the survivor of a merged record.
func putMerge(t *txn.Txn, system string, merged, survivor crdt.RecordID) error {
	if err := forgetMerge(t, system, merged); err != nil {
		return err
	}
	w := pack.NewWriter(survivorVersion)
	w.Record(survivor)
	return errors.Join(
		t.Tx.Set(pack.Key(tableSurvivor, system, string(merged[:])), w.Bytes()),
		t.Tx.Set(pack.Key(tableMergedIn, system, string(survivor[:]), string(merged[:])), []byte{survivorVersion}))
}

// restoreMerge gives a rebuilt store the merge that its own absence register reports. It
// must be known before the survivor is read, or the copies there would count as new.
func restoreMerge(t *txn.Txn, system string, r *crdt.Register) error {
	a, _ := decodeAbsence(r)
	if r.Op.Author == t.Author() || a.survivor.IsZero() || a.survivor == r.Op.Key.Record {
		return nil
	}
	return putMerge(t, system, r.Op.Key.Record, a.survivor)
}

// forgetMerge removes the note that a record was merged, if there is one.
func forgetMerge(t *txn.Txn, system string, id crdt.RecordID) error {
	survivor, err := SurvivorOf(t, system, id)
	if err != nil {
		return err
	}
	if survivor == id {
		return nil
	}
	return errors.Join(
		t.Tx.Delete(pack.Key(tableSurvivor, system, string(id[:]))),
		t.Tx.Delete(pack.Key(tableMergedIn, system, string(survivor[:]), string(id[:]))))
}

// SurvivorOf returns the record that id was merged into, or id itself.
func SurvivorOf(t *txn.Txn, system string, id crdt.RecordID) (crdt.RecordID, error) {
	b, ok, err := t.Tx.Get(pack.Key(tableSurvivor, system, string(id[:])))
	if err != nil {
		return id, err
	}
	if !ok {
		return id, nil
	}
	r := pack.NewReader(b, survivorVersion)
	survivor := r.Record()
	return survivor, r.Close("survivor")
}

// CurrentKey returns the local key under which a record's entries are found now.
func CurrentKey(t *txn.Txn, system string, sh *shadow.Record) (connectors.Key, error) {
	id, err := SurvivorOf(t, system, sh.ID)
	if err != nil {
		return "", err
	}
	survivor, err := t.LoadShadow(system, id)
	if !isSynced(survivor) {
		return sh.Key, err
	}
	return survivor.Key, err
}

// MergedInto returns the records that were merged into a survivor.
func MergedInto(t *txn.Txn, system string, survivor crdt.RecordID) (ids []crdt.RecordID, err error) {
	err = t.Tx.Scan(pack.Key(tableMergedIn, system, string(survivor[:])), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		if len(parts[2]) != len(survivor) {
			return fmt.Errorf("merged record: %w", pack.ErrCorrupt)
		}
		ids = append(ids, crdt.RecordID([]byte(parts[2])))
		return nil
	})
	return ids, err
}

// rereadMergedInto queues a read of the records that were merged into one that stopped
// syncing. The reads find their new survivor, or that there is none.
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
		if err := errors.Join(forgetMerge(t, system, id), queue.EnqueueNow(t, system, queue.KeyItem(sh.Key))); err != nil {
			return err
		}
	}
	return nil
}

// StopSyncing ends the absence holds and the merges of a record that is deleted, unlinked or out of
// scope.
func StopSyncing(t *txn.Txn, system string, id crdt.RecordID) error {
	return errors.Join(closeAbsenceHolds(t, system, id), forgetMerge(t, system, id), rereadMergedInto(t, system, id))
}

// DiscoverMerge queues a read of a record whose entries appear in another, unless the
// merge is known. A system need not list a merged record as changed.
func DiscoverMerge(t *txn.Txn, system string, sh *shadow.Record) error {
	survivor, err := SurvivorOf(t, system, sh.ID)
	if err != nil {
		return err
	}
	if survivor != sh.ID || !isSynced(sh) {
		return nil
	}
	return errors.Join(queue.WakeMissing(t, system, sh.Key), queue.EnqueueNow(t, system, queue.KeyItem(sh.Key)))
}
