package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// concurrentSteps is the number of holds that are resolved at once. The engine commits concurrent
	// steps together, so a batch does not wait for the disk once for each hold.
	concurrentSteps = 64
	// statementPoll is how often a rejection checks whether a guard has read its statement.
	statementPoll = 200 * time.Millisecond
)

// auditedAs has the audit log's name for each action on holds.
var auditedAs = map[adminv1.InboxAction]string{
	admin.Retry: "retried", admin.Skip: "skipped", admin.Acknowledge: "acknowledged",
	admin.Mine: "decided", admin.Theirs: "decided", admin.Both: "decided", admin.Copy: "decided", admin.Match: "decided",
}

var choices = map[adminv1.InboxAction]model.Choice{
	admin.Mine: model.ChooseMine, admin.Theirs: model.ChooseTheirs, admin.Copy: model.ChooseCopy, admin.Match: model.ChooseLink,
}

// resolution is one call of ResolveInboxItem.
type resolution struct {
	*InboxService
	req  *adminv1.ResolveInboxItemRequest
	resp *adminv1.ResolveInboxItemResponse
	item *inboxEntry
	// reader is the view in which the item was found. Its transaction has ended.
	reader *inboxView
}

// ResolveInboxItem carries out one of an item's actions.
func (s *InboxService) ResolveInboxItem(ctx context.Context, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	if err := cmp.Or(CheckLimits(req), checkSelection(req.Records)); err != nil {
		return nil, err
	}
	r := &resolution{InboxService: s, req: req, resp: &adminv1.ResolveInboxItemResponse{}}
	if err := s.withEntry(ctx, req.Id, req.All || len(req.Records) > 0, func(v *inboxView, e *inboxEntry) error {
		r.reader, r.item = v, e
		return nil
	}); err != nil {
		return nil, err
	}
	defer s.tallies.expire()
	if err := r.run(ctx); err != nil {
		return nil, err
	}
	return r.resp, nil
}

func (r *resolution) run(ctx context.Context) error {
	action, kind := r.req.Action, r.item.Kind
	hasHolds := kind == adminv1.InboxItem_KIND_CHANGE || kind == adminv1.InboxItem_KIND_APPROVAL
	isOffered := slices.Contains(r.item.Actions, action)
	switch {
	case kind == adminv1.InboxItem_KIND_CONFLICT && (action == admin.Keep || action == admin.Restore):
		return r.decideConflicts(ctx)
	case hasHolds && action == admin.Keep && isConflictHold(r.item):
		// The hold has outlasted its conflict. To skip the edit that has lost is to keep the current value.
		r.req.Action = admin.Skip
		return r.resolveHolds(ctx)
	case r.item.Code == model.CodeInitialMismatch && (action == admin.Skip || action == admin.Retry): // not offered, but scripts may use them
		return r.resolveHolds(ctx)
	case r.answersMigration():
		return r.answerMigration(ctx)
	case hasHolds && (action == admin.Link || action == admin.Merge || action == admin.Replace):
		return r.link(ctx)
	case hasHolds && auditedAs[action] != "" && (isOffered || len(r.req.Records) > 0):
		return r.resolveHolds(ctx)
	case action == admin.Retry && r.item.Code == model.CodeLinkUnreadable:
		return adminrpc.Refusedf(model.CodeLinkUnreadable, "these records may already exist at the partner, and a retry would duplicate them").
			WithHint("set Entente up again with its recovery key, or retry each record that you know is new").WithCommand("entente agent init --recovery-key-file, or use --record")
	case !isOffered || len(r.req.Records) > 0:
	case action == admin.Approve, action == admin.Reject:
		return r.resolveBrakes(ctx)
	case action == admin.Dismiss:
		return r.dismiss(ctx)
	case action == admin.Repair:
		return r.repair(ctx)
	case action == admin.Retry: // the credentials
		r.resp.Resolved = 1
		_, err := r.Status.PollSystems(ctx, &adminv1.PollSystemsRequest{})
		return err
	}
	return admin.ActionError(r.item.InboxItem, action)
}

func (r *resolution) dismiss(ctx context.Context) error {
	if err := r.Status.Dismissals.Add(r.item.Id); err != nil {
		return fmt.Errorf("the item was not dismissed; check the disk: %w", err)
	}
	r.resp.Resolved = 1
	r.Audit(ctx, "inbox item dismissed", r.req.Reason, "code", r.item.Code, "subject", r.item.Subject)
	return nil
}

// read calls use with the view in a new transaction.
func (r *resolution) read(use func(*inboxView) error) error {
	return r.Store.View(func(tx store.Tx) error {
		r.reader.tx = tx
		return use(r.reader)
	})
}

