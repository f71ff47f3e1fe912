package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A guess is a value that fills an empty field, but replaces no value that a person has entered. It is either the first value of a
// field in connectors.Record.Guessed, or that of a field in model.System.Seeds. A guess is dated before all edits, so that it loses
// the merge and the initial sync, and other sites recognize it by that date.

var guessTime = time.Date(1971, time.January, 1, 0, 0, 0, 0, time.UTC)

// isSeed reports whether f is sent only when its record is shared.
func isSeed(p *FieldPlanner, f crdt.Field) bool { return slices.Contains(p.Sys.Seeds, f) }

// hasGuess reports whether the first read of a record has a guess in f.
func hasGuess(p *FieldPlanner, r *connectors.Record, f crdt.Field) bool {
	return isSeed(p, f) || slices.ContainsFunc(r.Guessed, func(name string) bool { return slices.Contains(p.Locals(f), name) })
}

// keepsValueFromGuess reports whether the version in r is a guess, and the record has a value of its own.
func keepsValueFromGuess(observed model.Tuple, r *Register) bool {
	const clockMargin = 30 * 24 * time.Hour
	return time.UnixMilli(r.Op.Stamp.Millis()).Sub(guessTime).Abs() < clockMargin && !isEmpty(observed)
}
