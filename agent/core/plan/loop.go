package plan

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file detects sync loops. It starts at detectLoop.
//
// In a sync loop, each write of a field is followed by a local edit. That edit is written to the other system, where it is
// followed by an edit too. For example, a rule in one system raises a ticket's priority, and a rule in the other system lowers
// it. Automation rules and undeclared normalization can do that forever without identifying themselves, so loops are detected by
// timing. A round is one write of the agent together with the reaction to it. Tables need more evidence; see stopIfRowLoops.
//
// Normalization is undeclared if the connector does not say that the system changes the values that it stores.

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

// detectLoop counts a local edit of f if it is a reaction to the agent's write. It holds the tenth reaction in a row, and reports
// whether the edit must not be sent. The hold lasts until the field changes again or an operator resolves it. A single slower
// edit resets the count.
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
	// EchoObserved identifies a read-back that differed from the written value for an unknown reason. It counts as a reaction,
	// even if its capture was delayed to wait for further edits (a debounce). An edit without a known time counts as made now.
	reaction := cmp.Or(model.Millis(when.At), p.systemNow())-sh.WroteMillis <= maxLoopDelay.Milliseconds() || digest == sh.EchoObserved
	switch {
	case s != nil && crdt.Stamp(s.Written) == sh.Version.Stamp && (hasHold || reaction):
		// The reaction to this version was counted by an earlier read.
	case reaction:
		s = nextRound(s, sh.Version.Stamp, digest)
		setLoop(p, f, s)
	case s != nil:
		setLoop(p, f, nil)
		return false
	}
	// HeldDigest identifies the values of the reaction that reached the limit. Other values are a new edit, which is sent.
	if s == nil || s.HeldDigest != digest {
		return false
	}
	holdLocalEdit(p, f, model.BrakeSyncLoop.Code(),
		"this field changed right after each of the last ten writes, which looks like a sync loop; edit the field or retry to resume", false)
	return true
}

// nextRound returns the count after a reaction to the version with the stamp written. prev is the count so far, or nil. digest
// identifies the local values of the reaction.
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
