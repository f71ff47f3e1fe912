package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// jobPage bounds what one step puts on a job's list, or takes off it.
const jobPage = 256

// failingMax bounds the records that fail, and are passed over in search of one that
// does not.
const failingMax = 64

// followMillis is how long a job that ended can be seen before a rebind follows it.
const followMillis = 5000

// turn lets the job of a system go on. It comes after all live work that is due:
// an edit never waits behind a job for longer than the reads under way take.
func (s *step) turn(system string) error {
	j, ok, err := JobOf(s.tx, system)
	if err != nil || !ok {
		return err
	}
	switch j.State {
	case JobRunning:
	case JobCanceled:
		return errors.Join(s.clear(system), s.rebindAfter(system, &j))
	case JobDone:
		return s.rebindAfter(system, &j)
	default:
		return nil
	}
	had := encodeJob(&j)
	if err := errors.Join(s.gather(system, &j), s.readOn(system, &j)); err != nil {
		return err
	}
	if string(encodeJob(&j)) == string(had) {
		return nil
	}
	return errors.Join(s.keepJob(system, &j), s.rebindAfter(system, &j))
}

// rebindAfter begins the rebind that waits for the end of a job.
func (s *step) rebindAfter(system string, j *Job) error {
	if !j.RebindPending || j.Open() {
		return nil
	}
	if due := j.EndedMillis + followMillis; s.isNotYetDue(due) {
		s.addEffect(Wake{AtMillis: due})
		return nil
	}
	if left, waiting, err := s.queueLeft(system); err != nil || waiting || left > 0 {
		return err
	}
	s.addEffect(Wake{AtMillis: s.now})
	return s.keepJob(system, &Job{Kind: JobRebind, State: JobRunning, StartedMillis: s.now, RunMillis: s.now})
}

// jobGoesOn ends a time in which a job could not run, and which says nothing of its rate.
func (s *step) jobGoesOn(system string) error {
	j, _, err := JobOf(s.tx, system)
	if err != nil || !j.Open() {
		return err
	}
	j.RunMillis = s.now
	return s.keepJob(system, &j)
}

// clearCancelled is all that a job does in a paused system: the next one need not wait
// for the end of the pause to be started.
func (s *step) clearCancelled(system string) error {
	j, _, err := JobOf(s.tx, system)
	if err != nil || j.State != JobCanceled {
		return err
	}
	return s.clear(system)
}

// clear takes off the list what a cancelled job did not ask for.
func (s *step) clear(system string) error {
	var keys [][]byte
	err := s.tx.Scan(pack.Key(tableQueue, system), nil, func(key, b []byte) error {
		q, err := decodeQueued(b)
		if err != nil || q.issued {
			return err
		}
		if keys = append(keys, key); len(keys) == jobPage {
			s.addEffect(Wake{AtMillis: s.now})
			return store.ErrStop
		}
		return nil
	})
	for _, key := range keys {
		err = errors.Join(err, s.tx.Delete(key))
	}
	return err
}

