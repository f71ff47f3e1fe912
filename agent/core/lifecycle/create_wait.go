package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file has the checks that createIfReady makes before it creates the copy of a shared record. Most of them look for a local
// record that may be the copy already: a record from an earlier sync, a record with the same natural key, or a ticket that
// somebody copied by hand. Each check returns true if the record must not be created now, and has then opened the hold or queued
// the work that is needed.
//
// The argument life is the record's lifecycle register, or the version of that register, which a hold refers to. A rival is
// another shared record with the same natural key.

// OtherAgent returns a message for the operator if the record id must not be linked, because another agent of this site uses the
// same system name. Both agents would write the same link registers, which are named after the system. Otherwise it returns "".
//
// The message is returned for every record that the other agent has linked. If this agent has no links in the system, it is
// returned for all records, so that the agent that came second stops and the first agent continues.
func OtherAgent(p *plan.Planner, id crdt.RecordID) string {
	other := p.State.OtherAgent
	if r := p.LinkRegister(id); p.IsOfOtherAgent(&r) {
		other = string(r.Op.Author.Agent)
	} else if other == "" || p.HasUnreadableLinks(p.System, p.State) || p.LinkCount > 0 {
		return ""
	}
	return "installation " + other + " of your side has linked records under the same system name, " + p.System +
		"; give the system that was added last another name, such as " + p.System + "-" + string(p.Config.Agent) + ", then retry"
}

// awaitAdoption reports whether the record must not be created, because it had a local record in an earlier sync. That local
// record may still exist and be linked again, which is called adoption. A record that an operator had unlinked is not created
// either.
func awaitAdoption(p *CreateInput) bool {
	switch s := p.Shared; {
	case len(s.Adoptable) > 0:
		for _, local := range s.Adoptable {
			p.Enqueue(model.KeyItem(local.Key)) // the read links the local record, if the gate admits it
		}
	// The record had no link, or the first listing has not shown its former copy. Only an operator's unlinking then prevents the
	// create.
	case s.Former == shadow.FormerNone, s.Scanned:
		return s.Former == shadow.FormerUnlinked
	default:
		awaitFirstListing(p)
	}
	return true
}

// holdIfDeletedBetween holds a record whose local record was deleted after an earlier sync had linked it, and reports whether the
// record is held. A table is filled again without a hold if it never sends deletes, or if it has none of its former rows.
func holdIfDeletedBetween(p *CreateInput, life crdt.OpID) bool {
	s := p.Shared
	hadLink := s.Former != shadow.FormerNone && (!s.HasKey || !p.Sys.KeepsDeletes && p.State.HasFormerRows)
	// The earlier sync has seen the delete of the record with this natural key, or the system still has others that it had linked.
	hadKey := s.FormerOfKey == shadow.FormerPaused || s.FormerOfKey == shadow.FormerSynced && p.State.HasFormerRows
	if !hadLink && (!hadKey || p.Sys.RestoresDeletes) {
		return false
	}
	return p.HoldUnlessApproved(model.Hold{
		Record: p.ID, Number: string(s.FormerKey), Code: model.CodeDeletedHere, Version: life,
		Message: "the record was deleted here before this sync was created, but the other side still has it; delete it there too, or skip this to copy it back",
	})
}

// holdIfCopyMayExist holds a record whose copy may have lost its link in a restore, and reports whether the record is held. The
// hold stays until an operator links the two records or retries the hold.
func holdIfCopyMayExist(p *CreateInput, life crdt.OpID) bool {
	d := p.Record(p.ID).Holds.Decision("")
	if p.Shared.LostCopy == "" || d.Kind == model.Retried && d.Code == model.CodeLinkUncertain {
		return false
	}
	p.OpenHold(model.Hold{
		Record: p.ID, Code: model.CodeLinkUncertain, Version: life,
		Message: "not created: local record " + string(p.Shared.LostCopy) + " has the same title, and Entente created it before the restore",
	})
	return true
}

// awaitFirstListing queues the record again, to give the agent time to read the system's existing records.
func awaitFirstListing(p *CreateInput) {
	// A millisecond for each queued item neither delays a small first load, nor slows down a large one with retries.
	delay := max(min(p.State.Items, p.Config.MaxRetryDelay().Milliseconds()/10), model.MinRetryDelay.Milliseconds())
	p.WaitUntil(p.Now+delay, "the system's existing records are read first")
}

