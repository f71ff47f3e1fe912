package stages

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// IdentifyInput is what [Identify] reads: a local record that has no link.
type IdentifyInput struct {
	*Planners
	Local plan.LocalFacts
}

// NewLink describes the link that a record has just got. It is zero if the record has no new link.
type NewLink struct {
	// Linked is true if the record has been linked.
	Linked bool
	// Due says whether [Confirm] must still publish the link.
	Due LinkDue
	// DigestPublished is true if the link has been published with a first shadow digest.
	DigestPublished bool
	// Existing is as in [plan.LocalFacts].
	Existing bool
	// Inherited is true if the record has taken over the link of a missing record with the same natural key.
	Inherited bool
	// Recreated is true if that missing record was a different record, and not this record before a move.
	Recreated bool
	// Revived is true if the shared record was deleted, and this record brings it back.
	Revived bool
}

// LinkDue states whether the link of a record is still to be published.
type LinkDue uint8

// The values of LinkDue.
const (
	// LinkNotDue means that the link is published already.
	LinkNotDue LinkDue = iota
	// PlainLinkDue means that the link is to be published without a shadow digest.
	PlainLinkDue
	// ShadowDigestDue means that the link is to be published with a first shadow digest, if the read confirms the record's create.
	ShadowDigestDue
)

// Identify decides about a local record that has no link. The record may be the result of the agent's own create, a record that the
// pact already has, or a new record to share. In these cases Identify links it, and sets p.ID to its shared record. Otherwise the record
// waits or is ignored.
func Identify(p *IdentifyInput) NewLink {
	out := identify(p)
	out.Existing = p.Local.Existing
	return out
}

func identify(p *IdentifyInput) NewLink {
	if i := slices.IndexFunc(p.Local.Moves, func(m plan.Move) bool { return mayHaveMoved(p, &m) }); i >= 0 {
		return followMove(p, &p.Local.Moves[i])
	}
	collectCommands(p.Planner, !p.Local.Excluded)
	p.Do(plan.ForgetExisting{Key: p.Rec.Key})
	if !isCandidate(p) {
		return NewLink{}
	}
	switch own, done := lifecycle.FindOwnCreate(p.Fields, p.Local.OwnCreates, p.Local.Ownership); {
	case done:
		return NewLink{}
	case own != nil:
		p.ID = own.Record
		p.Do(plan.LinkCreated{Intent: own, Key: p.Rec.Key})
		return NewLink{Linked: true}
	case (p.Rec.CreatedBy.Self || p.Self.IsRecovered()) && !p.IsCaughtUp():
		// The store may be stale. A counter that is shared twice would double without causing a conflict.
		p.WaitBriefly("the feed may show that the record was shared before")
		return NewLink{}
	}
	if p.Local.Adoption.State != shadow.FormerNone || p.Local.Undecided {
		return admitFormer(p)
	}
	return admit(p)
}

// mayHaveMoved reports whether the record that a peer has linked is this one, and has left the peer or may have.
func mayHaveMoved(p *IdentifyInput, m *plan.Move) bool {
	sh := m.Shadow
	switch {
	case p.Rec.Deleted, sh.Created != 0 && sh.Created != model.Millis(p.Rec.Created): // two repositories may use the same keys
		return false
	case plan.Admit(p.Context, plan.Claim{Linked: true, Exempt: sh.Exempt || sh.IsFollower()}).Verdict != plan.Admitted:
		return false
	case m.Absent && !m.Busy:
		return !m.Merged && p.Record(sh.ID).Shadow == nil
	}
	return m.Busy || m.Queued || p.Attempts == 0
}

// followMove gives a record the link that it has in a peer, once that is known to have lost it. Otherwise the partners would get it twice.
func followMove(p *IdentifyInput, m *plan.Move) NewLink {
	if p.ID = m.Shadow.ID; m.Absent && !m.Busy {
		p.Do(plan.TakeLink{Move: m})
		return NewLink{Linked: true}
	}
	if m.Busy {
		p.Do(plan.DropLeftovers)
	} else if p.Attempts == 0 {
		p.Do(plan.Wait{Place: plan.LocalPlace(m.Peer, m.Shadow.Key), AtMillis: p.Now})
	}
	p.WaitLonger("the record may have been moved here from system " + m.Peer)
	return NewLink{}
}

