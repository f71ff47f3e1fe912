package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file serves "entente verify" and the sweep. [Compare] finds the fields in which a local record differs from the pact, and
// gives a reason for each: the change may be on its way, held, intended by a setting, or a drift that nothing would correct.
// [Distrust] starts the repair of a field.
//
// A field is "versioned" if it has one register, unlike a counter. A one-way copy is a record that receives fields and sends none.
// A tracker is a system whose issues follow those of an upstream project.

// Difference is a field whose local value does not represent the pact's.
type Difference struct {
	// Field is the field that differs. For a set, it is the register of the element.
	Field  crdt.Field
	Reason verified.Reason
	// Code is the shadow.Unshared that says why the local value was not shared. It is set for verified.Kept, and for
	// verified.Drifted if a rule of the system is the cause.
	Code string
	// Outgoing is true if a repair is to send the local value, and not to overwrite it. It is set only for verified.Drifted.
	Outgoing bool
	// Hold is set for verified.Held. The hold may not be open yet.
	Hold model.Hold
}

// Compare returns the mapped fields in which a read differs from the pact. Fields that the read lacks are left out. open is the
// record's open write, or nil.
//
// To explain each difference, Compare runs the rules of [Capture] and [Update], and looks at what they would do. The caller must
// therefore discard the planner's actions.
func Compare(p *FieldPlanner, open *Intent) []Difference {
	p = newPass(p)
	var differing []Difference
	for _, f := range p.Sys.Binding.Fields() {
		if observed, complete := p.Observed(f); complete && !isSeed(p, f) && !KindOf(p.Pact, f).agrees(p, f, observed) {
			differing = append(differing, Difference{Field: f})
		}
	}
	for _, set := range describeSets(p.Sys.Binding) {
		if set.TooLarge {
			differing = append(differing, Difference{Field: set.Name})
		}
	}
	if len(differing) == 0 {
		return nil
	}
	firstSeq := p.NextSeq
	captureFields(p, open)
	// The update must treat each differing field as outdated, even if the field's shadow has the pact's version.
	for i := range differing {
		p.pass.suspects = append(p.pass.suspects, differing[i].Field)
	}
	// With SplitWrites, the update would plan only its first field.
	p.EditShadow().SplitWrites = false
	planned := updateFields(p, nil)
	for i := range differing {
		f := differing[i].Field
		differing[i] = explain(p, f, isWriting(open, f), planned.Has(f), hasOpSince(p, f, firstSeq))
	}
	return differing
}

func (scalar) agrees(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	r := sourceRegister(p, f)
	if r.IsZero() {
		return isEmpty(observed) || convertsTo(p, f, observed, value.Null())
	}
	return mapsTo(p, f, observed, r)
}

// hasOpSince reports whether the planner has emitted an op of f whose sequence number is at least first.
func hasOpSince(p *FieldPlanner, f crdt.Field, first crdt.Seq) bool {
	return slices.ContainsFunc(p.actions, func(a Action) bool {
		emit, ok := a.(Emit)
		return ok && emit.Sealed.Op.Seq >= first && (emit.Key.Field == f || model.VisibleField(emit.Key.Field) == f)
	})
}

