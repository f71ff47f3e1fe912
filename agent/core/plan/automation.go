package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles the changes that a system's automations make: its rules, triggers and bots. For example, the agent copies a
// comment to a resolved ticket, and a rule reopens the ticket. Such a change is shared like a user's edit, kept in the system, or
// reverted. captureAutomated is the entry point, and [Automation.Decide] has the decision. A change that an automation makes
// because of the agent's write is called a reaction.
//
// The last part of the file serves [Confirm]. It handles a rule that replaces a value while the agent is writing it.

const (
	// maxReactionDelay is how long after the agent's write an automation's change counts as a reaction
	// to it. No history shows what has set off a rule that runs in the background.
	maxReactionDelay = time.Minute
	// sameAction is how long after a change of status a comment counts as part of the same action.
	sameAction = 3 * time.Second
)

// automated describes the latest changes of a field, all of which automations have made.
type automated struct {
	// before is the record as it was without those changes.
	before *connectors.Record
	// newest is the index of the last such change in the history, or -1 if the history does not show the change.
	newest int
}

// undoAutomations returns the record as it was before automations made the latest changes of f. It walks the history backward
// from the values observed. It stops at a change that is not an automation's, before the history index from, or when the field
// has the values in stop, which may be nil.
//
// ok is false if there are no such changes, or if they only normalized a text.
func undoAutomations(p *FieldPlanner, f crdt.Field, observed, stop model.Tuple, from int) (a automated, ok bool) {
	locals := p.Locals(f)
	if !p.HasHistory(locals) {
		return a, false
	}
	before, undone := slices.Clone(observed), []int{}
	for i, c := range slices.Backward(p.Rec.History) {
		if !slices.Contains(locals, c.Field) {
			continue
		}
		if i < from || model.EqualTuple(before, stop) || !c.Actor.Automation || !c.New.Equal(before.Get(c.Field)) {
			break
		}
		before.Set(c.Field, c.Old)
		undone = append(undone, i)
	}
	if len(undone) == 0 || differsOnlyInForm(p, f, before, observed) {
		return a, false
	}
	rec := withFields(p, before)
	rec.History = slices.Clone(rec.History)
	for _, i := range undone {
		rec.History = slices.Delete(rec.History, i, i+1)
	}
	return automated{before: rec, newest: undone[0]}, true
}

// withFields returns a copy of the record in which some fields have other values.
func withFields(p *FieldPlanner, fields model.Tuple) *connectors.Record {
	rec := *p.Rec
	rec.Fields = model.OverlayFields(rec.Fields, fields)
	return &rec
}

// findAutomated returns the change that automations have made to f. ok is false if the field has no such change.
func findAutomated(p *FieldPlanner, f crdt.Field, observed model.Tuple) (a automated, ok bool) {
	// replaced is true if a rule is known to have changed f, although the history does not attribute a change to an automation.
	replaced := slices.Contains(p.pass.replaced, f) || changedByEntryWrite(p, f)
	if !replaced && len(p.Rec.History) == 0 {
		return a, false
	}
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	stop, complete := sh.Observed.Tuple().Only(locals)
	// After a restore of the system that an operator has accepted, all differences count as edits. And without the shadow's
	// values, there is no earlier state to compare with.
	if p.RestoreAccepted || sh.Observed == "" || !complete {
		return a, false
	}
	if replaced {
		return automated{before: withFields(p, stop), newest: -1}, !model.EqualTuple(observed, stop)
	}
	if changedByUser(p, locals) { // an automation may have undone an edit that was never read
		stop = nil
	}
	if a, ok = undoAutomations(p, f, observed, stop, 0); !ok || sh.Reverting == "" {
		return a, ok
	}
	// The automation has changed values that the agent was about to revert anyway, so the shadow's values count as the earlier
	// state.
	if before, _ := model.TupleOf(a.before.Fields, locals); before.Digest() == sh.Reverting {
		a.before.Fields = model.OverlayFields(a.before.Fields, sh.Observed.Tuple())
	}
	return a, true
}

