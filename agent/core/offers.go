package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/migration"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
)

// When the feed changes a shared record, the step offers that record to each system that must create or update it. This file
// handles those offers at the end of the step. If a system is idle, the write starts at once, and needs no row in the work queue.
// Otherwise the record is queued.
//
// The work queue has two lanes: the backlog for bulk loads, and the live lane for all other work. A system's capacity limits its
// calls in flight, and the step's budget limits how much the step stores. An offer's Key is "" if the record has no local record
// yet.

// handleOffers starts the writes for the records that the feed has changed in this step, and queues the
// records that must wait or be read.
func handleOffers(t *txn.Txn) error {
	offers := t.TakeOffers()
	if len(offers) == 0 {
		return nil
	}
	// Starting a write may look for other records in the queue, such as the target of a reference. So the first loop queues the
	// records that are certain to wait, and the writes start only afterward.
	var updates, creates []txn.Offer
	seen, idle := make(map[txn.Offer]bool, len(offers)), map[string]bool{}
	for _, o := range offers {
		if seen[o] {
			continue
		}
		seen[o] = true
		var err error
		if _, known := idle[o.System]; !known {
			if idle[o.System], err = isCaughtUp(t, o.System); err != nil {
				return err
			}
		}
		switch sys := t.Config.Systems[o.System]; {
		// An update needs no read first if the system rejects every write that was planned from an outdated shadow.
		case idle[o.System] && o.Key != "" && stages.CanWriteFromShadow(&sys.Capabilities):
			updates = append(updates, o)
		// A system without correlation keys gets one create at a time, so its creates go through the queue.
		case idle[o.System] && o.Key == "" && sys.Capabilities.Correlation:
			creates = append(creates, o)
		default:
			if err := enqueueOffer(t, o); err != nil {
				return err
			}
		}
	}
	t.RenewBudget()
	for _, o := range slices.Concat(updates, creates) {
		if err := startOffer(t, o, len(creates)); err != nil {
			return err
		}
	}
	return nil
}

// canSkipQueue reports whether a system may sync a record that is not queued.
func canSkipQueue(t *txn.Txn, system string) (bool, error) {
	// Records that others refer to always go through the queue. A referring record takes a target that is not queued for a target
	// that is not coming.
	if t.Config.Draining || t.Self.Superseded != 0 || refs.IsTarget(t, system) {
		return false, nil
	}
	if paused, err := scan.RefreshPause(t, system); err != nil || paused {
		return false, err
	}
	if ready, err := isReady(t, system); err != nil || !ready {
		return false, err
	}
	if known, err := migration.KnowsColumns(t, system); err != nil || !known {
		return false, err
	}
	// A table may still have to get its links restored, or to wait for its turn in the first load.
	return links.MayRead(t, system)
}

// isCaughtUp reports whether a system can start new work without overtaking a queued item. This is about the work queue, and not
// about the feed's head.
func isCaughtUp(t *txn.Txn, system string) (bool, error) {
	if ok, err := canSkipQueue(t, system); err != nil || !ok {
		return false, err
	}
	return waits.HasNothingDue(t, system)
}

// startOffer starts the write for o. It queues the record instead if the system has no capacity left, the step has used up its
// budget, or the record is queued already. creates is the number of creates that the step is about to start, which affects their
// priority.
func startOffer(t *txn.Txn, o txn.Offer, creates int) error {
	st, err := waits.LoadSystemState(t.Tx, o.System)
	if err != nil {
		return err
	}
	waiting := t.BudgetExhausted() || int(st.InFlight) >= t.Config.Capacity(o.System)
	if !waiting && st.Items > 0 {
		if _, waiting, err = waits.LoadWork(t, o.System, itemOf(o)); err != nil {
			return err
		}
	}
	switch {
	case waiting:
		return enqueueOffer(t, o)
	case o.Key != "":
		return startUpdate(t, o.System, o.Record, o.Key)
	}
	return startRemoteRecord(t, o.System, o.Record, 0, waits.PriorityOfCreate(o.Fresh, creates))
}

// enqueueOffer queues the record of o. With CauseFeed, the scheduler later tries to write the record from its shadow, without a
// read.
func enqueueOffer(t *txn.Txn, o txn.Offer) error {
	cause := model.CauseOther
	if sys := t.Config.Systems[o.System]; o.Key != "" && stages.CanWriteFromShadow(&sys.Capabilities) {
		cause = model.CauseFeed
	}
	return waits.EnqueueItem(t, o.System, itemOf(o), t.Now, o.Fresh, cause)
}

// itemOf returns the queue's item for o: the local record if there is a link, and otherwise the shared record.
func itemOf(o txn.Offer) model.Item {
	if o.Key == "" {
		return model.RecordItem(o.Record)
	}
	return model.KeyItem(o.Key)
}
