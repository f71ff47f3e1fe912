package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	tableJob      = 'b' // system -> Job
	tableJobQueue = 'B' // system, local key -> jobItem
)

// Version 2 added rebinds, 3 pending rebinds and failed reads, and 4 the count of writes.
const jobVersion = 4

// JobKind selects the records that a job reads.
type JobKind uint8

// Kinds of jobs.
const (
	JobBackfill JobKind = 1 // every record that the system lists
	JobResync   JobKind = 2 // every linked record
	// JobRebind reads every listed record, and then the linked records that were not yet compared
	// under the current binding.
	JobRebind JobKind = 3
)

// JobState is the state of a job.
type JobState uint8

// States of jobs.
const (
	JobRunning  JobState = 1
	JobPaused   JobState = 2
	JobDone     JobState = 3
	JobCanceled JobState = 4
)

// Job rereads many records of one system, at a lower priority than live edits. A system has one job
// at a time. The last one is kept for status queries.
type Job struct {
	Kind   JobKind
	State  JobState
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
	Count      JobCount
	// Writes counts the writes that copy the newly shared records to each other system.
	Writes WriteCount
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
func (j *Job) Open() bool { return j.State == JobRunning || j.State == JobPaused }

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
	if j.State != JobRunning || !j.TotalFinal || done == 0 {
		return 0, false
	}
	return max(j.WaitUntilMillis-nowMillis, 0) + int64(float64(j.Total-min(done, j.Total))*1000/j.PerSecond()), true
}

// addActiveTime adds the time since RunMillis to a running job.
func (j *Job) addActiveTime(nowMillis int64) {
	if j.State == JobRunning {
		j.ActiveMillis += max(nowMillis-j.RunMillis, 0)
	}
	j.RunMillis = nowMillis
}

// JobCount counts the records that a job has read. Each is in exactly one category.
type JobCount struct {
	Entered   uint64 // newly shared
	Connected uint64 // linked to a record that the pact had
	Changed   uint64 // an edit was emitted, or the record was written
	Held      uint64 // has a hold
	Unchanged uint64
	Left      uint64 // out of scope, or excluded by SinceMillis or Filter
	Failed    uint64 // not found, or failed permanently
}

// Done returns the total of all categories.
func (c JobCount) Done() uint64 {
	return c.Entered + c.Connected + c.Changed + c.Held + c.Unchanged + c.Left + c.Failed
}

// Add adds the counts in o.
func (c *JobCount) Add(o JobCount) {
	c.Entered += o.Entered
	c.Connected += o.Connected
	c.Changed += o.Changed
	c.Held += o.Held
	c.Unchanged += o.Unchanged
	c.Left += o.Left
	c.Failed += o.Failed
}

// AddOutcome counts one record.
func (c *JobCount) AddOutcome(f ingestOutcome) {
	switch {
	case f.shared:
		c.Entered++
	case f.linked && !f.linkedBefore:
		c.Connected++
	case f.changed:
		c.Changed++
	case f.held:
		c.Held++
	case f.linked:
		c.Unchanged++
	default:
		c.Left++
	}
}

// Filter reports whether a local record passes the expression source, which must be valid.
type Filter func(source string, local map[string]value.Value) (bool, *Problem)

// JobOf returns the newest job of a system. ok is false if it never had one.
func JobOf(tx store.Tx, system string) (j Job, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableJob, system))
	if err != nil || !ok {
		return Job{}, false, err
	}
	j, err = decodeJob(b)
	return j, err == nil, err
}

