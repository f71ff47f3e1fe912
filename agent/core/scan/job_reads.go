package scan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// maxFailingScanned limits the failing items that nextJobItem skips in search of a better one.
const maxFailingScanned = 64

// startJobReads starts reads for queued items as far as the limits allow, and ends the job when
// none is left.
func startJobReads(t *txn.Txn, system string, j *Job) (err error) {
	window := max(t.Config.Window(system, model.CallRead)/2, 1)
	var next []connectors.Key
	for inFlight := 0; ; next, inFlight = next[1:], inFlight+1 {
		if isJobWaiting(t, j) {
			t.AddEffect(effect.Wake{AtMillis: j.WaitUntilMillis})
			return nil
		}
		j.WaitReason, j.WaitUntilMillis = "", 0
		if len(next) == 0 {
			if next, inFlight, err = nextJobItems(t, system, window); err != nil {
				return err
			}
		}
		if len(next) == 0 {
			if inFlight == 0 && j.TotalFinal {
				j.State, j.EndedMillis = model.JobDone, t.Now
			}
			return nil
		}
		st, err := waits.LoadSystemState(t.Tx, system)
		if err != nil {
			return err
		}
		if inFlight >= window || int(st.InFlight) >= t.Config.Capacity(system) {
			return nil // the next result advances the job
		}
		if inFlight == 0 && j.Count.Done() == j.unread { // exclude any wait for the feed from the rate
			j.RunMillis = t.Now
		}
		if err := startJobRead(t, system, j, next[0]); err != nil {
			return err
		}
		if j.Rate > 0 {
			j.WaitReason, j.WaitUntilMillis = waitReasonRate, t.Now+int64(999/j.Rate)+1 // round up to stay within the rate
		}
	}
}

// nextJobItems returns the first unstarted item among those with the fewest failures, and the number of reads in flight before it.
// If it has not failed, the like ones that directly follow it are returned too, as far as they fit into the window.
func nextJobItems(t *txn.Txn, system string, window int) (keys []connectors.Key, inFlight int, err error) {
	var fewest uint64
	seen := 0
	err = table.JobItems.Range(system).Scan(t.Tx, func(k table.Key, item *agentv1.JobItem) error {
		switch key := connectors.Key(k.Text(1)); {
		case len(keys) > 0 && fewest == 0:
			if item.Issued || item.Failures > 0 || inFlight+len(keys) > window {
				return store.ErrStop
			}
			keys = append(keys, key)
			return nil
		case item.Issued:
			inFlight++
			return nil
		case len(keys) == 0 || item.Failures < fewest:
			keys, fewest = []connectors.Key{key}, item.Failures
		}
		if seen++; seen == maxFailingScanned {
			return store.ErrStop
		}
		return nil
	})
	return keys, inFlight, err
}

// startJobRead starts the read of one item, or joins a read that is queued already.
func startJobRead(t *txn.Txn, system string, j *Job, key connectors.Key) error {
	it := waits.KeyItem(key)
	_, queued, err := waits.LoadWork(t, system, it)
	if err != nil {
		return err
	}
	busy, err := intents.WriteInFlight(t, system, key)
	if err != nil {
		return err
	}
	item, _, err := itemRow(system, key).Get(t.Tx)
	if err != nil {
		return err
	}
	item.Issued, item.DryRun = true, j.DryRun
	if queued || busy {
		err = waits.EnqueueNow(t, system, it)
	} else {
		item.JobOnly = true
		t.AddEffect(effect.Read{System: system, Key: key, Priority: connectors.PriorityBackfill})
		err = waits.StartRead(t, system, it, nil)
	}
	if err != nil {
		return err
	}
	return itemRow(system, key).Put(t.Tx, item)
}

