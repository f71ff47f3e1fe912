package fields

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// Attribute stores the result of [plan.Attribute] in rc, unless it reports that the record must wait.
func Attribute(t *txn.Txn, rc *record.Context, in *plan.Intent) (wait bool, err error) {
	var a plan.Attribution
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		a, p = plan.Attribute(s, in)
		return p
	})
	if err != nil {
		return false, err
	}
	rc.Rec, rc.OwnAccount = a.Rec, a.OwnAccount
	return a.Wait, nil
}

// DetectLateUpdates applies [plan.DetectLateUpdates], and removes from in the fields that a late update has set.
func DetectLateUpdates(t *txn.Txn, rc *record.Context, in *plan.Intent) (replaced []crdt.Field, err error) {
	var found plan.LateUpdates
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		found, p = plan.DetectLateUpdates(s, in)
		return p
	})
	if err != nil {
		return nil, err
	}
	for _, f := range found.Overwritten {
		in.Fields.Delete(f)
	}
	return found.Replaced, nil
}

// ReplayForgottenWrites applies [plan.ReplayForgottenWrites].
func ReplayForgottenWrites(t *txn.Txn, rc *record.Context, open *plan.Intent) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.ReplayForgottenWrites(s, open) })
	return err
}

// Confirm applies [plan.Confirm].
func Confirm(t *txn.Txn, rc *record.Context, in *plan.Intent) (replaced []crdt.Field, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		replaced, p = plan.Confirm(s, in)
		return p
	})
	return replaced, err
}

// ConfirmMayEmit returns the result of [plan.ConfirmMayEmit].
func ConfirmMayEmit(t *txn.Txn, rc *record.Context, in *plan.Intent) (may bool, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		may, p = plan.ConfirmMayEmit(s, in)
		return p
	})
	return may, err
}

// Rebind applies [plan.Rebind].
func Rebind(t *txn.Txn, rc *record.Context, open *plan.Intent) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.Rebind(s, open) })
	return err
}

// Capture applies [plan.Capture].
func Capture(t *txn.Txn, rc *record.Context, open *plan.Intent, replaced []crdt.Field) (unsettled plan.Unsettled, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		unsettled, p = plan.Capture(s, open, replaced)
		return p
	})
	return unsettled, err
}

// CaptureUnsubscribes applies [plan.CaptureUnsubscribes].
func CaptureUnsubscribes(t *txn.Txn, rc *record.Context) (unsent bool, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		unsent, p = plan.CaptureUnsubscribes(s)
		return p
	})
	return unsent, err
}

// DiscardSkippedEdits applies [plan.DiscardSkippedEdits].
func DiscardSkippedEdits(t *txn.Txn, rc *record.Context, open *plan.Intent) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.DiscardSkippedEdits(s, open) })
	return err
}

// ResolveConflicts applies [plan.ResolveConflicts].
func ResolveConflicts(t *txn.Txn, rc *record.Context) error {
	_, err := runWith(t, rc, plan.FactLost, plan.ResolveConflicts)
	return err
}

// Update applies [plan.Update], and returns the fields to write.
func Update(t *txn.Txn, rc *record.Context, unsettled plan.Unsettled, deferred []crdt.Field) (shadow.SortedMap[crdt.Field, plan.FieldWrite], error) {
	p, err := runWith(t, rc, plan.FactOutdated, func(s *plan.State) plan.Plan { return plan.Update(s, unsettled, deferred) })
	return p.Write, err
}

// UpdateFromShadow applies [plan.UpdateFromShadow], and returns the fields to write.
func UpdateFromShadow(t *txn.Txn, rc *record.Context) (shadow.SortedMap[crdt.Field, plan.FieldWrite], error) {
	p, err := runWith(t, rc, plan.FactOutdated, plan.UpdateFromShadow)
	return p.Write, err
}

// runWith is run for a plan that always needs one fact about the record.
func runWith(t *txn.Txn, rc *record.Context, fact plan.Fact, decide func(*plan.State) plan.Plan) (plan.Plan, error) {
	s := newState(t, rc)
	if err := loadRecordFact(t, rc, s, fact); err != nil {
		return plan.Plan{}, err
	}
	return runOn(t, rc, s, decide)
}

// runUnlinked is run for a record without a shadow, which is or will be the shared record id.
func runUnlinked(t *txn.Txn, rc *record.Context, id crdt.RecordID, decide func(*plan.State) plan.Plan) (plan.Plan, error) {
	s := newState(t, rc)
	s.Shadow = &shadow.Record{ID: id}
	return runOn(t, rc, s, decide)
}

// Compare returns the result of [plan.Compare].
func Compare(t *txn.Txn, rc *record.Context, open *plan.Intent) (differences []plan.Difference, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		differences, p = plan.Compare(s, open)
		return p
	})
	return differences, err
}

// Distrust applies [plan.Distrust].
func Distrust(t *txn.Txn, rc *record.Context, f crdt.Field, outgoing bool) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.Distrust(s, f, outgoing) })
	return err
}

// ReportNegative applies [plan.ReportNegative].
func ReportNegative(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.ReportNegative)
	return err
}

// Share applies [plan.Share].
func Share(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.Share)
	return err
}

// EmitRevived applies [plan.EmitRevived].
func EmitRevived(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.EmitRevived)
	return err
}

