package stages

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// When a shared record is erased, for example because a customer has asked for it, its local records lose their links. Each is
// then called a copy, and must never be shared again. The agent deletes the copy where it safely can. Otherwise it opens a task,
// which is a hold that asks an operator to delete the copy or to keep it. A record can also expire: it was deleted earlier, and is
// erased without anybody's request. That is called its expiry.
//
// A copy is open until it is deleted, or an operator has decided to keep it. It is released once its local key no longer counts as
// the copy's, so that the record with that key may be shared.
//
// Start at readErasedCopy, which [Identify] calls. endCopyRead and endCopyDelete handle the results of other calls.

// readErasedCopy handles the read of an unlinked record whose key belongs to c, the copy of an erased record. It starts the
// copy's delete or opens its task, unless an operator keeps the copy. It reports whether the record still is that copy, and so
// must not be shared. The result is false if a new record has taken the key, for example.
func readErasedCopy(p *IdentifyInput, c *plan.ErasedCopy) (erased bool) {
	switch staleUntil := c.ClosedMillis + p.Sys.Capabilities.MaxStaleness.Milliseconds(); {
	case p.Rec.Deleted && !isArchivedCopy(p.Planner, c):
		markCopyDeleted(p.Planner, c)
	case c.Is(model.CopyDeleted) && cmp.Or(p.ReadStartMillis, p.Now) <= staleUntil:
		// A read may lag by MaxStaleness, and this read began within that time after the copy's delete. So it does not prove that
		// the record exists. The next read begins just after that time.
		p.WaitUntil(staleUntil+1, "the system may still return a record that was deleted")
	case c.IsReplacedBy(p.Env, p.Context):
		// A new record has taken the copy's key, so the copy itself is gone.
		c.Released = true
		p.Do(plan.CloseCopy{Copy: c, State: model.CopyDeleted})
	case c.Is(model.CopyKept) && c.Expired && p.Local.KeyMatch:
		// The pact has a record with the copy's natural key again, as when a discontinued product returns.
		c.Released = true
		p.Do(plan.CloseCopy{Copy: c, State: model.CopyKept})
	case !c.Is(model.CopyKept):
		// Note the key and the number for the copy's hold. A known time of creation is kept, because it shows whether the key
		// still names the same record.
		c.Key, c.Number, c.CreatedMillis = string(p.Rec.Key), p.Rec.Number, cmp.Or(c.CreatedMillis, model.Millis(p.Rec.Created))
		deleteCopyOrAsk(p, c)
	}
	return !c.Released
}

// isArchivedCopy reports whether a deleted copy still needs work, because its system keeps the data in an archive for good. An
// archived copy is acceptable after an expiry, which nobody has asked for. A record without fields is not in the archive: the read
// did not find it, and the record only stands for the system's report of its deletion.
func isArchivedCopy(p *plan.Planner, c *plan.ErasedCopy) bool {
	return p.Sys.Capabilities.Archives && len(p.Rec.Fields) > 0 && c.IsOpen() && !c.Expired
}

// markCopyDeleted records that the system no longer has the copy.
func markCopyDeleted(p *plan.Planner, c *plan.ErasedCopy) {
	// The system's report of the deletion is handled now, and can be forgotten.
	if p.Do(plan.DropTombstone{Key: p.Rec.Key}); c.Is(model.CopyDeleted) {
		return
	}
	// The copy leaves the index of natural keys, and the index of the records that other records refer to.
	p.Do(plan.UnindexUnlinked)
	p.Do(plan.ForgetTarget)
	c.Key = string(p.Rec.Key)
	p.Do(plan.CloseCopy{Copy: c, State: model.CopyDeleted})
}

// openCopyTask asks an operator to delete the copy. reason says why the agent does not delete it.
func openCopyTask(p *plan.Planner, c *plan.ErasedCopy, reason string) {
	p.OpenHold(c.Task(p.Env, reason))
	p.Do(plan.SaveCopy{Copy: c, State: model.CopyTask})
}