// gather puts more records on a job's list.
func (s *step) gather(system string, j *Job) error {
	if j.TotalFinal || j.asked || s.resting(j) && j.WaitReason != waitsRate {
		return nil
	}
	if j.Kind == JobBackfill || j.Kind == JobRebind && !j.listed {
		j.asked = true
		s.addEffect(List{System: system, Job: j.StartedMillis, Cursor: connectors.Cursor(j.cursor)})
		return nil
	}
	var after *connectors.Key
	if len(j.cursor) > 0 {
		key := connectors.Key(j.cursor)
		after = &key
	}
	var keys []connectors.Key
	err := shadow.Keys(s.tx, system, after, func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == jobPage {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range keys {
		if done, err := s.isRebound(system, j, key); err != nil {
			return err
		} else if done {
			continue
		}
		if err := s.enqueue(system, j, key); err != nil {
			return err
		}
	}
	if len(keys) < jobPage {
		j.TotalFinal = true
		return nil
	}
	j.cursor = []byte(keys[len(keys)-1])
	s.addEffect(Wake{AtMillis: s.now})
	return nil
}

func (s *step) enqueue(system string, j *Job, key connectors.Key) error {
	if _, there, err := s.queuedAt(system, key); err != nil || there {
		return err
	}
	j.Total++
	return s.tx.Set(queueKey(system, key), encodeQueued(queued{}))
}

// jobListed takes a page of a job's own listing in.
func (s *step) jobListed(e JobListed) error {
	if e.Job == 0 {
		return s.handleSweepPage(e)
	}
	j, ok, err := JobOf(s.tx, e.System)
	if err != nil || !ok || j.StartedMillis != e.Job || !j.asked {
		return err
	}
	j.asked = false
	if j.Open() {
		if e.Fault != nil {
			s.rest(&j, e.Fault)
			if e.Fault.Class == connectors.ClassCursorExpired {
				j.cursor = nil
			}
		} else {
			if err := s.noteBackfillJob(e.System, &j); err != nil {
				return err
			}
			for _, ref := range e.Items {
				if err := s.enqueue(e.System, &j, ref.Key); err != nil {
					return err
				}
			}
			j.cursor, j.TotalFinal = e.Next, !e.More
			if j.Kind == JobRebind && !e.More {
				j.cursor, j.TotalFinal, j.listed = nil, false, true
			}
		}
	}
	return s.keepJob(e.System, &j)
}

// waitsRate is what a job waits for between two records.
const waitsRate = "job.rate"

// restMax bounds how long a job waits for its system at a time: quotas are daily at most.
const restMax = 24 * time.Hour

// resting reports whether a job has to wait. A wait that is longer than any of its kind
// began by a clock that has stepped back since, and is over.
func (s *step) resting(j *Job) bool {
	longest := restMax
	if j.WaitReason == waitsRate {
		longest = time.Second
	}
	return j.WaitUntilMillis > s.now && j.WaitUntilMillis <= s.now+longest.Milliseconds()
}

// rest makes a job wait for its system.
func (s *step) rest(j *Job, f *Fault) {
	j.WaitReason = "system." + string(f.Class)
	j.WaitUntilMillis = s.now + min(max(s.cfg.backoffMin(), f.RetryAfter), restMax).Milliseconds()
	if f.Class != connectors.ClassThrottled {
		j.RunMillis = j.WaitUntilMillis
	}
}

// readOn asks for records of the list, as far as limits allow, and ends the job
// when nothing is left.
func (s *step) readOn(system string, j *Job) error {
	for {
		if s.resting(j) {
			s.addEffect(Wake{AtMillis: j.WaitUntilMillis})
			return nil
		}
		j.WaitReason, j.WaitUntilMillis = "", 0
		key, waiting, under, err := s.nextQueued(system)
		if err != nil {
			return err
		}
		if !waiting {
			if under == 0 && j.TotalFinal {
				j.State, j.EndedMillis = JobDone, s.now
			}
			return nil
		}
		st, err := loadSystemState(s.tx, system)
		if err != nil {
			return err
		}
		if under >= max(s.cfg.window(system, callRead)/2, 1) || st.InFlight >= s.cfg.capacity(system) {
			return nil // an answer will come, and with it the next turn
		}
		if under == 0 && j.Count.Done() == 0 { // it may have waited for the feed
			j.RunMillis = s.now
		}
		if err := s.readQueued(system, j, key); err != nil {
			return err
		}
		if j.Rate > 0 {
			j.WaitReason, j.WaitUntilMillis = waitsRate, s.now+int64(999/j.Rate)+1 // rounded up: it is a limit
		}
	}
}

// nextQueued returns the first record that was not asked for, of those that failed
// least often, and how many are under way.
func (s *step) nextQueued(system string) (key connectors.Key, waiting bool, under int, err error) {
	var fewest uint64
	seen := 0
	err = s.tx.Scan(pack.Key(tableQueue, system), nil, func(b, row []byte) error {
		q, err := decodeQueued(row)
		if err != nil {
			return err
		}
		if q.issued {
			under++
			return nil
		}
		parts, err := pack.Parts(b, 2)
		if err != nil {
			return err
		}
		if !waiting || q.failures < fewest {
			key, waiting, fewest = connectors.Key(parts[1]), true, q.failures
		}
		if seen++; q.failures == 0 || seen == failingMax {
			return store.ErrStop
		}
		return nil
	})
	return key, waiting, under, err
}

// readQueued asks for one record, or waits with whoever asked for it already.
func (s *step) readQueued(system string, j *Job, key connectors.Key) error {
	it := keyItem(key)
	_, wanted, err := s.loadWork(system, it)
	if err != nil {
		return err
	}
	busy, err := s.writeInFlight(system, key)
	if err != nil {
		return err
	}
	q, _, err := s.queuedAt(system, key)
	if err != nil {
		return err
	}
	q.issued, q.dry = true, j.DryRun
	if wanted || busy {
		err = s.enqueueNow(system, it)
	} else {
		q.own = true
		s.addEffect(Read{System: system, Key: key, Priority: connectors.PriorityBackfill})
		err = errors.Join(s.addInFlight(system, s.cfg.cost(system, callRead)), s.putWork(system, it, nil, &workState{DueMillis: s.now, Issued: true}))
	}
	return errors.Join(err, s.tx.Set(queueKey(system, key), encodeQueued(q)))
}

// jobObserved counts a record that was read, if a job waits for it. taken reports
// that there is nothing more to do with it.
func (s *step) jobObserved(e *Observed) (taken bool, err error) {
	q, ok, err := s.queuedAt(e.System, e.Record.Key)
	if err != nil || !ok || !q.issued {
		return false, err
	}
	j, _, err := JobOf(s.tx, e.System)
	if err != nil {
		return false, err
	}
	if err := s.tx.Delete(queueKey(e.System, e.Record.Key)); err != nil {
		return false, err
	}
	var f ingestOutcome
	out, err := s.leftOut(e, &j)
	switch {
	case err != nil:
		return false, err
	case out && q.own:
		taken = true
	case q.dry:
		f, err = s.forkDryRun().lookedAt(e, j.Kind == JobBackfill && !out)
		taken = q.own
	default:
		f, err = s.lookedAt(e, j.Kind == JobBackfill && j.Open() && !out)
		taken = true
	}
	if err != nil {
		return taken, err
	}
	if j.Open() {
		j.Count.add(f)
		j.Writes.Add(f.writes)
		j.ran(s.now)
	}
	return taken, s.keepJob(e.System, &j)
}

// lookedAt takes a record in for a job; chosen says that it may be of the past.
func (s *step) lookedAt(e *Observed, chosen bool) (ingestOutcome, error) {
	if chosen {
		if err := s.selectForBackfill(e.System, &e.Record); err != nil {
			return ingestOutcome{}, err
		}
	}
	return s.ingestAndReport(e.System, &e.Record, e.ClockAhead)
}

// leftOut reports whether since or filter keep a record out that is not linked.
func (s *step) leftOut(e *Observed, j *Job) (bool, error) {
	_, linked, err := s.recordByKey(e.System, e.Record.Key)
	if err != nil || linked {
		return false, err
	}
	if j.SinceMillis > 0 && millis(e.Record.Updated) < j.SinceMillis {
		return true, nil
	}
	filter := s.cfg.Systems[e.System].Filter
	if j.Filter == "" || filter == nil {
		return false, nil
	}
	passes, problem := filter(j.Filter, e.Record.Fields)
	return problem != nil || !passes, nil
}

// jobMissing takes in that a record could not be read, if a job waits for it. own
// reports that nobody else asked.
func (s *step) jobMissing(e *ReadFailed) (own bool, err error) {
	q, ok, err := s.queuedAt(e.System, e.Key)
	if err != nil || !ok || !q.issued {
		return false, err
	}
	j, _, err := JobOf(s.tx, e.System)
	if err != nil {
		return false, err
	}
	st, err := loadSystemState(s.tx, e.System)
	if err != nil {
		return false, err
	}
	class := e.Fault.Class
	if q.failures == 0 || class == connectors.ClassThrottled {
		q.failedMillis = s.now
	}
	// A record that fails for long, in a system that can be listed, fails by itself.
	hopeless := e.oversize || q.failures >= maxUnlinkedReads && st.ListedMillis > q.failedMillis+s.cfg.backoffMax().Milliseconds()
	if class == connectors.ClassNotFound || class == connectors.ClassDenied || hopeless || !j.Open() {
		if j.Open() {
			j.Count.Failed++
			j.ran(s.now)
		}
		err = s.tx.Delete(queueKey(e.System, e.Key))
		own = q.own && (q.dry || !j.Open())
	} else {
		s.rest(&j, &e.Fault)
		err = s.tx.Set(queueKey(e.System, e.Key), encodeQueued(queued{failures: q.failures + 1, failedMillis: q.failedMillis}))
		own = q.own
	}
	return own, errors.Join(err, s.keepJob(e.System, &j))
}

// disown notes that the Read of a record comes back for other reasons: what it
// shows next is taken in.
func (s *step) disown(system string, key connectors.Key) error {
	q, ok, err := s.queuedAt(system, key)
	if err != nil || !ok || !q.own {
		return err
	}
	q.own = false
	return s.tx.Set(queueKey(system, key), encodeQueued(q))
}

// jobReopened puts what a job had under way back on its list. A read that nobody
// else asked for is forgotten: a dry run must not take it in.
func (s *step) jobReopened(system string) error {
	j, ok, err := JobOf(s.tx, system)
	if err != nil || !ok {
		return err
	}
	own := map[connectors.Key]bool{}
	var issued []connectors.Key
	err = s.tx.Scan(pack.Key(tableQueue, system), nil, func(b, row []byte) error {
		q, err := decodeQueued(row)
		if err != nil || !q.issued {
			return err
		}
		parts, err := pack.Parts(b, 2)
		if err != nil {
			return err
		}
		key := connectors.Key(parts[1])
		issued, own[key] = append(issued, key), q.own
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range issued {
		if own[key] {
			k, ok, err := s.loadWork(system, keyItem(key))
			if err != nil {
				return err
			}
			if ok && k.Issued && !k.Requeue && !k.Stale {
				err = s.putWork(system, keyItem(key), &k, nil)
			}
			if err != nil {
				return err
			}
		}
		if err := s.tx.Set(queueKey(system, key), encodeQueued(queued{})); err != nil {
			return err
		}
	}
	j.asked, j.RunMillis = false, s.now
	return s.keepJob(system, &j)
}
