package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// This file detects sync loops in tables. It starts at stopIfRowLoops.
//
// In a sync loop, a trigger on each side reacts to every write of the agent with an edit. A round is one write together with that
// reaction. But applications on both sides may also update one row all day, so an edit after each write proves nothing in a
// table.
//
// The difference is that a loop stands still while its edit is not sent, and a busy row does not. The agent therefore tests a row
// whose edits and writes keep alternating: it delays the row's edit for the time of a few rounds. The row is held only if it has
// stood still in each of these pauses, and was edited again right after the next write.
//
// The whole row has one count, because a trigger may react to the write of one column by changing another column.
//
// The state of a row is a [Loop]. It has the number of rounds (Count), the edits since the agent's last write (Edits), the length
// of a pause (PauseMillis), the start of the current pause or 0 (PausedMillis), and a digest of the values that are delayed or held
// (HeldDigest). It is stored under the field name "".

const (
	// firstPauseRound is the round of the first pause. Each further round before lastRowRound has a pause too.
	firstPauseRound = 30
	// lastRowRound is the round in which the edit is held.
	lastRowRound = firstPauseRound + 3
	// A pause lasts as long as roundsPerPause of the earlier rounds, but at least minLoopPause.
	roundsPerPause = 4
	minLoopPause   = 4 * time.Second
	// maxEditsPerWrite is how many edits a reaction may consist of. More edits show that an application is updating the row.
	maxEditsPerWrite = 2
)

// loopAction is the decision about the edits in one read of a row.
type loopAction string

const (
	loopSend  loopAction = "send"
	loopDelay loopAction = "delay"
	loopHold  loopAction = "hold"
)

// rowEdit describes the unsent edits in one read of a row.
type rowEdit struct {
	// digest identifies the edited values. It is "" in the early rounds, which do not need it.
	digest    string
	nowMillis int64
	// wroteMillis is when the agent last wrote the row, or 0.
	wroteMillis int64
	// delayMillis is the time from that write to the edits.
	delayMillis int64
	// held is true if the row has the hold of a sync loop.
	held bool
}

// advanceRowLoop returns the state of a row after a read with edits, and what to do with the edits. The state is nil for a row
// that shows no sign of a loop. prev is the state before the read, or nil. It is not modified.
func advanceRowLoop(prev *Loop, e rowEdit) (*Loop, loopAction) {
	if prev.GetCount() >= lastRowRound {
		// The row stays held until it is edited again or an operator ends the hold. The count then starts over.
		if e.held && e.digest == prev.HeldDigest {
			return prev, loopHold
		}
		return nil, loopSend
	}
	if prev.GetPausedMillis() != 0 {
		return continuePause(prev, e)
	}
	isReaction := e.wroteMillis != 0 && e.delayMillis <= maxLoopDelay.Milliseconds()
	// A pause proves something only if a reaction takes much less time than the pause.
	slowerThanHalfPause := prev.GetPauseMillis() != 0 && 2*e.delayMillis > prev.PauseMillis
	if !isReaction || slowerThanHalfPause {
		return nil, loopSend
	}
	s := &Loop{StartedMillis: e.nowMillis}
	// The count goes on if this write has followed the last write soon enough. A pause does not count toward that time.
	if prev != nil && e.wroteMillis-prev.WroteMillis < maxRoundTime.Milliseconds()+prev.PauseMillis {
		s = proto.CloneOf(prev)
	}
	// Without a new write, the edit belongs to the current round.
	if e.wroteMillis <= s.WroteMillis {
		if s.Edits++; s.Edits > maxEditsPerWrite {
			return nil, loopSend
		}
		return s, loopSend
	}
	s.Count, s.WroteMillis, s.Edits = s.Count+1, e.wroteMillis, 1
	if s.Count < firstPauseRound {
		return s, loopSend
	}
	if s.HeldDigest = e.digest; s.Count == lastRowRound {
		return s, loopHold
	}
	// The length is fixed at the first pause, from the average time of the rounds so far.
	s.PauseMillis = cmp.Or(s.PauseMillis, max(minLoopPause.Milliseconds(), roundsPerPause*(e.nowMillis-s.StartedMillis)/(firstPauseRound-1)))
	s.PausedMillis = e.nowMillis
	return s, loopDelay
}

