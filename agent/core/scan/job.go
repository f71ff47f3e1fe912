package scan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A job is a scan that syncs many records at once. A backfill shares a system's existing records. A resync reads the linked
// records again, or only one record. A rebind visits all records after the binding has changed. A job starts in startJob, and the
// scheduler continues it with AdvanceJob.
//
// A job passes some of these phases: Clearing removes the rows of the previous job, Listing visits the records that the system
// lists, Unlisted the linked records that no listing has covered, and Uncreated the pact's records without a link. Reading waits
// for the remaining reads.

// job is the preset of backfills, resyncs and rebinds. It syncs records at a lower priority than live edits.
type job struct{ *run }

// jobPhases lists the phases of each kind of job, in their order.
var jobPhases = map[model.ScanKind][]Phase{
	model.Backfill: {Clearing, Listing, Reading},
	model.Resync:   {Clearing, Unlisted, Reading},
	model.Rebind:   {Clearing, Listing, Unlisted, Uncreated, Reading},
}

// rebindDelayMillis is how long a finished job stays visible before a pending rebind replaces it.
const rebindDelayMillis = 5000

// RunningRefusal returns the refusal for starting a job in a system that already has a running or paused job.
func RunningRefusal() effect.Refusal {
	return effect.Refusal{Code: effect.RefusedJobRunning, Message: "the system already has a running or paused job; wait for it or cancel it"}
}

