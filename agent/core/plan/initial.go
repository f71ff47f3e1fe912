package plan

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has the initial sync of a field. The field has no shadow, so nothing shows which side has changed it. That happens
// when two existing records are linked, when a field is newly mapped, and after the store was lost. [InitialScalar],
// [InitialElement] and [InitialCounter] decide which side's value is kept. Their Policy is the binding's setting on_initial_sync.
//
// val is the pact value of the observed values, and want is the pact's version of f. A shadow is "rebuilding" if it was lost with
// the store.

func (scalar) initialSync(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value) {
	want := desiredRegister(p, f)
	when := editTimeOf(p, f, observed)
	// Two cases have better evidence than the policy: a lost shadow that can be recovered, and a column that was added to a
	// table.
	if recoverField(p, f, observed, val, want, when) || syncNewColumn(p, f, observed, val, want) {
		return
	}
	if isOwnSalePrice(p, f, want) {
		emitEditOver(p, f, observed, val, want, when)
		return
	}
	if isStatus(p, f) {
		// A status that nobody has changed is as old as its record, even if the record has got comments since.
		when = EstimateEditTime(p, p.Rec, f, observed, 0)
	}
	facts := InitialScalar{
		Policy: scalarPolicy(p, f, observed, want), Pact: pactValueOf(want), Local: !val.IsNull(),
		Newer: !when.At.IsZero() && isAfter(p, when.At, want), ByAgent: writtenByAgent(p, f), NumberOrURL: p.Sys.Binding.UsesNumberOrURL(f),
		Rebuilt: p.IsRebuilding(), Unpublished: mayBeUnpublishedEdit(p, f, val, when),
		LocalUnsubscribed: prevails(p, f, observed), PactUnsubscribed: pactPrevails(p, want),
	}
	if p.FormerLink.Copy && facts.Pact == PactUnwritten && facts.ByAgent && !facts.NumberOrURL {
		// The agent created this copy in an earlier sync. As right after a create, the system's default is no edit.
		setFirstValue(p, f, observed, shadow.UnsharedDefault)
		return
	}
	if p.FormerLink.State == shadow.FormerLost && p.HandLink.KeepsTexts && facts.Pact == PactSet && IsText(p.Pact, f) && !facts.NumberOrURL {
		// The texts of the two records have differed since they were linked, so neither replaces the other after a restore.
		setUnshared(p, f, observed, p.VersionOf(&want.Register), shadow.UnsharedInitial)
		return
	}
	switch dropChosenSide(p, f); facts.Decide() {
	case InitialUseLocal:
		// Unlike replaceShared, this does not keep the pact's value for a restore, because that value is not really lost.
		if facts.Newer && wasSentBefore(p, f, when) {
			emitEditOver(p, f, observed, val, want, when)
		} else {
			replaceShared(p, f, observed, val, want, when)
		}
		return
	case InitialEmitUnbased:
		emitEdit(p, f, observed, val, editBase{}, when)
		return
	case InitialHold:
		holdMismatch(p, f)
		return
	}
	setFirstValue(p, f, observed, initialReason(p, f)) // Update writes the pact's value, if any
	closeHoldIfReverted(p, f)
}

// IsText reports whether a field of the pact p is a text or a rich text.
func IsText(p *pact.Pact, f crdt.Field) bool {
	field, known := p.Field(f)
	return known && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
}

// wasSentBefore reports whether f is an enum whose edit at the time when was already sent by an earlier sync that had linked the
// record. The other side's older value then stands for the local value too, as a desk's "open" does for "in progress". The result
// is false for a link that was imported from another tool, which has no time of creation.
func wasSentBefore(p *FieldPlanner, f crdt.Field, when EditTime) bool {
	former := &p.FormerLink
	return p.PactField(f).Type == pact.TypeEnum && former.State == shadow.FormerSynced && former.Created != 0 && model.Millis(when.At.Add(-p.ClockAhead)) < former.EndedMillis
}

func holdMismatch(p *FieldPlanner, f crdt.Field) {
	holdLocalEdit(p, f, model.CodeInitialMismatch, "the two sides have different values at initial sync; choose a side, or make them equal", false)
}

// replaceShared emits a local value over the version in r, which the local user has never seen. It keeps the replaced value, so
// that an operator can restore it.
func replaceShared(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, r *Register, when EditTime) {
	if replaced, ok := r.readable(); ok && !p.IsRebuilding() && !p.Sys.Binding.UsesNumberOrURL(f) {
		keepReplaced(p, f, replaced)
	}
	emitEditOver(p, f, observed, val, r, when)
}

