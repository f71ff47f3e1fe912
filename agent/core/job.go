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
	tableJobQueue = 'B' // system, local key -> queued
)

// jobVersion 2 knows rebinds, 3 one that follows and reads that failed, 4 counts writes.
const jobVersion = 4

// JobKind says where the records of a job come from.
type JobKind uint8

// Kinds of jobs.
const (
	JobBackfill JobKind = 1 // everything that the system lists, from its beginning
	JobResync   JobKind = 2 // everything that is linked
	// JobRebind is what the system lists, and then what is linked and was not compared
	// under the binding in force.
	JobRebind JobKind = 3
)

// JobState says how a job stands.
type JobState uint8

// States of jobs.
const (
	JobRunning  JobState = 1
	JobPaused   JobState = 2
	JobDone     JobState = 3
	JobCanceled JobState = 4
)

// Job looks at many records of one system again, behind whatever people edit
// meanwhile. A system has one at a time; the last one stays to be looked at.
type Job struct {
	Kind   JobKind
	State  JobState
	DryRun bool // nothing is taken in: the counts say what would be
	// SinceMillis and Filter leave records out that are not linked yet: those
	// changed before, and those that the filter does not let in.
	SinceMillis int64
	Filter      string
	Rate        uint64 // records a second; 0 is no limit of its own
	By          string
	// StartedMillis names the job; ActiveMillis is how long it ran before RunMillis,
	// when it last counted a record or went on after a stop; EndedMillis is when it ended.
	StartedMillis, ActiveMillis, RunMillis, EndedMillis int64

	TotalFinal bool // every record is on the list: Total is final
	Total      uint64
	Count      JobCount
	// Writes counts the writes that copy the entered records to each other system.
	Writes WriteCount
	// WaitReason is why nothing goes on until WaitUntilMillis, a class of faults or "job.rate".
	WaitReason      string
	WaitUntilMillis int64
	// RebindPending: the binding changed meanwhile, and a rebind begins when this has ended.
	RebindPending bool

	cursor      []byte // of the listing, or the last key
	listing     bool   // a page of the listing is under way
	listingDone bool   // a rebind has listed everything
}

// Open reports whether the job runs, or is paused.
func (j *Job) Open() bool { return j.State == JobRunning || j.State == JobPaused }

// PerSecond is the measured rate. Waits for a rate or a quota are part of it, since
// they come again; pauses, outages and an agent that did not run are not.
func (j *Job) PerSecond() float64 {
	measured := float64(j.Count.Done()) * 1000 / float64(max(j.ActiveMillis, 1))
	if j.Rate > 0 { // the first record did not wait for it
		return min(measured, float64(j.Rate))
	}
	return measured
}

// ETAMillis is how long the job will still take; ok is false while nobody can know.
func (j *Job) ETAMillis(nowMillis int64) (millis int64, ok bool) {
	done := j.Count.Done()
	if j.State != JobRunning || !j.TotalFinal || done == 0 {
		return 0, false
	}
	return max(j.WaitUntilMillis-nowMillis, 0) + int64(float64(j.Total-min(done, j.Total))*1000/j.PerSecond()), true
}

// addActiveTime counts the time until now as work.
func (j *Job) addActiveTime(nowMillis int64) {
	if j.State == JobRunning {
		j.ActiveMillis += max(nowMillis-j.RunMillis, 0)
	}
	j.RunMillis = nowMillis
}

// JobCount counts the records that a job looked at. Each counts once.
type JobCount struct {
	Entered   uint64 // new in the pact
	Connected uint64 // tied to a record that the pact had
	Changed   uint64 // an edit was said, or the system was written
	Held      uint64 // something waits for a person
	Unchanged uint64
	Left      uint64 // no part of the pact, or left out by since or filter
	Failed    uint64 // not shown by the system, or never without an error
}

// Done is how many records were looked at.
func (c JobCount) Done() uint64 {
	return c.Entered + c.Connected + c.Changed + c.Held + c.Unchanged + c.Left + c.Failed
}

// Add adds the counts of other records.
func (c *JobCount) Add(o JobCount) {
	c.Entered += o.Entered
	c.Connected += o.Connected
	c.Changed += o.Changed
	c.Held += o.Held
	c.Unchanged += o.Unchanged
	c.Left += o.Left
	c.Failed += o.Failed
}

// add counts one record.
func (c *JobCount) add(f ingestOutcome) {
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

// Filter reports whether a local record passes; the text was checked before.
type Filter func(source string, local map[string]value.Value) (bool, *Problem)

// JobOf returns the newest job of a system; ok is false if there was none.
func JobOf(tx store.Tx, system string) (j Job, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableJob, system))
	if err != nil || !ok {
		return Job{}, false, err
	}
	j, err = decodeJob(b)
	return j, err == nil, err
}