func (r *resolution) noRecordError() error {
	return adminrpc.NotFoundf(admin.CodeNoItem, "the item has no such record; it may have been resolved already").WithHint("look at the item again").WithCommand("entente inbox show %s", r.item.Id)
}

func (r *resolution) changedError() error {
	return adminrpc.Refusedf(admin.CodeItemChanged, "the item has changed since it was shown, so nothing was done").WithHint("look at the item again").WithCommand("entente inbox show %s", r.item.Id)
}

// nextHolds returns a batch of the selected holds of a system that follow the cursor after.
func (r *resolution) nextHolds(system string, after []byte) (batch []model.Hold, err error) {
	err = r.read(func(v *inboxView) error {
		return v.eachHold(r.item, system, r.req.Records, after, func(h *model.Hold) error {
			if batch = append(batch, *h); len(batch) == adminrpc.MaxPageSize {
				return store.ErrStop
			}
			return nil
		})
	})
	return batch, err
}

// resolveHolds applies the action to each selected hold, in a step of its own.
func (r *resolution) resolveHolds(ctx context.Context) error {
	seenMillis, err := strconv.ParseInt(r.req.Revision, 36, 64)
	if err != nil && r.req.Revision != "" {
		return r.changedError()
	}
	isLimited := r.req.Revision != "" && r.req.Action != admin.Retry && len(r.req.Records) == 0
	var lastRefusal effect.Refusal
	for _, system := range r.item.systems {
		for after, more := []byte(nil), true; more; {
			batch, err := r.nextHolds(system, after)
			if err != nil {
				return err
			}
			if more = len(batch) == adminrpc.MaxPageSize; more {
				after = waits.Cursor(&batch[len(batch)-1])
			}
			refusals, err := r.resolveBatch(ctx, slices.DeleteFunc(batch, func(h model.Hold) bool { return isLimited && h.SinceMillis > seenMillis }))
			if err != nil {
				return err
			}
			for _, refusal := range refusals {
				if refusal.Code == "" {
					r.resp.Resolved++
				} else {
					r.resp.Refused, lastRefusal = r.resp.Refused+1, refusal
				}
			}
		}
	}
	if r.resp.Resolved+r.resp.Refused == 0 {
		return r.noRecordError()
	}
	r.Audit(ctx, "inbox items "+auditedAs[r.req.Action], r.req.Reason, "matched", r.resp.Resolved+r.resp.Refused, "resolved", r.resp.Resolved,
		"system", r.item.System.Name, "code", r.item.Code, "field", r.item.Field.GetName())
	if r.resp.Resolved == 0 {
		return RefusalError(lastRefusal, "look at the item again", "entente inbox show "+r.item.Id)
	}
	if r.req.Action == admin.Both { // the new ids need not wait for the next poll
		_, err := r.Status.PollSystems(ctx, &adminv1.PollSystemsRequest{})
		return err
	}
	return nil
}

func (r *resolution) resolveBatch(ctx context.Context, holds []model.Hold) ([]effect.Refusal, error) {
	var steps errgroup.Group
	steps.SetLimit(concurrentSteps)
	refusals := make([]effect.Refusal, len(holds))
	for i := range holds {
		resolve := func() (err error) {
			refusals[i], err = r.resolveHold(ctx, &holds[i])
			return err
		}
		if !holds[i].IsMerged() && r.req.Action != admin.Both {
			steps.Go(resolve)
		} else if err := resolve(); err != nil { // it calls the system, which must not get a burst
			_ = steps.Wait() // one error is enough
			return nil, err
		}
	}
	return refusals, steps.Wait()
}

func (r *resolution) resolveHold(ctx context.Context, h *model.Hold) (effect.Refusal, error) {
	if r.req.Action == admin.Both {
		return r.keepBoth(ctx, h)
	}
	if action := r.req.Action; action != admin.Retry {
		result, err := r.Command(func(now int64) event.Event {
			return event.ResolveHoldCommand{
				NowMillis: now, System: h.System, Record: h.Record, Field: h.Field, Choice: choices[action], Skip: action == admin.Skip,
				LinkBy: lists.Map(r.req.MatchBy, func(name string) crdt.Field { return crdt.Field(name) }), By: Operator(ctx), Reason: r.req.Reason,
			}
		})
		return result.Refusal, err
	}
	// No read would open the hold of a merged record again, so it stays while the record exists.
	if h.IsMerged() && !r.isDeleted(ctx, h) {
		return effect.Refusal{Code: h.Code, Message: fmt.Sprintf("record %q was merged, and system %s does not report it as deleted", h.Key, h.System)}, nil
	}
	_, err := r.Command(func(now int64) event.Event {
		return event.ReleaseHoldCommand{NowMillis: now, System: h.System, Record: h.Record, Field: h.Field}
	})
	return effect.Refusal{}, err
}

