package crdttest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"golang.org/x/crypto/blake2b"

	"github.com/entente-sync/entente/crdt"
)

// JoinFunc is the signature of crdt.Join. It lets tests check deliberately broken joins.
type JoinFunc func(a, b *crdt.Register) *crdt.Register

// CheckJoinLaws returns an error for the first law that join violates on a, b and c. A join is
// commutative, associative, idempotent, an upper bound of its arguments, and has the zero Register
// as its identity.
func CheckJoinLaws(join JoinFunc, a, b, c *crdt.Register) error {
	var zero crdt.Register
	laws := []struct {
		name        string
		left, right *crdt.Register
	}{
		{"commutative", join(a, b), join(b, a)},
		{"associative", join(join(a, b), c), join(a, join(b, c))},
		{"idempotent", join(a, a), a},
		{"upper bound", join(join(a, b), b), join(a, b)},
		{"identity", join(&zero, a), a},
	}
	for _, law := range laws {
		if !SameRegister(law.left, law.right) {
			return fmt.Errorf("join is not %s: %+v and %+v", law.name, law.left, law.right)
		}
	}
	return nil
}

// SameRegister reports whether a and b have identical ops and origins.
func SameRegister(a, b *crdt.Register) bool {
	return a.Digest == b.Digest && a.Origin == b.Origin &&
		bytes.Equal(crdt.EncodeOp(&a.Op), crdt.EncodeOp(&b.Op))
}

// NaiveJoin is a reference implementation of the join. It sorts the versions by a string encoding
// and returns the last, with its lowest known origin.
func NaiveJoin(versions []crdt.Register) crdt.Register {
	type row struct {
		order, origin string
		register      crdt.Register
	}
	var rows []row
	for _, r := range versions {
		if r.Op.Stamp != 0 {
			rows = append(rows, row{sortable(&r.Op), sortableOrigin(r.Origin), r})
		}
	}
	if len(rows) == 0 {
		return crdt.Register{}
	}
	slices.SortFunc(rows, func(a, b row) int {
		return bytes.Compare([]byte(a.order+b.origin), []byte(b.order+a.origin)) // origins in descending order
	})
	return rows[len(rows)-1].register
}

func sortable(o *crdt.Op) string {
	b := binary.BigEndian.AppendUint64(nil, uint64(o.Stamp))
	b = append(b, o.Author.Site...)
	b = append(b, 0)
	b = append(b, o.Author.Agent...)
	b = append(b, 0)
	b = binary.BigEndian.AppendUint64(b, o.Author.Incarnation)
	b = binary.BigEndian.AppendUint64(b, uint64(o.Seq))
	digest := blake2b.Sum256(o.AppendCanonical(nil))
	return string(append(b, digest[:]...))
}

// sortableOrigin sorts an unknown origin after all known ones.
func sortableOrigin(p crdt.Position) string {
	if p.IsZero() {
		return string(bytes.Repeat([]byte{0xff}, 17))
	}
	b := binary.BigEndian.AppendUint64(nil, uint64(p.Epoch))
	return string(binary.BigEndian.AppendUint64(b, uint64(p.Offset)))
}

// Groupings joins versions in order, in every possible parenthesization, and calls visit with each
// result.
func Groupings(join JoinFunc, versions []crdt.Register, visit func(*crdt.Register)) {
	if len(versions) == 1 {
		visit(&versions[0])
		return
	}
	for cut := 1; cut < len(versions); cut++ {
		Groupings(join, versions[:cut], func(left *crdt.Register) {
			Groupings(join, versions[cut:], func(right *crdt.Register) { visit(join(left, right)) })
		})
	}
}