// changedByEntryWrite reports whether f is a status that changed just after the agent added a comment or file, before the agent
// read the record back. A rule has most likely made such a change, even if the system has no history or runs its rules under a
// person's name.
func changedByEntryWrite(p *FieldPlanner, f crdt.Field) bool {
	in, locals := p.LastWrite, p.Locals(f)
	if !isPromptReadBack(p, in) || in.Kind != connectors.WriteAddEntry || !isStatus(p, f) || p.Shadow.Field(f).Debounce != nil {
		return false
	}
	changes, complete := newChanges(p, locals)
	if !complete {
		return true
	}
	entries := p.Rec.Children[in.Collection]
	added := model.IndexOfEntry(entries, in.Receipt.Entry)
	changes = lists.Filter(changes, func(c connectors.Change) bool { return slices.Contains(locals, c.Field) })
	// The history must have exactly one change of the status, in a person's name. undoAutomations finds a change that the history
	// attributes to an automation.
	if added < 0 || len(changes) != 1 || changes[0].Actor.Automation {
		return false
	}
	// Such rules reopen or start a ticket. If a new or started ticket is resolved or put on hold in a person's name, that person
	// did it.
	now, _ := p.Observed(f)
	if statusStep(p, f, p.Shadow.Field(f).Observed.Tuple()) >= 0 && statusStep(p, f, now) < 0 {
		return false
	}
	delay := changes[0].At.Sub(entries[added].At)
	return delay >= 0 && delay < time.Second
}

// isPromptReadBack reports whether the intent in, which may be nil, is a successful write that began at most maxWriteTime ago.
func isPromptReadBack(p *FieldPlanner, in *Intent) bool {
	return in != nil && in.State == IntentDone && p.Now-in.CalledMillis <= maxWriteTime.Milliseconds()
}

// isStatus reports whether f is the field that says how far the work on a record is.
func isStatus(p *FieldPlanner, f crdt.Field) bool {
	field := p.PactField(f)
	isEnumOrText := field.Type == pact.TypeEnum || field.Type == pact.TypeText
	namedLikeStatus := f == "status" || f == "state" && field.Type == pact.TypeEnum
	return isEnumOrText && (namedLikeStatus || p.Sys.Binding.UsesTransitions(f))
}

// statusStep returns 0 if local is the status of a new record, such as "new". It returns 1 for the status that the pact lists
// next, such as "in_progress". It returns -1 for any other status, and if f is no status.
func statusStep(p *FieldPlanner, f crdt.Field, local model.Tuple) int {
	field := p.PactField(f)
	val, problem := p.Sys.Binding.Get(f, local)
	if problem != nil || !isStatus(p, f) {
		return -1
	}
	// An administrator may have paired the status directly with a status of another system. listed is its value without the pair.
	if listed, paired := pairOf(p, f, local); paired {
		val = listed
	}
	isInitial := func(name string) bool {
		return slices.Contains([]string{"new", "open", "to_do", "todo", "backlog"}, name)
	}
	if field.Type == pact.TypeText && isInitial(val.AsText()) {
		return 0
	}
	initial := slices.IndexFunc(field.Values, isInitial)
	if step := slices.Index(field.Values, val.AsText()) - initial; initial >= 0 && (step == 0 || step == 1) {
		return step
	}
	return -1
}

