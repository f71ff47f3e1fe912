package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file rebuilds the shadows of fields after the agent's store was lost, or restored from a backup. It starts at
// recoverField.
//
// Without a shadow, a local value that differs from the pact may be a user's edit, which must be sent. It may also be merely
// outdated, and must then be overwritten. The evidence is the record's shadow digest and the system's history.
//
// A shadow without a version makes Update write the pact's value. An edit without a base counts as concurrent with the pact's
// version.

// recoverField decides whether a field whose shadow was lost is outdated or was edited, and captures the edit. val is the pact
// value of the local values observed, and want is the pact's current version. recoverField returns false if the shadow was not
// lost, or if neither the shadow digest nor the history has evidence.
func recoverField(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, want *Register, when EditTime) (decided bool) {
	if !p.IsRebuilding() {
		return false
	}
	saved := p.ShadowDigest()
	was, known := saved.Field(f)
	if was.Stamp > want.Op.Stamp {
		// The shadow digest names a newer version than the pact has, so the hub has refused or lost that version.
		return false
	}
	// From here on, known is true if there is evidence, and sawWant is true if the record has had the pact's current version.
	edited := known && !was.HasValues(shadow.ValuesOf(observed))
	sawWant := known && was.HasVersion(&want.Op)
	if locals := p.Locals(f); p.HasHistory(locals) {
		mark := ""
		if known {
			mark = saved.HistoryID
		}
		h := historySince(p, locals, mark)
		// The agent's own write is later than the shadow digest, so only the changes after that write count.
		if h.wrote {
			known, edited = true, h.edited
		} else if _, element := f.ElementOf(); element && !h.edited {
			edited = false // the system respelled the element; no user changed it
		}
		for i := range h.later {
			// Check whether the field had the pact's value before each change. The state at the time of the shadow digest is
			// skipped, because the digest names its version, which is better evidence than its value.
			if i > 0 || h.wrote || !known {
				sawWant = sawWant || mapsTo(p, f, InitialValues(h.later[i:], locals, observed), want)
			}
		}
		// The field has had the pact's value, and was changed afterward.
		if !known && sawWant {
			known, edited = true, true
		}
	}
	if !known && p.Sys.Capabilities.Table && recoverColumn(p, f, observed, val, want, when) {
		return true
	}
	if !known && saved.Positional && !want.IsZero() && !prevails(p, f, observed) {
		// The table's position says nothing about the field, so the value is an older version, or an edit of an older version. It
		// is overwritten, but kept for an operator. An unsubscribe, which prevails, is never given up in this way.
		setUnshared(p, f, observed, shadow.Version{}, shadow.UnsharedOwnAccount)
		return true
	}
	switch {
	case !known && !isUntouchedCopy(p.Rec):
		return false
	case !edited:
		restoreShadowField(p, f, observed, was, want)
	case sawWant && !want.IsZero():
		// The user has seen the pact's version, so the edit replaces it without a conflict.
		emitEditOver(p, f, observed, val, want, when)
	default:
		// It is unknown what the user has seen, so the edit gets no base.
		emitEdit(p, f, observed, val, editBase{}, when)
	}
	return true
}

// recoverColumn is recoverField for a row that nothing is known about, as when the lost store had not published the row's link.
// The column's value may be a user's edit of the pact's version, so it is never taken for a default. If the row began with the
// pact's version, the value is sent as an edit. If that is uncertain, the field is held.
//
// recoverColumn reports false if the row cannot have had the pact's version, or already has its value.
func recoverColumn(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, want *Register, when EditTime) (decided bool) {
	if want.IsZero() || !p.Sys.Binding.Receives(f) || f.IsPart() {
		return false
	}
	life := p.Life(p.ID)
	switch shared, readable := want.readable(); {
	case !readable, needsNoWrite(p, f, shared, observed):
		return false
	case want.Op.Author == life.Op.Author && want.Op.Seq < life.Op.Seq && want.Op.Base == (crdt.Base{}):
		// The row began with this version: the agent that shared the row sent it before the lifecycle register, and without a base.
		emitEditOver(p, f, observed, val, want, when)
	case p.ShadowDigest().Positional && want.Op.Stamp.Millis()+p.Self.AheadMillis > p.Recovery.GetLastMark():
		// The pact's version is newer than the agent's last write to the table. The table's last mark gives the time of that write
		// on the agent's clock, and AheadMillis converts the stamp to that clock.
		return false
	default:
		setShadow(p, f, shadow.Field{Version: p.VersionOf(&want.Register)})
		holdLocalEdit(p, f, model.CodeUnrecognized, "Entente has started from an old copy of its data, and cannot tell whether this value is "+
			"an earlier one or a user's edit; nothing was overwritten", false)
	}
	return true
}

