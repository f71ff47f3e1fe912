package core

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/threeway"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Codes of the holds of conflicts that an operator must resolve.
const (
	codeConflictAsk   = "conflict.ask"
	codeConflictMerge = "conflict.merge"
)

// Journal codes for the ops that resolve a conflict.
const (
	reasonPreferred = "conflict.preferred"
	reasonMerged    = "conflict.merged"
	reasonSame      = "conflict.same"
)

// maxTextMerges limits how often one edit is merged while other sites keep writing. After that the
// field is held.
const maxTextMerges = 3

// isConflictHold reports whether a hold is about a conflict.
func isConflictHold(h *Hold) bool { return h.Code == codeConflictAsk || h.Code == codeConflictMerge }

// receiveConflict enqueues a record when a conflict that this agent's edit lost opens or closes.
func (t *step) receiveConflict(r *crdt.Register) error {
	l, err := crdt.DecodeConflict(&r.Op)
	p := t.cfg.Pacts[r.Op.Key.Pact]
	if err != nil || p == nil || r.Op.Key.Type != p.Record || !t.isOwnAuthor(l.Loser.Author) {
		return nil
	}
	if field, ok := p.Field(l.Loser.Key.Field); ok && newestWins(field) && l.State != crdt.ConflictOpen { // applyConflictPolicies closes the holds of other policies
		err = t.closeConflictHolds(&l.Loser)
	}
	return errors.Join(err, t.enqueueInAllSystems(r.Op.Key))
}

// isOwnAuthor reports whether a is any incarnation of this agent.
func (t *step) isOwnAuthor(a crdt.Author) bool { return a.Site == t.cfg.Site && a.Agent == t.cfg.Agent }

