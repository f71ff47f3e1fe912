package inbox

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// The registers of a record are usually read together, so they share a row. Any change rewrites that
// row, so its size is limited, and the registers that do not fit are spilled to rows of their own.
const (
	// RecordBytesMax limits the row of one record.
	RecordBytesMax = 12 << 10
	inlineBytesMax = 1 << 10 // of one value
)

// recordRow is the row of one record.
type recordRow struct {
	registers []crdt.Register // ordered by compareFields
	spilled   bool            // the record has rows in the table spilled
	erased    bool            // it has a tombstone
}

// compareFields orders names as the keys of a table do.
func compareFields(a, b crdt.Field) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return strings.Compare(string(a), string(b))
}

func rowOf(key *crdt.Key) table.Row[recordRow] {
	return records.At(string(key.Pact), string(key.Type), table.ID(key.Record))
}

// Record gives access to the registers of one record within one transaction. Several of the same record
// can be in use at once only if that is a [table.Buffer]. The keys passed to its methods must belong to
// the record.
type Record struct {
	tx   store.Tx
	cell *table.Cell[recordRow]
}

// OpenRecord returns key's record, which need not have registers.
func OpenRecord(tx store.Tx, key *crdt.Key) (Record, error) {
	cell, err := rowOf(key).Cell(tx)
	return Record{tx, cell}, err
}

// Prefetch calls [store.Tx.Prefetch] for records of one type.
func Prefetch(tx store.Tx, pact crdt.Pact, typ crdt.Type, ids []crdt.RecordID) {
	table.Prefetch(tx, ids, func(id crdt.RecordID) table.Row[recordRow] {
		return rowOf(&crdt.Key{Pact: pact, Type: typ, Record: id})
	})
}

// Register sets out to the newest version of a register, unless that is unwritten.
func (r Record) Register(key *crdt.Key, out *crdt.Register) error {
	found, err := r.cell.Row.find(r.tx, key)
	if found != nil {
		*out = *found
	}
	return err
}

// Version returns the ID and the stamp of a register, which are zero if it is unwritten.
func (r Record) Version(key *crdt.Key) (crdt.OpID, crdt.Stamp, error) {
	found, err := r.cell.Row.find(r.tx, key)
	if found == nil {
		return crdt.OpID{}, 0, err
	}
	return found.Op.ID(), found.Op.Stamp, nil
}

// index returns the index in r.registers at which a field is or belongs.
func (r *recordRow) index(field crdt.Field) (i int, found bool) {
	return sort.Find(len(r.registers), func(i int) int { return compareFields(field, r.registers[i].Op.Key.Field) })
}

// find returns a register of r, which must not be modified, or nil.
func (r *recordRow) find(tx store.Tx, key *crdt.Key) (*crdt.Register, error) {
	if i, found := r.index(key.Field); found {
		return &r.registers[i], nil
	}
	if !r.spilled {
		return nil, nil
	}
	row, ok, err := spilled.At(keyParts(*key)...).Get(tx)
	if !ok {
		return nil, err
	}
	return &row.registers[0], nil
}

// put adds or replaces a register. The caller must store r. A spilled register stays spilled.
func (r *recordRow) put(tx store.Tx, next *crdt.Register, existed bool) error {
	i, inline := r.index(next.Op.Key.Field)
	switch {
	case inline:
		r.registers[i] = *next
	case existed:
		return r.spill(tx, next)
	default:
		r.registers = slices.Insert(slices.Grow(r.registers, max(0, usualRegisters-len(r.registers))), i, *next)
	}
	if len(next.Op.Value) <= inlineBytesMax && r.size() <= RecordBytesMax {
		return nil
	}
	r.registers = slices.Delete(r.registers, i, i+1)
	return r.spill(tx, next)
}

// usualRegisters is the capacity with which the list of a record's registers starts.
const usualRegisters = 10

func (r *recordRow) spill(tx store.Tx, next *crdt.Register) error {
	r.spilled = true
	return spilled.At(keyParts(next.Op.Key)...).Put(tx, recordRow{registers: []crdt.Register{*next}})
}

// size estimates the bytes of the encoded row.
func (r *recordRow) size() (n int) {
	const opBytes, changeBytes, digestBytes = 40, 80, len(crdt.Digest{})
	proofs := make([]*crdt.Proof, 0, 16)
	for i := range r.registers {
		op := &r.registers[i].Op
		n += opBytes + len(op.Key.Field) + len(op.Value)
		if op.Proof == nil {
			n += changeBytes
			continue
		}
		if !slices.ContainsFunc(proofs, op.Proof.Equal) {
			proofs = append(proofs, op.Proof)
			n += changeBytes + len(op.Proof.Branch) + len(op.Proof.Ops)*digestBytes
		}
		n -= digestBytes // a change has only the digests of its absent ops
	}
	return n
}

