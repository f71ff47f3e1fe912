package scan

import (
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores scans, and handles the commands that start, pause and cancel them. walk.go has the phases that a scan passes,
// from Clearing, which removes the previous scan's rows, to Idle after its end.

// Scan is the stored state of a scan, which walks over the records of a system in the background. A system has four slots, for
// its job, its sweep, its verification and its plan. The last scan of each slot is kept for status queries.
type Scan struct{ *agentv1.Scan }

// These codes say why a scan waits. After a failed call, the code is "system." followed by the class of the error.
const (
	WaitRate = "job.rate"             // the scan's own rate allows no read yet
	WaitPoll = "verify.awaiting_poll" // a poll may still list an edit that the check has seen
	WaitFeed = "hub.catching_up"      // the agent lacks the pact, its feed or the system's schema
)

// maxWait limits one wait for a quota, which resets at least daily. A later due time means that the clock went back.
const maxWait = 24 * time.Hour

var scans = table.Scans.Buffered()

// Get returns the newest scan in a slot of a system. If the slot has never had a scan, ok is false and s is empty.
func Get(tx store.Tx, system string, slot model.ScanSlot) (s Scan, ok bool, err error) {
	s.Scan, ok, err = scans.At(system, string(slot)).Get(tx)
	return s, ok, err
}

// Open reports whether the scan is running or paused.
func (s Scan) Open() bool { return s.State == model.ScanRunning || s.State == model.ScanPaused }

// CurrentPhase returns what the scan is doing.
func (s Scan) CurrentPhase() Phase { return Phase(s.Phase) }

// Wait returns why a running scan makes no progress, and until when. code is "" if it does not wait.
func (s Scan) Wait(nowMillis int64) (code string, untilMillis int64) {
	switch {
	case s.State != model.ScanRunning:
	case s.WaitCode != "":
		return s.WaitCode, s.DueMillis
	case s.awaitsRate(nowMillis):
		return WaitRate, s.ReadMillis
	}
	return "", 0
}

// awaitsRate reports whether the scan's rate allows no read yet. No rate causes a wait of more than a second, so a longer wait
// means that the clock went back, and is ignored.
func (s Scan) awaitsRate(nowMillis int64) bool {
	return s.ReadMillis > nowMillis && s.ReadMillis <= nowMillis+time.Second.Milliseconds()
}

// A preset chooses the phases and the records of a scan, and judges the records.
type preset interface {
	// visitPage does the next part of a phase other than Clearing. It sets LastPage if that part was the last.
	visitPage() error
	// leavePhase enters the next phase, or ends the scan.
	leavePhase() error
	// visitListed handles one record of the listing.
	visitListed(item connectors.Item, clockAhead time.Duration) error
	// handleListingFailure handles a failure of the listing that a repeated call will not fix.
	handleListingFailure(*model.Fault) error
}

// A comparer is a preset that judges the results of an effect.Inspect.
type comparer interface {
	compareRead(rec *connectors.Record, clockAhead time.Duration) error
	compareFailed(*event.ReadFailed) error
}

// run is a scan that has been loaded for one step. Changes to it are stored by save.
type run struct {
	Scan
	t      *txn.Txn
	system string
	slot   model.ScanSlot
	cell   *table.Cell[*agentv1.Scan]
}

// load returns the scan in a slot of a system. The scan is empty if the slot has never been used.
func load(t *txn.Txn, system string, slot model.ScanSlot) (*run, error) {
	cell, err := scans.At(system, string(slot)).Cell(t.Tx)
	if err != nil {
		return nil, err
	}
	return &run{Scan{cell.Row}, t, system, slot, cell}, nil
}

func (r *run) save() error {
	r.cell.Row = r.Scan.Scan
	return r.cell.Save()
}

func (r *run) preset() preset {
	switch r.slot {
	case model.JobSlot:
		return job{r}
	case model.PlanSlot:
		return bindingPlan{r}
	}
	return check{r}
}

func (r *run) id() model.ScanID { return model.ScanID{Slot: r.slot, StartedMillis: r.StartedMillis} }

// begin replaces the slot's last scan with the new scan s, which has its kind and settings. The start time identifies a scan, so
// it is always later than the start time of the last scan.
func (r *run) begin(s *agentv1.Scan) {
	s.State, s.StartedMillis, s.RunMillis = model.ScanRunning, max(r.t.Now, r.StartedMillis+1), r.t.Now
	r.Scan.Scan = s
	r.enter(Clearing)
}

// end ends the scan. Its items and findings stay until the slot's next scan clears them.
func (r *run) end(state model.ScanState) {
	r.enter(Idle)
	r.State, r.FinishedMillis, r.Calling, r.WaitCode = state, r.t.Now, false, ""
}

// AdvanceDue continues the scans of a system that are due, except for its job; see [AdvanceJob].
func AdvanceDue(t *txn.Txn, system string) error {
	if err := advanceSweep(t, system); err != nil {
		return err
	}
	for _, slot := range []model.ScanSlot{model.VerifySlot, model.PlanSlot} {
		r, err := load(t, system, slot)
		if err == nil && r.State == model.ScanRunning && t.PactOf(system) != nil {
			err = r.proceed()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HandleStart starts a job, a verification or a plan.
func HandleStart(t *txn.Txn, e event.StartScanCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.RefuseUnknownSystem())
		return nil
	}
	settings := &agentv1.Scan{
		Kind: e.Kind, By: e.By, DryRun: e.DryRun, Key: string(e.Key), SinceMillis: e.SinceMillis, Filter: e.Filter, Sample: e.Sample, Rate: e.Rate,
		Request: e.Request, Report: e.Report, Via: e.Via,
	}
	switch e.Kind {
	case model.Verification:
		return startVerification(t, &e, settings)
	case model.Plan:
		return startPlan(t, e.System, settings)
	}
	return startJob(t, e.System, settings)
}

// HandleSetState pauses, resumes or cancels a scan. Reads and repairs that the scan has already queued go on.
func HandleSetState(t *txn.Txn, e event.SetScanStateCommand) error {
	r, err := load(t, e.System, e.Slot)
	switch {
	case err != nil:
		return err
	case r.StartedMillis == 0:
		t.AddEffect(effect.Refuse(effect.RefusedNoJob, "the system has no job"))
		return nil
	case r.State == e.State:
		t.AddEffect(effect.CommandResult{AlreadyDone: true})
		return nil
	case !r.Open():
		t.AddEffect(effect.Refuse(effect.RefusedJobEnded, "the job has ended"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	// Any wait of the scan ends. RunMillis restarts, so that the time of a pause does not lower a job's measured rate.
	r.State, r.RunMillis, r.WaitCode, r.DueMillis, r.ReadMillis = e.State, t.Now, "", 0, 0
	if e.State == model.ScanCanceled {
		r.end(e.State)
	} else {
		r.wakeAt(t.Now)
	}
	return r.save()
}

// Resume is called when the agent starts or reloads its configuration. It makes the open scans of a system repeat their calls at
// once, because a restart drops the calls in flight.
//
// rebuilt is true at the first start with a new or rebuilt store. A rebuilt store keeps its job, but has lost the findings of its
// checks, so Resume deletes all scans except the job.
func Resume(t *txn.Txn, system string, rebuilt bool) error {
	for _, slot := range []model.ScanSlot{model.JobSlot, model.SweepSlot, model.VerifySlot, model.PlanSlot} {
		r, err := load(t, system, slot)
		if err != nil {
			return err
		}
		switch {
		case rebuilt && slot != model.JobSlot:
			err = r.cell.Delete()
		case r.Open():
			// RunMillis restarts, so that the agent's downtime does not lower a job's measured rate.
			r.Calling, r.RunMillis = false, t.Now
			t.WakeAt(t.Now)
			err = r.save()
		}
		if err != nil {
			return err
		}
	}
	return nil
}
