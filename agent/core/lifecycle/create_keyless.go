package lifecycle

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// In a system without correlation keys, a create is recognized by the agent's account and by its values.
// But that account also creates the records of other pacts, and a partner chooses the values. So the
// attribution needs more evidence if it would link a record that the gate does not admit by itself.

// These allow for an error in the estimate of a system's clock, and for coarse times. A record that seems older than
// a create by more than maxClockError is not its result. By more than usualClockError, an operator decides.
const (
	usualClockError = plan.MinClockCorrection + time.Second
	maxClockError   = 2 * time.Minute
)

// isForeignTo reports whether p.Rec, which the gate does not admit by itself, cannot be the result of a
// create: it is older than that, or it is linked in another pact as the agent's own copy.
func isForeignTo(p *plan.Planner, create *plan.Intent, owner plan.Ownership) bool {
	return needsEvidence(p) && (predates(p, create, maxClockError) || owner.OtherPactsCopy)
}

// predates reports whether p.Rec was created more than margin before a create was sent.
func predates(p *plan.Planner, create *plan.Intent, margin time.Duration) bool {
	created := model.Millis(p.Rec.Created)
	return !create.MayExist && created != 0 && created-p.ClockAhead.Milliseconds() < create.CalledMillis-margin.Milliseconds()
}

// calledInTime returns the records for which one of creates was sent early enough to have made p.Rec. It skips nil.
func calledInTime(p *plan.Planner, creates []*plan.Intent) map[crdt.RecordID]bool {
	records := map[crdt.RecordID]bool{}
	for _, in := range creates {
		if in != nil && !predates(p, in, usualClockError) {
			records[in.Record] = true
		}
	}
	return records
}

// needsEvidence reports whether p.Rec may be linked only if a create of this pact made it, and has no
// correlation key to prove that.
func needsEvidence(p *plan.Planner) bool {
	return !p.Sys.Capabilities.Correlation && !isAdmittedByItself(p)
}

func isAdmittedByItself(p *plan.Planner) bool {
	return plan.Admit(p.Context, plan.Claim{Unselected: p.Sys.Manual}).Verdict == plan.Admitted
}

// isUncertain reports whether only an operator can confirm that a create made p.Rec: the store has no
// record of sending it, no attempt was sent in time, or the values differ.
func isUncertain(p *plan.FieldPlanner, create *plan.Intent, inTime bool) bool {
	return needsEvidence(p.Planner) && (create.MayExist || !inTime || mismatches(p, create) > 0)
}

// RevokeIfUpserted ends the link of p.Rec if the system answered a create with that record, although it
// existed before and the gate does not admit it. Some APIs update a record with the same unique value, which
// a partner chooses. RevokeIfUpserted reports whether it ended the link.
func RevokeIfUpserted(p *plan.Planner, owner plan.Ownership) bool {
	if !p.Shadow.Exempt {
		return false
	}
	in := p.OpenWrite()
	if in == nil || in.Kind != connectors.WriteCreate || in.Receipt.Key == "" || !predates(p, in, maxClockError) {
		return false
	}
	if named, ok := p.CorrelatedID(p.Pact, p.Rec.Correlation); ok && named == in.Record && p.Rec.CreatedBy.Self {
		return false
	}
	if !owner.Excluded && isAdmittedByItself(p) {
		return false
	}
	if p.Rec.CreatedBy.Self && !owner.OtherPactsCopy { // the binding may have written the time of creation
		return false
	}
	p.Do(plan.Unlink{Record: p.ID})
	holdUncertain(p, in, "the system answered the create with this older record, and may have changed it")
	return true
}

// holdUncertain ends a create whose result may be p.Rec. The record is neither linked nor created again
// until an operator decides.
func holdUncertain(p *plan.Planner, create *plan.Intent, reason string) {
	p.CloseWrite(create)
	p.OpenHold(model.Hold{
		Record: create.Record, Code: model.CodeLinkUncertain,
		Message: "local record " + p.LocalName() + " may be the copy of this record, but it does not meet the condition for sharing, " +
			"and " + reason + "; if it is the copy, link it, and otherwise retry",
	})
}