// deleteCopyOrAsk starts the delete of the copy. If the agent must not delete the copy, it opens a task instead. If too many
// records were deleted within an hour, the brake holds the delete.
func deleteCopyOrAsk(p *IdentifyInput, c *plan.ErasedCopy) {
	switch reason := reasonAgainstDelete(p.Planner, c); {
	case p.Record(c.ID()).Write != nil:
		// The delete has started already.
	case reason != "":
		openCopyTask(p.Planner, c, reason)
	case p.Local.Referrers.Unchecked:
		// The agent does not know yet whether other records refer to the copy.
		p.Requeue()
	case p.Local.Referrers.First != "":
		openCopyTask(p.Planner, c, p.Local.Referrers.First+" refers to it")
	case !c.Requested && !c.Deleting &&
		p.ApplyBrake(model.BrakeDeleteIn, c.Hold("but more records were deleted or erased elsewhere within an hour than the limit allows")):
		// The brake does not count a delete that this agent's operator has requested, or a further attempt at the same delete.
		p.Do(plan.SaveCopy{Copy: c, State: model.CopyTask})
	default:
		c.Deleting = true
		p.Do(plan.SaveCopy{Copy: c, State: model.CopyState(c.State)})
		in := &plan.Intent{Kind: connectors.WriteDelete, Record: c.ID()}
		p.Do(p.ConditionalWrite(in, connectors.Write{Permanent: p.Sys.Capabilities.Archives}))
	}
}

// reasonAgainstDelete returns why the agent does not delete a copy, or "".
func reasonAgainstDelete(p *plan.Planner, c *plan.ErasedCopy) string {
	if c.Expired {
		// The record was deleted before it expired, and that delete was held here, or this agent has missed it.
		return "it had been deleted there, and its values have expired"
	}
	switch remote := reasonAgainstRemoteDelete(p, c); {
	case !c.Requested && remote != "":
		return remote
	case !p.Sys.Capabilities.Deletes:
		return "Entente cannot delete records"
	case !c.Linked:
		return "it was not linked, or was restored since"
	case c.CreatedMillis != model.Millis(p.Rec.Created), c.KeySpace != "" && c.KeySpace != p.Rec.KeySpace:
		return "its key may belong to another record now"
	}
	return ""
}

// reasonAgainstRemoteDelete returns why the agent would not delete the copy if the erasing site had merely deleted the record, or
// "". An erasure thus deletes no more than an ordinary delete would.
func reasonAgainstRemoteDelete(p *plan.Planner, c *plan.ErasedCopy) string {
	// Find an erasure by another author whose site may delete, both now and under the pact's version at that time.
	i := slices.IndexFunc(c.Tombstones, func(r crdt.Register) bool {
		then := cmp.Or(p.Pact.Earlier(r.Op.PactVersion), p.Pact)
		return !p.IsOwnAuthor(r.Op.Author) && p.Pact.MayDelete(r.Op.Author.Site) && then.MayDelete(r.Op.Author.Site)
	})
	switch {
	case i < 0 && p.IsOwnAuthor(c.Tombstones[0].Op.Author):
		return "its deletion here was not requested"
	case i < 0:
		return "the sync does not let that side delete"
	case !p.Sys.OnDelete.Delete:
		return "the rules do not apply deletions"
	case !c.Synced || plan.Admit(p.Context, plan.Claim{Linked: true, Exempt: c.Exempt}).Verdict != plan.Admitted:
		return "it was not shared any more, or had unsent changes"
	case lifecycle.ChangedSince(p, c.WroteMillis, c.Tombstones[i].Op.Stamp):
		return "it was changed here since"
	}
	return ""
}

// endCopyRead handles a failed read of a copy. A copy that is not found counts as deleted. A copy that was merged or cannot be
// read gets a task. ended is false after any other fault, such as a timeout, and the caller then retries the read as usual.
func endCopyRead(p *plan.Planner, c *plan.ErasedCopy, fault *model.Fault) (ended bool) {
	switch {
	case fault.Class == connectors.ClassNotFound && fault.MergedInto == "":
		markCopyDeleted(p, c)
	case fault.Class != connectors.ClassNotFound && fault.Class != connectors.ClassDenied && !fault.IsInvalidRecord():
		return false
	case !c.IsOpen():
	case fault.MergedInto != "":
		openCopyTask(p, c, "it was merged into "+string(fault.MergedInto)+", which now has its data")
	default:
		openCopyTask(p, c, "Entente cannot read it")
	}
	return true
}

// endCopyDelete handles the result of deleting a copy.
func endCopyDelete(p *plan.Planner, c *plan.ErasedCopy, in *plan.Intent, fault *model.Fault) {
	switch p.CloseWrite(in); {
	case fault == nil:
		markCopyDeleted(p, c)
	case !c.IsOpen():
	case isRefusal(fault):
		openCopyTask(p, c, "the system refused the delete: "+fault.Message)
	default:
		p.Do(plan.InvalidateRead)
		retry(p, p.Item(), in.Attempts, fault)
	}
}
