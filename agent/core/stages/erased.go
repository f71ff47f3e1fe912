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

// readErasedCopy reports whether the unlinked record is still c, the copy of an erased record, and so must not be shared. Unless an
// operator keeps it, its delete starts or its task opens.
func readErasedCopy(p *IdentifyInput, c *plan.ErasedCopy) (erased bool) {
	switch staleUntil := c.ClosedMillis + p.Sys.Capabilities.MaxStaleness.Milliseconds(); {
	case p.Rec.Deleted && !isArchivedCopy(p.Planner, c):
		markCopyDeleted(p.Planner, c)
	case c.Is(model.CopyDeleted) && cmp.Or(p.ReadStartMillis, p.Now) <= staleUntil:
		p.WaitUntil(staleUntil+1, "the system may still return a record that was deleted")
	case c.IsReplacedBy(p.Env, p.Context):
		c.Released = true
		p.Do(plan.CloseCopy{Copy: c, State: model.CopyDeleted})
	case c.Is(model.CopyKept) && c.Expired && p.Local.KeyMatch: // the pact has its natural key again, as when a discontinued product returns
		c.Released = true
		p.Do(plan.CloseCopy{Copy: c, State: model.CopyKept})
	case !c.Is(model.CopyKept):
		c.Key, c.Number, c.CreatedMillis = string(p.Rec.Key), p.Rec.Number, cmp.Or(c.CreatedMillis, model.Millis(p.Rec.Created))
		deleteCopyOrAsk(p, c)
	}
	return !c.Released
}

// isArchivedCopy reports whether the deleted record is an open copy whose data its system keeps for good. That is acceptable after an
// expiry, which nobody has asked for. A record without fields is not in the archive: it was not found, and stands for its tombstone.
func isArchivedCopy(p *plan.Planner, c *plan.ErasedCopy) bool {
	return p.Sys.Capabilities.Archives && len(p.Rec.Fields) > 0 && c.IsOpen() && !c.Expired
}

// markCopyDeleted records that the system no longer has the copy.
func markCopyDeleted(p *plan.Planner, c *plan.ErasedCopy) {
	if p.Do(plan.DropTombstone{Key: p.Rec.Key}); c.Is(model.CopyDeleted) {
		return
	}
	p.Do(plan.UnindexUnlinked)
	p.Do(plan.ForgetTarget)
	c.Key = string(p.Rec.Key)
	p.Do(plan.CloseCopy{Copy: c, State: model.CopyDeleted})
}

func openCopyTask(p *plan.Planner, c *plan.ErasedCopy, reason string) {
	p.OpenHold(c.Task(p.Env, reason))
	p.Do(plan.SaveCopy{Copy: c, State: model.CopyTask})
}

// deleteCopyOrAsk starts the delete of the copy, or opens its task or the hold of the brake.
func deleteCopyOrAsk(p *IdentifyInput, c *plan.ErasedCopy) {
	switch reason := reasonAgainstDelete(p.Planner, c); {
	case p.Record(c.ID()).Write != nil:
	case reason != "":
		openCopyTask(p.Planner, c, reason)
	case p.Local.Referrers.Unchecked:
		p.Requeue()
	case p.Local.Referrers.First != "":
		openCopyTask(p.Planner, c, p.Local.Referrers.First+" refers to it")
	case !c.Requested && !c.Deleting &&
		p.ApplyBrake(model.BrakeDeleteIn, c.Hold("but more records were deleted or erased elsewhere within an hour than the limit allows")):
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
	if c.Expired { // the delete was held, or this agent has missed it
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

// reasonAgainstRemoteDelete returns why an ordinary delete by the erasing site would leave the copy, or "".
func reasonAgainstRemoteDelete(p *plan.Planner, c *plan.ErasedCopy) string {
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

// endCopyRead handles a failed read of a copy, and reports false if that is to be retried like any other.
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