// FinishJobRead processes and counts a record that a job is waiting for. It reports whether the
// caller has nothing left to do with the record.
func FinishJobRead(t *txn.Txn, e *event.Observed, read record.ReadInfo) (handled bool, err error) {
	item, ok, err := itemRow(e.System, e.Record.Key).Get(t.Tx)
	if err != nil || !ok || !item.Issued {
		return false, err
	}
	j, _, err := GetJob(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	if err := itemRow(e.System, e.Record.Key).Delete(t.Tx); err != nil {
		return false, err
	}
	var outcome pipeline.IngestOutcome
	excluded, err := isExcludedByJob(t, e, &j)
	switch {
	case err != nil:
		return false, err
	case excluded && item.JobOnly:
		handled = true
	case item.DryRun:
		outcome, err = ingestForJob(t.ForkDryRun(), e, read, j.Kind == model.JobBackfill && !excluded)
		handled = item.JobOnly
	default:
		outcome, err = ingestForJob(t, e, read, j.Kind == model.JobBackfill && j.Open() && !excluded)
		handled = true
	}
	if err != nil {
		return handled, err
	}
	if j.Open() {
		j.Count.AddOutcome(outcome)
		j.Writes.Add(outcome.Writes)
		j.addActiveTime(t.Now)
	}
	return handled, saveJob(t, e.System, &j)
}

// ingestForJob syncs a record for a job. If chosen is set, the record may be shared even if it is
// older than System.BackfillBefore.
func ingestForJob(t *txn.Txn, e *event.Observed, read record.ReadInfo, chosen bool) (pipeline.IngestOutcome, error) {
	if read.Backfill = chosen; chosen {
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

// FailJobRead handles a failed read that a job is waiting for. It reports whether the failure
// concerns only the job, so that the caller need not retry.
func FailJobRead(t *txn.Txn, e *event.ReadFailed) (jobOnly bool, err error) {
	item, ok, err := itemRow(e.System, e.Key).Get(t.Tx)
	if err != nil || !ok || !item.Issued {
		return false, err
	}
	j, _, err := GetJob(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	st, err := waits.LoadSystemState(t.Tx, e.System)
	if err != nil {
		return false, err
	}
	class := e.Fault.Class
	if item.Failures == 0 || class == connectors.ClassThrottled {
		item.FailedMillis = t.Now
	}
	// If a record keeps failing while listings succeed, the fault is specific to that record.
	permanent := e.Oversize || e.Fault.IsInvalidRecord() ||
		item.Failures >= waits.MaxUnlinkedReads && st.ListedMillis > item.FailedMillis+t.Config.MaxRetryDelay().Milliseconds()
	if class == connectors.ClassNotFound || class == connectors.ClassDenied || permanent || !j.Open() {
		if j.Open() {
			j.Count.Failed++
			j.addActiveTime(t.Now)
		}
		err = itemRow(e.System, e.Key).Delete(t.Tx)
		jobOnly = item.JobOnly && (item.DryRun || !j.Open())
	} else {
		backOffJob(t, &j, &e.Fault)
		err = itemRow(e.System, e.Key).Put(t.Tx, &agentv1.JobItem{Failures: item.Failures + 1, FailedMillis: item.FailedMillis})
		jobOnly = item.JobOnly
	}
	if err != nil {
		return jobOnly, err
	}
	return jobOnly, saveJob(t, e.System, &j)
}

// ShareJobRead records that a job's read is now also needed for live work, so its result must be
// synced.
func ShareJobRead(t *txn.Txn, system string, key connectors.Key) error {
	item, ok, err := itemRow(system, key).Get(t.Tx)
	if err != nil || !ok || !item.JobOnly {
		return err
	}
	item.JobOnly = false
	return itemRow(system, key).Put(t.Tx, item)
}

// RequeueJobReads requeues the reads that a job had in flight before a restart. Reads that only the
// job needed leave the work queue, because a dry run must not sync them.
func RequeueJobReads(t *txn.Txn, system string) error {
	j, ok, err := GetJob(t.Tx, system)
	if err != nil || !ok {
		return err
	}
	jobOnly := map[connectors.Key]bool{}
	var issued []connectors.Key
	err = table.JobItems.Range(system).Scan(t.Tx, func(k table.Key, item *agentv1.JobItem) error {
		if key := connectors.Key(k.Text(1)); item.Issued {
			issued, jobOnly[key] = append(issued, key), item.JobOnly
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range issued {
		if jobOnly[key] {
			state, ok, err := waits.LoadWork(t, system, waits.KeyItem(key))
			if err != nil {
				return err
			}
			if ok && state.Issued && !state.Requeue && !state.Stale {
				if err := waits.RemoveWork(t, system, waits.KeyItem(key), state); err != nil {
					return err
				}
			}
		}
		if err := itemRow(system, key).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	j.listing, j.RunMillis = false, t.Now
	return saveJob(t, system, &j)
}
