package plan

import (
	"fmt"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// plannedHold is the hold of a field and its Skip, either of which may be nil.
type plannedHold struct {
	hold *model.Hold
	skip *model.Decision
}

func (p *planner) plannedHold(f crdt.Field) plannedHold {
	if planned, ok := p.holds[f]; ok {
		return planned
	}
	state := p.field(f, FactHold)
	return plannedHold{state.Hold, state.Skip}
}

func (p *planner) setHold(f crdt.Field, next *model.Hold) {
	planned := p.plannedHold(f)
	if old := planned.hold; old != nil && (next == nil || old.Code != next.Code || old.Version != next.Version) {
		planned.skip = nil
	}
	if planned.hold = next; p.holds == nil {
		p.holds = map[crdt.Field]plannedHold{}
	}
	p.holds[f] = planned
}

// hold returns the hold of f, and whether there is one.
func (p *planner) hold(f crdt.Field) (model.Hold, bool) {
	if h := p.plannedHold(f).hold; h != nil {
		return *h, true
	}
	return model.Hold{}, false
}

// isSkipped reports whether f has a hold whose change an operator has discarded.
func (p *planner) isSkipped(f crdt.Field) bool {
	h := p.plannedHold(f)
	return h.hold != nil && h.skip != nil && h.skip.Skips(h.hold)
}

func (p *planner) openHold(h model.Hold) {
	p.setHold(h.Field, &h)
	p.do(OpenHold{h})
}

func (p *planner) refuseWrite(h model.Hold) {
	p.do(RefuseWrite{h})
	h.Refusal.Group = "planned"
	p.setHold(h.Field, &h)
}

// closeHold closes the hold of f, if there is one.
func (p *planner) closeHold(f crdt.Field) {
	if p.plannedHold(f).hold != nil {
		p.setHold(f, nil)
		p.do(CloseHold{Field: f})
	}
}

func blocksVersion(p *planner, h *model.Hold, op crdt.OpID) bool {
	return h.Blocks(op, p.isSkipped(h.Field))
}

// holdLocalEdit opens the hold of a local edit. It also blocks incoming writes to the field.
func holdLocalEdit(p *planner, f crdt.Field, code, message string, quiet bool) {
	holdProblem(p, f, &model.Problem{Code: code, Message: message, Keep: quiet})
}

// holdProblem is holdLocalEdit for an edit that the binding cannot convert.
func holdProblem(p *planner, f crdt.Field, problem *model.Problem) {
	if f.IsPart() && !p.Shadow.Fields.Has(f) { // without a shadow, the hold would outlive the element
		p.setShadow(f, shadow.Field{})
	}
	p.openHold(model.Hold{
		Field: f, Key: p.Shadow.Key, Code: problem.Code, Message: problem.Message, Outgoing: true, Quiet: problem.Keep, Value: problem.Value,
	})
}

// holdUnmappableEdit is holdProblem, but the hold of an unresolved reference alerts if it leaves the sites with
// different references.
func holdUnmappableEdit(p *planner, f crdt.Field, problem *model.Problem) {
	if problem.Code != model.CodeRefUnresolved || problem.Transient || !p.Sys.Binding.Receives(f) {
		holdProblem(p, f, problem)
		return
	}
	want := p.register(f)
	switch previous, ok := want.readable(); {
	case compareVersion(want, p.Shadow.Fields.Get(f).Version) == VersionNewer:
		holdLocalEdit(p, f, problem.Code, problem.Message+", which blocks a newer value from another site", false)
	case ok && !previous.IsNull() && !f.IsPart():
		holdLocalEdit(p, f, problem.Code, problem.Message+", so the other sites still have the previous reference", false)
	default:
		holdLocalEdit(p, f, problem.Code, problem.Message, problem.Keep)
	}
}

// holdIncoming holds a version that cannot be written.
func holdIncoming(p *planner, f crdt.Field, version crdt.OpID, problem *model.Problem) {
	p.openHold(model.Hold{Field: f, Key: p.Shadow.Key, Code: problem.Code, Message: problem.Message, Quiet: problem.Keep, Version: version})
}

// holdNotWriter holds an edit of a field that this site may not write.
func holdNotWriter(p *planner, f crdt.Field) {
	holdLocalEdit(p, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
}

// holdOversizeSets holds each set that is too large, and closes the hold of one that no longer is.
func holdOversizeSets(p *planner) {
	for _, set := range p.record(FactSets).Sets {
		if h, _ := p.hold(set.Name); set.TooLarge {
			holdLocalEdit(p, set.Name, model.CodeSetOversize, fmt.Sprintf("the local set has more than %d elements; remove some to sync it", MaxSetElements), false)
		} else if h.Code == model.CodeSetOversize {
			p.closeHold(set.Name)
		}
	}
}

// closeHoldIfReverted closes the hold of a field that turned out to have no local edit. The hold of
// an op that the hub refused, which has a Version, stays until the field is edited again.
func closeHoldIfReverted(p *planner, f crdt.Field) {
	h, ok := p.hold(f)
	if !ok {
		return
	}
	if !h.Outgoing || !h.Version.IsZero() {
		closeRevertHold(p, &h)
		return
	}
	p.closeHold(f)
}

// closeIncomingHold closes a field's incoming hold and drops its brake pass, once the remote
// version is applied. The hold of an overwritten reference stays for the operator.
func closeIncomingHold(p *planner, f crdt.Field) {
	if p.field(f, FactPass).Pass != nil {
		p.do(SetPass{Field: f})
	}
	if h, _ := p.hold(f); !h.Outgoing && h.Code != model.CodeRefOverwritten {
		p.closeHold(f)
	}
}

// awaitsKey reports whether a problem, which may be nil, ends when an encryption key arrives.
func awaitsKey(p *model.Problem) bool { return p != nil && p.Code == model.CodeKeyMissing }

// applyOutgoingBrake counts a local edit, and holds it if the brake stops it.
func applyOutgoingBrake(p *planner, f crdt.Field) (stopped bool) {
	h := model.Hold{Field: f, Key: p.Shadow.Key, Outgoing: true, Message: "local edits exceeded the brake's hourly limit"}
	return applyBrake(p, model.BrakeChangeOut, h, &p.record(FactAllowedOut).AllowedOut)
}

// applyIncomingBrake counts the write of a version of f, and holds it if the brake stops it.
func applyIncomingBrake(p *planner, f crdt.Field, version crdt.OpID) (stopped bool) {
	h := model.Hold{Field: f, Key: p.Shadow.Key, Version: version, Message: "incoming edits exceeded the brake's hourly limit"}
	return applyBrake(p, model.BrakeChangeIn, h, &p.record(FactAllowedIn).AllowedIn)
}

// applyBrake subtracts the change that h describes from allowed, or opens h if nothing is left. It is waits.ApplyBrake
// for a field.
func applyBrake(p *planner, kind model.BrakeKind, h model.Hold, allowed *uint64) (stopped bool) {
	h.Code = kind.Code()
	pass := p.field(h.Field, FactPass).Pass
	switch old, _ := p.hold(h.Field); {
	case pass != nil && pass.Approves(&h):
		if h.Outgoing { // the pass of a write stays until that has succeeded
			p.do(SetPass{Field: h.Field})
		}
		return false
	case old.Code == h.Code && old.Version == h.Version:
		p.openHold(h)
		return true
	case old.IsRefusal() && old.Version == h.Version:
		return false // the first attempt was counted
	}
	if stopped = *allowed == 0; stopped {
		p.openHold(h)
	} else {
		*allowed--
	}
	p.do(CountChange{kind})
	return stopped
}
