package localfeed

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
)

// The registers of a record are usually read together, so they share a row. Any change rewrites that
// row, so its size is limited, and the registers that do not fit are spilled to rows of their own.
const (
	// RecordBytesMax limits the row of one record.
	RecordBytesMax = 12 << 10
	inlineBytesMax = 1 << 10 // of one value; a larger one is only in the log
)

// recordRow is the row of one record, or of one spilled register.
type recordRow struct {
	registers []version // ordered by compareFields
	expected  []version // the agent's ops that await the echo of their batch; see echo.go
	pending   []uint64  // the positions of the record's ops in the outbox, ascending
	copies    []localCopy
	spilled   bool // the record has rows in the table spilled
	erased    bool // it has a tombstone
}

// version is a register as a row has it. Its op is not signed, and has its opened value in place of the envelope if that
// is known. It has neither if the value is large.
type version struct {
	*source
	field         crdt.Field
	seq           crdt.Seq
	origin        crdt.Position
	base          *crdt.Base // nil if it is zero
	value         []byte
	envelopeBytes int    // 0 unless value is opened
	position      uint64 // in the outbox; 0 unless the version is expected
	digest        crdt.Digest
}

// source is what the versions of one change usually share. It is never modified.
type source struct {
	author               crdt.Author
	stamp                crdt.Stamp
	pactVersion, binding uint32
	evidence             crdt.Evidence
	batch                uint64 // the row of the log that has the signed op
	header               []byte // of the envelope, if the value is opened
}

func (s *source) equal(o *source) bool {
	return s.stamp == o.stamp && s.batch == o.batch && s.author == o.author && s.pactVersion == o.pactVersion && s.binding == o.binding &&
		s.evidence == o.evidence && bytes.Equal(s.header, o.header)
}

// newVersion reduces next, whose op is in the batch with a number, to what r will have of it.
func (r *recordRow) newVersion(next *crdt.Register, batch uint64) version {
	op := &next.Op
	s := source{author: op.Author, stamp: op.Stamp, pactVersion: op.PactVersion, binding: op.Binding, evidence: op.Evidence, batch: batch}
	v := version{field: op.Key.Field, seq: op.Seq, origin: next.Origin, digest: next.Digest}
	switch {
	case op.Opened != nil && len(op.Opened.Value) <= inlineBytesMax:
		v.value, v.envelopeBytes, s.header = op.Opened.Value, op.Opened.EnvelopeBytes, crdt.EnvelopeHeader(op.Value)
	case op.Opened == nil && len(op.Value) <= inlineBytesMax:
		v.value = op.Value
	}
	if op.Base != (crdt.Base{}) {
		v.base = new(op.Base)
	}
	for other := range r.all {
		if other.equal(&s) {
			v.source = other.source
			return v
		}
	}
	v.source = new(s)
	return v
}

// all yields the current versions of r, and then the expected ones.
func (r *recordRow) all(yield func(*version) bool) {
	for _, list := range [...][]version{r.registers, r.expected} {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}

func (v *version) id() crdt.OpID { return crdt.OpID{Author: v.author, Seq: v.seq} }

// load sets out to v, which belongs to key's record. A large value is read from the log.
func (v *version) load(tx store.Tx, key *crdt.Key, out *crdt.Register) error {
	if v.value == nil {
		return v.loadSigned(tx, key, out)
	}
	v.loadInline(key, out)
	return nil
}

// loadInline is load for a version that has its value.
func (v *version) loadInline(key *crdt.Key, out *crdt.Register) {
	op := &out.Op
	op.Key, op.Stamp, op.Author, op.Seq, op.Base = key.Sibling(v.field), v.stamp, v.author, v.seq, crdt.Base{}
	op.PactVersion, op.Binding, op.Evidence, op.Value, op.Batch, op.Opened = v.pactVersion, v.binding, v.evidence, v.value, nil, nil
	if v.envelopeBytes > 0 {
		op.Value, op.Opened = v.header, &crdt.Opened{Value: v.value, EnvelopeBytes: v.envelopeBytes}
	}
	if v.base != nil {
		op.Base = *v.base
	}
	out.Digest, out.Origin = v.digest, v.origin
}

// compareFields orders names as the keys of a table do.
func compareFields(a, b crdt.Field) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	if a != "" && a[0] != b[0] { // most names differ here, which saves a call
		return int(a[0]) - int(b[0])
	}
	return strings.Compare(string(a), string(b))
}

// openRow returns the cell of key's record. Its row is not nil.
func openRow(tx store.Tx, key *crdt.Key) (*table.Cell[*recordRow], error) {
	cell, err := records.At(string(key.Pact), string(key.Type), table.ID(key.Record)).Cell(tx)
	if err == nil && cell.Row == nil {
		cell.Row = new(recordRow)
	}
	return cell, err
}

