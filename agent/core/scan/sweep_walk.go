package scan

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// batch returns how many records the sweep reads at a time.
func (r *run) batch() int {
	n := max(r.t.Config.Systems[r.system].Capabilities.ReadBatch, 1)
	if !r.isPeriodic() {
		n *= model.InspectedBatches
	}
	return min(n, model.MaxBatch)
}

// shadowOf returns the shadow of a local record, or nil if it is not linked.
func (r *run) shadowOf(key connectors.Key) (*shadow.Record, error) {
	id, linked, err := r.t.RecordByKey(r.system, key)
	if err != nil || !linked {
		return nil, err
	}
	return r.t.LoadShadow(r.system, id)
}

// requestPage requests the next page of the scan.
func (r *run) requestPage() error {
	list := effect.List{System: r.system, Cursor: r.Position}
	if !r.isPeriodic() {
		list.Sweep, list.Records, list.Times = r.StartedMillis, r.SinceMillis == 0, r.SinceMillis != 0
		r.Calling = true
		r.t.AddEffect(list)
		return nil
	}
	if waits, err := r.awaitsLastRead(); err != nil || waits {
		return err
	}
	if r.t.Now-r.ScanMillis >= r.intervalMillis() { // a scan that keeps failing must not prevent the other phases
		return r.abandonScan(&model.Fault{Class: connectors.ClassUnavailable, Message: "the listing did not finish"})
	}
	r.Awaited, r.DueMillis = "", r.t.Now+r.t.Config.MaxRetryDelay().Milliseconds() // a page that is lost is requested again
	r.t.AddEffect(list)
	return nil
}

// abandonScan ends the scan early. The linked records are still read, but extra ones stay unknown.
func (r *run) abandonScan(f *model.Fault) error {
	r.LastPage = true
	return r.settle(verified.Subject{}, &Verdict{Differences: []verified.Difference{{
		Kind: verified.KindListing, Reason: verified.Unread, Code: "system." + string(f.Class), Message: f.Message,
	}}})
}

// isOutage reports whether f concerns the whole system, and not one call.
func isOutage(f *model.Fault) bool {
	return f.Class == connectors.ClassUnavailable || f.Class == connectors.ClassThrottled || f.Class == connectors.ClassUnauthenticated
}

// HandleSweepListed handles a page of the scan of a sweep.
func HandleSweepListed(t *txn.Txn, e event.JobListed) error {
	if e.Sweep != 0 {
		return handleRequestedPage(t, &e)
	}
	r, _, err := load(t, e.System, Periodic)
	if err != nil || r.phase() != Scanning || len(r.Pending) > 0 || r.LastPage { // a duplicate result
		return err
	}
	r.checkCountable()
	switch f := e.Fault; {
	case f == nil:
		err = r.visitListed(&e)
		r.DueMillis, r.ScanMillis, r.Position, r.LastPage = t.Now+paceMillis, t.Now, e.Next, !e.More
	case isOutage(f):
		r.DueMillis = max(r.DueMillis, t.Now+f.RetryAfter.Milliseconds())
	default:
		err = r.abandonScan(f)
	}
	if err != nil {
		return err
	}
	return r.save()
}

