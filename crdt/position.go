package crdt

import (
	"fmt"
	"slices"
)

// Offset is a position in the feed of one pact. The first is 1, and zero precedes all entries.
type Offset uint64

// Epoch identifies one uninterrupted history of a hub. It changes whenever the hub is rebuilt or
// restored. Epochs are random, nonzero and unordered.
type Epoch uint64

// String returns 16 hexadecimal digits.
func (e Epoch) String() string { return fmt.Sprintf("%016x", uint64(e)) }

// Position is an offset in one epoch of a pact's feed. The position at which a version first became
// current is its origin, which never changes and is replicated with the version. The zero Position
// is unknown: it covers nothing, and nothing covers it.
type Position struct {
	Epoch  Epoch
	Offset Offset
}

// IsZero reports whether p is unknown.
func (p Position) IsZero() bool { return p == Position{} }

// String returns "epoch:offset".
func (p Position) String() string { return fmt.Sprintf("%s:%d", p.Epoch, p.Offset) }

// Fork records that epoch Child includes a pact's feed of epoch Parent through offset At. If From
// is 0, Child began as a copy of Parent. Otherwise Child got that feed through a reseed, so only
// its versions at offset From or later can have seen all of it.
type Fork struct {
	Child  Epoch
	Parent Epoch
	At     Offset
	From   Offset
}

// Lineage is the ancestry of a hub's epochs within one pact, oldest first. It is empty if there is
// only one epoch. An epoch may have several parents, because members may reseed it from different
// epochs.
type Lineage []Fork

// Covers reports whether having seen the version at base implies having seen the version at origin.
// That holds if both are in the same epoch and base is not earlier, or if origin is in an ancestor
// of base's epoch and not after the fork.
func (l Lineage) Covers(base, origin Position) bool {
	switch {
	case base.IsZero() || origin.IsZero():
		return false
	case base.Epoch == origin.Epoch:
		return origin.Offset <= base.Offset
	case len(l) == 0:
		return false
	}
	var buf [8]Position
	reached := append(buf[:0], base)
	for i := 0; i < len(reached); i++ {
		at := reached[i]
		for _, f := range l {
			if f.Child != at.Epoch || f.From > at.Offset {
				continue
			}
			if f.Parent == origin.Epoch && origin.Offset <= f.At {
				return true
			}
			reached = addReached(reached, Position{Epoch: f.Parent, Offset: f.At})
		}
	}
	return false
}

// addReached appends p unless reached already includes at least as much of p's epoch.
func addReached(reached []Position, p Position) []Position {
	for _, r := range reached {
		if r.Epoch == p.Epoch && r.Offset >= p.Offset {
			return reached
		}
	}
	return append(reached, p)
}

// Canonical returns p in the oldest epoch that contains it. An epoch that began as a copy has its
// parent's entries at the same offsets.
func (l Lineage) Canonical(p Position) Position {
	for range len(l) {
		i := slices.IndexFunc(l, func(f Fork) bool { return f.Child == p.Epoch && f.From == 0 && p.Offset <= f.At })
		if i < 0 {
			break
		}
		p.Epoch = l[i].Parent
	}
	return p
}
