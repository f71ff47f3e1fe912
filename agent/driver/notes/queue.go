package notes

import (
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// maxQueuedLinks bounds the memory for a first load. A scan finds the other records.
	maxQueuedLinks = 10_000
	scanPage       = 500
)

type itemKind uint8

const (
	kindLinks itemKind = iota
	kindConflicts
	kindHold
	kindUnapplied
	kindRemoteHolds
	kindRestricted
	kindUnheard
	kindChanges
	kindCommands
)

// item identifies a record or hold that may need a link or a note.
type item struct {
	kind   itemKind
	record crdt.RecordID  // for a hold, this may be a comment or a file
	field  crdt.Field     // set for a hold
	key    connectors.Key // set for the commands of one ticket
}

// queued is the schedule of an item.
type queued struct {
	since, due time.Time
	failures   int
	// failure is that of the last attempt, or nil. failingSince is the time of the first of those in a row.
	failure      error
	failingSince time.Time
	// changed means that the item was enqueued again after nextBatch returned it.
	changed bool
}

func (w *Writer) queueOf(it item) map[item]*queued {
	if it.kind == kindLinks {
		return w.links
	}
	return w.edits
}

// enqueueRecord enqueues an item of each kind for a record.
func (w *Writer) enqueueRecord(record crdt.RecordID, kinds ...itemKind) {
	for _, kind := range kinds {
		w.enqueue(item{kind: kind, record: record})
	}
}

