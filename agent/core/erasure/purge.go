package erasure

import (
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file has the last step of an erasure, the purge, which removes all that the agent's store still has of erased records. A
// copy is a local record that was linked to an erased record. It is open until it is deleted or an operator keeps it.
//
// The task of a copy is the hold that asks an operator to delete or keep the copy. A copy's holds and intent are stored under
// the hash of its local key, in place of a record ID.

// purgeBatch limits the records or holds that one transaction of a purge changes.
const purgeBatch = 64

// IsPurgeDue reports whether Purge has work.
func IsPurgeDue(tx store.Tx) (bool, error) {
	due, err := listDue(tx, 1)
	if err != nil {
		return false, err
	}
	hasAddress, err := addressPurge.Exists(tx)
	return len(due) > 0 || hasAddress, err
}

// Purge deletes the remaining rows of all erased records that are ready for the purge. It then calls rewrite, which must remove
// the records' files and the bytes of deleted rows. The next run of the agent reports the purge to the other sites.
//
// No step may run during Purge. After an error or a crash, the next Purge repeats the work.
func Purge(db store.Store, cfg *model.Config, nowMillis int64, rewrite func(erased []crdt.Key) error) error {
	var due []*erasure
	scopes := map[crdt.Pact]*scope{}
	err := db.View(func(tx store.Tx) error {
		t := txn.New(tx, cfg, nowMillis)
		if _, err := t.LoadIdentity(); err != nil {
			return err
		}
		keys, err := listDue(tx, math.MaxInt)
		if err != nil {
			return err
		}
		for _, key := range keys {
			e, err := load(tx, key)
			if err != nil {
				return err
			}
			if due = append(due, e); scopes[e.key.Pact] == nil {
				if scopes[e.key.Pact], err = newScope(t, e.key.Pact); err != nil {
					return err
				}
			}
			if err := scopes[e.key.Pact].add(t, e); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	hasAddress, err := store.Read(db, addressPurge.Exists)
	if err != nil {
		return err
	}
	if hasAddress {
		if err := pruneLogs(db); err != nil {
			return err
		}
	} else if len(due) == 0 {
		return nil
	}
	for _, name := range lists.SortedKeys(scopes) {
		if err := scopes[name].deleteRows(db, name); err != nil {
			return err
		}
	}
	if err := updateEach(db, due, forgetClosedKeys); err != nil {
		return err
	}
	if err := rewrite(lists.Map(due, func(e *erasure) crdt.Key { return e.key })); err != nil {
		return err
	}
	if err := db.Update(addressPurge.Delete); err != nil {
		return err
	}
	return updateEach(db, due, func(tx store.Tx, e *erasure) error {
		if err := e.purgeRow().Delete(tx); err != nil {
			return err
		}
		e.Purged = true
		return e.saveChange(txn.New(tx, cfg, nowMillis))
	})
}

// forgetClosedKeys removes the local keys and numbers of the copies that are no longer open, and saves e. A key may be personal
// data, such as an e-mail address, and its hash is enough to recognize the copy.
func forgetClosedKeys(tx store.Tx, e *erasure) error {
	for _, c := range e.Copies {
		if !stateOf(c).IsOpen() {
			c.Key, c.Number = "", ""
		}
	}
	return e.save(tx, e.DueMillis)
}

// updateEach calls update for each item, with up to purgeBatch items in a transaction. It halves the batch if a transaction is
// too big.
func updateEach[T any](db store.Store, items []T, update func(store.Tx, T) error) error {
	for size := purgeBatch; len(items) > 0; {
		batch := items[:min(size, len(items))]
		err := db.Update(func(tx store.Tx) (err error) {
			for i := 0; err == nil && i < len(batch); i++ {
				err = update(tx, batch[i])
			}
			return err
		})
		switch {
		case err == nil:
			items = items[len(batch):]
		case errors.Is(err, store.ErrTooBig) && size > 1:
			size /= 2
		default:
			return err
		}
	}
	return nil
}

// scope selects the rows of one pact that a purge deletes. It has nothing to do with the scope of a binding.
type scope struct {
	// records has the erased records, their entries, and the key hashes of their closed copies.
	//
	// entries has all erased entries. An erased entry of a record that is not erased keeps its entry link, which pairs it with
	// its local entry, because the local entry would otherwise be shared again.
	records, entries map[crdt.RecordID]bool
	// keys has, for each system, the local keys of the copies and the correlation keys of the erased records.
	keys map[string]map[string]bool
	// tasks is true for the record ID of the hold of each open copy. The purge leaves those holds open.
	tasks map[crdt.RecordID]bool
}

// newScope returns an empty scope for the current and former systems of a pact.
func newScope(t *txn.Txn, name crdt.Pact) (*scope, error) {
	s := &scope{map[crdt.RecordID]bool{}, map[crdt.RecordID]bool{}, map[string]map[string]bool{}, map[crdt.RecordID]bool{}}
	systems, err := pactrows.SystemsOf(t.Tx, name)
	for _, system := range append(systems, t.SystemsOf(name)...) {
		s.keys[system] = map[string]bool{}
	}
	return s, err
}

// add adds the rows of an erased record or entry to the scope.
func (s *scope) add(t *txn.Txn, e *erasure) error {
	if isEntry(e.key) {
		s.entries[e.key.Record] = true
		return nil
	}
	for _, c := range e.Copies {
		if s.tasks[hashOf(c)] = stateOf(c).IsOpen(); !stateOf(c).IsOpen() {
			s.records[hashOf(c)] = true
		}
		// A local key that is linked again belongs to another record now, whose rows must stay.
		if _, linked, err := t.RecordByKey(c.System, connectors.Key(c.Key)); err != nil {
			return err
		} else if !linked && c.Key != "" && s.keys[c.System] != nil {
			s.keys[c.System][c.Key] = true
		}
	}
	if p := t.Config.Pacts[e.key.Pact]; p != nil {
		// Most rows of the store have no record type, and a member may reuse the ID of another type's record. If a live record
		// has the erased ID, the rows under that ID must stay.
		for _, view := range p.Views() {
			if life, err := txn.ReceivedRegister(t, plan.RegisterKey(view, e.key.Record, crdt.FieldLifecycle)); err != nil || !life.IsZero() {
				return err
			}
		}
		// The loop visits the systems in the random order of a map, which does not affect the result.
		for _, keys := range s.keys {
			keys[t.Correlation(p.ViewFor(e.key.Type), e.key.Record)] = true
		}
	}
	children, err := localfeed.Children(t.Tx, e.key.Pact, e.key.Record)
	for _, id := range append(children, e.key.Record) {
		s.records[id] = true
	}
	return err
}

// deleteRows deletes the holds, journal lines, outdated ops and other rows that the scope selects in a pact.
func (s *scope) deleteRows(db store.Store, name crdt.Pact) error {
	// A closed copy keeps its rows if a newer copy with the same local key is still open.
	maps.DeleteFunc(s.records, func(id crdt.RecordID, _ bool) bool { return s.tasks[id] })
	if err := s.closeHolds(db); err != nil {
		return err
	}
	ids := slices.AppendSeq(slices.Collect(maps.Keys(s.records)), maps.Keys(s.entries))
	slices.SortFunc(ids, model.CompareIDs)
	err := updateEach(db, slices.Compact(ids), func(tx store.Tx, id crdt.RecordID) error { return journal.Erase(tx, name, id) })
	if err != nil {
		return err
	}
	if err := db.Update(func(tx store.Tx) error { return journal.EraseFromUndos(tx, name, s.records) }); err != nil {
		return err
	}
	if err := pruneLog(db, name); err != nil {
		return err
	}
	return pactrows.EraseRecords(db, name, s.records, s.keys)
}

// pruneLog removes all ops from a pact's log that are no longer current, such as the ops of erased records. The log is where
// the store keeps the ops themselves.
func pruneLog(db store.Store, name crdt.Pact) error {
	err := db.Update(func(tx store.Tx) error {
		f, err := localfeed.GetFeed(tx, name)
		if err != nil {
			return err
		}
		// The pruning moves the ops in the log, so the position of a reseed is no longer valid.
		f.Reseed.Next = nil
		if err := localfeed.PutFeed(tx, name, f); err != nil {
			return err
		}
		return localfeed.StartPruning(tx, name)
	})
	for more := true; more && err == nil; {
		err = db.Update(func(tx store.Tx) (err error) {
			more, err = outbox.PruneLog(tx, name)
			return err
		})
	}
	return err
}

// closeHolds closes the holds of the scope's records, entries and copies, except for the tasks of open copies. It must read all
// holds, because the hold of an entry names its record only by the local key.
func (s *scope) closeHolds(db store.Store) error {
	var all []model.Hold
	err := db.View(func(tx store.Tx) error {
		return waits.EachHold(tx, "", nil, func(h model.Hold) error {
			keys := s.keys[h.System]
			// A hold with CodeKeyOutOfScope has the copy's local key, but holds another record.
			ofCopy := keys[string(h.Key)] && h.Code != model.CodeKeyOutOfScope
			isOfErased := s.records[h.Record] || s.entries[h.Record] || ofCopy
			if keys != nil && !s.tasks[h.Record] && isOfErased {
				all = append(all, h)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return updateEach(db, all, func(tx store.Tx, h model.Hold) error {
		return waits.CloseHold(txn.New(tx, &model.Config{}, 0), h.System, h.Record, h.Field)
	})
}

// listDue returns the records and entries that wait for a purge, at most n of each pact.
func listDue(tx store.Tx, n int) (keys []crdt.Key, err error) {
	names, err := localfeed.Pacts(tx)
	for i := 0; err == nil && i < len(names); i++ {
		var due []wait.Wait
		due, err = wait.OfPact(names[i], wait.Purged).First(tx, n)
		keys = append(keys, lists.Map(due, func(w wait.Wait) crdt.Key { return w.Register(names[i]) })...)
	}
	return keys, err
}
