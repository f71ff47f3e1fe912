package waits

import (
	"cmp"
	"math"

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

// hourlyLimit returns the hourly limit of a brake that has counted some changes. fixed is the limit that it had before, or 0.
func hourlyLimit(t *txn.Txn, system string, kind model.BrakeKind, count, fixed uint64) (uint64, error) {
	isTable := t.Config.Systems[system].Capabilities.Table
	switch configured := t.Config.Systems[system].Brakes[kind]; {
	case configured < 0:
		return math.MaxUint64, nil
	case configured > 0:
		return uint64(configured), nil
	case !isTable && kind != model.BrakeDeleteOut && kind != model.BrakeDeleteIn:
		return defaultBrakeLimit, nil
	}
	linked, inactive, err := shadow.Count(t.Tx, system)
	if isTable {
		return tableLimit(kind, uint64(linked-inactive), count), err //nolint:gosec // not negative
	}
	return cmp.Or(fixed, min(maxDeleteLimit, max(minDeleteLimit, uint64(linked)/deleteLimitDivisor))), err
}

// RemainingCreates returns how many more local records a system may share in the current window
// before its brake engages.
func RemainingCreates(tx store.Tx, cfg *model.Config, system string, nowMillis int64) (uint64, error) {
	return BrakeRemaining(txn.New(tx, cfg, nowMillis), system, model.BrakeCreateOut)
}

// BrakeRemaining returns how many more changes a brake allows in the current window.
func BrakeRemaining(t *txn.Txn, system string, kind model.BrakeKind) (uint64, error) {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil || st.Engaged || kind == model.BrakeRestored {
		return 0, err
	}
	count, fixed := st.Count, st.Limit
	if isNewHour(t, st) {
		count, fixed = 0, 0
	}
	limit, err := hourlyLimit(t, system, kind, count, fixed)
	return limit - min(limit, count), err
}

func isNewHour(t *txn.Txn, st *agentv1.Brake) bool {
	return t.Now-st.WindowStartMillis >= hourMillis || t.Now < st.WindowStartMillis
}

// CountForBrake counts a change. If [BrakeRemaining] is zero, it engages the brake instead.
func CountForBrake(t *txn.Txn, system string, kind model.BrakeKind) error {
	remaining, err := BrakeRemaining(t, system, kind)
	if err != nil {
		return err
	}
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil {
		return err
	}
	if !st.Engaged && kind != model.BrakeRestored && isNewHour(t, st) {
		st.WindowStartMillis, st.Count, st.Limit = t.Now, 0, 0
	}
	if remaining == 0 {
		return engage(t, system, kind, st)
	}
	limit := st.Count + remaining
	if st.Count++; st.Count > minDeleteLimit { // records that are shared meanwhile do not raise it
		st.Limit = limit
	}
	return brakeRow(system, kind).Put(t.Tx, st)
}

// engage engages a brake, which then stops all changes of its kind.
func engage(t *txn.Txn, system string, kind model.BrakeKind, st *agentv1.Brake) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis = true, t.Now
	t.AddEffect(effect.Notice{Kind: effect.NoticeBraked, System: system, Pact: t.BindingOf(system).Pact(), Code: kind.Code()})
	return brakeRow(system, kind).Put(t.Tx, st)
}

// ResetBrake disengages a brake and clears its count.
func ResetBrake(t *txn.Txn, system string, kind model.BrakeKind) error {
	return brakeRow(system, kind).Delete(t.Tx)
}

var states = table.Brakes.Buffered()

func brakeRow(system string, kind model.BrakeKind) table.Row[*agentv1.Brake] {
	return states.At(system, string(kind))
}
