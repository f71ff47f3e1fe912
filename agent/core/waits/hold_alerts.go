package waits

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// CountAlerting counts the holds that need an operator: those that are not quiet and have no
// Resolution. keyParts is empty for all holds, or a system, or a system and a code. It reads one
// row per cause rather than one per hold, because a brake may hold a million records.
func CountAlerting(tx store.Tx, keyParts ...string) (n int, err error) {
	err = table.AlertCounts.Range(keyParts...).Scan(tx, func(_ table.Key, count *agentv1.AlertCount) error {
		n += int(count.Holds)
		return nil
	})
	return n, err
}

// CountCauses counts the causes of the holds that CountAlerting counts; see [Hold.Cause].
func CountCauses(tx store.Tx, keyParts ...string) (n int, err error) {
	err = table.AlertCounts.Range(keyParts...).Scan(tx, func(_ table.Key, count *agentv1.AlertCount) error {
		if count.Holds > 0 {
			n++
		}
		return nil
	})
	return n, err
}

// CountAlertingByCode is like CountAlerting for all holds. It omits the codes that have none.
func CountAlertingByCode(tx store.Tx) (map[string]uint32, error) {
	counts := map[string]uint32{}
	return counts, table.AlertCounts.Range().Scan(tx, func(key table.Key, count *agentv1.AlertCount) error {
		if count.Holds > 0 {
			counts[key.Text(1)] += uint32(count.Holds)
		}
		return nil
	})
}

// CountAlertingByCause is like CountAlertingByCode, by [Hold.Cause].
func CountAlertingByCause(tx store.Tx) (map[string]int, error) {
	counts := map[string]int{}
	return counts, table.AlertCounts.Range().Scan(tx, func(key table.Key, count *agentv1.AlertCount) error {
		if count.Holds > 0 {
			counts[key.Text(2)] += int(count.Holds)
		}
		return nil
	})
}

// HasEverAlerted reports whether any system has had an alerting hold whose code starts with prefix.
func HasEverAlerted(tx store.Tx, prefix string) (found bool, err error) {
	err = table.AlertCounts.Range().Keys(tx, func(key table.Key) error {
		found = found || strings.HasPrefix(key.Text(1), prefix)
		return nil
	})
	return found, err
}

// adjustAlertCount adds n to the count for h if h is alerting. Callers pass -1 before they change
// the hold or its resolution, and 1 afterwards.
func adjustAlertCount(t *txn.Txn, h *Hold, n int64) error {
	if _, resolved, err := ResolutionOf(t.Tx, h); err != nil || resolved || h.Quiet {
		return err
	}
	row := table.AlertCounts.At(h.System, h.Code, h.Cause())
	count, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	count.Holds += n
	return row.Put(t.Tx, count)
}

// RefusalGroup summarizes the holds that have one cause.
type RefusalGroup struct {
	Cause    string // see Hold.Cause
	System   string
	Field    crdt.Field // see Hold.PactField; "" for whole records and brakes
	Code     string
	Outgoing bool
	Holds    int // number of holds
	Resolved int // of these, acknowledged or skipped
	Skipped  int // of the resolved holds, skipped
	Quiet    int // of all holds, quiet
	// OldestMillis is when the oldest hold was opened. Example is that hold.
	OldestMillis int64
	Example      Hold
	NewestMillis int64 // when the newest hold was opened
	// Pending counts the quiet holds that are neither intended nor resolved. OldestPending is one of them.
	Pending       int
	OldestPending Hold
}

// RefusalGroups reads all holds and returns their groups, sorted by system, field, code, direction and cause.
func RefusalGroups(tx store.Tx) ([]RefusalGroup, error) {
	index := map[string]int{}
	var out []RefusalGroup
	err := EachResolved(tx, "", func(h Hold, res *Resolution) error {
		cause := h.Cause()
		i, ok := index[cause]
		if !ok {
			i = len(out)
			index[cause] = i
			out = append(out, RefusalGroup{Cause: cause, System: h.System, Field: h.causeField(), Code: h.Code, Outgoing: h.Outgoing})
		}
		c := &out[i]
		if c.Holds == 0 || h.SinceMillis < c.OldestMillis {
			c.OldestMillis, c.Example = h.SinceMillis, h
		}
		c.NewestMillis = max(c.NewestMillis, h.SinceMillis)
		c.Holds++
		if h.Quiet {
			c.Quiet++
			if res == nil && !h.IsIntended() {
				if c.Pending++; c.Pending == 1 || h.SinceMillis < c.OldestPending.SinceMillis {
					c.OldestPending = h
				}
			}
		} else if res != nil {
			c.Resolved++
			if res.Skip {
				c.Skipped++
			}
		}
		return nil
	})
	sortGroups(out)
	return out, err
}

func sortGroups(all []RefusalGroup) {
	slices.SortFunc(all, func(a, b RefusalGroup) int {
		outgoing := 0
		switch {
		case a.Outgoing && !b.Outgoing:
			outgoing = 1
		case b.Outgoing && !a.Outgoing:
			outgoing = -1
		}
		return cmp.Or(strings.Compare(a.System, b.System), strings.Compare(string(a.Field), string(b.Field)),
			strings.Compare(a.Code, b.Code), outgoing, strings.Compare(a.Cause, b.Cause))
	})
}
