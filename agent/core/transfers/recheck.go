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

const (
	recheckPaceMillis = 5000 // the least time between two rechecks of a system
	maxRecheckBatch   = 10   // the records of one half, if one call reads several
	maxRecheckCalls   = 4    // the calls of one half, if polls are far apart
	maxRecheckSkips   = 64   // the linked records that one recheck inspects
	rereadPaceMillis  = 2000 // the time for each record, if new entries are not listed either
	maxRereadBatch    = 30   // the records of one recheck in that case
)

// Recheck runs after a poll. In a system that does not list changes of entries, it queues reads of a few
// records whose content was shared. Half of them go to the records that last shared something, because
// most withdrawals come soon, and half to all others in turn. The reads have the sweep's priority.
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
	if 0 <= since && since < recheckPaceMillis || int(st.InFlight) >= t.Config.Capacity(system) {
		return nil
	}
	batch := min(max(sys.Capabilities.ReadBatch/2, int(min(since/recheckPaceMillis, maxRecheckCalls)), 1), maxRecheckBatch)
	for range min(batch, len(state.Recent)) {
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

// recheckLinked queues up to n of the records after a key, and returns where to continue. It waits for
// its last read, so that it builds no backlog in a system that is paused or out of quota.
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

// recheckRecord queues a read of a record that came from this system, has a shared original, or has content
// that a user should remove, or of any linked record that may have an unlisted entry. It reports whether it did.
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
