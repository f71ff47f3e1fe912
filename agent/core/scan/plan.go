package scan

import (
	"bytes"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A plan shows an operator what a changed binding would do to the live records, before that binding is activated. The plan first
// collects the keys of all local records, and thins them out if the operator has asked for a sample. It then has the driver
// preview those records, and after them the shared records that the system lacks.
//
// A plan passes these phases: Clearing removes the rows of the previous plan. Listing collects the keys that the system lists, and
// Unlisted the keys of the other linked records. Sampling thins the keys out. Reading previews the local records, Uncreated
// previews the shared records, and Settling completes the report.
//
// A pending record is selected (by want) and not yet previewed. LastPage ends the current phase, and Calling is true while the
// driver works.

// bindingPlan is the preset that previews a candidate binding. The core cannot compile a binding, so the driver previews the
// records of each effect.Plan, and the scan stores the driver's report.
type bindingPlan struct{ *run }

// startPlan starts a plan, unless the system already has an open plan. A plan also runs in a paused system, and does not wait for
// the feed.
func startPlan(t *txn.Txn, system string, settings *agentv1.Scan) error {
	r, err := load(t, system, model.PlanSlot)
	if err != nil {
		return err
	}
	if r.Open() {
		t.AddEffect(effect.Refuse(effect.RefusedPlanRunning, "another plan of the system is running"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	r.begin(settings)
	return r.advance()
}

func (p bindingPlan) leavePhase() error {
	switch phase := p.CurrentPhase(); {
	case phase == Clearing:
		p.enter(Listing)
	case phase == Listing:
		p.enter(Unlisted)
	case phase == Unlisted && p.Sample > 0 && p.Sample < p.Total:
		p.enter(Sampling)
	case phase == Unlisted, phase == Sampling:
		// The records that are still pending are all that will be previewed.
		p.Total = p.Pending
		p.enter(Reading)
	case phase == Reading && p.Sample == 0: // a sample cannot determine which shared records exist locally
		p.enter(Uncreated)
	case phase != Settling:
		p.enter(Settling)
	default:
		p.end(model.ScanDone)
	}
	return nil
}

func (p bindingPlan) visitPage() error {
	switch p.CurrentPhase() {
	case Listing:
		p.requestPage(false, false)
	case Unlisted:
		return p.visitUnlisted(func(sh *shadow.Record) error { return p.want(sh.Key) })
	case Sampling:
		return p.thinOut()
	case Reading:
		p.LastPage = true
	case Uncreated:
		return p.visitShared(p.wantUncreated)
	default:
		p.inspect(nil)
	}
	return nil
}

func (p bindingPlan) visitListed(item connectors.Item, _ time.Duration) error {
	return p.want(item.Key)
}

func (p bindingPlan) handleListingFailure(f *model.Fault) error {
	p.fail(f)
	return nil
}

// thinOut visits a page of the records that are selected for a read, and drops the records that are not in an evenly spaced
// sample. With a sample of 100 out of 1,000 records, it keeps every tenth record.
func (p bindingPlan) thinOut() error {
	visited := 0
	p.LastPage = true
	return table.ScanItems.Range(p.system, string(p.slot), stagePending).After(p.Position).Keys(p.t.Tx, func(key table.Key) error {
		if visited++; visited > maxRows {
			p.LastPage = false
			return store.ErrStop
		}
		p.Position, p.Sampled = bytes.Clone(key), p.Sampled+1
		// Sampled counts the visited records. Keep this record if the sample's share of them has just reached the next whole
		// number.
		if p.Sampled*p.Sample/p.Total > (p.Sampled-1)*p.Sample/p.Total {
			return nil
		}
		p.Pending--
		return p.t.Tx.Delete(key)
	})
}

// wantUncreated selects a shared record for a preview of its create. It skips a record that is linked, or that the preview has
// matched with a local record. In the table ScanItems, the record's ID takes the place of a local key.
func (p bindingPlan) wantUncreated(id crdt.RecordID) error {
	if linked, err := localfeed.HasShadow(p.t.Tx, p.system, id); err != nil || linked {
		return err
	}
	if matched, err := p.item(stageMatched, connectors.Key(id[:])).Remove(p.t.Tx); err != nil || matched {
		return err
	}
	p.Pending++
	return p.item(stagePending, connectors.Key(id[:])).Put(p.t.Tx, nil)
}

// inspect asks the driver to preview some records. In the phase Reading, keys are local keys. In the phase Uncreated, they are
// the IDs of shared records. In the phase Settling, there are no keys, and the driver completes the report.
func (p bindingPlan) inspect(keys []connectors.Key) {
	e := effect.Plan{System: p.system, Scan: p.id(), Last: p.CurrentPhase() == Settling}
	if p.CurrentPhase() == Reading {
		e.Keys = keys
	} else {
		for _, id := range keys {
			e.Uncreated = append(e.Uncreated, crdt.RecordID([]byte(id)))
		}
	}
	p.Calling = true
	p.t.AddEffect(e)
}

// HandlePlanned handles the driver's answer to an effect.Plan. It stores the report so far, removes the previewed records from
// the pending records, and continues the plan.
func HandlePlanned(t *txn.Txn, e event.Planned) error {
	r, err := loadCaller(t, e.System, e.Scan)
	if err != nil || r == nil {
		return err
	}
	// A call that has previewed some records has made progress, even if it then failed.
	if r.Calling, r.Report = false, e.Report; e.Fault == nil || e.Records > 0 {
		r.Failures = 0
	}
	done, err := r.firstItems(stagePending, e.Records)
	if err != nil {
		return err
	}
	for _, key := range done {
		if err := r.dropPending(key); err != nil {
			return err
		}
	}
	for _, id := range e.Matched {
		if err := r.item(stageMatched, connectors.Key(id[:])).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	if e.Ended {
		r.end(model.ScanDone)
	} else if e.Fault != nil {
		r.backOff(e.Fault)
	}
	return r.advance()
}
