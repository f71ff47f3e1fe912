package scan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Job rereads many records of one system, at a lower priority than live edits. A system has one job
// at a time. The last one is kept for status queries.
type Job struct {
	Kind   model.JobKind
	State  model.JobState
	DryRun bool // change nothing; only count
	// SinceMillis and Filter exclude unlinked records that were last changed earlier or do not pass
	// the filter.
	SinceMillis int64
	Filter      string
	Rate        uint64 // records per second; 0 means no limit
	By          string
	// StartedMillis also identifies the job. RunMillis is when it last counted a record or resumed,
	// and ActiveMillis is its running time until then.
	StartedMillis, ActiveMillis, RunMillis, EndedMillis int64

	TotalFinal bool // all records are queued, so Total is final
	Total      uint64
	Count      pipeline.Counts
	// Writes counts the writes that copy the newly shared records to each other system.
	Writes intents.WriteCount
	// WaitReason is why the job waits until WaitUntilMillis: "system." and an error class, or
	// "job.rate".
	WaitReason      string
	WaitUntilMillis int64
	// RebindPending means that the binding changed, and a rebind starts after this job.
	RebindPending bool

	cursor      []byte // the listing's cursor, or the last linked key
	listing     bool   // a List is in flight
	listingDone bool   // a rebind has finished its listing
	linksDone   bool   // a rebind has queued the linked records, and cursor is the last shared record
	unread      uint64 // the part of Count.Skipped that took no read, and so no time
}

// Open reports whether the job is running or paused.
func (j *Job) Open() bool { return j.State == model.JobRunning || j.State == model.JobPaused }

// PerSecond returns the measured rate. It includes waits for rate limits and quotas, which recur,
// but not pauses, outages or the agent's downtime.
func (j *Job) PerSecond() float64 {
	measured := float64(j.Count.Done()-j.unread) * 1000 / float64(max(j.ActiveMillis, 1))
	if j.Rate > 0 { // the first record is read without a wait
		return min(measured, float64(j.Rate))
	}
	return measured
}

// ETAMillis estimates the remaining time. ok is false if there is no estimate yet.
func (j *Job) ETAMillis(nowMillis int64) (millis int64, ok bool) {
	done := j.Count.Done()
	if j.State != model.JobRunning || !j.TotalFinal || done == j.unread {
		return 0, false
	}
	return max(j.WaitUntilMillis-nowMillis, 0) + int64(float64(j.Total-min(done, j.Total))*1000/j.PerSecond()), true
}

// addActiveTime adds the time since RunMillis to a running job.
func (j *Job) addActiveTime(nowMillis int64) {
	if j.State == model.JobRunning {
		j.ActiveMillis += max(nowMillis-j.RunMillis, 0)
	}
	j.RunMillis = nowMillis
}

// GetJob returns the newest job of a system. ok is false if it never had one.
func GetJob(tx store.Tx, system string) (j Job, ok bool, err error) {
	return jobTable.At(system).Get(tx)
}

// RunningRefusal returns the refusal for starting a job in a system that has an open one.
func RunningRefusal() effect.Refusal {
	return effect.Refusal{Code: effect.RefusedJobRunning, Message: "the system already has a running or paused job; wait for it or cancel it"}
}

