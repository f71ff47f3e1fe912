package scan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file reads the records that a scan has selected with want. startReads starts the reads, in one of two ways. Jobs and the
// sweep hand their records to the work queue, which syncs them; the results come back through Ingest and HandleReadFailed.
// Verifications, plans and dry runs read beside the queue, and change nothing; the results come back through HandleInspected, or
// through HandlePlanned for a plan.

// A row in the table ScanItems names a record, and has one of these stages.
const (
	stagePending = "p" // the record is yet to be read
	stageQueued  = "q" // the scan waits for the work queue to read the record
	stageListed  = "l" // the record was visited already, so the phase Unlisted skips it
	stageMatched = "m" // a plan would link the shared record, so the phase Uncreated skips it
)

func (r *run) item(stage string, key connectors.Key) table.Row[*agentv1.ScanItem] {
	return table.ScanItems.At(r.system, string(r.slot), stage, string(key))
}

// firstItems returns up to n keys of a stage.
func (r *run) firstItems(stage string, n int) (keys []connectors.Key, err error) {
	err = table.ScanItems.Range(r.system, string(r.slot), stage).Keys(r.t.Tx, func(key table.Key) error {
		if len(keys) == n {
			return store.ErrStop
		}
		keys = append(keys, connectors.Key(key.Text(3)))
		return nil
	})
	return keys, err
}

// want selects a record for a read, unless the record is already pending or queued.
func (r *run) want(key connectors.Key) error {
	for _, stage := range []string{stagePending, stageQueued} {
		if exists, err := r.item(stage, key).Exists(r.t.Tx); err != nil || exists {
			return err
		}
	}
	r.Pending, r.Total = r.Pending+1, r.Total+1
	return r.item(stagePending, key).Put(r.t.Tx, nil)
}

// dropPending removes a record from the pending records, if it is pending.
func (r *run) dropPending(key connectors.Key) error {
	pending, err := r.item(stagePending, key).Remove(r.t.Tx)
	if pending {
		r.Pending--
	}
	return err
}

// isReadOnly reports whether the scan reads beside the work queue.
func (r *run) isReadOnly() bool {
	return r.slot == model.VerifySlot || r.slot == model.PlanSlot || r.DryRun
}

// startReads starts as many of the pending reads as the limits allow.
func (r *run) startReads() error {
	st, err := waits.LoadSystemState(r.t.Tx, r.system)
	if err != nil {
		return err
	}
	// The scan may be waiting for the work queue although the system has no call in flight.
	if st.InFlight == 0 && (r.Reading > 0 || r.CurrentPhase() == Reading) {
		if err := r.requeueDropped(); err != nil {
			return err
		}
	}
	n := min(r.room(int(st.InFlight)), int(r.Pending))
	if n <= 0 {
		return nil
	}
	// The rate limits reads. A plan needs no read to preview the records that the system lacks.
	if r.Rate > 0 && (r.slot != model.PlanSlot || r.CurrentPhase() == Reading) {
		if r.awaitsRate(r.t.Now) {
			r.wakeAt(r.ReadMillis)
			return nil
		}
		n, r.ReadMillis = 1, r.t.Now+int64(999/r.Rate)+1 // round up to stay within the rate
		r.wakeAt(r.ReadMillis)
	}
	// This is the first read. Start the clock now, so that a wait for the feed does not lower the measured rate.
	if r.Pending == r.Total-r.Unread {
		r.RunMillis = r.t.Now
	}
	keys, err := r.firstItems(stagePending, n)
	if err != nil {
		return err
	}
	// The count is too high if an erasure has removed the rows of pending records.
	if len(keys) == 0 {
		r.Pending = 0
		return nil
	}
	if r.slot == model.PlanSlot {
		bindingPlan{r}.inspect(keys)
		return nil
	}
	if r.isReadOnly() {
		r.Calling = true
		r.t.AddEffect(effect.Inspect{System: r.system, Scan: r.id(), Keys: keys})
		return nil
	}
	r.pace()
	return r.enqueue(keys)
}

