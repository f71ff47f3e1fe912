package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles two sites that have edited the same field at the same time. The hub keeps the newest edit, and stores the
// losing edit in a conflict record. The pact may have another policy for the field: prefer one site, merge the edits, or ask an
// operator. The agent whose edit lost applies that policy with ordinary ops. It does so only for its newest edit of the field,
// which is called the defended edit. [ResolveConflicts] is the entry point.
//
// The loser is the op that lost, and mine is its value. cur is the field's current version, and theirs is its value. To restate a
// version is to emit its value again, based on both sides of a conflict. That closes the conflict at every site.

// Conflict is a conflict record of the planned record.
type Conflict struct {
	crdt.Conflict
	// Origin is the position of the conflict record in the feed. It is set only in the results of conflictsOf.
	Origin crdt.Position
	// Restorable is true if this site may write the losing value again. It is set only in FieldFacts.Lost.
	Restorable bool
	// Value is the losing value. It is set only in FieldFacts.Lost.
	Value value.Value
}

// Journal codes for the ops that resolve a conflict.
const (
	reasonPreferred = "conflict.preferred"
	reasonMerged    = "conflict.merged"
	reasonSame      = "conflict.same"
)

// maxMerges limits how often one edit is merged while other sites keep writing. After that the
// field is held.
const maxMerges = 3

// NewestWins reports whether a field's conflicts are left to the hub, where the newest edit wins. That is not so for a consent,
// whose values have a rank.
func NewestWins(f *pact.Field) bool {
	return f.Policy() == pact.PolicyNewest && kindOfType(f.Type).rank(value.Null()) == RankByTime
}

// ResolveConflicts applies the pact's policies to the open conflicts that this agent's edits have lost.
func ResolveConflicts(p *FieldPlanner) {
	p = newPass(p)
	lost := p.Lost
	for i := range lost {
		applyConflictPolicy(p, &lost[i])
	}
	for _, f := range p.Sys.Binding.Fields() {
		if field, ok := p.Pact.Field(f); !ok || NewestWins(field) {
			continue
		}
		h, _ := fieldHold(p, f)
		if h.IsConflict() && !slices.ContainsFunc(lost, func(c Conflict) bool { return c.Loser.ID() == h.Version }) {
			closeFieldHold(p, f) // the conflict has been resolved
		}
	}
}

// applyConflictPolicy applies a field's policy to one conflict that this agent's edit lost.
func applyConflictPolicy(p *FieldPlanner, c *Conflict) {
	f := c.Loser.Key.Field
	if c.Winner.Field != f || !c.Restorable {
		return // the edit lost to a delete, or this site may not write it again
	}
	cur, mine := desiredRegister(p, f), c.Value
	theirs, readable := cur.readable()
	// The policy needs the winner or a later version, readable and delivered by the feed. Until then, cur may be an op in the
	// outbox, the loser itself, or older than the winner.
	if !readable || cur.Origin.IsZero() || cur.Op.ID() == c.Loser.ID() || cur.Op.Stamp < c.Winner.Stamp {
		return // the current version is still in flight
	}
	defended, sh := defendedEdit(p, f), p.Shadow.Fields.Get(f)
	isDefended, restates := defended.Op == c.Loser.ID(), !defended.Restates.Pred.IsZero()
	field, known := p.Pact.Field(f)
	newestWins := known && NewestWins(field)
	switch h, _ := fieldHold(p, f); {
	case mine.Equal(theirs), isDefended && restates && defended.seenByWinner(c, cur):
		// Nothing is lost: the values are equal, or the losing op only repeated a version that the winner had seen.
		restateWinner(p, c, defended)
	case cur.Op.Base.Pred == c.Loser.ID():
		// The current op is based on the loser, so the edits were not concurrent. The op is signed, and the hub's conflict record
		// is not, so the op is believed.
	case pactPrevails(p, cur):
		// The current value is an unsubscribe, which no policy replaces.
	case RankOf(p.Pact, c.Loser.Key, mine) == RankPrevails:
		// The loser is an unsubscribe. It lost to an edit that had seen only another, later unsubscribe; see Op.SetStamp.
		emitPreferred(p, c, mine, c.Loser.Base.Origin)
	case sh.Person != shadow.PersonShared && sh.Version.ID == cur.Op.ID():
		// The system has accepted the winning version of a person field, but has kept a person of its own.
		resolveKeptPerson(p, c, defended, mine, theirs)
	case h.Outgoing && !h.IsConflict():
		// A newer local edit is held, so the losing edit is left alone.
	case p.Pact.PrimaryKey && c.Loser.Base == (crdt.Base{}) && c.Loser.Stamp.Millis() == 0:
		// The loser was only the default of a new column; see defaultTime.
		restateWinner(p, c, defended)
	case isConcurrentCreate(p, &c.Loser, &cur.Op):
		resolveConcurrentCreate(p, c, mine, theirs)
	case newestWins:
		if !keepLaterChangeTime(p, field, c, cur) && (!isDefended || !restates) {
			askIfUnordered(p, c, cur)
		}
	case isDefended && !restates:
		defendEdit(p, c, defended, cur)
	}
}