// awaitKeyMatch reports whether the record must not be created yet, because a local record may have the same natural key.
func awaitKeyMatch(p *CreateInput, life crdt.OpID) bool {
	switch s := p.Shared; {
	case !s.HasKey:
		return false
	case !s.Scanned:
		awaitFirstListing(p)
	// This call may also end a rival's link.
	case p.Pact.PrimaryKey && awaitRivalRows(p):
		p.WaitLonger("another record has its primary key")
	case len(s.Unlinked) > 0:
		// The read links the local record, or opens a hold if the local record is out of scope.
		p.Enqueue(model.KeyItem(s.Unlinked[0].Key))
		if !s.Unlinked[0].OutOfScope && p.Pact.PrimaryKey {
			AwaitUnlinkedRow(p.Planner)
		} else if !s.Unlinked[0].OutOfScope {
			p.WaitLonger("a local record has its natural key")
		}
	default:
		return !p.Pact.PrimaryKey && holdIfKeyLinked(p, life)
	}
	return true
}

// holdIfKeyLinked holds the record if a rival is linked to a local record in this system, and reports whether it did.
func holdIfKeyLinked(p *CreateInput, life crdt.OpID) bool {
	for _, id := range p.Shared.Rivals {
		if sh := p.Record(id).Shadow; sh != nil {
			p.OpenHold(model.Hold{
				Record: p.ID, Code: model.CodeDuplicateKey, Version: life, Rival: sh.Key,
				Message: "not created: local record " + NameOf(sh) + " has the same natural key, but is linked to another shared record",
			})
			return true
		}
	}
	return false
}

// NameOf returns the name by which users know a linked record.
func NameOf(sh *shadow.Record) string { return cmp.Or(sh.Number, string(sh.Key)) }

// awaitRivalRows reports whether the row must wait, because a rival owns its primary key or still has a row with that key here.
// If this record owns the key, the function ends the rival's link, unless the rival's row is about to be written or deleted.
func awaitRivalRows(p *CreateInput) bool {
	if p.Shared.Owner != p.ID {
		return true // the row waits until its own site gives it up, or the owner is deleted
	}
	for _, id := range p.Shared.Rivals {
		rival := p.Record(id)
		if rival.Shadow == nil {
			continue
		}
		// The rival's row is deleted. Its link must end, or a listing could make the new row look like the rival's row, restored.
		if rival.Shadow.State().IsDetached() {
			p.Do(plan.Unlink{Record: id})
			continue
		}
		// The rival's link is ended unless its row is about to go away: its shared record is deleted, and neither a pause nor a hold
		// keeps the row.
		kept := rival.Shadow.State().IsPaused() || p.HoldCode(id) == model.CodeDeletedElsewhere
		if rival.Write == nil && (!plan.IsValidDelete(new(p.Life(id))) || kept) {
			p.Do(plan.MarkUnshared{Record: id})
			p.Do(plan.Unlink{Record: id, Reason: "another record has its primary key"})
		}
		return true
	}
	return false
}

// AwaitUnlinkedRow schedules the next attempt to create a record whose primary key belongs to an unlinked row. Not every table
// reports the deletion of such a row, so each attempt reads the row. The wait grows with the queue, which limits these reads to
// about ten a second.
func AwaitUnlinkedRow(p *plan.Planner) {
	delay := min(max(100*p.State.Items, model.MinAmbiguousWait.Milliseconds()), p.Config.MaxRetryDelay().Milliseconds())
	p.Do(plan.Wait{Place: plan.SharedPlace(p.System, p.ID), AtMillis: p.Now + delay, Reason: "a local row has its primary key"})
}

// mergeWithSameRecord reports whether the system has the record already under another natural key, such as a contact whose second
// e-mail address is this record's address; see pact.Field.Identifies. The two shared records are then merged. If the site may not
// merge, or if several local records match, the function opens a hold.
func mergeWithSameRecord(p *CreateInput, life crdt.OpID) bool {
	same := p.Shared.Same
	if len(same) == 0 {
		return false
	}
	h := model.Hold{
		Record: p.ID, Code: model.CodeDuplicateKey, Version: life, Rival: same[0].Key,
		Message: "not created: local record " + NameOf(same[0]) + " has some of the same " + string(p.Shared.SameField),
	}
	switch {
	case len(same) > 1:
		h.Message += ", and so has " + NameOf(same[1]) + "; change one of them and retry"
		p.OpenHold(h)
	case !slices.Contains(p.Pact.Merges, p.Config.Site):
		h.Message += "; if it is the same record, let your side merge records in the sync's terms, and retry"
		p.OpenHold(h)
	case p.Shared.SameBusy:
		p.WaitBriefly("a write must end before the record is merged with another")
	default:
		p.Do(plan.Merge{With: same[0].ID})
	}
	return true
}

