package lifecycle

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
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

// isForeignTo reports whether rc.Rec, which the gate does not admit by itself, cannot be the result of a
// create: it is older than that, or it is linked in another pact as the agent's own copy.
func isForeignTo(t *txn.Txn, rc *record.Context, create *plan.Intent) (bool, error) {
	if !needsEvidence(rc) {
		return false, nil
	}
	if predates(rc, create, maxClockError) {
		return true, nil
	}
	return isCopyInOtherPact(t, rc)
}

// predates reports whether rc.Rec was created more than margin before a create was sent.
func predates(rc *record.Context, create *plan.Intent, margin time.Duration) bool {
	created := model.Millis(rc.Rec.Created)
	return !create.MayExist && created != 0 && created-rc.ClockAhead.Milliseconds() < create.CalledMillis-margin.Milliseconds()
}

// calledInTime returns the records for which one of creates was sent early enough to have made rc.Rec. It skips nil.
func calledInTime(rc *record.Context, creates []*plan.Intent) map[crdt.RecordID]bool {
	records := map[crdt.RecordID]bool{}
	for _, in := range creates {
		if in != nil && !predates(rc, in, usualClockError) {
			records[in.Record] = true
		}
	}
	return records
}

// isCopyInOtherPact reports whether the agent has linked rc.Rec in another pact, as the copy of a partner's record.
func isCopyInOtherPact(t *txn.Txn, rc *record.Context) (bool, error) {
	created := model.Millis(rc.Rec.Created)
	for _, other := range slices.Sorted(maps.Keys(t.Config.Systems)) {
		if p := t.PactOf(other); p == nil || p.Name == rc.Pact.Name {
			continue
		}
		id, _, err := t.RecordByKey(other, rc.Rec.Key)
		if err != nil {
			return false, err
		}
		sh, err := t.LoadShadow(other, id)
		if err != nil {
			return false, err
		}
		// Equal times distinguish one record from two with the same key in different systems.
		if sh != nil && created != 0 && sh.Created == created && id != t.RecordID(other, sh.Key) {
			return true, nil
		}
	}
	return false, nil
}

// needsEvidence reports whether rc.Rec may be linked only if a create of this pact made it, and has no
// correlation key to prove that.
func needsEvidence(rc *record.Context) bool {
	return !rc.Sys.Capabilities.Correlation && !isAdmittedByItself(rc)
}

func isAdmittedByItself(rc *record.Context) bool {
	return links.Admit(rc, links.Claim{Unselected: rc.Sys.Manual}).Verdict == links.Admitted
}

// isUncertain reports whether only an operator can confirm that a create made rc.Rec: the store has no
// record of sending it, no attempt was sent in time, or the values differ.
func isUncertain(rc *record.Context, create *plan.Intent, inTime bool) bool {
	return needsEvidence(rc) && (create.MayExist || !inTime || mismatches(rc, create) > 0)
}

// RevokeIfUpserted ends the link of rc.Rec if the system answered a create with that record, although it
// existed before and the gate does not admit it. Some APIs update a record with the same unique value, which
// a partner chooses. RevokeIfUpserted reports whether it ended the link.
func RevokeIfUpserted(t *txn.Txn, rc *record.Context) (bool, error) {
	if !rc.Shadow.Exempt {
		return false, nil
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil || in == nil || in.Kind != connectors.WriteCreate || in.Receipt.Key == "" || !predates(rc, in, maxClockError) {
		return false, err
	}
	if named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation); ok && named == in.Record && rc.Rec.CreatedBy.Self {
		return false, nil
	}
	if excluded, err := shadow.IsMarkedUnlinked(t.Tx, rc.System, rc.Rec.Key); err != nil || !excluded && isAdmittedByItself(rc) {
		return false, err
	}
	if rc.Rec.CreatedBy.Self { // the binding may have written the time of creation
		if foreign, err := isCopyInOtherPact(t, rc); err != nil || !foreign {
			return false, err
		}
	}
	if err := links.Revoke(t, rc.System, rc.Shadow); err != nil {
		return false, err
	}
	rc.LinkDue = false
	return true, holdUncertain(t, rc, in, "the system answered the create with this older record, and may have changed it")
}

// holdUncertain ends a create whose result may be rc.Rec. The record is neither linked nor created again
// until an operator decides.
func holdUncertain(t *txn.Txn, rc *record.Context, create *plan.Intent, reason string) error {
	if err := intents.Delete(t, rc.System, create); err != nil {
		return err
	}
	return waits.OpenHold(t, model.Hold{
		System: rc.System, Record: create.Record, Code: model.CodeLinkUncertain,
		Message: "local record " + cmp.Or(rc.Rec.Number, string(rc.Rec.Key)) + " may be the copy of this record, but it does not match the binding, " +
			"and " + reason + "; if it is the copy, run entente record link, and otherwise retry this hold",
	})
}
