package scan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
)

// This file explains to a sweep or a verification why a change has not arrived. The change may be under way, or a hold, a pause
// or repeated failures may stop it. If nothing explains the delay, the agent has missed the change. The file also judges shared
// records that a system lacks altogether, in VerifyUncreated.

// stalledAttempts is the number of failed attempts from which a record's work no longer counts as under way.
const stalledAttempts = 4

// VerifyUncreated judges a record of the pact that is not linked in a system. The verdict is Ignored if the system need not have
// the record, for example because the record is deleted, merged or no longer shared. Otherwise the verdict has exactly one
// difference, which says why the record is missing.
func VerifyUncreated(t *txn.Txn, system string, id crdt.RecordID) (v Verdict, err error) {
	p, ignored := t.PactOf(system), Verdict{Ignored: true}
	life, err := t.Life(p, id)
	// life is the lifecycle register. The record is incomplete without it, and the register does not count if the pact forbids its
	// op.
	if err != nil || life.IsZero() || plan.IsDeleted(&life) || p.CheckFeedOp(&life.Op) != "" {
		return ignored, err
	}
	if target, _, err := t.MergeTargetOf(p, id); err != nil || !target.IsZero() {
		return ignored, err
	}
	if end, err := txn.SharingEnd(t, life.Op.Key, system); err != nil || end != nil {
		return ignored, err
	}
	d := verified.Difference{Kind: verified.KindMissingRecord}
	if d.Reason, err = whyUncreated(t, system, id); err != nil {
		return v, err
	}
	switch placement, err := record.Place(t, system, id); {
	// The record belongs to another project of the same binding, and the check of that project covers it.
	case err != nil, placement.Interest == model.Elsewhere:
		return ignored, err
	case placement.IsLeftOut() && d.Reason == verified.Unwritten:
		d.Reason, d.Code, d.Message = verified.Excluded, lifecycle.CodeDeclined, "the rules do not accept the record"
	}
	if d, _, err = explainByHold(t, system, id, d); err != nil {
		return v, err
	}
	if d.Reason == verified.Unwritten {
		// An unlinked local record with the same natural key may have a hold that explains why the record is not linked.
		var facts plan.SharedFacts
		err := links.LoadKeyMatches(t.ForkDryRun(), record.NewContext(t, system), id, &facts)
		if err == nil && len(facts.Unlinked) > 0 {
			d, _, err = explainByHold(t, system, t.RecordID(system, facts.Unlinked[0].Key), d)
		}
		if err != nil {
			return v, err
		}
	}
	v = Verdict{Record: id, Differences: []verified.Difference{d}}
	err = explainDelay(t, system, verified.Subject{ID: id}, &v, func(trial *txn.Txn) error { return pipeline.RunCreate(trial, system, id, 0, stages.Create) })
	return v, err
}

// whyUncreated returns why a system lacks a shared record, judging by the binding, the encryption keys and the link register. It
// returns verified.Unwritten if none of these gives a reason.
func whyUncreated(t *txn.Txn, system string, id crdt.RecordID) (verified.Reason, error) {
	if sys := t.Config.Systems[system]; !sys.Creates() {
		return verified.OneWay, nil
	}
	var lacks bool
	if err := pipeline.Run(t, system, id, func(p *plan.FieldPlanner) { lacks = p.LacksKeys(id) }); err != nil || lacks {
		return verified.KeyMissing, err
	}
	r, err := links.Register(t, system, id)
	if err != nil || r.IsZero() {
		return verified.Unwritten, err
	}
	// If the record was unlinked on purpose, its absence is accepted.
	if link, readable := t.OpenLink(&r); link.Unlinked {
		return verified.Accepted, nil
	} else if !readable {
		return verified.OutOfScope, nil // an unreadable link has a hold, which gives the reason
	}
	return verified.Unwritten, nil
}

// Progress returns the state of the agent's work on a record. The result is verified.Waiting if the record is queued or has an
// open write, Paused if the system is paused, and Stalled if the work keeps failing. It is "" if there is no work, or if the
// system does not return the record. id is zero if the record is not shared.
func Progress(t *txn.Txn, system string, s verified.Subject, id crdt.RecordID) (verified.Reason, error) {
	if _, paused, err := GetPause(t.Tx, system); err != nil || paused {
		return verified.Paused, err
	}
	state, queued, err := waits.LoadWork(t, system, workItem(s))
	switch {
	case err != nil || state.Missing:
		return "", err
	case state.Attempts >= stalledAttempts:
		return verified.Stalled, nil
	case queued:
		return verified.Waiting, nil
	}
	if open, err := intents.WriteOpen(t.Tx, system, id); err != nil || !open {
		return "", err
	}
	return verified.Waiting, nil
}

// explainDelay looks for the cause of each difference in v whose reason is Unsent or Unwritten. If the record has a hold, or its
// work is under way, paused or stalled, that cause becomes the reason. Otherwise the agent has simply missed the change, and the
// reason stays.
//
// sync, which may be nil, syncs the record on a dry run. The dry run reveals a hold that the next real sync would open.
func explainDelay(t *txn.Txn, system string, s verified.Subject, v *Verdict, sync func(*txn.Txn) error) error {
	isDue := func(d verified.Difference) bool { return d.Reason == verified.Unsent || d.Reason == verified.Unwritten }
	if !slices.ContainsFunc(v.Differences, isDue) {
		return nil
	}
	progress, err := Progress(t, system, s, v.Record)
	if err != nil {
		return err
	}
	trial := t
	// No dry run is needed if queued work or a pause explains the delay already.
	if sync != nil && progress != verified.Waiting && progress != verified.Paused {
		trial = t.ForkDryRun()
		if err := sync(trial); err != nil {
			return err
		}
	}
	blocker, held, err := blockingHold(trial, system, s, v.Record, progress == "")
	if err != nil {
		return err
	}
	for i, d := range v.Differences {
		switch {
		case !isDue(d):
		case held:
			if d, err = waits.ExplainHold(t.Tx, d, &blocker); err != nil {
				return err
			}
		case progress == verified.Waiting && d.Reason == verified.Unsent:
			d.Reason = verified.Sending
		case progress == verified.Waiting:
			d.Reason = verified.Writing
		case progress != "":
			d.Reason = progress
		}
		v.Differences[i] = d
	}
	return trial.Err()
}

// blockingHold returns the hold that stops a whole record, and reports whether there is such a hold. idle is true if the agent
// has no work for the record. An idle record without a link may also be stopped by the system's hold that asks what to do with
// existing records.
func blockingHold(t *txn.Txn, system string, s verified.Subject, id crdt.RecordID, idle bool) (model.Hold, bool, error) {
	linked := s.Key != "" && !id.IsZero()
	if id.IsZero() {
		id = t.RecordID(system, s.Key)
	}
	all, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return model.Hold{}, false, err
	}
	for _, h := range all {
		// The hold of one field stops a record that is yet to be created, because a create waits for its required fields.
		stopsCreate := s.Key == "" && idle && !h.Quiet
		if !h.IsAboutPartner() && (h.Field == "" || stopsCreate) {
			return h, true, nil
		}
	}
	if linked || !idle {
		return model.Hold{}, false, nil
	}
	return links.DecisionHold(t, system)
}