// captureAutomated handles a change of f by an automation, if that change is not to be shared. It first captures any edit that a
// user made before the automation ran. It then keeps the automation's value in the system, or starts to revert it.
//
// captured is false if no automation has changed f, or if the change is to be shared. The caller then captures f as usual.
func captureAutomated(p *FieldPlanner, f crdt.Field, observed model.Tuple) (captured bool) {
	a, ok := findAutomated(p, f, observed)
	if !ok {
		return false
	}
	want := desiredRegister(p, f)
	if want.Op.ID() != p.Shadow.Field(f).Version.ID && mapsTo(p, f, observed, want) {
		return false // the pact has a newer version with this very value
	}
	before, _ := model.TupleOf(a.before.Fields, p.Locals(f))
	facts := inspectAutomated(p, f, a, before, observed, want)
	action := facts.Decide()
	if action == AutomationShare {
		return false
	}
	// A user's earlier edit is captured from the record as it was before the automation ran.
	restore := p.useView(View{Sys: p.Sys, Rec: a.before})
	captureValue(p, f, before)
	restore()
	sh := p.Shadow.Fields.Get(f)
	if !sh.Observed.Equal(before) {
		// The user's earlier edit is held or debounced, so the automation's change has to wait too.
		return true
	}
	// A revert writes the shadow's version back, so the shadow must have one.
	if action == AutomationRevert && !sh.Version.ID.IsZero() {
		startRevert(p, f, observed)
		return true
	}
	if !facts.Superseded {
		p.Note(f, journal.KeptLocal, sh.Version.ID, "")
	}
	setUnshared(p, f, observed, sh.Version, automationReason(p))
	return true
}

// Automation describes a change of a scalar or set element by one of the system's rules or bots.
type Automation struct {
	// Policy is the binding's setting for changes by automations.
	Policy model.AutomationPolicy
	// Receives is true if the binding writes the pact's values to the field.
	Receives bool
	// MayWrite is true if the pact lets this site change the field.
	MayWrite bool

	// Unsubscribe is true if the field is a consent, and the automation has set it to unsubscribed.
	Unsubscribe bool
	// OptIn is true if the field is a consent, and the automation has set it to any other value.
	OptIn bool

	// Refused is true if the change answers the agent's write of this very field, as when a rule sets a priority back. Sharing
	// the change would undo the edit of a user in another system.
	Refused bool

	// Reaction is true if the change follows a write of the agent, and no action of a user. The facts below are set only for a
	// reaction.
	Reaction bool
	// Superseded is true if the pact has a newer version of the field, which the agent has yet to write.
	Superseded bool
	// Historical is true if the agent's writes only copied content from before the sync began, such as old comments.
	Historical bool
	// Outdated is true if the automation has changed a status because of comments that are no newer than that status. For
	// example, the agent copies the comment that explains a resolution, and a rule reopens the resolved ticket.
	Outdated bool
}

// AutomationAction is the decision about an [Automation].
type AutomationAction string

// Automation actions.
const (
	AutomationShare  AutomationAction = "share"  // capture it as an edit
	AutomationKeep   AutomationAction = "keep"   // leave it in the system, until a newer version is written
	AutomationRevert AutomationAction = "revert" // write the previous value back
)

// Decide returns what happens to the change.
func (a Automation) Decide() AutomationAction {
	// An opt-in that is a reaction is reverted, because no rule can give a person's consent.
	revert := a.Policy == model.AutomationRevert || a.Outdated || a.Reaction && a.OptIn
	switch {
	case a.Unsubscribe:
		return AutomationShare
	case a.Superseded:
		return AutomationKeep
	case revert && a.Receives:
		return AutomationRevert
	case revert, a.Refused, a.Historical, a.Policy == model.AutomationLocal, !a.MayWrite:
		return AutomationKeep
	}
	return AutomationShare
}

// automationReason returns the reason that the shadow stores for an automation's change that is not shared.
func automationReason(p *FieldPlanner) shadow.Unshared {
	if sharesAutomations(p) {
		return shadow.UnsharedReaction
	}
	return shadow.UnsharedAutomation
}

// sharesAutomations reports whether the binding's policy is to share the changes of automations, which is the default.
func sharesAutomations(p *FieldPlanner) bool {
	return p.Sys.OnAutomation == "" || p.Sys.OnAutomation == model.AutomationShare
}