// continuePause is advanceRowLoop during a pause. A further edit in the second half of the pause shows that the row is only busy.
// In the first half, a loop may still react to writes that were under way.
func continuePause(prev *Loop, e rowEdit) (*Loop, loopAction) {
	s, elapsed := proto.CloneOf(prev), e.nowMillis-prev.PausedMillis
	if e.wroteMillis > s.WroteMillis {
		s.WroteMillis, s.Edits = e.wroteMillis, 0
	}
	if e.digest != s.HeldDigest {
		if s.Edits++; s.Edits > maxEditsPerWrite || 2*elapsed > s.PauseMillis {
			return nil, loopSend
		}
		s.HeldDigest = e.digest
	}
	// elapsed is negative if the clock has gone back, which ends the pause.
	if 0 <= elapsed && elapsed < s.PauseMillis {
		return s, loopDelay
	}
	s.PausedMillis = 0
	return s, loopSend
}

// stopIfRowLoops is detectLoop for an edit of f in a table. It reports whether the edit is delayed or held. The decision is made
// at the first edited field of a read, and applies to all fields of the row.
func stopIfRowLoops(p *FieldPlanner, f crdt.Field, observed model.Tuple) (stopped bool) {
	if p.pass.rowLoop == "" {
		prev := p.Loops[""]
		var next *Loop
		if next, p.pass.rowLoop = advanceRowLoop(prev, inspectRowEdit(p, prev)); next != prev {
			setLoop(p, "", next)
		}
		if p.pass.rowLoop == loopDelay {
			p.WaitUntil(next.PausedMillis+next.PauseMillis, "an edit is delayed briefly, to tell a busy row from a sync loop")
		}
	}
	switch p.pass.rowLoop {
	case loopDelay:
		// The delay works like a debounce: the field is not overwritten, and the shadow notes when the edit was seen, so that the
		// op gets its original time.
		p.pass.unsettled.Debounced = append(p.pass.unsettled.Debounced, f)
		if d := p.Shadow.Field(f).Debounce; !model.IsCounter(p.Pact, f) && (d == nil || d.Digest != observed.Digest()) {
			editField(p, f).Debounce = newDebounce(p, f, observed)
		}
	case loopHold:
		holdLocalEdit(p, f, model.BrakeSyncLoop.Code(), fmt.Sprintf(
			"this row changed right after each of the last %d writes and at no other time, which looks like a sync loop; edit the row or retry to resume",
			lastRowRound), false)
	}
	return p.pass.rowLoop != loopSend
}

// inspectRowEdit gathers the facts about the edits of a row whose state is prev.
func inspectRowEdit(p *FieldPlanner, prev *Loop) rowEdit {
	e, fields := rowEdit{nowMillis: p.Now}, p.Sys.Binding.Fields()
	for _, f := range fields {
		e.wroteMillis = max(e.wroteMillis, p.Shadow.Field(f).WroteMillis)
	}
	e.delayMillis = cmp.Or(model.Millis(p.Rec.Updated), p.systemNow()) - e.wroteMillis
	if prev.GetCount()+1 < firstPauseRound {
		// The digest and the hold are not needed before the first pause.
		return e
	}
	var digests strings.Builder
	for _, f := range fields {
		if observed, ok := p.Observed(f); ok && !isWriting(p.OpenWrite(), f) && !p.Shadow.Field(f).Observed.Equal(observed) {
			digests.WriteString(observed.Digest())
		}
	}
	e.digest = digests.String()
	e.held = slices.ContainsFunc(p.Record(p.Shadow.ID).Holds.Open, func(h *model.Hold) bool { return h.Code == model.BrakeSyncLoop.Code() })
	return e
}
