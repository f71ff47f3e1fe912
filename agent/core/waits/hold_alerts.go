package waits

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file counts and groups holds for the inbox and the metrics. Holds have the same cause if one action would fix them all,
// such as adding a missing mapping. An operator may acknowledge a hold, which silences it, or skip it, which discards its change.

// CountAlerting counts the holds that need an operator. These are the holds that are neither quiet, nor acknowledged, nor
// skipped. keyParts narrows the count: it is empty for all holds, or a system, or a system and a code. CountAlerting reads one
// row per cause rather than one row per hold, because a brake may hold a million records.
func CountAlerting(tx store.Tx, keyParts ...string) (n int, err error) {
	err = table.AlertCounts.Range(keyParts...).Scan(tx, func(_ table.Key, count *agentv1.AlertCount) error {
		n += int(count.Holds)
		return nil
	})
	return n, err
}

// CountAlertingByCode counts the alerting holds of all systems by code. It omits the codes without such holds.
func CountAlertingByCode(tx store.Tx) (map[string]uint32, error) {
	return countAlertingBy[uint32](tx, 1)
}

// CountAlertingByCause is like CountAlertingByCode, but counts by [model.Hold.Cause].
func CountAlertingByCause(tx store.Tx) (map[string]int, error) {
	return countAlertingBy[int](tx, 2)
}

// CountAlertingBySystem counts the alerting holds by system, and then by code. It omits the codes without such holds.
func CountAlertingBySystem(tx store.Tx) (map[string]map[string]int, error) {
	counts := map[string]map[string]int{}
	return counts, table.AlertCounts.Range().Scan(tx, func(key table.Key, count *agentv1.AlertCount) error {
		if count.Holds == 0 {
			return nil
		}
		system, code := key.Text(0), key.Text(1)
		if counts[system] == nil {
			counts[system] = map[string]int{}
		}
		counts[system][code] += int(count.Holds)
		return nil
	})
}

// countAlertingBy sums the rows of AlertCounts by one part of their key. The parts are the system (0), the code (1) and the
// cause (2).
func countAlertingBy[N int | uint32](tx store.Tx, part int) (map[string]N, error) {
	counts := map[string]N{}
	return counts, table.AlertCounts.Range().Scan(tx, func(key table.Key, count *agentv1.AlertCount) error {
		if count.Holds > 0 {
			counts[key.Text(part)] += N(count.Holds)
		}
		return nil
	})
}

// HoldGroup summarizes the holds that have one cause.
type HoldGroup struct {
	Cause    string // see model.Hold.Cause
	System   string
	Field    crdt.Field // see model.Hold.PactField; "" for whole records and brakes
	Code     string
	Outgoing bool
	Holds    int // the number of all holds in the group
	Resolved int // the number of holds that are acknowledged or skipped, and not quiet
	Skipped  int // the number of resolved holds that are skipped
	Quiet    int // the number of quiet holds
	// OldestMillis is when the oldest hold was opened.
	OldestMillis int64
	// Example is the oldest hold.
	Example      model.Hold
	NewestMillis int64 // when the newest hold was opened
	// Pending counts the quiet holds that are neither the intended effect of a setting, such as a size limit for files, nor
	// acknowledged or skipped.
	Pending int
	// OldestPending is the oldest of the pending holds.
	OldestPending model.Hold
}

// HoldGroups reads all holds and returns their groups, sorted by system, field, code, direction and cause.
func HoldGroups(tx store.Tx) ([]HoldGroup, error) {
	index := map[string]int{}
	var out []HoldGroup
	err := EachDecided(tx, "", nil, func(h model.Hold, d model.Decision) error {
		cause := h.Cause()
		i, ok := index[cause]
		if !ok {
			i = len(out)
			index[cause] = i
			out = append(out, HoldGroup{Cause: cause, System: h.System, Field: h.CauseField(), Code: h.Code, Outgoing: h.Outgoing})
		}
		out[i].add(&h, d)
		return nil
	})
	slices.SortFunc(out, func(a, b HoldGroup) int {
		outgoing := 0
		switch {
		case a.Outgoing && !b.Outgoing:
			outgoing = 1
		case b.Outgoing && !a.Outgoing:
			outgoing = -1
		}
		return cmp.Or(strings.Compare(a.System, b.System), cmp.Compare(a.Field, b.Field),
			strings.Compare(a.Code, b.Code), outgoing, strings.Compare(a.Cause, b.Cause))
	})
	return out, err
}

// add counts h in the group. d is the last decision on the field of h.
func (g *HoldGroup) add(h *model.Hold, d model.Decision) {
	if g.Holds == 0 || h.SinceMillis < g.OldestMillis {
		g.OldestMillis, g.Example = h.SinceMillis, *h
	}
	g.NewestMillis = max(g.NewestMillis, h.SinceMillis)
	g.Holds++
	switch resolved := d.Resolves(h); {
	case h.Quiet:
		if g.Quiet++; resolved || h.IsIntended() {
			break
		}
		if g.Pending++; g.Pending == 1 || h.SinceMillis < g.OldestPending.SinceMillis {
			g.OldestPending = *h
		}
	case resolved:
		if g.Resolved++; d.Kind == model.Skipped {
			g.Skipped++
		}
	}
}