// isDeleted reports whether the system confirms that the held record no longer exists.
func (r *resolution) isDeleted(ctx context.Context, h *model.Hold) bool {
	system := r.System(h.System)
	if system == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	rec, err := connectors.ReadOne(ctx, system.Source, h.Key, connectors.Selection{})
	if err != nil {
		return connectors.ClassOf(err) == connectors.ClassNotFound
	}
	return rec.Deleted
}

// resolveBrakes releases or discards the waiting changes, in as many steps as the core needs.
func (r *resolution) resolveBrakes(ctx context.Context) error {
	discard, kind, audited := r.req.Action == admin.Reject, r.item.brakeKind(), "released"
	if discard {
		audited = "discarded"
		if err := r.awaitStatements(ctx); err != nil {
			return err
		}
	}
	var revision string
	var newestMillis map[string]int64
	if err := r.read(func(v *inboxView) (err error) {
		revision, newestMillis, err = v.brakeRevision(r.item)
		return err
	}); err != nil {
		return err
	}
	if r.req.Revision != "" && r.req.Revision != revision {
		return r.changedError()
	}
	for _, system := range r.item.systems {
		cmd := event.ResolveBrakeCommand{System: system, Kind: kind, Discard: discard, By: Operator(ctx), Reason: r.req.Reason}
		if r.req.Revision != "" && (discard || !r.item.Statement) { // the approval of a guard is for its whole statement
			cmd.BeforeMillis = newestMillis[system] + 1 // later changes were not approved
		}
		before := r.resp.Resolved
		for more := true; more; more = cmd.After != nil {
			result, err := Send[effect.ResolveBrakeResult](r.Env, func(now int64) event.Event {
				cmd.NowMillis = now
				return cmd
			})
			if err != nil {
				return err
			}
			r.resp.Resolved += uint32(result.Done)
			cmd.After = result.Next
		}
		r.Audit(ctx, "stopped changes "+audited, r.req.Reason, "system", system, "kind", string(kind), "resolved", r.resp.Resolved-before)
	}
	return nil
}

// awaitStatements waits for up to CallTimeout until the guards hold all rows of their statements, so that one rejection covers them.
func (r *resolution) awaitStatements(ctx context.Context) error {
	pending := r.item.systems
	for polls := CallTimeout / statementPoll; polls > 0 && len(pending) > 0; {
		guard, err := Read(r.Env, func(tx store.Tx) (waits.GuardState, error) {
			return waits.GuardStateOf(tx, pending[0], r.item.brakeKind())
		})
		if err != nil {
			return err
		}
		if guard != waits.GuardStopping {
			pending = pending[1:]
		} else if polls--; !retry.Sleep(ctx, statementPoll) {
			return ctx.Err()
		}
	}
	return nil
}

// decideConflicts keeps the current values of the selected conflicts, or restores the replaced value of one.
func (r *resolution) decideConflicts(ctx context.Context) error {
	var selected []conflictRef
	if err := r.read(func(v *inboxView) (err error) {
		selected, err = v.selectConflicts(r.item, r.req.Records)
		return err
	}); err != nil {
		return err
	}
	// The revision of a record is an op, and that of an item is not.
	seen, notAnOp := crdt.ParseOpID(r.req.Revision)
	switch {
	case len(selected) == 0:
		return r.noRecordError()
	case len(selected) > 1 && (r.req.Action == admin.Restore || notAnOp == nil):
		return adminrpc.Invalidf("%d conflicts are selected, and this applies to only one", len(selected)).WithHint("look at the item again").WithCommand("entente inbox show %s", r.item.Id)
	case r.req.Revision != "" && notAnOp != nil && r.req.Revision != conflictRevision(r.item.conflicts):
		return r.changedError()
	}
	var lastRefusal effect.Refusal
	for i := range selected {
		refusal, err := r.decideConflict(ctx, &selected[i], seen)
		if err != nil {
			return err
		}
		if refusal.Code == "" {
			r.resp.Resolved++
		} else {
			r.resp.Refused, lastRefusal = r.resp.Refused+1, refusal
		}
	}
	switch {
	case r.resp.Resolved > 0:
		return nil
	case lastRefusal.Code == effect.RefusedChanged:
		return r.changedError()
	case lastRefusal.Code == pact.ReasonWriter:
		return RefusalError(lastRefusal, "ask a side that may write the field to resolve the conflict", "")
	}
	return RefusalError(lastRefusal, "look at the item again", "entente inbox show "+r.item.Id)
}

