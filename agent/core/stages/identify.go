package stages

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file has the Identify stage, which gets every read of a local record without a link, such as a new ticket. identify first
// checks whether the ticket has moved here from another project, or is the result of the agent's own create. admit then passes any
// other record through the gate, and links it (identify_link.go) or shares it (identify_share.go). A record that had a link in an
// earlier sync takes a detour through identify_adopt.go.

// IdentifyInput is what [Identify] reads: a local record that has no link.
type IdentifyInput struct {
	*Planners
	Local plan.LocalFacts
}

// NewLink describes the link that a record has just got. It is zero if the record has no new link.
type NewLink struct {
	// ID is the shared record that the local record has been linked to.
	ID crdt.RecordID
	// Due says whether [Confirm] must still publish the link.
	Due LinkDue
	// DigestPublished is true if the link has been published with a first shadow digest.
	DigestPublished bool
	// Existing is true if the record is older than the sync.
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
// pact already has, or a new record to share. In these cases Identify links it, and returns the link. Otherwise the record waits or is
// ignored, and the result's ID is zero.
//
// The link's ID is usually p.ID. It differs if an open create, another project or an earlier link shows which shared record this is.
func Identify(p *IdentifyInput) NewLink {
	out := identify(p)
	if out.Existing = p.Local.Existing; out.ID.IsZero() && hasSharedAddress(p) {
		// If the shared record has no local record, lifecycle.HoldOutOfScope writes its unsubscribes.
		plan.ExchangeUnsubscribes(p.Fields, p.Record(p.ID).Shadow != nil && !p.Rec.Deleted)
	}
	return out
}

// hasSharedAddress reports whether a record that stays unlinked has the natural key of the shared record p.ID, and the other members
// may learn that. A partner could otherwise share addresses in order to find out who is in the system.
func hasSharedAddress(p *IdentifyInput) bool {
	if id, keyMatch := Candidate(p); !keyMatch || id != p.ID || p.Pact.PrimaryKey || p.Local.Copy != nil {
		return false
	}
	r := p.Record(p.ID)
	mayBeOwnCreate := r.Write != nil && r.Write.Kind == connectors.WriteCreate
	return !mayBeOwnCreate && (r.Shadow != nil || len(p.Pact.Members) == 1)
}

func identify(p *IdentifyInput) NewLink {
	if plan.AwaitColumns(p.Planner) {
		return NewLink{}
	}
	if i := slices.IndexFunc(p.Local.Moves, func(m plan.Move) bool { return mayHaveMoved(p, &m) }); i >= 0 {
		return followMove(p, &p.Local.Moves[i])
	}
	collectCommands(p.Planner, !p.Local.Excluded)
	// Take the record off the list of the existing records that await an operator's decision. If it must still wait, it is added
	// again.
	p.Do(plan.ForgetExisting{Key: p.Rec.Key})
	if !isCandidate(p) {
		return NewLink{}
	}
	// The result own is the agent's open create that has made this record, or nil. done is true if the record is a duplicate, is
	// held, or must wait for the result of a create.
	switch own, done := lifecycle.FindOwnCreate(p.Fields, p.Local.OwnCreates, p.Local.Ownership); {
	case done:
		return NewLink{}
	case own != nil:
		p.Do(plan.LinkCreated{Intent: own, Key: p.Rec.Key})
		return NewLink{ID: own.Record}
	case (p.Rec.CreatedBy.Self || p.Self.IsRecovered()) && !p.IsCaughtUp():
		// The agent has created the record, or its store was once restored or rebuilt. So the store may be stale, and may have
		// forgotten that the record is shared. Only the rest of the feed can show that. A counter that is shared twice would
		// double without causing a conflict.
		p.WaitBriefly("the feed may show that the record was shared before")
		return NewLink{}
	}
	if p.Local.Adoption.State != shadow.FormerNone || p.Local.Undecided {
		return admitFormer(p)
	}
	return admit(p)
}

// mayHaveMoved reports whether the record may have moved here from a peer, which is another project of the same binding. m
// describes the record with the same key that the peer has linked. The result is true if the peer no longer returns that record,
// and also while the peer has yet to check.
func mayHaveMoved(p *IdentifyInput, m *plan.Move) bool {
	sh := m.Shadow
	switch {
	case p.Rec.Deleted, sh.Created != 0 && sh.Created != model.Millis(p.Rec.Created):
		// A different time of creation means a different record. Two repositories may use the same keys, for example.
		return false
	case plan.Admit(p.Context, plan.Claim{Linked: true, Exempt: sh.Exempt || sh.IsFollower()}).Verdict != plan.Admitted:
		return false
	case m.Absent && !m.Busy:
		// The peer has lost the record. That is a move, unless a user has merged the ticket into another, or the shared record
		// already has a link in this system.
		return !m.Merged && p.Record(sh.ID).Shadow == nil
	}
	// The answer is still open: the link cannot move yet, the peer is about to read the record, or this is the first attempt,
	// after which followMove has the peer read it.
	return m.Busy || m.Queued || p.Attempts == 0
}

// followMove moves the link from the peer to this system, once the peer is known to have lost the record. Until then, it has the
// peer read the record, and waits. Sharing the record anew would give the partners a second copy.
func followMove(p *IdentifyInput, m *plan.Move) NewLink {
	if m.Absent && !m.Busy {
		p.Do(plan.TakeLink{Move: m})
		return NewLink{ID: m.Shadow.ID}
	}
	// Busy may mean that this system still has links of comments and files from an earlier link. They are deleted in batches.
	if m.Busy {
		p.Do(plan.DropLeftovers{Record: m.Shadow.ID})
	} else if p.Attempts == 0 {
		p.Do(plan.Wait{Place: plan.LocalPlace(m.Peer, m.Shadow.Key), AtMillis: p.Now})
	}
	p.WaitLonger("the record may have been moved here from system " + m.Peer)
	return NewLink{}
}

// isCandidate reports whether the record could be linked at all. It cannot if it is the copy of an erased record, a duplicate
// that a late create has made, or excluded by an operator. A deleted record cannot be linked either, unless it comes from a
// create that the store has forgotten. isCandidate also closes the holds that the successful read has made obsolete.
func isCandidate(p *IdentifyInput) bool {
	if c := p.Local.Copy; c != nil && readErasedCopy(p, c) {
		// A new shared record with the same natural key must neither be linked to the copy nor be created beside it.
		// A deleted copy is in the way only if the system keeps it in an archive, from which such a create would bring it back.
		refuse(p, plan.Admission{Verdict: plan.Erased}, !p.Rec.Deleted || p.Sys.Capabilities.Archives)
		return false
	}
	p.CloseHoldWithCode(p.LocalID(), model.CodeRecordOversize, model.CodeRecordInvalid, model.CodeRecordBug)
	if len(p.Sys.KeyTargets) == 0 {
		// A row with foreign keys keeps this hold, because the hold's age limits the wait for a missing target.
		p.CloseHoldWithCode(p.LocalID(), model.CodeRefWaiting)
	}
	if lifecycle.CloseRestrictedUnlinked(p.Planner); lifecycle.HandleKnownDuplicate(p.Fields, p.Local.Duplicate) {
		return false
	}
	lifecycle.ReportUnsharedDelete(p.Planner)
	if archived := (plan.Admission{Verdict: plan.Archived}); p.Rec.Deleted {
		if lifecycle.ReportMatch(p.Planner, p.LocalID(), archived); !lifecycle.IsForgottenCreate(p.Planner) {
			refuse(p, archived, p.Sys.Capabilities.Archives)
			return false
		}
	}
	return !p.Local.Excluded
}

// Candidate returns the ID that an unlinked local record has or would get in the pact. In order of preference, the ID comes from
// a link in an earlier sync, from the correlation key of a record that the agent has created, from the natural key, or from the
// local key. keyMatch is true if the record is to be matched with a shared record by its natural key.
func Candidate(p *IdentifyInput) (id crdt.RecordID, keyMatch bool) {
	byKey, keyMatch := p.Local.ByKey, p.Local.KeyMatch
	named, ok := p.CorrelatedID(p.Pact, p.Rec.Correlation)
	switch f := &p.Local.Adoption; {
	case isAdopting(p) && f.Follows != "":
		// The record was a follower, which only receives the status and the comments of f.Record. It needs an ID of its own.
		return p.DeriveID("follower", p.System, p.Rec.Key, f.Record.String(), p.ErasedAs[p.Rec.Key]), false
	case isAdopting(p):
		return f.Record, false
	case !ok || !p.Rec.CreatedBy.Self:
		// The agent has not created the record, or the record has no correlation key.
	case p.Pact.PrimaryKey:
		// The correlation key does not decide here, because a table may keep the key of a deleted row for the next row.
		if byKey == named {
			// The agent has created the row. If its store was lost before it published the link, the row is relinked, not matched
			// by key.
			link := p.LinkRegister(named)
			keyMatch = keyMatch && !link.IsZero()
		}
	case p.Record(named).Shadow != nil:
		// Another local record has the link, so a user has cloned that record together with its correlation key.
	case p.IsShared(named):
		return named, false
	default:
		// The pact has no record with the ID named. The agent may have created the local record for another pact or type, and
		// named is then as good as any ID. Or the record's ops were lost with a store, and named lets its other copies find it.
		return cmp.Or(byKey, named), keyMatch
	}
	return cmp.Or(byKey, p.LocalID()), keyMatch
}

// admit passes a record that no open create explains through the gate. It then links the record to a shared record that the pact
// already has, or shares it as a new record. The result is zero if the record is refused, held or waiting.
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
	case p.Local.FormerCertain:
		// The row was linked to Former until the store was lost. Generation 0 has its shadow recovered.
		return link(p, p.Local.Former, 0)
	case !p.Local.Erased.IsZero():
		// The record is the copy of an erased record, and is to be deleted; see erased.go.
		p.Do(plan.AddErasedCopy{Erased: p.Local.Erased})
		return NewLink{}
	case awaitKeys(p, keyMatch), holdIfNeighborHasRival(p):
		return NewLink{}
	default:
		// An admitted record gets p.ID. That is the result of Candidate, unless that result is the ID of an erased record, or the
		// row had another shared record before the store was lost.
		id = p.ID
	}
	switch {
	case a.Linkable && !keyMatch && p.IsShared(id):
		// The pact already has this very record, so only the link is missing. An exempt record syncs without matching the binding,
		// and that exemption ends once the record matches.
		return relink(p, id, claim.Exempt && !a.Matches)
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
	return NewLink{ID: p.ID, DigestPublished: true}
}

