package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Difference is a field whose local value does not represent the pact's.
type Difference struct {
	Field  crdt.Field // for a set, the register of the element
	Reason verified.Reason
	Code   string // the shadow.Unshared for verified.Kept, and for verified.Drifted if a rule is the cause; otherwise ""
	// Outgoing means that the local value is to be sent, for verified.Drifted.
	Outgoing bool
	Hold     model.Hold // for verified.Held; it may not be open yet
}

// Compare returns the mapped fields in which a read differs from the pact, and explains each by what [Capture] and
// [Update] would do about it. open is the record's open write, or nil. Fields that the read lacks are left out. The
// plan has only needs.
func Compare(p *FieldPlanner, open *Intent) []Difference {
	p = newPass(p)
	var differing []Difference
	for _, f := range p.Sys.Binding.Fields() {
		if observed, complete := p.Observed(f); complete && !KindOf(p.Pact, f).agrees(p, f, observed) {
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
	for i := range differing { // capturing may have cleared the version in a shadow
		p.pass.suspects = append(p.pass.suspects, differing[i].Field)
	}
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

// hasOpSince reports whether the planner has emitted an op of f with the sequence number first or a later one.
func hasOpSince(p *FieldPlanner, f crdt.Field, first crdt.Seq) bool {
	return slices.ContainsFunc(p.actions, func(a Action) bool {
		emit, ok := a.(Emit)
		return ok && emit.Sealed.Op.Seq >= first && (emit.Key.Field == f || model.VisibleField(emit.Key.Field) == f)
	})
}

// explain returns why f differs, once p has captured and updated the record. The flags state whether the open write sets f, whether
// the update would write f, and whether the capture would send it.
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
		d.Reason = verified.Unwritten
	case held:
		d.Reason, d.Hold = verified.Held, h
	case emitted, slices.Contains(p.pass.unsettled.Debounced, f), version == VersionOlder:
		d.Reason = verified.Unsent
	case awaitsKey(problem):
		d.Reason = verified.KeyMissing
	case version == VersionNewer && IsClosed(p.Planner):
		d.Reason = verified.OutOfScope
	case planned, version == VersionNewer && b.Receives(f):
		d.Reason = verified.Unwritten
	case sh.Unshared == shadow.UnsharedDiscarded:
		d.Reason = verified.Accepted
	case sh.Person != shadow.PersonShared, isUnidentified(p, f, observed), isPerson(p, f) && hasUnmappedPerson(p, f, observed): // unmapped
		d.Reason, d.Code = verified.Kept, string(shadow.UnsharedPerson)
	case p.Origin.Undecided && b.Sends(f) && !sendsField(p, f):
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

// passesNow reports whether the value of f has stayed behind, although the sync that wrote it now passes its changes on.
// A repair must send that value. Writing the pact's older value would undo the edit in the other sync too.
func passesNow(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Field(f).Unshared == shadow.UnsharedOneWay && sendsField(p, f) &&
		slices.ContainsFunc(p.Origin.Links, func(l NeighborLink) bool { return l.Passes && l.Shadow != nil })
}

// ruleOf returns the field whose rule converts the register f.
func ruleOf(f crdt.Field) crdt.Field {
	if set, ok := f.ElementOf(); ok {
		return set
	}
	return f
}

// isKeptBySetting reports whether the present settings are the reason that the local value of f was not shared. Any other
// value that the agent has kept to itself is compared like one that it took for synced.
func isKeptBySetting(p *FieldPlanner, f crdt.Field) bool {
	field, known := p.Pact.FieldForRegister(f)
	switch why := p.Shadow.Field(f).Unshared; {
	case why == "":
		return false
	case !sendsField(p, f), known && !field.MayWrite(p.Config.Site), why == shadow.UnsharedInitial: // on_initial_sync, or a link
		return true
	default:
		byRule := why == shadow.UnsharedAutomation || why == shadow.UnsharedReaction || why == shadow.UnsharedDefault && !hasFirstDefault(p, f)
		return byRule && !sharesAutomations(p)
	}
}

// isFilledInBySystem reports whether a rule of the system has given f a value where the pact has none, as a rule does
// that chooses a default priority or assignee.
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

// isStartedBySystem reports whether the pact has the status of a new record, which a rule of the system has replaced
// with the next one. Systems come with such rules: ServiceNow puts an assigned incident in progress, and no Zendesk
// ticket goes back to New. Writing the status again would change nothing. Any other value that a rule refuses is a difference.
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
	if !edited || !isOneWayCopy(p, f) && !restoresAtOnce(p, f) || !KindOf(p.Pact, f).Versioned() {
		return false
	}
	return !r.IsZero() || len(clearingWrites(p, f, observed)) > 0
}

// isOneWayCopy reports whether the record receives f, and sends no field. A follower and the copy of a tracked issue
// do not count, because their users are meant to edit them.
func isOneWayCopy(p *FieldPlanner, f crdt.Field) bool {
	b := p.Sys.Binding
	sendsEdits := func(f crdt.Field) bool { return b.Sends(f) && !b.UsesNumberOrURL(f) }
	return b.Receives(f) && p.Sys.Role != model.RoleTracker && !p.Shadow.IsFollower() && !slices.ContainsFunc(b.Fields(), sendsEdits)
}

// hasFirstDefault reports whether f still has the value that the system gave to a copy which was created without one. That is the
// system's form of an empty field.
func hasFirstDefault(p *FieldPlanner, f crdt.Field) bool {
	sh := p.Shadow.Fields.Get(f)
	locals := p.Locals(f)
	_, changed := LastChange(p.Rec.History, locals)
	if observed, _ := p.Observed(f); changed && isStatus(p, f) { // replies switch between waiting statuses
		val, problem := p.Sys.Binding.Get(f, observed)
		changed = problem != nil || !keepsMeaning(p, f, InitialValues(p.Rec.History, locals, observed), observed, val)
	}
	first := sh.Unshared == shadow.UnsharedDefault || isStatus(p, f) && sh.Version.ID.IsZero() && sh.Observed != ""
	return first && !changed && !isColumn(p, f)
}

// Distrust clears what the shadow claims about a field that has drifted or was edited in a one-way copy, so that
// the next read sends the local value if outgoing is set. Otherwise that read writes the pact's value, and keeps the local
// one for a restore.
func Distrust(p *FieldPlanner, f crdt.Field, outgoing bool) {
	p = newPass(p)
	old := p.Shadow.Fields.Get(f)
	if outgoing {
		setShadow(p, f, shadow.Field{Version: old.Version})
	} else {
		setShadow(p, f, shadow.Field{Observed: old.Observed, Unshared: shadow.UnsharedDiscarded})
	}
}
