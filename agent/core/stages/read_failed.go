package stages

import (
	"cmp"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file decides what follows a failed read. A temporary fault is retried with backoff. A linked record that is not found or is
// forbidden gets a hold, and is not treated as deleted, because it may only be hidden from the agent's account.

// MaxUnlinkedReads limits the attempts to read a listed record that is not synced and that the system does not return.
const MaxUnlinkedReads = 10

// maxEndedReads is how often a ticket is read again after it has disappeared with only a quiet hold. Those reads take about a
// day. If the ticket comes back later, a listing or the sweep finds it.
const maxEndedReads = 300

// maxQuietReads is how often the read of one record may fail, while the system otherwise works, before the record is held. The
// retries take about a minute.
const maxQuietReads = 6

// maxReloadReads is how often a read may miss a row that awaits the search for absent rows, before the row is held. The reads take about
// a minute.
const maxReloadReads = 6

// ReadFailed retries or holds a record whose read has failed. It is not called for a missing record that a listing has reported
// as deleted.
func ReadFailed(p *CallInput, e *event.ReadFailed) {
	linked, fault := p.Shadow != nil, &e.Fault
	if c := p.Call.Copy; c != nil && endCopyRead(p.Planner, c, fault) {
		return
	}
	notFound := fault.Class == connectors.ClassNotFound
	if !linked && notFound {
		p.Do(plan.ForgetUnlinked)
		plan.CloseMigrationHolds(p.Planner, p.LocalID())
		// The record is gone, so its holds are obsolete. If it was a duplicate that the agent had created, it is not read again.
		if p.CloseHoldWithCode(p.LocalID(), model.CodeRecordInvalid, model.CodeMatchFailed, model.CodeRecordBug); p.Call.Duplicate != nil {
			p.CloseHold(p.LocalID(), "")
			return
		}
	}
	again := plan.Wait{Place: plan.LocalPlace(p.System, e.Key), Cause: p.Call.Cause, Reason: fault.Message}
	switch {
	case e.Oversize:
		holdUnread(p, model.CodeRecordOversize, "the record's changes are too large to store at once, so it is not synced; shorten its longest texts")
	case fault.IsInvalidRecord():
		if holdUnread(p, model.CodeRecordInvalid, fault.Message); linked {
			// Only a linked record is read again. The queued read of an unlinked record would delay creates and deletions, and a
			// poll lists that record anyway once somebody corrects it.
			readAgain(p, p.Config.MaxRetryDelay())
		}
	case !linked && notFound && p.Call.Cause == model.CauseHint:
		// The webhook probably named a record of another binding. If it did not, a poll lists the record.
	case fault.Class == connectors.ClassThrottled && e.Priority != connectors.PriorityLive:
		// The remaining quota is reserved for live edits. The failure does not count as an attempt, so that a live edit of the
		// same record can bring the read forward.
		again.AtMillis = p.Now + max(fault.RetryAfter, model.MinRetryDelay).Milliseconds()
		p.Do(again)
	case !notFound && fault.Class != connectors.ClassDenied:
		// The fault is temporary. The read is retried with backoff, and no sooner than the system has asked.
		again.AtMillis, again.Backoff, again.Attempts, again.Cause = p.Now+fault.RetryAfter.Milliseconds(), true, p.Call.Attempts, p.Call.Cause.Next()
		// Alone means that the system works otherwise, so the fault lies with this record.
		if e.Alone && p.Call.Attempts >= maxQuietReads {
			holdUnread(p, model.CodeRecordInvalid, "the system lists changes, but fails to return this record; it is retried: "+fault.Message)
		}
		p.Do(again)
	default:
		handleMissing(p, fault)
	}
}

// holdUnread holds a record until a later read of it succeeds.
func holdUnread(p *CallInput, code, message string) {
	id := p.ID
	if p.Shadow == nil {
		id = p.LocalID()
	}
	// The hold of a restored record must not be replaced, because the operator's decision on it would be lost.
	if p.HoldCode(id) != model.BrakeRestored.Code() {
		p.OpenHold(p.LocalHold(id, code, message))
	}
}

// handleMissing handles a record that the system does not return, because it is not found or access is denied.
func handleMissing(p *CallInput, fault *model.Fault) {
	sh, notFound := p.Shadow, fault.Class == connectors.ClassNotFound
	if sh != nil && sh.State().IsDetached() && notFound {
		// A restore had brought the deleted record back, and now it is gone again.
		p.CloseHoldWithCode(p.ID, model.BrakeRestored.Code())
	}
	switch synced := sh != nil && sh.State() == shadow.Synced; {
	case !synced && p.Call.Attempts >= MaxUnlinkedReads:
		// The agent gives up. The record leaves the index of natural keys, so that it no longer keeps a record with its key from
		// being created.
		p.Do(plan.UnindexUnlinked)
	case !synced:
		// The record may come back.
		readAgain(p, 0)
	case lifecycle.ConfirmMissing(p.Fields, fault):
		// The agent or another site has deleted the record, so its absence is expected.
	case notFound && lifecycle.RepeatSkip(p.Planner):
		// An operator has decided on the record's absence.
	case p.HoldCode(p.ID) == model.BrakeRestored.Code():
		// The hold of a restored record stays, together with the operator's decision on it.
		readAgain(p, p.Config.MaxRetryDelay())
	case notFound && p.Call.Attempts < maxReloadReads && lifecycle.AwaitsSearch(p.Planner):
		// The search for absent rows is about to report the row as deleted, unless it comes back.
		readAgain(p, 0)
	case takeMissingOffSale(p, fault):
		// The brake holds the record until an operator decides.
	case !holdAbsent(p, fault):
		// The record is held, and is not read again.
	case p.Call.Replacement != "":
		// An unlinked record has the same natural key, and may take over the link when it is read.
		p.Enqueue(model.KeyItem(p.Call.Replacement))
	default:
		readAgain(p, 0)
	}
}

// takeMissingOffSale takes a record of a catalog off sale in the other systems once it has been missing for about a minute. Some
// stores keep no trace of a deletion, and a product that is only hidden is not on sale either. The record's own value is sent
// again if it comes back.
func takeMissingOffSale(p *CallInput, fault *model.Fault) (isHeld bool) {
	isGone := fault.Class == connectors.ClassNotFound && fault.MergedInto == "" && p.Call.Replacement == ""
	isDue := p.Call.Attempts >= maxQuietReads || p.HoldCode(p.ID) == model.BrakeDeleteOut.Code() ||
		p.Record(p.ID).Holds.Approval("").Kind == model.Approved
	if isGone && isDue && !p.Call.WholeDeleted {
		_, isHeld = lifecycle.TakeOffSale(p.Fields)
	}
	return isHeld
}

// readAgain queues a record that the system has not returned. The delay grows with each attempt, and is normally no shorter than
// least.
func readAgain(p *CallInput, least time.Duration) {
	if p.Call.Requeued { // the record may have come back while it was read
		least = 0
	}
	p.Do(missing(p, p.Item(), p.Call.Attempts, least))
}

// missing returns the action that queues the item of a missing record with backoff, for no sooner than after least.
func missing(p *CallInput, it model.Item, attempts uint64, least time.Duration) plan.Wait {
	return plan.Wait{
		Place: plan.Place{System: p.System, Item: it}, AtMillis: p.Now + least.Milliseconds(), Backoff: true, Missing: true, Attempts: attempts,
		Reason: "the system does not return the record",
	}
}

// holdAbsent holds a linked record after a call has failed with ClassNotFound or ClassDenied, and reports the absence to the
// other sites.
//
// poll is true if the record should be read again. It is false if a user has merged the ticket into a synced ticket, which now
// gets its comments and files. It is also false if the hold is quiet and the record has been gone for long.
func holdAbsent(p *CallInput, fault *model.Fault) (poll bool) {
	h := absenceHold(p, fault)
	a := model.Absence{Merged: fault.MergedInto != "", Moved: fault.Moved, Denied: fault.Class == connectors.ClassDenied}
	switch {
	case a.Moved:
		// The system says that the record is now outside the scope, as in another project. That needs no operator.
		h.Quiet = true
	case a.Denied:
		h.Code = model.CodeDenied
	case a.Merged:
		h.Code = model.CodeMergedHere
		h.Message = fmt.Sprintf("the record was merged into %s, which receives its new comments and files; its fields are no longer synced", fault.MergedInto)
		if a.Survivor = followMerge(p, fault.MergedInto); a.Survivor.IsZero() {
			h.Message = fmt.Sprintf("the record was merged into %s, which is not shared; edits and comments from other sides are not written", fault.MergedInto)
		}
	default:
		h.Quiet = plan.EndsQuietly(p.Planner, h.Code)
	}
	p.OpenHold(h)
	p.Do(plan.ReportAbsent{Absence: a})
	return a.Survivor.IsZero() && (!h.Quiet || p.Call.Attempts < maxEndedReads)
}

// absenceHold returns the hold of a record that the system does not find.
func absenceHold(p *CallInput, fault *model.Fault) model.Hold {
	message := cmp.Or(fault.Message, "the system no longer returns the record; it was deleted, moved or hidden from Entente's account")
	return p.LocalHold(p.ID, model.CodeNotFound, message)
}

// followMerge handles a ticket that a user has merged into the ticket with the key into, which is called the survivor. New
// comments and files then go to the survivor. followMerge returns the survivor's shared record, or zero if the survivor is not
// synced.
func followMerge(p *CallInput, into connectors.Key) (survivor crdt.RecordID) {
	p.Do(plan.ForgetMerge)
	id := p.Call.MergedInto
	if id.IsZero() || id == p.ID {
		return survivor
	}
	if sh, code := p.Record(id).Shadow, p.HoldCode(id); sh == nil || sh.State() != shadow.Synced || code == model.CodeNotFound || code == model.CodeDenied {
		return survivor
	}
	if in := p.OpenWrite(); in != nil && !in.AwaitsDriver() {
		// No read can confirm the open write any more. If the write has added an entry, the agent finds that entry in the
		// survivor.
		p.CloseWrite(in)
	}
	p.Do(plan.SetSurvivor{Record: id})
	p.Enqueue(model.KeyItem(into))
	plan.InheritUnsubscribes(p.Fields, id)
	return id
}