// walk calls fn for the registers of r, which is key's record, in order and from key.Field on. fn must
// not modify them. walk returns any error of fn, including store.ErrStop.
func (r *recordRow) walk(tx store.Tx, key crdt.Key, fn func(*crdt.Register) error) (err error) {
	next, _ := r.index(key.Field)
	visitBefore := func(end int) {
		for ; err == nil && next < end; next++ {
			err = fn(&r.registers[next])
		}
	}
	if r.spilled {
		parts := keyParts(key)
		scanErr := spilled.Range(parts[:3]...).From(spilled.At(parts...).Key()).Scan(tx, func(_ table.Key, row recordRow) error {
			end, _ := r.index(row.registers[0].Op.Key.Field)
			if visitBefore(end); err == nil {
				err = fn(&row.registers[0])
			}
			return err
		})
		err = cmp.Or(err, scanErr)
	}
	visitBefore(len(r.registers))
	return err
}

// Register returns the newest version of a register as it was received, or the zero Register if there
// is none.
func Register(tx store.Tx, key crdt.Key) (crdt.Register, error) {
	r, err := rowOf(&key).Load(tx)
	if err != nil {
		return crdt.Register{}, err
	}
	found, err := r.find(tx, &key)
	if found == nil {
		return crdt.Register{}, err
	}
	return *found, nil
}

// OfRecord returns the registers of key's record, ordered by field.
func OfRecord(tx store.Tx, key crdt.Key) (all []crdt.Register, err error) {
	r, err := rowOf(&key).Load(tx)
	if err != nil {
		return nil, err
	}
	all = slices.Grow(all, len(r.registers))
	err = r.walk(tx, key.Sibling(""), func(found *crdt.Register) error {
		all = append(all, *found)
		return nil
	})
	return all, err
}

// PartsOf returns the names of the registers of key's record that are set elements or counter
// parts, in unspecified order.
func PartsOf(tx store.Tx, key crdt.Key) ([]crdt.Field, error) {
	return FieldsOf(tx, key, crdt.Field.IsPart)
}

// FieldsOf returns the names of the registers of key's record for which match returns true.
func FieldsOf(tx store.Tx, key crdt.Key, match func(crdt.Field) bool) (names []crdt.Field, err error) {
	r, err := rowOf(&key).Load(tx)
	if err != nil {
		return nil, err
	}
	err = r.walk(tx, key.Sibling(""), func(found *crdt.Register) error {
		if name := found.Op.Key.Field; match(name) {
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// RecordIDs returns the IDs of up to n records of one type that follow after, in ascending order. An empty
// after precedes all IDs.
func RecordIDs(tx store.Tx, pact crdt.Pact, typ crdt.Type, after []byte, n int) (ids []crdt.RecordID, err error) {
	rows := records.Range(string(pact), string(typ))
	if len(after) > 0 {
		rows = rows.After(records.At(string(pact), string(typ), string(after)).Key())
	}
	err = rows.Keys(tx, func(key table.Key) error {
		if ids = append(ids, key.ID(2)); len(ids) == n {
			return store.ErrStop
		}
		return nil
	})
	return ids, err
}

// Scan calls fn for each register of a pact as it was received, starting at the position from (nil
// for the first), until fn returns store.ErrStop. fn also receives the register's position. Positions
// ascend in byte order.
func Scan(tx store.Tx, pact crdt.Pact, from []byte, fn func(position []byte, r crdt.Register) error) error {
	return walkPact(tx, pact, from, func(r *crdt.Register) error {
		return fn(spilled.At(keyParts(r.Op.Key)...).Key(), *r)
	})
}

// Count returns the number of registers that Scan would visit. It reads all of them.
func Count(tx store.Tx, pact crdt.Pact, from []byte) (n uint64, err error) {
	err = walkPact(tx, pact, from, func(*crdt.Register) error {
		n++
		return nil
	})
	return n, err
}

// walkPact implements Scan. A position is the key that the register would have if it were spilled.
func walkPact(tx store.Tx, pact crdt.Pact, from table.Key, fn func(*crdt.Register) error) error {
	first := records.At(string(pact), from.Text(1), from.Text(2)).Key()
	return records.Range(string(pact)).From(first).Scan(tx, func(k table.Key, r recordRow) error {
		key := crdt.Key{Pact: pact, Type: crdt.Type(k.Text(1)), Record: k.ID(2)}
		if bytes.Equal(k, first) {
			key.Field = crdt.Field(from.Text(3))
		}
		return r.walk(tx, key, fn)
	})
}

// LinksOf returns the names of the link registers of key's record. They include those of the tables whose links are implied, even
// if such a table lacks the record. Those registers are unwritten.
func LinksOf(tx store.Tx, key crdt.Key) ([]crdt.Field, error) {
	links, err := FieldsOf(tx, key, crdt.Field.IsPrivate)
	if err != nil {
		return nil, err
	}
	key.Record = crdt.TableRecord()
	implied, err := FieldsOf(tx, key, func(f crdt.Field) bool { return f.IsPrivate() && !slices.Contains(links, f) })
	return append(links, implied...), err
}
