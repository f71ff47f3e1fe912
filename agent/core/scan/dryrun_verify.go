package scan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file compares one local record with the pact, for a sweep or a verification. It starts in VerifyRead, VerifyFailed or
// VerifyUnread, depending on whether the record was read. Each difference has a kind, such as a field or a missing record, and a
// reason. For example, the reason Unsent means that the agent has missed a local change, and Unwritten that it has not applied a
// change of the pact.
//
// A link is paused if its record is restricted, out of scope or deleted elsewhere. A link is detached if its local record was
// deleted, and that deletion needs no more work.
//
// Each reason implies an outcome. A fork is a copy of the transaction whose writes are discarded.

// Verdict is the result of comparing one record with the pact.
type Verdict struct {
	// Ignored is true if the record is left out of the comparison, because it is not meant to be shared or is gone on both sides.
	Ignored bool
	// Unshared is true if the record is ignored, and exists in the system.
	Unshared    bool
	Record      crdt.RecordID // zero if the record is not shared
	Number      string        // the number that users see, such as OPS-12
	Differences []verified.Difference
}

func (v *Verdict) add(kind verified.Kind, reason verified.Reason) {
	v.Differences = append(v.Differences, verified.Difference{Kind: kind, Reason: reason})
}

// VerifyRead compares a read of a record with the pact. It uses the shadow only to explain a difference, so a wrong shadow cannot
// hide a difference. Like all Verify functions, it changes nothing in t, and needs a system that has a pact.
func VerifyRead(t *txn.Txn, system string, rec *connectors.Record, clockAhead time.Duration) (v Verdict, err error) {
	fork, read := t.ForkDryRun(), plan.ReadInfo{ClockAhead: clockAhead}
	rc := pipeline.NewContext(fork, system, rec, read)
	sh, err := fork.ShadowByKey(system, rec.Key)
	if err != nil {
		return v, err
	}
	var undecided bool
	switch rc.SetShadow(sh); {
	case rc.Shadow == nil:
		v, undecided, err = verifyUnlinked(fork, rc)
	case rec.Deleted:
		v, err = verifyGone(fork, system, rc.Shadow)
	default:
		v, err = verifyLinked(fork, rc)
	}
	if err != nil {
		return v, err
	}
	if err := fork.Err(); err != nil {
		return v, err
	}
	v.Number = rec.Number
	err = explainDelay(t, system, verified.Subject{Key: rec.Key}, &v, func(trial *txn.Txn) error { return pipeline.IngestRecord(trial, system, rec, read) })
	if undecided {
		markUnderWay(v.Differences)
	}
	return v, err
}

// VerifyFailed judges a record whose read has failed. A record that was not found is gone from the system. Any other failure
// makes the record unreadable, unless an operator has accepted the record's hold.
func VerifyFailed(t *txn.Txn, system string, key connectors.Key, fault *model.Fault) (v Verdict, err error) {
	sh, err := t.ShadowByKey(system, key)
	if err != nil {
		return v, err
	}
	gone := fault.Class == connectors.ClassNotFound
	switch {
	case gone && sh == nil:
		return Verdict{Ignored: true}, nil
	case gone:
		if v, err = verifyGone(t, system, sh); err != nil {
			return v, err
		}
		err = explainDelay(t, system, verified.Subject{Key: key}, &v, nil)
		return v, err
	case sh != nil:
		v.Record, v.Number = sh.ID, sh.Number
	}
	d, _, err := explainByHold(t, system, cmp.Or(v.Record, t.RecordID(system, key)), verified.Difference{Kind: verified.KindRecord})
	if d.Reason != verified.Accepted {
		d = verified.Difference{Kind: verified.KindRecord, Reason: verified.Unread, Code: fault.Code(), Message: fault.Message}
	}
	v.Differences = []verified.Difference{d}
	return v, err
}