// claimOf returns the agent's own evidence that the record belongs to the pact, which the gate needs. id and keyMatch are the
// results of Candidate.
func claimOf(p *IdentifyInput, id crdt.RecordID, keyMatch bool) (c plan.Claim) {
	// Unselected means that the record needs a request to be shared, and has none. Continues means that an earlier sync with the
	// same other side had linked it.
	c.Unselected, c.Continues = awaitsRequest(p), continuesPair(p)
	// A row that has lost its link with the store continues in this sync, unless another sync has owned it. The lost link is
	// certain, or the row turns out to be the copy of an erased record that had its primary key.
	if lostLink := p.Local.FormerCertain || !p.Local.Former.IsZero() && !p.Local.Erased.IsZero(); lostLink && p.Origin.FormerOwner == "" {
		c.Continues = true
	}
	if keyMatch {
		// A matching natural key is no evidence, because a partner can guess natural keys. So in a pact with a partner, a match
		// does not link a record that is too old to be shared by itself.
		c.Unselected = c.Unselected || len(p.Pact.Members) > 1 && awaitsBackfill(p)
		return c
	}
	r := p.LinkRegister(id)
	// A link register shows that somebody had asked to share the record before the store was lost.
	if c.Unselected = c.Unselected && r.IsZero(); !p.IsShared(id) {
		return c
	}
	link, _ := p.OpenLink(&r)
	named, _ := p.CorrelatedID(p.Pact, p.Rec.Correlation)
	created := p.Rec.CreatedBy.Self && named == id
	if isAdopting(p) {
		// The link in an earlier sync passes on its exemption, unless another sync claims the record now.
		c.Exempt = p.Local.Adoption.Exempt && p.Claimant() == ""
		return c
	}
	c.Linked = link.Key == p.Rec.Key && !link.Unlinked
	// An exempt record syncs without matching the binding. The agent's own copy is exempt if its link was never published.
	// Otherwise the link register says whether the record is exempt.
	unpublishedCopy, linkApplies := created && r.IsZero(), created || c.Linked
	c.Exempt = unpublishedCopy || linkApplies && link.Exempt
	return c
}

