package waits

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores the decisions on holds: an operator may acknowledge a hold, skip its change, or have the change tried again.

// maxForgotten limits the decisions that one call of ForgetRetries deletes.
const maxForgotten = 256

// DecisionOn returns the last decision on the field of h, or zero. The decision may be about an earlier hold on that field.
func DecisionOn(tx store.Tx, h *model.Hold) (model.Decision, error) {
	s, err := LoadHolds(tx, h.System, h.Record)
	return s.Decision(h.Field), err
}

// IsSkipped reports whether an operator discarded the held change.
func IsSkipped(tx store.Tx, h *model.Hold) (bool, error) {
	d, err := DecisionOn(tx, h)
	return d.Skips(h), err
}

// ExplainHold returns a difference that a verification has found, with the reason that h gives for it; see [model.Hold.Explain].
func ExplainHold(tx store.Tx, d verified.Difference, h *model.Hold) (verified.Difference, error) {
	decision, err := DecisionOn(tx, h)
	if err != nil {
		return d, err
	}
	// h may be a hold that only a dry run has opened. An undecided hold gets its item when the table has been compared.
	stored, open, err := GetHold(tx, h.System, h.Record, h.Field)
	d.InInbox = open && stored.Code == h.Code && (!stored.Quiet || isUndecided(&stored))
	return h.Explain(d, decision), err
}

// Decide stores a decision on a field of a record. The field need not have an open hold. A decision of the kind model.Undecided
// deletes the field's last decision.
func Decide(t *txn.Txn, system string, record crdt.RecordID, d model.Decision) error {
	return changeHolds(t, system, record, d.Field, func(s model.Holds) model.Holds { return s.WithDecision(d) })
}

// CloseForRetry closes h so that its change is tried again; see [model.Hold.Release].
func CloseForRetry(t *txn.Txn, h *model.Hold) error {
	if err := CloseHold(t, h.System, h.Record, h.Field); err != nil {
		return err
	}
	return Decide(t, h.System, h.Record, h.Release(t.Now))
}

// ForgetRetries deletes a system's decisions of the kind model.Retried that are too old to have any effect. Such a decision only
// lets a hold keep its opening time if it opens again soon after a retry.
func ForgetRetries(t *txn.Txn, system string) error {
	until := wait.Until{Owner: system, Event: wait.Forgotten}
	first, err := until.First(t.Tx, maxForgotten)
	for i := 0; err == nil && i < len(first) && int64(first[i].Order) < t.Now; i++ {
		record, f := parseSubject(first[i].Subject)
		if err = until.At(first[i].Order, first[i].Subject).Delete(t.Tx); err == nil {
			err = Decide(t, system, record, model.Decision{Field: f})
		}
	}
	return err
}

// SetSearch stores the progress of finding the fields without which the system accepts a refused create. If search is nil, it
// deletes the progress.
func SetSearch(t *txn.Txn, system string, record crdt.RecordID, search *agentv1.CreateSearch) error {
	if s, err := LoadHolds(t.Tx, system, record); err != nil || s.Search == nil && search == nil {
		return err
	}
	return changeHolds(t, system, record, "", func(s model.Holds) model.Holds { s.Search = search; return s })
}

// limitationID is the ID of a pseudo-record, under which [AcceptLimitation] stores its decisions.
var limitationID = crdt.RecordID([]byte("limitations-----"))

// AcceptLimitation stores that an operator accepts that a system cannot store or return a field or collection of the pact.
func AcceptLimitation(t *txn.Txn, system string, f crdt.Field, by string) error {
	return Decide(t, system, limitationID, model.Decision{Field: f, Kind: model.Acknowledged, AtMillis: t.Now, By: by})
}

// UnacceptLimitation undoes [AcceptLimitation].
func UnacceptLimitation(t *txn.Txn, system string, f crdt.Field) error {
	return Decide(t, system, limitationID, model.Decision{Field: f})
}

// IsLimitationAccepted reports whether [AcceptLimitation] is in effect for a field.
func IsLimitationAccepted(tx store.Tx, system string, f crdt.Field) (bool, error) {
	s, err := LoadHolds(tx, system, limitationID)
	return s.Decision(f).Kind == model.Acknowledged, err
}

// DropApproval deletes the approval of a change to a whole record, after the change has been applied. An approval is an
// operator's decision that lets a change pass a brake or a similar check.
func DropApproval(t *txn.Txn, system string, record crdt.RecordID) error {
	if s, err := LoadHolds(t.Tx, system, record); err != nil || s.Approval("").Kind != model.Approved {
		return err
	}
	return Decide(t, system, record, model.Decision{Kind: model.Used})
}
