package holds

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

const tableAlertCount = '?' // system, code -> number of alerting holds

const alertCountVersion = 1

// CountAlerting counts the holds that need an operator: those that are not quiet and have no
// Resolution. keyParts is empty for all holds, or a system, or a system and a code. It reads one
// row per code rather than one per hold, because a brake may hold a million records.
func CountAlerting(tx store.Tx, keyParts ...string) (n int, err error) {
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

// AdjustAlertCount adds n to the count for h if h is alerting. Callers pass -1 before they change
// the hold or its resolution, and 1 afterwards.
func AdjustAlertCount(t *txn.Txn, h *Hold, n int) error {
	if _, resolved, err := ResolutionOf(t.Tx, h); err != nil || resolved || h.Quiet {
		return err
	}
	row, old := pack.Key(tableAlertCount, h.System, h.Code), 0
	b, ok, err := t.Tx.Get(row)
	if ok {
		old, err = decodeAlertCount(b)
	}
	if err != nil {
		return err
	}
	return putAlertCount(t, row, old+n)
}

func putAlertCount(t *txn.Txn, row []byte, n int) error {
	w := pack.NewWriter(alertCountVersion)
	w.Int(int64(n))
	return t.Tx.Set(row, w.Bytes())
}

// RebuildAlertCounts recomputes the counts from all holds.
func RebuildAlertCounts(t *txn.Txn) error {
	groups, err := Groups(t.Tx)
	rows := map[string]int{}
	for i := range groups {
		c := &groups[i]
		rows[string(pack.Key(tableAlertCount, c.System, c.Code))] += c.Holds - c.Quiet - c.Resolved
	}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		err = errors.Join(err, putAlertCount(t, []byte(row), rows[row]))
	}
	return err
}

// Group summarizes the holds of one system that have the same field, code and direction.
type Group struct {
	System   string
	Field    crdt.Field // "" for whole records
	Code     string
	Outgoing bool
	Holds    int // number of holds
	Resolved int // of these, acknowledged or skipped
	Skipped  int // of the resolved holds, skipped
	Quiet    int // of all holds, quiet
	// OldestMillis is when the oldest hold was opened. Example is that hold.
	OldestMillis int64
	Example      Hold
}

// Groups reads all holds and returns their groups, sorted by system, field, code and direction.
func Groups(tx store.Tx) ([]Group, error) {
	type group struct {
		system   string
		field    crdt.Field
		code     string
		outgoing bool
	}
	index := map[group]int{}
	var out []Group
	err := Each(tx, "", nil, func(h Hold) error {
		res, resolved, err := ResolutionOf(tx, &h)
		if err != nil {
			return err
		}
		g := group{h.System, h.Field, h.Code, h.Outgoing}
		i, ok := index[g]
		if !ok {
			i = len(out)
			index[g] = i
			out = append(out, Group{System: h.System, Field: h.Field, Code: h.Code, Outgoing: h.Outgoing})
		}
		c := &out[i]
		if c.Holds == 0 || h.SinceMillis < c.OldestMillis {
			c.OldestMillis, c.Example = h.SinceMillis, h
		}
		c.Holds++
		if h.Quiet {
			c.Quiet++
		} else if resolved {
			c.Resolved++
			if res.Skip {
				c.Skipped++
			}
		}
		return nil
	})
	sortHoldGroups(out)
	return out, err
}

func sortHoldGroups(all []Group) {
	slices.SortFunc(all, func(a, b Group) int {
		outgoing := 0
		switch {
		case a.Outgoing && !b.Outgoing:
			outgoing = 1
		case b.Outgoing && !a.Outgoing:
			outgoing = -1
		}
		return cmp.Or(strings.Compare(a.System, b.System), strings.Compare(string(a.Field), string(b.Field)),
			strings.Compare(a.Code, b.Code), outgoing)
	})
}
