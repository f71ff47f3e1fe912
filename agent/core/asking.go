package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

const tableAlertCount = '?' // system, code -> how many holds ask a person

const alertCountVersion = 1

// CountAlertingHolds counts the holds that ask a person: they are not quiet, and nobody said a word
// on them. of is nothing for all, a system, or a system and a code. It reads a row for
// each code, though a brake may hold a million records.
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

// adjustAlertCount adds n to the count of a hold, if that asks: -1 before it or the word on
// it changes, 1 afterwards.
func (s *step) adjustAlertCount(h *Hold, n int) error {
	if _, resolved, err := ResolutionOf(s.tx, h); err != nil || resolved || h.Quiet {
		return err
	}
	row, old := pack.Key(tableAlertCount, h.System, h.Code), 0
	b, ok, err := s.tx.Get(row)
	if ok {
		old, err = decodeAlertCount(b)
	}
	if err != nil {
		return err
	}
	return s.putAlertCount(row, old+n)
}

func (s *step) putAlertCount(row []byte, n int) error {
	w := pack.NewWriter(alertCountVersion)
	w.Int(int64(n))
	return s.tx.Set(row, w.Bytes())
}

// rebuildAlertCounts counts all holds, which an older store has not.
func (s *step) rebuildAlertCounts() error {
	groups, err := HoldGroups(s.tx)
	rows := map[string]int{}
	for i := range groups {
		c := &groups[i]
		rows[string(pack.Key(tableAlertCount, c.System, c.Code))] += c.Holds - c.Quiet - c.Resolved
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		err = errors.Join(err, s.putAlertCount([]byte(row), rows[row]))
	}
	return err
}