// defendEdit applies the policy prefer, ask or merge to a defended edit that has lost to cur.
func defendEdit(p *FieldPlanner, c *Conflict, defended *DefendedEdit, cur *Register) {
	field, ok := p.Pact.Field(c.Loser.Key.Field)
	if !ok {
		return
	}
	preferred, prefers := field.Conflict.Preferred()
	switch {
	case prefers && preferred == p.Config.Site && cur.Op.Author.Site != preferred:
		emitPreferred(p, c, c.Value, c.Loser.Base.Origin)
	case field.Conflict == pact.PolicyAsk:
		holdConflict(p, c, model.CodeConflictAsk, "a concurrent edit on another side is newer; restore the local edit or skip it")
	case merges(field):
		mergeEdits(p, c, defended, cur)
	case field.Conflict == pact.PolicyMerge:
		holdConflict(p, c, model.CodeConflictMerge, "both sides changed the field, and only texts, addresses and items can be merged")
	}
}

// resolveKeptPerson closes the conflict of a person field in which the winning version has not overwritten the local person, so
// that nothing was lost. If the winner is an unassignment, and the system still has the losing assignee, the assignment is sent
// again and wins. mine is the losing value, and theirs is the current value.
func resolveKeptPerson(p *FieldPlanner, c *Conflict, defended *DefendedEdit, mine, theirs value.Value) {
	f := c.Loser.Key.Field
	local, problem := p.Sys.Binding.Get(f, p.Shadow.Field(f).Observed.Tuple())
	if theirs.IsNull() && problem == nil && local.Equal(mine) {
		emitPreferred(p, c, mine, desiredRegister(p, f).Origin)
		return
	}
	restateWinner(p, c, defended)
}

// holdConflict holds a field whose local edit lost, so that it is not overwritten until the
// conflict is resolved.
func holdConflict(p *FieldPlanner, c *Conflict, code, message string) {
	openFieldHold(p, conflictHold(c, code, message))
}

func conflictHold(c *Conflict, code, message string) model.Hold {
	return model.Hold{
		Field: c.Loser.Key.Field, Code: code, Message: message,
		Outgoing: true, Version: c.Loser.ID(),
	}
}

// emitPreferred makes a losing edit win: it emits the value mine again, with a stamp above the winner's. seen is the origin of
// the new op's base. Unless seen covers the former winner, the hub keeps that winner in a conflict record.
func emitPreferred(p *FieldPlanner, c *Conflict, mine value.Value, seen crdt.Position) {
	f := c.Loser.Key.Field
	op, ok := p.Emit(&Op{
		Key: c.Loser.Key, Value: mine, When: EditTime{Class: crdt.EvidenceCommit}, Code: reasonPreferred,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: seen}, Above: max(desiredRegister(p, f).Op.Stamp, c.Loser.Stamp),
	})
	if !ok {
		return
	}
	if sh := p.Shadow.Fields.Get(f); sh.Version.ID == c.Loser.ID() {
		setSynced(p, f, sh.Observed.Tuple(), op)
	}
	finishConflict(p, f, &DefendedEdit{Op: op.ID})
}

