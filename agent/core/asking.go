package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

const tableAsking = '?' // system, code -> how many holds ask a person

const askingVersion = 1

// CountAlertingHolds counts the holds that ask a person: they are not quiet, and nobody said a word
// on them. of is nothing for all, a system, or a system and a code. It reads a row for
// each code, though a brake may hold a million records.
func CountAlertingHolds(tx store.Tx, of ...string) (n int, err error) {
	err = tx.Scan(pack.Key(tableAsking, of...), nil, func(_, b []byte) error {
		some, err := decodeAsking(b)
		n += some
		return err
	})
	return n, err
}

func decodeAsking(b []byte) (int, error) {
	r := pack.NewReader(b, askingVersion)
	return int(r.Int()), r.Close("count of holds")
}

// countAsking adds n to the count of a hold, if that asks: -1 before it or the word on
// it changes, 1 afterwards.
func (s *step) countAsking(h *Hold, n int) error {
	if _, said, err := ResolutionOf(s.tx, h); err != nil || said || h.Quiet {
		return err
	}
	row, had := pack.Key(tableAsking, h.System, h.Code), 0
	b, ok, err := s.tx.Get(row)
	if ok {
		had, err = decodeAsking(b)
	}
	if err != nil {
		return err
	}
	return s.setAsking(row, had+n)
}

func (s *step) setAsking(row []byte, n int) error {
	w := pack.NewWriter(askingVersion)
	w.Int(int64(n))
	return s.tx.Set(row, w.Bytes())
}

// recountAsking counts all holds, which an older store has not.
func (s *step) recountAsking() error {
	causes, err := HoldGroups(s.tx)
	rows := map[string]int{}
	for i := range causes {
		c := &causes[i]
		rows[string(pack.Key(tableAsking, c.System, c.Code))] += c.Holds - c.Quiet - c.Resolved
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		err = errors.Join(err, s.setAsking([]byte(row), rows[row]))
	}
	return err
}
