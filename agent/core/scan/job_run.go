package scan

import (
	"reflect"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// jobPageSize limits the items that one step adds to or removes from a job's queue.
const jobPageSize = 256

// rebindDelayMillis is how long a finished job stays visible before a pending rebind replaces it.
const rebindDelayMillis = 5000

// AdvanceJob continues the job of a system. It runs after all due live work has started, so an edit
// waits only for the job's reads in flight.
func AdvanceJob(t *txn.Txn, system string) error {
	j, ok, err := GetJob(t.Tx, system)
	if err != nil || !ok {
		return err
	}
	switch j.State {
	case model.JobRunning:
	case model.JobCanceled:
		if err := clearJobItems(t, system); err != nil {
			return err
		}
		return startPendingRebind(t, system, &j)
	case model.JobDone:
		return startPendingRebind(t, system, &j)
	default:
		return nil
	}
	if j.Kind == model.JobBackfill && !j.DryRun {
		if ready, err := links.AnnounceBackfill(t, system); err != nil || !ready {
			return err
		}
	}
	old := j
	if err := fillJobQueue(t, system, &j); err != nil {
		return err
	}
	if err := startJobReads(t, system, &j); err != nil {
		return err
	}
	if reflect.DeepEqual(j, old) {
		return nil
	}
	if err := saveJob(t, system, &j); err != nil {
		return err
	}
	return startPendingRebind(t, system, &j)
}

// IsBackfilling reports whether a job of a system shares old records, or is paused in that.
func IsBackfilling(t *txn.Txn, system string) (bool, error) {
	j, ok, err := GetJob(t.Tx, system)
	return ok && j.Open() && j.Kind == model.JobBackfill && !j.DryRun, err
}

// startPendingRebind starts the rebind that waits for j, once j has ended.
func startPendingRebind(t *txn.Txn, system string, j *Job) error {
	if !j.RebindPending || j.Open() {
		return nil
	}
	if due := j.EndedMillis + rebindDelayMillis; waits.IsNotYetDue(t, due) {
		t.AddEffect(effect.Wake{AtMillis: due})
		return nil
	}
	if inFlight, waiting, err := countJobItems(t, system); err != nil || waiting || inFlight > 0 {
		return err
	}
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return saveJob(t, system, &Job{Kind: model.JobRebind, State: model.JobRunning, StartedMillis: t.Now, RunMillis: t.Now})
}

// RestartJobClock excludes the time since RunMillis, in which the job could not run, from its rate.
func RestartJobClock(t *txn.Txn, system string) error {
	j, _, err := GetJob(t.Tx, system)
	if err != nil || !j.Open() {
		return err
	}
	j.RunMillis = t.Now
	return saveJob(t, system, &j)
}

// ClearCanceledJob clears the queue of a canceled job. It runs even in a paused system, so that the
// next job can be started during the pause.
func ClearCanceledJob(t *txn.Txn, system string) error {
	j, _, err := GetJob(t.Tx, system)
	if err != nil || j.State != model.JobCanceled {
		return err
	}
	return clearJobItems(t, system)
}

// clearJobItems removes one page of items whose reads have not started.
func clearJobItems(t *txn.Txn, system string) error {
	removed := 0
	return table.JobItems.Range(system).Scan(t.Tx, func(key table.Key, item *agentv1.JobItem) error {
		if item.Issued {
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
	if j.linksDone {
		return offerUncreated(t, system, j)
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
		if sys := t.Config.Systems[system]; j.Kind == model.JobRebind && sys.Creates() {
			j.linksDone, j.cursor = true, nil
			return offerUncreated(t, system, j)
		}
		j.TotalFinal = true
		return nil
	}
	j.cursor = []byte(keys[len(keys)-1])
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return nil
}

// offerUncreated enqueues the next of the shared records that a system lacks, because its new binding may accept them.
func offerUncreated(t *txn.Txn, system string, j *Job) error {
	p := t.PactOf(system)
	ids, err := inbox.RecordIDs(t.Tx, p.Name, p.Record, j.cursor, jobPageSize)
	if err != nil {
		return err
	}
	for _, id := range ids {
		linked, err := inbox.HasShadow(t.Tx, system, id)
		if err != nil {
			return err
		}
		life, err := txn.DesiredID(t, record.Key(p, id, crdt.FieldLifecycle))
		if err == nil && !linked && !life.IsZero() {
			err = waits.EnqueueItem(t, system, waits.RecordItem(id), t.Now, false, waits.CauseOther)
		}
		if err != nil {
			return err
		}
		j.cursor = id[:]
	}
	if j.TotalFinal = len(ids) < jobPageSize; len(ids) > 0 {
		t.AddEffect(effect.Wake{AtMillis: t.Now})
	}
	return nil
}

func addJobItem(t *txn.Txn, system string, j *Job, key connectors.Key) error {
	if _, exists, err := itemRow(system, key).Get(t.Tx); err != nil || exists {
		return err
	}
	j.Total++
	return itemRow(system, key).Put(t.Tx, nil)
}

// addListedItem adds a record to a job, or counts it as skipped if the listing shows that it needs no read.
func addListedItem(t *txn.Txn, system string, j *Job, item connectors.Item) error {
	notBefore := t.Config.Systems[system].BackfillBefore
	if j.Kind == model.JobBackfill {
		notBefore = time.UnixMilli(j.SinceMillis)
	}
	skip, err := pipeline.NeedsNoRead(t, system, item, notBefore)
	if err != nil {
		return err
	}
	if !skip {
		return addJobItem(t, system, j, item.Key)
	}
	j.Total, j.Count.Skipped, j.unread = j.Total+1, j.Count.Skipped+1, j.unread+1
	return nil
}

// HandleJobListed handles a page of the listing of a job.
func HandleJobListed(t *txn.Txn, e event.JobListed) error {
	j, ok, err := GetJob(t.Tx, e.System)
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
			if err := advanceBackfillTime(t, e.System, &j); err != nil {
				return err
			}
			for _, item := range e.Items {
				if err := addListedItem(t, e.System, &j, item); err != nil {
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
	j.WaitUntilMillis = t.Now + min(max(model.MinRetryDelay, f.RetryAfter), maxJobWait).Milliseconds()
	if f.Class != connectors.ClassThrottled {
		j.RunMillis = j.WaitUntilMillis
	}
}

// advanceBackfillTime makes the records that a job shares count as a backfill, except those
// that changed since the last poll.
func advanceBackfillTime(t *txn.Txn, system string, j *Job) error {
	if j.DryRun {
		return nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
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