// inspectAutomated gathers the facts about the change a, which took f from before to observed. want is the pact's version of f.
// For a reaction, it also stores the edit time to use in p.pass.backdated.
func inspectAutomated(p *FieldPlanner, f crdt.Field, a automated, before, observed model.Tuple, want *Register) Automation {
	field, known := p.Pact.FieldForRegister(f)
	facts := Automation{
		Policy: p.Sys.OnAutomation, Receives: p.Sys.Binding.Receives(f), MayWrite: known && field.MayWrite(p.Config.Site),
		Unsubscribe: prevails(p, f, observed), Refused: refusesWrite(p, f, a),
	}
	facts.OptIn = isRanked(p, f) && !facts.Unsubscribe
	at := time.UnixMilli(p.systemNow())
	if a.newest >= 0 {
		if at = p.Rec.History[a.newest].At; !FollowsOwnWrite(p.Rec, a.newest, maxReactionDelay) {
			return facts
		}
	}
	c := findCause(p, at.Add(-maxReactionDelay), at)
	if !c.found {
		return facts
	}
	sh, past := p.Shadow.Fields.Get(f), backfilledUntil(p)
	// past is the time up to which the record's content belongs to a backfill, or 0.
	facts.Reaction, facts.Historical = true, past > 0 && c.millis <= past
	facts.Superseded = facts.Receives && compareVersion(want, sh.Version) == VersionNewer
	// A rule that ran inside an update has reacted to the update, and not to a comment or file.
	inUpdate := p.LastWrite != nil && !p.LastWrite.IsEntryWrite() && (a.newest < 0 || p.Rec.History[a.newest].Actor == OwnRule)
	// The change is harmless if the field's new value still stands for the pact's value.
	harmless := sh.Observed.Equal(before) && mapsTo(p, f, observed, want)
	// An old comment must not move an old ticket out of its first status either: the copy would differ from its source for good.
	chosen := isChosenStatus(p, f, before, want) || facts.Historical && isStatus(p, f)
	// Each comment or file explains only one reaction, so the agent reverts at most once for each.
	if !inUpdate && !harmless && sh.Reverts < c.entries && chosen {
		// copiedFirst is true if the agent copied the comments before it wrote the status, which came from another agent. The
		// order of the agent's own writes is known even if the sites' clocks differ.
		copiedFirst := sh.Observed.Equal(before) && !p.IsOwnAuthor(sh.Version.ID.Author) && c.copiedMillis <= sh.WroteMillis
		facts.Outdated = copiedFirst || c.entryMillis <= statusDeadline(p, f, a.before, before)
	}
	// The reaction is dated at its cause. If a user wrote a comment and edited the field in one action, the user's edit then
	// wins.
	// caused is the time of the cause on the system's clock, less sameAction. The edit time moves back to it, but by at most
	// maxReactionDelay, and never forward.
	caused := time.UnixMilli(c.millis + p.Self.AheadMillis).Add(p.ClockAhead - sameAction)
	SetInMap(&p.pass.backdated, f, at.Add(-min(max(at.Sub(caused), 0), maxReactionDelay)))
	return facts
}

// refusesWrite reports whether the change a of f was made in the agent's write of f, or directly follows it.
func refusesWrite(p *FieldPlanner, f crdt.Field, a automated) bool {
	if a.newest < 0 {
		return slices.Contains(p.pass.replaced, f)
	}
	// The change must be close to the write. At any later time, a person may have made it under the agent's account.
	if c := p.Rec.History[a.newest]; c.Actor == OwnRule {
		return isWriting(p.LastWrite, f) && c.At.Sub(time.UnixMilli(p.Shadow.Field(f).WroteMillis)) <= time.Second
	}
	return FollowsOwnWriteOf(p.Rec, a.newest, p.Locals(f), maxReactionDelay)
}

