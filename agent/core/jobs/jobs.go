package jobs

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const (
	tableJob      = 'b' // system -> Job
	tableJobQueue = 'B' // system, local key -> jobItem
)

// Version 2 added rebinds, 3 pending rebinds and failed reads, and 4 the count of writes.
const jobVersion = 4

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
	Writes model.WriteCount
	// WaitReason is why the job waits until WaitUntilMillis: "system." and an error class, or
	// "job.rate".
	WaitReason      string
	WaitUntilMillis int64
	// RebindPending means that the binding changed, and a rebind starts after this job.
	RebindPending bool

	cursor      []byte // the listing's cursor, or the last linked key
	listing     bool   // a List is in flight
	listingDone bool   // a rebind has finished its listing
}

// Open reports whether the job is running or paused.
func (j *Job) Open() bool { return j.State == model.JobRunning || j.State == model.JobPaused }

// PerSecond returns the measured rate. It includes waits for rate limits and quotas, which recur,
// but not pauses, outages or the agent's downtime.
func (j *Job) PerSecond() float64 {
	measured := float64(j.Count.Done()) * 1000 / float64(max(j.ActiveMillis, 1))
	if j.Rate > 0 { // the first record is read without a wait
		return min(measured, float64(j.Rate))
	}
	return measured
}

// ETAMillis estimates the remaining time. ok is false if there is no estimate yet.
func (j *Job) ETAMillis(nowMillis int64) (millis int64, ok bool) {
	done := j.Count.Done()
	if j.State != model.JobRunning || !j.TotalFinal || done == 0 {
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

// Get returns the newest job of a system. ok is false if it never had one.
func Get(tx store.Tx, system string) (j Job, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableJob, system))
	if err != nil || !ok {
		return Job{}, false, err
	}
	j, err = decodeJob(b)
	return j, err == nil, err
}

func saveJob(t *txn.Txn, system string, j *Job) error {
	return t.Tx.Set(pack.Key(tableJob, system), encodeJob(j))
}

func encodeJob(j *Job) []byte {
	w := pack.NewWriter(jobVersion)
	w.Uint(uint64(j.Kind))
	w.Uint(uint64(j.State))
	w.Bool(j.DryRun)
	w.Int(j.SinceMillis)
	w.String(j.Filter)
	w.Uint(j.Rate)
	w.String(j.By)
	for _, n := range []int64{j.StartedMillis, j.ActiveMillis, j.RunMillis, j.EndedMillis} {
		w.Int(n)
	}
	w.Bool(j.TotalFinal)
	c := &j.Count
	for _, n := range []uint64{j.Total, c.Entered, c.Connected, c.Changed, c.Held, c.Unchanged, c.Left, c.Failed} {
		w.Uint(n)
	}
	w.String(j.WaitReason)
	w.Int(j.WaitUntilMillis)
	w.String(string(j.cursor))
	w.Bool(j.listing)
	w.Bool(j.listingDone)
	w.Bool(j.RebindPending)
	for _, n := range []uint64{j.Writes.Records, j.Writes.Comments, j.Writes.Worklogs, j.Writes.Attachments} {
		w.Uint(n)
	}
	return w.Bytes()
}

func decodeJob(b []byte) (Job, error) {
	r := pack.NewReader(b, jobVersion)
	j := Job{
		Kind: model.JobKind(r.Uint() & 0xff), State: model.JobState(r.Uint() & 0xff), DryRun: r.Bool(), SinceMillis: r.Int(),
		Filter: r.String(), Rate: r.Uint(), By: r.String(),
		StartedMillis: r.Int(), ActiveMillis: r.Int(), RunMillis: r.Int(), EndedMillis: r.Int(), TotalFinal: r.Bool(),
	}
	c := &j.Count
	for _, n := range []*uint64{&j.Total, &c.Entered, &c.Connected, &c.Changed, &c.Held, &c.Unchanged, &c.Left, &c.Failed} {
		*n = r.Uint()
	}
	j.WaitReason, j.WaitUntilMillis = r.String(), r.Int()
	j.cursor, j.listing = []byte(r.String()), r.Bool()
	if len(b) > 0 && b[0] > 1 { // added in version 2
		j.listingDone = r.Bool()
	}
	if len(b) > 0 && b[0] > 2 {
		j.RebindPending = r.Bool()
	}
	if len(b) > 0 && b[0] > 3 {
		j.Writes = model.WriteCount{Records: r.Uint(), Comments: r.Uint(), Worklogs: r.Uint(), Attachments: r.Uint()}
	}
	return j, r.Close("job")
}

