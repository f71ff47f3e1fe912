package scan

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file has the walk that all kinds of scan share. It starts in advance, which takes a scan through its phases, one page of
// records at a time. The scan's preset (job, check or bindingPlan) decides which phases there are, and what happens to each
// record. The sweep is the periodic check, and runs slowly in the background.

// Phase is what a scan is doing. The values are stored.
type Phase uint32

// The phases, in their order, except that a plan reads before Uncreated. Each kind of scan has some of them.
const (
	Idle        Phase = iota
	Clearing          // removes the rows of the previous scan
	NotingHolds       // selects the held records for a read
	Listing           // visits the records that the system lists
	Unlisted          // visits the linked records that were not listed
	Sampling          // a plan keeps only a sample of the records that it has found
	Uncreated         // visits the pact's records that have no link; a check of a sample also visits linked records
	Reading           // a job or a plan has found all local records, and reads them
	Reopening         // marks the records that a check found out of sync for another comparison
	Settling          // a check compares the records without an outcome again, in rounds; a plan completes its report
)

const (
	// paceMillis is the least time between two calls of the sweep.
	paceMillis = 1000
	// maxRows limits the rows that one step visits.
	maxRows = 1024
	// maxFailures is the number of consecutive failed calls that end a read-only scan: a verification, a plan or a dry run.
	maxFailures = 4
	// maxBackoff limits the wait after a failed call, unless the system asks for a longer wait.
	maxBackoff = 30 * time.Second
)

// enter moves the scan to the start of the phase p.
func (r *run) enter(p Phase) {
	r.Phase, r.Position, r.LastPage = uint32(p), nil, false
	if p == Uncreated && r.Sample > 0 {
		r.Position = r.sampleStart()
	}
}

// advance continues a running scan until the scan has to wait, has done enough for one step, or ends. It then saves the scan.
func (r *run) advance() error {
	r.t.RenewBudget()
	for more := true; more && r.State == model.ScanRunning; {
		var err error
		if more, err = r.step(); err != nil {
			return err
		}
	}
	return r.save()
}

// step starts the reads that can start, and then visits a page or leaves the phase. more is true if the caller should call step
// again at once.
func (r *run) step() (more bool, err error) {
	if r.isWaiting() {
		r.wakeAt(r.DueMillis)
		return false, nil
	}
	r.WaitCode, r.DueMillis = "", 0
	if err := r.startReads(); err != nil {
		return false, err
	}
	awaitsReads := r.Pending+r.Reading > 0 && !r.walksAhead()
	if r.Calling || awaitsReads {
		return false, nil
	}
	if r.LastPage {
		return true, r.preset().leavePhase()
	}
	pending := r.Pending
	if r.CurrentPhase() == Clearing {
		err = r.clear()
	} else {
		err = r.preset().visitPage()
	}
	hasReadsToStart := r.Pending > pending && !r.walksAhead()
	more = r.LastPage || hasReadsToStart
	// No result of a call will continue the scan, so it needs a timer. In the phase Reading, the work queue's results continue it.
	if !more && !r.Calling && r.CurrentPhase() != Reading {
		r.wakeAt(r.DueMillis)
	}
	return more, err
}

// walksAhead reports whether the scan looks for further records while reads are pending, so that it soon knows its total. Jobs
// and plans do so until they have found all their records.
func (r *run) walksAhead() bool {
	return r.slot == model.JobSlot && r.CurrentPhase() != Reading || r.slot == model.PlanSlot && r.CurrentPhase() <= Sampling
}

// isWaiting reports whether the scan's next step is not due yet. A wait of more than maxWait means that the clock went back, and
// is ignored.
func (r *run) isWaiting() bool {
	return r.DueMillis > r.t.Now && r.DueMillis <= r.t.Now+maxWait.Milliseconds()
}

// wakeAt requests a step at the given time, or now if that time has passed.
func (r *run) wakeAt(millis int64) {
	// The sweep sets its own timer, in saveSweep.
	if r.slot != model.SweepSlot {
		r.t.WakeAt(max(min(millis, r.t.Now+maxWait.Milliseconds()), r.t.Now))
	}
}

// pace makes the sweep wait before its next call.
func (r *run) pace() {
	if r.slot == model.SweepSlot {
		r.DueMillis = r.t.Now + paceMillis
	}
}

