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

// stalledAttempts is the number of failed attempts from which a record's work no longer counts as under way.
const stalledAttempts = 4

// VerifyUncreated judges a record of the pact that is not linked in a system.
func VerifyUncreated(t *txn.Txn, system string, id crdt.RecordID) (v Verdict, err error) {
	p, ignored := t.PactOf(system), Verdict{Ignored: true}
	life, err := t.Life(p, id)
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
	case err != nil, placement.Interest == model.Elsewhere: // the comparison of a peer covers it
		return ignored, err
	case placement.IsLeftOut() && d.Reason == verified.Unwritten:
		d.Reason, d.Code, d.Message = verified.Excluded, lifecycle.CodeDeclined, "the rules do not accept the record"
	}
	if d, _, err = explainByHold(t, system, id, d); err != nil {
		return v, err
	}
	if d.Reason == verified.Unwritten {
		var facts plan.SharedFacts // an unlinked local record with its key may have a hold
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
	if link, readable := t.OpenLink(&r); link.Unlinked {
		return verified.Accepted, nil
	} else if !readable {
		return verified.OutOfScope, nil // an unreadable link has a hold, which gives the reason
	}
	return verified.Unwritten, nil
}

// Progress returns how the work on a record stands: verified.Waiting if it is under way, Paused or Stalled if it
// is stopped, and "" if there is none. id is zero if the record is not shared.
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

// explainDelay replaces the reasons Unsent and Unwritten in v, unless the agent has simply missed those changes.
// sync, which may be nil, syncs the record on a dry run.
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

// blockingHold returns the hold that stops a whole record. idle means that the agent has no work for the record.
func blockingHold(t *txn.Txn, system string, s verified.Subject, id crdt.RecordID, idle bool) (model.Hold, bool, error) {
	linked := s.Key != "" && !id.IsZero()
	if id.IsZero() {
		id = t.RecordID(system, s.Key)
	}
	all, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return model.Hold{}, false, err
	}
	for _, h := range all { // a create also waits for its required fields
		if !h.IsAboutPartner() && (h.Field == "" || s.Key == "" && idle && !h.Quiet) {
			return h, true, nil
		}
	}
	if linked || !idle {
		return model.Hold{}, false, nil
	}
	return links.DecisionHold(t, system)
}
