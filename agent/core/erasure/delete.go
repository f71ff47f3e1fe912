package erasure

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// deleteOrAsk starts the delete of the copy rc.Rec, or opens its task or the hold of the brake.
func (e *erasure) deleteOrAsk(t *txn.Txn, rc *plan.Context, c *localCopy) error {
	if open, err := intents.WriteOpen(t.Tx, rc.System, hashOf(c)); err != nil || open {
		return err
	}
	requested := slices.ContainsFunc(e.tombstones, func(r crdt.Register) bool {
		v, _ := t.Open(&r.Op)
		return t.IsOwnAuthor(r.Op.Author) && v.Equal(value.Bool(true))
	})
	reason := reasonAgainstAnyDelete(rc, c)
	if isExpiry(t, e.tombstones) { // the delete was held, or this agent has missed it
		reason = "it had been deleted there, and its values have expired"
	} else if !requested {
		reason = cmp.Or(e.reasonAgainstRemoteDelete(t, rc, c), reason)
	}
	if reason != "" {
		return e.openTask(t, c, reason)
	}
	switch referrer, more, err := refs.FindReferrer(t, rc); {
	case err != nil:
		return err
	case more:
		return waits.EnqueueNow(t, rc.System, itemOf(c))
	case referrer != "":
		return e.openTask(t, c, referrer+" refers to it")
	}
	if !requested && !c.Deleting {
		stopped, err := waits.ApplyBrake(t, model.BrakeDeleteIn, e.holdOf(c, "but more records were deleted or erased elsewhere within an hour than the brake allows"))
		if err != nil {
			return err
		}
		if stopped {
			return e.setState(t, c, Task)
		}
	}
	c.Deleting = true
	if err := e.save(t.Tx, e.DueMillis); err != nil {
		return err
	}
	w := connectors.Write{Kind: connectors.WriteDelete, Key: rc.Rec.Key, Permanent: rc.Sys.Capabilities.Archives}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	return intents.StartWrite(t, rc.System, rc.Attempts, &plan.Intent{Kind: w.Kind, Record: hashOf(c), Key: w.Key, Revision: rc.Rec.Revision}, w, nil)
}

// reasonAgainstAnyDelete returns why the agent cannot delete a copy even for its own operator, or "".
func reasonAgainstAnyDelete(rc *plan.Context, c *localCopy) string {
	switch {
	case !rc.Sys.Capabilities.Deletes:
		return "the connector cannot delete records"
	case !c.Linked:
		return "it was not linked, or was restored since"
	case c.CreatedMillis != model.Millis(rc.Rec.Created), c.KeySpace != "" && c.KeySpace != rc.Rec.KeySpace:
		return "its key may belong to another record now"
	}
	return ""
}

// reasonAgainstRemoteDelete returns why an ordinary delete by the erasing site would leave the copy, or "".
func (e *erasure) reasonAgainstRemoteDelete(t *txn.Txn, rc *plan.Context, c *localCopy) string {
	i := slices.IndexFunc(e.tombstones, func(r crdt.Register) bool {
		then := cmp.Or(rc.Pact.Earlier(r.Op.PactVersion), rc.Pact)
		return !t.IsOwnAuthor(r.Op.Author) && rc.Pact.MayDelete(r.Op.Author.Site) && then.MayDelete(r.Op.Author.Site)
	})
	switch {
	case i < 0 && t.IsOwnAuthor(e.first().Op.Author):
		return "its deletion here was not requested"
	case i < 0:
		return "the pact does not let that site delete"
	case !rc.Sys.OnDelete.Delete:
		return "the binding's on_delete is not delete"
	case !c.Synced || plan.Admit(rc, plan.Claim{Linked: true, Exempt: c.Exempt}).Verdict != plan.Admitted:
		return "it was not shared any more, or had unsent changes"
	case lifecycle.ChangedSince(&t.Env, rc, c.WroteMillis, e.tombstones[i].Op.Stamp):
		return "it was changed here since"
	}
	return ""
}

// HandleWritten handles the result of a delete, if in is that of a copy, and reports whether it is.
func HandleWritten(t *txn.Txn, w event.Written, in *plan.Intent) (bool, error) {
	if in.Kind != connectors.WriteDelete || t.PactOf(w.System) == nil {
		return false, nil
	}
	e, c, err := findCopy(t, w.System, in.Key)
	if c == nil || in.Record != hashOf(c) {
		return false, err
	}
	if err := intents.Delete(t, w.System, in); err != nil {
		return true, err
	}
	switch {
	case w.Fault == nil:
		return true, e.markDeleted(t, c, in.Key)
	case !stateOf(c).IsOpen():
		return true, nil
	case w.Fault.Class == connectors.ClassInvalid, w.Fault.Class == connectors.ClassDenied:
		return true, e.openTask(t, c, "the system refused the delete: "+w.Fault.Message)
	}
	if err := waits.InvalidateRead(t, w.System, in.Key); err != nil {
		return true, err
	}
	return true, waits.RetryLater(t, w.System, itemOf(c), in.Attempts, w.Fault.RetryAfter, w.Fault.Message)
}
