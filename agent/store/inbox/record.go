package inbox

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The registers of a record are usually read together, so they share a row. Any change rewrites that
// row, so its size is limited, and the registers that do not fit are spilled to rows of their own.
const (
	// RecordBytesMax limits the row of one record.
	RecordBytesMax = 12 << 10
	inlineBytesMax = 1 << 10 // of one value; a larger one is only in the log
)

// recordRow is the row of one record.
type recordRow struct {
	encoded []byte       // the registers; nil if decoded has changed
	decoded *registerSet // nil until they are needed
	copies  []*agentv1.Record_Copy
}

// registerSet holds the registers of one record.
type registerSet struct {
	registers []version // ordered by compareFields
	expected  []version // the agent's ops that await the echo of their batch; see echo.go
	pending   []uint64  // the positions of the record's ops in the outbox, ascending
	spilled   bool      // the record has rows in the table spilled
	erased    bool      // it has a tombstone
}

// version is a register as a row has it. Its op is not signed, and has its opened value in place of the envelope if that
// is known. It has neither if the value is large.
type version struct {
	crdt.Register
	batch    uint64 // the row of the log that has the signed op
	position uint64 // in the outbox; 0 unless the version is expected
}

// strip reduces v to what a row has.
func (v *version) strip() {
	op := &v.Op
	op.Batch = nil
	if op.Opened != nil {
		op.Value = crdt.EnvelopeHeader(op.Value)
	}
	if v.valueBytes() > inlineBytesMax {
		op.Value, op.Opened = nil, nil
	}
}

func (v *version) valueBytes() int {
	if v.Op.Opened != nil {
		return len(v.Op.Opened.Value)
	}
	return len(v.Op.Value)
}

func (r *registerSet) setKey(key *crdt.Key) {
	for _, list := range [][]version{r.registers, r.expected} {
		for i := range list {
			list[i].Op.Key = key.Sibling(list[i].Op.Key.Field)
		}
	}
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
	*registerSet
	tx   store.Tx
	cell *table.Cell[recordRow] // nil in a scan
}

// OpenRecord returns key's record, which need not have registers.
func OpenRecord(tx store.Tx, key *crdt.Key) (r Record, err error) {
	cell, err := rowOf(key).Cell(tx)
	if err != nil {
		return r, err
	}
	r, err = cell.Row.open(tx, key)
	r.cell = cell
	return r, err
}

// open decodes the registers of key's record.
func (row *recordRow) open(tx store.Tx, key *crdt.Key) (r Record, err error) {
	switch {
	case row.decoded != nil:
	case row.encoded == nil:
		row.decoded = new(registerSet)
	default:
		if row.decoded, err = spilled.Decode(row.encoded); err != nil {
			return r, err
		}
		row.decoded.setKey(key)
	}
	r = Record{registerSet: row.decoded, tx: tx}
	return r, r.applyEchoes()
}

// save stores the record after a change of its registers.
func (r Record) save() error {
	row := &r.cell.Row
	if row.encoded = nil; len(r.registers)+len(r.pending)+len(row.copies) == 0 && !r.spilled && !r.erased {
		err := r.cell.Delete()
		row.decoded = r.registerSet // other Records may share it
		return err
	}
	return r.cell.Save()
}

// Register sets out to the newest version of a register, unless that is unwritten. See the function Register.
func (r Record) Register(key *crdt.Key, out *crdt.Register) error {
	found, err := r.find(key)
	if found != nil {
		*out = found.Register
	}
	return err
}

// Version returns the ID and the stamp of a register, which are zero if it is unwritten.
func (r Record) Version(key *crdt.Key) (crdt.OpID, crdt.Stamp, error) {
	found, err := r.findStored(key)
	if found == nil {
		return crdt.OpID{}, 0, err
	}
	return found.Op.ID(), found.Op.Stamp, nil
}

// index returns the index in r.registers at which a field is or belongs.
func (r *registerSet) index(field crdt.Field) (i int, found bool) {
	return sort.Find(len(r.registers), func(i int) int { return compareFields(field, r.registers[i].Op.Key.Field) })
}

// findStored returns a version, which must not be modified, or nil.
func (r Record) findStored(key *crdt.Key) (*version, error) {
	if i, found := r.index(key.Field); found {
		return &r.registers[i], nil
	}
	if !r.spilled {
		return nil, nil
	}
	row, ok, err := spilled.At(keyParts(*key)...).Get(r.tx)
	if !ok {
		return nil, err
	}
	return row.only(key)
}

// only returns the version in the row of a spilled register of key's record.
func (r *registerSet) only(key *crdt.Key) (*version, error) {
	if len(r.registers) != 1 {
		return nil, fmt.Errorf("%w: the row of a spilled register has none or several", table.ErrCorrupt)
	}
	r.setKey(key)
	return &r.registers[0], nil
}

// find is like findStored, but the result has a value even if that is large.
func (r Record) find(key *crdt.Key) (*version, error) {
	v, err := r.findStored(key)
	if v == nil || v.Op.Value != nil {
		return v, err
	}
	return v.signed(r.tx)
}

