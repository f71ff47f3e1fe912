package waits

import (
	"maps"
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Default hourly limits, for kinds that System.Brakes does not set. The limit for deletes is the
// number of linked records divided by deleteLimitDivisor, clamped to [minDeleteLimit,
// maxDeleteLimit].
const (
	maxDeleteLimit     = 50
	minDeleteLimit     = 10
	deleteLimitDivisor = 20
	defaultBrakeLimit  = 10_000
)

// hourMillis is the length of the window in which a brake counts.
const hourMillis = int64(60 * 60 * 1000)

// ApplyBrake counts the change that h describes against a brake. If the brake stops the change,
// Apply opens the hold and returns true. The hold stays until an operator resolves it: a brake
// that reset itself would only spread the damage over the day.
func ApplyBrake(t *txn.Txn, kind model.BrakeKind, h model.Hold) (bool, error) {
	h.Code = kind.Code()
	if passed, err := UsePass(t, kind, &h); err != nil || passed {
		return false, err
	}
	if old, ok, err := LoadHold(t, h.System, h.Record, h.Field); err != nil {
		return false, err
	} else if ok && old.Code == h.Code && old.Version == h.Version {
		return true, OpenHold(t, h)
	} else if old.IsRefusal() && old.Version == h.Version {
		return false, nil // the first attempt was counted
	}
	st, err := brakeRow(h.System, kind).Load(t.Tx)
	if err != nil {
		return false, err
	}
	if exceeded, err := countChange(t, h.System, kind, st); err != nil || !exceeded {
		return false, err
	}
	if err := OpenHold(t, h); err != nil {
		return true, err
	}
	return true, engage(t, h.System, kind, st)
}

// countChange counts one change. It returns true, without counting, if the change must be
// stopped.
func countChange(t *txn.Txn, system string, kind model.BrakeKind, st *agentv1.Brake) (exceeded bool, err error) {
	if st.Engaged || kind == model.BrakeRestored {
		return true, nil
	}
	if t.Now-st.WindowStartMillis >= hourMillis || t.Now < st.WindowStartMillis {
		st.WindowStartMillis, st.Count, st.Limit = t.Now, 0, 0
	}
	limit, err := hourlyLimit(t, system, kind, st)
	if err != nil || st.Count >= limit {
		return true, err
	}
	st.Count++
	return false, brakeRow(system, kind).Put(t.Tx, st)
}

// hourlyLimit returns the hourly limit of a brake. A limit that depends on the number of records is
// cached in st for the rest of the window.
func hourlyLimit(t *txn.Txn, system string, kind model.BrakeKind, st *agentv1.Brake) (uint64, error) {
	switch configured := t.Config.Systems[system].Brakes[kind]; {
	case configured < 0:
		return math.MaxUint64, nil
	case configured > 0:
		return uint64(configured), nil
	case t.Config.Systems[system].Capabilities.Table:
		linked, inactive, err := shadow.Count(t.Tx, system)
		return tableLimit(kind, uint64(linked-inactive), st.Count), err //nolint:gosec // not negative
	case kind != model.BrakeDeleteOut && kind != model.BrakeDeleteIn:
		return defaultBrakeLimit, nil
	case st.Count < minDeleteLimit:
		return minDeleteLimit, nil
	case st.Limit == 0:
		linked, _, err := shadow.Count(t.Tx, system)
		if err != nil {
			return 0, err
		}
		st.Limit = min(maxDeleteLimit, max(minDeleteLimit, uint64(linked)/deleteLimitDivisor))
	}
	return st.Limit, nil
}

// RemainingCreates returns how many more local records a system may share in the current window
// before its brake engages.
func RemainingCreates(tx store.Tx, cfg *model.Config, system string, nowMillis int64) (uint64, error) {
	return BrakeRemaining(txn.New(tx, cfg, nowMillis), system, model.BrakeCreateOut)
}

// BrakeRemaining returns how many more changes a brake allows in the current window. It is not for deletes, whose limit
// changes with their number.
func BrakeRemaining(t *txn.Txn, system string, kind model.BrakeKind) (uint64, error) {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil || st.Engaged {
		return 0, err
	}
	count := st.Count
	if t.Now-st.WindowStartMillis >= hourMillis || t.Now < st.WindowStartMillis {
		count = 0
	}
	limit, err := hourlyLimit(t, system, kind, st)
	return limit - min(limit, count), err
}

// CountForBrake counts a change of a field, or engages the brake if [BrakeRemaining] is zero. The plan opens the hold.
func CountForBrake(t *txn.Txn, system string, kind model.BrakeKind) error {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil {
		return err
	}
	if exceeded, err := countChange(t, system, kind, st); err != nil || !exceeded {
		return err
	}
	return engage(t, system, kind, st)
}

// engage engages a brake, which then stops all changes of its kind.
func engage(t *txn.Txn, system string, kind model.BrakeKind, st *agentv1.Brake) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis = true, t.Now
	t.AddEffect(effect.Notice{Kind: effect.NoticeBraked, System: system, Pact: t.Config.Systems[system].Binding.Pact(), Code: kind.Code()})
	return brakeRow(system, kind).Put(t.Tx, st)
}

// ResetBrake disengages a brake and clears its count.
func ResetBrake(t *txn.Txn, system string, kind model.BrakeKind) error {
	return brakeRow(system, kind).Delete(t.Tx)
}

// EngagedBrakes returns the time in Unix milliseconds at which each engaged brake engaged, by system.
func EngagedBrakes(tx store.Tx) (map[string]map[model.BrakeKind]int64, error) {
	all := map[string]map[model.BrakeKind]int64{}
	return all, table.Brakes.Range().Scan(tx, func(key table.Key, st *agentv1.Brake) error {
		if system := key.Text(0); st.Engaged {
			if all[system] == nil {
				all[system] = map[model.BrakeKind]int64{}
			}
			all[system][model.BrakeKind(key.Text(1))] = st.SinceMillis
		}
		return nil
	})
}

// ReplaceEngaged engages exactly the brakes that [EngagedBrakes] returned for another store. Their holds are
// opened as the changes are found again.
func ReplaceEngaged(tx store.Tx, next map[string]map[model.BrakeKind]int64) error {
	old, err := EngagedBrakes(tx)
	if err != nil {
		return err
	}
	for _, system := range slices.Sorted(maps.Keys(old)) {
		for _, kind := range slices.Sorted(maps.Keys(old[system])) {
			if err := brakeRow(system, kind).Delete(tx); err != nil {
				return err
			}
		}
	}
	for _, system := range slices.Sorted(maps.Keys(next)) {
		for _, kind := range slices.Sorted(maps.Keys(next[system])) {
			if err := brakeRow(system, kind).Put(tx, &agentv1.Brake{Engaged: true, SinceMillis: next[system][kind]}); err != nil {
				return err
			}
		}
	}
	return nil
}

var states = table.Brakes.Buffered()

func brakeRow(system string, kind model.BrakeKind) table.Row[*agentv1.Brake] {
	return states.At(system, string(kind))
}