func (w *Writer) enqueue(it item) {
	settings, now := w.config.Settings, time.Now()
	due := now
	switch {
	case it.kind == kindCommands:
	case it.kind == kindChanges && len(w.config.OnChange) == 0:
		return
	case it.kind == kindLinks && !settings.Links, it.kind != kindLinks && it.kind != kindChanges && !settings.Edits:
		return
	case it.kind != kindLinks:
		due = now.Add(w.config.Delay) // the winning value is written first
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch q := w.queueOf(it)[it]; {
	case q != nil:
		q.changed = true
	case it.kind == kindLinks && len(w.links) >= maxQueuedLinks:
		w.rescanLinks = true
	default:
		w.queueOf(it)[it] = &queued{since: now, due: due}
	}
	retry.Wake(w.wake)
}

// HandleFeedBatch must be called after a feed batch is committed. It does not block.
func (w *Writer) HandleFeedBatch(e *event.FeedBatch) {
	if w == nil || e.Pact != w.config.Pact.Name {
		return
	}
	for i := range e.Entries {
		key := e.Entries[i].Op.Key
		_, _, isNumber := key.Field.NumberOf()
		_, _, isLink := key.Field.LinkOf()
		switch {
		case key.IsAttestation():
			w.CheckRefusals()
		case key.Type != w.config.Pact.Record:
		case isNumber, isLink, links.IsAbsence(key.Field):
			w.enqueueRecord(key.Record, kindLinks)
		case key.Field.IsConflict():
			w.enqueueRecord(key.Record, kindConflicts)
		case w.isFollowed(key.Field):
			w.enqueueRecord(key.Record, kindChanges)
		}
	}
}

// CheckRefusals looks for the changes of this system that another one has refused. It does not block.
func (w *Writer) CheckRefusals() {
	if w == nil || !w.config.Settings.Edits {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rescanSummaries = true
	retry.Wake(w.wake)
}

// enqueueForKeyArrival enqueues the notes that may have waited for a register's encryption key.
func (w *Writer) enqueueForKeyArrival(n effect.Notice) {
	_, _, isNumber := n.Field.NumberOf()
	_, isScalar := w.config.Pact.Field(n.Field)
	switch {
	case isNumber:
		w.enqueueRecord(n.Record, kindLinks)
	case isScalar:
		w.enqueueRecord(n.Record, kindConflicts, kindChanges)
	}
}

// HandleNotice must be called with each notice of the core about the system. It does not block.
func (w *Writer) HandleNotice(n effect.Notice) {
	if w == nil {
		return
	}
	if n.Kind == effect.NoticeKeyArrived {
		w.enqueueForKeyArrival(n)
		return
	}
	if n.Kind == effect.NoticeUnapplied || n.Kind == effect.NoticeCreated { // a create leaves out the fields that are held
		w.enqueueRecord(n.Record, kindUnapplied)
	}
	if n.Kind == effect.NoticeCreated && slices.ContainsFunc(w.config.OnChange, func(rule binding.ChangeNote) bool { return rule.AtStart }) {
		w.enqueueRecord(n.Record, kindChanges)
	}
	switch {
	case n.Kind == effect.NoticeShared, n.Kind == effect.NoticeCreated:
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lastNewRecord = time.Now()
	case n.Kind == effect.NoticeHoldClosed && n.Field == "":
		w.enqueueRecord(n.Record, kindLinks, kindConflicts, kindUnapplied, kindRemoteHolds, kindChanges)
	case n.Kind == effect.NoticeCommand:
		w.mu.Lock()
		defer w.mu.Unlock()
		w.rescanCommands = true
		retry.Wake(w.wake)
	case n.Kind == effect.NoticeEdit && !n.Parent.IsZero(): // a comment may have come after the end
		w.enqueueRecord(n.Parent, kindLinks)
	case n.Kind == effect.NoticeUnheard:
		w.enqueueRecord(n.Record, kindUnheard)
	case n.Kind == effect.NoticeRestricted:
		w.enqueueRecord(n.Record, kindRestricted)
	case n.Kind == effect.NoticeHoldOpened && n.Field != "", n.Kind == effect.NoticeOversize:
		w.enqueue(item{kind: kindHold, record: n.Record, field: n.Field})
	}
}

// Pending returns the number of records and holds that the writer has yet to check or write.
func (w *Writer) Pending() int {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	n := len(w.links) + len(w.edits)
	if n == 0 && (w.rescanLinks || w.rescanEdits || w.rescanSummaries || w.rescanCommands || w.scanning) {
		return 1
	}
	return n
}

// nextBatch returns a batch of due items. Edits go first. Links wait while records are being
// created, except for one batch per maxYield.
func (w *Writer) nextBatch() []item {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if items := dueItems(w.edits, now); len(items) > 0 {
		return items
	}
	if now.Sub(w.lastNewRecord) >= w.config.Delay {
		w.yieldingSince = time.Time{}
		return dueItems(w.links, now)
	}
	if w.yieldingSince.IsZero() {
		w.yieldingSince = now
	}
	if now.Sub(w.yieldingSince) < maxYield {
		return nil
	}
	w.yieldingSince = now
	return dueItems(w.links, now)
}

func dueItems(queue map[item]*queued, now time.Time) []item {
	var items []item
	for it, q := range queue {
		if len(items) == batchSize {
			break
		}
		if !q.due.After(now) {
			q.changed = false
			items = append(items, it)
		}
	}
	return items
}

// finish removes an item that needs nothing, unless it changed meanwhile.
func (w *Writer) finish(it item) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.queueOf(it)[it].changed {
		delete(w.queueOf(it), it)
	}
}

func (w *Writer) postpone(it item, wait time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queueOf(it)[it].due = time.Now().Add(wait)
}

// backOff postpones an item after a temporary failure, so that it does not block others.
func (w *Writer) backOff(it item, failure error) {
	limit := maxRetryWait
	if w.config.IsDown() || connectors.ClassOf(failure) == connectors.ClassUnavailable && model.FaultOf(failure).Status != http.StatusInternalServerError {
		limit = maxOutageWait
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	q := w.queueOf(it)[it]
	q.due = time.Now().Add(min(w.config.Delay<<min(q.failures, 16), limit))
	if q.failures++; q.failure == nil {
		q.failingSince = w.config.Now()
	}
	q.failure = failure
}

// clearFailure notes that a task of an item has succeeded.
func (w *Writer) clearFailure(it item) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queueOf(it)[it].failure = nil
}

// OldestFailure returns the last error of the link or note that has failed for the longest time, or nil. w may be nil.
func (w *Writer) OldestFailure() (since time.Time, failure error) {
	if w == nil {
		return since, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, queue := range []map[item]*queued{w.links, w.edits} {
		for _, q := range queue {
			if q.failure != nil && (failure == nil || q.failingSince.Before(since)) {
				since, failure = q.failingSince, q.failure
			}
		}
	}
	return since, failure
}

func (w *Writer) waited(it item) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.queueOf(it)[it].since)
}