// mergeEdits does a three-way merge of the losing value and the value of cur, and emits the result. It holds the field if the
// common ancestor of the two values is unknown, if the changes overlap, or if the pact does not allow the result.
func mergeEdits(p *FieldPlanner, c *Conflict, defended *DefendedEdit, cur *Register) {
	field, _ := p.Pact.Field(c.Loser.Key.Field)
	noun := "text"
	if field.Type.HasParts() {
		noun = "value"
	}
	if defended.Merges >= maxMerges {
		holdConflict(p, c, model.CodeConflictMerge, fmt.Sprintf("the %s was merged %d times, and other sides keep editing it", noun, defended.Merges))
		return
	}
	base, ok := findCommonAncestor(p, defended, &c.Loser, cur)
	// A list of items needs no ancestor if one side has set the list without having seen any version. That side has added all its
	// items.
	eitherSawNothing := len(defended.Ancestors) == 0 && c.Loser.Base == crdt.Base{} || cur.Op.Base == crdt.Base{}
	ok = ok || field.Type == pact.TypeItems && eitherSawNothing
	if !ok {
		// The conflict record that shows the ancestor of another site's merge may be later in the feed than that merge.
		h := conflictHold(c, model.CodeConflictMerge, "both sides changed the "+noun+", and their common base version is unknown")
		if h.Quiet = !p.IsCaughtUp(); h.Quiet {
			p.WaitLonger("the feed may still deliver the base of a merge")
		}
		openFieldHold(p, h)
		return
	}
	val, clash := mergeValues(field, base, c.Value, cur.Value)
	if clash != "" {
		holdConflict(p, c, model.CodeConflictMerge, clash)
		return
	}
	if val.Equal(cur.Value) {
		restateWinner(p, c, defended)
		return
	}
	if err := pact.CheckValue(field, val); err != nil {
		holdConflict(p, c, model.CodeConflictMerge, "the sync does not allow the merged "+noun+": "+err.Error())
		return
	}
	op, ok := p.Emit(&Op{
		Key: c.Loser.Key, Value: val, When: EditTime{Class: crdt.EvidenceCommit}, Code: reasonMerged,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: cur.Origin}, Above: max(cur.Op.Stamp, c.Loser.Stamp),
	})
	if !ok {
		return
	}
	next := &DefendedEdit{Op: op.ID, Merges: defended.Merges + 1, Ancestors: defended.Ancestors}
	next.addAncestor(Ancestor{ID: cur.Op.ID(), Origin: cur.Origin, Value: cur.Value})
	finishConflict(p, field.Name, next)
}

// KeepWinner closes a conflict in favor of the current version, at an operator's request.
func KeepWinner(p *FieldPlanner, c crdt.Conflict) {
	p = newPass(p)
	restateWinner(p, &Conflict{Conflict: c}, defendedEdit(p, c.Loser.Key.Field))
	p.Requeue()
}

// restateWinner closes a conflict whose loser equals the winner or was given up. It emits the current value again, based on both
// versions. The op has the lowest possible stamp, so that it never wins over a real edit.
func restateWinner(p *FieldPlanner, c *Conflict, defended *DefendedEdit) {
	f := c.Loser.Key.Field
	cur := desiredRegister(p, f)
	val, ok := cur.readable()
	if !ok || cur.Origin.IsZero() {
		return
	}
	op, ok := p.Emit(&Op{
		Key: c.Loser.Key, Value: val, When: EditTime{At: time.UnixMilli(0), Class: crdt.EvidenceCommit}, Code: reasonSame,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: cur.Origin}, Above: cur.Op.Stamp,
	})
	if !ok {
		return
	}
	if sh := p.Shadow.Fields.Get(f); sh.Version.ID == cur.Op.ID() {
		setSynced(p, f, sh.Observed.Tuple(), op)
		setPersonState(p, f, sh.Person, sh.PartnerHasOwn)
	}
	// The new op may lose a conflict too. Restates then shows that it had no value of its own.
	next := DefendedEdit{Restates: crdt.Base{Pred: cur.Op.ID(), Origin: cur.Origin}}
	if defended.Op == cur.Op.ID() { // the current version is itself a defended local edit
		next = *defended
	}
	next.Op = op.ID
	finishConflict(p, f, &next)
}

// finishConflict stores the field's new defended edit and closes its conflict hold.
func finishConflict(p *FieldPlanner, f crdt.Field, next *DefendedEdit) {
	if h, _ := fieldHold(p, f); h.IsConflict() {
		closeFieldHold(p, f)
	}
	setDefendedEdit(p, f, next)
	p.Do(WakeOtherSystems)
}

// Concede gives up loser, the local edit behind the conflict hold of f. The current version is accepted, and the conflict closes
// at every site. busy is true if the feed has not delivered the current version yet. Concede then adds no action.
func Concede(p *FieldPlanner, f crdt.Field, loser crdt.OpID) (busy bool) {
	p = newPass(p)
	return concede(p, f, loser)
}

func concede(p *FieldPlanner, f crdt.Field, loser crdt.OpID) (busy bool) {
	switch c := conflictLostBy(p, f, loser); {
	case c == nil || c.State != crdt.ConflictOpen:
		setDefendedEdit(p, f, nil)
	case desiredRegister(p, f).Origin.IsZero():
		return true
	default:
		restateWinner(p, c, &DefendedEdit{})
	}
	closeFieldHold(p, f)
	p.Requeue()
	return false
}

// closeIfAgreed closes the conflict of a field in which a user has entered the winning value.
func closeIfAgreed(p *FieldPlanner, f crdt.Field) {
	if h, _ := fieldHold(p, f); h.IsConflict() && concede(p, f, h.Version) {
		setDefendedEdit(p, f, nil)
	}
}