// isChosenStatus reports whether somebody has chosen the value local. For a status, that is any value but the status of a new
// record. For any enum, it is also true if the pact's version, want, is an edit of an earlier version.
func isChosenStatus(p *FieldPlanner, f crdt.Field, local model.Tuple, want *Register) bool {
	return p.PactField(f).Type == pact.TypeEnum && !want.Op.Base.Pred.IsZero() || isStatus(p, f) && statusStep(p, f, local) != 0
}

// statusDeadline returns the time, on the hub's clock, up to which a comment cannot be a response to the status local. That is
// about the time at which the status was set in this system. If another agent has sent the status, comments from the same action
// as the status change are covered too. rec is the record in which f has that status.
func statusDeadline(p *FieldPlanner, f crdt.Field, rec *connectors.Record, local model.Tuple) int64 {
	sh, toHub := p.Shadow.Fields.Get(f), -p.ClockAhead.Milliseconds()-p.Self.AheadMillis
	if sh.Observed.Equal(local) && !p.IsOwnAuthor(sh.Version.ID.Author) {
		return max(sh.WroteMillis+toHub, sh.Version.Stamp.Millis()+sameAction.Milliseconds())
	}
	at := sh.Version.Stamp.Millis()
	if last, ok := LastChange(rec.History, p.Locals(f)); ok && !sh.Observed.Equal(local) {
		at = model.Millis(last.At) + toHub
	}
	return at - MinClockCorrection.Milliseconds()
}

// cause describes the agent's writes to which an automation may have reacted.
type cause struct {
	// found is true if there is such a write.
	found bool
	// millis is when a user made the newest of the changes that the agent has written, on the hub's clock. It is 0 if the agent
	// has only added notes.
	millis int64
	// entries counts the writes that added a comment, a file or a note.
	entries uint64
	// entryMillis is like millis, but only for comments and files.
	entryMillis int64
	// copiedMillis is when the agent added the last of those comments and files, on the system's clock.
	copiedMillis int64
}

// findCause returns the agent's writes between two times on the system's clock. It returns a zero cause if a person added a
// comment or file under the agent's account in that time.
func findCause(p *FieldPlanner, from, to time.Time) (c cause) {
	within := func(e *connectors.Entry) bool {
		return !e.At.Before(from) && !e.At.After(to.Add(MinClockCorrection))
	}
	for _, note := range Notes(p.Rec) {
		if within(&note) {
			c.entries++
		}
	}
	for _, rule := range p.Sys.Binding.Collections() {
		entries := p.Rec.Children[rule.Collection()]
		for i := range entries {
			e := &entries[i]
			if !e.Author.Self || !within(e) {
				continue
			}
			stamp, copied := copiedAt(p, rule, e)
			if !copied {
				return cause{}
			}
			c.entries, c.entryMillis = c.entries+1, max(c.entryMillis, stamp.Millis())
			c.copiedMillis = max(c.copiedMillis, e.At.UnixMilli())
		}
	}
	c.found, c.millis = c.entries > 0, c.entryMillis
	for _, sh := range p.Shadow.Fields.All() {
		if sh.WroteMillis >= from.UnixMilli() {
			c.found, c.millis = true, max(c.millis, sh.Version.Stamp.Millis())
		}
	}
	return c
}

// Replacement describes a write of a choice, such as a status or a person, for which the system stored another choice. The
// history does not show the replacement as a second change.
type Replacement struct {
	// Create is true if the write created the record.
	Create bool
	// Unchanged is true if the write was an update, and the field still has its previous value.
	Unchanged bool
	// Valid is true if the stored value converts to a pact value other than null.
	Valid bool
	// Initial is true if the agent wrote the status of a new record, such as New.
	Initial bool
	// Started is true if the system stored the status that follows that first status, such as In Progress.
	Started bool
}