// explain returns why f differs, once p has captured and updated the record. writing is true if the open write sets f. planned is
// true if the update would write f. emitted is true if the capture would send f. The first case that applies wins.
func explain(p *FieldPlanner, f crdt.Field, writing, planned, emitted bool) Difference {
	b, sh, r := p.Sys.Binding, p.Shadow.Fields.Get(f), sourceRegister(p, f)
	problem, version, versioned := r.Problem, compareVersion(r, sh.Version), KindOf(p.Pact, f).Versioned()
	if !versioned {
		_, problem = sumOf(p, f)
	}
	observed, _ := p.Observed(f)
	d := Difference{Field: f}
	switch h, held := fieldHold(p, f); {
	case writing, h.Code == model.CodeRefUnresolved && planned:
		// The hold of a reference does not count if the update can write the field, because the target has been linked since.
		d.Reason = verified.Unwritten
	case held:
		d.Reason, d.Hold = verified.Held, h
	case emitted, slices.Contains(p.pass.unsettled.Debounced, f), version == VersionOlder:
		// The local value is on its way: it would be sent now, waits until it stops changing, or is newer than the pact's
		// version.
		d.Reason = verified.Unsent
	case awaitsKey(problem):
		d.Reason = verified.KeyMissing
	case version == VersionNewer && IsClosed(p.Planner):
		d.Reason = verified.OutOfScope
	case planned, version == VersionNewer && b.Receives(f):
		d.Reason = verified.Unwritten
	case sh.Unshared == shadow.UnsharedDiscarded:
		d.Reason = verified.Accepted
	case sh.Person != shadow.PersonShared, isUnidentified(p, f, observed), isPerson(p, f) && hasUnmappedPerson(p, f, observed):
		// The field has a person whom the pact does not have, or whom the binding cannot map.
		d.Reason, d.Code = verified.Kept, string(shadow.UnsharedPerson)
	case p.Origin.Undecided && b.Sends(f) && !sendsField(p, f):
		// Another sync has written the value, and nobody has chosen yet whether its values pass on to this sync.
		d.Reason = verified.Withheld
	case passesNow(p, f):
		d.Reason, d.Outgoing = verified.Drifted, true
	case isRestorableEdit(p, f, observed, r):
		d.Reason = verified.Edited
	case isKeptBySetting(p, f), isFilledInBySystem(p, f, r), isStartedBySystem(p, f, observed, r):
		d.Reason, d.Code = verified.Kept, string(sh.Unshared)
	case versioned && r.IsZero() && hasFirstDefault(p, f):
		d.Reason = verified.Converted
	case versioned && r.IsZero() && b.Sends(f), version == VersionSame && !b.Receives(f) && p.IsOwnAuthor(r.Op.Author):
		// The pact lacks a value that the binding sends, or has an outdated value of a field that this system only sends.
		d.Reason, d.Outgoing = verified.Drifted, true
	case !p.BindingOf(p.System).Receives(ruleOf(f)), versioned && r.IsZero():
		d.Reason = verified.OneWay
	case !b.Receives(f): // a set that cannot be written safely
		d.Reason = verified.Unsupported
	case !versioned:
		d.Reason = verified.Drifted
	default:
		if d.Reason = explainValue(p, f, observed, r); d.Reason == verified.Drifted && sh.Unshared == shadow.UnsharedReaction {
			d.Code = string(sh.Unshared)
		}
	}
	return d
}

// passesNow reports whether another sync wrote the value of f while it did not pass its changes on to this sync, and now does
// pass them on. A repair must send that value. Writing the pact's older value would undo the edit in the other sync too.
func passesNow(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Field(f).Unshared == shadow.UnsharedOneWay && sendsField(p, f) &&
		slices.ContainsFunc(p.Origin.Links, func(l NeighborLink) bool { return l.Passes && l.Shadow != nil })
}

// ruleOf returns the field whose rule in the binding converts the register f. That is the set for an element of a set, and
// otherwise f.
func ruleOf(f crdt.Field) crdt.Field {
	if set, ok := f.ElementOf(); ok {
		return set
	}
	return f
}

// isKeptBySetting reports whether the present settings explain why the local value of f was not shared, as when the binding does
// not send f. If they do not, the value is compared as if the agent had taken it for synced.
func isKeptBySetting(p *FieldPlanner, f crdt.Field) bool {
	field, known := p.Pact.FieldForRegister(f)
	switch why := p.Shadow.Field(f).Unshared; {
	case why == "":
		return false
	case !sendsField(p, f), known && !field.MayWrite(p.Config.Site), why == shadow.UnsharedInitial:
		// UnsharedInitial comes from the setting on_initial_sync, or from the linking of an existing record.
		return true
	default:
		// A rule of the system has set the value. That explains the difference only if the binding does not share such changes.
		byRule := why == shadow.UnsharedAutomation || why == shadow.UnsharedReaction || why == shadow.UnsharedDefault && !hasFirstDefault(p, f)
		return byRule && !sharesAutomations(p)
	}
}