// backOff makes the scan wait after a failed call. A read-only scan fails instead after maxFailures calls, or at once if the
// credentials are rejected, because an operator is waiting for the result. A throttled call does not count as a failure.
func (r *run) backOff(f *model.Fault) {
	wait := min(model.MinRetryDelay<<min(r.Failures, 20), maxBackoff)
	// Nobody waits for the sweep, so it takes the longest delay at once.
	if r.slot == model.SweepSlot && f.Class != connectors.ClassThrottled {
		wait = r.t.Config.MaxRetryDelay()
	}
	r.WaitCode, r.DueMillis = f.Code(), r.t.Now+min(max(wait, f.RetryAfter), maxWait).Milliseconds()
	if f.Class == connectors.ClassThrottled {
		return
	}
	// Leave the wait out of a job's measured rate. Unlike a wait for the quota, an outage says nothing about that rate.
	r.RunMillis = r.DueMillis
	if r.Failures++; r.isReadOnly() && (r.Failures >= maxFailures || f.Class == connectors.ClassUnauthenticated) {
		r.fail(f)
	}
}

func (r *run) fail(f *model.Fault) {
	r.ErrorCode, r.ErrorMessage = f.Code(), f.Message
	r.end(model.ScanFailed)
}

// clear removes a page of the items and findings that the slot's previous scan has left.
func (r *run) clear() error {
	left := maxRows
	remove := func(key table.Key) error {
		if left == 0 {
			return store.ErrStop
		}
		left--
		return r.t.Tx.Delete(key)
	}
	if err := table.ScanItems.Range(r.system, string(r.slot)).Keys(r.t.Tx, remove); err != nil {
		return err
	}
	findings := r.findings()
	err := findings.Each(r.t.Tx, nil, func(s verified.Subject, _ verified.Finding) error { return remove(findings.Position(s)) })
	// If the limit was not reached, no row is left.
	r.LastPage = left > 0
	return err
}

func (r *run) findings() verified.Findings {
	return verified.Findings{System: r.system, Slot: string(r.slot)}
}

// shadowOf returns the shadow of a local record, or nil if it is not linked.
func (r *run) shadowOf(key connectors.Key) (*shadow.Record, error) {
	return r.t.ShadowByKey(r.system, key)
}

// requestPage requests the next page of the listing. records asks the connector to include whole records, and times asks for
// their update times.
func (r *run) requestPage(records, times bool) {
	r.Calling = true
	r.t.AddEffect(effect.List{System: r.system, Scan: r.id(), Cursor: r.Position, Records: records, Times: times, Attended: r.isReadOnly()})
}

// loadCaller returns the scan that has made a call, or nil if the call's result is to be ignored. That is the case if the scan is
// over, or if the system has lost its pact and the scan is not the sweep.
func loadCaller(t *txn.Txn, system string, id model.ScanID) (*run, error) {
	r, err := load(t, system, id.Slot)
	if err != nil || r.id() != id || !r.Calling {
		return nil, err
	}
	if t.PactOf(system) == nil && r.slot != model.SweepSlot { // the call is repeated if the pact comes back
		r.Calling = false
		return nil, r.save()
	}
	return r, nil
}

// proceed is called after a call of the scan has returned. It advances a verification or a plan, because an operator waits for
// those scans. It only saves a job or the sweep: the scheduler continues a job after the live work, and a timer continues the
// sweep.
func (r *run) proceed() error {
	switch r.slot {
	case model.VerifySlot:
		return check{r}.advanceVerification()
	case model.PlanSlot:
		return r.advance()
	}
	return r.save()
}

// HandleListed handles a page of the listing of a scan.
func HandleListed(t *txn.Txn, e event.ScanListed) error {
	r, err := loadCaller(t, e.System, e.Scan)
	if err != nil || r == nil {
		return err
	}
	// A page may arrive in several events. Partial is true in all but the last.
	r.Calling = e.Partial
	r.pace()
	if e.Fault != nil {
		err = r.handleFailedPage(e.Fault)
	} else {
		err = r.handlePage(&e)
	}
	if err != nil {
		return err
	}
	return r.proceed()
}