// ByRule reports whether a rule chose the stored value, which needs no operator. Otherwise the system may
// have ignored the write, for example for lack of a permission. Neither value is sent to other sites.
func (r Replacement) ByRule() bool {
	switch {
	case !r.Valid:
		return false
	case r.Create:
		// No system needs a permission or a transition for the first status, so only a rule can have replaced it.
		return r.Initial
	case r.Unchanged:
		// An example is the rule "an assigned ticket is in progress".
		return r.Initial && r.Started
	}
	return true
}

// shareIfUnset sends a value that the system gave to a new copy, such as a default assignee, if the pact never had a value for f.
// The op is dated at the record's creation, so that any user's edit wins over it.
func shareIfUnset(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	want := desiredRegister(p, f)
	if field, ok := p.Pact.FieldForRegister(f); !ok || !want.IsZero() || !sendsField(p, f) || !field.MayWrite(p.Config.Site) {
		return
	}
	val, problem := outgoingValue(p, f, observed)
	if problem != nil {
		holdUnmappableEdit(p, f, problem)
		return
	}
	if val.IsNull() {
		setSynced(p, f, observed, shadow.Version{})
		return
	}
	life := desiredRegister(p, crdt.FieldLifecycle)
	emitEdit(p, f, observed, val, editBase{}, EditTime{At: life.Op.Stamp.Time().Add(p.ClockAhead), Class: crdt.EvidenceHistory})
}

// setBySystem reports whether the system has chosen the value of a field that a create left out. That is the case if the history
// has a change of the field, if the field has a person such as a default assignee, or if it is a computed column. Other defaults
// count as the system's form of an empty field.
func setBySystem(p *FieldPlanner, f crdt.Field) bool {
	field, ok := p.Pact.Field(f)
	_, changed := lastChangeOf(p, f)
	return ok && (changed || field.Type == pact.TypePerson || field.Column != nil && field.Column.Generate == "computed")
}

// storedValue returns the local values that a write of f left, before automations changed them.
func storedValue(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple) model.Tuple {
	if len(p.Rec.History) == 0 {
		return observed
	}
	locals := p.Locals(f)
	if actual, _ := model.TupleOf(p.Rec.Fields, locals); !model.EqualTuple(observed, actual) {
		return observed
	}
	changes, _ := newChanges(p, locals)
	if a, ok := undoAutomations(p, f, observed, model.Overlay(observed, w.Writes), len(p.Rec.History)-len(changes)); ok {
		observed, _ = model.TupleOf(a.before.Fields, locals)
	}
	return observed
}

// replacedOnWrite reports whether the system stored another choice than the agent wrote in w. It is false for texts, numbers and
// times, because systems normalize such values.
func replacedOnWrite(p *FieldPlanner, f crdt.Field, w FieldWrite, stored model.Tuple) bool {
	field := p.PactField(f)
	choice := len(field.Choices()) > 0 || field.Type == pact.TypePerson || field.Type == pact.TypeBool
	return choice && valueIgnored(p, f, stored, model.Overlay(stored, w.Writes))
}

// replacedByRule reports whether the system stored another choice than w wrote, and that counts as a rule's change. It never
// counts as such if the binding reverts the changes of automations, because writing again would have the same result. Nor does it
// for a consent, or for a field that depends on a status, as a resolution does.
func replacedByRule(p *FieldPlanner, f crdt.Field, w FieldWrite, stored model.Tuple) bool {
	if !replacedOnWrite(p, f, w, stored) || p.Sys.OnAutomation == model.AutomationRevert || isRanked(p, f) || statusOf(p, f) != "" {
		return false
	}
	val, problem := p.Sys.Binding.Get(f, stored)
	return Replacement{
		Create: w.Before == nil, Unchanged: w.Before != nil && convertsTo(p, f, w.Before, val), Valid: problem == nil && !val.IsNull(),
		Initial: statusStep(p, f, model.Overlay(stored, w.Writes)) == 0, Started: statusStep(p, f, stored) == 1,
	}.ByRule()
}
