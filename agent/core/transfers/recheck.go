package transfers

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds edited and deleted comments in a system whose listing does not report them. If a user deletes a comment with a
// password there, the ticket does not appear as changed. The agent therefore reads a few linked records again after a poll, which
// is called a recheck. A recheck has two batches: records that shared something recently, and all linked records in turn.

const (
	// recheckPaceMillis is the least time between two rechecks of a system.
	recheckPaceMillis = 5000
	// maxRecheckBatch limits the records of each batch, in a system that reads several records in one call.
	maxRecheckBatch = 10
	// maxRecheckCalls limits how far a batch grows because the polls are far apart.
	maxRecheckCalls = 4
	// maxRecheckSkips limits the linked records that one recheck inspects to fill the second batch.
	maxRecheckSkips = 64
	// rereadPaceMillis applies to a system that does not list new entries either. The second batch then has one record for each
	// such interval since the last recheck.
	rereadPaceMillis = 2000
	// maxRereadBatch limits the second batch in such a system.
	maxRereadBatch = 30
)

// Recheck runs after a poll. In a system that does not list changes of entries, it queues reads of a few records whose content was
// shared. Half of the reads go to the records that last shared something, because users mostly take a comment back soon after
// posting it. The other half goes to the linked records in turn. The reads have the sweep's low priority.
//
// If the system does not even list new entries, every linked record has its turn, and the turns come faster.
func Recheck(t *txn.Txn, system string) error {
	sys := t.Config.Systems[system]
	if !sys.Capabilities.UnlistedEntryChanges || len(sys.Binding.Collections()) == 0 {
		return nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	state := cmp.Or(st.Recheck, new(agentv1.Recheck))
	since := t.Now - state.LastMillis
	// The last recheck was too recent, or the system is busy. since is negative if the clock was set back, and the recheck then runs.
	if 0 <= since && since < recheckPaceMillis || int(st.InFlight) >= t.Config.Capacity(system) {
		return nil
	}
	// The two batches together fill one call that reads ReadBatch records. If the polls are far apart, a batch has a record for each
	// recheckPaceMillis that has passed. It has at least one record.
	batch := min(max(sys.Capabilities.ReadBatch/2, int(min(since/recheckPaceMillis, maxRecheckCalls)), 1), maxRecheckBatch)
	for range min(batch, len(state.Recent)) {
		// Turn rotates through the recent records, so that each gets its read even if the batch is smaller than the list.
		state.Turn++
		if _, err := recheckRecord(t, system, connectors.Key(state.Recent[state.Turn%uint64(len(state.Recent))])); err != nil {
			return err
		}
	}
	if sys.Capabilities.UnlistedNewEntries {
		batch = max(batch, int(min(since/rereadPaceMillis, maxRereadBatch)))
	}
	if state.After, err = recheckLinked(t, system, connectors.Key(state.After), batch); err != nil {
		return err
	}
	state.LastMillis = t.Now
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.Recheck = state })
}

// recheckLinked queues reads of up to n linked records whose keys follow the key after. It returns the key after which the next
// recheck continues, or "" to start over. It queues nothing while the last read of the previous recheck is still waiting, so that
// reads do not pile up in a system that is paused or out of quota.
func recheckLinked(t *txn.Txn, system string, after connectors.Key, n int) (string, error) {
	last, queued, err := waits.LoadWork(t, system, model.KeyItem(after))
	if err != nil || queued && last.Cause == model.CauseSweep && last.Attempts == 0 {
		return string(after), err
	}
	var keys []connectors.Key
	if err := shadow.Keys(t.Tx, system, &after, store.Collect(&keys, maxRecheckSkips)); err != nil {
		return "", err
	}
	for i, key := range keys {
		added, err := recheckRecord(t, system, key)
		if err != nil {
			return "", err
		}
		if added {
			n--
		}
		if n == 0 || i == maxRecheckSkips-1 {
			return string(key), nil
		}
	}
	return "", nil
}

// recheckRecord queues a read of a linked record if the record needs rechecks, and reports whether it queued a read. A record
// needs rechecks if it came from this system, if it has the original of a shared entry, or if it has withdrawn content that a
// user should remove. In a system that does not list new entries, every linked record needs them.
func recheckRecord(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	if queued, err := waits.ReadPending(t.Tx, system, key); err != nil || queued {
		return false, err
	}
	sh, err := t.ShadowByKey(system, key)
	if err != nil || sh == nil || sh.State().IsDetached() {
		return false, err
	}
	id := sh.ID
	_, keepsText, err := waits.LoadHold(t, system, id, crdt.HeldField(t.Config.Site, system))
	if err != nil {
		return false, err
	}
	// keepsText is true if one of the record's fields still has withdrawn text. A record came from this system if its ID follows from
	// its local key.
	if keepsText || t.Config.Systems[system].Capabilities.UnlistedNewEntries || t.RecordID(system, key) == id {
		return true, waits.EnqueueItem(t, system, model.KeyItem(key), t.Now, false, model.CauseSweep)
	}
	for _, rule := range t.BindingOf(system).Collections() {
		entryLinks, err := shadow.EntryLinks(t.Tx, system, id, rule.Collection())
		if err != nil {
			return false, err
		}
		for _, entryKey := range lists.SortedKeys(entryLinks) {
			link := entryLinks[entryKey]
			h, _, err := waits.LoadHold(t, system, link.Child, "")
			if err != nil {
				return false, err
			}
			if !link.Gone && (link.CreatedHere || h.Code == model.CodeEntryNotRemoved) {
				return true, waits.EnqueueItem(t, system, model.KeyItem(key), t.Now, false, model.CauseSweep)
			}
		}
	}
	return false, nil
}
