package fields

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/fields/rules"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

const (
	// maxReactionDelay is how long after the agent's write an automation's change counts as a reaction
	// to it. For a backfilled record it is model.EchoWindow, because a bulk load delays automations.
	maxReactionDelay = 2 * time.Minute
	// sameAction is how long after a change of status a comment counts as part of the same action.
	sameAction = 3 * time.Second
)

// automated is the change that automations have made to a field since it was last set otherwise.
type automated struct {
	before *connectors.Record // the record without that change
	newest int                // index of its last entry in the history, or -1 if the history has none
}

// undoAutomations returns the record as it was before the newest changes of f, as long as automations
// made them. It goes back no further than the history entry from, and the values in stop, which may be
// nil. ok is false if there are no such changes, or they only normalized a text.
func undoAutomations(rc *record.Context, f crdt.Field, observed, stop model.Tuple, from int) (a automated, ok bool) {
	locals := rc.Sys.Binding.Locals(f)
	if !history.Covers(&rc.Sys.Capabilities, locals) {
		return a, false
	}
	before, undone := maps.Clone(observed), []int{}
	for i, c := range slices.Backward(rc.Rec.History) {
		if !slices.Contains(locals, c.Field) {
			continue
		}
		if i < from || model.EqualTuple(before, stop) || !c.Actor.Automation || !c.New.Equal(before[c.Field]) {
			break
		}
		before[c.Field], undone = c.Old, append(undone, i)
	}
	if len(undone) == 0 || differsOnlyInForm(rc, f, before, observed) {
		return a, false
	}
	rec := withFields(rc, before)
	rec.History = slices.Clone(rec.History)
	for _, i := range undone {
		rec.History = slices.Delete(rec.History, i, i+1)
	}
	return automated{before: rec, newest: undone[0]}, true
}

// withFields returns a copy of the record in which some fields have other values.
func withFields(rc *record.Context, fields model.Tuple) *connectors.Record {
	rec := *rc.Rec
	rec.Fields = model.Overlay(rec.Fields, fields)
	return &rec
}

