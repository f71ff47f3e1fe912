package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file has the methods by which a rule makes a record wait: it queues the record for later, opens a hold, or applies a brake.

// Item returns the work item of the record: its read if it has a local key, and otherwise its create.
func (p *Planner) Item() model.Item {
	switch {
	case p.Rec != nil && p.Rec.Key != "":
		return model.KeyItem(p.Rec.Key)
	case p.Shadow != nil && p.Shadow.Key != "":
		return model.KeyItem(p.Shadow.Key)
	}
	return model.RecordItem(p.ID)
}

// Enqueue queues an item of the system as due now.
func (p *Planner) Enqueue(it model.Item) { p.Do(Wait{Place: Place{p.System, it}, AtMillis: p.Now}) }

// Requeue queues the record again, as due now.
func (p *Planner) Requeue() { p.Enqueue(p.Item()) }

// WaitUntil queues the record again, as due at atMillis. reason tells an operator what the record waits for.
func (p *Planner) WaitUntil(atMillis int64, reason string) {
	p.Do(Wait{Place: Place{p.System, p.Item()}, AtMillis: atMillis, Reason: reason})
}

// WaitBriefly is WaitUntil for the shortest delay.
func (p *Planner) WaitBriefly(reason string) {
	p.WaitUntil(p.Now+model.MinRetryDelay.Milliseconds(), reason)
}

// WaitLonger is like WaitBriefly, but each further call for the record waits longer.
func (p *Planner) WaitLonger(reason string) { p.BackOff(p.Attempts, 0, reason) }

// BackOff queues the record again, with a delay that grows with the number of failed attempts. The delay is no shorter than
// least.
func (p *Planner) BackOff(attempts uint64, least time.Duration, reason string) {
	p.Do(Wait{Place: Place{p.System, p.Item()}, AtMillis: p.Now + least.Milliseconds(), Backoff: true, Attempts: attempts, Reason: reason})
}

// OpenHold opens a hold in the system, and replaces any other hold on the same field.
func (p *Planner) OpenHold(h model.Hold) {
	old, _ := p.Hold(h.Record, h.Field)
	if h.System, h.SinceMillis = p.System, old.SinceMillis; h != old {
		// Only a changed hold is stored. Every read finds the same holds again, and a record may have thousands of them.
		setHold(p, h)
		p.Do(OpenHold{h})
	}
}

// setHold puts h into the planner's copy of the facts, and charges it to the step's budget (see [MaxStepBytes]). It adds no
// action.
func setHold(p *Planner, h model.Hold) {
	r := p.edit(h.Record)
	r.Holds = r.Holds.With(h, p.Now)
	p.SpendRow()
}

// Refuse opens or renews the hold of a refused write, which the agent retries by itself.
func (p *Planner) Refuse(h model.Hold, cause model.RefusalCause) {
	h.System = p.System
	p.Do(Refuse{h, cause})
	// A watched record has its refused writes retried when it changes, because a user may have removed the cause.
	p.edit(cause.Parent).Holds.Watched = true
	// This refusal is a placeholder. The next stage loads the complete refusal from the store.
	h.Refusal = model.Refusal{Group: "new", Parent: cause.Parent}
	setHold(p, h)
}

// Release retries a refused write; see waits.Release. It reports false if the write may not be retried now, or if an operator has
// discarded the change.
func (p *Planner) Release(h model.Hold) bool {
	if !h.MayRelease(p.Now) {
		return false
	}
	p.Do(Release{h})
	h.Refusal.Due = true
	setHold(p, h)
	return !p.IsSkipped(&h)
}

// CloseHold closes the hold of a field, or of the whole record or entry if f is "". It does nothing if no such hold is open.
func (p *Planner) CloseHold(id crdt.RecordID, f crdt.Field) {
	if slices.ContainsFunc(p.Record(id).Holds.Open, func(h *model.Hold) bool { return h.Field == f }) {
		r := p.edit(id)
		r.Holds = r.Holds.Without(f)
		p.SpendRow()
		p.Do(CloseHold{id, f})
	}
}