// isCandidate reports whether the record could be linked at all: it is no copy of an erased record, no duplicate, not deleted, and not excluded.
func isCandidate(p *IdentifyInput) bool {
	if c := p.Local.Copy; c != nil && readErasedCopy(p, c) { // a new record with its natural key must neither reach it nor duplicate it
		refuse(p, plan.Admission{Verdict: plan.Erased}, !p.Rec.Deleted || p.Sys.Capabilities.Archives)
		return false
	}
	p.CloseHoldWithCode(p.LocalID(), model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeRecordBug)
	if len(p.Sys.KeyTargets) == 0 { // otherwise its age limits the wait for a missing target
		p.CloseHoldWithCode(p.LocalID(), model.CodeRefWaiting)
	}
	if lifecycle.CloseRestrictedUnlinked(p.Planner); lifecycle.HandleKnownDuplicate(p.Fields, p.Local.Duplicate) {
		return false
	}
	if archived := (plan.Admission{Verdict: plan.Archived}); p.Rec.Deleted {
		if lifecycle.ReportMatch(p.Planner, p.LocalID(), archived); !lifecycle.IsForgottenCreate(p.Planner) {
			refuse(p, archived, p.Sys.Capabilities.Archives)
			return false
		}
	}
	return !p.Local.Excluded
}

// Candidate returns the ID that an unlinked local record has or would get in the pact. keyMatch reports that the pact has a record with
// the same natural key.
func Candidate(p *IdentifyInput) (id crdt.RecordID, keyMatch bool) {
	byKey, keyMatch := p.Local.ByKey, p.Local.KeyMatch
	named, ok := p.CorrelatedID(p.Pact, p.Rec.Correlation)
	switch f := &p.Local.Adoption; {
	case isAdopting(p) && f.Follows != "":
		return p.DeriveID("follower", p.System, p.Rec.Key, f.Record.String(), p.ErasedAs[p.Rec.Key]), false
	case isAdopting(p):
		return f.Record, false
	case !ok || !p.Rec.CreatedBy.Self:
	case p.Pact.PrimaryKey: // a table may keep the correlation key of a deleted row for the next one
		if byKey == named { // a lost store may not have published the link
			link := p.LinkRegister(named)
			keyMatch = keyMatch && !link.IsZero()
		}
	case p.Record(named).Shadow != nil: // a user copied the record with its correlation key
	case p.IsShared(named):
		return named, false
	default:
		// Either the record was created for another pact or type, and named is as good as any ID, or its ops were lost with a store, and named
		// lets its other copies find it.
		return cmp.Or(byKey, named), keyMatch
	}
	return cmp.Or(byKey, p.LocalID()), keyMatch
}

// admit passes a record that no open create explains through the gate, and links or shares it.
func admit(p *IdentifyInput) NewLink {
	id, keyMatch := Candidate(p)
	claim := claimOf(p, id, keyMatch)
	a := plan.Admit(p.Context, claim)
	admitted := a.Verdict == plan.Admitted
	lifecycle.ReportMatch(p.Planner, p.LocalID(), a)
	if message := lifecycle.OtherAgent(p.Planner, id); message != "" {
		if p.Do(plan.IndexUnlinked{OutOfScope: !admitted}); admitted {
			p.OpenHold(p.LocalHold(p.LocalID(), model.CodeLinkOtherAgent, message))
		}
		return NewLink{}
	}
	switch {
	case !admitted:
		p.ID = id
	case p.Local.FormerCertain: // the link was lost with the store
		p.ID = p.Local.Former
		return link(p, 0)
	case !p.Local.Erased.IsZero():
		p.Do(plan.AddErasedCopy{Erased: p.Local.Erased})
		return NewLink{}
	case awaitKeys(p, keyMatch), holdIfNeighborHasRival(p):
		return NewLink{}
	}
	switch {
	case a.Linkable && !keyMatch && p.IsShared(p.ID):
		return relink(p, claim.Exempt && !a.Matches)
	case !admitted:
		refuse(p, a, keyMatch)
		return NewLink{}
	case keyMatch && debounce(p, p.Pact.Key): // a half-typed key may match the wrong record
		return NewLink{}
	case keyMatch:
		return linkByKey(p)
	case debounce(p, p.Sys.Binding.Fields()):
		return NewLink{}
	case deferSharing(p):
		p.Do(plan.IndexUnlinked{})
		return NewLink{}
	}
	share(p)
	return NewLink{Linked: true, DigestPublished: true}
}

// claimOf returns the evidence that the record belongs to the pact. id and keyMatch are the results of Candidate.
func claimOf(p *IdentifyInput, id crdt.RecordID, keyMatch bool) (c plan.Claim) {
	c.Unselected, c.Continues = awaitsRequest(p), continuesPair(p)
	// The agent has created such a row for this sync, and has lost its link with the store.
	if lostLink := p.Local.FormerCertain || !p.Local.Former.IsZero() && !p.Local.Erased.IsZero(); lostLink && p.Origin.FormerOwner == "" {
		c.Continues = true
	}
	if keyMatch { // which is no evidence, because a partner can guess natural keys
		c.Unselected = c.Unselected || len(p.Pact.Members) > 1 && awaitsBackfill(p)
		return c
	}
	r := p.LinkRegister(id)
	if c.Unselected = c.Unselected && r.IsZero(); !p.IsShared(id) { // with a link, it was requested before the store was lost
		return c
	}
	link, _ := p.OpenLink(&r)
	named, _ := p.CorrelatedID(p.Pact, p.Rec.Correlation)
	created := p.Rec.CreatedBy.Self && named == id
	if isAdopting(p) { // unlike a link, a former one does not take a record from another sync
		c.Exempt = p.Local.Adoption.Exempt && p.Claimant() == ""
		return c
	}
	c.Linked = link.Key == p.Rec.Key && !link.Unlinked
	c.Exempt = created && r.IsZero() || (created || c.Linked) && link.Exempt
	return c
}