// VerifyUnread judges a linked record from its shadow alone. That is sound if the system has confirmed the shadow's revision, or
// if the record does not sync. needsRead is true if the shadow is not enough for a verdict, or shows a difference that is not
// intended. VerifyUnread does not see the holds of entries, such as a refused comment.
func VerifyUnread(t *txn.Txn, system string, sh *shadow.Record) (v Verdict, needsRead bool, err error) {
	if sh.State().IsDetached() {
		v, err = verifyGone(t, system, sh)
		return v, false, err
	}
	v = Verdict{Record: sh.ID, Number: sh.Number}
	// ended is true if all copies of the record in other systems have stopped syncing.
	ended, err := links.HasEndedElsewhere(t, system, sh.Shared())
	if err != nil {
		return v, false, err
	}
	deleted, err := isDeleted(t, system, sh.ID)
	if err != nil {
		return v, false, err
	}
	if sh.State().IsPaused() || ended && !deleted {
		reason := verified.OutOfScope
		if sh.State().IsDeletedElsewhere() {
			reason = verified.DeletedKept
		}
		v.add(verified.KindRecord, reason)
		return v, false, nil
	}
	// The shadow is not enough if a delete has yet to be applied, if the last read lacked a synced field (Partial), or for a
	// follower.
	if deleted || sh.Partial || sh.IsFollower() {
		return v, true, nil
	}
	fork := t.ForkDryRun()
	rc := pipeline.NewContext(fork, system, recordOf(t, system, sh), plan.ReadInfo{})
	copied, err := fork.LoadShadow(system, sh.ID)
	if err != nil {
		return v, false, err
	}
	rc.SetShadow(copied)
	if err := compareFields(fork, rc, &v); err != nil {
		return v, false, err
	}
	if err := acceptLimitations(fork, rc, v.Differences); err != nil {
		return v, false, err
	}
	held, err := waits.HoldsOfRecord(t.Tx, system, sh.ID)
	// The shadow lacks a local value that the binding does not send, so only the value's hold shows the difference.
	// An intended hold only records the effect of a setting.
	for _, h := range held {
		if h.Outgoing && h.IsIntended() {
			v.add(verified.KindField, verified.Kept)
		}
	}
	return v, verified.OutcomeOf(v.Differences) > verified.Intended, cmp.Or(err, fork.Err())
}

// recordOf rebuilds a local record from its shadow, as of the last read. Fields that are sets are left out, because a shadow has
// only their single elements.
func recordOf(t *txn.Txn, system string, sh *shadow.Record) *connectors.Record {
	rec := &connectors.Record{Key: sh.Key, Number: sh.Number, Revision: sh.Revision, Fields: map[string]value.Value{}}
	for _, f := range t.BindingOf(system).Fields() {
		maps.Insert(rec.Fields, sh.Field(f).Observed.Tuple().All())
	}
	return rec
}

// isDeleted reports whether a shared record is deleted in the pact.
func isDeleted(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	life, err := t.Life(t.PactOf(system), id)
	return !life.IsZero() && plan.IsDeleted(&life), err
}

// verifyGone judges a linked record that the system no longer has.
func verifyGone(t *txn.Txn, system string, sh *shadow.Record) (Verdict, error) {
	v := Verdict{Record: sh.ID, Number: sh.Number}
	deleted, err := isDeleted(t, system, sh.ID)
	if err != nil || deleted {
		return Verdict{Ignored: true}, err
	}
	d := verified.Difference{Kind: verified.KindMissingRecord, Reason: verified.Unsent}
	if sh.State().IsPaused() {
		d.Reason = verified.OutOfScope
	} else if sh.State().IsDetached() {
		// An operator has discarded the delete, unless explainByHold finds a hold with another reason.
		d.Reason = verified.Accepted
	}
	d, _, err = explainByHold(t, system, sh.ID, d)
	v.Differences = []verified.Difference{d}
	return v, err
}

// verifyUnlinked judges a local record that has no link. The verdict is Ignored if the record is not meant to be shared.
//
// undecided is true while the agent is still finding out which links a restore from a backup has lost. The record's difference is
// then under way: the agent will read the record again by itself, although the record is in no queue.
func verifyUnlinked(t *txn.Txn, rc *plan.Context) (v Verdict, undecided bool, err error) {
	d, held, err := explainByHold(t, rc.System, t.RecordID(rc.System, rc.Rec.Key), verified.Difference{Kind: verified.KindExtraRecord, Reason: verified.Unsent})
	if err != nil {
		return v, false, err
	}
	v.Differences = []verified.Difference{d}
	// A hold that is not the mere effect of a setting or a decision explains why the record is not shared.
	if held && !rc.Rec.Deleted && d.Reason.Outcome() != verified.Intended {
		return v, false, nil
	}
	ignored := Verdict{Ignored: true, Unshared: !rc.Rec.Deleted}
	var meant bool
	if err := pipeline.InspectUnlinked(t, *rc, func(p *stages.IdentifyInput) { meant = stages.IsMeantToBeShared(p) }); err != nil || !meant {
		return ignored, false, err
	}
	// The record is also ignored if it was unlinked, a restore has lost that unlink, and the agent has yet to repeat the unlink.
	// The former link, which the record had before this sync or this store knew it, shows that unlink.
	var former plan.LocalFacts
	if err := links.LoadAdoption(t, rc, &former); err != nil {
		return v, false, err
	}
	err = pipeline.InspectUnlinked(t, *rc, func(p *stages.IdentifyInput) {
		p.Local.Adoption, p.Local.Undecided = former.Adoption, former.Undecided
		meant = !stages.StaysUnlinked(p)
	})
	if !meant {
		return ignored, false, err
	}
	return v, former.Undecided && !rc.Sys.Lineage.IsAlone(), err
}

