package ledger

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Version identifies the version of a register.
type Version struct {
	Offset crdt.Offset
	Digest crdt.Digest
	ID     crdt.OpID
	Stamp  crdt.Stamp
}

// Replica is a subscriber's copy of a pact: the newest version of each register that it has
// received. It is not safe for concurrent use.
type Replica struct {
	Cursor    crdt.Position
	Head      crdt.Offset // of the last batch
	Registers map[crdt.Key]Version
}

// NewReplica returns an empty replica.
func NewReplica() *Replica { return &Replica{Registers: map[crdt.Key]Version{}} }

// Clone returns a copy.
func (f *Replica) Clone() *Replica {
	return &Replica{Cursor: f.Cursor, Head: f.Head, Registers: maps.Clone(f.Registers)}
}

// Apply adds a feed batch to the replica and returns the feed rules that it violates. first is set
// for the first batch of a stream.
func (f *Replica) Apply(s *wire.FeedBatch, first bool) (problems []string) {
	bad := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	if s.Cursor.Offset < f.Cursor.Offset {
		bad("the cursor goes back from %d to %d", f.Cursor.Offset, s.Cursor.Offset)
	}
	if !first && s.Head < f.Head {
		bad("the head goes back from %d to %d", f.Head, s.Head)
	}
	if s.Cursor.Offset > s.Head {
		bad("the cursor %d is beyond the head %d", s.Cursor.Offset, s.Head)
	}
	last := f.Cursor.Offset
	for i := range s.Entries {
		e := &s.Entries[i]
		if e.Offset <= last || e.Offset > s.Cursor.Offset {
			bad("offset %d after %d, with the cursor at %d", e.Offset, last, s.Cursor.Offset)
		}
		last = e.Offset
		op := &e.Register.Op
		if was, known := f.Registers[op.Key]; known && was.Offset >= e.Offset {
			bad("%s is at offset %d, and is repeated at %d", op.Key, was.Offset, e.Offset)
		}
		f.Registers[op.Key] = Version{Offset: e.Offset, Digest: e.Register.Digest, ID: op.ID(), Stamp: op.Stamp}
	}
	f.Cursor, f.Head = s.Cursor, s.Head
	return problems
}

// Difference describes one register in which two replicas differ. It returns "" if they are equal.
func (f *Replica) Difference(g *Replica) string {
	for key, v := range f.Registers {
		if w, ok := g.Registers[key]; !ok {
			return fmt.Sprintf("%s (%s at offset %d) is missing", key, v.ID, v.Offset)
		} else if w != v {
			return fmt.Sprintf("%s is %s at offset %d, and %s at %d", key, v.ID, v.Offset, w.ID, w.Offset)
		}
	}
	for key, w := range g.Registers {
		if _, ok := f.Registers[key]; !ok {
			return fmt.Sprintf("%s (%s at offset %d) is unexpected", key, w.ID, w.Offset)
		}
	}
	return ""
}
