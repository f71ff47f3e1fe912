package lifecycle

import (
	"maps"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a shared record that can be neither created nor linked. For example, a partner shares a contact, and the
// system has a contact with the same e-mail address that is out of scope. A create would make a second contact, and a link would
// share the existing contact. It starts at [HoldOutOfScope].
//
// A sibling is a system that syncs the same local records as another record type of the pact, as when one table has both leads
// and contacts. An unsubscribe is the value of a consent field that says that the person has opted out.
//
// The gate (plan.Admit) decides whether a local record may be shared.

// The endings of the message of a key.out_of_scope hold whose shared record is unsubscribed.
const (
	UnsubscribeWaits    = "; an unsubscribe is waiting"
	UnsubscribeApplied  = "; its unsubscribe was applied, but nothing else syncs"
	UnsubscribeRejected = "; an unsubscribe is waiting, because the system rejected it: "
)

// HoldOutOfScope holds the shared record id, which cannot be created because the unlinked local record p.Rec has its natural key.
// a is the gate's refusal of p.Rec, and siblings has the claim of p.Rec in each sibling.
//
// An unsubscribe of the shared record is still written to p.Rec if that gives no partner new access: the pact has no partner, or
// a sibling syncs p.Rec. The hold's Version then names the unsubscribe, so that it is written only once, and a later opt-in stays.
func HoldOutOfScope(p *plan.FieldPlanner, id crdt.RecordID, a plan.Admission, siblings map[string]plan.Claim) {
	if p.IsMerged(id) || p.Record(id).Write != nil {
		return
	}
	life := p.Life(id)
	if life.IsZero() || p.Pact.CheckFeedOp(&life.Op) != "" || plan.IsDeleted(&life) || checkEarlierLink(p.Planner, id, &life) {
		return // the shared record is not waiting to be created
	}
	old, _ := p.Hold(id, "")
	sibling := siblingOf(p.Planner, siblings)
	h := outOfScopeHold(p.Planner, id, sibling, a)
	h.Version = life.Op.ID()
	unsubscribe, writes := planUnsubscribe(p, id)
	isHeld := old.Code == h.Code
	// isDone is true if the hold shows that this very unsubscribe was written to this local record before.
	isDone := isHeld && old.Key == h.Key && old.Version == unsubscribe.Op.ID()
	isOwn := len(p.Pact.Members) == 1 && !p.Rec.Deleted && a.Verdict != plan.Erased && a.Verdict != plan.Restricted
	mustWrite := (sibling != "" || isOwn) && len(writes) > 0 && !isDone
	// A retired record gets no hold, unless it has a hold already and its unsubscribe must still be written.
	if isRetired(p.Planner, id, sibling) && (!isHeld || !mustWrite) {
		p.CloseHoldWithCode(id, h.Code)
		return
	}
	switch {
	case unsubscribe.IsZero():
	case len(writes) == 0:
		h.Version, h.Message = unsubscribe.Op.ID(), h.Message+UnsubscribeApplied
	case isDone:
		return
	default:
		h.Message += UnsubscribeWaits
	}
	if p.OpenHold(h); !mustWrite {
		return
	}
	startUnsubscribe(p.Planner, &unsubscribe, writes)
}

// siblingOf returns the sibling system whose binding syncs p.Rec, or "".
func siblingOf(p *plan.Planner, claims map[string]plan.Claim) string {
	for _, name := range p.Sys.Siblings {
		claim, known := claims[name]
		if known && !p.Rec.Deleted && plan.Admit(&plan.Context{View: plan.View{Sys: p.Config.Systems[name], Rec: p.Rec}}, claim).Verdict == plan.Admitted {
			return name
		}
	}
	return ""
}

// outOfScopeHold returns the hold of the shared record id, with a message that says why p.Rec is not shared.
func outOfScopeHold(p *plan.Planner, id crdt.RecordID, sibling string, a plan.Admission) model.Hold {
	reason := "does not meet the condition for sharing"
	switch {
	case sibling != "":
		reason = "is a " + string(p.PactOf(sibling).Record) + " here (system " + sibling + ")"
	case p.Rec.Deleted:
		reason = "is archived or deleted, and creating it would restore its old values; to share those, restore it in its system"
	case a.Verdict == plan.Erased:
		reason = "is the copy of an erased record; delete it, or have it shared again explicitly"
	case a.Verdict == plan.Restricted:
		reason = "is restricted"
	case a.Matches:
		reason = "is not shared yet; share it, and the two are linked"
	}
	h := model.Hold{
		Record: id, Key: p.Rec.Key, Number: p.Rec.Number, Code: model.CodeKeyOutOfScope,
		Message: "the shared " + string(p.Pact.Record) + " is not linked: local record " + p.LocalName() +
			" has the same natural key, but " + reason,
	}
	if p.Sys.Role == model.RoleBusy {
		h.Quiet, h.Message = true, "the calendar has this event too, so its time is blocked already"
	}
	return h
}

// isRetired reports whether there is no point in linking the shared record id. That is true if the record has left the scope of
// all its systems. If a sibling syncs p.Rec, it is also true if p.Rec would be out of this binding's scope with the shared
// values. An example is a lead that was converted to a contact.
func isRetired(p *plan.Planner, id crdt.RecordID, sibling string) bool {
	registers := p.Registers(p.KeyOf(id, ""))
	all := registers.Fields(func(f crdt.Field) bool { _, _, isLink := f.LinkOf(); return isLink })
	var left, linked bool
	for _, f := range all {
		r := registers.Delivered(f)
		null := model.IsNullLink(p.Keys(), &r)
		// left becomes true if some system has a null link. linked becomes true for any other link register, except for this system's
		// register while that is unwritten.
		left, linked = left || null, linked || !null && (!r.IsZero() || f != crdt.LinkField(p.Config.Site, p.System))
	}
	if abandoned := left && !linked; abandoned || sibling == "" {
		return abandoned
	}
	b := p.Sys.Binding
	local := model.OverlayFields(p.Rec.Fields, shadow.TupleFrom(b.OnCreate()))
	for _, f := range b.Fields() {
		r := p.Desired(p.KeyOf(id, f))
		if val, ok := p.Readable(&r); ok && !val.IsNull() && b.Receives(f) {
			writes, _ := b.Put(f, val, local) // a value that does not convert would not be written
			maps.Insert(local, writes.All())
		}
	}
	matches, problem := b.InScope(local)
	return !matches && problem == nil
}

// planUnsubscribe looks at the unsubscribes of the shared record id in the fields that the binding receives. newest is the
// register of the newest unsubscribe, or zero. writes has the local values that p.Rec still needs to show all of the
// unsubscribes.
func planUnsubscribe(p *plan.FieldPlanner, id crdt.RecordID) (newest crdt.Register, writes map[string]value.Value) {
	b, writes := p.Sys.Binding, map[string]value.Value{}
	for _, f := range b.Fields() {
		r := p.Desired(p.KeyOf(id, f))
		// Prevails is true if the register has an unsubscribe.
		if !b.Receives(f) || !plan.Prevails(p, &r) {
			continue
		}
		local, problem := b.Put(f, value.Text(pact.Unsubscribed), p.Rec.Fields)
		if problem != nil {
			continue
		}
		maps.Insert(writes, model.ChangedValues(local, p.Rec.Fields).All())
		if r.Op.Stamp >= newest.Op.Stamp {
			newest = r
		}
	}
	return newest, writes
}

// startUnsubscribe starts the write of the unsubscribe r to p.Rec, unless the brake stops it.
func startUnsubscribe(p *plan.Planner, r *crdt.Register, writes map[string]value.Value) {
	stopped := p.ApplyBrake(model.BrakeChangeIn, model.Hold{
		Record: r.Op.Key.Record, Field: r.Op.Key.Field, Key: p.Rec.Key, Number: p.Rec.Number, Version: r.Op.ID(),
		Message: "incoming edits exceeded the hourly limit",
	})
	if stopped {
		return
	}
	in := &plan.Intent{Kind: connectors.WriteUpdate, Record: r.Op.Key.Record, EntryVersion: r.Op.ID()}
	p.Start(p.ConditionalWrite(in, connectors.Write{Fields: writes}))
}
