package crdt

import (
	"bytes"
	"cmp"
)

// Register is a replica's newest version of one register. The zero Register was never written and
// is the identity of Join.
type Register struct {
	Op     Op
	Digest Digest   // of Op; cached because hashing is expensive
	Origin Position // the position at which Op first became current; zero if unknown
}

// NewRegister returns a Register for op and computes its digest.
func NewRegister(op Op, origin Position) Register {
	return Register{Op: op, Digest: op.Digest(), Origin: origin}
}

// IsZero reports whether r was never written.
func (r *Register) IsZero() bool { return r.Op.Stamp == 0 }

// Compare orders two versions of a register by stamp, author, sequence number and digest. It
// returns 0 only for the same op, and does not allocate. The digest decides only if an author has
// reused a sequence number. Copies of an op that differ only in their batches are the same op.
func (r *Register) Compare(s *Register) int {
	if c := cmp.Compare(r.Op.Stamp, s.Op.Stamp); c != 0 {
		return c
	}
	if c := r.Op.Author.Compare(s.Op.Author); c != 0 {
		return c
	}
	if c := cmp.Compare(r.Op.Seq, s.Op.Seq); c != 0 {
		return c
	}
	return bytes.Compare(r.Digest[:], s.Digest[:])
}

// Join returns the greater of two versions of a register. For equal versions it prefers a known
// origin, and then the lower one, so that the join is commutative, associative and idempotent in
// all fields.
func Join(a, b *Register) *Register {
	switch c := a.Compare(b); {
	case c > 0:
		return a
	case c < 0:
		return b
	case a.Origin.IsZero():
		return b
	case b.Origin.IsZero(), a.Origin.less(b.Origin):
		return a
	default:
		return b
	}
}

func (p Position) less(q Position) bool {
	if p.Epoch != q.Epoch {
		return p.Epoch < q.Epoch
	}
	return p.Offset < q.Offset
}
