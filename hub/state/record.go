package state

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
)

// These limits bound the row of a record, which every op of that record reads and writes.
const (
	// maxInlineRegisters is the number of registers in the row. Each further one has a row of its own.
	maxInlineRegisters = 64
	// maxOpenConflicts limits record.conflicts. An older conflict stays open, but no edit resolves it.
	maxOpenConflicts = 512
)

// record has what the merge rules need to know about a record, without the values of its registers.
type record struct {
	recordFlags
	inline    []*register
	conflicts []openConflict // oldest first

	// The other fields are not stored.
	key       crdt.Key // without a field
	pact      *pactState
	overflow  map[crdt.Field]*register // those that are not written yet
	stored    rowSum
	isIndexed bool // it has a row of kindIncomplete
	dirty     bool
}

type recordFlags struct {
	deleted     bool // its current lifecycle version is a delete
	erased      bool // it has a tombstone
	created     bool // its registers are not orphans
	hasOverflow bool
}

// exists reports whether the record has a register.
func (r *record) exists() bool { return len(r.inline) > 0 || r.hasOverflow }

func (r *record) findInline(field crdt.Field) *register {
	for _, reg := range r.inline {
		if reg.field == field {
			return reg
		}
	}
	return nil
}

// needsIndex reports whether a version of the pact with fewer required fields could complete the record.
func (r *record) needsIndex() bool {
	return !r.created && (r.hasOverflow || r.findInline(crdt.FieldLifecycle) != nil)
}

// register describes the current version of a register.
type register struct {
	field  crdt.Field
	at     versionRef
	digest crdt.Digest
	stamp  crdt.Stamp
	author int // index in pactState.authorList
	seq    crdt.Seq
	origin crdt.Position
	size   int64 // see quota.Size
	// predPending means that the hub had not processed the op's predecessor. That op may still arrive,
	// and the merge rules then need this version's base to recognize it as superseded.
	predPending bool

	stored rowSum // of its overflow row
}

// openConflict summarizes an open conflict record.
type openConflict struct {
	name  crdt.Field // of the conflict record
	loser crdt.OpID
	pred  crdt.OpID // of the loser
}

// isOn reports whether the losing op is on the given field.
func (c *openConflict) isOn(field crdt.Field) bool {
	of, _ := c.name.ConflictOf()
	return of == field
}

// indexConflict updates the open conflicts for a new version of the conflict record with the given name.
func (r *record) indexConflict(name crdt.Field, c *crdt.Conflict) {
	r.conflicts = slices.DeleteFunc(r.conflicts, func(open openConflict) bool { return open.name == name })
	if c.State == crdt.ConflictOpen {
		r.conflicts = append(r.conflicts, openConflict{name, c.Loser.ID(), c.Loser.Base.Pred})
		r.conflicts = r.conflicts[max(0, len(r.conflicts)-maxOpenConflicts):]
	}
}

// conflictPreds returns the predecessors of the losing ops in a register's open conflicts.
func (r *record) conflictPreds(field crdt.Field) []crdt.OpID {
	var out []crdt.OpID
	for i := range r.conflicts {
		if c := &r.conflicts[i]; c.isOn(field) {
			out = append(out, c.pred)
		}
	}
	return out
}

// The rows that every op reads and writes are not protobuf messages, which would need several
// allocations for each register.

func (r *record) append(b []byte) []byte {
	b = append(b, boolByte(r.deleted), boolByte(r.erased), boolByte(r.created), boolByte(r.hasOverflow))
	b = binary.AppendUvarint(b, uint64(len(r.inline)))
	for _, reg := range r.inline {
		b = reg.append(b)
	}
	for _, c := range r.conflicts {
		b = command.AppendBytes(b, c.name)
		b = crdt.AppendOpID(crdt.AppendOpID(b, c.loser), c.pred)
	}
	return b
}

