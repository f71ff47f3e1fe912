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

// Codes of holds of fields whose conflict waits for a person.
const (
	codeAsk   = "conflict.ask"
	codeMerge = "conflict.merge"
)

// Why an op answers a conflict, as the journal says it.
const (
	whyPreferred = "conflict.preferred"
	whyMerged    = "conflict.merged"
	whySame      = "conflict.same"
)

// mergesMax bounds the merges that are made for one edit while others go on
// writing; then a person is asked.
const mergesMax = 3

// disputed reports whether a hold is about a conflict.
func disputed(h *Hold) bool { return h.Code == codeAsk || h.Code == codeMerge }

// lostRecord makes the systems look at a record when a conflict record of an edit made
// here opens or closes.
func (s *step) lostRecord(r *crdt.Register) error {
	l, err := crdt.DecodeConflict(&r.Op)
	p := s.cfg.Pacts[r.Op.Key.Pact]
	if err != nil || p == nil || r.Op.Key.Type != p.Record || !s.own(l.Loser.Author) {
		return nil
	}
	if field, ok := p.Field(l.Loser.Key.Field); ok && byTime(field) && l.State != crdt.ConflictOpen { // arbitrate ends the others
		err = s.decided(&l.Loser)
	}
	return errors.Join(err, s.lookAgain(r.Op.Key))
}

// own reports whether this agent is an author, in whatever life.
func (s *step) own(a crdt.Author) bool { return a.Site == s.cfg.Site && a.Agent == s.cfg.Agent }

