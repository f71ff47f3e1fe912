package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// Applications on both sides may update one row all day, so an edit after each write proves nothing in a table. The
// difference is that a loop stands still while its edit is not sent, and a busy row does not. A row whose edits and
// writes keep alternating is therefore tested: the agent delays its edit for a few rounds' time. It is held only if it
// has stood still in each of these pauses, and was edited again right after the next write.
//
// The whole row has one count, because a trigger may react to the write of one column by changing another.

const (
	// firstPauseRound is the round of the first pause. The next rounds have one too, until the edit is held in lastRowRound.
	firstPauseRound = 30
	lastRowRound    = firstPauseRound + 3
	// A pause lasts as long as roundsPerPause of the earlier rounds, but at least minLoopPause.
	roundsPerPause = 4
	minLoopPause   = 4 * time.Second
	// maxEditsPerWrite is how many edits a reaction may consist of. A row with more has an application of its own.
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
	digest      string
	nowMillis   int64
	wroteMillis int64 // when the agent last wrote the row, or 0
	delayMillis int64 // the time from that write to the edits
	held        bool  // the row has the hold of a loop
}

// advanceRowLoop returns the state of a row after a read with edits, and what to do with them. The state is nil for a
// row that shows no sign of a loop. prev is not modified.
func advanceRowLoop(prev *Loop, e rowEdit) (*Loop, loopAction) {
	if prev.GetCount() >= lastRowRound {
		if e.held && e.digest == prev.HeldDigest {
			return prev, loopHold
		}
		return nil, loopSend
	}
	if prev.GetPausedMillis() != 0 {
		return continuePause(prev, e)
	}
	if e.wroteMillis == 0 || e.delayMillis > maxLoopDelay.Milliseconds() || prev.GetPauseMillis() != 0 && 2*e.delayMillis > prev.PauseMillis {
		return nil, loopSend
	}
	s := &Loop{StartedMillis: e.nowMillis}
	if prev != nil && e.wroteMillis-prev.WroteMillis < maxRoundTime.Milliseconds()+prev.PauseMillis {
		s = proto.CloneOf(prev)
	}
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
	s.PauseMillis = cmp.Or(s.PauseMillis, max(minLoopPause.Milliseconds(), roundsPerPause*(e.nowMillis-s.StartedMillis)/(firstPauseRound-1)))
	s.PausedMillis = e.nowMillis
	return s, loopDelay
}

// continuePause is advanceRowLoop during a pause. In its first half, a loop may still react to writes that were under way.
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
	if 0 <= elapsed && elapsed < s.PauseMillis {
		return s, loopDelay
	}
	s.PausedMillis = 0
	return s, loopSend
}

// stopIfRowLoops is detectLoop for an edit of f in a table. The first edit of a read decides for all.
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
		p.pass.unsettled.Debounced = append(p.pass.unsettled.Debounced, f)
		if d := p.Shadow.Field(f).Debounce; !model.IsCounter(p.Pact, f) && (d == nil || d.Digest != observed.Digest()) {
			editField(p, f).Debounce = &shadow.Debounce{
				Digest: observed.Digest(), SeenMillis: p.Now, BeforeMillis: p.Shadow.Updated, UpdatedMillis: model.Millis(p.Rec.Updated),
			}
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
	if prev.GetCount()+1 < firstPauseRound { // the rest is not needed yet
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
