package txn

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// While a step handles its event, it collects the work to start at its end: the records that need a write, and the systems whose
// queues need a look. This file keeps both lists.

// Offer is a record that a system has to create or update, because of registers from the feed.
type Offer struct {
	System string
	Record crdt.RecordID
	Key    connectors.Key // "" if the record is not linked
	Fresh  bool           // the record was shared recently, and goes ahead of bulk loads
}

// Offer makes the step either start the write for o, or queue its record. Most writes thus need no
// rows in the queue.
func (t *Txn) Offer(o Offer) {
	if !slices.Contains(t.offers[max(0, len(t.offers)-8):], o) { // a record's registers mostly arrive together
		t.offers = append(t.offers, o)
	}
}

// TakeOffers returns and forgets the offers of the step. The list may have duplicates.
func (t *Txn) TakeOffers() []Offer {
	offers := t.offers
	t.offers = nil
	return offers
}

// RequestScheduling makes the step end by starting the due work of a system. The other systems are
// left alone, so that a step costs the same with any number of them.
func (t *Txn) RequestScheduling(system string) {
	if i, found := slices.BinarySearch(t.unscheduled, system); !found {
		t.unscheduled = slices.Insert(t.unscheduled, i, system)
	}
}

// RunScheduling calls schedule once for each requested system, in the order of their names. again is true if one of the calls
// has made a request for a system whose turn had passed. The caller must then run the scheduling again.
func (t *Txn) RunScheduling(schedule func(system string) error) (again bool, err error) {
	for done := 0; done < len(t.unscheduled); {
		system := t.unscheduled[done]
		if err := schedule(system); err != nil {
			return false, err
		}
		done, _ = slices.BinarySearch(t.unscheduled, system)
		// Remove the system from the list by shifting the names before it. Few names precede it, and hundreds may follow.
		copy(t.unscheduled[1:], t.unscheduled[:done])
		t.unscheduled = t.unscheduled[1:]
	}
	return len(t.unscheduled) > 0, nil
}

// RenewBudget resets the step's write budget, which limits how much is stored for one record. The next record thus gets a full
// budget.
func (t *Txn) RenewBudget() { t.spentBytes = 0 }