// put adds or replaces a register. The caller must save r. A spilled register stays spilled.
func (r Record) put(next *version, existed bool) error {
	next.strip()
	i, inline := r.index(next.Op.Key.Field)
	switch {
	case inline:
		r.registers[i] = *next
	case existed:
		return r.spill(next)
	default:
		r.registers = slices.Insert(slices.Grow(r.registers, max(0, usualRegisters-len(r.registers))), i, *next)
	}
	if r.size() <= RecordBytesMax {
		return nil
	}
	r.registers = slices.Delete(r.registers, i, i+1)
	return r.spill(next)
}

// usualRegisters is the capacity with which the list of a record's registers starts.
const usualRegisters = 8

func (r Record) spill(next *version) error {
	r.spilled = true
	return spilled.At(keyParts(next.Op.Key)...).Put(r.tx, &registerSet{registers: []version{*next}})
}

// size estimates the bytes of the encoded registers.
func (r *registerSet) size() (n int) {
	for _, list := range [][]version{r.registers, r.expected} {
		for i := range list {
			n += list[i].size()
		}
	}
	return n
}

func (v *version) size() int {
	const overheadBytes = 150 // with a source and a base of its own
	return overheadBytes + len(v.Op.Key.Field) + v.valueBytes()
}

// walk calls fn for the versions of r, which is key's record, in order and from key.Field on. fn must
// not modify them. walk returns any error of fn, including store.ErrStop.
func (r Record) walk(key crdt.Key, fn func(*version) error) (err error) {
	next, _ := r.index(key.Field)
	visitBefore := func(end int) {
		for ; err == nil && next < end; next++ {
			err = fn(&r.registers[next])
		}
	}
	if r.spilled {
		parts := keyParts(key)
		scanErr := spilled.Range(parts[:3]...).From(spilled.At(parts...).Key()).Scan(r.tx, func(_ table.Key, row *registerSet) error {
			v, invalid := row.only(&key)
			if invalid != nil {
				return invalid
			}
			end, _ := r.index(v.Op.Key.Field)
			if visitBefore(end); err == nil {
				err = fn(v)
			}
			return err
		})
		err = cmp.Or(err, scanErr)
	}
	visitBefore(len(r.registers))
	return err
}

// walkWhole is like walk, but each register has a value even if that is large.
func (r Record) walkWhole(key crdt.Key, fn func(*crdt.Register) error) error {
	return r.walk(key, func(v *version) (err error) {
		if v.Op.Value == nil {
			if v, err = v.signed(r.tx); err != nil {
				return err
			}
		}
		return fn(&v.Register)
	})
}

// Register returns the newest version of a register, or the zero Register if there is none. Its op can be opened, but may
// lack its envelope and signature; see [crdt.Opened] and [Signed].
func Register(tx store.Tx, key crdt.Key) (out crdt.Register, err error) {
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return out, err
	}
	err = r.Register(&key, &out)
	return out, err
}

// OfRecord is like Register for all registers of key's record, ordered by field.
func OfRecord(tx store.Tx, key crdt.Key) (all []crdt.Register, err error) {
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return nil, err
	}
	all = slices.Grow(all, len(r.registers))
	err = r.walkWhole(key.Sibling(""), func(found *crdt.Register) error {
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
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return nil, err
	}
	err = r.walk(key.Sibling(""), func(found *version) error {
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

// Scan calls fn for each register of a pact as [Register] returns it, starting at the position from (nil for the first), until
// fn returns store.ErrStop. fn also receives the register's position: the key that it would have if it were spilled.
func Scan(tx store.Tx, pact crdt.Pact, from table.Key, fn func(position []byte, r crdt.Register) error) error {
	first := records.At(string(pact), from.Text(1), from.Text(2)).Key()
	return records.Range(string(pact)).From(first).Scan(tx, func(k table.Key, row recordRow) error {
		key := crdt.Key{Pact: pact, Type: crdt.Type(k.Text(1)), Record: k.ID(2)}
		if bytes.Equal(k, first) {
			key.Field = crdt.Field(from.Text(3))
		}
		r, err := row.open(tx, &key)
		if err != nil {
			return err
		}
		return r.walkWhole(key, func(found *crdt.Register) error { return fn(spilled.At(keyParts(found.Op.Key)...).Key(), *found) })
	})
}

// Pending returns the positions of the record's ops in the outbox, ascending. They must not be modified.
func (r Record) Pending() []uint64 { return r.pending }

// AddPending appends a position to the result of Pending.
func (r Record) AddPending(position uint64) error {
	r.pending = append(slices.Grow(r.pending, max(0, usualRegisters-len(r.pending))), position)
	return r.save()
}

// RemovePending reverses AddPending for an op that leaves the outbox.
func (r Record) RemovePending(position uint64, op *crdt.Op) error {
	r.pending = slices.DeleteFunc(r.pending, func(p uint64) bool { return p == position })
	if err := r.cancelEchoes(op.Key.Pact, func(v *version) bool { return v.position == position }); err != nil {
		return err
	}
	current, _, err := r.Version(&op.Key)
	if err != nil {
		return err
	}
	if current != op.ID() {
		usage, err := GetUsage(r.tx, op.Key.Pact)
		if err != nil {
			return err
		}
		usage.garbage += quota.Size(op)
		if err := PutUsage(r.tx, op.Key.Pact, usage); err != nil {
			return err
		}
	}
	return r.save()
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
