package plan

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file keeps what the agent needs to apply a conflict policy to an edit that may lose later. It stores the agent's newest
// edit of each field with such a policy. For the policy "merge", it also stores the values that the edit descends from, so that
// findCommonAncestor can find the base of a three-way merge.

// DefendedEdit is the local edit to which a field's conflict policy applies if the edit loses. It is the agent's newest edit of
// the field, or the op that the policy has since emitted in place of that edit. An older edit that lost stays a conflict. A field
// for which [NewestWins] is true has no defended edit.
type DefendedEdit struct {
	// Op is the op that carries the edit.
	Op crdt.OpID
	// Merges counts the consecutive merges made for the edit.
	Merges uint64
	// Restates is the version whose value Op repeats, or zero if Op has a value of its own. If Op
	// loses to an author who had seen that version, nothing is lost.
	Restates crdt.Base
	// Ancestors are the versions that Op descends from, oldest first. They are kept only for fields
	// with the merge policy.
	Ancestors []Ancestor
}

// Ancestor is the value of an ancestor version. Origin is set only if the version has been
// current in the feed.
type Ancestor struct {
	ID     crdt.OpID
	Origin crdt.Position
	Value  value.Value
}

// Limits of DefendedEdit.Ancestors.
const (
	maxAncestors     = 8
	maxAncestorBytes = 192 << 10
)

// defendedEdit returns the defended edit of f, or a zero DefendedEdit. The result must not be modified.
func defendedEdit(p *FieldPlanner, f crdt.Field) *DefendedEdit {
	return cmp.Or(p.Defended[f], &DefendedEdit{})
}

func setDefendedEdit(p *FieldPlanner, f crdt.Field, edit *DefendedEdit) {
	SetInMap(&p.Defended, f, edit)
	p.Do(SetDefended{f, edit})
}

// recordDefendedEdit stores op, an edit just emitted on base, if the field's conflict policy needs
// it.
func recordDefendedEdit(p *FieldPlanner, field *pact.Field, op crdt.OpID, base shadow.Version) {
	if NewestWins(field) {
		return
	}
	next := &DefendedEdit{Op: op}
	if merges(field) && !base.ID.IsZero() {
		old := defendedEdit(p, field.Name)
		if old.Op == base.ID {
			next.Ancestors = old.Ancestors
		}
		next.addAncestor(ancestorOf(p, field.Name, base, next.Ancestors))
	}
	setDefendedEdit(p, field.Name, next)
}

// addAncestor appends an ancestor and enforces the limits. It drops the second oldest ancestor first, and keeps the oldest
// ancestor as long as it can, because a site that was offline for long is most likely to have seen the oldest.
func (c *DefendedEdit) addAncestor(ancestor Ancestor) {
	c.Ancestors = append(slices.Clip(c.Ancestors), ancestor)
	size := func() (n int) {
		for i := range c.Ancestors {
			n += len(c.Ancestors[i].Value.Canonical())
		}
		return n
	}
	for len(c.Ancestors) > maxAncestors || len(c.Ancestors) > 1 && size() > maxAncestorBytes {
		// Of only two ancestors, the older is dropped.
		at := min(1, len(c.Ancestors)-2)
		c.Ancestors = slices.Delete(c.Ancestors, at, at+1)
	}
}

// ancestorOf returns the version v of f as an Ancestor, with its value. earlier lists the ancestors of v. ancestorOf must be
// called before the shadow is updated with the edit that was made on v.
func ancestorOf(p *FieldPlanner, f crdt.Field, v shadow.Version, earlier []Ancestor) Ancestor {
	out := Ancestor{ID: v.ID}
	r := openedRegister(p, sharedRegisters(p).Delivered(f))
	if val, ok := r.readable(); ok && r.Op.ID() == v.ID {
		out.Origin, out.Value = r.Origin, val
		return out
	}
	// A version that was current and has been replaced still has its own origin. A version that is pending, has lost or was
	// skipped by the feed may have only the origin of its base, which must not be stored as its own.
	inherited := slices.ContainsFunc(earlier, func(a Ancestor) bool { return a.Origin == v.Origin })
	if !inherited && pendingEntry(p, v.ID) == nil && conflictLostBy(p, f, v.ID) == nil {
		out.Origin = v.Origin
	}
	if observed := p.Shadow.Field(f).Observed.Tuple(); observed != nil {
		if val, problem := p.Sys.Binding.Get(f, observed); problem == nil {
			out.Value = withUnmappedParts(p, f, val, r)
		}
	}
	return out
}

