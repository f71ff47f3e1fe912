package health

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

const (
	// LagInterval is how often to call Check.
	LagInterval = time.Second
	// maxRecords and maxEdits bound the memory and the cost of Check. Beyond them, the tracker
	// measures a sample.
	maxRecords = 256
	maxEdits   = 16
	// idleChecks is the number of calls of Check for each that reads the store while no record is tracked.
	idleChecks = 15
)

// Lag measures the lag of one system. It is safe for concurrent use.
type Lag struct {
	system  string
	now     func() time.Time
	started time.Time

	mu      sync.Mutex
	records map[crdt.RecordID]*record
	skip    int // the calls of Check to skip while there are no records
}

// record is a record with a change that may not be applied yet.
type record struct {
	since time.Time
	// done means that the record seemed to need nothing more. The next Check confirms that and
	// forgets it; a notice that was already committed has arrived by then.
	done bool
	// edits has the time of the oldest unconfirmed live edit of the record and of each of its entries.
	edits map[crdt.RecordID]time.Time
	// notices counts the notices, so that Check does not act on an outdated read.
	notices int
}

// NewLag returns the tracker of a system.
func NewLag(system string, now func() time.Time) *Lag {
	return &Lag{system: system, now: now, started: now(), records: map[crdt.RecordID]*record{}}
}

// Handle processes a notice about the tracker's system. If it confirms the write of a live edit,
// Handle returns the time since that edit, which is never negative.
func (t *Lag) Handle(n effect.Notice) (lag time.Duration, measured bool) {
	id := cmp.Or(n.Parent, n.Record)
	switch n.Kind {
	case effect.NoticeQueued:
		t.add(id, n)
	case effect.NoticeCreated, effect.NoticeUpdated, effect.NoticeEntryWritten:
		return t.confirm(id, n.Record)
	}
	return 0, false
}

func (t *Lag) add(id crdt.RecordID, n effect.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, r := t.now(), t.records[id]
	if r == nil {
		if len(t.records) >= maxRecords {
			return
		}
		r = &record{since: now}
		t.records[id] = r
	}
	if r.notices++; r.done {
		r.since, r.done, r.edits = now, false, nil
	}
	// Ops do not show whether a backfill sent them. It sends first versions, dated when users made them.
	edited := time.UnixMilli(n.EditedMillis)
	backfilled := n.FirstVersion && (n.EditedMillis < t.started.UnixMilli() || now.Sub(edited) > plan.MaxFreshAge)
	if _, known := r.edits[n.Record]; known || backfilled || len(r.edits) >= maxEdits {
		return
	}
	if r.edits == nil {
		r.edits = map[crdt.RecordID]time.Time{}
	}
	r.edits[n.Record] = edited
}

func (t *Lag) confirm(id, written crdt.RecordID) (time.Duration, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, r := t.now(), t.records[id]
	if r == nil {
		return 0, false
	}
	edited, live := r.edits[written]
	delete(r.edits, written)
	r.notices++
	r.since, r.done = now, len(r.edits) == 0
	if !live {
		return 0, false
	}
	return max(now.Sub(edited), 0), true
}

// Age returns how long the oldest record has been waiting, or 0 if none is.
func (t *Lag) Age() time.Duration { return t.oldest(false) }

// LiveAge is like Age for the records with a live edit, which leaves out those of a backfill.
func (t *Lag) LiveAge() time.Duration { return t.oldest(true) }

func (t *Lag) oldest(onlyLive bool) (age time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	for _, r := range t.records {
		if !r.done && (!onlyLive || len(r.edits) > 0) {
			age = max(age, now.Sub(r.since))
		}
	}
	return age
}

// Check forgets the records that no longer wait, and all records while the system is paused. If none
// is left, it adopts some from the store's queue, which may have arrived before the process started,
// during a pause, or beyond maxRecords. view gives it a transaction for reading.
func (t *Lag) Check(view func(func(store.Tx) error) error) error {
	t.mu.Lock()
	if t.skip--; t.skip > 0 && len(t.records) == 0 {
		t.mu.Unlock()
		return nil
	}
	notices := make(map[crdt.RecordID]int, len(t.records))
	for id, r := range t.records {
		notices[id] = r.notices
	}
	t.mu.Unlock()

	var paused bool
	var waiting []crdt.RecordID
	err := view(func(tx store.Tx) (err error) {
		if _, paused, err = scan.GetPause(tx, t.system); err != nil || paused {
			return err
		}
		waiting, err = core.WaitingRecords(tx, t.system, slices.Collect(maps.Keys(notices)), t.now().UnixMilli())
		return err
	})
	if err != nil {
		return err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.skip = 0; paused {
		clear(t.records)
	} else if len(t.records)+len(waiting) == 0 {
		t.skip = idleChecks
	}
	for _, id := range waiting {
		if r := t.records[id]; r != nil {
			r.done = r.done && r.notices != notices[id]
		} else if len(t.records) < maxRecords {
			t.records[id] = &record{since: t.now()}
		}
		delete(notices, id)
	}
	for id, n := range notices {
		switch r := t.records[id]; {
		case r == nil || r.notices != n:
		case r.done:
			delete(t.records, id)
		default:
			r.done = true
		}
	}
	return nil
}