// isFilledInBySystem reports whether a rule of the system has given f a value, although the pact's version r has no value. An
// example is a rule that chooses a default priority or assignee.
func isFilledInBySystem(p *FieldPlanner, f crdt.Field, r *Register) bool {
	switch p.Shadow.Field(f).Unshared {
	case shadow.UnsharedReaction:
		wanted, readable := r.readable()
		return r.IsZero() || readable && wanted.IsNull()
	case shadow.UnsharedDefault:
		last, changed := lastChangeOf(p, f)
		return r.IsZero() && changed && last.Actor.Automation
	}
	return false
}

// isStartedBySystem reports whether the pact has the status of a new record, and a rule of the system has replaced that status
// with the next status. Systems come with such rules: ServiceNow puts an assigned incident in progress, and no Zendesk ticket
// goes back to New. Writing the status again would change nothing. Any other value that a rule refuses is a difference.
func isStartedBySystem(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) bool {
	wanted, readable := r.readable()
	if !readable || p.Shadow.Field(f).Unshared != shadow.UnsharedReaction || statusStep(p, f, observed) < 0 {
		return false
	}
	writes, problem := put(p, f, wanted, p.Rec.Fields)
	return problem == nil && statusStep(p, f, model.Overlay(observed, writes)) == 0
}

// isRestorableEdit reports whether a user has edited f in a one-way copy, and [Distrust] would undo that edit.
func isRestorableEdit(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) bool {
	_, isElement := f.ElementOf()
	why := p.Shadow.Field(f).Unshared
	edited := why == shadow.UnsharedOneWay || isElement && why == shadow.UnsharedInitial // an added element has no earlier value
	if !edited || !mirrorsPact(p, f) || !KindOf(p.Pact, f).Versioned() {
		return false
	}
	return !r.IsZero() || len(clearingWrites(p, f, observed)) > 0
}

// mirrorsPact reports whether f is meant to show the pact's value and no local edit.
func mirrorsPact(p *FieldPlanner, f crdt.Field) bool {
	return isOneWayCopy(p, f) || restoresAtOnce(p, f)
}

// isOneWayCopy reports whether the record receives f, and sends no field except its number or URL. Two kinds of record do not
// count, because their users are meant to edit them: the copy of an issue that is tracked upstream, and a follower, which is a
// ticket that only gets the status and comments of another shared record.
func isOneWayCopy(p *FieldPlanner, f crdt.Field) bool {
	b := p.Sys.Binding
	sendsEdits := func(f crdt.Field) bool { return b.Sends(f) && !b.UsesNumberOrURL(f) }
	return b.Receives(f) && p.Sys.Role != model.RoleTracker && !p.Shadow.IsFollower() && !slices.ContainsFunc(b.Fields(), sendsEdits)
}

// hasFirstDefault reports whether the agent created the copy without a value for f, and f still has the default that the system
// gave it. Such a default is the system's form of an empty field. In a table, it is a real value, so the result is false for a
// column.
func hasFirstDefault(p *FieldPlanner, f crdt.Field) bool {
	sh := p.Shadow.Fields.Get(f)
	locals := p.Locals(f)
	_, changed := LastChange(p.Rec.History, locals)
	if observed, _ := p.Observed(f); changed && isStatus(p, f) {
		// Replies switch a ticket between waiting statuses, so a status counts as changed only if its meaning has changed.
		val, problem := p.Sys.Binding.Get(f, observed)
		changed = problem != nil || !keepsMeaning(p, f, InitialValues(p.Rec.History, locals, observed), observed, val)
	}
	first := sh.Unshared == shadow.UnsharedDefault || isStatus(p, f) && sh.Version.ID.IsZero() && sh.Observed != ""
	return first && !changed && !isColumn(p, f)
}

// Distrust starts the repair of a field that has drifted, or was edited in a one-way copy. It clears part of the field's shadow.
// If outgoing is true, the next read sends the local value. Otherwise the next read writes the pact's value, and keeps the local
// value for a restore.
func Distrust(p *FieldPlanner, f crdt.Field, outgoing bool) {
	p = newPass(p)
	old := p.Shadow.Fields.Get(f)
	if outgoing {
		setShadow(p, f, shadow.Field{Version: old.Version})
	} else {
		setShadow(p, f, shadow.Field{Observed: old.Observed, Unshared: shadow.UnsharedDiscarded})
	}
}