// awaitDecision handles a record that is older than the sync, and so may have a copy here that somebody made by hand. It reports
// whether the record must not be created.
//
// The record waits until an operator has decided whether such records are copied or linked. If they are linked, the record is
// linked to the only local record that matches it, and is created if no local record matches. It is held if several local records
// match, or if it lacks the number by which it would be matched.
func awaitDecision(p *CreateInput, life *crdt.Register) bool {
	// The phase says what happens to the records that are older than the sync. They are copied in PhaseFirst, where this system goes
	// first, and in PhaseCopy. They are linked in PhaseMatching and PhaseLinked. In any other phase, the decision is open or the
	// local records are still being read. If this system has no older records (NoneHere), there is nothing to link, and no decision
	// is needed.
	s, phase, it := p.Shared, model.Phase(p.State.GetExisting().GetPhase()), model.RecordItem(p.ID)
	isCopied := phase == model.PhaseFirst || phase == model.PhaseCopy || phase.IsUndecided() && s.NoneHere
	if !s.Existed || isCopied {
		return false
	}
	if phase != model.PhaseMatching && phase != model.PhaseLinked {
		p.Do(plan.AwaitDecision{Kind: model.ExistingIncoming, Item: it})
		return true
	}
	// Until this record is linked or no longer needs a link, none of the existing local records is shared.
	if !s.Comparable || len(s.Matches) > 1 {
		message := "not linked: " + string(life.Op.Author.Site) + " does not publish this record's primary key or number; it must choose to share its numbers"
		if s.Comparable {
			message = fmt.Sprintf("not linked: %d local records have the same %s, such as %s and %s; link the right one",
				len(s.Matches), cmp.Or(strings.Join(p.State.Existing.LinkBy, ", "), "number"), s.Matches[0].Key, s.Matches[1].Key)
		}
		p.Do(plan.AwaitDecision{Kind: model.ExistingUnmatched, Item: it})
		p.OpenHold(model.Hold{Record: p.ID, Code: model.CodeExistingUnmatched, Version: life.Op.ID(), Message: message})
		return true
	}
	// The record has at most one match, so any hold from the case above closes. Without a match, the record is created.
	if p.Do(plan.SettleExisting); len(s.Matches) == 0 {
		return false
	}
	key := s.Matches[0].Key
	p.Do(plan.ForgetExisting{Key: key})
	p.Link(p.ID, key, p.Self.Generation)
	p.Journal(p.ID, journal.Line{Kind: journal.Linked, Note: "linked to " + string(key)})
	p.Do(plan.PublishPlainLink)
	p.Enqueue(model.KeyItem(key))
	return true
}

// valueGrace is how long a required reference may lack a value before its hold alerts. The site that shared the record sends the
// value once it has shared the target.
const valueGrace = 30 * time.Second

// awaitReference reports whether the create must wait for the target of a reference, such as the parent of a subtask. It waits if
// the target does not exist here, and either the reference is required or the target's type is created before the record's own
// type. The hold is quiet while the agent is creating the target.
func awaitReference(p *CreateInput, life crdt.OpID) bool {
	h, d := model.Hold{Record: p.ID, Code: model.CodeRefWaiting, Version: life}, p.Shared.Reference
	switch {
	case d == nil:
		p.CloseHoldWithCode(p.ID, h.Code)
		return false
	// The reference names a target that is missing here. Without a Reason, the reference is required but has no value.
	case d.Reason != "":
		h.Message = "not created yet: field " + string(d.Field) + " refers to "
		p.AwaitDependency(h, d)
		return true
	}
	alertMillis := p.Record(p.ID).Holds.OpeningTime(&h, p.Now) + valueGrace.Milliseconds()
	h.Message = "not created yet: the required field " + string(d.Field) + " has no value; the side that shared the record may not share the one that it refers to"
	if h.Quiet = p.Now < alertMillis; h.Quiet {
		p.WaitUntil(alertMillis, "a required reference has no value")
	}
	p.OpenHold(h)
	return true
}