// findAutomated returns the change that automations have made to f, if there is one.
func findAutomated(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (a automated, ok bool) {
	sh, locals := rc.Shadow.Fields.Get(f), rc.Sys.Binding.Locals(f)
	stop, complete := model.TupleOf(sh.Observed.Tuple(), locals)
	if rc.Released || sh.Observed == "" || !complete {
		return a, false
	}
	if slices.Contains(rc.Replaced, f) || changedByEntryWrite(t, rc, f) {
		return automated{before: withFields(rc, stop), newest: -1}, !model.EqualTuple(observed, stop)
	}
	if changedByUser(rc, locals) { // an automation may have undone an edit that was never read
		stop = nil
	}
	if a, ok = undoAutomations(rc, f, observed, stop, 0); !ok || sh.Reverting == "" {
		return a, ok
	}
	if before, _ := model.TupleOf(a.before.Fields, locals); model.Digest(before) == sh.Reverting {
		a.before.Fields = model.Overlay(a.before.Fields, sh.Observed.Tuple())
	}
	return a, true
}

// changedByEntryWrite reports whether f is a status that changed in the moment between the agent's
// adding a comment or file and its reading the record back. That is most likely a rule's change, also
// if the system has no history or runs its rules under a person's name.
func changedByEntryWrite(t *txn.Txn, rc *record.Context, f crdt.Field) bool {
	in, locals := rc.LastWrite, rc.Sys.Binding.Locals(f)
	if !isPromptReadBack(t, in) || in.Kind != connectors.WriteAddEntry || !isStatus(rc, f) || rc.Shadow.Fields.Get(f).Debounce != nil {
		return false
	}
	changes, complete := newChanges(rc, locals)
	if !complete {
		return true
	}
	entries := rc.Rec.Children[in.Collection]
	added := slices.IndexFunc(entries, func(e connectors.Entry) bool { return e.Key == in.Receipt.Entry })
	changes = slices.DeleteFunc(slices.Clone(changes), func(c connectors.Change) bool { return !slices.Contains(locals, c.Field) })
	if added < 0 || len(changes) != 1 || changes[0].Actor.Automation {
		return false
	}
	delay := changes[0].At.Sub(entries[added].At)
	return delay >= 0 && delay < time.Second
}

// isPromptReadBack reports whether the write in, which may be nil, has succeeded only just now.
func isPromptReadBack(t *txn.Txn, in *intents.Intent) bool {
	return in != nil && in.State == intents.StateDone && t.Now-in.CalledMillis <= maxWriteTime.Milliseconds()
}

// isStatus reports whether f is the field that says how far the work on a record is.
func isStatus(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	return ok && (field.Type == pact.TypeEnum || field.Type == pact.TypeText) && (f == "status" || f == "state" && field.Type == pact.TypeEnum || rc.Sys.Binding.UsesTransitions(f))
}

// statusStep returns 0 if local is the status of a new record, 1 if it is the one that the pact lists
// next, and otherwise -1.
func statusStep(rc *record.Context, f crdt.Field, local model.Tuple) int {
	field, ok := rc.Pact.Field(f)
	val, problem := rc.Sys.Binding.Get(f, local)
	if !ok || problem != nil || !isStatus(rc, f) {
		return -1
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

// captureAutomated captures a field that an automation has changed, and reports whether it did. It
// leaves a change that is shared to the caller.
func captureAutomated(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (captured bool, err error) {
	a, ok := findAutomated(t, rc, f, observed)
	if !ok {
		return false, nil
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return false, err
	}
	if want.Op.ID() != rc.Shadow.Fields.Get(f).Version.ID && MapsTo(t, rc, f, observed, &want) {
		return false, nil // the pact has a newer version with this very value
	}
	before, _ := model.TupleOf(a.before.Fields, rc.Sys.Binding.Locals(f))
	facts, err := inspectAutomated(t, rc, f, a, before, observed, &want)
	action := facts.Decide()
	if err != nil || action == rules.AutomationShare {
		return false, err
	}
	actual := rc.Rec
	rc.Rec = a.before
	err = captureValue(t, rc, f, before)
	rc.Rec = actual
	sh := rc.Shadow.Fields.Get(f)
	if err != nil || !sh.Observed.Equal(before) {
		return true, err // a user's edit is held or debounced
	}
	if action == rules.AutomationRevert && !sh.Version.ID.IsZero() {
		startRevert(t, rc, f, observed)
		return true, nil
	}
	if !facts.Superseded {
		rc.JournalField(t, f, journal.KeptLocal, sh.Version.ID, "")
	}
	record.SetUnsharedField(t, rc, f, observed, sh.Version, automationReason(rc))
	return true, nil
}

// automationReason returns why a change by an automation is not shared, if it is not.
func automationReason(rc *record.Context) shadow.Unshared {
	if sharesAutomations(rc) {
		return shadow.UnsharedReaction
	}
	return shadow.UnsharedAutomation
}

func sharesAutomations(rc *record.Context) bool {
	return rc.Sys.OnAutomation == "" || rc.Sys.OnAutomation == model.AutomationShare
}

// inspectAutomated gathers the facts about a change of f from before to observed. For a reaction, it
// sets rc.Backdated. want is the pact's version.
func inspectAutomated(t *txn.Txn, rc *record.Context, f crdt.Field, a automated, before, observed model.Tuple, want *crdt.Register) (rules.Automation, error) {
	field, known := rc.Pact.FieldForRegister(f)
	facts := rules.Automation{
		Policy: rc.Sys.OnAutomation, Receives: rc.Sys.Binding.Receives(f), MayWrite: known && field.MayWrite(t.Config.Site),
		Unsubscribe: showsUnsubscribe(rc, f, observed),
	}
	facts.OptIn = isConsent(rc, f) && !facts.Unsubscribe
	past, err := intents.BackfilledUntil(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return facts, err
	}
	at, window := time.UnixMilli(t.SystemNow(rc.ClockAhead)), maxReactionDelay
	if past > 0 {
		window = model.EchoWindow
	}
	if a.newest >= 0 {
		if at = rc.Rec.History[a.newest].At; !history.FollowsOwnWrite(rc.Rec, a.newest, window) {
			return facts, nil
		}
	}
	c, err := findCause(t, rc, at.Add(-window), at)
	if err != nil || !c.found {
		return facts, err
	}
	sh := rc.Shadow.Fields.Get(f)
	facts.Reaction, facts.Historical = true, past > 0 && c.millis <= past
	facts.Superseded = facts.Receives && compareVersion(want, sh.Version) == rules.VersionNewer
	// A rule that ran inside an update reacted to that. And each entry explains only one reaction.
	inUpdate := rc.LastWrite != nil && !rc.LastWrite.IsEntryWrite() && (a.newest < 0 || rc.Rec.History[a.newest].Actor == history.OwnRule)
	harmless := sh.Observed.Equal(before) && MapsTo(t, rc, f, observed, want)
	// An old comment does not start an old ticket either: the copy would differ from its source for good.
	chosen := isChosenStatus(rc, f, before, want) || facts.Historical && isStatus(rc, f)
	if !inUpdate && !harmless && sh.Reverts < c.entries && chosen {
		facts.Outdated = c.entryMillis <= statusDeadline(t, rc, f, a.before, before)
	}
	// The reaction is dated at its cause, so that it loses to an edit that a user made along with that.
	caused := time.UnixMilli(c.millis + t.Self.AheadMillis).Add(rc.ClockAhead - sameAction)
	if rc.Backdated == nil {
		rc.Backdated = map[crdt.Field]time.Time{}
	}
	rc.Backdated[f] = at.Add(-min(max(at.Sub(caused), 0), maxReactionDelay))
	return facts, nil
}

// isChosenStatus reports whether local is a status other than that of a new record, or the value of
// another enum that has been edited. want is the pact's version of f.
func isChosenStatus(rc *record.Context, f crdt.Field, local model.Tuple, want *crdt.Register) bool {
	field, ok := rc.Pact.Field(f)
	return ok && field.Type == pact.TypeEnum && !want.Op.Base.Pred.IsZero() || isStatus(rc, f) && statusStep(rc, f, local) != 0
}

// statusDeadline returns the time, on the hub's clock, up to which a comment is not a response to the
// status local, which f has in rec: until the status was set in this system, or as part of the same action.
func statusDeadline(t *txn.Txn, rc *record.Context, f crdt.Field, rec *connectors.Record, local model.Tuple) int64 {
	sh, toHub := rc.Shadow.Fields.Get(f), -rc.ClockAhead.Milliseconds()-t.Self.AheadMillis
	if sh.Observed.Equal(local) && !t.IsOwnAuthor(sh.Version.ID.Author) {
		return max(sh.WroteMillis+toHub, sh.Version.Stamp.Millis()+sameAction.Milliseconds())
	}
	at := sh.Version.Stamp.Millis()
	if last, ok := history.LastChange(rec.History, rc.Sys.Binding.Locals(f)); ok && !sh.Observed.Equal(local) {
		at = model.Millis(last.At) + toHub
	}
	return at - history.MinClockCorrection.Milliseconds()
}

// cause describes the agent's writes to which an automation may have reacted. Its times are when users
// made the newest of the written changes, on the hub's clock. They are 0 for notes.
type cause struct {
	found       bool
	millis      int64
	entries     uint64 // how many of the writes added a comment, a file or a note
	entryMillis int64
}

// findCause returns the agent's writes between two times on the system's clock. It finds none if a
// person added an entry under the agent's account in that time.
func findCause(t *txn.Txn, rc *record.Context, from, to time.Time) (c cause, err error) {
	within := func(e *connectors.Entry) bool {
		return !e.At.Before(from) && !e.At.After(to.Add(history.MinClockCorrection))
	}
	for _, note := range history.Notes(rc.Rec) {
		if within(&note) {
			c.entries++
		}
	}
	for _, rule := range rc.Sys.Binding.Collections() {
		entries := rc.Rec.Children[rule.Collection()]
		if !slices.ContainsFunc(entries, func(e connectors.Entry) bool { return e.Author.Self && within(&e) }) {
			continue
		}
		links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
		if err != nil {
			return c, err
		}
		for i := range entries {
			e := &entries[i]
			if !e.Author.Self || !within(e) {
				continue
			}
			child, copied := copiedEntry(t, rc, e, links)
			if !copied {
				return cause{}, nil
			}
			life, err := t.DesiredRegister(rc.ChildKey(rule.Field(), child, crdt.FieldLifecycle))
			if err != nil {
				return c, err
			}
			c.entries, c.entryMillis = c.entries+1, max(c.entryMillis, life.Op.Stamp.Millis())
		}
	}
	c.found, c.millis = c.entries > 0, c.entryMillis
	for _, sh := range rc.Shadow.Fields.All() {
		if sh.WroteMillis >= from.UnixMilli() {
			c.found, c.millis = true, max(c.millis, sh.Version.Stamp.Millis())
		}
	}
	return c, nil
}

// copiedEntry returns the shared entry of which e, an entry by the agent's account, is the copy.
func copiedEntry(t *txn.Txn, rc *record.Context, e *connectors.Entry, links map[string]shadow.EntryLink) (child crdt.RecordID, ok bool) {
	if link, linked := links[e.Key]; linked {
		return link.Child, !link.CreatedHere
	}
	return t.CorrelatedID(rc.Pact, e.Correlation)
}

// shareIfUnset sends a value that the system gave to a new copy, if the pact never had one for f. The
// op is dated at the record's creation, so that any user's edit wins over it.
func shareIfUnset(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if field, ok := rc.Pact.FieldForRegister(f); !ok || !want.IsZero() || !rc.Sys.Binding.Sends(f) || !field.MayWrite(t.Config.Site) {
		return nil
	}
	val, problem := outgoingValue(rc, f, observed)
	if problem != nil {
		return refs.HoldUnmappableEdit(t, rc, f, problem)
	}
	if val.IsNull() {
		record.SetShadowField(t, rc, f, observed, shadow.Version{})
		return nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	return emitEdit(t, rc, f, observed, val, editBase{}, history.EditTime{At: life.Op.Stamp.Time().Add(rc.ClockAhead), Class: crdt.EvidenceHistory})
}

// setBySystem reports whether a field that a create left out was then set by an automation, has a default
// assignee, or is a generated column. Other defaults count as the system's form of an empty field.
func setBySystem(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	_, changed := history.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	return ok && (changed || field.Type == pact.TypePerson || field.Column != nil && field.Column.Generate == "computed")
}

// storedValue returns the local values that a write of f left, before automations changed them.
func storedValue(rc *record.Context, f crdt.Field, w intents.Field, observed model.Tuple) model.Tuple {
	locals := rc.Sys.Binding.Locals(f)
	if actual, _ := model.TupleOf(rc.Rec.Fields, locals); !model.EqualTuple(observed, actual) {
		return observed
	}
	changes, _ := newChanges(rc, locals)
	if a, ok := undoAutomations(rc, f, observed, model.Overlay(observed, w.Writes), len(rc.Rec.History)-len(changes)); ok {
		observed, _ = model.TupleOf(a.before.Fields, locals)
	}
	return observed
}

// replacedOnWrite reports whether the system stored another choice than the one that was
// written. Texts, numbers and times are left out, because systems normalize them.
func replacedOnWrite(rc *record.Context, f crdt.Field, w intents.Field, stored model.Tuple) bool {
	field, ok := rc.Pact.Field(f)
	choice := ok && (len(field.Choices()) > 0 || field.Type == pact.TypePerson || field.Type == pact.TypeBool)
	return choice && valueIgnored(rc, f, stored, model.Overlay(stored, w.Writes))
}

// replacedByRule reports whether the other choice that the system stored for w is a rule's change. If
// the binding reverts such changes, writing again would have the same result, so it is not one.
func replacedByRule(rc *record.Context, f crdt.Field, w intents.Field, stored model.Tuple) bool {
	if rc.Sys.OnAutomation == model.AutomationRevert || isConsent(rc, f) || !replacedOnWrite(rc, f, w, stored) {
		return false
	}
	val, problem := rc.Sys.Binding.Get(f, stored)
	return rules.Replacement{
		Create: w.Before == nil, Unchanged: w.Before != nil && convertsTo(rc, f, w.Before, val), Valid: problem == nil && !val.IsNull(),
		Initial: statusStep(rc, f, model.Overlay(stored, w.Writes)) == 0, Started: statusStep(rc, f, stored) == 1,
	}.ByRule()
}
