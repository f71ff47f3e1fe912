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

// A history names the account that made a change. The agent's account is also used by rules that run
// during its writes, and by a person if it has a personal token. Only the agent's intents show which
// of those changes are its own.

// maxWriteTime is how long after its start a write, and the rules that run in it, can change a record.
const maxWriteTime = 10 * time.Second

// Attribute corrects the actors of the new history entries that name the agent's account. Afterward,
// Actor.Self marks a write of the agent, and the others are changes by [OwnRule] or by a user.
// ownAccount lists the fields that a user has changed. If the decision needs the rest of the feed, Attribute changes nothing
// and sets wait.
func Attribute(p *FieldPlanner) (ownAccount []crdt.Field, wait bool) {
	in := p.OpenWrite()
	if len(p.Rec.History) == 0 || in != nil && (in.MayExist || in.AppliesDelete()) {
		return nil, false
	}
	p = newPass(p)
	if changes, _ := newChanges(p, nil); p.IsRebuilding() || !slices.ContainsFunc(changes, func(c connectors.Change) bool { return c.Actor.Self }) {
		return nil, false
	}
	rec := *p.Rec
	rec.History = slices.Clone(rec.History)
	for _, f := range p.Sys.Binding.Fields() {
		created := in != nil && in.Kind == connectors.WriteCreate
		if !KindOf(p.Pact, f).Versioned() || p.Shadow.Field(f).Observed == "" && !created {
			continue
		}
		for _, local := range p.Locals(f) {
			byUser, wait := attributeLocal(p, in, f, local, rec.History)
			if wait {
				return nil, true
			}
			if byUser {
				ownAccount = append(ownAccount, f)
			}
		}
	}
	p.Rec = &rec
	return ownAccount, false
}

// attributeLocal is Attribute for one local field of f. It changes out, a copy of the history.
func attributeLocal(p *FieldPlanner, in *Intent, f crdt.Field, local string, out []connectors.Change) (byUser, wait bool) {
	own := ownAccountChanges(p, local)
	written := indexOfWrite(p, in, f, own)
	for _, i := range own {
		c := &out[i]
		if i == written || i < written && isStepOfWrite(p, in, f, c, &out[written]) || isEarlierWrite(p, f, c) {
			continue
		}
		if forgotten, wait := mayBeForgottenWrite(p, in, f, c); wait {
			return false, true
		} else if forgotten {
			continue
		}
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
	mark := p.Shadow.HistoryID
	at := indexOfMark(p.Rec.History, mark)
	for i := at + 1; i < len(p.Rec.History); i++ {
		c := &p.Rec.History[i]
		if expired := mark != "" && at < 0; c.Field == local && c.Actor.Self && (!expired || model.Millis(c.At) > p.Shadow.Updated) {
			own = append(own, i)
		}
	}
	return own
}

// indexOfWrite returns the element of own that is the write in, or -1.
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
	for _, i := range own { // the system stored something else
		c := &p.Rec.History[i]
		if v, ok := w.Writes.Lookup(c.Field); ok && !c.Old.Equal(v) && (isDuringWrite(p, in, c.At) || in.Kind == connectors.WriteUpdate && in.State == IntentDone) {
			return i
		}
	}
	return -1
}

// setsWrittenValue reports whether c sets the value of w, which the system may have normalized or truncated.
func setsWrittenValue(p *FieldPlanner, f crdt.Field, c *connectors.Change, w FieldWrite) bool {
	v, ok := w.Writes.Lookup(c.Field)
	if !ok || v.Equal(c.New) {
		return ok
	}
	stored := model.NormalizeText(c.New).AsText()
	return equivalent(p, f, model.Tuple{{Name: c.Field, Value: c.New}}, model.Tuple{{Name: c.Field, Value: v}}) ||
		len(stored) >= MinTruncatedBytes && strings.HasPrefix(model.NormalizeText(v).AsText(), stored)
}

// isStepOfWrite reports whether c is an intermediate value of a write that a connector makes with
// several calls, of which the last one made the change written. Each transition is a write of its own.
func isStepOfWrite(p *FieldPlanner, in *Intent, f crdt.Field, c, written *connectors.Change) bool {
	return in.Kind == connectors.WriteCreate ||
		!isFreeText(p, f) && !p.Sys.Binding.UsesTransitions(f) && written.At.Sub(c.At) <= MinClockCorrection
}

// isEarlierWrite reports whether c is a transition or an unconfirmed update that took effect late.
func isEarlierWrite(p *FieldPlanner, f crdt.Field, c *connectors.Change) bool {
	return atIntermediateStatus(p, f, model.Tuple{{Name: c.Field, Value: c.New}}) || slices.ContainsFunc(p.Unconfirmed(), func(in *Intent) bool {
		return in.Updates(f) && setsWrittenValue(p, f, c, in.Fields.Get(f))
	})
}

// mayBeForgottenWrite reports whether c may be a write that this store lacks, because it is a restored
// copy. That requires a change from before the agent started, and a version that the shadow lacks.
func mayBeForgottenWrite(p *FieldPlanner, in *Intent, f crdt.Field, c *connectors.Change) (forgotten, wait bool) {
	started := IncarnationMillis(p.Self.Incarnation)
	if c.At.Add(-p.ClockAhead-MinClockCorrection).UnixMilli() > started || isDuringWrite(p, in, c.At) && in.CalledMillis >= started {
		return false, false
	}
	if isOutdated(p, f) {
		return true, false
	}
	return false, !p.IsCaughtUp()
}

// isDuringWrite reports whether a time on the system's clock falls into the write in, which may be nil.
func isDuringWrite(p *FieldPlanner, in *Intent, at time.Time) bool {
	if in == nil {
		return false
	}
	delay := at.Add(-p.ClockAhead).Sub(time.UnixMilli(in.CalledMillis))
	return delay >= -MinClockCorrection && delay <= maxWriteTime
}

// isDuringNote reports whether the agent added a note at a time on the system's clock.
func isDuringNote(p *FieldPlanner, at time.Time) bool {
	return slices.ContainsFunc(Notes(p.Rec), func(note connectors.Entry) bool { return at.Sub(note.At).Abs() <= time.Second })
}

// reportSharedAccount adds a notice if the edit of f was made under the agent's account, and not through
// another of its bindings.
func reportSharedAccount(p *FieldPlanner, f crdt.Field) {
	if slices.Contains(p.OwnAccount, f) && len(p.Sys.Siblings)+len(p.Sys.Neighbors) == 0 {
		notifyField(p, effect.NoticeSharedAccount, f)
	}
}
