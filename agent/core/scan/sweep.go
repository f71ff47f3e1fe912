package scan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Phase is what a sweep is doing. The values are stored.
type Phase uint32

// The phases, in their order.
const (
	Idle        Phase = iota
	Clearing          // removes the rows of the previous sweep
	NotingHolds       // selects the held records for a read; only in the periodic sweep
	Scanning          // lists the system's records
	Unlisted          // visits the linked records that the scan did not list
	Uncreated         // visits the pact's records that have no link, or those of a sample
	Reopening         // makes findings unsettled again, for a repair or a follow-up
	Settling          // compares the unsettled records again, in rounds
)

// The names of a system's two sweeps.
const (
	Periodic  = "periodic"
	Requested = "requested"
)

const (
	// paceMillis is the least time between two calls of the periodic sweep.
	paceMillis = 1000
	// maxRows limits the rows that one step visits.
	maxRows = 1024
)

// run is one sweep within one step.
type run struct {
	*agentv1.Sweep
	t        *txn.Txn
	system   string
	name     string
	findings verified.Findings
	counts   verified.Counts
}

func load(t *txn.Txn, system, name string) (r *run, exists bool, err error) {
	state, exists, err := table.Sweeps.At(system, name).Get(t.Tx)
	return &run{state, t, system, name, verified.Findings{System: system, Sweep: name}, verified.DecodeCounts(state.Counts)}, exists, err
}

// wake requests a wakeup at the sweep's due time.
func (r *run) wake() {
	switch at := r.DueMillis; {
	case !r.isPeriodic():
		if r.phase() != Idle && !r.Calling {
			r.t.AddEffect(effect.Wake{AtMillis: at})
		}
	case r.phase() != Idle:
		r.t.AddEffect(effect.Wake{AtMillis: max(at, r.t.Now+paceMillis)})
	case r.FollowUpMillis != 0:
		r.t.AddEffect(effect.Wake{AtMillis: min(at, r.FollowUpMillis)})
	default:
		r.t.AddEffect(effect.Wake{AtMillis: at})
	}
}

// save stores the sweep, and calls wake.
func (r *run) save() error {
	r.wake()
	r.Counts = verified.EncodeCounts(r.counts)
	return table.Sweeps.At(r.system, r.name).Put(r.t.Tx, r.Sweep)
}

func (r *run) isPeriodic() bool { return r.name == Periodic }
func (r *run) phase() Phase     { return Phase(r.Phase) }

func (r *run) enter(p Phase) { r.Phase, r.Position, r.LastPage = uint32(p), nil, false }

// begin replaces the last sweep with a new one that has the given settings.
func (r *run) begin(settings *agentv1.Sweep) {
	settings.StartedMillis, settings.DueMillis = max(r.t.Now, r.StartedMillis+1), r.t.Now
	r.Sweep, r.counts = settings, verified.Counts{}
	r.enter(Clearing)
}

// isReady reports whether the agent has what a comparison needs: the pact with its feed, and the system's schema.
func (r *run) isReady() (bool, error) {
	p := r.t.PactOf(r.system)
	if p == nil || r.t.Config.Systems[r.system].SchemaPending {
		return false, nil
	}
	feed, err := inbox.GetFeed(r.t.Tx, p.Name)
	return feed.Ready(), err
}

// AdvanceSweep continues the sweeps of a system that are due.
func AdvanceSweep(t *txn.Txn, system string) error {
	if err := advancePeriodic(t, system); err != nil {
		return err
	}
	r, _, err := load(t, system, Requested)
	if err != nil || r.phase() == Idle || r.Calling {
		return err
	}
	return r.advanceRequested()
}

// ResumeSweep makes the sweeps of a system repeat their calls at once, because a restart drops those in flight.
func ResumeSweep(t *txn.Txn, system string) error {
	for _, name := range []string{Periodic, Requested} {
		r, _, err := load(t, system, name)
		if err != nil {
			return err
		}
		if r.phase() == Scanning || r.Calling {
			r.DueMillis, r.Calling = min(r.DueMillis, t.Now), false
		}
		if r.phase() != Idle {
			if err := r.save(); err != nil {
				return err
			}
		}
	}
	return nil
}