// visitListed compares the records of a page, or adds them to Pending.
func (r *run) visitListed(e *event.JobListed) error {
	r.t.RenewBudget()
	for _, item := range e.Items {
		sh, err := r.shadowOf(item.Key)
		if err != nil {
			return err
		}
		if needed, err := r.selectListed(item, sh); err != nil {
			return err
		} else if !needed {
			continue
		}
		switch {
		case r.isPeriodic() && sh != nil:
			err = r.visitByRevision(item, sh)
		case r.isPeriodic(), item.Record == nil, item.Record.Key != item.Key, item.Deleted != nil, r.t.BudgetExhausted():
			r.Pending = append(r.Pending, string(item.Key))
		default:
			err = r.compareRead(item.Record, e.ClockAhead)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// selectListed marks a listed record, and reports whether the sweep has yet to compare it. sh is nil if it is not linked.
func (r *run) selectListed(item connectors.Item, sh *shadow.Record) (bool, error) {
	updated := model.UpdateTime(item)
	old := r.SinceMillis != 0 && !updated.IsZero() && updated.UnixMilli() < r.SinceMillis
	if sh == nil {
		if old || r.LinkedOnly > 0 {
			return false, nil
		}
		if _, seen, err := r.findings.Get(r.t.Tx, verified.Subject{Key: item.Key}); err != nil || seen {
			return false, err
		}
		skip, err := pipeline.NeedsNoRead(r.t, r.system, item, r.t.Config.Systems[r.system].BackfillBefore)
		if skip {
			r.Unshared++
		}
		return !skip, err
	}
	if seen, err := r.mark(item.Key).Exists(r.t.Tx); err != nil || seen {
		return false, err
	}
	if err := r.mark(item.Key).Put(r.t.Tx, nil); err != nil || !old {
		return true, err
	}
	return ChangedSince(r.t, r.system, sh.Shared(), r.SinceMillis)
}

// visitByRevision handles a linked record in the periodic scan. It needs no read if the system has confirmed its shadow.
func (r *run) visitByRevision(item connectors.Item, sh *shadow.Record) error {
	known, err := r.t.IsKnownRevision(r.system, item)
	if err != nil {
		return err
	}
	if sh.State() == shadow.Synced && (!known || !r.Uncounted && r.isRereadDue(item.Key)) {
		r.Pending = append(r.Pending, string(item.Key))
		return nil
	}
	return r.compareUnread(sh)
}

// compareUnread judges a linked record by its shadow, or adds it to Pending if that is not enough.
func (r *run) compareUnread(sh *shadow.Record) error {
	s := verified.Subject{Key: sh.Key}
	if _, expected, err := r.findings.Get(r.t.Tx, s); err != nil || expected || r.Uncounted {
		return err
	}
	v, needsRead, err := VerifyUnread(r.t, r.system, sh)
	if err != nil {
		return err
	}
	if needsRead {
		r.Pending = append(r.Pending, string(sh.Key))
		return nil
	}
	return r.settle(s, &v)
}

// nextKeys returns up to maxRows keys after the given one that are linked or have a tombstone.
func (r *run) nextKeys(after connectors.Key) (keys []connectors.Key, err error) {
	limit := maxRows
	add := func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) >= limit {
			return store.ErrStop
		}
		return nil
	}
	if err := shadow.Keys(r.t.Tx, r.system, &after, add); err != nil || !r.isPeriodic() {
		return keys, err
	}
	limit = len(keys) + maxRows
	if err := waits.TombstoneKeys(r.t, r.system, after, add); err != nil {
		return nil, err
	}
	slices.SortFunc(keys, func(a, b connectors.Key) int {
		return bytes.Compare(table.Join(0, string(a)), table.Join(0, string(b)))
	})
	keys = slices.Compact(keys)
	return keys[:min(len(keys), maxRows)], nil
}

// visitUnlisted adds the next linked records that the scan did not list to Pending. On the way, the periodic sweep
// expires the tombstones of unlinked keys.
func (r *run) visitUnlisted() error {
	keys, err := r.nextKeys(connectors.Key(r.Position))
	if err != nil {
		return err
	}
	r.LastPage = len(keys) < maxRows
	for _, key := range keys {
		r.Position = []byte(key)
		if listed, err := r.mark(key).Remove(r.t.Tx); err != nil {
			return err
		} else if listed {
			continue
		}
		sh, err := r.shadowOf(key)
		switch {
		case err != nil:
		case sh == nil:
			err = waits.ExpireTombstone(r.t, r.system, key)
		default:
			err = r.selectLinked(sh)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// selectLinked adds a linked record that no scan has listed to Pending, unless it needs no read.
func (r *run) selectLinked(sh *shadow.Record) error {
	found, exists, err := r.findings.Get(r.t.Tx, verified.Subject{Key: sh.Key})
	switch {
	case err != nil, exists && (!r.isPeriodic() || found.Outcome != verified.Unsettled):
		return err
	case sh.State() == shadow.Synced:
		r.Pending = append(r.Pending, string(sh.Key))
		return nil
	case r.SinceMillis != 0:
		return nil
	}
	return r.compareUnread(sh)
}

// sampleStart returns the record ID after which a sample begins. IDs are hashes, so any range of them is a random sample.
func (r *run) sampleStart() []byte {
	sum := sha256.Sum256(strconv.AppendInt(nil, r.StartedMillis, 10))
	return sum[:len(crdt.RecordID{})]
}

// visitShared visits the next records of the pact.
func (r *run) visitShared() error {
	if ready, err := r.isReady(); err != nil || !ready { // only the periodic sweep gets here unready
		r.Uncounted, r.LastPage = true, true
		return err
	}
	p := r.t.PactOf(r.system)
	ids, err := inbox.RecordIDs(r.t.Tx, p.Name, p.Record, r.Position, maxRows)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if r.Sample > 0 && (r.Sampled == r.Sample || r.Wrapped && bytes.Compare(id[:], r.sampleStart()) > 0) {
			r.LastPage = true
			return nil
		}
		if r.t.BudgetExhausted() {
			return nil
		}
		r.Position = id[:]
		before := r.progress()
		if err := r.visitSharedRecord(id); err != nil {
			return err
		}
		r.Sampled += r.progress() - before
	}
	if r.LastPage = len(ids) < maxRows; r.LastPage && r.Sample > 0 && !r.Wrapped {
		r.LastPage, r.Wrapped, r.Position = false, true, nil
	}
	return nil
}

// progress returns the number of records that the sweep has selected.
func (r *run) progress() uint64 { return r.counts.Checked() + r.Unsettled + uint64(len(r.Pending)) }

func (r *run) visitSharedRecord(id crdt.RecordID) error {
	if linked, err := inbox.HasShadow(r.t.Tx, r.system, id); err != nil || linked && r.Sample == 0 {
		return err
	}
	sh, err := r.t.LoadShadow(r.system, id)
	if err != nil {
		return err
	}
	if sh != nil {
		if r.Sample == 0 { // it was linked in this step
			return nil
		}
		return r.selectLinked(sh)
	}
	if r.SinceMillis != 0 {
		if changed, err := ChangedSince(r.t, r.system, id, r.SinceMillis); err != nil || !changed {
			return err
		}
	}
	return r.compareUncreated(id)
}

// compareUncreated judges a record of the pact that has no link. The periodic sweep queues its create if nothing has.
func (r *run) compareUncreated(id crdt.RecordID) error {
	s := verified.Subject{ID: id}
	v, err := VerifyUncreated(r.t, r.system, id)
	if err != nil {
		return err
	}
	if !r.isPeriodic() {
		return r.judge(s, &v, nil, 0)
	}
	if !v.Ignored && v.Differences[0].Reason == verified.Unwritten && r.phase() != Settling {
		if err := waits.EnqueueNow(r.t, r.system, waits.RecordItem(id)); err != nil {
			return err
		}
		return r.postpone(s, &v, "")
	}
	return r.settle(s, &v)
}
