package inbox

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// The registers of a record are usually read together, so they share a row. Any change rewrites that
// row, so its size is limited, and the registers that do not fit are spilled to rows of their own.
const (
	// RecordBytesMax limits the ops in the row of one record.
	RecordBytesMax = 6 << 10
	inlineBytesMax = 1 << 10 // of one op
)

var (
	records = table.ConvertWire(table.Records, encodeRecord, decodeRecord).Buffered()
	spilled = table.ConvertWire(table.Registers, encodeStored, decodeStored)
)

// record is the row of one record.
type record struct {
	registers []stored // ordered by compareFields
	spilled   bool     // the record has rows in the table spilled
}

// stored is a register whose op is decoded on first use.
type stored struct {
	field, op []byte
	origin    crdt.Position
	decoded   *crdt.Register
}

func (s *stored) register() (crdt.Register, error) {
	if s.decoded == nil {
		op, err := table.Decode(s.op, (*table.Decoder).Op)
		if err != nil {
			return crdt.Register{}, err
		}
		s.decoded = &crdt.Register{Op: op, Digest: sha256.Sum256(s.op), Origin: s.origin} // Op.Digest would encode the op again
	}
	return *s.decoded, nil
}

// compareFields orders names as the keys of a table do.
func compareFields(a, b []byte) int { return cmp.Or(cmp.Compare(len(a), len(b)), bytes.Compare(a, b)) }

func recordRow(key crdt.Key) table.Row[record] {
	return records.At(string(key.Pact), string(key.Type), table.ID(key.Record))
}

// index returns the index of a field in r.registers, or -1.
func (r *record) index(field crdt.Field) int {
	for i := range r.registers {
		if string(r.registers[i].field) == string(field) {
			return i
		}
	}
	return -1
}

func (r *record) get(tx store.Tx, key crdt.Key) (crdt.Register, error) {
	if i := r.index(key.Field); i >= 0 {
		return r.registers[i].register()
	}
	if !r.spilled {
		return crdt.Register{}, nil
	}
	s, ok, err := spilled.At(keyParts(key)...).Get(tx)
	if !ok {
		return crdt.Register{}, err
	}
	return s.register()
}

// put adds or replaces a register. The caller must store r. A spilled register stays spilled.
func (r *record) put(tx store.Tx, next crdt.Register, existed bool) error {
	const headerBytes = 128 // enough for most ops
	key := next.Op.Key
	s := stored{field: []byte(key.Field), origin: next.Origin, decoded: &next}
	s.op = next.Op.AppendCanonical(make([]byte, 0, headerBytes+len(next.Op.Value)))
	i := r.index(key.Field)
	if i >= 0 {
		r.registers = slices.Delete(r.registers, i, i+1)
	}
	size := len(s.op)
	for j := range r.registers {
		size += len(r.registers[j].op)
	}
	if existed && i < 0 || len(s.op) > inlineBytesMax || size > RecordBytesMax {
		r.spilled = true
		return spilled.At(keyParts(key)...).Put(tx, s)
	}
	if r.registers == nil {
		r.registers = make([]stored, 0, usualRegisters)
	}
	i, _ = slices.BinarySearchFunc(r.registers, s, func(a, b stored) int { return compareFields(a.field, b.field) })
	r.registers = slices.Insert(r.registers, i, s)
	return nil
}

// walk calls fn for the registers of r, which is key's record, in order and from key.Field on. It
// returns any error of fn, including store.ErrStop.
func (r *record) walk(tx store.Tx, key crdt.Key, fn func(*stored) error) (err error) {
	rest := r.registers
	for len(rest) > 0 && compareFields(rest[0].field, []byte(key.Field)) < 0 {
		rest = rest[1:]
	}
	visitBefore := func(limit *stored) { // visits all if limit is nil
		for ; err == nil && len(rest) > 0 && (limit == nil || compareFields(rest[0].field, limit.field) < 0); rest = rest[1:] {
			err = fn(&rest[0])
		}
	}
	if r.spilled {
		parts := keyParts(key)
		scanErr := spilled.Range(parts[:3]...).From(spilled.At(parts...).Key()).Scan(tx, func(_ table.Key, s stored) error {
			if visitBefore(&s); err == nil {
				err = fn(&s)
			}
			return err
		})
		err = cmp.Or(err, scanErr)
	}
	visitBefore(nil)
	return err
}