// decideConflict resolves one conflict. seen is the op of the current value that the caller has seen, or zero.
func (r *resolution) decideConflict(ctx context.Context, ref *conflictRef, seen crdt.OpID) (none effect.Refusal, err error) {
	var c *adminv1.Conflict
	var key crdt.Key
	if err := r.read(func(v *inboxView) (err error) {
		c, key, err = v.loadConflict(ref)
		return err
	}); err != nil {
		return none, err
	}
	if c == nil {
		return effect.Refusal{Code: effect.RefusedNoConflict, Message: "the conflict cannot be read"}, nil
	}
	loser, err := crdt.ParseOpID(c.Loser.Op)
	if err != nil {
		return none, err
	}
	keep := r.req.Action == admin.Keep
	result, err := r.Command(func(now int64) event.Event {
		return event.RestoreCommand{
			NowMillis: now, Pact: key.Pact, Type: r.PactFor(key).Record, Record: key.Record, Field: key.Field, Op: loser, Current: seen, Keep: keep,
		}
	})
	if err != nil || result.Refusal.Code != "" {
		return result.Refusal, err
	}
	if keep {
		r.Audit(ctx, "current value kept", r.req.Reason, "pact", c.Pact, "record", c.Record, "field", c.Field, "loser", c.Loser.Op)
		return none, nil
	}
	op := "" // the value is restored only in this site's system
	if !result.Op.IsZero() {
		op = result.Op.String()
	}
	r.Audit(ctx, "conflicting value restored", r.req.Reason,
		"pact", c.Pact, "record", c.Record, "field", c.Field, "loser", c.Loser.Op, "op", op, "already_done", result.AlreadyDone)
	return none, nil
}

// link previews or makes the link, the merge or the replacement of one record.
func (r *resolution) link(ctx context.Context) error {
	holds, err := r.nextHolds(r.item.System.Name, nil)
	switch {
	case err != nil:
		return err
	case len(holds) == 0:
		return r.noRecordError()
	case len(holds) > 1:
		return adminrpc.Invalidf("this action applies to one record at a time").WithHint("look at the item again").WithCommand("entente inbox show %s", r.item.Id)
	case !slices.Contains(recordActions(&holds[0]), r.req.Action):
		return admin.ActionError(r.item.InboxItem, r.req.Action)
	}
	h := &holds[0]
	req := &adminv1.ChangeLinkRequest{
		Action: adminv1.LinkAction_LINK_ACTION_LINK, System: h.System, Record: h.Record.String(), Other: r.req.Target, Hash: r.req.Revision, Reason: r.req.Reason,
	}
	switch rival := h.System + ":" + string(h.Rival); r.req.Action {
	case admin.Merge:
		req.Action, req.Other = adminv1.LinkAction_LINK_ACTION_MERGE, rival
	case admin.Replace:
		req.Action, req.Record, req.Other = adminv1.LinkAction_LINK_ACTION_UNLINK, rival, ""
	}
	result, err := r.Records.ChangeLink(ctx, req)
	switch {
	case err != nil:
		return err
	case result.State != adminv1.ChangeState_CHANGE_STATE_DONE && !result.AlreadyDone:
		r.resp.Preview = result
		return nil
	}
	if r.resp.Resolved = 1; r.req.Action != admin.Replace {
		return nil
	}
	req = &adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_LINK, System: h.System, Record: result.Record, Other: string(h.Key), Reason: r.req.Reason}
	if result, err = r.Records.ChangeLink(ctx, req); err != nil {
		return err
	}
	req.Hash = result.Hash
	if result, err = r.Records.ChangeLink(ctx, req); err != nil {
		return err
	}
	if result.State == adminv1.ChangeState_CHANGE_STATE_STALE {
		return adminrpc.Refusedf(admin.CodeItemChanged, "the first record was unlinked, but the second has changed and is not linked yet").
			WithHint("link it on its own page").WithCommand("entente record link %s %s", req.Record, req.Other)
	}
	return nil
}

// repair syncs the records that the last verification has found to differ.
func (r *resolution) repair(ctx context.Context) error {
	system := r.item.systems[0]
	last, err := Read(r.Env, func(tx store.Tx) (last scan.Scan, err error) {
		last, _, err = scan.Get(tx, system, model.VerifySlot)
		return last, err
	})
	if err != nil {
		return err
	}
	r.resp.Resolved = r.item.Records
	_, err = r.Scans.RepairVerification(ctx, &adminv1.RepairVerificationRequest{System: system, Started: Time(last.StartedMillis)})
	return err
}
