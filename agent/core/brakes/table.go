package brakes

import (
	"math"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// The defaults for a system with connectors.Capabilities.Table. Applications change many rows an hour, so the
// hourly limits are only a backstop. What marks an accident is that nearly all rows change at once.
const (
	minTableDeletes = 1000    // rows per hour
	minTableChanges = 100_000 // values per hour

	// accidentPercent of the rows make an accident, in a table with at least this many rows.
	accidentPercent    = 80
	minRowsForDeletion = 20
	minRowsForChange   = 1000
)

// tableLimit returns the default hourly limit for a table that has the given number of synced rows, after
// counted changes. New rows destroy nothing, and a first load may have any size.
func tableLimit(kind model.BrakeKind, rows, counted uint64) uint64 {
	switch kind {
	case model.BrakeDeleteOut, model.BrakeDeleteIn:
		return max(minTableDeletes, (rows+counted)/2)
	case model.BrakeChangeOut, model.BrakeChangeIn:
		return max(minTableChanges, rows)
	default:
		return math.MaxUint64
	}
}

// accidents returns the brakes that the sample of a table with the given number of synced rows engages.
func accidents(s model.Sample, rows int) (kinds []model.BrakeKind) {
	nearlyAll := func(n int) bool { return n > 0 && 100*n >= accidentPercent*s.Size }
	if s.Size >= minRowsForDeletion && nearlyAll(s.Missing) {
		kinds = append(kinds, model.BrakeDeleteOut)
	}
	if rows >= minRowsForChange && nearlyAll(s.Changed) {
		kinds = append(kinds, model.BrakeChangeOut)
	}
	return kinds
}

// HandleSampled engages a brake if nearly all rows of a table were deleted or changed, so that none of those
// changes is sent. A limit in the binding replaces this rule.
func HandleSampled(t *txn.Txn, e event.Sampled) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	linked, inactive, err := shadow.Count(t.Tx, e.System)
	if err != nil {
		return err
	}
	for _, kind := range accidents(e.Sample, linked-inactive) {
		if t.Config.Systems[e.System].Brakes[kind] != 0 {
			continue
		}
		if err := EngageOutgoing(t, e.System, kind); err != nil {
			return err
		}
	}
	return nil
}

// EngageOutgoing engages a brake before it has counted anything, unless the system cannot send such changes anyway.
func EngageOutgoing(t *txn.Txn, system string, kind model.BrakeKind) error {
	if kind == model.BrakeDeleteOut && !t.PactOf(system).MayDelete(t.Config.Site) {
		return nil
	}
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil {
		return err
	}
	return engage(t, system, kind, st)
}