// scan continues a requested rescan. It enqueues all holds and conflicts, or the next page of
// records, and reports whether it did anything.
func (w *Writer) scan() (bool, error) {
	w.mu.Lock()
	edits, summaries, commands := w.rescanEdits, w.rescanSummaries, w.rescanCommands
	if w.rescanLinks && !w.scanningLinks {
		w.rescanLinks, w.scanningLinks, w.scanned = false, true, nil
	}
	records := w.scanningLinks && len(w.links) < scanPage
	w.rescanEdits, w.rescanSummaries, w.rescanCommands = false, false, false
	w.scanning = edits || summaries || commands || w.scanningLinks
	w.mu.Unlock()
	if !edits && !summaries && !commands && !records {
		return false, nil
	}
	err := w.config.Store.View(func(tx store.Tx) error {
		if commands {
			if err := w.scanCommands(tx); err != nil {
				return err
			}
		}
		if summaries {
			if err := w.scanRemoteHolds(tx); err != nil {
				return err
			}
		}
		if edits {
			return w.scanEdits(tx, crdt.RecordID{})
		}
		if !records {
			return nil
		}
		return w.scanLinks(tx)
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.scanning = w.scanningLinks
	return true, err
}

func (w *Writer) scanLinks(tx store.Tx) error {
	n := 0
	err := shadow.Keys(tx, w.config.System, w.scanned, func(key connectors.Key) error {
		record, _, err := shadow.ByKey(tx, w.config.System, key)
		if err != nil {
			return err
		}
		w.enqueueRecord(record, kindLinks)
		if err := w.enqueueIfChanged(tx, record); err != nil {
			return err
		}
		w.scanned = &key
		if n++; n == scanPage {
			return store.ErrStop
		}
		return nil
	})
	w.scanningLinks = n == scanPage
	return err
}

// scanRemoteHolds enqueues the records of which another system has refused a change.
func (w *Writer) scanRemoteHolds(tx store.Tx) error {
	holds, err := w.remoteHolds(tx, crdt.RecordID{})
	for i := range holds {
		w.enqueueRecord(holds[i].Record, kindRemoteHolds)
	}
	return err
}

// scanEdits enqueues the holds and conflicts of one record, or of all for the zero id.
func (w *Writer) scanEdits(tx store.Tx, only crdt.RecordID) error {
	err := waits.EachHold(tx, w.config.System, nil, func(h model.Hold) error {
		switch {
		case !only.IsZero() && h.Record != only:
		case h.Code == model.CodeRestricted:
			w.enqueueRecord(h.Record, kindRestricted)
		case h.Field == "":
		case h.Outgoing:
			w.enqueue(item{kind: kindHold, record: h.Record, field: h.Field})
		default:
			w.enqueueRecord(h.Record, kindUnapplied)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if !only.IsZero() {
		w.enqueueRecord(only, kindConflicts, kindRemoteHolds)
		return nil
	}
	return localfeed.ScanConflicts(tx, w.config.Pact.Name, func(r crdt.Register) error {
		if r.Op.Key.Type != w.config.Pact.Record {
			return nil
		}
		w.enqueueRecord(r.Op.Key.Record, kindConflicts)
		return nil
	})
}