// jobItem is a record that a job has yet to read.
type jobItem struct {
	issued bool // a Read is in flight or in the work queue
	// jobOnly means that the job is the only reason for the Read.
	jobOnly bool
	dryRun  bool // the job is a dry run, so a jobOnly Read changes nothing
	// failures counts the failed reads. The first was at failedMillis.
	failures     uint64
	failedMillis int64
}

func encodeJobItem(q jobItem) []byte {
	w := pack.NewWriter(jobVersion)
	w.Bool(q.issued)
	w.Bool(q.jobOnly)
	w.Bool(q.dryRun)
	w.Uint(q.failures)
	w.Int(q.failedMillis)
	return w.Bytes()
}

func decodeJobItem(b []byte) (jobItem, error) {
	r := pack.NewReader(b, jobVersion)
	q := jobItem{issued: r.Bool(), jobOnly: r.Bool(), dryRun: r.Bool()}
	if len(b) > 0 && b[0] > 2 {
		q.failures, q.failedMillis = r.Uint(), r.Int()
	}
	return q, r.Close("queued record")
}

func jobItemKey(system string, key connectors.Key) []byte {
	return pack.Key(tableJobQueue, system, string(key))
}

func loadJobItem(t *txn.Txn, system string, key connectors.Key) (q jobItem, ok bool, err error) {
	b, ok, err := t.Tx.Get(jobItemKey(system, key))
	if err != nil || !ok {
		return q, false, err
	}
	q, err = decodeJobItem(b)
	return q, err == nil, err
}

// RunningRefusal returns the refusal for starting a job in a system that has an open one.
func RunningRefusal() effect.Refusal {
	return effect.Refusal{Code: effect.RefusedJobRunning, Message: "the system has a job that did not end"}
}

func HandleStart(t *txn.Txn, e event.StartJobCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedSystem, Message: "this agent has no such system, or its pact is not in force"}})
		return nil
	}
	old, _, err := Get(t.Tx, e.System)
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
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedJobRunning, Message: "what the last job left is being cleared", Temporary: true}})
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	j := &Job{
		Kind: e.Kind, State: model.JobRunning, DryRun: e.DryRun, SinceMillis: e.SinceMillis, Filter: e.Filter, Rate: e.Rate, By: e.By,
		StartedMillis: t.Now, RunMillis: t.Now, Total: inFlight, RebindPending: old.RebindPending && e.Kind != model.JobRebind,
	}
	if e.Key != "" {
		j.TotalFinal = true
		if err := addJobItem(t, e.System, j, e.Key); err != nil {
			return err
		}
	}
	return saveJob(t, e.System, j)
}

func HandleRereadFeed(t *txn.Txn, e event.RereadFeed) error {
	f, err := inbox.GetFeed(t.Tx, e.Pact)
	if err != nil || f.Epoch == 0 || f.Reseed.Active {
		return err // the cursor is at the start already
	}
	f.Offset, f.CaughtUp = 0, false
	return inbox.PutFeed(t.Tx, e.Pact, f)
}

// countJobItems counts a job's reads in flight. It stops at the first item whose read has not
// started, and then reports waiting.
func countJobItems(t *txn.Txn, system string) (inFlight uint64, waiting bool, err error) {
	err = t.Tx.Scan(pack.Key(tableJobQueue, system), nil, func(_, b []byte) error {
		q, err := decodeJobItem(b)
		if err == nil && !q.issued {
			waiting = true
			return store.ErrStop
		}
		inFlight++
		return err
	})
	return inFlight, waiting, err
}

func HandleSetState(t *txn.Txn, e event.SetJobStateCommand) error {
	j, ok, err := Get(t.Tx, e.System)
	if err != nil {
		return err
	}
	switch {
	case !ok:
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedNoJob, Message: "the system never had a job"}})
		return nil
	case j.State == e.State:
		t.AddEffect(effect.CommandResult{AlreadyDone: true})
		return nil
	case !j.Open():
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedJobEnded, Message: "the job has ended"}})
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	j.State, j.RunMillis, j.WaitReason, j.WaitUntilMillis = e.State, t.Now, "", 0
	if e.State == model.JobCanceled {
		j.EndedMillis = t.Now
	}
	return saveJob(t, e.System, &j)
}