// Record gives access to the registers of one record within one transaction. Several of the same record
// can be in use at once only if that is a [table.Buffer]. The keys passed to its methods must belong to
// the record.
type Record struct {
	*recordRow
	tx   store.Tx
	cell *table.Cell[*recordRow] // nil in a scan
}

// OpenRecord returns key's record, which need not have registers.
func OpenRecord(tx store.Tx, key *crdt.Key) (r Record, err error) {
	cell, err := openRow(tx, key)
	if err != nil {
		return r, err
	}
	r = Record{cell.Row, tx, cell}
	return r, r.applyEchoes(key.Pact)
}

// save stores the record after a change.
func (r Record) save() error {
	if len(r.registers)+len(r.pending)+len(r.copies) == 0 && !r.spilled && !r.erased {
		err := r.cell.Delete()
		r.cell.Row = r.recordRow // other Records may share it
		return err
	}
	return r.cell.Save()
}

// Register sets out to the newest version of a register, unless that is unwritten. See the function Register.
func (r Record) Register(key *crdt.Key, out *crdt.Register) error {
	found, err := r.find(key)
	if found == nil {
		return err
	}
	return found.load(r.tx, key, out)
}

// Version returns the ID and the stamp of a register, which are zero if it is unwritten.
func (r Record) Version(key *crdt.Key) (crdt.OpID, crdt.Stamp, error) {
	found, err := r.find(key)
	if found == nil {
		return crdt.OpID{}, 0, err
	}
	return found.id(), found.stamp, nil
}

// index returns the index in r.registers at which a field is or belongs.
func (r *recordRow) index(field crdt.Field) (i int, found bool) {
	for end := len(r.registers); i < end; {
		middle := (i + end) / 2
		switch order := compareFields(field, r.registers[middle].field); {
		case order == 0:
			return middle, true
		case order < 0:
			end = middle
		default:
			i = middle + 1
		}
	}
	return i, false
}

// find returns a version, which must not be modified, or nil.
func (r Record) find(key *crdt.Key) (*version, error) {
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
	return row.only()
}

// only returns the version in the row of a spilled register.
func (r *recordRow) only() (*version, error) {
	if len(r.registers) != 1 {
		return nil, fmt.Errorf("%w: the row of a spilled register has none or several", table.ErrCorrupt)
	}
	return &r.registers[0], nil
}

// put adds or replaces a register. The caller must save r. A spilled register stays spilled.
func (r Record) put(key *crdt.Key, next *version, existed bool) error {
	i, inline := r.index(next.field)
	switch {
	case inline:
		r.registers[i] = *next
	case existed:
		return r.spill(key, next)
	default:
		r.registers = slices.Insert(slices.Grow(r.registers, max(0, usualRegisters-len(r.registers))), i, *next)
	}
	if r.size() <= RecordBytesMax {
		return nil
	}
	r.registers = slices.Delete(r.registers, i, i+1)
	return r.spill(key, next)
}

// usualRegisters is the capacity with which the list of a record's registers starts.
const usualRegisters = 8

func (r Record) spill(key *crdt.Key, next *version) error {
	r.spilled = true
	return spilled.At(keyParts(*key)...).Put(r.tx, &recordRow{registers: []version{*next}})
}

// size estimates the bytes of the encoded registers.
func (r *recordRow) size() (n int) {
	for v := range r.all {
		n += v.size()
	}
	return n
}

func (v *version) size() int {
	const overheadBytes = 150 // with a source and a base of its own
	return overheadBytes + len(v.field) + len(v.value)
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
		scanErr := spilled.Range(parts[:3]...).From(spilled.At(parts...).Key()).Scan(r.tx, func(_ table.Key, row *recordRow) error {
			v, invalid := row.only()
			if invalid != nil {
				return invalid
			}
			end, _ := r.index(v.field)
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

// walkWhole is like walk, but has whole registers. Each is valid only during its call.
func (r Record) walkWhole(key crdt.Key, fn func(*crdt.Register) error) error {
	var whole crdt.Register
	return r.walk(key, func(v *version) error {
		if err := v.load(r.tx, &key, &whole); err != nil {
			return err
		}
		return fn(&whole)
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

// FieldsOf returns the names of the registers of key's record for which match returns true.
func FieldsOf(tx store.Tx, key crdt.Key, match func(crdt.Field) bool) (names []crdt.Field, err error) {
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return nil, err
	}
	err = r.walk(key.Sibling(""), func(found *version) error {
		if match(found.field) {
			names = append(names, found.field)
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
	return records.Range(string(pact)).From(first).Scan(tx, func(k table.Key, row *recordRow) error {
		key := crdt.Key{Pact: pact, Type: crdt.Type(k.Text(1)), Record: k.ID(2)}
		if bytes.Equal(k, first) {
			key.Field = crdt.Field(from.Text(3))
		}
		r := Record{recordRow: row, tx: tx}
		if err := r.applyEchoes(pact); err != nil {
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
