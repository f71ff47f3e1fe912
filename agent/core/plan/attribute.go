package plan

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file finds out who made the changes that a record's history lists under the agent's account. Besides the agent, that
// account is used by the system's rules that run during the agent's writes, and by a person if the agent works with that person's
// token. Only the agent's intents show which of the changes are the agent's own. [Attribute] is the entry point.

// maxWriteTime is how long after its start a write, and the rules that run in it, can change a record.
const maxWriteTime = 10 * time.Second

// Attribute returns the record with corrected actors in the new history entries that name the agent's account. In that history,
// Actor.Self marks only the agent's writes. Each other entry is marked as a change by [OwnRule] or by a user.
//
// ownAccount lists the fields that a user has changed under the agent's account. wait is true if the decision needs the rest of
// the feed. The record is then returned as it is.
func Attribute(p *FieldPlanner) (corrected *connectors.Record, ownAccount []crdt.Field, wait bool) {
	in := p.OpenWrite()
	// Nothing is attributed without a history, for a record that was only looked up in place of a create (MayExist), or while the
	// agent applies another system's delete.
	if len(p.Rec.History) == 0 || in != nil && (in.MayExist || in.AppliesDelete()) {
		return p.Rec, nil, false
	}
	p = newPass(p)
	// After a lost store, the agent has no intents to compare the history with.
	if changes, _ := newChanges(p, nil); p.IsRebuilding() || !slices.ContainsFunc(changes, func(c connectors.Change) bool { return c.Actor.Self }) {
		return p.Rec, nil, false
	}
	rec := *p.Rec
	rec.History = slices.Clone(rec.History)
	for _, f := range p.Sys.Binding.Fields() {
		created := in != nil && in.Kind == connectors.WriteCreate
		// Counters are skipped. So is a field that was never compared, unless the agent has just created the record.
		if !KindOf(p.Pact, f).Versioned() || p.Shadow.Field(f).Observed == "" && !created {
			continue
		}
		for _, local := range p.Locals(f) {
			byUser, wait := attributeLocal(p, in, f, local, rec.History)
			if wait {
				return p.Rec, nil, true
			}
			if byUser {
				ownAccount = append(ownAccount, f)
			}
		}
	}
	return &rec, ownAccount, false
}

// attributeLocal is Attribute for one local field of f. The corrections go to out, which is a copy of the history. byUser is true
// if a user made any of the changes, and wait is as for Attribute.
func attributeLocal(p *FieldPlanner, in *Intent, f crdt.Field, local string, out []connectors.Change) (byUser, wait bool) {
	own := ownAccountChanges(p, local)
	written := indexOfWrite(p, in, f, own)
	for _, i := range own {
		c := &out[i]
		partOfWrite := i == written || i < written && isStepOfWrite(p, in, f, c, &out[written])
		if partOfWrite || isEarlierWrite(p, f, c) {
			continue
		}
		if forgotten, wait := mayBeForgottenWrite(p, in, f, c); wait {
			return false, true
		} else if forgotten {
			continue
		}
		// A further change at the time of the agent's write or note comes from a rule that this write or note has set off.
		if i > written && (isDuringWrite(p, in, c.At) || isDuringNote(p, c.At)) {
			c.Actor = OwnRule
			continue
		}
		c.Actor.Self, byUser = false, true
	}
	return byUser, false
}

// ownAccountChanges returns the indexes of the changes of a local field that the agent's account made
// since the record was last captured.
func ownAccountChanges(p *FieldPlanner, local string) (own []int) {
	// mark is a history mark: the ID of the newest history entry at the last read.
	mark := p.Shadow.HistoryID
	at := indexOfMark(p.Rec.History, mark)
	for i := at + 1; i < len(p.Rec.History); i++ {
		c := &p.Rec.History[i]
		// If the history no longer has the entry that was newest at the last read, the time tells which changes are new.
		if expired := mark != "" && at < 0; c.Field == local && c.Actor.Self && (!expired || model.Millis(c.At) > p.Shadow.Updated) {
			own = append(own, i)
		}
	}
	return own
}

