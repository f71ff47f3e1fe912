package jobs

import (
	"errors"
	"reflect"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// jobPageSize limits the items that one step adds to or removes from a job's queue.
const jobPageSize = 256

// maxFailingScanned limits the failing items that nextJobItem skips in search of a better one.
const maxFailingScanned = 64

// rebindDelayMillis is how long a finished job stays visible before a pending rebind replaces it.
const rebindDelayMillis = 5000

// Advance continues the job of a system. It runs after all due live work has started, so an edit
// waits only for the job's reads in flight.
func Advance(t *txn.Txn, system string) error {
	j, ok, err := Get(t.Tx, system)
	if err != nil || !ok {
		return err
	}
	switch j.State {
	case model.JobRunning:
	case model.JobCanceled:
		return errors.Join(clearJobItems(t, system), startPendingRebind(t, system, &j))
	case model.JobDone:
		return startPendingRebind(t, system, &j)
	default:
		return nil
	}
	old := j
	if err := errors.Join(fillJobQueue(t, system, &j), startJobReads(t, system, &j)); err != nil {
		return err
	}
	if reflect.DeepEqual(j, old) {
		return nil
	}
	return errors.Join(saveJob(t, system, &j), startPendingRebind(t, system, &j))
}

// startPendingRebind starts the rebind that waits for j, once j has ended.
func startPendingRebind(t *txn.Txn, system string, j *Job) error {
	if !j.RebindPending || j.Open() {
		return nil
	}
	if due := j.EndedMillis + rebindDelayMillis; queue.IsNotYetDue(t, due) {
		t.AddEffect(effect.Wake{AtMillis: due})
		return nil
	}
	if inFlight, waiting, err := countJobItems(t, system); err != nil || waiting || inFlight > 0 {
		return err
	}
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return saveJob(t, system, &Job{Kind: model.JobRebind, State: model.JobRunning, StartedMillis: t.Now, RunMillis: t.Now})
}

// RestartClock excludes the time since RunMillis, in which the job could not run, from its rate.
func RestartClock(t *txn.Txn, system string) error {
	j, _, err := Get(t.Tx, system)
	if err != nil || !j.Open() {
		return err
	}
	j.RunMillis = t.Now
	return saveJob(t, system, &j)
}

// ClearCanceled clears the queue of a canceled job. It runs even in a paused system, so that the
// next job can be started during the pause.
func ClearCanceled(t *txn.Txn, system string) error {
	j, _, err := Get(t.Tx, system)
	if err != nil || j.State != model.JobCanceled {
		return err
	}
	return clearJobItems(t, system)
}

// clearJobItems removes one page of items whose reads have not started.
func clearJobItems(t *txn.Txn, system string) error {
	removed := 0
	return table.JobItems.Range(system).Scan(t.Tx, func(key table.Key, q *agentv1.JobItem) error {
		if q.Issued {
			return nil
		}
		if err := t.Tx.Delete(key); err != nil {
			return err
		}
		if removed++; removed == jobPageSize {
			t.AddEffect(effect.Wake{AtMillis: t.Now})
			return store.ErrStop
		}
		return nil
	})
}

// fillJobQueue requests or adds the next page of a job's records.
func fillJobQueue(t *txn.Txn, system string, j *Job) error {
	if j.TotalFinal || j.listing || isJobWaiting(t, j) && j.WaitReason != waitReasonRate {
		return nil
	}
	if j.Kind == model.JobBackfill || j.Kind == model.JobRebind && !j.listingDone {
		j.listing = true
		t.AddEffect(effect.List{System: system, Job: j.StartedMillis, Cursor: connectors.Cursor(j.cursor)})
		return nil
	}
	var after *connectors.Key
	if len(j.cursor) > 0 {
		key := connectors.Key(j.cursor)
		after = &key
	}
	var keys []connectors.Key
	err := shadow.Keys(t.Tx, system, after, func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == jobPageSize {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		if done, err := isRebound(t, system, j, key); err != nil {
			return err
		} else if done {
			continue
		}
		if err := addJobItem(t, system, j, key); err != nil {
			return err
		}
	}
	if len(keys) < jobPageSize {
		j.TotalFinal = true
		return nil
	}
	j.cursor = []byte(keys[len(keys)-1])
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return nil
}

func addJobItem(t *txn.Txn, system string, j *Job, key connectors.Key) error {
	if _, exists, err := itemRow(system, key).Get(t.Tx); err != nil || exists {
		return err
	}
	j.Total++
	return itemRow(system, key).Put(t.Tx, nil)
}

// HandleListed handles a page of the listing of a job or sweep.
func HandleListed(t *txn.Txn, e event.JobListed) error {
	if e.Job == 0 {
		return handleSweepPage(t, e)
	}
	j, ok, err := Get(t.Tx, e.System)
	if err != nil || !ok || j.StartedMillis != e.Job || !j.listing {
		return err
	}
	j.listing = false
	if j.Open() {
		if e.Fault != nil {
			backOffJob(t, &j, e.Fault)
			if e.Fault.Class == connectors.ClassCursorExpired {
				j.cursor = nil
			}
		} else {
			if err := noteBackfillJob(t, e.System, &j); err != nil {
				return err
			}
			for _, item := range e.Items {
				if err := addJobItem(t, e.System, &j, item.Key); err != nil {
					return err
				}
			}
			j.cursor, j.TotalFinal = e.Next, !e.More
			if j.Kind == model.JobRebind && !e.More {
				j.cursor, j.TotalFinal, j.listingDone = nil, false, true
			}
		}
	}
	return saveJob(t, e.System, &j)
}

// waitReasonRate is the WaitReason of a job that waits because of its Rate.
const waitReasonRate = "job.rate"

// maxJobWait limits one wait for the system. Quotas reset at least daily.
const maxJobWait = 24 * time.Hour

// isJobWaiting reports whether a job has to wait. An impossibly long wait means that the clock went
// back, and is ignored.
func isJobWaiting(t *txn.Txn, j *Job) bool {
	longest := maxJobWait
	if j.WaitReason == waitReasonRate {
		longest = time.Second
	}
	return j.WaitUntilMillis > t.Now && j.WaitUntilMillis <= t.Now+longest.Milliseconds()
}

// backOffJob makes a job wait after a failed call.
func backOffJob(t *txn.Txn, j *Job, f *model.Fault) {
	j.WaitReason = "system." + string(f.Class)
	j.WaitUntilMillis = t.Now + min(max(t.Config.MinRetryDelay(), f.RetryAfter), maxJobWait).Milliseconds()
	if f.Class != connectors.ClassThrottled {
		j.RunMillis = j.WaitUntilMillis
	}
}

// startJobReads starts reads for queued items as far as the limits allow, and ends the job when
// none is left.
func startJobReads(t *txn.Txn, system string, j *Job) error {
	for {
		if isJobWaiting(t, j) {
			t.AddEffect(effect.Wake{AtMillis: j.WaitUntilMillis})
			return nil
		}
		j.WaitReason, j.WaitUntilMillis = "", 0
		key, waiting, inFlight, err := nextJobItem(t, system)
		if err != nil {
			return err
		}
		if !waiting {
			if inFlight == 0 && j.TotalFinal {
				j.State, j.EndedMillis = model.JobDone, t.Now
			}
			return nil
		}
		st, err := queue.LoadSystemState(t.Tx, system)
		if err != nil {
			return err
		}
		if inFlight >= max(t.Config.Window(system, model.CallRead)/2, 1) || int(st.InFlight) >= t.Config.Capacity(system) {
			return nil // the next result advances the job
		}
		if inFlight == 0 && j.Count.Done() == 0 { // exclude any wait for the feed from the rate
			j.RunMillis = t.Now
		}
		if err := startJobRead(t, system, j, key); err != nil {
			return err
		}
		if j.Rate > 0 {
			j.WaitReason, j.WaitUntilMillis = waitReasonRate, t.Now+int64(999/j.Rate)+1 // round up to stay within the rate
		}
	}
}

// nextJobItem returns the first unstarted item among those with the fewest failures, and the number
// of reads in flight before it.
func nextJobItem(t *txn.Txn, system string) (key connectors.Key, waiting bool, inFlight int, err error) {
	var fewest uint64
	seen := 0
	err = table.JobItems.Range(system).Scan(t.Tx, func(k table.Key, q *agentv1.JobItem) error {
		if q.Issued {
			inFlight++
			return nil
		}
		if !waiting || q.Failures < fewest {
			key, waiting, fewest = connectors.Key(k.Text(1)), true, q.Failures
		}
		if seen++; q.Failures == 0 || seen == maxFailingScanned {
			return store.ErrStop
		}
		return nil
	})
	return key, waiting, inFlight, err
}

// startJobRead starts the read of one item, or joins a read that is queued already.
func startJobRead(t *txn.Txn, system string, j *Job, key connectors.Key) error {
	it := queue.KeyItem(key)
	_, queued, err := queue.Load(t, system, it)
	if err != nil {
		return err
	}
	busy, err := intents.WriteInFlight(t, system, key)
	if err != nil {
		return err
	}
	q, _, err := itemRow(system, key).Get(t.Tx)
	if err != nil {
		return err
	}
	q.Issued, q.DryRun = true, j.DryRun
	if queued || busy {
		err = queue.EnqueueNow(t, system, it)
	} else {
		q.JobOnly = true
		t.AddEffect(effect.Read{System: system, Key: key, Priority: connectors.PriorityBackfill})
		err = errors.Join(queue.AddInFlight(t, system, t.Config.Cost(system, model.CallRead)), queue.Put(t, system, it, nil, &queue.State{DueMillis: t.Now, Issued: true}))
	}
	return errors.Join(err, itemRow(system, key).Put(t.Tx, q))
}

// FinishRead processes and counts a record that a job is waiting for. It reports whether the
// caller has nothing left to do with the record.
func FinishRead(t *txn.Txn, e *event.Observed, read record.ReadInfo) (handled bool, err error) {
	q, ok, err := itemRow(e.System, e.Record.Key).Get(t.Tx)
	if err != nil || !ok || !q.Issued {
		return false, err
	}
	j, _, err := Get(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	if err := itemRow(e.System, e.Record.Key).Delete(t.Tx); err != nil {
		return false, err
	}
	var f pipeline.IngestOutcome
	excluded, err := isExcludedByJob(t, e, &j)
	switch {
	case err != nil:
		return false, err
	case excluded && q.JobOnly:
		handled = true
	case q.DryRun:
		f, err = ingestForJob(t.ForkDryRun(), e, read, j.Kind == model.JobBackfill && !excluded)
		handled = q.JobOnly
	default:
		f, err = ingestForJob(t, e, read, j.Kind == model.JobBackfill && j.Open() && !excluded)
		handled = true
	}
	if err != nil {
		return handled, err
	}
	if j.Open() {
		j.Count.AddOutcome(f)
		j.Writes.Add(f.Writes)
		j.addActiveTime(t.Now)
	}
	return handled, saveJob(t, e.System, &j)
}

// ingestForJob syncs a record for a job. If chosen is set, the record may be shared even if it is
// older than System.BackfillBefore.
func ingestForJob(t *txn.Txn, e *event.Observed, read record.ReadInfo, chosen bool) (pipeline.IngestOutcome, error) {
	if chosen {
		if err := pipeline.SelectForBackfill(t, e.System, &e.Record); err != nil {
			return pipeline.IngestOutcome{}, err
		}
	}
	return pipeline.IngestAndReport(t, e.System, &e.Record, read)
}

// isExcludedByJob reports whether the job's SinceMillis or Filter excludes an unlinked record.
func isExcludedByJob(t *txn.Txn, e *event.Observed, j *Job) (bool, error) {
	_, linked, err := t.RecordByKey(e.System, e.Record.Key)
	if err != nil || linked {
		return false, err
	}
	if j.SinceMillis > 0 && model.Millis(e.Record.Updated) < j.SinceMillis {
		return true, nil
	}
	filter := t.Config.Systems[e.System].Filter
	if j.Filter == "" || filter == nil {
		return false, nil
	}
	passes, problem := filter(j.Filter, e.Record.Fields)
	return problem != nil || !passes, nil
}

// FailRead handles a failed read that a job is waiting for. It reports whether the failure
// concerns only the job, so that the caller need not retry.
func FailRead(t *txn.Txn, e *event.ReadFailed) (jobOnly bool, err error) {
	q, ok, err := itemRow(e.System, e.Key).Get(t.Tx)
	if err != nil || !ok || !q.Issued {
		return false, err
	}
	j, _, err := Get(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	st, err := queue.LoadSystemState(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	class := e.Fault.Class
	if q.Failures == 0 || class == connectors.ClassThrottled {
		q.FailedMillis = t.Now
	}
	// If a record keeps failing while listings succeed, the fault is specific to that record.
	permanent := e.Oversize || q.Failures >= queue.MaxUnlinkedReads && st.ListedMillis > q.FailedMillis+t.Config.MaxRetryDelay().Milliseconds()
	if class == connectors.ClassNotFound || class == connectors.ClassDenied || permanent || !j.Open() {
		if j.Open() {
			j.Count.Failed++
			j.addActiveTime(t.Now)
		}
		err = itemRow(e.System, e.Key).Delete(t.Tx)
		jobOnly = q.JobOnly && (q.DryRun || !j.Open())
	} else {
		backOffJob(t, &j, &e.Fault)
		err = itemRow(e.System, e.Key).Put(t.Tx, &agentv1.JobItem{Failures: q.Failures + 1, FailedMillis: q.FailedMillis})
		jobOnly = q.JobOnly
	}
	return jobOnly, errors.Join(err, saveJob(t, e.System, &j))
}

// ShareRead records that a job's read is now also needed for live work, so its result must be
// synced.
func ShareRead(t *txn.Txn, system string, key connectors.Key) error {
	q, ok, err := itemRow(system, key).Get(t.Tx)
	if err != nil || !ok || !q.JobOnly {
		return err
	}
	q.JobOnly = false
	return itemRow(system, key).Put(t.Tx, q)
}

// RequeueReads requeues the reads that a job had in flight before a restart. Reads that only the
// job needed leave the work queue, because a dry run must not sync them.
func RequeueReads(t *txn.Txn, system string) error {
	j, ok, err := Get(t.Tx, system)
	if err != nil || !ok {
		return err
	}
	jobOnly := map[connectors.Key]bool{}
	var issued []connectors.Key
	err = table.JobItems.Range(system).Scan(t.Tx, func(k table.Key, q *agentv1.JobItem) error {
		if key := connectors.Key(k.Text(1)); q.Issued {
			issued, jobOnly[key] = append(issued, key), q.JobOnly
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range issued {
		if jobOnly[key] {
			k, ok, err := queue.Load(t, system, queue.KeyItem(key))
			if err != nil {
				return err
			}
			if ok && k.Issued && !k.Requeue && !k.Stale {
				err = queue.Put(t, system, queue.KeyItem(key), &k, nil)
			}
			if err != nil {
				return err
			}
		}
		if err := itemRow(system, key).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	j.listing, j.RunMillis = false, t.Now
	return saveJob(t, system, &j)
}

// noteBackfillJob makes the records that a job shares count as a backfill, except those
// that changed since the last poll.
func noteBackfillJob(t *txn.Txn, system string, j *Job) error {
	if j.DryRun {
		return nil
	}
	st, err := queue.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	times, err := intents.LoadBackfillTimes(t, system)
	if err != nil {
		return err
	}
	times.BeforeMillis = max(times.BeforeMillis, min(j.StartedMillis, st.ListedMillis))
	return intents.PutBackfillTimes(t, system, times)
}

// isRebound reports whether j is a rebind job and the record has already been synced under the
// active binding.
func isRebound(t *txn.Txn, system string, j *Job, key connectors.Key) (bool, error) {
	if j.Kind != model.JobRebind {
		return false, nil
	}
	id, ok, err := t.RecordByKey(system, key)
	if err != nil || !ok {
		return false, err
	}
	sh, err := t.LoadShadow(system, id)
	return sh != nil && sh.Binding == t.Config.Systems[system].Binding.Revision(), err
}