func (s *step) saveJob(system string, j *Job) error {
	return s.tx.Set(pack.Key(tableJob, system), encodeJob(j))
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
	if len(b) > 0 && b[0] > 1 { // version 1 had no rebind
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

// jobItem is one record of a job that was not looked at.
type jobItem struct {
	issued bool // a Read is under way, or on the work list
	// jobOnly: the Read is the job's own, and nobody else asked for one.
	jobOnly bool
	dryRun  bool // of the job that asked: what an own Read shows is not taken in
	// failures counts its reads that failed; the first was at failedMillis.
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

func (s *step) loadJobItem(system string, key connectors.Key) (q jobItem, ok bool, err error) {
	b, ok, err := s.tx.Get(jobItemKey(system, key))
	if err != nil || !ok {
		return q, false, err
	}
	q, err = decodeJobItem(b)
	return q, err == nil, err
}

// StartJobCommand is a person's word to begin a job. A rebind that cannot begin now follows
// the job in its way. The answer is an Answer.
type StartJobCommand struct {
	NowMillis   int64
	System      string
	Kind        JobKind
	SinceMillis int64
	Filter      string // valid
	Rate        uint64
	DryRun      bool
	By          string
	Key         connectors.Key // the one record to look at; "" means all
}

// RereadFeed says that a pact's feed is to be read again from its beginning. Nothing
// is captured until it was read to its head. It must come between two
// subscriptions: a slice of the one before would move the place in the feed.
type RereadFeed struct {
	NowMillis int64
	Pact      crdt.Pact
}

// SetJobStateCommand is a person's word to a job: JobPaused, JobRunning (go on), or
// JobCanceled. A job that stands so already is no error. The answer is an Answer.
type SetJobStateCommand struct {
	NowMillis int64
	System    string
	State     JobState
}

// JobListed is the answer to a List.
type JobListed struct {
	NowMillis int64
	System    string
	Job       int64
	Items     []connectors.Item
	Next      connectors.Cursor
	More      bool
	Fault     *Fault // nil: it succeeded
}

// List asks for Source.Scan from a cursor of a job's own, or with Job 0 of the
// sweep's; answered by JobListed.
type List struct {
	System string
	Job    int64
	Cursor connectors.Cursor
}

func (e StartJobCommand) now() int64    { return e.NowMillis }
func (e SetJobStateCommand) now() int64 { return e.NowMillis }
func (e RereadFeed) now() int64         { return e.NowMillis }
func (e JobListed) now() int64          { return e.NowMillis }
func (List) effect()                    {}

// Codes of refusals of a word on jobs.
const (
	refusedSystem     = "job.system"
	refusedJobRunning = "job.running"
	refusedNoJob      = "job.unknown"
	refusedJobEnded   = "job.ended"
)

// JobRunningRefusal refuses a job in a system that has an open one.
func JobRunningRefusal() Refusal {
	return Refusal{Code: refusedJobRunning, Message: "the system has a job that did not end"}
}

func (s *step) handleStartJob(e StartJobCommand) error {
	if s.pactOf(e.System) == nil {
		s.addEffect(CommandResult{Refusal: Refusal{Code: refusedSystem, Message: "this agent has no such system, or its pact is not in force"}})
		return nil
	}
	old, _, err := JobOf(s.tx, e.System)
	if err != nil {
		return err
	}
	inFlight, waiting, err := s.countJobItems(e.System)
	switch {
	case err != nil:
		return err
	case e.Kind == JobRebind && (old.Open() || waiting):
		s.addEffect(CommandResult{})
		old.RebindPending = true
		return s.saveJob(e.System, &old)
	case old.Open():
		s.addEffect(CommandResult{Refusal: JobRunningRefusal()})
		return nil
	case waiting:
		s.addEffect(CommandResult{Refusal: Refusal{Code: refusedJobRunning, Message: "what the last job left is being cleared", Temporary: true}})
		return nil
	}
	s.addEffect(CommandResult{})
	j := &Job{
		Kind: e.Kind, State: JobRunning, DryRun: e.DryRun, SinceMillis: e.SinceMillis, Filter: e.Filter, Rate: e.Rate, By: e.By,
		StartedMillis: s.now, RunMillis: s.now, Total: inFlight, RebindPending: old.RebindPending && e.Kind != JobRebind,
	}
	if e.Key != "" {
		j.TotalFinal = true
		if err := s.addJobItem(e.System, j, e.Key); err != nil {
			return err
		}
	}
	return s.saveJob(e.System, j)
}

func (s *step) handleRereadFeed(e RereadFeed) error {
	f, err := inbox.GetFeed(s.tx, e.Pact)
	if err != nil || f.Epoch == 0 || f.Reseed.Active {
		return err // it begins at the beginning anyway
	}
	f.Offset, f.CaughtUp = 0, false
	return inbox.PutFeed(s.tx, e.Pact, f)
}

// countJobItems counts the reads of an older job that are under way, and reports
// whether any of its records was not asked for yet.
func (s *step) countJobItems(system string) (inFlight uint64, waiting bool, err error) {
	err = s.tx.Scan(pack.Key(tableJobQueue, system), nil, func(_, b []byte) error {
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

func (s *step) handleSetJobState(e SetJobStateCommand) error {
	j, ok, err := JobOf(s.tx, e.System)
	if err != nil {
		return err
	}
	switch {
	case !ok:
		s.addEffect(CommandResult{Refusal: Refusal{Code: refusedNoJob, Message: "the system never had a job"}})
		return nil
	case j.State == e.State:
		s.addEffect(CommandResult{AlreadyDone: true})
		return nil
	case !j.Open():
		s.addEffect(CommandResult{Refusal: Refusal{Code: refusedJobEnded, Message: "the job has ended"}})
		return nil
	}
	s.addEffect(CommandResult{})
	j.State, j.RunMillis, j.WaitReason, j.WaitUntilMillis = e.State, s.now, "", 0
	if e.State == JobCanceled {
		j.EndedMillis = s.now
	}
	return s.saveJob(e.System, &j)
}