// indexOfWrite returns the index of the history entry that the open write has made for f, or -1. The slice own lists the
// candidates, as indexes into the history.
func indexOfWrite(p *FieldPlanner, in *Intent, f crdt.Field, own []int) int {
	if !isWriting(in, f) {
		return -1
	}
	w := in.Fields.Get(f)
	for _, i := range slices.Backward(own) {
		if setsWrittenValue(p, f, &p.Rec.History[i], w) {
			return i
		}
	}
	// No entry has the written value, so the system may have stored another value. The write is then the first entry that changed
	// a written local field which did not have that value yet. The entry must be from the time of the write, unless an update is
	// known to have succeeded.
	for _, i := range own {
		c := &p.Rec.History[i]
		isDoneUpdate := in.Kind == connectors.WriteUpdate && in.State == IntentDone
		if v, ok := w.Writes.Lookup(c.Field); ok && !c.Old.Equal(v) && (isDuringWrite(p, in, c.At) || isDoneUpdate) {
			return i
		}
	}
	return -1
}

// setsWrittenValue reports whether the change c sets the value that w wrote, or a normalized or truncated form of that value.
func setsWrittenValue(p *FieldPlanner, f crdt.Field, c *connectors.Change, w FieldWrite) bool {
	v, ok := w.Writes.Lookup(c.Field)
	if !ok || v.Equal(c.New) {
		return ok
	}
	stored := model.NormalizeText(c.New).AsText()
	return equivalent(p, f, model.Tuple{{Name: c.Field, Value: c.New}}, model.Tuple{{Name: c.Field, Value: v}}) ||
		len(stored) >= MinTruncatedBytes && strings.HasPrefix(model.NormalizeText(v).AsText(), stored)
}

// isStepOfWrite reports whether the change c is an intermediate step of the open write, for which the connector needed several
// calls. written is the change that the last call made. A workflow transition is never such a step, because each transition is a
// write of its own. MinClockCorrection, which is two seconds, limits how far apart the steps of an update may be.
func isStepOfWrite(p *FieldPlanner, in *Intent, f crdt.Field, c, written *connectors.Change) bool {
	return in.Kind == connectors.WriteCreate ||
		!isFreeText(p, f) && !p.Sys.Binding.UsesTransitions(f) && written.At.Sub(c.At) <= MinClockCorrection
}

// isEarlierWrite reports whether the change c comes from an earlier write of the agent that took effect late: a workflow
// transition, or an update that had timed out.
func isEarlierWrite(p *FieldPlanner, f crdt.Field, c *connectors.Change) bool {
	return atIntermediateStatus(p, f, model.Tuple{{Name: c.Field, Value: c.New}}) || slices.ContainsFunc(p.Unconfirmed(), func(in *Intent) bool {
		return in.Updates(f) && setsWrittenValue(p, f, c, in.Fields.Get(f))
	})
}

// mayBeForgottenWrite reports whether the change c may be a write of the agent that the store lacks, because the store was
// restored from a backup. The change must be older than this run of the agent, and the pact must have a version of f that the
// shadow lacks. wait is true if the feed may still deliver such a version.
func mayBeForgottenWrite(p *FieldPlanner, in *Intent, f crdt.Field, c *connectors.Change) (forgotten, wait bool) {
	started := IncarnationMillis(p.Self.Incarnation)
	// The store knows all writes of this run. The time is converted to the agent's clock, with a margin for that estimate.
	if c.At.Add(-p.ClockAhead-MinClockCorrection).UnixMilli() > started || isDuringWrite(p, in, c.At) && in.CalledMillis >= started {
		return false, false
	}
	if isOutdated(p, f) {
		return true, false
	}
	return false, !p.IsCaughtUp()
}

// isDuringWrite reports whether a time on the system's clock falls into the write of the intent in, which may be nil.
func isDuringWrite(p *FieldPlanner, in *Intent, at time.Time) bool {
	if in == nil {
		return false
	}
	delay := at.Add(-p.ClockAhead).Sub(time.UnixMilli(in.CalledMillis))
	return delay >= -MinClockCorrection && delay <= maxWriteTime
}

// isDuringNote reports whether the record has a note (see [SeparateNotes]) from within a second of a time on the system's clock.
func isDuringNote(p *FieldPlanner, at time.Time) bool {
	return slices.ContainsFunc(Notes(p.Rec), func(note connectors.Entry) bool { return at.Sub(note.At).Abs() <= time.Second })
}

// reportSharedAccount adds a notice if a user has edited f under the agent's account. It adds no notice if other bindings of the
// agent sync the same records, because the edit may then be a write of such a binding.
func reportSharedAccount(p *FieldPlanner, f crdt.Field) {
	if slices.Contains(p.OwnAccount, f) && len(p.Sys.Siblings)+len(p.Sys.Neighbors) == 0 {
		notifyField(p, effect.NoticeSharedAccount, f)
	}
}