func (element) initialSync(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value) {
	want := desiredRegister(p, f)
	when := editTimeOf(p, f, observed)
	if recoverField(p, f, observed, val, want, when) {
		return
	}
	var bothFilled, synced bool
	if b, ok := p.Sys.Binding.(*expandedBinding); ok && b.elements[f] != nil {
		set := b.elements[f].set
		bothFilled, synced = set.present && len(set.items) > 0, set.synced
	}
	if !bothFilled {
		// A mismatch that is already held stays held, even if a set has since become empty, for example by this agent's write.
		h, _ := fieldHold(p, f)
		bothFilled = h.Code == model.CodeInitialMismatch || chosenSide(p, f) != ""
	}
	hasShadow := p.Shadow.Fields.Has(f)
	last, changed := lastChangeOf(p, f)
	facts := InitialElement{
		Policy: cmp.Or(chosenSide(p, f), p.Sys.OnInitialSync), Local: !val.IsNull(), Registered: !want.IsZero(),
		Newer:      changed && !last.Actor.Self && last.New.Equal(observed.Get(last.Field)) && isAfter(p, last.At, want),
		BothFilled: bothFilled, SetSynced: synced && !hasShadow, Rebuilt: p.IsRebuilding(),
	}
	switch dropChosenSide(p, f); facts.Decide() {
	case InitialUseLocal:
		emitEditOver(p, f, observed, val, want, when)
		return
	case InitialHold:
		holdLocalEdit(p, f, model.CodeInitialMismatch, "only one side's set has this element at initial sync; choose a side, or make the sets equal", false)
		return
	case InitialRemove:
		// Only a version can be written to the system, so the element gets a version that says that it is absent.
		emitFieldOp(p, f, crdt.Absent(), editBase{}, when)
	case InitialNothing, InitialUsePact:
		closeHoldIfReverted(p, f)
	}
	setFirstValue(p, f, observed, initialReason(p, f)) // Update writes the pact's value, if any
}

// pactValueOf classifies the value of a register.
func pactValueOf(r *Register) PactValue {
	switch val, ok := r.readable(); {
	case r.IsZero():
		return PactUnwritten
	case !ok:
		return PactUnreadable
	case val.IsNull():
		return PactNull
	}
	return PactSet
}

// initialReason returns why the local value of a field without a shadow is not shared. After a lost store, a value that the agent
// has written is usually just an older version, and has no reason.
func initialReason(p *FieldPlanner, f crdt.Field) shadow.Unshared {
	switch {
	case !p.IsRebuilding():
		return shadow.UnsharedInitial
	case writtenByAgent(p, f):
		return ""
	}
	return shadow.UnsharedDefault
}

// isAfter reports whether a time on the system's clock is later than the version in r. It converts the time to the agent's clock,
// and then to the hub's, which stamps use.
func isAfter(p *FieldPlanner, at time.Time, r *Register) bool {
	return at.Add(-p.ClockAhead).UnixMilli()-p.Self.AheadMillis > r.Op.Stamp.Millis()
}

// mayBeUnpublishedEdit reports whether a value may be a user's edit that was never published
// because the store was lost. Such a value is emitted without a base and with its own edit time, so
// that the merge decides and the loser is kept as a conflict.
func mayBeUnpublishedEdit(p *FieldPlanner, f crdt.Field, val value.Value, when EditTime) bool {
	field, ok := p.Pact.Field(f)
	last, changed := lastChangeOf(p, f)
	isUserValue := !val.IsNull() || changed && !last.Actor.Automation // only a history distinguishes cleared from never set
	return ok && field.MayWrite(p.Config.Site) && isUserValue && !when.At.IsZero() && !writtenByAgent(p, f)
}

// writtenByAgent reports whether the system attributes the current value of a field to the agent's
// account.
func writtenByAgent(p *FieldPlanner, f crdt.Field) bool {
	last, changed := lastChangeOf(p, f)
	if changed {
		return last.Actor.Self
	}
	return p.Rec.CreatedBy.Self && p.HasHistory(p.Locals(f))
}

// InitialAction is the decision about a field that has no shadow. Initial sync creates no conflict
// records, except for InitialEmitUnbased.
type InitialAction string

// Initial sync actions.
const (
	InitialNothing     InitialAction = "nothing"      // neither side has a value
	InitialUsePact     InitialAction = "use pact"     // the pact's value is written
	InitialUseLocal    InitialAction = "use local"    // emit the local value on top of the pact's version
	InitialEmitUnbased InitialAction = "emit unbased" // emit the local value without a base; the hub's merge decides
	InitialRemove      InitialAction = "remove"       // emit the removal of a local set element
	InitialHold        InitialAction = "hold"         // an operator decides
)

// PactValue is the state of a register.
type PactValue int

// States of a register.
const (
	PactUnwritten PactValue = iota
	PactUnreadable
	PactNull
	PactSet
)