// findCommonAncestor returns the newest value from which both the defended edit c and the current version r descend. loser is the
// op of c. ok is false if no such value is certain.
//
// r certainly descends from its predecessors. It descends from any other version that its author had seen only if no conflict
// occurred in between, because later versions do not contain the edit of a conflict's loser. No such conflict is possible if r
// and loser both continue the ancestor, and neither author has seen a later version in the feed.
func findCommonAncestor(p *FieldPlanner, c *DefendedEdit, loser *crdt.Op, r *Register) (val value.Value, ok bool) {
	preds := predecessorsOf(p, r)
	// A conflict whose winner is in harmless does not separate r from an ancestor: that winner is r itself, or r's author had not
	// seen it.
	harmless := []crdt.OpID{r.Op.ID(), loser.ID()}
	for _, ancestor := range slices.Backward(c.Ancestors) {
		if slices.Contains(preds, ancestor.ID) {
			return ancestor.Value, true
		}
		// The author of r had not seen this ancestor, so the search goes on with an older ancestor.
		if !p.Feed.Lineage.Covers(r.Op.Base.Origin, ancestor.Origin) {
			harmless = append(harmless, ancestor.ID)
			continue
		}
		bothContinue := r.Op.Base.Origin == ancestor.Origin && loser.Base.Origin == ancestor.Origin
		if bothContinue && !r.Op.Base.Pred.IsZero() && !p.IsOwnAuthor(r.Op.Author) {
			return ancestor.Value, true
		}
		// A version may have lost a conflict between ancestor and r. Offsets of different epochs cannot be compared, so a
		// conflict from another epoch counts as later.
		conflicted := slices.ContainsFunc(conflictsOf(p, r.Op.Key.Field), func(other Conflict) bool {
			isLater := other.Origin.Epoch != ancestor.Origin.Epoch || other.Origin.Offset > ancestor.Origin.Offset
			return isLater && other.Winner.ID != ancestor.ID && !slices.Contains(harmless, other.Winner.ID)
		})
		// After a conflict, the search goes on only if c is a merge. A merge adds the other site's changes as they are, so an
		// earlier ancestor serves too.
		if !conflicted || c.Merges == 0 {
			return ancestor.Value, !conflicted
		}
	}
	return val, false
}

// predecessorsOf returns the predecessor of r, that version's predecessor, and so on, as far as conflict
// records show them. The predecessor of a merge is the edit that lost, so the list leads through merges.
func predecessorsOf(p *FieldPlanner, r *Register) []crdt.OpID {
	all := conflictsOf(p, r.Op.Key.Field)
	preds := []crdt.OpID{r.Op.Base.Pred}
	for range all { // bounded, because a partner could forge a cycle
		i := slices.IndexFunc(all, func(c Conflict) bool { return c.Loser.ID() == preds[len(preds)-1] })
		if i < 0 {
			break
		}
		preds = append(preds, all[i].Loser.Base.Pred)
	}
	return preds
}

// seenByWinner reports whether cur, the op that won the conflict, was based on the version in c.Restates. Either cur is a direct
// edit of that version, or its author had read the feed up to that version.
func (c *DefendedEdit) seenByWinner(conflict *Conflict, cur *Register) bool {
	base := cur.Op.Base
	return base.Pred == c.Restates.Pred ||
		cur.Op.ID() == conflict.Winner.ID && base.Origin.Epoch == c.Restates.Origin.Epoch && base.Origin.Offset >= c.Restates.Origin.Offset
}

// Once this agent has merged another site's edit, that site no longer defends its edit. Until the agent has written the merge to
// its system, the local value lacks the other site's edit. If a user edits the field in that time, the new value must not simply
// replace the merge.

// rebaseEdit applies val, a local edit of the version base, to this agent's merge that the system does not have yet. It returns
// the result and the merge's version. It returns val and nil if there is no such merge, or if the changes overlap. The edit is
// then an ordinary concurrent edit.
//
// The shadow must keep its version after a rebased edit, so that the result gets written.
func rebaseEdit(p *FieldPlanner, field *pact.Field, val value.Value, base shadow.Version) (value.Value, *Register) {
	f, sh := field.Name, p.Shadow.Fields.Get(field.Name)
	if !merges(field) || sh.Observed == "" || sh.Version.ID != base.ID {
		return val, nil
	}
	onto := findUnwrittenMerge(p, f)
	theirs, readable := onto.readable()
	before, problem := p.Sys.Binding.Get(f, sh.Observed.Tuple())
	if !readable || problem != nil {
		return val, nil
	}
	merged, clash := mergeValues(field, withUnmappedParts(p, f, before, onto), withUnmappedParts(p, f, val, onto), theirs)
	if clash != "" || pact.CheckValue(field, merged) != nil {
		return val, nil
	}
	return merged, onto
}

// findUnwrittenMerge returns the field's defended op if that op combines the shadow's version with another version, and is not
// written to the system yet. Otherwise it returns a zero register.
func findUnwrittenMerge(p *FieldPlanner, f crdt.Field) *Register {
	written := p.Shadow.Field(f).Version
	defended := defendedEdit(p, f)
	// The system already has the defended op, or that op is a plain edit, which neither merges nor repeats another version.
	if defended.Op == written.ID || defended.Merges == 0 && defended.Restates.Pred.IsZero() {
		return noRegister
	}
	r := findOp(p, f, defended.Op)
	// The op must be newer than the shadow's version. An op that only repeats another version must also be based on the shadow's.
	if r.Op.Stamp <= written.Stamp || defended.Merges == 0 && r.Op.Base.Pred != written.ID {
		return noRegister
	}
	return r
}

// recordRebasedEdit is recordDefendedEdit for an op whose value rebaseEdit has based on onto.
func recordRebasedEdit(p *FieldPlanner, op crdt.OpID, onto *Register) {
	f := onto.Op.Key.Field
	old := defendedEdit(p, f)
	val, _ := onto.readable()
	next := &DefendedEdit{Op: op, Merges: 1, Ancestors: old.Ancestors}
	next.addAncestor(Ancestor{ID: onto.Op.ID(), Origin: onto.Origin, Value: val})
	setDefendedEdit(p, f, next)
}