// Create applies [plan.Create] for the shared record id. It returns the fields to write, or none if the create must wait.
func Create(t *txn.Txn, rc *record.Context, id crdt.RecordID) (fields shadow.SortedMap[crdt.Field, plan.FieldWrite], err error) {
	var wait bool
	p, err := runUnlinked(t, rc, id, func(s *plan.State) (p plan.Plan) {
		wait, p = plan.Create(s)
		return p
	})
	if err != nil || wait {
		return fields, err
	}
	return p.Write, nil
}

// RejectPerson applies [plan.RejectPerson] for a write that has failed, and queues its repetition if that handles it.
func RejectPerson(t *txn.Txn, e event.Written, in *plan.Intent) (handled bool, err error) {
	_, err = runUnlinked(t, record.NewContext(t, e.System), in.Record, func(s *plan.State) (p plan.Plan) {
		handled, p = plan.RejectPerson(s, in, e.Fault)
		return p
	})
	if err != nil || !handled {
		return false, err
	}
	return true, waits.EnqueueNow(t, e.System, intents.WorkItem(in))
}

// Differing returns the result of [plan.Differing] for the unlinked row in rc and the shared record id.
func Differing(t *txn.Txn, rc *record.Context, id crdt.RecordID, origin crdt.Site) (differing []crdt.Field, err error) {
	wrapped := *rc
	refs.WrapBinding(t, &wrapped, id)
	_, err = runUnlinked(t, &wrapped, id, func(s *plan.State) (p plan.Plan) {
		differing, p = plan.Differing(s, origin)
		return p
	})
	return differing, err
}

// IsLocalNewer returns the result of [plan.IsLocalNewer] for the unlinked row in rc and the shared record id.
func IsLocalNewer(t *txn.Txn, rc *record.Context, id crdt.RecordID, compared []crdt.Field) (newer bool, err error) {
	_, err = runUnlinked(t, rc, id, func(s *plan.State) (p plan.Plan) {
		newer, p = plan.IsLocalNewer(s, compared)
		return p
	})
	return newer, err
}

// TakeSide applies [plan.TakeSide].
func TakeSide(t *txn.Txn, rc *record.Context, differing []crdt.Field, mine bool) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.TakeSide(s, differing, mine) })
	return err
}

// AdoptCreated applies [plan.AdoptCreated].
func AdoptCreated(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.AdoptCreated(s, in) })
	return err
}

// SeenVersions returns the result of [plan.SeenVersions].
func SeenVersions(t *txn.Txn, rc *record.Context) (seen map[crdt.Field]crdt.Base, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		seen, p = plan.SeenVersions(s)
		return p
	})
	return seen, err
}

// DiscardLocal applies [plan.DiscardLocal].
func DiscardLocal(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.DiscardLocal)
	return err
}

// ForgetStale applies [plan.ForgetStale].
func ForgetStale(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.ForgetStale)
	return err
}

// ForgetRecreatedFields applies [plan.ForgetRecreatedFields].
func ForgetRecreatedFields(t *txn.Txn, rc *record.Context) error {
	var dropped bool
	_, err := run(t, rc, func(s *plan.State) (p plan.Plan) {
		dropped, p = plan.ForgetRecreatedFields(s)
		return p
	})
	if err != nil || !dropped {
		return err
	}
	return ExpandSets(t, rc, rc.Shadow.ID)
}

// ResetReverts applies [plan.ResetReverts].
func ResetReverts(t *txn.Txn, rc *record.Context) error {
	_, err := run(t, rc, plan.ResetReverts)
	return err
}

// HoldAmbiguousCounter applies [plan.HoldAmbiguousCounter].
func HoldAmbiguousCounter(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.HoldAmbiguousCounter(s, f) })
	return err
}

// KeepWinner applies [plan.KeepWinner].
func KeepWinner(t *txn.Txn, rc *record.Context, c crdt.Conflict) error {
	_, err := run(t, rc, func(s *plan.State) plan.Plan { return plan.KeepWinner(s, c) })
	return err
}

// Concede applies [plan.Concede] for the conflict behind h.
func Concede(t *txn.Txn, h *model.Hold) (busy bool, err error) {
	rc := record.NewContext(t, h.System)
	if rc.Shadow, err = t.LoadShadow(h.System, h.Record); err != nil {
		return false, err
	}
	if rc.Shadow == nil || rc.Pact == nil {
		return false, nil
	}
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		busy, p = plan.Concede(s, h.Field, h.Version)
		return p
	})
	return busy, err
}

// MapsTo returns the result of [plan.MapsTo].
func MapsTo(t *txn.Txn, rc *record.Context, f crdt.Field, local model.Tuple) (maps bool, err error) {
	_, err = run(t, rc, func(s *plan.State) (p plan.Plan) {
		maps, p = plan.MapsTo(s, f, local)
		return p
	})
	return maps, err
}

// IsOwnWrite returns the result of [plan.IsOwnWrite].
func IsOwnWrite(t *txn.Txn, rc *record.Context, locals []string) bool {
	return plan.IsOwnWrite(newState(t, rc), locals)
}

// DebounceDeadline returns the result of [plan.DebounceDeadline].
func DebounceDeadline(t *txn.Txn, rc *record.Context, fields []crdt.Field) (dueMillis int64) {
	return plan.DebounceDeadline(newState(t, rc), fields)
}

// Equivalent returns the result of [plan.Equivalent].
func Equivalent(rc *record.Context, f crdt.Field, a, b model.Tuple) bool {
	sys := rc.Sys
	sys.Binding, _ = withoutRefs(sys.Binding)
	return plan.Equivalent(&plan.State{Sys: &sys, Pact: rc.Pact}, f, a, b)
}