// room returns how many reads the scan may start now, which may be zero or less. inFlight is the cost of the system's calls in
// flight.
func (r *run) room(inFlight int) int {
	config, batch := r.t.Config, max(r.t.Config.Systems[r.system].Capabilities.ReadBatch, 1)
	switch {
	// A read-only scan makes one call at a time. If it collects all its records first (walksAhead), it reads only afterward.
	case r.isReadOnly() && (r.Calling || r.walksAhead()):
		return 0
	case r.isReadOnly():
		return min(batch*model.InspectedBatches, model.MaxBatch)
	// The system may be down, so queue only one read at a time.
	case r.Failures > 0:
		return 1 - int(r.Reading)
	// A job takes at most half of the system's concurrent reads, and queues no more than can start. A live edit thus waits only
	// for the job's reads in flight.
	case r.slot == model.JobSlot:
		return min(max(config.Window(r.system, model.CallRead)/2, 1)-int(r.Reading), config.Capacity(r.system)-inFlight)
	// The sweep reads one batch at a time.
	case r.Reading > 0:
		return 0
	}
	return min(batch, model.MaxBatch)
}

// enqueue hands pending records to the work queue. A record that is backing off after a failed read does not count in Reading, so
// it does not keep the scan from reading other records.
func (r *run) enqueue(keys []connectors.Key) error {
	for _, key := range keys {
		if err := r.dropPending(key); err != nil {
			return err
		}
		if r.slot == model.SweepSlot {
			if err := (check{r}).expect(key, 1); err != nil {
				return err
			}
		}
		// If the record is backing off, only a job keeps a row for it, because the job must count the result. The sweep's
		// unsettled finding serves the same purpose.
		backsOff, err := r.enqueueRead(key)
		switch {
		case err != nil:
		case !backsOff:
			r.Reading++
			err = r.item(stageQueued, key).Put(r.t.Tx, nil)
		case r.slot == model.JobSlot:
			err = r.item(stageQueued, key).Put(r.t.Tx, &agentv1.ScanItem{FailedMillis: r.t.Now})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// enqueueRead makes sure that the work queue reads a record. backsOff is true if an earlier attempt has failed, so that the read
// may have to wait for its retry.
func (r *run) enqueueRead(key connectors.Key) (backsOff bool, err error) {
	it, cause := model.KeyItem(key), model.CauseJob
	if r.slot == model.SweepSlot {
		cause = model.CauseSweep
	}
	state, _, err := waits.LoadWork(r.t, r.system, it)
	// A read in flight serves the scan too, with two exceptions. A read that is needed only to see one revision does not,
	// and a read for a job does not serve the sweep.
	onlyForJob := state.Cause == model.CauseJob && cause != model.CauseJob
	needsOwnRead := !state.Issued || state.Revision != "" || onlyForJob
	if err == nil && needsOwnRead {
		err = waits.EnqueueItem(r.t, r.system, it, r.t.Now, false, cause)
	}
	return state.Attempts > 0, err
}

// requeueDropped queues the scan's first queued record again. The work queue may have dropped the record without a read, as it
// does after an unlink, and the scan would then wait forever.
func (r *run) requeueDropped() error {
	keys, err := r.firstItems(stageQueued, 1)
	if err != nil {
		return err
	}
	// The count is too high if an erasure has removed the rows of queued records.
	if len(keys) == 0 {
		r.Reading = 0
		return nil
	}
	_, err = r.enqueueRead(keys[0])
	return err
}

// awaiting returns the scan of a slot and the scan's row for a record, if that scan waits for the work queue to read the record.
// Otherwise it returns nil for both.
func awaiting(t *txn.Txn, system string, slot model.ScanSlot, key connectors.Key) (*run, *agentv1.ScanItem, error) {
	if table.ScanItems.IsKnownEmpty(t.Tx) {
		return nil, nil, nil
	}
	item, ok, err := table.ScanItems.At(system, string(slot), stageQueued, string(key)).Get(t.Tx)
	if err != nil || !ok {
		return nil, nil, err
	}
	r, err := load(t, system, slot)
	// The phases up to Clearing are those of a scan that has ended, or that is still removing the rows of its predecessor.
	if err != nil || r.CurrentPhase() <= Clearing { // the row is left from a canceled scan
		return nil, nil, err
	}
	return r, item, nil
}

// finishRead ends the wait for a queued record, and saves the scan.
func (r *run) finishRead(key connectors.Key, item *agentv1.ScanItem) error {
	// A record whose read has failed before is no longer counted in Reading.
	if item.FailedMillis == 0 {
		r.Reading--
	}
	if err := r.item(stageQueued, key).Delete(r.t.Tx); err != nil {
		return err
	}
	return r.save()
}

// Ingest syncs a record that the work queue has read for the given cause. It also passes the record to the job and the sweep if
// they wait for it, and revises the record's findings from earlier checks.
func Ingest(t *txn.Txn, e *event.Observed, read plan.ReadInfo, cause model.WorkCause) error {
	r, item, err := awaiting(t, e.System, model.JobSlot, e.Record.Key)
	if err != nil {
		return err
	}
	if r != nil {
		r.Failures = 0
		if err := (job{r}).ingest(t, &e.Record, read, cause == model.CauseJob); err != nil {
			return err
		}
		err = r.finishRead(e.Record.Key, item)
	} else {
		err = ingestUnawaited(t, e, read, cause)
	}
	if err != nil {
		return err
	}
	if r, item, err = awaiting(t, e.System, model.SweepSlot, e.Record.Key); r != nil {
		r.Failures = 0
		err = r.finishRead(e.Record.Key, item)
	}
	if err != nil {
		return err
	}
	verify := func() (Verdict, error) { return VerifyRead(t, e.System, &e.Record, e.ClockAhead) }
	if err := reviseRead(t, e.System, e.Record.Key, verify); err != nil {
		return err
	}
	return compareSynced(t, e.System, e.Record.Key, verify)
}

// ingestUnawaited syncs a record for which no job waits. It skips an unlinked record that was read only for a job, because that
// job has ended.
func ingestUnawaited(t *txn.Txn, e *event.Observed, read plan.ReadInfo, cause model.WorkCause) error {
	if cause == model.CauseJob {
		if _, linked, err := t.RecordByKey(e.System, e.Record.Key); err != nil || !linked {
			return err
		}
	}
	return pipeline.IngestRecord(t, e.System, &e.Record, read)
}

// HandleReadFailed passes a failed read of the work queue to the scans that wait for the record. The work queue itself retries
// the read.
func HandleReadFailed(t *txn.Txn, e *event.ReadFailed) error {
	for _, slot := range []model.ScanSlot{model.JobSlot, model.SweepSlot} {
		r, item, err := awaiting(t, e.System, slot, e.Key)
		if r != nil {
			err = r.failRead(e, item)
		} else if err == nil && slot == model.JobSlot {
			err = dropUnawaited(t, e)
		}
		if err != nil {
			return err
		}
	}
	if e.Fault.Class == connectors.ClassThrottled {
		return nil
	}
	verify := func() (Verdict, error) { return VerifyFailed(t, e.System, e.Key, &e.Fault) }
	if e.Fault.Class == connectors.ClassNotFound { // any other failure says nothing new about the record
		if err := reviseRead(t, e.System, e.Key, verify); err != nil {
			return err
		}
	}
	return compareSynced(t, e.System, e.Key, verify)
}

// dropUnawaited ends the retries of an unlinked record that was read only for a job that no longer waits for it.
func dropUnawaited(t *txn.Txn, e *event.ReadFailed) error {
	it := model.KeyItem(e.Key)
	state, _, err := waits.LoadWork(t, e.System, it)
	if err != nil || state.Cause != model.CauseJob || state.Issued {
		return err
	}
	if _, linked, err := t.RecordByKey(e.System, e.Key); err != nil || linked {
		return err
	}
	return waits.RemoveWork(t, e.System, it, state)
}

// failRead handles a failed read of a queued record. The scan goes on with other records, so that one record cannot stop it. A
// job counts the record as failed if a retry cannot help, and otherwise waits for the retry. If the system has throttled the
// read, the scan only backs off.
func (r *run) failRead(e *event.ReadFailed, item *agentv1.ScanItem) error {
	class := e.Fault.Class
	final := class == connectors.ClassNotFound || class == connectors.ClassDenied || e.Oversize || e.Fault.IsInvalidRecord()
	// The record's first temporary failure makes the scan back off, unless the scan is waiting already.
	startsBackoff := !final && item.FailedMillis == 0 && r.WaitCode == ""
	if class == connectors.ClassThrottled || startsBackoff {
		r.backOff(&e.Fault)
	}
	if class == connectors.ClassThrottled {
		return r.save()
	}
	// The sweep need not wait here. The record stays unsettled, so the retried read is still compared.
	if r.slot == model.SweepSlot {
		return r.finishRead(e.Key, item)
	}
	hopeless, err := r.isHopeless(e.Key, item)
	switch {
	case err != nil:
		return err
	case final || hopeless:
		job{r}.count(pipeline.Counts{Failed: 1})
		return r.finishRead(e.Key, item)
	case item.FailedMillis != 0:
		return nil
	}
	r.Reading--
	if err := r.item(stageQueued, e.Key).Put(r.t.Tx, &agentv1.ScanItem{FailedMillis: r.t.Now}); err != nil {
		return err
	}
	return r.save()
}

// isHopeless reports whether the reads of a record keep failing although polls succeed.
//
// The system is then up, so the fault lies with the record. The last poll must be later than the record's first failure by more
// than the longest retry delay.
func (r *run) isHopeless(key connectors.Key, item *agentv1.ScanItem) (bool, error) {
	state, _, err := waits.LoadWork(r.t, r.system, model.KeyItem(key))
	if err != nil || item.FailedMillis == 0 || state.Attempts < stages.MaxUnlinkedReads {
		return false, err
	}
	st, err := waits.LoadSystemState(r.t.Tx, r.system)
	return err == nil && st.ListedMillis > item.FailedMillis+r.t.Config.MaxRetryDelay().Milliseconds(), err
}

// HandleInspected judges the records that a scan has read beside the work queue.
func HandleInspected(t *txn.Txn, e event.Inspected) error {
	r, err := loadCaller(t, e.System, e.Scan)
	if err != nil || r == nil {
		return err
	}
	t.RenewBudget()
	var outage *model.Fault
	answered := false
	for _, result := range e.Results {
		// The remaining records stay pending, and are read again.
		if t.BudgetExhausted() {
			break
		}
		fault, err := r.judgeInspected(result)
		switch {
		case err != nil:
			return err
		case fault == nil || !fault.IsOutage():
			answered = true
		case outage == nil || outage.Class != connectors.ClassThrottled:
			outage = fault
		}
	}
	// Failures do not add up in the phase Settling, because in that phase a verification reads the very records that have failed
	// before.
	if r.Calling = false; answered || r.CurrentPhase() == Settling {
		r.Failures = 0
	}
	if outage != nil && (!answered || outage.Class == connectors.ClassThrottled) {
		r.backOff(outage)
	}
	return r.proceed()
}

// judgeInspected passes one result of an effect.Inspect to the preset, and returns the fault of the read, if it failed.
//
// The record of a throttled read is not judged, and stays pending. During the first failures of an outage, the records of a dry
// run stay pending too, because a dry run has no later round in which to read them again.
func (r *run) judgeInspected(result event.Event) (fault *model.Fault, err error) {
	var key connectors.Key
	judge := r.preset().(comparer)
	switch e := result.(type) {
	case event.Observed:
		key, err = e.Record.Key, judge.compareRead(&e.Record, e.ClockAhead)
	case event.ReadFailed:
		dryRunRetries := r.DryRun && e.Fault.IsOutage() && r.Failures < maxFailures/2
		if e.Fault.Class == connectors.ClassThrottled || dryRunRetries {
			return &e.Fault, nil
		}
		key, fault, err = e.Key, &e.Fault, judge.compareFailed(&e)
	}
	if err != nil {
		return nil, err
	}
	return fault, r.dropPending(key)
}
