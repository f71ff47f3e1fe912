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

// This file has the brakes with an hourly limit. A brake counts one kind of change in one system, such as outgoing deletes. When
// the count reaches the limit, the brake engages, and further changes are held until an operator decides.
//
// A window is the hour in which a brake counts. It begins with the first change after the previous window has ended.
// BrakeRestored has no limit and no window: it holds every record that a restore from a backup has set back.

// Default hourly limits, for the kinds that System.Brakes does not set. A table has no default limits. The limit for deletes is
// the number of linked records divided by deleteLimitDivisor, clamped to [minDeleteLimit, maxDeleteLimit].
const (
	maxDeleteLimit     = 50
	minDeleteLimit     = 10
	deleteLimitDivisor = 20
	defaultBrakeLimit  = 10_000
)

// unlimited is the result of BrakeRemaining for a brake that has no hourly limit and is not engaged.
const unlimited = math.MaxUint64

// hourMillis is the length of the window in which a brake counts.
const hourMillis = int64(60 * 60 * 1000)

// hasHourlyLimit reports whether a brake counts the changes of a system.
func hasHourlyLimit(t *txn.Txn, system string, kind model.BrakeKind) bool {
	configured := t.Config.Systems[system].Brakes[kind]
	return configured > 0 || configured != model.BrakeOff && !t.Config.Systems[system].Capabilities.Table
}

// hourlyLimit returns the limit of a brake for which hasHourlyLimit is true. fixed is the limit that was stored earlier in the
// current window, or 0. If set, it takes the place of the default limit for deletes, which depends on the number of records.
func hourlyLimit(t *txn.Txn, system string, kind model.BrakeKind, fixed uint64) (uint64, error) {
	if configured := t.Config.Systems[system].Brakes[kind]; configured > 0 {
		return uint64(configured), nil
	}
	if kind != model.BrakeDeleteOut && kind != model.BrakeDeleteIn {
		return defaultBrakeLimit, nil
	}
	linked, _, err := shadow.Count(t.Tx, system)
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
	if !hasHourlyLimit(t, system, kind) {
		return unlimited, nil
	}
	count, fixed := st.Count, st.Limit
	if isNewHour(t, st) {
		count, fixed = 0, 0
	}
	limit, err := hourlyLimit(t, system, kind, fixed)
	return limit - min(limit, count), err
}

// isNewHour reports whether the window of a brake has ended, or the clock was set back to before its start.
func isNewHour(t *txn.Txn, st *agentv1.Brake) bool {
	return t.Now-st.WindowStartMillis >= hourMillis || t.Now < st.WindowStartMillis
}

// CountForBrake counts a change, if the brake has an hourly limit. If [BrakeRemaining] is zero, it engages the brake instead.
func CountForBrake(t *txn.Txn, system string, kind model.BrakeKind) error {
	remaining, err := BrakeRemaining(t, system, kind)
	if err != nil {
		return err
	}
	if remaining == unlimited {
		return nil
	}
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil {
		return err
	}
	if !st.Engaged && kind != model.BrakeRestored && isNewHour(t, st) {
		st.WindowStartMillis, st.Count, st.Limit = t.Now, 0, 0
	}
	if remaining == 0 {
		return engage(t, system, kind, st, nil)
	}
	// This is the limit that BrakeRemaining has applied.
	limit := st.Count + remaining
	// Store the limit for the rest of the window, so that records that are shared meanwhile do not raise it. Up to
	// minDeleteLimit, the count is within any default limit.
	if st.Count++; st.Count > minDeleteLimit {
		st.Limit = limit
	}
	return brakeRow(system, kind).Put(t.Tx, st)
}

// engage engages a brake, unless it is engaged already. If guard is nil, the brake stops all changes of its kind until an
// operator decides. Otherwise it stops only the changes of one SQL statement; see [HandleSampled].
func engage(t *txn.Txn, system string, kind model.BrakeKind, st *agentv1.Brake, guard *agentv1.Guard) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis, st.Guard = true, t.Now, guard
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