// awaitsRequest reports whether a record is shared only on request, and nobody has made one. That applies to all records of a manual system,
// to those of a trial, which must reach only the sync that is tried, and to one that names its counterpart, which needs no copy.
func awaitsRequest(p *IdentifyInput) bool {
	_, hasCounterpart := linkInField(p.Planner)
	return (p.Sys.Manual && !p.FollowsParent || hasCounterpart || p.Rec.IsTrial()) && !isSelected(p)
}

// awaitsBackfill reports whether a record is old, and neither a backfill, its shared parent nor a reference to it has selected it.
func awaitsBackfill(p *IdentifyInput) bool {
	return p.Sys.PredatesBackfill(p.Rec) && !isSelected(p) && !p.Local.Awaited && !p.FollowsParent
}

// IsMeantToBeShared reports whether the binding selects an unlinked record, and no operator has excluded it.
func IsMeantToBeShared(p *IdentifyInput) bool {
	if p.Rec.Deleted || sendsNoFields(p) || p.Local.Excluded || !p.ErasedAs[p.Rec.Key].IsZero() || awaitsBackfill(p) {
		return false
	}
	verdict := plan.Admit(p.Context, plan.Claim{Unselected: awaitsRequest(p)}).Verdict
	return verdict == plan.Admitted || verdict == plan.MatchFailed
}

// refuse handles a record that the gate has refused with a.
func refuse(p *IdentifyInput, a plan.Admission, keyMatch bool) {
	p.Do(plan.ForgetUnlinked)
	p.Do(plan.IndexUnlinked{OutOfScope: true})
	if keyMatch {
		for _, id := range p.Local.Blocked {
			lifecycle.HoldOutOfScope(p.Fields, id, a, p.Local.Siblings)
		}
	}
	if a.Verdict == plan.Restricted && !sendsNoFields(p) {
		lifecycle.HoldRestrictedUnlinked(p.Planner)
	}
}

// awaitKeys reports whether the record may belong to a shared one whose encryption key is missing.
func awaitKeys(p *IdentifyInput, keyMatch bool) bool {
	if !p.LacksKeys(p.ID) && (keyMatch || !p.Local.SealedKey) {
		return false
	}
	p.Do(plan.IndexUnlinked{})
	p.WaitLonger("it may belong to a shared record whose encryption key has not arrived")
	return true
}

// holdIfNeighborHasRival holds the record if another pact has linked a different local record under the same natural key, and one of the
// two bindings only links what the other creates. Otherwise each pact could choose its own of two duplicates, and both would stand for one
// record of the partner.
func holdIfNeighborHasRival(p *IdentifyInput) bool {
	rival := p.Local.Rival
	if rival == nil {
		return false
	}
	p.Do(plan.IndexUnlinked{})
	p.Do(plan.Wait{Place: plan.LocalPlace(p.Local.RivalSystem, rival.Key), AtMillis: p.Now})
	p.WaitLonger("another local record has its natural key")
	holdDuplicateKey(p, rival, "local record "+lifecycle.NameOf(rival)+" has the same natural key; this record is not shared until one of the keys is changed")
	return true
}

func holdDuplicateKey(p *IdentifyInput, rival *shadow.Record, message string) {
	h := p.LocalHold(p.LocalID(), model.CodeDuplicateKey, message)
	h.Rival = rival.Key
	p.OpenHold(h)
}

// debounce schedules another read of a record that a user created, if any of the given fields changed within its debounce time. It
// reports whether it did.
func debounce(p *IdentifyInput, mapped []crdt.Field) bool {
	due := plan.DebounceDeadline(p.Fields, mapped)
	if due <= p.Now || p.Rec.CreatedBy.Self {
		return false
	}
	p.Do(plan.IndexUnlinked{})
	rememberExisting(p)
	p.WaitUntil(due, "an edit is being debounced")
	return true
}

// rememberExisting keeps p.Local.Existing for the next read.
func rememberExisting(p *IdentifyInput) {
	if p.Local.Existing {
		p.Do(plan.AwaitDecision{Kind: model.ExistingReleased, Item: p.Item()})
	}
}