// isHeldByRecovery reports whether recoverColumn has held a field, and no operator has decided on it.
func isHeldByRecovery(p *FieldPlanner, f crdt.Field) bool {
	h, _ := fieldHold(p, f)
	return h.Code == model.CodeUnrecognized && p.Shadow.Field(f).Observed == ""
}

// isUntouchedCopy reports whether the agent has created a record, and nobody has changed it since. The test needs no history. It
// also works if the store was lost before the agent published the record's first shadow digest.
func isUntouchedCopy(rec *connectors.Record) bool {
	return rec.CreatedBy.Self && !rec.Created.IsZero() && rec.Updated.Equal(rec.Created)
}

// recoverUnresolved is recoverField for a value with a reference that cannot be resolved yet.
//
// The later read that resolves the reference no longer rebuilds the shadow, and would choose one side as in an initial sync. So
// recoverUnresolved sets the shadow such that the value then counts as an edit, unless the evidence shows that nobody edited it.
func recoverUnresolved(p *FieldPlanner, f crdt.Field, observed model.Tuple, problem *model.Problem) {
	saved := p.ShadowDigest()
	want := desiredRegister(p, f)
	switch was, known := saved.Field(f); {
	case known && was.HasValues(shadow.ValuesOf(observed)), !known && isUntouchedCopy(p.Rec):
		// Nobody has edited the field.
		restoreShadowField(p, f, observed, was, want)
		return
	case known && was.HasVersion(&want.Op):
		// The field had the pact's version. With that version and no values in the shadow, the local value is an edit on top of
		// it.
		setSynced(p, f, nil, p.VersionOf(&want.Register))
	default:
		markAsUnbasedEdit(p, f, observed)
	}
	holdUnmappableEdit(p, f, problem)
}

// markAsUnbasedEdit gives a field with an unresolved reference a shadow with empty values and no version. Once the reference is
// resolved, the local value is an edit that conflicts with the pact's value. Without a shadow, initial sync would discard one of
// the two values.
func markAsUnbasedEdit(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	if f.IsPart() {
		return
	}
	empty := model.Tuple{}
	for name := range observed.All() {
		empty.Set(name, value.Null())
	}
	setSynced(p, f, empty, shadow.Version{})
}

// restoreShadowField rebuilds the shadow of a field that no user has edited. was is the field's part of the shadow digest.
//
// Unless the field already has the version want, Update then writes that version. If the field has this agent's losing edit of an
// open conflict, the pact's conflict policy applies to that edit again.
func restoreShadowField(p *FieldPlanner, f crdt.Field, observed model.Tuple, was model.ShadowDigestField, want *Register) {
	// The digest does not have these values, so their version is unknown. If an automation has set them, they are kept for an
	// operator when Update overwrites them.
	if !was.HasValues(shadow.ValuesOf(observed)) {
		var why shadow.Unshared
		if last, ok := lastChangeOf(p, f); ok && last.Actor.Automation {
			why = automationReason(p)
		}
		setUnshared(p, f, observed, shadow.Version{}, why)
		closeHoldIfReverted(p, f)
		return
	}
	if want.IsZero() && writtenByAgent(p, f) {
		// The value is a default in a record that the agent has created, and was never sent.
		setUnshared(p, f, observed, shadow.Version{}, shadow.UnsharedDefault)
		closeHoldIfReverted(p, f)
		return
	}
	if was.HasVersion(&want.Op) {
		adoptRegister(p, f, observed, want)
		if isPerson(p, f) {
			// The local person differs from the pact's person, or there would be nothing to recover.
			setPersonState(p, f, shadow.PersonKept, true)
		}
		closeHoldIfReverted(p, f)
		return
	}
	open := conflictsOf(p, f)
	setSynced(p, f, observed, shadow.Version{})
	field, ok := p.Pact.Field(f)
	for i := range open {
		if loser := &open[i].Loser; ok && open[i].State == crdt.ConflictOpen && p.IsOwnAuthor(loser.Author) && was.HasVersion(loser) {
			setSynced(p, f, observed, OwnVersion(loser))
			recordDefendedEdit(p, field, loser.ID(), shadow.Version{})
			return
		}
	}
	closeHoldIfReverted(p, f)
}