// verifyLinked compares a linked record that the system has.
func verifyLinked(t *txn.Txn, rc *plan.Context) (Verdict, error) {
	sh := rc.Shadow
	v := Verdict{Record: sh.ID}
	deleted, err := isDeleted(t, rc.System, sh.ID)
	if err != nil {
		return v, err
	}
	ended, err := links.HasEndedElsewhere(t, rc.System, sh.Shared())
	if err != nil {
		return v, err
	}
	admission := plan.Admit(rc, plan.Claim{Linked: !sh.State().IsOutOfScope(), Exempt: sh.Exempt})
	switch {
	case deleted && sh.State().IsDeletedElsewhere():
		v.add(verified.KindExtraRecord, verified.DeletedKept)
	case admission.Verdict == plan.MatchFailed:
		v.Differences = []verified.Difference{{Kind: verified.KindRecord, Reason: verified.Held, Code: model.CodeMatchFailed, Message: admission.Problem.Message, Outgoing: true}}
	// The record does not sync if the binding does not admit it, if the system has closed it for good (Final), or if all its other
	// copies have stopped syncing.
	case admission.Verdict != plan.Admitted, rc.Rec.Final, ended && !deleted:
		v.add(verified.KindRecord, verified.OutOfScope)
	// The record was deleted on both sides, and a user has restored the local record.
	case deleted && sh.State().IsDetached():
		v.add(verified.KindExtraRecord, verified.Unsent)
	case deleted:
		v.add(verified.KindExtraRecord, verified.Unwritten)
	default:
		// The record can sync again, for example because it is back in scope, but the other sites have not been told yet.
		if sh.State() != shadow.Synced {
			v.add(verified.KindRecord, verified.Unsent)
		}
		err = compareContent(t, rc, &v)
	}
	return v, err
}

// compareFields adds two kinds of differences to v: the mapped fields that the read lacks, and the fields whose values differ
// from the pact.
func compareFields(t *txn.Txn, rc *plan.Context, v *Verdict) error {
	if err := addUnreadFields(t, rc, v); err != nil {
		return err
	}
	var differing []plan.Difference
	err := pipeline.InspectLinked(t, *rc, func(p *stages.Planners) { differing = stages.CompareFields(p.Fields) })
	if err != nil {
		return err
	}
	for i := range differing {
		d, err := describeField(t, rc, &differing[i])
		if err != nil {
			return err
		}
		v.Differences = append(v.Differences, d)
	}
	return nil
}

// compareContent adds the differences of a record's fields and entries to v. An edit that the hub has not acknowledged yet is a
// difference too, with the reason Sending.
func compareContent(t *txn.Txn, rc *plan.Context, v *Verdict) error {
	if err := compareFields(t, rc, v); err != nil {
		return err
	}
	err := pipeline.InspectLinked(t, *rc, func(p *stages.Planners) { v.Differences = append(v.Differences, entries.Compare(p.Entries)...) })
	if err != nil {
		return err
	}

	if err := acceptLimitations(t, rc, v.Differences); err != nil {
		return err
	}
	pending, err := t.PendingEntriesOf(rc.Key(""))
	for _, e := range pending {
		d := verified.Difference{Kind: verified.KindField, Field: e.Op.Key.Field, Reason: verified.Sending}
		if !e.Acked && !d.Field.Reserved() && !slices.Contains(v.Differences, d) {
			v.Differences = append(v.Differences, d)
		}
	}
	return err
}

