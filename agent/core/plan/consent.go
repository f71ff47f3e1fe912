package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has the rules for a consent field, such as a contact's subscription to a newsletter. An unsubscribe wins over every
// edit that has not seen it, even over a newer edit. In the code, an unsubscribe is a value that "prevails". For concurrent ops,
// Op.SetStamp ensures that through their stamps. This file handles the unsubscribes that the agent already has, in the pact or in
// the local record.

// codeUnsubscribed is the journal code of a local edit that an unsubscribe overruled.
const codeUnsubscribed = "consent.overruled"

func (consent) rank(v value.Value) Rank {
	if v.AsText() == pact.Unsubscribed {
		return RankPrevails
	}
	return RankYields
}

// capture also looks at the history of an unchanged field, which may hide an unsubscribe.
func (consent) capture(p *FieldPlanner, f crdt.Field) {
	if isUnevenUnsubscribe(p, f) {
		observed, _ := p.Observed(f)
		SetInMap(&p.pass.unsettled.Reverts, f, observed)
	}
	if len(p.Rec.History) == 0 && matchesShadow(p, f, p.Locals(f)) {
		closeHoldIfReverted(p, f)
		return
	}
	if observed, ok := beginCapture(p, f); ok {
		captureHiddenUnsubscribe(p, f, observed)
		captureValue(p, f, observed)
	}
}

// isUnevenUnsubscribe reports whether f has an unsubscribe that some of the rows behind the record lack, as for a person who is
// both a lead and a contact. The agent then writes the unsubscribe again, so that all rows get it.
func isUnevenUnsubscribe(p *FieldPlanner, f crdt.Field) bool {
	if !slices.ContainsFunc(p.Rec.Uneven, func(name string) bool { return slices.Contains(p.Locals(f), name) }) {
		return false
	}
	observed, ok := p.Observed(f)
	return ok && p.Sys.Binding.Receives(f) && prevails(p, f, observed)
}

// discardLocal gives up the local value, as for any field, but keeps a user's unsubscribe that has not been sent. The agent
// discards local values after a system was restored from a backup, and the unsubscribe may be newer than the restore.
func (c consent) discardLocal(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	if !isUnsentUnsubscribe(p, f, observed) || writtenByAgent(p, f) {
		c.scalar.discardLocal(p, f, observed)
	}
}

// isOverruled reports whether the pact has an unsubscribe that wins over an edit on base. An edit replaces an unsubscribe only if
// the system certainly showed the unsubscribe before the edit.
func isOverruled(p *FieldPlanner, f crdt.Field, base editBase) bool {
	if !isRanked(p, f) || !pactPrevails(p, desiredRegister(p, f)) {
		return false
	}
	// The edit is overruled if it is unknown what the user saw, or if the last read had no unsubscribe. Otherwise its base
	// decides.
	if shown := p.Shadow.Field(f).Observed.Tuple(); base.inDoubt || shown != nil && !prevails(p, f, shown) {
		return true
	}
	return !covers(p, sharedRegisters(p).WithOrigin(f, base.version).Base(), desiredRegister(p, f))
}

// overrule discards a local edit of a consent, so that Update writes the unsubscribe over it.
func overrule(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	p.Note(f, journal.Overruled, p.Shadow.Field(f).Version.ID, codeUnsubscribed)
	setSynced(p, f, observed, shadow.Version{})
	closeFieldHold(p, f)
}

// captureHiddenUnsubscribe emits an unsubscribe that only the history shows, because the field was changed again before this
// read. For example, a contact has unsubscribed and subscribed again between two polls. The caller then captures the later change
// as an edit that has seen the unsubscribe.
func captureHiddenUnsubscribe(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	b, sh := p.Sys.Binding, p.Shadow.Fields.Get(f)
	if !b.Sends(f) || sh.Observed == "" {
		return
	}
	// mark is the index of the history entry that was newest at the last read. The entries after it are new.
	mark := 0
	if p.Shadow.HistoryID != "" {
		mark = indexOfMark(p.Rec.History, p.Shadow.HistoryID)
	}
	if mark < 0 {
		return // the entries may have been captured already
	}
	var unsubscribed model.Tuple
	for _, c := range p.Rec.History[mark:] {
		if c.ID == "" || c.ID == p.Shadow.HistoryID || !slices.Contains(b.Locals(f), c.Field) {
			continue
		}
		if local := model.Overlay(observed, model.Tuple{{Name: c.Field, Value: c.New}}); c.Actor.Self {
			unsubscribed = nil // Confirm has captured what the agent's write replaced
		} else if prevails(p, f, local) {
			unsubscribed = local
		}
	}
	if unsubscribed == nil {
		return
	}
	want := desiredRegister(p, f)
	if prevails(p, f, observed) && !sh.Observed.Equal(observed) {
		return // the field still has the unsubscribe, which the caller captures as an ordinary edit
	}
	if pactPrevails(p, want) && want.Op.ID() != sh.Version.ID {
		return // the pact has an unsubscribe that the local opt-in has not seen, and that therefore stays
	}
	emitEdit(p, f, unsubscribed, value.Text(pact.Unsubscribed), editBase{version: sh.Version}, editTimeOf(p, f, unsubscribed))
}

// isUnsentUnsubscribe reports whether the observed values are an unsubscribe that the shadow lacks.
func isUnsentUnsubscribe(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	return prevails(p, f, observed) && p.Sys.Binding.Sends(f) && !p.Shadow.Field(f).Observed.Equal(observed)
}

// emitSkippedUnsubscribe emits a local unsubscribe whose hold an operator has skipped, and reports whether f had such an
// unsubscribe. Other skipped edits are discarded, but discarding an unsubscribe would subscribe the person again.
func emitSkippedUnsubscribe(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	if !isUnsentUnsubscribe(p, f, observed) || !isFieldSkipped(p, f) {
		return false
	}
	emitEdit(p, f, observed, value.Text(pact.Unsubscribed), editBase{version: p.Shadow.Field(f).Version}, editTimeOf(p, f, observed))
	return true
}

// CaptureUnsubscribes is like [Capture], but sends only unsubscribes. It is for a record that is leaving the scope, as a contact
// who unsubscribes does if the binding matches only subscribers. unsent is true if an unsubscribe is still held or debounced.
func CaptureUnsubscribes(p *FieldPlanner) (unsent bool) {
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		observed, complete := p.Observed(f)
		if !complete || !isUnsentUnsubscribe(p, f, observed) {
			continue
		}
		captureValue(p, f, observed)
		emitSkippedUnsubscribe(p, f, observed)
		unsent = unsent || isUnsentUnsubscribe(p, f, observed)
	}
	return unsent
}