// CloseHoldWithCode closes the hold of a whole record or entry if it has one of the codes.
func (p *Planner) CloseHoldWithCode(id crdt.RecordID, codes ...string) {
	if slices.Contains(codes, p.HoldCode(id)) {
		p.CloseHold(id, "")
	}
}

// Decide stores a decision on the hold of a field, or deletes the stored decision if d is undecided.
func (p *Planner) Decide(id crdt.RecordID, d model.Decision) {
	r := p.edit(id)
	r.Holds = r.Holds.WithDecision(d)
	p.Do(Decide{id, d})
}

// DropApproval deletes the approval of a change that has been applied.
func (p *Planner) DropApproval(id crdt.RecordID, f crdt.Field) {
	if p.Record(id).Holds.Approval(f).Kind == model.Approved {
		p.Decide(id, model.Decision{Field: f, Kind: model.Used})
	}
}

// useApproval reports whether an operator has approved the change that h would hold. The approval of an outgoing change is used
// up. The approval of an incoming change stays until the change is written, because the write may fail.
func useApproval(p *Planner, h *model.Hold) bool {
	approved := p.Record(h.Record).Holds.Approval(h.Field).Approves(h)
	if approved && h.Outgoing {
		p.DropApproval(h.Record, h.Field)
	}
	return approved
}

// HoldUnlessApproved opens h, a hold that only an operator can end, unless an operator has already approved the change. It
// reports whether it has opened the hold.
func (p *Planner) HoldUnlessApproved(h model.Hold) bool {
	if useApproval(p, &h) {
		return false
	}
	p.OpenHold(h)
	return true
}

// HoldUnrecognized holds a record or entry that a late write of the agent may have made, and reports whether it is held. It does
// so if suspect is true, or if the hold is open already. An operator's approval ends the hold; see [Planner.HoldUnlessApproved].
func (p *Planner) HoldUnrecognized(h model.Hold, suspect bool) bool {
	h.Code, h.Outgoing = model.CodeUnrecognized, true
	old, _ := p.Hold(h.Record, h.Field)
	return (suspect || old.Code == h.Code) && p.HoldUnlessApproved(h)
}

// ApplyBrake counts the change that h describes against a brake. If the brake stops the change, ApplyBrake opens the hold and returns
// true. The hold stays until an operator decides: a brake that reset itself would only spread the damage over the day.
func (p *Planner) ApplyBrake(kind model.BrakeKind, h model.Hold) (stopped bool) {
	h.Code = kind.Code()
	// stopped is true if the brake holds this change already. counts is true if the change is new. A new change takes one from the
	// brake's allowance, and is stopped if nothing is left.
	stopped, counts := p.Record(h.Record).Holds.Braking(&h)
	if allowed := p.Allowed.of(kind); !counts {
		useApproval(p, &h)
	} else if stopped = *allowed == 0; !stopped {
		*allowed--
	}
	if counts {
		p.Do(CountChange{kind})
	}
	if stopped {
		p.OpenHold(h)
	}
	return stopped
}

// fieldHold is Hold for a field of the record.
func fieldHold(p *FieldPlanner, f crdt.Field) (model.Hold, bool) { return p.Hold(p.Shadow.ID, f) }

// isFieldSkipped reports whether f has a hold whose change an operator has discarded.
func isFieldSkipped(p *FieldPlanner, f crdt.Field) bool {
	h, held := fieldHold(p, f)
	return held && p.IsSkipped(&h)
}

// openFieldHold is OpenHold for a field of the record. The key defaults to the shadow's.
func openFieldHold(p *FieldPlanner, h model.Hold) {
	h.Record, h.Key = p.Shadow.ID, cmp.Or(h.Key, p.Shadow.Key)
	p.OpenHold(h)
}

// closeFieldHold is CloseHold for a field of the record.
func closeFieldHold(p *FieldPlanner, f crdt.Field) { p.CloseHold(p.Shadow.ID, f) }

// SetSearch stores the progress of the search for the fields that make the system refuse a create, or deletes it if search is nil.
func (p *Planner) SetSearch(id crdt.RecordID, search *agentv1.CreateSearch) {
	if search != nil || p.Record(id).Holds.Search != nil {
		p.edit(id).Holds.Search = search
		p.Do(SetSearch{id, search})
	}
}
