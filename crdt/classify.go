package crdt

import "slices"

// Verdict is the outcome of applying an op to the current version of its register.
type Verdict uint8

// Verdicts.
const (
	// VerdictFirst means that the register was empty. The op becomes current.
	VerdictFirst Verdict = iota + 1
	// VerdictDuplicate means that the op is already current. Nothing changes.
	VerdictDuplicate
	// VerdictReplace means that the op's author had seen the current version. The op becomes
	// current without a conflict.
	VerdictReplace
	// VerdictSuperseded means that a version which is kept was based on this op. Nothing changes.
	VerdictSuperseded
	// VerdictWon means that the op is concurrent and greater by Register.Compare. It becomes
	// current, and the previous version becomes a conflict record.
	VerdictWon
	// VerdictLost means that the op is concurrent and lesser. It becomes a conflict record.
	VerdictLost
	// VerdictMalformed means that the op's author had seen the current version but its stamp is not
	// greater. The op is refused permanently.
	VerdictMalformed
)

// IsCurrent reports whether the op became the current version.
func (v Verdict) IsCurrent() bool {
	return v == VerdictFirst || v == VerdictReplace || v == VerdictWon
}

func (v Verdict) String() string {
	names := [...]string{"none", "first", "duplicate", "replace", "superseded", "won", "lost", "malformed"}
	if int(v) < len(names) {
		return names[v]
	}
	return "unknown"
}

// Classify applies the conflict rule to op and the current version cur.
//
// op has seen cur only if op.Base.Pred is cur or op.Base.Origin covers cur's origin (see
// Lineage.Covers). Having the same author is not enough, because one agent may serve two systems
// whose users have not seen each other's edits. A greater stamp is not enough either.
//
// loserPreds holds the Base.Pred of each losing op in the register's open conflict records. An op
// among them is superseded, because a later edit based on it is kept.
func Classify(cur, op *Register, lineage Lineage, loserPreds []OpID) Verdict {
	if cur.IsZero() {
		return VerdictFirst
	}
	order := op.Compare(cur)
	if order == 0 {
		return VerdictDuplicate
	}
	id := op.Op.ID()
	if cur.Op.Base.Pred == id && !id.IsZero() || slices.Contains(loserPreds, id) {
		return VerdictSuperseded
	}
	if HasSeen(&op.Op, cur, lineage) {
		if op.Op.Stamp <= cur.Op.Stamp {
			return VerdictMalformed
		}
		return VerdictReplace
	}
	if order > 0 {
		return VerdictWon
	}
	return VerdictLost
}

// HasSeen reports whether op's author had seen cur.
func HasSeen(op *Op, cur *Register, lineage Lineage) bool { return op.Base.HasSeen(cur, lineage) }

// HasSeen reports whether the author of an edit with base b had seen cur: b.Pred is cur, or
// b.Origin covers cur's origin.
func (b Base) HasSeen(cur *Register, lineage Lineage) bool {
	if !b.Pred.IsZero() && b.Pred == cur.Op.ID() {
		return true
	}
	return lineage.Covers(b.Origin, cur.Origin)
}