// ReplayForgottenWrites updates the shadow with the agent's own writes that the history shows, but the store does not know. open
// is the record's open write, or nil.
//
// Such writes exist if the store was restored from a backup. The hub cannot detect that if the agent has only applied changes
// since the backup was taken. Without the replay, the edit of a user who set a field back would look like no change at all.
func ReplayForgottenWrites(p *FieldPlanner, open *Intent) {
	if p.RestoreAccepted || len(p.Rec.History) == 0 || LastMark(p.Rec.History) == p.Shadow.HistoryID {
		return
	}
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		locals, sh := p.Locals(f), p.Shadow.Fields.Get(f)
		observed, complete := model.TupleOf(p.Rec.Fields, locals)
		isComparable := sh.Observed != "" && complete
		if !isComparable || isWriting(open, f) || !KindOf(p.Pact, f).Versioned() || !p.HasHistory(locals) {
			continue
		}
		h := historySince(p, locals, p.Shadow.HistoryID)
		written := InitialValues(h.later, locals, observed)
		// A replay is needed only if the agent has updated the field since the last read, somebody has changed it afterward, and
		// the shadow lacks the values that the agent wrote.
		if !h.wrote || h.created || len(h.later) == 0 || sh.Observed.Equal(written) {
			continue
		}
		want := desiredRegister(p, f)
		if mapsTo(p, f, written, want) {
			sh.Version = p.VersionOf(&want.Register)
		}
		setShadow(p, f, shadow.Field{Observed: shadow.ValuesOf(written), Version: sh.Version, WroteMillis: model.Millis(h.wroteAt)})
	}
}

// IsOwnWrite reports whether the history shows that the agent has set the local fields locals, and that their values have at most
// been normalized since.
func IsOwnWrite(p *FieldPlanner, locals []string) bool {
	h := historySince(p, locals, "")
	return h.wrote && !h.edited && !h.replaced
}

// fieldHistory summarizes the history of one field.
type fieldHistory struct {
	// wrote is true if the agent's account has set the field.
	wrote bool
	// created is true if the agent's account did so only by creating the record.
	created bool
	// wroteAt is the time of the agent's last write.
	wroteAt time.Time
	// later holds the changes after that write, or all changes if there was none.
	later []connectors.Change
	// edited is true if a change in later counts as an edit. After the agent's write, an automation's change does not count if it
	// only normalizes the value, or if the system does not share the changes of automations.
	edited bool
	// replaced is true if a change in later is more than a normalization.
	replaced bool
}

// historySince summarizes the changes of locals after the history mark. If that mark is empty or unknown, it begins with the
// record's creation.
func historySince(p *FieldPlanner, locals []string, mark string) fieldHistory {
	start := indexOfMark(p.Rec.History, mark) + 1
	var h fieldHistory
	if start == 0 && p.Rec.CreatedBy.Self {
		h = fieldHistory{wrote: true, created: true, wroteAt: p.Rec.Created}
	}
	for _, c := range p.Rec.History[start:] {
		switch {
		case !slices.Contains(locals, c.Field):
		case c.Actor.Self:
			h = fieldHistory{wrote: true, wroteAt: c.At}
		default:
			// A normalization follows the agent's write closely, and changes only the form of the text.
			normalized := c.At.Sub(h.wroteAt) <= model.EchoWindow && model.NormalizeText(c.Old).Equal(model.NormalizeText(c.New))
			unshared := h.wrote && c.Actor.Automation && (normalized || !sharesAutomations(p))
			h.later, h.edited, h.replaced = append(h.later, c), h.edited || !unshared, h.replaced || !normalized
		}
	}
	return h
}

// ForgetRecreatedFields drops the shadow of each field whose local field was added to the system since the record was last read.
// The field then goes through initial sync. So a column that is dropped and added again does not clear the values at other sites.
// dropped is true if there may have been such a field.
func ForgetRecreatedFields(p *FieldPlanner) (dropped bool) {
	// A system numbers its fields in the order in which they were added. So a serial above the highest known serial is a new
	// field.
	known, newest := p.Shadow.FieldSerial, 0
	for _, serial := range p.Rec.FieldSerials { // in any order
		newest = max(newest, serial)
	}
	if newest == known {
		return false
	}
	p = newPass(p)
	if p.EditShadow().FieldSerial = newest; known == 0 {
		return false
	}
	for _, f := range p.BindingOf(p.System).Fields() {
		if slices.ContainsFunc(p.BindingOf(p.System).Locals(f), func(name string) bool { return p.Rec.FieldSerials[name] > known }) && !isRefilled(p, f) {
			p.EditShadow().Fields.DeleteFunc(func(name crdt.Field, _ shadow.Field) bool {
				set, _ := name.ElementOf()
				return name == f || set == f
			})
		}
	}
	return true
}

// ForgetStale drops the field shadows of a record after the store was restored from a backup.
//
// Counters are an exception. A counter keeps its whole shadow if the record has not changed. Otherwise it keeps only its version,
// which is needed to release its hold.
func ForgetStale(p *FieldPlanner) {
	p = newPass(p)
	for f, sh := range p.Shadow.Fields.All() {
		switch {
		case KindOf(p.Pact, model.VisibleField(f)).Versioned():
			p.EditShadow().Fields.Delete(f)
		case !hasShadowRevision(p):
			setShadow(p, f, shadow.Field{Version: sh.Version})
		}
	}
}

// hasShadowRevision reports whether the record is known to be unchanged since it was captured.
func hasShadowRevision(p *FieldPlanner) bool {
	return p.Rec.Revision != "" && p.Rec.Revision == p.Shadow.Revision
}