// HandleStartJob starts a job, unless the system has an open one.
func HandleStartJob(t *txn.Txn, e event.StartJobCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.RefuseUnknownSystem())
		return nil
	}
	old, _, err := GetJob(t.Tx, e.System)
	if err != nil {
		return err
	}
	inFlight, waiting, err := countJobItems(t, e.System)
	switch {
	case err != nil:
		return err
	case e.Kind == model.JobRebind && (old.Open() || waiting):
		t.AddEffect(effect.CommandResult{})
		old.RebindPending = true
		return saveJob(t, e.System, &old)
	case old.Open():
		t.AddEffect(effect.CommandResult{Refusal: RunningRefusal()})
		return nil
	case waiting:
		t.AddEffect(effect.RefuseForNow(effect.RefusedJobRunning, "the queue of the previous job is still being cleared; try again shortly"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	j := &Job{
		Kind: e.Kind, State: model.JobRunning, DryRun: e.DryRun, SinceMillis: e.SinceMillis, Filter: e.Filter, Rate: e.Rate, By: e.By,
		StartedMillis: t.Now, RunMillis: t.Now, Total: inFlight, RebindPending: old.RebindPending && e.Kind != model.JobRebind,
	}
	if e.Kind == model.JobResync {
		if err := retryRefused(t, e.System, e.Key); err != nil {
			return err
		}
	}
	if e.Key != "" {
		j.TotalFinal = true
		if err := addJobItem(t, e.System, j, e.Key); err != nil {
			return err
		}
	}
	return saveJob(t, e.System, j)
}

// retryRefused retries the refused writes of one local record, or of all records if key is "".
func retryRefused(t *txn.Txn, system string, key connectors.Key) error {
	if key == "" {
		return waits.ReleaseAll(t, system)
	}
	id, linked, err := t.RecordByKey(system, key)
	if err != nil || !linked {
		return err
	}
	return waits.ReleaseRecord(t, system, id)
}

// countJobItems counts a job's reads in flight. It stops at the first item whose read has not
// started, and then reports waiting.
func countJobItems(t *txn.Txn, system string) (inFlight uint64, waiting bool, err error) {
	err = table.JobItems.Range(system).Scan(t.Tx, func(_ table.Key, item *agentv1.JobItem) error {
		if waiting = !item.Issued; waiting {
			return store.ErrStop
		}
		inFlight++
		return nil
	})
	return inFlight, waiting, err
}

// HandleSetJobState pauses, resumes or cancels a system's job.
func HandleSetJobState(t *txn.Txn, e event.SetJobStateCommand) error {
	j, ok, err := GetJob(t.Tx, e.System)
	if err != nil {
		return err
	}
	switch {
	case !ok:
		t.AddEffect(effect.Refuse(effect.RefusedNoJob, "the system has no job"))
		return nil
	case j.State == e.State:
		t.AddEffect(effect.CommandResult{AlreadyDone: true})
		return nil
	case !j.Open():
		t.AddEffect(effect.Refuse(effect.RefusedJobEnded, "the job has ended"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	j.State, j.RunMillis, j.WaitReason, j.WaitUntilMillis = e.State, t.Now, "", 0
	if e.State == model.JobCanceled {
		j.EndedMillis = t.Now
	}
	return saveJob(t, e.System, &j)
}

var jobTable = table.Convert(table.Jobs, encodeJob, decodeJob)

func saveJob(t *txn.Txn, system string, j *Job) error { return jobTable.At(system).Put(t.Tx, *j) }

// itemRow returns the row of a record that a job has yet to read.
func itemRow(system string, key connectors.Key) table.Row[*agentv1.JobItem] {
	return table.JobItems.At(system, string(key))
}

func encodeJob(j Job) *agentv1.Job {
	c, w := j.Count, j.Writes
	return &agentv1.Job{
		Kind: uint32(j.Kind), State: uint32(j.State), DryRun: j.DryRun, SinceMillis: j.SinceMillis, Filter: j.Filter, Rate: j.Rate, By: j.By,
		StartedMillis: j.StartedMillis, ActiveMillis: j.ActiveMillis, RunMillis: j.RunMillis, EndedMillis: j.EndedMillis,
		TotalFinal: j.TotalFinal, Total: j.Total, WaitReason: j.WaitReason, WaitUntilMillis: j.WaitUntilMillis,
		RebindPending: j.RebindPending, Cursor: j.cursor, Listing: j.listing, ListingDone: j.listingDone, LinksDone: j.linksDone, Unread: j.unread,
		Counts: &agentv1.JobCounts{
			Shared: c.Shared, Linked: c.Linked, Changed: c.Changed, Held: c.Held, Unchanged: c.Unchanged, Skipped: c.Skipped, Failed: c.Failed,
		},
		Writes: &agentv1.WriteCounts{Records: w.Records, Comments: w.Comments, Worklogs: w.Worklogs, Attachments: w.Attachments},
	}
}

func decodeJob(_ *table.Decoder, m *agentv1.Job) Job {
	c, w := m.Counts, m.Writes
	return Job{
		Kind: model.JobKind(m.Kind), State: model.JobState(m.State), DryRun: m.DryRun, SinceMillis: m.SinceMillis, Filter: m.Filter, Rate: m.Rate, By: m.By,
		StartedMillis: m.StartedMillis, ActiveMillis: m.ActiveMillis, RunMillis: m.RunMillis, EndedMillis: m.EndedMillis,
		TotalFinal: m.TotalFinal, Total: m.Total, WaitReason: m.WaitReason, WaitUntilMillis: m.WaitUntilMillis,
		RebindPending: m.RebindPending, cursor: m.Cursor, listing: m.Listing, listingDone: m.ListingDone, linksDone: m.LinksDone, unread: m.Unread,
		Count: pipeline.Counts{
			Shared: c.GetShared(), Linked: c.GetLinked(), Changed: c.GetChanged(), Held: c.GetHeld(),
			Unchanged: c.GetUnchanged(), Skipped: c.GetSkipped(), Failed: c.GetFailed(),
		},
		Writes: intents.WriteCount{Records: w.GetRecords(), Comments: w.GetComments(), Worklogs: w.GetWorklogs(), Attachments: w.GetAttachments()},
	}
}
