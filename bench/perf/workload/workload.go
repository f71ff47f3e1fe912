// Package workload generates the load for bench/perf/hub and bench/perf/peers. For a given seed,
// every system gets the same keys, values and stamps.
//
// Each register is owned by one writer. A writer first writes each of its registers once (the fill)
// and then random ones, always based on its own previous version. One op in Shape.Contested goes to
// another writer's register instead, with no base version. The op with the greatest stamp, then
// author, must win: see Winner.
package workload

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Sizes and names of the workload.
const (
	KeyBytes   = 60 // length of Shape.Key
	ValueBytes = 100
	Batch      = 256 // ops per batch or transaction, if the system supports them

	Pact = "tickets"
	Type = "ticket"

	poolSize = 1 << 12 // number of distinct values
)

// firstStamp is 2026-01-01, so that no stamp is ever ahead of a clock.
var firstStamp = crdt.StampOf(1_767_225_600_000, 0)

// Fields returns the sorted field names of a record. They have the same length, so that all keys
// do.
func Fields() []string {
	return []string{
		"availability", "measurements", "organization", "registration",
		"relationship", "requirements", "satisfaction", "verification",
	}
}

const fieldsPerRecord = 8

// Sites returns the sorted site names. Writer n is the agent "main" of site n.
func Sites() []string { return []string{"acme", "aida", "apex", "aria"} }

// MaxWriters is the maximum number of writers.
const MaxWriters = 4

// Shape defines a workload.
type Shape struct {
	Registers int
	Writers   int // 1 to MaxWriters
	Contested int // one in this many ops is concurrent; 0 for none
	Seed      uint64
}

// Validate returns an error if the workload cannot be generated.
func (s Shape) Validate() error {
	switch {
	case s.Writers < 1 || s.Writers > MaxWriters:
		return fmt.Errorf("workload: %d writers, want 1 to %d", s.Writers, MaxWriters)
	case s.Registers < s.Writers || s.Registers > 1<<31:
		return fmt.Errorf("workload: %d registers are out of range for %d writers", s.Registers, s.Writers)
	case s.Contested < 0 || s.Contested > 0 && s.Writers == 1:
		return fmt.Errorf("workload: cannot contest one op in %d with %d writers", s.Contested, s.Writers)
	}
	return nil
}

// Op assigns a value to a register.
type Op struct {
	Register uint32
	Writer   int
	Seq      uint64 // per writer, from 1 without gaps
	Pred     uint64 // Seq of the writer's own version that this op replaces; 0 for none
	Stamp    uint64
	Value    []byte // shared between ops; do not modify
}

// Record returns the record ID of a register. It starts with a hash, so that consecutive records
// are not adjacent in a sorted store.
func (s Shape) Record(register uint32) (id [16]byte) {
	n := uint64(register / fieldsPerRecord)
	binary.BigEndian.PutUint64(id[:8], mix(s.Seed^n))
	binary.BigEndian.PutUint64(id[8:], n+1) // IDs are never zero
	return id
}

// Field returns the name of a register within its record.
func (s Shape) Field(register uint32) string { return fieldNames[register%fieldsPerRecord] }

var fieldNames = Fields()

// Register is the inverse of Record and Field.
func (s Shape) Register(record [16]byte, field string) (register uint32, ok bool) {
	n := binary.BigEndian.Uint64(record[8:]) - 1
	for i, name := range fieldNames {
		if r := n*fieldsPerRecord + uint64(i); name == field && r < uint64(s.Registers) {
			return uint32(r), true
		}
	}
	return 0, false
}

// Key returns the register's name as text: pact/type/record/field.
func (s Shape) Key(register uint32) string {
	id := s.Record(register)
	return Pact + "/" + Type + "/" + hex.EncodeToString(id[:]) + "/" + s.Field(register)
}

// owned returns the number of registers of a writer. Register r belongs to writer r % Writers.
func (s Shape) owned(writer int) int { return (s.Registers - writer + s.Writers - 1) / s.Writers }

// Writer generates the ops of one writer. It is not safe for concurrent use.
type Writer struct {
	shape   Shape
	number  int
	seq     uint64
	filled  int
	random  *rand.Rand
	values  [][]byte
	last    []uint32          // latest Seq for each owned register; 0 for none
	foreign map[uint32]uint64 // latest Seq for each register of another writer
}

// Writer returns a new generator for the given writer. s must be valid.
func (s Shape) Writer(number int) *Writer {
	return &Writer{
		shape: s, number: number, random: rand.New(rand.NewPCG(s.Seed, uint64(number))),
		values: valuePool(), last: make([]uint32, s.owned(number)), foreign: map[uint32]uint64{},
	}
}

// Filled reports whether every register of the writer has been written.
func (w *Writer) Filled() bool { return w.filled == len(w.last) }

// Seq returns the sequence number of the latest op.
func (w *Writer) Seq() uint64 { return w.seq }

// Next returns the next op.
func (w *Writer) Next() Op {
	w.seq++
	op := Op{
		Writer: w.number, Seq: w.seq, Stamp: stampOf(w.seq),
		Value: w.values[mix(w.seq<<2|uint64(w.number))%poolSize],
	}
	s := &w.shape
	if w.Filled() && s.Contested > 0 && w.seq%uint64(s.Contested) == 0 {
		owner := (w.number + 1 + w.random.IntN(s.Writers-1)) % s.Writers
		op.Register = uint32(w.random.IntN(s.owned(owner))*s.Writers + owner)
		w.foreign[op.Register] = w.seq
		return op
	}
	n := w.filled
	if w.Filled() {
		n = w.random.IntN(len(w.last))
	} else {
		w.filled++
	}
	op.Register = uint32(n*s.Writers + w.number)
	op.Pred = uint64(w.last[n])
	w.last[n] = uint32(w.seq)
	return op
}

// Contest makes one in oneIn ops concurrent from now on; 0 turns that off.
func (w *Writer) Contest(oneIn int) { w.shape.Contested = oneIn }

func stampOf(seq uint64) uint64 { return uint64(firstStamp) + seq }

// Version orders the values of a register by stamp, then by writer. This matches the order of
// authors, because Sites is sorted.
type Version struct {
	Stamp  uint64
	Writer int
}

// Less reports whether v loses to u.
func (v Version) Less(u Version) bool {
	return v.Stamp < u.Stamp || v.Stamp == u.Stamp && v.Writer < u.Writer
}

// Winner returns the version that a register must have after all ops of the writers are applied, or
// zero if it was never written. The writers must have the same Shape.
func Winner(writers []*Writer, register uint32) (v Version) {
	for _, w := range writers {
		seq := w.foreign[register]
		if int(register)%w.shape.Writers == w.number {
			seq = uint64(w.last[int(register)/w.shape.Writers])
		}
		if u := (Version{stampOf(seq), w.number}); seq > 0 && v.Less(u) {
			v = u
		}
	}
	return v
}

// valuePool returns text values that each encode to exactly ValueBytes bytes.
var valuePool = sync.OnceValue(func() [][]byte {
	const letters = "abcdefghijklmnopqrstuvwxyz ABCDEFGHIJKLMNOPQRSTUVWXYZ 0123456789"
	overhead := len(crdt.Plain(value.Text(string(make([]byte, ValueBytes/2))))) - ValueBytes/2
	random := rand.New(rand.NewPCG(1, 0xda7a))
	text := make([]byte, ValueBytes-overhead)
	all := make([][]byte, poolSize)
	for i := range all {
		for j := range text {
			text[j] = letters[random.IntN(len(letters))]
		}
		all[i] = crdt.Plain(value.Text(string(text)))
	}
	return all
})

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