// acceptLimitations handles the differences in fields and collections that the system cannot store or return. If an operator has
// accepted that limitation, the difference gets the reason Accepted.
func acceptLimitations(t *txn.Txn, rc *plan.Context, differences []verified.Difference) error {
	for i, d := range differences {
		isLimitation := d.Reason == verified.Unread || d.Reason == verified.Unsupported
		if d.Field == "" || !isLimitation {
			continue
		}
		accepted, err := waits.IsLimitationAccepted(t.Tx, rc.System, rc.Pact.FieldOf(rc.Key(d.Field)))
		if err != nil {
			return err
		}
		if accepted {
			differences[i].Reason = verified.Accepted
		}
	}
	return nil
}

// addUnreadFields adds a difference for each mapped field that the read lacks. It skips a field that the system computes. It also
// skips a field if the system has no value to receive from the pact, and the shadow has no value either.
func addUnreadFields(t *txn.Txn, rc *plan.Context, v *Verdict) error {
	b := rc.Sys.Binding
	for _, f := range b.Fields() {
		isComputed := slices.ContainsFunc(b.Locals(f), func(local string) bool { return slices.Contains(rc.Rec.Computed, local) })
		if isComputed || model.HasAll(rc.Rec.Fields, b.Locals(f)) {
			continue
		}
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return err
		}
		if val, _ := txn.ReadableValue(t, rc.Pact, &r); (val.IsNull() || !b.Receives(f)) && rc.Shadow.Field(f).Observed == "" {
			continue
		}
		d := verified.Difference{Kind: verified.KindField, Field: f, Reason: verified.Unread, Message: "the system does not return the field for this record"}
		if slices.ContainsFunc(b.Locals(f), func(local string) bool { return slices.Contains(rc.Rec.Inapplicable, local) }) {
			if hasOtherForm(rc, f) {
				continue
			}
			d.Message = "the record's type lacks the field"
		}
		v.Differences = append(v.Differences, d)
	}
	return nil
}

// hasOtherForm reports whether a record that lacks the field f has the same information in another form. A ticket may have the
// reference company in place of the text company_name, or the reverse.
func hasOtherForm(rc *plan.Context, f crdt.Field) bool {
	reference := crdt.Field(strings.TrimSuffix(string(f), "_name"))
	other := reference
	if f == reference {
		other += "_name"
	}
	field, ok := rc.Pact.Field(reference)
	b := rc.Sys.Binding
	return ok && field.Type.IsRef() && slices.Contains(b.Fields(), other) && model.HasAll(rc.Rec.Fields, b.Locals(other))
}

// describeField converts a field's difference, as the stages report it, to the form in which a finding stores it. A held field is
// explained by its open hold, or else by the hold that syncing the record would open.
func describeField(t *txn.Txn, rc *plan.Context, from *plan.Difference) (verified.Difference, error) {
	d := verified.Difference{Kind: verified.KindField, Field: from.Field, Reason: from.Reason, Code: from.Code, Outgoing: from.Outgoing}
	if field, ok := rc.Pact.FieldForRegister(from.Field); ok && len(field.Refs()) > 0 {
		d.Kind = verified.KindReference
	}
	if from.Reason != verified.Held {
		return d, nil
	}
	h, open, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, from.Field)
	if err != nil {
		return d, err
	}
	if !open || h.Code != from.Hold.Code {
		h = from.Hold
		h.System, h.Record = rc.System, rc.Shadow.ID
	}
	return waits.ExplainHold(t.Tx, d, &h)
}

// explainByHold returns d with the reason that the hold of the whole record gives. If the record has no such hold, d is unchanged
// and held is false.
func explainByHold(t *txn.Txn, system string, id crdt.RecordID, d verified.Difference) (_ verified.Difference, held bool, err error) {
	h, held, err := waits.LoadHold(t, system, id, "")
	if err != nil || !held {
		return d, false, err
	}
	d, err = waits.ExplainHold(t.Tx, d, &h)
	return d, true, err
}

// ChangedSince reports whether the pact has a change of a record or its entries from sinceMillis on.
func ChangedSince(t *txn.Txn, system string, id crdt.RecordID, sinceMillis int64) (bool, error) {
	p := t.PactOf(system)
	registers, err := txn.RegistersOf(t.Tx, p, id)
	if err != nil {
		return false, err
	}
	life, err := t.Life(p, id)
	return slices.ContainsFunc(append(registers, life), func(r crdt.Register) bool { return r.Op.Stamp.Millis() >= sinceMillis }), err
}

// workItem returns the item of the work queue that syncs the record s.
func workItem(s verified.Subject) model.Item {
	if s.Key == "" {
		return model.RecordItem(s.ID)
	}
	return model.KeyItem(s.Key)
}