// work goes through the phases until the sweep makes a call, has to wait, has done enough for one step, or ends.
func (r *run) work() error {
	r.t.RenewBudget()
	for more := true; more && r.phase() != Idle && r.DueMillis <= r.t.Now && !r.Calling; {
		var err error
		switch before := r.Phase; {
		case len(r.Pending) > 0 && r.isPeriodic():
			more, err = false, r.enqueuePending()
		case len(r.Pending) > 0:
			r.inspectPending()
		case r.LastPage, r.Uncounted && r.phase() > Unlisted:
			err = r.leavePhase()
		default:
			err = r.visitPage()
			more = r.LastPage || len(r.Pending) > 0 || r.Phase != before
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visitPage does the next part of the current phase. It sets LastPage if that was the last.
func (r *run) visitPage() error {
	switch r.phase() {
	case Clearing:
		return r.clear()
	case NotingHolds:
		return r.noteHolds()
	case Scanning:
		return r.requestPage()
	case Unlisted:
		return r.visitUnlisted()
	case Uncreated:
		return r.visitShared()
	case Reopening:
		return r.reopen()
	default:
		return r.visitUnsettled()
	}
}

// leavePhase enters the next phase, or ends the sweep.
func (r *run) leavePhase() error {
	switch p := r.phase(); {
	case p == Clearing && r.isPeriodic():
		r.enter(NotingHolds)
	case p == Clearing && r.Sample > 0:
		r.enter(Uncreated)
		r.Position = r.sampleStart()
	case p == Clearing, p == NotingHolds:
		r.enter(Scanning)
		r.ScanMillis = r.t.Now
	case p == Scanning:
		r.enter(Unlisted)
	case p == Unlisted && !r.Uncounted:
		r.enter(Uncreated)
	case r.Unsettled == 0 || r.Uncounted || p == Settling && r.LastRound:
		return r.finish()
	default:
		r.beginRound()
	}
	return nil
}

// finish ends the sweep and stores its result.
func (r *run) finish() error {
	followUp := r.FinishedMillis != 0
	r.enter(Idle)
	r.FinishedMillis, r.WaitCode = r.t.Now, ""
	if r.isPeriodic() {
		r.scheduleNext(followUp)
	}
	if r.Uncounted {
		return nil
	}
	result := verified.Result{StartedMillis: r.StartedMillis, FinishedMillis: r.t.Now, Full: r.Sample == 0 && r.SinceMillis == 0, Counts: r.counts}
	old, exists, err := verified.Latest(r.t.Tx, r.system)
	if err != nil {
		return err
	}
	// A part of the records must not hide the result for all, unless it shows that to be out of date.
	hides := exists && old.Full && !result.Full && (result.InSync() || !old.InSync())
	if outdated := followUp && old.StartedMillis != r.StartedMillis && old.FinishedMillis > r.StartedMillis; hides || outdated {
		return nil
	}
	return verified.PutLatest(r.t.Tx, r.system, result)
}

// clear removes a page of the previous sweep's rows.
func (r *run) clear() error {
	left := maxRows
	remove := func(key table.Key) error {
		if left == 0 {
			return store.ErrStop
		}
		left--
		return r.t.Tx.Delete(key)
	}
	if err := table.SweptRecords.Range(r.system, r.name).Keys(r.t.Tx, remove); err != nil {
		return err
	}
	err := r.findings.Each(r.t.Tx, nil, func(s verified.Subject, _ verified.Finding) error { return remove(r.findings.Position(s)) })
	r.LastPage = left > 0
	return err
}

// mark is the row that shows that the sweep has dealt with a linked record, so that the phase Unlisted passes over it.
func (r *run) mark(key connectors.Key) table.Row[*agentv1.Marker] {
	return table.SweptRecords.At(r.system, r.name, string(key))
}
