package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

const tableAlertCount = '?' // system, code -> number of alerting holds

const alertCountVersion = 1

// CountAlertingHolds counts the holds that need an operator: those that are not quiet and have no
// Resolution. keyParts is empty for all holds, or a system, or a system and a code. It reads one
// row per code rather than one per hold, because a brake may hold a million records.
func CountAlertingHolds(tx store.Tx, keyParts ...string) (n int, err error) {
	err = tx.Scan(pack.Key(tableAlertCount, keyParts...), nil, func(_, b []byte) error {
		count, err := decodeAlertCount(b)
		n += count
		return err
	})
	return n, err
}

func decodeAlertCount(b []byte) (int, error) {
	r := pack.NewReader(b, alertCountVersion)
	return int(r.Int()), r.Close("count of holds")
}

// adjustAlertCount adds n to the count for h if h is alerting. Callers pass -1 before they change
// the hold or its resolution, and 1 afterwards.
func (t *step) adjustAlertCount(h *Hold, n int) error {
	if _, resolved, err := ResolutionOf(t.tx, h); err != nil || resolved || h.Quiet {
		return err
	}
	row, old := pack.Key(tableAlertCount, h.System, h.Code), 0
	b, ok, err := t.tx.Get(row)
	if ok {
		old, err = decodeAlertCount(b)
	}
	if err != nil {
		return err
	}
	return t.putAlertCount(row, old+n)
}

func (t *step) putAlertCount(row []byte, n int) error {
	w := pack.NewWriter(alertCountVersion)
	w.Int(int64(n))
	return t.tx.Set(row, w.Bytes())
}

// rebuildAlertCounts recomputes the counts from all holds.
func (t *step) rebuildAlertCounts() error {
	groups, err := HoldGroups(t.tx)
	rows := map[string]int{}
	for i := range groups {
		c := &groups[i]
		rows[string(pack.Key(tableAlertCount, c.System, c.Code))] += c.Holds - c.Quiet - c.Resolved
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		err = errors.Join(err, t.putAlertCount([]byte(row), rows[row]))
	}
	return err
}
