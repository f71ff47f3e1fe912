package txn

import "slices"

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
		t.unscheduled = slices.Delete(t.unscheduled, done, done+1)
	}
	return len(t.unscheduled) > 0, nil
}

// RenewBudget gives the next record of a step a write budget of its own.
func (t *Txn) RenewBudget() { t.spentBytes = 0 }
