package service

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// One step of the engine takes reverts up to these limits, so that it fits in a transaction and syncing goes on between the steps.
const (
	undoBatchMax      = 64
	undoBatchBytesMax = 128 << 10
)

// UndoService implements adminv1.UndoServiceHandler.
type UndoService struct {
	*Env
	mu sync.Mutex // allows one undo at a time
}

// UndoEdits plans an undo, and performs it if the request has the plan's hash.
func (s *UndoService) UndoEdits(ctx context.Context, req *adminv1.UndoEditsRequest) (*adminv1.UndoEditsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	sel, err := s.parseSelection(req)
	if err != nil {
		return nil, err
	}
	resp := &adminv1.UndoEditsResponse{Site: string(s.Site), Pact: string(sel.pact.Name)}
	p, err := Read(s.Env, func(tx store.Tx) (*undoPlan, error) { return s.preview(ctx, tx, sel, resp) })
	if err != nil {
		return nil, err
	}
	// The site is checked only now, so that the edits of a former member can be undone.
	if len(p.reverts) == 0 && req.Site != "" && !sel.pact.IsMember(crdt.Site(req.Site)) {
		return nil, adminrpc.NotFoundf(CodeUnknownName, "%q is not a member of sync %s", req.Site, sel.pact.Name).
			WithHint("use one of: %s", strings.Trim(fmt.Sprint(sel.pact.Members), "[]"))
	}
	if resp.Hash, resp.State = p.hash, changeState(req.Hash, p.hash); resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
		if resp.Number, err = s.apply(ctx, sel, p.reverts); err != nil {
			return nil, err
		}
	}
	addOutcome(resp, sel.pact, p.reverts)
	return resp, nil
}

// preview returns the plan that the request's hash names, or else a new plan. It describes the plan in resp.
func (s *UndoService) preview(ctx context.Context, tx store.Tx, sel *selection, resp *adminv1.UndoEditsResponse) (*undoPlan, error) {
	lastPage := lastPageOf(sel.req.Hash)
	p, err := s.planUndo(ctx, tx, sel, lastPage)
	if err == nil && p.hash != sel.req.Hash && lastPage != math.MaxUint64 {
		p, err = s.planUndo(ctx, tx, sel, math.MaxUint64)
	}
	if err != nil {
		return nil, err
	}
	if resp.Reach, err = s.reach(tx, sel.pact.Name); err != nil {
		return nil, err
	}
	if resp.Unchanged, err = s.findUnchanged(tx, sel.pact, p.reverts); err != nil {
		return nil, err
	}
	resp.Fields, err = s.describeReverts(tx, sel, p.reverts)
	return p, err
}

// reach returns how far back an undo of a pact reaches.
func (s *UndoService) reach(tx store.Tx, name crdt.Pact) (*timestamppb.Timestamp, error) {
	since, err := journal.OldValuesSince(tx, name)
	return Time(cmp.Or(since, s.Now().UnixMilli())), err
}

// apply performs the reverts that have no code, and records their results in them. It stores the undo after each batch, so that
// even an interrupted undo can be undone. It ignores the cancellation of ctx.
func (s *UndoService) apply(ctx context.Context, sel *selection, reverts []revert) (number uint32, err error) {
	u := journal.Undo{AtMillis: s.Now().UnixMilli(), By: Operator(ctx), Reason: sel.req.Reason, Selection: sel.String(), Pact: sel.pact.Name}
	if !sel.record.IsZero() {
		u.Records = []crdt.RecordID{sel.record}
	}
	for steps := inOrder(reverts); err == nil && len(steps) > 0; {
		n := 0
		for size := 0; n < min(len(steps), undoBatchMax) && size < undoBatchBytesMax; n++ {
			size += steps[n].previous.Size()
		}
		err, steps = s.applyBatch(&u, steps[:n]), steps[n:]
	}
	if u.Number != 0 {
		s.Audit(ctx, "edits undone", u.Reason, "undo", uint32(u.Number), "pact", string(u.Pact), "fields", u.Changes)
	}
	return uint32(u.Number), err
}

// inOrder returns the reverts that have no code. Those that delete a record come first, because they may free a primary key.
func inOrder(reverts []revert) []*revert {
	var deletes, others []*revert
	for i := range reverts {
		switch r := &reverts[i]; {
		case r.code != "":
		case r.kind == adminv1.UndoField_KIND_NEW_RECORD:
			deletes = append(deletes, r)
		case r.successor != nil:
			deletes, others = append(deletes, r.successor), append(others, r)
		default:
			others = append(others, r)
		}
	}
	return append(deletes, others...)
}

// applyBatch performs reverts in one step, adds them to u, and stores u unless it has reverted nothing yet.
func (s *UndoService) applyBatch(u *journal.Undo, batch []*revert) error {
	effects, err := s.Engine.StepWithEffects(func(now int64) event.Event {
		all := event.Results{NowMillis: now}
		for _, r := range batch {
			all.Events = append(all.Events, event.UndoCommand{
				NowMillis: now, Pact: r.key.Pact, Type: r.key.Type, Record: r.key.Record, Field: r.key.Field,
				Op: r.op, Earlier: r.earlier, Value: r.previous, Delta: r.delta, TakesKeyOf: r.takesKeyOf,
				Note: strings.TrimSpace(u.By + " " + u.Reason),
			})
		}
		return all
	})
	if err != nil {
		return err
	}
	var results []effect.CommandResult
	for _, e := range effects {
		if result, ok := e.(effect.CommandResult); ok {
			results = append(results, result)
		}
	}
	if len(results) != len(batch) { // the engine has split a step that was too large
		return adminrpc.Unavailablef(effect.RefusedBusy, "the undo has stopped, because the outcome of %d changes is unknown", len(batch)).
			WithHint("preview it again, and confirm the changes that remain")
	}
	for i, r := range batch {
		if r.code, r.done = results[i].Refusal.Code, results[i].Op; r.code != "" {
			continue
		}
		if r.takesKeyOf.IsZero() {
			u.Changes++
		}
		if u.FirstOp.IsZero() || r.done.Seq < u.FirstOp.Seq {
			u.FirstOp = r.done
		}
		u.LastSeq = max(u.LastSeq, r.done.Seq)
	}
	if u.FirstOp.IsZero() {
		return nil
	}
	return s.Store.Update(func(tx store.Tx) (err error) {
		u.Number, err = journal.PutUndo(tx, *u)
		return err
	})
}

// ListUndos returns the completed undos, oldest first.
func (s *UndoService) ListUndos(_ context.Context, req *adminv1.ListUndosRequest) (*adminv1.ListUndosResponse, error) {
	all, err := Read(s.Env, journal.ListUndos)
	if err != nil {
		return nil, err
	}
	page, next, err := adminrpc.Paginate(req, all, func(u journal.Undo) string { return fmt.Sprintf("%020d", u.Number) })
	if err != nil {
		return nil, err
	}
	resp := &adminv1.ListUndosResponse{NextPageToken: next, Reach: map[string]*timestamppb.Timestamp{}}
	for _, p := range s.Pacts {
		if resp.Reach[string(p.Name)], err = Read(s.Env, func(tx store.Tx) (*timestamppb.Timestamp, error) { return s.reach(tx, p.Name) }); err != nil {
			return nil, err
		}
	}
	for _, u := range page {
		resp.Undos = append(resp.Undos, &adminv1.Undo{
			Site: string(s.Site), Number: uint32(u.Number), At: Time(u.AtMillis), By: u.By, Reason: u.Reason,
			Selection: u.Selection, Pact: string(u.Pact), Fields: uint32(u.Changes),
		})
	}
	return resp, nil
}