// lookAgain puts a record on the list of every system that shows it.
func (s *step) lookAgain(key crdt.Key) error {
	for _, system := range s.systemsOf(key.Pact) {
		sh, err := s.shadow(system, key.Record)
		if err == nil && sh != nil {
			err = s.look(system, keyItem(sh.Key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decidable looks at a record again of which a version that its system shows was born:
// conflicts may have waited for that (see answer).
func (s *step) decidable(system string, sh *shadow.Record, key crdt.Key) error {
	open, err := inbox.ConflictsOf(s.tx, key)
	if err != nil || len(open) == 0 {
		return err
	}
	return s.look(system, keyItem(sh.Key))
}

// byTime reports whether the newest edit of a field stands, as the merge has it.
func byTime(f *pact.Field) bool { return f.Conflict == "" || f.Conflict == pact.PolicyNewest }

// arbitrate answers the conflicts that edits made here have lost, as the pact says.
// The merge knows none of this: an answer is an op like any other.
func (s *step) arbitrate(v *view) error {
	open, err := inbox.ConflictsOf(s.tx, v.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	waiting := map[crdt.OpID]bool{}
	for i := range open {
		c, ok, err := conflictOf(s.tx, &open[i])
		if err != nil {
			return err
		}
		if !ok || !s.own(c.Loser.Author) {
			continue
		}
		waiting[c.Loser.ID()] = true
		if err := s.answer(v, &c); err != nil {
			return err
		}
	}
	for _, f := range v.sys.Binding.Fields() {
		if field, ok := v.pact.Field(f); !ok || byTime(field) {
			continue
		}
		h, ok, err := s.holdOf(v.system, v.sh.ID, f)
		if err == nil && ok && disputed(&h) && !waiting[h.Version] { // somebody has decided
			err = s.free(v.system, v.sh.ID, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// answer follows the policy of one field whose edit lost.
func (s *step) answer(v *view, c *Conflict) error {
	cur := &c.Current
	if c.Winner.Field != c.Loser.Key.Field || cur.Origin.IsZero() || cur.Op.ID() == c.Loser.ID() || cur.Op.Stamp < c.Winner.Stamp {
		return nil // buried by a delete; or what stands is still on its way
	}
	mine, refusal, err := s.mayPut(v.pact, c.Loser.Key, c.Loser.Value)
	if err != nil || refusal.Code != "" {
		return err
	}
	theirs, ok := readable(v.pact, cur)
	if !ok {
		return nil
	}
	claimed, err := s.claim(v.system, v.sh.ID, c.Loser.Key.Field)
	if err != nil {
		return err
	}
	stands, restates := claimed.Op == c.Loser.ID(), !claimed.Restates.Pred.IsZero()
	if mine.Equal(theirs) || stands && restates && claimed.seenBy(c) {
		return s.restate(v, c, claimed) // rule 11
	}
	h, held, err := s.holdOf(v.system, v.sh.ID, c.Loser.Key.Field)
	if err != nil || held && h.Outgoing && !disputed(&h) {
		return err
	}
	if rivals, err := s.rivals(v, &c.Loser, &cur.Op); err != nil {
		return err
	} else if rivals {
		return s.meetRival(v, c, mine)
	}
	if !stands || restates {
		return nil
	}
	field, _ := v.pact.Field(c.Loser.Key.Field)
	preferred, prefers := field.Conflict.Preferred()
	switch {
	case prefers && preferred == s.cfg.Site && cur.Op.Author.Site != preferred:
		return s.insist(v, c, mine, c.Loser.Base.Origin)
	case field.Conflict == pact.PolicyAsk:
		return s.dispute(v, c, codeAsk, "an edit made elsewhere at the same time is newer; a person decides which one stands")
	case merges(field):
		return s.merge(v, c, claimed, mine.AsText(), theirs.AsText())
	case field.Conflict == pact.PolicyMerge:
		return s.dispute(v, c, codeMerge, "both sides changed the field, and only texts can be merged")
	}
	return nil
}

// dispute holds a field that shows an edit which lost. Nothing is written over it
// until somebody decides.
func (s *step) dispute(v *view, c *Conflict, code, message string) error {
	return s.hold(Hold{
		System: v.system, Record: v.sh.ID, Field: c.Loser.Key.Field, Key: v.sh.Key, Code: code, Message: message,
		Outgoing: true, Version: c.Loser.ID(),
	})
}

// insist says an edit of the preferred site again, as newer than what beat it. Unless
// seen covers that, the other side's edit is kept as a conflict, and not gone.
func (s *step) insist(v *view, c *Conflict, mine value.Value, seen crdt.Position) error {
	op, ok, err := s.say(draft{
		key: c.Loser.Key, value: mine, system: v.system, when: moment{class: crdt.EvidenceCommit}, why: whyPreferred,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: seen}, above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	if sh := v.sh.Fields[c.Loser.Key.Field]; sh.Version.ID == c.Loser.ID() {
		s.image(v, c.Loser.Key.Field, sh.Observed, op)
	}
	return s.answered(v, c, &claim{Op: op.ID})
}

// merge joins a text that lost with the one that stands, for which both must rest
// on a text that is known here.
func (s *step) merge(v *view, c *Conflict, claimed *claim, mine, theirs string) error {
	if claimed.Merges >= mergesMax {
		return s.dispute(v, c, codeMerge, fmt.Sprintf("the text was merged %d times, and others go on writing it", claimed.Merges))
	}
	base, ok, err := s.common(claimed, &c.Current)
	if err != nil {
		return err
	}
	if !ok {
		return s.dispute(v, c, codeMerge, "both sides changed the text, and the one that both began with is not known here")
	}
	merged, clashes := threeway.Merge(base, mine, theirs)
	if len(clashes) > 0 { // a system may have changed line ends and space everywhere
		merged, clashes = threeway.Merge(trimmed(base), trimmed(mine), trimmed(theirs))
	}
	if len(clashes) > 0 {
		return s.dispute(v, c, codeMerge, "both sides changed the same words, at "+linesOf(clashes))
	}
	if merged == theirs {
		return s.restate(v, c, claimed)
	}
	val := value.Text(merged)
	field, _ := v.pact.Field(c.Loser.Key.Field)
	if err := pact.CheckValue(field, val); err != nil {
		return s.dispute(v, c, codeMerge, "the merged text does not fit: "+err.Error())
	}
	op, ok, err := s.say(draft{
		key: c.Loser.Key, value: val, system: v.system, when: moment{class: crdt.EvidenceCommit}, why: whyMerged,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	next := &claim{Op: op.ID, Merges: claimed.Merges + 1, Seen: claimed.Seen}
	next.sees(seenText{ID: c.Current.Op.ID(), Birth: c.Current.Origin, Text: theirs})
	return s.answered(v, c, next)
}

// linesOf names lines for people, the first of them.
func linesOf(lines []int) string {
	const named = 3
	var text []string
	for _, line := range lines[:min(len(lines), named)] {
		text = append(text, fmt.Sprint("line ", line))
	}
	if len(lines) > named {
		text = append(text, "and more")
	}
	return strings.Join(text, ", ")
}

// restate closes the record of an edit that said nothing else, or that nobody
// stands for any more: what stands is said again by somebody who has seen both. It is
// no newer than what it repeats, so that it never beats an edit.
func (s *step) restate(v *view, c *Conflict, claimed *claim) error {
	val, ok := readable(v.pact, &c.Current)
	if !ok || c.Current.Origin.IsZero() {
		return nil
	}
	op, ok, err := s.say(draft{
		key: c.Loser.Key, value: val, system: v.system, when: moment{at: time.UnixMilli(0), class: crdt.EvidenceCommit}, why: whySame,
		base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, above: c.Current.Op.Stamp,
	})
	if err != nil || !ok {
		return err
	}
	if sh := v.sh.Fields[c.Loser.Key.Field]; sh.Version.ID == c.Current.Op.ID() {
		s.image(v, c.Loser.Key.Field, sh.Observed, op)
	}
	next := &claim{Op: op.ID, Restates: crdt.Base{Pred: c.Current.Op.ID(), Origin: c.Current.Origin}}
	if claimed.Op == c.Current.Op.ID() { // what stands is what people here said
		next = claimed
		next.Op = op.ID
	}
	return s.answered(v, c, next)
}

// seenBy reports whether the op that beat a restatement was made by somebody who had
// seen what it restates.
func (c *claim) seenBy(lost *Conflict) bool {
	base := lost.Current.Op.Base
	return base.Pred == c.Restates.Pred ||
		lost.Current.Op.ID() == lost.Winner.ID && base.Origin.Epoch == c.Restates.Origin.Epoch && base.Origin.Offset >= c.Restates.Origin.Offset
}

// answered notes what speaks for an edit now, and ends its hold.
func (s *step) answered(v *view, c *Conflict, next *claim) error {
	f := c.Loser.Key.Field
	h, held, err := s.holdOf(v.system, v.sh.ID, f)
	if err == nil && held && disputed(&h) {
		err = s.free(v.system, v.sh.ID, f)
	}
	return errors.Join(err, s.putClaim(v.system, v.sh.ID, f, next), s.spread(v.system, v.pact.Name, v.sh.ID))
}

// yield gives up the edit that a disputed field shows: what stands elsewhere is
// accepted, and the conflict closes on every side. busy means that what stands is
// still on its way.
func (s *step) yield(h *Hold) (busy bool, err error) {
	sh, err := s.shadow(h.System, h.Record)
	p := s.pactOf(h.System)
	if err != nil || sh == nil || p == nil {
		return false, err
	}
	v := &view{system: h.System, sys: s.cfg.Systems[h.System], pact: p, sh: sh}
	c, found, err := s.lostTo(v.key(h.Field), h.Version)
	switch {
	case err != nil:
		return false, err
	case found && c.State == crdt.ConflictOpen && c.Current.Origin.IsZero():
		return true, nil
	case found && c.State == crdt.ConflictOpen:
		err = s.restate(v, &c, &claim{})
	default:
		err = s.dropClaim(h.System, h.Record, h.Field)
	}
	return false, errors.Join(err, s.free(h.System, h.Record, h.Field), s.look(h.System, keyItem(sh.Key)))
}

// agreed closes the conflict of a field in which a person has just entered what
// stands elsewhere.
func (s *step) agreed(v *view, f crdt.Field) error {
	h, held, err := s.holdOf(v.system, v.sh.ID, f)
	if err != nil || !held || !disputed(&h) {
		return err
	}
	busy, err := s.yield(&h)
	if busy {
		err = s.dropClaim(v.system, v.sh.ID, f)
	}
	return err
}
