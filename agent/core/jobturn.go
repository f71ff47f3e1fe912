package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// jobPageSize limits the items that one step adds to or removes from a job's queue.
const jobPageSize = 256

// maxFailingScanned limits the failing items that nextJobItem skips in search of a better one.
const maxFailingScanned = 64

// rebindDelayMillis is how long a finished job stays visible before a pending rebind replaces it.
const rebindDelayMillis = 5000

// advanceJob continues the job of a system. It runs after all due live work has started, so an edit
// waits only for the job's reads in flight.
func (t *step) advanceJob(system string) error {
	j, ok, err := JobOf(t.tx, system)
	if err != nil || !ok {
		return err
	}
	switch j.State {
	case JobRunning:
	case JobCanceled:
		return errors.Join(t.clearJobItems(system), t.startPendingRebind(system, &j))
	case JobDone:
		return t.startPendingRebind(system, &j)
	default:
		return nil
	}
	old := encodeJob(&j)
	if err := errors.Join(t.fillJobQueue(system, &j), t.startJobReads(system, &j)); err != nil {
		return err
	}
	if string(encodeJob(&j)) == string(old) {
		return nil
	}
	return errors.Join(t.saveJob(system, &j), t.startPendingRebind(system, &j))
}

// startPendingRebind starts the rebind that waits for j, once j has ended.
func (t *step) startPendingRebind(system string, j *Job) error {
	if !j.RebindPending || j.Open() {
		return nil
	}
	if due := j.EndedMillis + rebindDelayMillis; t.isNotYetDue(due) {
		t.addEffect(Wake{AtMillis: due})
		return nil
	}
	if inFlight, waiting, err := t.countJobItems(system); err != nil || waiting || inFlight > 0 {
		return err
	}
	t.addEffect(Wake{AtMillis: t.now})
	return t.saveJob(system, &Job{Kind: JobRebind, State: JobRunning, StartedMillis: t.now, RunMillis: t.now})
}

// restartJobClock excludes the time since RunMillis, in which the job could not run, from its rate.
func (t *step) restartJobClock(system string) error {
	j, _, err := JobOf(t.tx, system)
	if err != nil || !j.Open() {
		return err
	}
	j.RunMillis = t.now
	return t.saveJob(system, &j)
}

// clearCanceledJob clears the queue of a canceled job. It runs even in a paused system, so that the
// next job can be started during the pause.
func (t *step) clearCanceledJob(system string) error {
	j, _, err := JobOf(t.tx, system)
	if err != nil || j.State != JobCanceled {
		return err
	}
	return t.clearJobItems(system)
}

// clearJobItems removes one page of items whose reads have not started.
func (t *step) clearJobItems(system string) error {
	var keys [][]byte
	err := t.tx.Scan(pack.Key(tableJobQueue, system), nil, func(key, b []byte) error {
		q, err := decodeJobItem(b)
		if err != nil || q.issued {
			return err
		}
		if keys = append(keys, key); len(keys) == jobPageSize {
			t.addEffect(Wake{AtMillis: t.now})
			return store.ErrStop
		}
		return nil
	})
	for _, key := range keys {
		err = errors.Join(err, t.tx.Delete(key))
	}
	return err
}

