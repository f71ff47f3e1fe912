// Package loops stops sync loops.
//
// In a sync loop, each write of a field is followed by a local edit, whose write at another site is
// followed by an edit there. Automation rules and undeclared normalization can do that forever
// without identifying themselves, so loops are detected by timing: [Detect] counts the consecutive
// writes of a field that got a quick reaction, and holds the tenth reaction. One slower edit resets
// the count.
//
// The package owns the table of these counts.
package loops

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const (
	// maxReactionDelay is how soon after the agent's write an edit counts as a reaction to it.
	maxReactionDelay = time.Minute
	// maxRoundTime is the time between two written versions at which the count starts over.
	maxRoundTime = 10 * time.Minute
	// maxRounds is the round in which a reaction is held.
	maxRounds = 10
)

const tableSyncLoop = 'E' // system, record, field -> syncLoopState

const syncLoopVersion = 1

// syncLoopState counts the consecutive writes of a field that got a reaction.
type syncLoopState struct {
	Count      uint64
	Written    crdt.Stamp // stamp of the version that was written last
	HeldDigest string     // digest of the reaction to it, if that is held
}

// next returns the state after a reaction to the version written.
func (s syncLoopState) next(written crdt.Stamp, digest string) syncLoopState {
	next := syncLoopState{Count: 1, Written: written}
	if age := written.Millis() - s.Written.Millis(); age >= 0 && age < maxRoundTime.Milliseconds() {
		next.Count += s.Count
	}
	if next.Count >= maxRounds {
		next.HeldDigest = digest
	}
	return next
}

// Detect counts a local edit of f if it is a reaction to the agent's write, and holds it if it is
// part of a loop. The hold lasts until the field changes again or an operator resolves it.
func Detect(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, when model.EditTime) (held bool, err error) {
	sh, key := rc.Shadow.Fields[f], syncLoopKey(rc.System, rc.Shadow.ID, f)
	if sh.WroteMillis == 0 {
		return false, nil // the edit follows another edit, not a write
	}
	s, err := load(t, key)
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
	case s.Count > 0 && s.Written == sh.Version.Stamp && (hasHold || reaction): // already counted
	case reaction:
		s = s.next(sh.Version.Stamp, digest)
		if err := t.Tx.Set(key, encodeSyncLoop(s)); err != nil {
			return false, err
		}
	case s.Count > 0:
		return false, t.Tx.Delete(key)
	}
	if s.HeldDigest != digest {
		return false, nil
	}
	return true, record.HoldLocalEdit(t, rc, f, model.BrakeSyncLoop.Code(),
		"this field changed right after each of the last ten writes, which looks like a sync loop; edit the field or retry the hold to resume", false)
}

// Reset clears the count of a field and enqueues its record, so that it syncs again.
func Reset(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field, key connectors.Key) error {
	if err := t.Tx.Delete(syncLoopKey(system, id, f)); err != nil {
		return err
	}
	return queue.EnqueueAt(t, system, queue.KeyItem(key), t.Now)
}

// load returns the state stored under key, or a zero one.
func load(t *txn.Txn, key []byte) (syncLoopState, error) {
	b, ok, err := t.Tx.Get(key)
	if err != nil || !ok {
		return syncLoopState{}, err
	}
	return decodeSyncLoop(b)
}

func syncLoopKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableSyncLoop, system, string(record[:]), string(f))
}

func encodeSyncLoop(r syncLoopState) []byte {
	w := pack.NewWriter(syncLoopVersion)
	w.Uint(r.Count)
	w.Uint(uint64(r.Written))
	w.String(r.HeldDigest)
	return w.Bytes()
}

func decodeSyncLoop(b []byte) (syncLoopState, error) {
	in := pack.NewReader(b, syncLoopVersion)
	r := syncLoopState{Count: in.Uint(), Written: crdt.Stamp(in.Uint()), HeldDigest: in.String()}
	return r, in.Close("sync loop")
}
