package table

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/prefetch"
)

// Location is the result of looking up a key. A zero id means that the record, field name or
// register did not exist at the time of the lookup. Nonzero ids stay valid.
type Location struct {
	Record RecordID
	Field  FieldID
	Row    RowID

	typ  typeID // typ and hash are intermediate results of LocateBatch
	hash uint64
}

// Locate looks up a key.
func (t *Table) Locate(key *crdt.Key) Location {
	loc := Location{Field: t.fields.id(string(key.Field))}
	if typ := t.types.id(string(key.Type)); typ != 0 {
		loc.Record = t.records.find(hashRecord(typ, key.Record), typ, key.Record)
	}
	loc.Row = t.row(loc.Record, loc.Field)
	return loc
}

// Ensure updates loc, which is zero or an earlier lookup of key, and creates the record and field
// name if they are missing. Row is 0 afterwards only if the register was never written.
func (t *Table) Ensure(key *crdt.Key, loc Location) Location {
	if loc.Row != 0 {
		return loc
	}
	if loc.Record == 0 {
		typ := t.types.intern(string(key.Type))
		h := hashRecord(typ, key.Record)
		if loc.Record = t.records.find(h, typ, key.Record); loc.Record == 0 {
			loc.Record = t.records.add(h, typ, key.Record)
		}
	}
	if loc.Field == 0 {
		loc.Field = t.fields.intern(string(key.Field))
	}
	loc.Row = t.row(loc.Record, loc.Field)
	return loc
}

// Sibling is like Ensure for a field of an existing record.
func (t *Table) Sibling(rec RecordID, field crdt.Field) Location {
	id := t.fields.intern(string(field))
	return Location{Record: rec, Field: id, Row: t.row(rec, id)}
}

// Row returns the row of a field of a record, or 0 if the register was never written.
func (t *Table) Row(rec RecordID, field crdt.Field) RowID {
	return t.row(rec, t.fields.id(string(field)))
}

func (t *Table) row(rec RecordID, field FieldID) RowID {
	if rec == 0 || field == 0 {
		return 0
	}
	return t.records.get(t.records.slab.at(rec), field)
}

// LocateBatch looks up the key of each op and stores the results in locs, which must have the same
// length. In a large table every step of a lookup (index, record, register list, row) is a cache
// miss that depends on the previous one. LocateBatch therefore performs one step for all ops, and
// prefetches the next, before it continues.
func (t *Table) LocateBatch(locs []Location, ops []crdt.Op) {
	for i := range locs {
		key, loc := &ops[i].Key, Location{}
		if i > 0 && key.Type == ops[i-1].Key.Type {
			loc.typ = locs[i-1].typ
		} else {
			loc.typ = t.types.id(string(key.Type))
		}
		if loc.typ != 0 {
			loc.hash = hashRecord(loc.typ, key.Record)
			t.records.index.prefetch(loc.hash)
		}
		loc.Field = t.fields.id(string(key.Field))
		locs[i] = loc
	}
	for i := range locs {
		if loc := &locs[i]; loc.typ != 0 {
			loc.Record = t.records.guess(loc.hash)
		}
	}
	for i := range locs {
		if loc := &locs[i]; loc.Record != 0 {
			loc.Record = t.records.verify(loc.Record, loc.hash, loc.typ, ops[i].Key.Record)
		}
	}
	for i := range locs {
		loc := &locs[i]
		if loc.Row = t.row(loc.Record, loc.Field); loc.Row != 0 {
			prefetch.Fetch(&t.rows.at(loc.Row).author) // the part that OpID and PredPending read
		}
	}
}

// PrefetchBatch is the best number of locations to pass to Prefetch. With fewer, the cache misses
// do not overlap; with more, prefetched lines are evicted before they are used.
const PrefetchBatch = 32

// Prefetch loads the memory that overwriting the registers at locs will touch.
func (t *Table) Prefetch(locs []Location) {
	for i := range locs {
		if id := locs[i].Row; id != 0 {
			r := t.rows.at(id)
			prefetch.Fetch(r)
			prefetch.Fetch(&r.author) // a row may span two cache lines
		}
	}
	for i := range locs {
		if id := locs[i].Row; id != 0 {
			prefetch.Fetch(&t.feed.pages[t.rows.at(id).page])
		}
	}
	for i := range locs {
		if id := locs[i].Row; id != 0 {
			prefetch.Fetch(t.feed.pages[t.rows.at(id).page])
		}
	}
	for i := range locs {
		if id := locs[i].Row; id != 0 {
			t.feed.pages[t.rows.at(id).page].prefetch()
		}
	}
}