// fillJobQueue requests or adds the next page of a job's records.
func (t *step) fillJobQueue(system string, j *Job) error {
	if j.TotalFinal || j.listing || t.isJobWaiting(j) && j.WaitReason != waitReasonRate {
		return nil
	}
	if j.Kind == JobBackfill || j.Kind == JobRebind && !j.listingDone {
		j.listing = true
		t.addEffect(List{System: system, Job: j.StartedMillis, Cursor: connectors.Cursor(j.cursor)})
		return nil
	}
	var after *connectors.Key
	if len(j.cursor) > 0 {
		key := connectors.Key(j.cursor)
		after = &key
	}
	var keys []connectors.Key
	err := shadow.Keys(t.tx, system, after, func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == jobPageSize {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		if done, err := t.isRebound(system, j, key); err != nil {
			return err
		} else if done {
			continue
		}
		if err := t.addJobItem(system, j, key); err != nil {
			return err
		}
	}
	if len(keys) < jobPageSize {
		j.TotalFinal = true
		return nil
	}
	j.cursor = []byte(keys[len(keys)-1])
	t.addEffect(Wake{AtMillis: t.now})
	return nil
}

func (t *step) addJobItem(system string, j *Job, key connectors.Key) error {
	if _, exists, err := t.loadJobItem(system, key); err != nil || exists {
		return err
	}
	j.Total++
	return t.tx.Set(jobItemKey(system, key), encodeJobItem(jobItem{}))
}

// handleJobListed handles a page of the listing of a job or sweep.
func (t *step) handleJobListed(e JobListed) error {
	if e.Job == 0 {
		return t.handleSweepPage(e)
	}
	j, ok, err := JobOf(t.tx, e.System)
	if err != nil || !ok || j.StartedMillis != e.Job || !j.listing {
		return err
	}
	j.listing = false
	if j.Open() {
		if e.Fault != nil {
			t.backOffJob(&j, e.Fault)
			if e.Fault.Class == connectors.ClassCursorExpired {
				j.cursor = nil
			}
		} else {
			if err := t.noteBackfillJob(e.System, &j); err != nil {
				return err
			}
			for _, item := range e.Items {
				if err := t.addJobItem(e.System, &j, item.Key); err != nil {
					return err
				}
			}
			j.cursor, j.TotalFinal = e.Next, !e.More
			if j.Kind == JobRebind && !e.More {
				j.cursor, j.TotalFinal, j.listingDone = nil, false, true
			}
		}
	}
	return t.saveJob(e.System, &j)
}

// waitReasonRate is the WaitReason of a job that waits because of its Rate.
const waitReasonRate = "job.rate"

// maxJobWait limits one wait for the system. Quotas reset at least daily.
const maxJobWait = 24 * time.Hour

// isJobWaiting reports whether a job has to wait. An impossibly long wait means that the clock went
// back, and is ignored.
func (t *step) isJobWaiting(j *Job) bool {
	longest := maxJobWait
	if j.WaitReason == waitReasonRate {
		longest = time.Second
	}
	return j.WaitUntilMillis > t.now && j.WaitUntilMillis <= t.now+longest.Milliseconds()
}

// backOffJob makes a job wait after a failed call.
func (t *step) backOffJob(j *Job, f *Fault) {
	j.WaitReason = "system." + string(f.Class)
	j.WaitUntilMillis = t.now + min(max(t.cfg.MinRetryDelay(), f.RetryAfter), maxJobWait).Milliseconds()
	if f.Class != connectors.ClassThrottled {
		j.RunMillis = j.WaitUntilMillis
	}
}

// startJobReads starts reads for queued items as far as the limits allow, and ends the job when
// none is left.
func (t *step) startJobReads(system string, j *Job) error {
	for {
		if t.isJobWaiting(j) {
			t.addEffect(Wake{AtMillis: j.WaitUntilMillis})
			return nil
		}
		j.WaitReason, j.WaitUntilMillis = "", 0
		key, waiting, inFlight, err := t.nextJobItem(system)
		if err != nil {
			return err
		}
		if !waiting {
			if inFlight == 0 && j.TotalFinal {
				j.State, j.EndedMillis = JobDone, t.now
			}
			return nil
		}
		st, err := loadSystemState(t.tx, system)
		if err != nil {
			return err
		}
		if inFlight >= max(t.cfg.window(system, callRead)/2, 1) || st.InFlight >= t.cfg.capacity(system) {
			return nil // the next result advances the job
		}
		if inFlight == 0 && j.Count.Done() == 0 { // exclude any wait for the feed from the rate
			j.RunMillis = t.now
		}
		if err := t.startJobRead(system, j, key); err != nil {
			return err
		}
		if j.Rate > 0 {
			j.WaitReason, j.WaitUntilMillis = waitReasonRate, t.now+int64(999/j.Rate)+1 // round up to stay within the rate
		}
	}
}

// nextJobItem returns the first unstarted item among those with the fewest failures, and the number
// of reads in flight before it.
func (t *step) nextJobItem(system string) (key connectors.Key, waiting bool, inFlight int, err error) {
	var fewest uint64
	seen := 0
	err = t.tx.Scan(pack.Key(tableJobQueue, system), nil, func(b, row []byte) error {
		q, err := decodeJobItem(row)
		if err != nil {
			return err
		}
		if q.issued {
			inFlight++
			return nil
		}
		parts, err := pack.Parts(b, 2)
		if err != nil {
			return err
		}
		if !waiting || q.failures < fewest {
			key, waiting, fewest = connectors.Key(parts[1]), true, q.failures
		}
		if seen++; q.failures == 0 || seen == maxFailingScanned {
			return store.ErrStop
		}
		return nil
	})
	return key, waiting, inFlight, err
}

// startJobRead starts the read of one item, or joins a read that is queued already.
func (t *step) startJobRead(system string, j *Job, key connectors.Key) error {
	it := keyItem(key)
	_, queued, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	busy, err := t.writeInFlight(system, key)
	if err != nil {
		return err
	}
	q, _, err := t.loadJobItem(system, key)
	if err != nil {
		return err
	}
	q.issued, q.dryRun = true, j.DryRun
	if queued || busy {
		err = t.enqueueNow(system, it)
	} else {
		q.jobOnly = true
		t.addEffect(Read{System: system, Key: key, Priority: connectors.PriorityBackfill})
		err = errors.Join(t.addInFlight(system, t.cfg.cost(system, callRead)), t.putWork(system, it, nil, &workState{DueMillis: t.now, Issued: true}))
	}
	return errors.Join(err, t.tx.Set(jobItemKey(system, key), encodeJobItem(q)))
}

// finishJobRead processes and counts a record that a job is waiting for. It reports whether the
// caller has nothing left to do with the record.
func (t *step) finishJobRead(e *Observed) (handled bool, err error) {
	q, ok, err := t.loadJobItem(e.System, e.Record.Key)
	if err != nil || !ok || !q.issued {
		return false, err
	}
	j, _, err := JobOf(t.tx, e.System)
	if err != nil {
		return false, err
	}
	if err := t.tx.Delete(jobItemKey(e.System, e.Record.Key)); err != nil {
		return false, err
	}
	var f ingestOutcome
	excluded, err := t.isExcludedByJob(e, &j)
	switch {
	case err != nil:
		return false, err
	case excluded && q.jobOnly:
		handled = true
	case q.dryRun:
		f, err = t.forkDryRun().ingestForJob(e, j.Kind == JobBackfill && !excluded)
		handled = q.jobOnly
	default:
		f, err = t.ingestForJob(e, j.Kind == JobBackfill && j.Open() && !excluded)
		handled = true
	}
	if err != nil {
		return handled, err
	}
	if j.Open() {
		j.Count.AddOutcome(f)
		j.Writes.Add(f.writes)
		j.addActiveTime(t.now)
	}
	return handled, t.saveJob(e.System, &j)
}

// ingestForJob syncs a record for a job. If chosen is set, the record may be shared even if it is
// older than System.BackfillBefore.
func (t *step) ingestForJob(e *Observed, chosen bool) (ingestOutcome, error) {
	if chosen {
		if err := t.selectForBackfill(e.System, &e.Record); err != nil {
			return ingestOutcome{}, err
		}
	}
	return t.ingestAndReport(e.System, &e.Record, e.ClockAhead)
}

// isExcludedByJob reports whether the job's SinceMillis or Filter excludes an unlinked record.
func (t *step) isExcludedByJob(e *Observed, j *Job) (bool, error) {
	_, linked, err := t.recordByKey(e.System, e.Record.Key)
	if err != nil || linked {
		return false, err
	}
	if j.SinceMillis > 0 && millis(e.Record.Updated) < j.SinceMillis {
		return true, nil
	}
	filter := t.cfg.Systems[e.System].Filter
	if j.Filter == "" || filter == nil {
		return false, nil
	}
	passes, problem := filter(j.Filter, e.Record.Fields)
	return problem != nil || !passes, nil
}

// failJobRead handles a failed read that a job is waiting for. It reports whether the failure
// concerns only the job, so that the caller need not retry.
func (t *step) failJobRead(e *ReadFailed) (jobOnly bool, err error) {
	q, ok, err := t.loadJobItem(e.System, e.Key)
	if err != nil || !ok || !q.issued {
		return false, err
	}
	j, _, err := JobOf(t.tx, e.System)
	if err != nil {
		return false, err
	}
	st, err := loadSystemState(t.tx, e.System)
	if err != nil {
		return false, err
	}
	class := e.Fault.Class
	if q.failures == 0 || class == connectors.ClassThrottled {
		q.failedMillis = t.now
	}
	// If a record keeps failing while listings succeed, the fault is specific to that record.
	permanent := e.oversize || q.failures >= maxUnlinkedReads && st.ListedMillis > q.failedMillis+t.cfg.MaxRetryDelay().Milliseconds()
	if class == connectors.ClassNotFound || class == connectors.ClassDenied || permanent || !j.Open() {
		if j.Open() {
			j.Count.Failed++
			j.addActiveTime(t.now)
		}
		err = t.tx.Delete(jobItemKey(e.System, e.Key))
		jobOnly = q.jobOnly && (q.dryRun || !j.Open())
	} else {
		t.backOffJob(&j, &e.Fault)
		err = t.tx.Set(jobItemKey(e.System, e.Key), encodeJobItem(jobItem{failures: q.failures + 1, failedMillis: q.failedMillis}))
		jobOnly = q.jobOnly
	}
	return jobOnly, errors.Join(err, t.saveJob(e.System, &j))
}

// shareJobRead records that a job's read is now also needed for live work, so its result must be
// synced.
func (t *step) shareJobRead(system string, key connectors.Key) error {
	q, ok, err := t.loadJobItem(system, key)
	if err != nil || !ok || !q.jobOnly {
		return err
	}
	q.jobOnly = false
	return t.tx.Set(jobItemKey(system, key), encodeJobItem(q))
}

// requeueJobReads requeues the reads that a job had in flight before a restart. Reads that only the
// job needed leave the work queue, because a dry run must not sync them.
func (t *step) requeueJobReads(system string) error {
	j, ok, err := JobOf(t.tx, system)
	if err != nil || !ok {
		return err
	}
	jobOnly := map[connectors.Key]bool{}
	var issued []connectors.Key
	err = t.tx.Scan(pack.Key(tableJobQueue, system), nil, func(b, row []byte) error {
		q, err := decodeJobItem(row)
		if err != nil || !q.issued {
			return err
		}
		parts, err := pack.Parts(b, 2)
		if err != nil {
			return err
		}
		key := connectors.Key(parts[1])
		issued, jobOnly[key] = append(issued, key), q.jobOnly
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range issued {
		if jobOnly[key] {
			k, ok, err := t.loadWork(system, keyItem(key))
			if err != nil {
				return err
			}
			if ok && k.Issued && !k.Requeue && !k.Stale {
				err = t.putWork(system, keyItem(key), &k, nil)
			}
			if err != nil {
				return err
			}
		}
		if err := t.tx.Set(jobItemKey(system, key), encodeJobItem(jobItem{})); err != nil {
			return err
		}
	}
	j.listing, j.RunMillis = false, t.now
	return t.saveJob(system, &j)
}