// conflictLostBy returns the conflict of f that op lost, or nil.
func conflictLostBy(p *FieldPlanner, f crdt.Field, op crdt.OpID) *Conflict {
	all := conflictsOf(p, f)
	if i := slices.IndexFunc(all, func(c Conflict) bool { return c.Loser.ID() == op }); i >= 0 {
		return &all[i]
	}
	return nil
}

// When two sites concurrently share records with the same natural key, the hub keeps the newer
// value of each field. The losing site then applies its System.OnInitialSync.

// isConcurrentCreate reports whether System.OnInitialSync, and not the time, decides between the local op mine and the remote op
// theirs. Neither op may have a base, and both must predate the local link, so that neither author can have seen the other's op.
func isConcurrentCreate(p *FieldPlanner, mine, theirs *crdt.Op) bool {
	hasPolicy := len(p.Pact.Key) > 0 && p.Sys.OnInitialSync != "" && p.Sys.OnInitialSync != model.InitialSyncNewest
	eitherHasBase := mine.Base != (crdt.Base{}) || theirs.Base != (crdt.Base{})
	if !hasPolicy || mine.Key.Field.IsPart() || eitherHasBase || p.Shadow.Field(mine.Key.Field).Version.ID != mine.ID() {
		return false
	}
	link := desiredRegister(p, crdt.LinkField(p.Config.Site, p.System))
	return max(mine.Stamp, theirs.Stamp).Millis() <= link.Op.Stamp.Millis()
}

// resolveConcurrentCreate applies System.OnInitialSync to the conflict of a concurrent create.
func resolveConcurrentCreate(p *FieldPlanner, c *Conflict, mine, theirs value.Value) {
	switch p.Sys.OnInitialSync {
	case model.InitialSyncLocal:
		keepReplaced(p, c.Loser.Key.Field, theirs)
		emitPreferred(p, c, mine, desiredRegister(p, c.Loser.Key.Field).Origin)
	case model.InitialSyncHold, model.InitialSyncAsk:
		holdConflict(p, c, model.CodeConflictAsk, "both sides created the record with different values; restore the local value or skip it")
	default:
		keepReplaced(p, c.Loser.Key.Field, mine)
		restateWinner(p, c, &DefendedEdit{})
	}
}

// Until the hub has a local edit, the only copy of the edit outside the agent's store is in the system. So a concurrent version
// must not overwrite the edit before the hub has acknowledged the edit.

// undecidedEdit returns the local edit for which a write of the version r must wait, or nil. If the
// field's conflict policy may still make that edit win (see DefendedEdit), the wait lasts until the
// feed has delivered the outcome.
func undecidedEdit(p *FieldPlanner, f crdt.Field, r *Register) *outbox.Entry {
	if len(pendingOps(p)) == 0 || pactPrevails(p, r) { // no concurrent edit can win over an unsubscribe
		return nil
	}
	edit, defended := editAtRisk(p, f, r)
	if !defended {
		if e := awaitedForOrder(p, f, r); e != nil {
			return e
		}
	}
	e := pendingEntry(p, edit)
	if e == nil || !e.Acked {
		return e
	}
	// The hub has the edit, but the local feed has not reached it, so the agent does not know yet whether it has lost.
	if (defended || isConcurrentCreate(p, &e.Op, &r.Op)) && e.Offset > p.Feed.Offset {
		return e
	}
	return nil
}

// editAtRisk returns the local op that writing r would overwrite, or zero. For a field with a conflict policy, that op is the
// defended edit, and defended is true. For any other field, it is the shadow's version, provided that this version is still in
// the outbox and r is not based on it.
func editAtRisk(p *FieldPlanner, f crdt.Field, r *Register) (edit crdt.OpID, defended bool) {
	if field, ok := p.Pact.Field(f); ok && !NewestWins(field) {
		if op := defendedEdit(p, f).Op; op != r.Op.ID() {
			return op, true
		}
		return edit, false
	}
	// seen walks back from r through its predecessors in the outbox. If it reaches the shadow's version, r is based on that
	// version.
	observed, seen := p.Shadow.Field(f).Version.ID, r.Op.Base.Pred
	for _, e := range slices.Backward(pendingOps(p)) {
		switch e.Op.ID() {
		case seen:
			// r descends from this pending op, because the systems of one agent sync with each other without the hub.
			seen = e.Op.Base.Pred
		case observed:
			return observed, false
		}
	}
	return edit, false
}

// pendingEntry returns the outbox's entry of an op of the record, or nil.
func pendingEntry(p *FieldPlanner, op crdt.OpID) *outbox.Entry {
	for _, e := range pendingOps(p) {
		if e.Op.ID() == op {
			return e
		}
	}
	return nil
}
