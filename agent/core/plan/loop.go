package plan

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// In a sync loop, each write of a field is followed by a local edit, whose write at another site is followed by an
// edit there. Automation rules and undeclared normalization can do that forever without identifying themselves, so
// loops are detected by timing. Tables need more evidence; see stopIfRowLoops.

const (
	// maxLoopDelay is how soon after the agent's write an edit counts as a reaction to it.
	maxLoopDelay = time.Minute
	// maxRoundTime is the time between two written versions at which the count starts over.
	maxRoundTime = 10 * time.Minute
	// maxRounds is the round in which a reaction is held.
	maxRounds = 10
)

// Loop counts the consecutive writes of a field that got a quick reaction.
type Loop = agentv1.SyncLoop

// detectLoop counts a local edit of f if it is a reaction to the agent's write, and holds the tenth in a row. The
// hold lasts until the field changes again or an operator resolves it. One slower edit resets the count.
func detectLoop(p *FieldPlanner, f crdt.Field, observed model.Tuple, when EditTime) (held bool) {
	if p.Sys.Capabilities.Table {
		return stopIfRowLoops(p, f, observed)
	}
	sh := p.Shadow.Fields.Get(f)
	if sh.WroteMillis == 0 {
		return false // the edit follows another edit, not a write
	}
	s, digest := p.Loops[f], observed.Digest()
	_, hasHold := fieldHold(p, f)
	// An unexplained read-back is a reaction even if a debounce delayed its capture.
	reaction := cmp.Or(model.Millis(when.At), p.systemNow())-sh.WroteMillis <= maxLoopDelay.Milliseconds() || digest == sh.EchoObserved
	switch {
	case s != nil && crdt.Stamp(s.Written) == sh.Version.Stamp && (hasHold || reaction): // already counted
	case reaction:
		s = nextRound(s, sh.Version.Stamp, digest)
		setLoop(p, f, s)
	case s != nil:
		setLoop(p, f, nil)
		return false
	}
	if s == nil || s.HeldDigest != digest {
		return false
	}
	holdLocalEdit(p, f, model.BrakeSyncLoop.Code(),
		"this field changed right after each of the last ten writes, which looks like a sync loop; edit the field or retry to resume", false)
	return true
}

// nextRound returns the count after a reaction to the version written. prev may be nil. digest identifies the reaction.
func nextRound(prev *Loop, written crdt.Stamp, digest string) *Loop {
	s := &Loop{Count: 1, Written: uint64(written)}
	if prev != nil {
		if age := written.Millis() - crdt.Stamp(prev.Written).Millis(); age >= 0 && age < maxRoundTime.Milliseconds() {
			s.Count += prev.Count
		}
	}
	if s.Count >= maxRounds {
		s.HeldDigest = digest
	}
	return s
}

func setLoop(p *FieldPlanner, f crdt.Field, l *Loop) {
	SetInMap(&p.Loops, f, l)
	p.Do(SetLoop{f, l})
}
