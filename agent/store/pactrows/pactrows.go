// Package pactrows records which pact the rows of an agent's store belong to, and erases them.
//
// Rows are keyed by the name of a pact or a system. Both names can be used again after a pact has
// ended, so the store also keeps the ID of each pact and the pact of each system.
//
// Within agent, it may import store, localfeed, journal, shadow, table and wait.
package pactrows

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// batchRows limits the rows that one transaction of [Erase] visits.
const batchRows = 1000

// Claim records that the rows under a pact's name belong to the pact with the given ID. If they
// belong to another pact, it erases them first and reports that.
func Claim(db store.Store, name crdt.Pact, id [32]byte) (erased bool, err error) {
	row := table.PactOrigins.At(string(name))
	var origin *agentv1.PactOrigin
	var known bool
	err = db.View(func(tx store.Tx) (err error) {
		origin, known, err = row.Get(tx)
		return err
	})
	if err != nil {
		return false, err
	}
	if known && bytes.Equal(origin.Id, id[:]) {
		return false, nil
	}
	if known {
		if err := Erase(db, name); err != nil {
			return false, err
		}
	}
	return known, db.Update(func(tx store.Tx) error { return row.Put(tx, &agentv1.PactOrigin{Id: id[:]}) })
}

// PactOf returns the pact to which the rows of a system belong, or "" if it has never run.
func PactOf(tx store.Tx, system string) (crdt.Pact, error) {
	bound, err := table.BoundSystems.At(system).Load(tx)
	return crdt.Pact(bound.GetPact()), err
}

// SystemsOf returns the systems that have ever run with a pact.
func SystemsOf(tx store.Tx, name crdt.Pact) (systems []string, err error) {
	err = table.BoundSystems.Range().Scan(tx, func(key table.Key, bound *agentv1.BoundSystem) error {
		if bound.Pact == string(name) {
			systems = append(systems, key.Text(0))
		}
		return nil
	})
	return systems, err
}

// IsBehind reports whether the feed of a system's pact may have been read without the system.
func IsBehind(tx store.Tx, system string) (bool, error) {
	bound, known, err := table.BoundSystems.At(system).Get(tx)
	return !known || bound.GetBehind(), err
}

// MarkBehind marks the known systems for which stopped returns true.
func MarkBehind(tx store.Tx, stopped func(system string) bool) error {
	return table.BoundSystems.Range().Scan(tx, func(key table.Key, bound *agentv1.BoundSystem) error {
		if bound.Behind || !stopped(key.Text(0)) {
			return nil
		}
		bound.Behind = true
		return table.BoundSystems.At(key.Text(0)).Put(tx, bound)
	})
}

// MarkCurrent records that a system belongs to the pact of source, and is not behind its feed. [Retire] keeps its links under the lineage
// of source. If the other sides have left the pact, the system keeps the lineage that it had with them.
func MarkCurrent(tx store.Tx, system string, source shadow.Source) error {
	row := table.BoundSystems.At(system)
	old, err := row.Load(tx)
	if err != nil {
		return err
	}
	if last := shadow.Lineage(old.GetLineage()); source.Lineage.IsAlone() && last.Alone() == source.Lineage && old.GetSource().GetPactId() == source.PactID {
		source.Lineage = last
	}
	return row.Put(tx, &agentv1.BoundSystem{Pact: string(source.Pact), Lineage: string(source.Lineage), Source: shadow.EncodeSource(&source)})
}

// SourceOf returns the source that [MarkCurrent] has stored for a system. It is zero after [Retire].
func SourceOf(tx store.Tx, system string) (shadow.Source, error) {
	bound, err := table.BoundSystems.At(system).Load(tx)
	return shadow.DecodeSource(bound.GetSource()), err
}

// Erase deletes the rows of a pact and of its systems. No running agent may have the pact. Erase
// uses many transactions; if it is interrupted, the next Erase or [Claim] finishes it.
func Erase(db store.Store, name crdt.Pact) error {
	origin := table.PactOrigins.At(string(name))
	var systems []string
	err := db.Update(func(tx store.Tx) (err error) {
		if err := origin.Put(tx, &agentv1.PactOrigin{}); err != nil {
			return err
		}
		systems, err = SystemsOf(tx, name)
		return err
	})
	if err != nil {
		return err
	}
	// The rows that show what is left to erase are deleted last.
	prefixes, last := table.PactPrefixes(string(name)), []table.Key{origin.Key()}
	for _, system := range systems {
		prefixes, last = append(prefixes, table.SystemPrefixes(system)...), append(last, table.BoundSystems.At(system).Key())
	}
	for _, prefix := range prefixes {
		if slices.ContainsFunc(last, func(key table.Key) bool { return bytes.Equal(key, prefix) }) {
			continue
		}
		if err := deleteRows(db, prefix, func(store.Tx, table.Key) (bool, error) { return true, nil }); err != nil {
			return err
		}
	}
	for _, filter := range table.PactFilters(string(name)) {
		if err := deleteRows(db, filter.Prefix, filter.Match); err != nil {
			return err
		}
	}
	return db.Update(func(tx store.Tx) error {
		for _, key := range last {
			if err := tx.Delete(key); err != nil {
				return err
			}
		}
		return nil
	})
}

// EraseRecords deletes the rows that [table.RecordFilters] and [wait.RecordFilters] select, in many transactions. It reads the
// keys of all rows of those tables.
func EraseRecords(db store.Store, name crdt.Pact, ids map[crdt.RecordID]bool, keys map[string]map[string]bool) error {
	for _, filter := range slices.Concat(table.RecordFilters(string(name), ids, keys), wait.RecordFilters(name, lists.SortedKeys(keys), ids)) {
		if err := deleteRows(db, filter.Prefix, filter.Match); err != nil {
			return err
		}
	}
	return nil
}

// deleteRows deletes the matching rows with a prefix, in batches.
func deleteRows(db store.Store, prefix table.Key, match func(store.Tx, table.Key) (bool, error)) error {
	return visitRows(db, prefix, func(tx store.Tx, key table.Key) error {
		if matches, err := match(tx, key); err != nil || !matches {
			return err
		}
		return tx.Delete(key)
	})
}

// visitRows calls visit for the rows with a prefix, in one transaction for each batch.
func visitRows(db store.Store, prefix table.Key, visit func(store.Tx, table.Key) error) error {
	for next := prefix; next != nil; {
		from, visited := next, 0
		next = nil
		err := db.Update(func(tx store.Tx) error {
			return tx.Scan(prefix, from, func(key, _ []byte) error {
				if visited++; visited > batchRows {
					next = key
					return store.ErrStop
				}
				return visit(tx, key)
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}