// awaitsRequest reports whether the record is shared only on request, and nobody has asked for it. Three kinds of record need a
// request. The first is a record of a manual system, which shares only on request, unless its shared parent brings it into scope.
// The second is a record that names its counterpart in a field, and so needs no copy. The third is a trial record, made for
// "entente doctor --trial", which must reach only the sync that is being tried.
func awaitsRequest(p *IdentifyInput) bool {
	_, hasCounterpart := linkInField(p.Planner)
	manual := p.Sys.Manual && !p.FollowsParent
	return (manual || hasCounterpart || p.Rec.IsTrial()) && !isSelected(p)
}

// awaitsBackfill reports whether the record is too old to be shared by itself, and nothing has selected it. A backfill, a
// request, a shared parent or a reference from a shared record would select it.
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

// refuse handles a record that is not to be linked. a is the gate's result. The record stays in the index of natural keys, so
// that the agent creates no second record with its key. If keyMatch is true, the shared records with that natural key get a hold,
// because they cannot be created here.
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

// awaitKeys makes the record wait if it may belong to a shared record that the agent cannot decrypt yet. It reports whether the
// record waits.
func awaitKeys(p *IdentifyInput, keyMatch bool) bool {
	// The record waits if the agent lacks a key for the shared record p.ID. It also waits if no shared record matches so far, but
	// its natural key may match a record that is still undecrypted (SealedKey).
	if !p.LacksKeys(p.ID) && (keyMatch || !p.Local.SealedKey) {
		return false
	}
	p.Do(plan.IndexUnlinked{})
	p.WaitLonger("it may belong to a shared record whose encryption key has not arrived")
	return true
}

// holdIfNeighborHasRival holds the record if it has a rival, and reports whether it did. A rival is a different local record with
// the same natural key that a neighbor has linked. A neighbor is another pact's sync of the same local records. It counts only if
// one of the two bindings merely links what the other binding creates.
//
// Take two contacts with one e-mail address. Without the hold, each pact could link a different contact, and both contacts would
// stand for one record of the partner.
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

// holdDuplicateKey holds the record because the linked local record rival has the same natural key.
func holdDuplicateKey(p *IdentifyInput, rival *shadow.Record, message string) {
	h := p.LocalHold(p.LocalID(), model.CodeDuplicateKey, message)
	h.Rival = rival.Key
	p.OpenHold(h)
}

// debounce puts off a record that a user has created and may still be typing in, and reports whether it did. It schedules another
// read if any of the fields in mapped has changed within its debounce time.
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

// rememberExisting stores that a waiting record is older than the sync, so that p.Local.Existing is still true at its next read.
func rememberExisting(p *IdentifyInput) {
	if p.Local.Existing {
		p.Do(plan.AwaitDecision{Kind: model.ExistingReleased, Item: p.Item()})
	}
}