// startJob starts a job. If the system already has an open job, a rebind is left pending until that job ends, and any other job
// is refused.
func startJob(t *txn.Txn, system string, settings *agentv1.Scan) error {
	r, err := load(t, system, model.JobSlot)
	switch {
	case err != nil:
		return err
	case r.Open() && settings.Kind != model.Rebind:
		t.AddEffect(effect.CommandResult{Refusal: RunningRefusal()})
		return nil
	case r.Open():
		r.RebindPending = true
	default:
		// A pending rebind carries over to the new job, unless the new job is that rebind.
		settings.RebindPending = r.RebindPending && settings.Kind != model.Rebind
		r.begin(settings)
	}
	t.AddEffect(effect.CommandResult{})
	if settings.Kind == model.Resync {
		if err := retryRefused(t, system, connectors.Key(settings.Key)); err != nil {
			return err
		}
	}
	return r.save()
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

// AdvanceJob continues the job of a system, and starts a pending rebind after the job has ended. The scheduler calls it after all
// due live work has started.
func AdvanceJob(t *txn.Txn, system string) error {
	r, err := load(t, system, model.JobSlot)
	if err != nil {
		return err
	}
	if r.State == model.ScanRunning {
		if r.isBackfill() {
			// The other sites learn of a backfill first. The job waits until the hub has ordered that announcement.
			if ready, err := links.AnnounceBackfill(t, system); err != nil || !ready {
				return err
			}
		}
		if err := r.advance(); err != nil {
			return err
		}
	}
	if !r.RebindPending || r.Open() {
		return nil
	}
	if due := r.FinishedMillis + rebindDelayMillis; waits.IsNotYetDue(t, due) {
		r.wakeAt(due)
		return nil
	}
	r.begin(&agentv1.Scan{Kind: model.Rebind})
	return r.advance()
}

func (s Scan) isBackfill() bool { return s.Open() && s.Kind == model.Backfill && !s.DryRun }

// IsBackfilling reports whether a system has a running or paused backfill that is not a dry run.
func IsBackfilling(t *txn.Txn, system string) (bool, error) {
	s, _, err := Get(t.Tx, system, model.JobSlot)
	return s.isBackfill(), err
}

// leavePhase enters the next of the job's phases, or ends the job. A job for a single record (Key) goes straight to Reading.
func (j job) leavePhase() error {
	phases := jobPhases[j.Kind]
	p := j.CurrentPhase()
	switch {
	case p == Reading:
		j.end(model.ScanDone)
	case j.Key != "":
		j.enter(Reading)
		return j.want(connectors.Key(j.Key))
	default:
		j.enter(phases[slices.Index(phases, p)+1])
	}
	if p == Listing {
		return j.advanceBackfillTime()
	}
	return nil
}

// visitPage does the next part of the current phase.
func (j job) visitPage() error {
	switch j.CurrentPhase() {
	case Listing:
		j.requestPage(false, false)
		return j.advanceBackfillTime()
	case Unlisted:
		return j.visitUnlisted(j.visitLinked)
	case Uncreated:
		if sys := j.t.Config.Systems[j.system]; sys.Creates() {
			return j.visitShared(j.offer)
		}
		j.LastPage = true
		return nil
	}
	// This is the phase Reading. It lasts while the work queue still retries reads that have failed.
	failing, err := j.firstItems(stageQueued, 1)
	j.LastPage = len(failing) == 0
	return err
}

// visitListed selects a listed record for a read, or counts the record as skipped if the listing shows that it needs no read.
func (j job) visitListed(item connectors.Item, _ time.Duration) error {
	notBefore := time.UnixMilli(j.SinceMillis)
	if j.Kind == model.Rebind {
		notBefore = j.t.Config.Systems[j.system].BackfillBefore
	}
	skip, err := pipeline.NeedsNoRead(j.t, j.system, item, notBefore)
	if err != nil {
		return err
	}
	if !skip {
		return j.want(item.Key)
	}
	// Unread counts the records that were skipped without a read, which PerSecond leaves out of the rate.
	j.Total, j.Unread = j.Total+1, j.Unread+1
	j.addCounts(pipeline.Counts{Skipped: 1})
	return nil
}

func (j job) handleListingFailure(f *model.Fault) error {
	j.backOff(f)
	return nil
}

// visitLinked selects a linked record for a read. A rebind skips a record that has already been synced under the active binding.
func (j job) visitLinked(sh *shadow.Record) error {
	if j.Kind == model.Rebind && sh.Binding == j.t.BindingOf(j.system).Revision() {
		return nil
	}
	return j.want(sh.Key)
}

// offer enqueues a shared record that the system lacks, because the system's new binding may accept the record.
func (j job) offer(id crdt.RecordID) error {
	if linked, err := localfeed.HasShadow(j.t.Tx, j.system, id); err != nil || linked {
		return err
	}
	life, err := j.t.LifeID(j.t.PactOf(j.system), id)
	if err != nil || life.IsZero() {
		return err
	}
	j.t.SpendRow()
	return waits.EnqueueRecord(j.t, j.system, id)
}

// advanceBackfillTime advances the time before which a newly shared record counts as part of a backfill. The new time is the
// start of the job, or the last poll if that was earlier. A record that has changed since the last poll thus does not count as
// backfilled.
func (j job) advanceBackfillTime() error {
	if j.DryRun {
		return nil
	}
	st, err := waits.LoadSystemState(j.t.Tx, j.system)
	if err != nil {
		return err
	}
	times, err := intents.LoadBackfillTimes(j.t, j.system)
	if err != nil {
		return err
	}
	times.BeforeMillis = max(times.BeforeMillis, min(j.StartedMillis, st.ListedMillis))
	return intents.PutBackfillTimes(j.t, j.system, times)
}

// compareRead handles a read of a job that is a dry run. It syncs the record on a transaction that is discarded.
func (j job) compareRead(rec *connectors.Record, clockAhead time.Duration) error {
	return j.ingest(j.t.ForkDryRun(), rec, plan.ReadInfo{ClockAhead: clockAhead}, true)
}

func (j job) compareFailed(*event.ReadFailed) error {
	j.count(pipeline.Counts{Failed: 1})
	return nil
}

// ingest syncs a record in t, and counts the outcome. A backfill shares the record even if the record is older than
// System.BackfillBefore. jobOnly is true if only the job has asked for the read. A record that the job excludes is then skipped.
func (j job) ingest(t *txn.Txn, rec *connectors.Record, read plan.ReadInfo, jobOnly bool) error {
	excluded, err := j.excludes(rec)
	if err != nil {
		return err
	}
	if excluded && jobOnly {
		j.count(pipeline.Counts{Skipped: 1})
		return nil
	}
	if read.Backfill = j.Kind == model.Backfill && !excluded; read.Backfill {
		if err := pipeline.SelectForBackfill(t, j.system, rec); err != nil {
			return err
		}
	}
	outcome, err := pipeline.IngestAndReport(t, j.system, rec, read)
	if err != nil {
		return err
	}
	var counts pipeline.Counts
	counts.AddOutcome(outcome)
	j.count(counts)
	w := j.WriteCount()
	w.Add(outcome.Writes)
	j.Writes = &agentv1.WriteCounts{Records: w.Records, Comments: w.Comments, Worklogs: w.Worklogs, Attachments: w.Attachments}
	return nil
}

// excludes reports whether the job's SinceMillis or Filter excludes an unlinked record.
func (j job) excludes(rec *connectors.Record) (bool, error) {
	if _, linked, err := j.t.RecordByKey(j.system, rec.Key); err != nil || linked {
		return false, err
	}
	if j.SinceMillis > 0 && model.Millis(rec.Updated) < j.SinceMillis {
		return true, nil
	}
	filter := j.t.Config.Systems[j.system].Filter
	if j.Filter == "" || filter == nil {
		return false, nil
	}
	passes, problem := filter(j.Filter, rec.Fields)
	return problem != nil || !passes, nil
}

// count adds the outcome of a read to the job's counts, and the time since the previous read to the job's running time.
//
// RunMillis is the time up to which the running time, ActiveMillis, has been counted.
func (j job) count(outcome pipeline.Counts) {
	j.addCounts(outcome)
	if j.State == model.ScanRunning {
		j.ActiveMillis += max(j.t.Now-j.RunMillis, 0)
	}
	j.RunMillis = j.t.Now
}

func (j job) addCounts(c pipeline.Counts) {
	c.Add(j.Count())
	j.Counts = &agentv1.JobCounts{
		Shared: c.Shared, Linked: c.Linked, Changed: c.Changed, Held: c.Held, Unchanged: c.Unchanged, Skipped: c.Skipped, Failed: c.Failed,
	}
}

// Count returns how many records a job has counted under each outcome.
func (s Scan) Count() pipeline.Counts {
	c := s.GetCounts()
	return pipeline.Counts{
		Shared: c.GetShared(), Linked: c.GetLinked(), Changed: c.GetChanged(), Held: c.GetHeld(),
		Unchanged: c.GetUnchanged(), Skipped: c.GetSkipped(), Failed: c.GetFailed(),
	}
}

// WriteCount returns the writes that copy a job's newly shared records to each other system.
func (s Scan) WriteCount() intents.WriteCount {
	w := s.GetWrites()
	return intents.WriteCount{Records: w.GetRecords(), Comments: w.GetComments(), Worklogs: w.GetWorklogs(), Attachments: w.GetAttachments()}
}

// TotalFinal reports whether a job has found all its records.
func (s Scan) TotalFinal() bool { return s.CurrentPhase() == Reading || !s.Open() }

// PerSecond returns a job's measured rate, in records per second. The measured time includes waits for rate limits and quotas,
// which recur. It does not include pauses, outages or the agent's downtime.
func (s Scan) PerSecond() float64 {
	measured := float64(s.Count().Done()-s.Unread) * 1000 / float64(max(s.ActiveMillis, 1))
	if s.Rate > 0 { // the first record is read without a wait
		return min(measured, float64(s.Rate))
	}
	return measured
}

// ETAMillis estimates a job's remaining time. ok is false if there is no estimate yet.
func (s Scan) ETAMillis(nowMillis int64) (millis int64, ok bool) {
	done := s.Count().Done()
	if s.State != model.ScanRunning || !s.TotalFinal() || done == s.Unread {
		return 0, false
	}
	_, until := s.Wait(nowMillis)
	return max(until-nowMillis, 0) + int64(float64(s.Total-min(done, s.Total))*1000/s.PerSecond()), true
}

// restartJobClock is called when a system's pause ends. It excludes the time since RunMillis from the job's rate, because the job
// could not run in that time.
func restartJobClock(t *txn.Txn, system string) error {
	r, err := load(t, system, model.JobSlot)
	if err != nil || !r.Open() {
		return err
	}
	r.RunMillis = t.Now
	return r.save()
}