// InitialScalar describes a scalar without a shadow whose local value differs from the pact's.
type InitialScalar struct {
	Policy model.InitialSyncPolicy
	// Pact is the state of the field's register.
	Pact PactValue
	// Local is true if the local value is not null.
	Local bool
	// Newer is true if the local value was set after the pact's version.
	Newer bool
	// ByAgent is true if the agent's account set the local value.
	ByAgent bool
	// NumberOrURL is true if the local value is the record's number or URL, which only this system has.
	NumberOrURL bool

	// Rebuilt is true if the shadow was lost with the store.
	Rebuilt bool
	// Unpublished is true if the local value may be a user's edit that was not sent before the store was lost.
	Unpublished bool

	// LocalUnsubscribed is true if the field is a consent, and the local value is an unsubscribe.
	LocalUnsubscribed bool
	// PactUnsubscribed is true if the field is a consent, and the pact's value is an unsubscribe.
	PactUnsubscribed bool
}

// Decide returns which side's value is kept.
func (s InitialScalar) Decide() InitialAction {
	switch {
	case s.PactUnsubscribed:
		return InitialUsePact
	case s.LocalUnsubscribed && (!s.Rebuilt || !s.ByAgent):
		// After a lost store, an unsubscribe that the agent wrote may be an old version, which an opt-in has replaced since.
		return InitialUseLocal
	case s.Rebuilt && s.Unpublished, s.Pact == PactUnwritten && s.Local:
		return InitialEmitUnbased
	case s.Pact == PactUnwritten:
		return InitialNothing
	case s.NumberOrURL:
		return localIf(s.Local)
	case s.Rebuilt && s.ByAgent, s.Policy == model.InitialSyncPact:
		return InitialUsePact
	case s.Policy == model.InitialSyncLocal:
		return localIf(s.Local)
	case s.Policy == model.InitialSyncHold && s.Pact == PactSet && s.Local:
		return InitialHold
	case s.Policy == model.InitialSyncHold:
		// At most one side has a readable value, so there is nothing to hold. The local value wins only over an empty value.
		return localIf(s.Pact == PactNull)
	}
	return localIf(s.Local && s.Newer && !s.ByAgent) // the agent may have written an older version
}

// InitialElement describes a set element without a shadow on which the two sides differ.
type InitialElement struct {
	Policy model.InitialSyncPolicy
	// Local is true if the local set has the element.
	Local bool
	// Registered is true if the pact has a register for the element. The register may record the element's removal.
	Registered bool
	// Newer is true if the history shows that a user added or removed the element after that register's version.
	Newer bool
	// BothFilled is true if neither side's set is empty.
	BothFilled bool
	// SetSynced is true if the set was synced before the element appeared.
	SetSynced bool
	// Rebuilt is true if the shadow was lost with the store.
	Rebuilt bool
}

// Decide returns which side's state is kept. The result is the union of both sets, unless the
// policy prefers a side and neither set is empty.
func (e InitialElement) Decide() InitialAction {
	policy := e.Policy
	if e.SetSynced || e.Rebuilt && policy != model.InitialSyncHold {
		policy = model.InitialSyncNewest // the policy was applied earlier, so a difference is an edit
	}
	switch {
	case !e.Local && !e.Registered:
		return InitialNothing
	case e.BothFilled && policy == model.InitialSyncHold:
		return InitialHold
	case e.BothFilled && policy == model.InitialSyncLocal:
		return InitialUseLocal
	case e.BothFilled && policy == model.InitialSyncPact && !e.Registered:
		return InitialRemove
	}
	// An element that the pact never had is added. Otherwise the newer change wins, unless the policy prefers the pact.
	return localIf(!e.Registered || e.Newer && policy != model.InitialSyncPact)
}

// InitialCounter describes a counter for which it is unknown which deltas the local number includes.
type InitialCounter struct {
	Policy model.InitialSyncPolicy
	// Sends is true if the binding sends the field.
	Sends bool
	// HasSum is true if the pact has a value for the counter.
	HasSum bool
	// Equal is true if the local number equals the pact's sum.
	Equal bool
	// Released is true if an operator has confirmed the local number.
	Released bool

	// Stale is true if the store was lost or restored from a backup, and the record may have changed since.
	Stale bool
	// Unaccounted is true if the store is stale, and equal numbers may hide two deltas. For example, a local sale was never
	// emitted, and another site's sale was never written, so both numbers are lower by one.
	Unaccounted bool
}

// Decide returns InitialUsePact, InitialUseLocal (the number becomes the new baseline) or
// InitialHold. Two different numbers are never compared by time.
func (c InitialCounter) Decide() InitialAction {
	switch {
	case !c.Sends, c.HasSum && c.Equal && !c.Unaccounted:
		return InitialUsePact
	case !c.HasSum:
		return InitialUseLocal
	case c.Stale:
		return InitialHold
	case c.Released, c.Policy == model.InitialSyncLocal:
		return InitialUseLocal
	case c.Policy == model.InitialSyncPact:
		return InitialUsePact
	}
	return InitialHold
}

// localIf returns InitialUseLocal if the local value wins, and otherwise InitialUsePact.
func localIf(wins bool) InitialAction {
	if wins {
		return InitialUseLocal
	}
	return InitialUsePact
}
