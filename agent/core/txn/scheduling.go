package txn

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Offer is a record that a system has to create or update, because of registers from the feed.
type Offer struct {
	System string
	Record crdt.RecordID
	Key    connectors.Key // "" if the record is not linked
	Fresh  bool           // see waits.IsFresh
}

// Offer makes the step either start the write for o, or queue its record. Most writes thus need no
// rows in the queue.
func (t *Txn) Offer(o Offer) {
	if !slices.Contains(t.offers[max(0, len(t.offers)-8):], o) { // a record's registers mostly arrive together
		t.offers = append(t.offers, o)
	}
}

// TakeOffers returns and forgets the offers of the step. They may have duplicates.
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

// RunScheduling calls schedule once for each requested system, in the order of their names. It reports
// whether one of the calls made a request for a system whose turn had passed.
func (t *Txn) RunScheduling(schedule func(system string) error) (again bool, err error) {
	for done := 0; done < len(t.unscheduled); {
		system := t.unscheduled[done]
		if err := schedule(system); err != nil {
			return false, err
		}
		done, _ = slices.BinarySearch(t.unscheduled, system)
		copy(t.unscheduled[1:], t.unscheduled[:done]) // few precede it, and hundreds may follow
		t.unscheduled = t.unscheduled[1:]
	}
	return len(t.unscheduled) > 0, nil
}

// RenewBudget gives the next record of a step a write budget of its own.
func (t *Txn) RenewBudget() { t.spentBytes = 0 }
