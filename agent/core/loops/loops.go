// Package loops stops sync loops.
//
// In a sync loop, each write of a field is followed by a local edit, whose write at another site is
// followed by an edit there. Automation rules and undeclared normalization can do that forever
// without identifying themselves, so loops are detected by timing: [Detect] counts the consecutive
// writes of a field that got a quick reaction, and holds the tenth reaction. One slower edit resets
// the count.
//
// The package owns table.SyncLoops.
package loops

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const (
	// maxReactionDelay is how soon after the agent's write an edit counts as a reaction to it.
	maxReactionDelay = time.Minute
	// maxRoundTime is the time between two written versions at which the count starts over.
	maxRoundTime = 10 * time.Minute
	// maxRounds is the round in which a reaction is held.
	maxRounds = 10
)

// Detect counts a local edit of f if it is a reaction to the agent's write, and holds it if it is
// part of a loop. The hold lasts until the field changes again or an operator resolves it.
func Detect(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, when history.EditTime) (held bool, err error) {
	sh := rc.Shadow.Fields.Get(f)
	if sh.WroteMillis == 0 {
		return false, nil // the edit follows another edit, not a write
	}
	row := table.SyncLoops.At(rc.System, table.ID(rc.Shadow.ID), string(f))
	s, counting, err := row.Get(t.Tx)
	if err != nil {
		return false, err
	}
	_, hasHold, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil {
		return false, err
	}
	digest := model.Digest(observed)
	at := cmp.Or(model.Millis(when.At), t.SystemNow(rc.ClockAhead))
	// An unexplained read-back is a reaction even if a debounce delayed its capture.
	reaction := at-sh.WroteMillis <= maxReactionDelay.Milliseconds() || digest == sh.EchoObserved
	switch {
	case counting && crdt.Stamp(s.Written) == sh.Version.Stamp && (hasHold || reaction): // already counted
	case reaction:
		s = next(s, sh.Version.Stamp, digest)
		if err := row.Put(t.Tx, s); err != nil {
			return false, err
		}
	case counting:
		return false, row.Delete(t.Tx)
	}
	if s.GetHeldDigest() != digest {
		return false, nil
	}
	return true, record.HoldLocalEdit(t, rc, f, model.BrakeSyncLoop.Code(),
		"this field changed right after each of the last ten writes, which looks like a sync loop; edit the field or retry the hold to resume", false)
}

// Reset clears the count of a field and enqueues its record, so that it syncs again.
func Reset(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, key connectors.Key) error {
	if err := table.SyncLoops.At(system, table.ID(id), string(f)).Delete(t.Tx); err != nil {
		return err
	}
	return queue.EnqueueAt(t, system, queue.KeyItem(key), t.Now)
}

// next returns the state after a reaction to the version written. digest identifies the reaction.
func next(prev *agentv1.SyncLoop, written crdt.Stamp, digest string) *agentv1.SyncLoop {
	s := &agentv1.SyncLoop{Count: 1, Written: uint64(written)}
	if age := written.Millis() - crdt.Stamp(prev.GetWritten()).Millis(); age >= 0 && age < maxRoundTime.Milliseconds() {
		s.Count += prev.GetCount()
	}
	if s.Count >= maxRounds {
		s.HeldDigest = digest
	}
	return s
}