// Register returns the newest version of a register, or the zero Register if there is none.
func Register(tx store.Tx, key crdt.Key) (crdt.Register, error) {
	r, err := recordRow(key).Load(tx)
	if err != nil {
		return crdt.Register{}, err
	}
	return r.get(tx, key)
}

// OfRecord returns the registers of key's record, ordered by field.
func OfRecord(tx store.Tx, key crdt.Key) (all []crdt.Register, err error) {
	r, err := recordRow(key).Load(tx)
	if err != nil {
		return nil, err
	}
	all = slices.Grow(all, len(r.registers))
	err = r.walk(tx, key.Sibling(""), func(s *stored) error {
		next, err := s.register()
		all = append(all, next)
		return err
	})
	return all, err
}

// PartsOf returns the names of the registers of key's record that are set elements or counter
// parts, in unspecified order.
func PartsOf(tx store.Tx, key crdt.Key) (names []crdt.Field, err error) {
	r, err := recordRow(key).Load(tx)
	if err != nil {
		return nil, err
	}
	err = r.walk(tx, key.Sibling(""), func(s *stored) error {
		if name := crdt.Field(s.field); name.IsPart() {
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// Scan calls fn for each register of a pact, starting at the position from (nil for the first),
// until fn returns store.ErrStop. fn also receives the register's position. Positions ascend in byte
// order.
func Scan(tx store.Tx, pact crdt.Pact, from []byte, fn func(position []byte, r crdt.Register) error) error {
	return walkPact(tx, pact, from, func(s *stored) error {
		r, err := s.register()
		if err != nil {
			return err
		}
		return fn(spilled.At(keyParts(r.Op.Key)...).Key(), r)
	})
}

// Count returns the number of registers that Scan would visit. It reads all of them.
func Count(tx store.Tx, pact crdt.Pact, from []byte) (n uint64, err error) {
	err = walkPact(tx, pact, from, func(*stored) error {
		n++
		return nil
	})
	return n, err
}

// walkPact implements Scan. A position is the key that the register would have if it were spilled.
func walkPact(tx store.Tx, pact crdt.Pact, from table.Key, fn func(*stored) error) error {
	first := records.At(string(pact), from.Text(1), from.Text(2)).Key()
	return records.Range(string(pact)).From(first).Scan(tx, func(k table.Key, r record) error {
		key := crdt.Key{Pact: pact, Type: crdt.Type(k.Text(1)), Record: k.ID(2)}
		if bytes.Equal(k, first) {
			key.Field = crdt.Field(from.Text(3))
		}
		return r.walk(tx, key, fn)
	})
}

// usualRegisters is the capacity with which a record's list starts.
const usualRegisters = 10

// encodeRecord writes an agentv1.RecordRegisters.
func encodeRecord(e *table.Encoder, r record) {
	for i := range r.registers {
		start := e.Begin(1)
		encodeStored(e, r.registers[i])
		e.End(start)
	}
	e.Bool(2, r.spilled)
}

func decodeRecord(d *table.Decoder, b []byte) record {
	r := record{registers: make([]stored, 0, usualRegisters)}
	for f := range d.Fields(b) {
		switch f.Number {
		case 1:
			r.registers = append(r.registers, decodeStored(d, f.Bytes))
		case 2:
			r.spilled = f.Uint != 0
		}
	}
	return r
}

// encodeStored writes an agentv1.Register.
func encodeStored(e *table.Encoder, s stored) {
	e.Bytes(1, s.op)
	e.Uint(2, uint64(s.origin.Epoch))
	e.Uint(3, uint64(s.origin.Offset))
	e.Bytes(4, s.field)
}

func decodeStored(d *table.Decoder, b []byte) (s stored) {
	for f := range d.Fields(b) {
		switch f.Number {
		case 1:
			s.op = f.Bytes
		case 2:
			s.origin.Epoch = crdt.Epoch(f.Uint)
		case 3:
			s.origin.Offset = crdt.Offset(f.Uint)
		case 4:
			s.field = f.Bytes
		}
	}
	return s
}