func (r *record) decode(content []byte) error {
	in := command.NewReader(content)
	r.recordFlags = recordFlags{deleted: in.Bool(), erased: in.Bool(), created: in.Bool(), hasOverflow: in.Bool()}
	registers := make([]register, in.Uvarint(maxInlineRegisters))
	r.inline = make([]*register, len(registers))
	for i := range registers {
		registers[i].read(in)
		r.inline[i] = &registers[i]
	}
	for in.Ok() && in.Len() > 0 {
		r.conflicts = append(r.conflicts, openConflict{crdt.Field(in.String(crdt.FieldBytesMax)), readOpID(in), readOpID(in)})
	}
	if !in.Done() {
		return malformedRow("record")
	}
	return nil
}

func (r *register) append(b []byte) []byte {
	b = command.AppendBytes(b, r.field)
	b = r.at.append(b)
	b = append(b, r.digest[:]...)
	b = command.AppendFixed64(b, uint64(r.stamp))
	b = binary.AppendUvarint(b, uint64(r.author))
	b = binary.AppendUvarint(b, uint64(r.seq))
	b = appendPosition(b, r.origin)
	b = binary.AppendUvarint(b, uint64(r.size))
	return append(b, boolByte(r.predPending))
}

func (r *register) read(in *command.Reader) {
	r.field = crdt.Field(in.String(crdt.FieldBytesMax))
	r.at = readVersionRef(in)
	copy(r.digest[:], in.Take(len(r.digest)))
	r.stamp = crdt.Stamp(in.Fixed64())
	r.author = int(in.Uvarint(math.MaxInt32))
	r.seq = crdt.Seq(in.Uvarint(math.MaxUint64))
	r.origin = readPosition(in)
	r.size = int64(in.Uvarint(math.MaxInt32))
	r.predPending = in.Bool()
}

func decodeOverflow(content []byte, sum rowSum) (*register, error) {
	in, reg := command.NewReader(content), &register{stored: sum}
	if reg.read(in); !in.Done() {
		return nil, malformedRow("register")
	}
	return reg, nil
}

func appendPosition(b []byte, p crdt.Position) []byte {
	return binary.AppendUvarint(command.AppendFixed64(b, uint64(p.Epoch)), uint64(p.Offset))
}

func readPosition(in *command.Reader) crdt.Position {
	return crdt.Position{Epoch: crdt.Epoch(in.Fixed64()), Offset: crdt.Offset(in.Uvarint(math.MaxUint64))}
}

func readOpID(in *command.Reader) (id crdt.OpID) {
	id.Author.Site = crdt.Site(in.String(crdt.NameBytesMax))
	id.Author.Agent = crdt.AgentName(in.String(crdt.NameBytesMax))
	id.Author.Incarnation = in.Uvarint(math.MaxUint64)
	id.Seq = crdt.Seq(in.Uvarint(math.MaxUint64))
	return id
}

// readRecord returns the record of k, which is empty if it has no row.
func readRecord(v View, k *crdt.Key) (*record, error) {
	r := &record{key: k.Sibling("")}
	content, sum, err := getRow(v, recordKey(kindRecord, k))
	if err != nil {
		return nil, err
	}
	if sum == 0 {
		return r, nil
	}
	if err := r.decode(content); err != nil {
		return nil, err
	}
	r.stored, r.isIndexed = sum, r.needsIndex()
	return r, nil
}

func (r *record) overflowKey(field crdt.Field) []byte {
	return append(recordKey(kindOverflow, &r.key), field...)
}

// readRegister returns a register of the record, or nil if it was never written.
func (r *record) readRegister(v View, field crdt.Field) (*register, error) {
	if reg := r.findInline(field); reg != nil || !r.hasOverflow {
		return reg, nil
	}
	content, sum, err := getRow(v, r.overflowKey(field))
	if err != nil {
		return nil, err
	}
	if sum == 0 {
		return nil, nil
	}
	return decodeOverflow(content, sum)
}

// readRegisters returns all registers of the record, in no particular order.
func (r *record) readRegisters(v View) ([]*register, error) {
	all := slices.Clone(r.inline)
	if !r.hasOverflow {
		return all, nil
	}
	err := scanRows(v, r.overflowKey(""), nil, func(_, content []byte, sum rowSum) error {
		reg, err := decodeOverflow(content, sum)
		all = append(all, reg)
		return err
	})
	return all, err
}