// handlePage passes the listed records to the preset. The position advances only when the page is complete.
func (r *run) handlePage(e *event.ScanListed) error {
	r.t.RenewBudget()
	for _, item := range e.Items {
		if err := r.preset().visitListed(item, e.ClockAhead); err != nil {
			return err
		}
	}
	if r.Failures, r.FailingMillis = 0, 0; !e.Partial {
		r.Position, r.LastPage = e.Next, !e.More
	}
	return nil
}

// handleFailedPage handles a failed call for a page of the listing. After an outage, the call is repeated later. If the cursor
// has expired, the listing starts again: as often as necessary for a job, and once for any other scan. The preset handles all
// other failures.
func (r *run) handleFailedPage(f *model.Fault) error {
	mayRelist := len(r.Position) > 0 && (!r.Relisted || r.slot == model.JobSlot)
	switch {
	case f.Class == connectors.ClassCursorExpired && mayRelist:
		r.Position, r.Relisted = nil, true
	case !f.IsOutage():
		return r.preset().handleListingFailure(f)
	}
	if r.FailingMillis == 0 {
		r.FailingMillis = r.t.Now
	}
	r.backOff(f)
	return nil
}

// visitUnlisted calls visit for the next linked records that are not marked as listed. On the way, the sweep expires the
// tombstones of unlinked keys. Such a tombstone notes that the system has listed the key as deleted.
func (r *run) visitUnlisted(visit func(*shadow.Record) error) error {
	keys, err := r.nextKeys(connectors.Key(r.Position))
	if err != nil {
		return err
	}
	r.LastPage = len(keys) < maxRows
	for _, key := range keys {
		r.Position = []byte(key)
		if listed, err := r.item(stageListed, key).Remove(r.t.Tx); err != nil {
			return err
		} else if listed {
			continue
		}
		sh, err := r.shadowOf(key)
		switch {
		case err != nil:
		case sh == nil:
			err = waits.ExpireTombstone(r.t, r.system, key)
		default:
			err = visit(sh)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// nextKeys returns the next keys of linked records, at most maxRows, in the store's order. after is the last key of the previous
// page. For the sweep, the result includes the keys that have a tombstone.
func (r *run) nextKeys(after connectors.Key) (keys []connectors.Key, err error) {
	if err := shadow.Keys(r.t.Tx, r.system, &after, store.Collect(&keys, maxRows)); err != nil || r.slot != model.SweepSlot {
		return keys, err
	}
	if err := waits.TombstoneKeys(r.t, r.system, after, store.Collect(&keys, len(keys)+maxRows)); err != nil {
		return nil, err
	}
	slices.SortFunc(keys, func(a, b connectors.Key) int {
		return bytes.Compare(table.Join(0, string(a)), table.Join(0, string(b)))
	})
	keys = slices.Compact(keys)
	return keys[:min(len(keys), maxRows)], nil
}

// sampleStart returns the record ID after which a sample begins. IDs are hashes, so any range of IDs is a random sample.
func (r *run) sampleStart() []byte {
	sum := sha256.Sum256(strconv.AppendInt(nil, r.StartedMillis, 10))
	return sum[:len(crdt.RecordID{})]
}

// visitShared calls visit for the next records of the pact. A sample starts at sampleStart, and wraps around after the highest
// ID. It ends when it is back at its start, or when Sampled has reached Sample. visit must add the records that it selects to
// Sampled.
func (r *run) visitShared(visit func(crdt.RecordID) error) error {
	p := r.t.PactOf(r.system)
	ids, err := localfeed.RecordIDs(r.t.Tx, p.Name, p.Record, r.Position, maxRows)
	if err != nil {
		return err
	}
	for _, id := range ids {
		backAtStart := r.Wrapped && bytes.Compare(id[:], r.sampleStart()) > 0
		if r.Sample > 0 && (r.Sampled == r.Sample || backAtStart) {
			r.LastPage = true
			return nil
		}
		if r.t.BudgetExhausted() {
			return nil
		}
		r.Position = id[:]
		if err := visit(id); err != nil {
			return err
		}
	}
	if r.LastPage = len(ids) < maxRows; r.LastPage && r.Sample > 0 && !r.Wrapped {
		r.LastPage, r.Wrapped, r.Position = false, true, nil
	}
	return nil
}