// enqueueInAllSystems enqueues a read of a record in every system where it is linked.
func (t *step) enqueueInAllSystems(key crdt.Key) error {
	for _, system := range t.systemsOf(key.Pact) {
		sh, err := t.loadShadow(system, key.Record)
		if err == nil && sh != nil {
			err = t.enqueueNow(system, keyItem(sh.Key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// enqueueIfConflicted enqueues a read of a record that has open conflicts. Call it when a version's
// origin becomes known, because applyConflictPolicy waits for that.
func (t *step) enqueueIfConflicted(system string, sh *shadow.Record, key crdt.Key) error {
	open, err := inbox.ConflictsOf(t.tx, key)
	if err != nil || len(open) == 0 {
		return err
	}
	return t.enqueueNow(system, keyItem(sh.Key))
}

// newestWins reports whether a field's conflicts are left to the hub, where the newest edit wins.
func newestWins(f *pact.Field) bool { return f.Conflict == "" || f.Conflict == pact.PolicyNewest }

// applyConflictPolicies applies the pact's policies to the open conflicts that this agent's edits
// lost. The hub knows nothing of policies: each resolution is an ordinary op.
func (t *step) applyConflictPolicies(rc *recordCtx) error {
	open, err := inbox.ConflictsOf(t.tx, rc.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	waiting := map[crdt.OpID]bool{}
	for i := range open {
		c, ok, err := DecodeConflict(t.tx, &open[i])
		if err != nil {
			return err
		}
		if !ok || !t.isOwnAuthor(c.Loser.Author) {
			continue
		}
		waiting[c.Loser.ID()] = true
		if err := t.applyConflictPolicy(rc, &c); err != nil {
			return err
		}
	}
	for _, f := range rc.sys.Binding.Fields() {
		if field, ok := rc.pact.Field(f); !ok || newestWins(field) {
			continue
		}
		h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
		if err == nil && ok && isConflictHold(&h) && !waiting[h.Version] { // the conflict has been resolved
			err = t.closeHold(rc.system, rc.shadow.ID, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// applyConflictPolicy applies a field's policy to one conflict that this agent's edit lost.
func (t *step) applyConflictPolicy(rc *recordCtx, c *Conflict) error {
	cur := &c.Current
	if c.Winner.Field != c.Loser.Key.Field || cur.Origin.IsZero() || cur.Op.ID() == c.Loser.ID() || cur.Op.Stamp < c.Winner.Stamp {
		return nil // lost to a delete, or the current version is still in flight
	}
	mine, refusal, err := t.validateRestoredValue(rc.pact, c.Loser.Key, c.Loser.Value)
	if err != nil || refusal.Code != "" {
		return err
	}
	theirs, ok := readableValue(rc.pact, cur)
	if !ok {
		return nil
	}
	defended, err := t.loadDefendedEdit(rc.system, rc.shadow.ID, c.Loser.Key.Field)
	if err != nil {
		return err
	}
	isDefended, restates := defended.Op == c.Loser.ID(), !defended.Restates.Pred.IsZero()
	if mine.Equal(theirs) || isDefended && restates && defended.seenByWinner(c) {
		return t.restateWinner(rc, c, defended) // equal values are no conflict
	}
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, c.Loser.Key.Field)
	if err != nil || held && h.Outgoing && !isConflictHold(&h) {
		return err
	}
	if concurrent, err := t.isConcurrentCreate(rc, &c.Loser, &cur.Op); err != nil {
		return err
	} else if concurrent {
		return t.resolveConcurrentCreate(rc, c, mine)
	}
	if !isDefended || restates {
		return nil
	}
	field, _ := rc.pact.Field(c.Loser.Key.Field)
	preferred, prefers := field.Conflict.Preferred()
	switch {
	case prefers && preferred == t.cfg.Site && cur.Op.Author.Site != preferred:
		return t.emitPreferred(rc, c, mine, c.Loser.Base.Origin)
	case field.Conflict == pact.PolicyAsk:
		return t.holdConflict(rc, c, codeConflictAsk, "an edit made elsewhere at the same time is newer; a person decides which one stands")
	case mergesText(field):
		return t.mergeText(rc, c, defended, mine.AsText(), theirs.AsText())
	case field.Conflict == pact.PolicyMerge:
		return t.holdConflict(rc, c, codeConflictMerge, "both sides changed the field, and only texts can be merged")
	}
	return nil
}

// holdConflict holds a field whose local edit lost, so that it is not overwritten until the
// conflict is resolved.
func (t *step) holdConflict(rc *recordCtx, c *Conflict, code, message string) error {
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: c.Loser.Key.Field, Key: rc.shadow.Key, Code: code, Message: message,
		Outgoing: true, Version: c.Loser.ID(),
	})
}

// emitPreferred emits the preferred site's edit again with a stamp above the winner's. Unless seen
// covers the winner, the hub keeps the winner in a conflict record.
func (t *step) emitPreferred(rc *recordCtx, c *Conflict, mine value.Value, seen crdt.Position) error {
	op, ok, err := t.emitOp(opSpec{
		key: c.Loser.Key, value: mine, system: rc.system, when: editTime{class: crdt.EvidenceCommit}, code: reasonPreferred,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: seen}, above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	if sh := rc.shadow.Fields[c.Loser.Key.Field]; sh.Version.ID == c.Loser.ID() {
		t.setShadowField(rc, c.Loser.Key.Field, sh.Observed, op)
	}
	return t.finishConflict(rc, c, &defendedEdit{Op: op.ID})
}

// mergeText does a three-way merge of the losing text and the current one. It holds the field if
// their common ancestor is unknown or the changes overlap.
func (t *step) mergeText(rc *recordCtx, c *Conflict, defended *defendedEdit, mine, theirs string) error {
	if defended.Merges >= maxTextMerges {
		return t.holdConflict(rc, c, codeConflictMerge, fmt.Sprintf("the text was merged %d times, and others go on writing it", defended.Merges))
	}
	base, ok, err := t.findCommonAncestor(defended, &c.Current)
	if err != nil {
		return err
	}
	if !ok {
		return t.holdConflict(rc, c, codeConflictMerge, "both sides changed the text, and the one that both began with is not known here")
	}
	merged, overlaps := threeway.Merge(base, mine, theirs)
	if len(overlaps) > 0 { // a system may have changed line endings and whitespace throughout
		merged, overlaps = threeway.Merge(trimText(base), trimText(mine), trimText(theirs))
	}
	if len(overlaps) > 0 {
		return t.holdConflict(rc, c, codeConflictMerge, "both sides changed the same words, at "+formatLines(overlaps))
	}
	if merged == theirs {
		return t.restateWinner(rc, c, defended)
	}
	val := value.Text(merged)
	field, _ := rc.pact.Field(c.Loser.Key.Field)
	if err := pact.CheckValue(field, val); err != nil {
		return t.holdConflict(rc, c, codeConflictMerge, "the merged text does not fit: "+err.Error())
	}
	op, ok, err := t.emitOp(opSpec{
		key: c.Loser.Key, value: val, system: rc.system, when: editTime{class: crdt.EvidenceCommit}, code: reasonMerged,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	next := &defendedEdit{Op: op.ID, Merges: defended.Merges + 1, Ancestors: defended.Ancestors}
	next.addAncestor(ancestorText{ID: c.Current.Op.ID(), Origin: c.Current.Origin, Text: theirs})
	return t.finishConflict(rc, c, next)
}

// formatLines lists the first few line numbers for a message.
func formatLines(lines []int) string {
	const maxLines = 3
	var text []string
	for _, line := range lines[:min(len(lines), maxLines)] {
		text = append(text, fmt.Sprint("line ", line))
	}
	if len(lines) > maxLines {
		text = append(text, "and more")
	}
	return strings.Join(text, ", ")
}

// restateWinner closes a conflict whose loser equals the winner or was given up. It emits the
// current value again, based on both versions. The op has the lowest possible stamp, so that it
// never wins over a real edit.
func (t *step) restateWinner(rc *recordCtx, c *Conflict, defended *defendedEdit) error {
	val, ok := readableValue(rc.pact, &c.Current)
	if !ok || c.Current.Origin.IsZero() {
		return nil
	}
	op, ok, err := t.emitOp(opSpec{
		key: c.Loser.Key, value: val, system: rc.system, when: editTime{at: time.UnixMilli(0), class: crdt.EvidenceCommit}, code: reasonSame,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, above: c.Current.Op.Stamp,
	})
	if err != nil || !ok {
		return err
	}
	if sh := rc.shadow.Fields[c.Loser.Key.Field]; sh.Version.ID == c.Current.Op.ID() {
		t.setShadowField(rc, c.Loser.Key.Field, sh.Observed, op)
	}
	next := &defendedEdit{Op: op.ID, Restates: crdt.Base{Pred: c.Current.Op.ID(), Origin: c.Current.Origin}}
	if defended.Op == c.Current.Op.ID() { // the current version is itself a defended local edit
		next = defended
		next.Op = op.ID
	}
	return t.finishConflict(rc, c, next)
}

// seenByWinner reports whether the op that won over a restatement was based on the restated
// version.
func (c *defendedEdit) seenByWinner(conflict *Conflict) bool {
	base := conflict.Current.Op.Base
	return base.Pred == c.Restates.Pred ||
		conflict.Current.Op.ID() == conflict.Winner.ID && base.Origin.Epoch == c.Restates.Origin.Epoch && base.Origin.Offset >= c.Restates.Origin.Offset
}

// finishConflict stores the field's new defended edit and closes its conflict hold.
func (t *step) finishConflict(rc *recordCtx, c *Conflict, next *defendedEdit) error {
	f := c.Loser.Key.Field
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err == nil && held && isConflictHold(&h) {
		err = t.closeHold(rc.system, rc.shadow.ID, f)
	}
	return errors.Join(err, t.putDefendedEdit(rc.system, rc.shadow.ID, f, next), t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID))
}

// concedeConflict gives up the local edit behind a conflict hold. The current version is accepted
// and the conflict closes at every site. If that version is still in flight, it changes nothing and
// reports busy.
func (t *step) concedeConflict(h *Hold) (busy bool, err error) {
	sh, err := t.loadShadow(h.System, h.Record)
	p := t.pactOf(h.System)
	if err != nil || sh == nil || p == nil {
		return false, err
	}
	rc := &recordCtx{system: h.System, sys: t.cfg.Systems[h.System], pact: p, shadow: sh}
	c, found, err := t.findConflictByLoser(rc.key(h.Field), h.Version)
	switch {
	case err != nil:
		return false, err
	case found && c.State == crdt.ConflictOpen && c.Current.Origin.IsZero():
		return true, nil
	case found && c.State == crdt.ConflictOpen:
		err = t.restateWinner(rc, &c, &defendedEdit{})
	default:
		err = t.dropDefendedEdit(h.System, h.Record, h.Field)
	}
	return false, errors.Join(err, t.closeHold(h.System, h.Record, h.Field), t.enqueueNow(h.System, keyItem(sh.Key)))
}

// closeAgreedConflict closes the conflict of a field in which a user has entered the winning value.
func (t *step) closeAgreedConflict(rc *recordCtx, f crdt.Field) error {
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || !held || !isConflictHold(&h) {
		return err
	}
	busy, err := t.concedeConflict(&h)
	if busy {
		err = t.dropDefendedEdit(rc.system, rc.shadow.ID, f)
	}
	return err
}
