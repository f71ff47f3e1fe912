package service

import (
	"cmp"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/health"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxWorkRead limits the items of a queue that one look at a system's work reads.
const maxWorkRead = 2000

// waitWatch dates the waits of a system that have no start in the store. It is safe for concurrent use.
type waitWatch struct {
	mu     sync.Mutex
	waits  health.Waits
	looked time.Time
	// unfinished has the time at which each result of core.UnfinishedWork was first seen.
	unfinished map[string]time.Time
	loading    bool
	counts     loadCounts
}

// loadCounts change whenever a load advances.
type loadCounts struct {
	linked, reads, files, outbox uint32
	done                         uint64
}

// update returns the waits of the system s. stopped means that it is paused or does not answer, and outbox is that of its pact.
func (w *waitWatch) update(t *txn.Txn, s *adminv1.SystemStatus, stopped bool, outbox uint32) (health.Waits, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.UnixMilli(t.Now)
	if stopped {
		w.waits.Stopped = now
	}
	bulk, err := waits.IsBulk(t.Tx, s.System)
	if err != nil {
		return w.waits, err
	}
	counts := loadCounts{s.Linked, s.PendingReads, s.PendingAttachments, outbox, s.Job.GetDone() + s.Job.GetListed()}
	if counts.linked != w.counts.linked {
		w.waits.Linked = now
	}
	w.loading = bulk || s.Job.GetRunning() || s.LastPoll == nil || w.loading && outbox > 0
	if w.loading && counts != w.counts {
		w.waits.Loaded = now
	}
	if w.counts = counts; now.Sub(w.looked).Abs() < health.Interval/2 {
		return w.waits, nil
	}
	reasons, err := core.UnfinishedWork(t, s.System, maxWorkRead)
	if err != nil {
		return w.waits, err
	}
	records, until, err := intents.WaitingAfterRestore(t.Tx, t.Config, s.System)
	if err != nil {
		return w.waits, err
	}
	w.waits.AfterRestore, w.waits.RestoreUntil = uint32(records), time.UnixMilli(until)
	before := w.unfinished
	w.looked, w.unfinished, w.waits.Unfinished, w.waits.UnfinishedSince = now, map[string]time.Time{}, "", now
	for _, name := range lists.SortedKeys(reasons) {
		since := cmp.Or(before[name], now)
		if w.unfinished[name] = since; since.Before(w.waits.UnfinishedSince) {
			w.waits.Unfinished, w.waits.UnfinishedReason, w.waits.UnfinishedSince = name, reasons[name], since
		}
	}
	return w.waits, nil
}

// LoadAdvanced returns health.Waits.Loaded.
func (s *System) LoadAdvanced() time.Time {
	s.waits.mu.Lock()
	defer s.waits.mu.Unlock()
	return s.waits.waits.Loaded
}