func (t *step) saveJob(system string, j *Job) error {
	return t.tx.Set(pack.Key(tableJob, system), encodeJob(j))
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
		Kind: JobKind(r.Uint() & 0xff), State: JobState(r.Uint() & 0xff), DryRun: r.Bool(), SinceMillis: r.Int(),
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
		j.Writes = WriteCount{Records: r.Uint(), Comments: r.Uint(), Worklogs: r.Uint(), Attachments: r.Uint()}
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

func (t *step) loadJobItem(system string, key connectors.Key) (q jobItem, ok bool, err error) {
	b, ok, err := t.tx.Get(jobItemKey(system, key))
	if err != nil || !ok {
		return q, false, err
	}
	q, err = decodeJobItem(b)
	return q, err == nil, err
}

// StartJobCommand starts a job. A rebind that cannot start now runs after the current job. It
// produces a CommandResult.
type StartJobCommand struct {
	NowMillis   int64
	System      string
	Kind        JobKind
	SinceMillis int64
	Filter      string // must be valid
	Rate        uint64
	DryRun      bool
	By          string
	Key         connectors.Key // the only record to read; "" means all
}

// RereadFeed resets a pact's feed cursor to the start. Nothing is captured until the feed is caught
// up again. It must be sent between two subscriptions, because a batch from the old one would move
// the cursor.
type RereadFeed struct {
	NowMillis int64
	Pact      crdt.Pact
}

// SetJobStateCommand pauses, resumes (JobRunning) or cancels a job. It is not an error if the job
// is in that state already. It produces a CommandResult.
type SetJobStateCommand struct {
	NowMillis int64
	System    string
	State     JobState
}

// JobListed is the result of a List.
type JobListed struct {
	NowMillis int64
	System    string
	Job       int64
	Items     []connectors.Item
	Next      connectors.Cursor
	More      bool
	Fault     *Fault // nil on success
}

// List requests Source.Scan for a job, or for the sweep if Job is 0. The driver answers with
// JobListed.
type List struct {
	System string
	Job    int64
	Cursor connectors.Cursor
}

func (e StartJobCommand) Now() int64    { return e.NowMillis }
func (e SetJobStateCommand) Now() int64 { return e.NowMillis }
func (e RereadFeed) Now() int64         { return e.NowMillis }
func (e JobListed) Now() int64          { return e.NowMillis }
func (List) effect()                    {}

// Codes of refusals of job commands.
const (
	refusedSystem     = "job.system"
	refusedJobRunning = "job.running"
	refusedNoJob      = "job.unknown"
	refusedJobEnded   = "job.ended"
)

// JobRunningRefusal returns the refusal for starting a job in a system that has an open one.
func JobRunningRefusal() Refusal {
	return Refusal{Code: refusedJobRunning, Message: "the system has a job that did not end"}
}

func (t *step) handleStartJob(e StartJobCommand) error {
	if t.pactOf(e.System) == nil {
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedSystem, Message: "this agent has no such system, or its pact is not in force"}})
		return nil
	}
	old, _, err := JobOf(t.tx, e.System)
	if err != nil {
		return err
	}
	inFlight, waiting, err := t.countJobItems(e.System)
	switch {
	case err != nil:
		return err
	case e.Kind == JobRebind && (old.Open() || waiting):
		t.addEffect(CommandResult{})
		old.RebindPending = true
		return t.saveJob(e.System, &old)
	case old.Open():
		t.addEffect(CommandResult{Refusal: JobRunningRefusal()})
		return nil
	case waiting:
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedJobRunning, Message: "what the last job left is being cleared", Temporary: true}})
		return nil
	}
	t.addEffect(CommandResult{})
	j := &Job{
		Kind: e.Kind, State: JobRunning, DryRun: e.DryRun, SinceMillis: e.SinceMillis, Filter: e.Filter, Rate: e.Rate, By: e.By,
		StartedMillis: t.now, RunMillis: t.now, Total: inFlight, RebindPending: old.RebindPending && e.Kind != JobRebind,
	}
	if e.Key != "" {
		j.TotalFinal = true
		if err := t.addJobItem(e.System, j, e.Key); err != nil {
			return err
		}
	}
	return t.saveJob(e.System, j)
}

func (t *step) handleRereadFeed(e RereadFeed) error {
	f, err := inbox.GetFeed(t.tx, e.Pact)
	if err != nil || f.Epoch == 0 || f.Reseed.Active {
		return err // the cursor is at the start already
	}
	f.Offset, f.CaughtUp = 0, false
	return inbox.PutFeed(t.tx, e.Pact, f)
}

// countJobItems counts a job's reads in flight. It stops at the first item whose read has not
// started, and then reports waiting.
func (t *step) countJobItems(system string) (inFlight uint64, waiting bool, err error) {
	err = t.tx.Scan(pack.Key(tableJobQueue, system), nil, func(_, b []byte) error {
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

func (t *step) handleSetJobState(e SetJobStateCommand) error {
	j, ok, err := JobOf(t.tx, e.System)
	if err != nil {
		return err
	}
	switch {
	case !ok:
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedNoJob, Message: "the system never had a job"}})
		return nil
	case j.State == e.State:
		t.addEffect(CommandResult{AlreadyDone: true})
		return nil
	case !j.Open():
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedJobEnded, Message: "the job has ended"}})
		return nil
	}
	t.addEffect(CommandResult{})
	j.State, j.RunMillis, j.WaitReason, j.WaitUntilMillis = e.State, t.now, "", 0
	if e.State == JobCanceled {
		j.EndedMillis = t.now
	}
	return t.saveJob(e.System, &j)
}
