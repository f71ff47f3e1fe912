package service

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// syncCheckInterval is how often SyncRecord checks the store for the outcome.
const syncCheckInterval = 50 * time.Millisecond

// CheckRecord reads one local record and reports what keeps it from being shared.
func (s *RecordService) CheckRecord(ctx context.Context, req *adminv1.CheckRecordRequest) (*adminv1.CheckRecordResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	system, rec, err := s.readToSync(ctx, &adminv1.SyncRecordRequest{System: req.System, Record: req.Record})
	if adminrpc.CodeOf(err) == CodeUnknownRecord {
		switch found, searchErr := s.searchUnshared(ctx, system, req.Record); {
		case searchErr != nil:
			return nil, searchErr
		case len(found) > 1:
			return &adminv1.CheckRecordResponse{Matches: describeMatches(system, found)}, nil
		case len(found) == 1:
			rec, err = &found[0], nil
		}
	}
	if err != nil {
		return nil, err
	}
	result, sh, err := s.check(system, rec, false)
	if err != nil {
		return nil, err
	}
	resp := &adminv1.CheckRecordResponse{Result: result, Url: wording.NewTicket(wording.Side{}, numberOf(rec), rec.URL).URL}
	if sh != nil {
		resp.LinkedTo = sh.Shared().String()
	}
	if resp.Effect = s.effectOfSharing(system); !rec.Restricted && !adminrpc.CallerFrom(ctx).ReadOnly {
		describeUnshared(system, rec, resp)
	}
	return resp, s.Store.View(func(tx store.Tx) error {
		former, unlinked, err := shadow.UnlinkedFrom(tx, system.Name, rec.Key)
		if err != nil {
			return err
		}
		if unlinked && sh == nil {
			resp.UnlinkedFrom = former.String()
		}
		if err := s.addHoldsAndCopies(tx, system, rec.Key, result); err != nil {
			return err
		}
		return GuardUnshared(ctx, s.Env, tx, result.Holds...)
	})
}

// check returns the response for a record that has not been synced, and its shadow if it is linked.
func (s *RecordService) check(system *System, rec *connectors.Record, shareErased bool) (*adminv1.SyncRecordResponse, *shadow.Record, error) {
	b := system.adaptedBinding()
	resp := &adminv1.SyncRecordResponse{
		Pact: string(system.Pact.Name), BindingFile: b.File(), State: adminv1.SyncRecordResponse_STATE_NOT_SHARED,
		LocalRecord: &adminv1.LocalRecord{System: system.Name, Key: string(rec.Key), Number: rec.Number},
	}
	sh, err := Read(s.Env, func(tx store.Tx) (*shadow.Record, error) {
		sh, err := LinkedShadow(tx, system.Name, rec.Key)
		if err != nil {
			return nil, err
		}
		if sh == nil && !shareErased {
			if erased, err := erasure.IsCopy(tx, s.Engine.Core(), system.Name, rec); err != nil || erased {
				resp.Cause = adminv1.SyncRecordResponse_CAUSE_ERASED
				return nil, err
			}
		}
		return sh, setObstacle(tx, system, b, rec, sh, resp)
	})
	return resp, sh, err
}

// SyncRecord shares or refreshes one local record and waits for the outcome.
func (s *RecordService) SyncRecord(ctx context.Context, req *adminv1.SyncRecordRequest) (*adminv1.SyncRecordResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	system, rec, err := s.readToSync(ctx, req)
	if err != nil {
		return nil, err
	}
	return s.syncLocal(ctx, system, rec, req)
}

// syncLocal is SyncRecord for a record that has been read.
func (s *RecordService) syncLocal(ctx context.Context, system *System, rec *connectors.Record, req *adminv1.SyncRecordRequest) (*adminv1.SyncRecordResponse, error) {
	resp, before, err := s.check(system, rec, req.ShareErased)
	if err != nil {
		return nil, err
	}
	if resp.Cause != adminv1.SyncRecordResponse_CAUSE_UNSPECIFIED {
		return resp, nil // no request is stored, so that the record is not shared unexpectedly later
	}
	if _, err := s.Command(func(now int64) event.Event {
		return event.SyncRequested{NowMillis: now, System: system.Name, Key: rec.Key, ShareErased: req.ShareErased}
	}); err != nil {
		return nil, err
	}
	s.Audit(ctx, "record sync requested", req.Reason, "system", system.Name, "key", string(rec.Key))
	if req.ShareErased && before == nil {
		s.Audit(ctx, "sharing of an erased record allowed", req.Reason, "system", system.Name)
	}
	if before != nil {
		if err := system.Notes.Refresh(before.ID); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, req.Wait.AsDuration())
	defer cancel()
	for {
		if err := s.Store.View(func(tx store.Tx) error { return s.setProgress(tx, system, rec, resp) }); err != nil {
			return nil, err
		}
		if resp.State != adminv1.SyncRecordResponse_STATE_PENDING || !retry.Sleep(ctx, syncCheckInterval) {
			break
		}
	}
	if resp.State == adminv1.SyncRecordResponse_STATE_SHARED && before != nil && !before.State().IsPaused() {
		resp.State = adminv1.SyncRecordResponse_STATE_REFRESHED
	}
	return resp, s.Store.View(func(tx store.Tx) error { return s.addHoldsAndCopies(tx, system, rec.Key, resp) })
}

// readToSync reads the local record that a request names.
func (s *RecordService) readToSync(ctx context.Context, req *adminv1.SyncRecordRequest) (*System, *connectors.Record, error) {
	prefix, _ := s.SplitName(req.Record)
	shared, notShared := s.FindRecord(req.Record, "")
	systems := s.Systems
	if notShared == nil && req.System+prefix == "" && len(s.Pacts) == 1 {
		systems = s.SystemsFor(shared)
	}
	system, err := systemToSync(systems, cmp.Or(req.System, prefix))
	if err != nil {
		return nil, nil, err
	}
	rec, err := s.readLocal(ctx, system, req.Record, system.Binding.Selection(), CodeUnknownRecord)
	if notShared == nil && adminrpc.CodeOf(err) == CodeUnknownRecord && shared == system.RecordKey(shared.Record) { // a natural key
		rec, err = s.readLocal(ctx, system, shared.Record.String(), system.Binding.Selection(), CodeUnknownRecord)
	}
	return system, rec, err
}

// systemToSync never chooses among several systems: each may share with another company.
func systemToSync(systems []*System, name string) (*System, error) {
	var names []string
	for _, system := range systems {
		if system.Name == name || name == "" && len(systems) == 1 {
			return system, nil
		}
		names = append(names, system.Name)
	}
	return nil, adminrpc.Invalidf("set --system to one of: %s", strings.Join(names, ", "))
}

// setObstacle sets resp.Cause if a request cannot sync the record. sh is nil if the
// record is not linked.
func setObstacle(tx store.Tx, system *System, b *binding.Binding, rec *connectors.Record, sh *shadow.Record, resp *adminv1.SyncRecordResponse) error {
	paused, err := system.IsPaused(tx)
	if err != nil {
		return err
	}
	_, unlinked, err := shadow.UnlinkedFrom(tx, system.Name, rec.Key)
	if err != nil {
		return err
	}
	switch matches, problem := b.InScope(b.WithNumberAndURL(rec).Fields); {
	case paused:
		resp.Cause = adminv1.SyncRecordResponse_CAUSE_PAUSED
	case b.IsRestricted(rec) && (!rec.Inactive || sh == nil):
		resp.Cause = adminv1.SyncRecordResponse_CAUSE_RESTRICTED
	case sh != nil && !sh.State().IsOutOfScope():
	case sh == nil && unlinked:
		resp.Cause = adminv1.SyncRecordResponse_CAUSE_UNLINKED
	case problem != nil:
		resp.Cause, resp.MatchError = adminv1.SyncRecordResponse_CAUSE_MATCH_FAILED, problem.Message
	case !matches:
		resp.Cause, resp.Match = adminv1.SyncRecordResponse_CAUSE_NO_MATCH, b.Match()
	case sh == nil && !slices.ContainsFunc(b.Fields(), func(f crdt.Field) bool { return b.Sends(f) && !b.UsesNumberOrURL(f) }):
		resp.Cause = adminv1.SyncRecordResponse_CAUSE_NO_FIELDS
	}
	return nil
}

// setProgress sets the state and the cause of resp.
func (s *RecordService) setProgress(tx store.Tx, system *System, rec *connectors.Record, resp *adminv1.SyncRecordResponse) error {
	key := rec.Key
	reading, err := waits.ReadPendingBy(tx, system.Name, key, s.Now().Add(time.Minute).UnixMilli())
	if err != nil {
		return err
	}
	if resp.FileWaits, err = waits.FileWaits(tx, system.Name, key, s.Now().UnixMilli()); err != nil {
		return err
	}
	hashing, err := waits.HashesFiles(tx, system.Name, rec)
	if err != nil {
		return err
	}
	reading = reading && !resp.FileWaits || hashing // a file that waits for its comment does not keep the record from being shared
	sh, err := LinkedShadow(tx, system.Name, key)
	if err != nil {
		return err
	}
	var writing bool
	var unsent []outbox.Entry
	if sh != nil {
		if writing, err = intents.WriteOpen(tx, system.Name, sh.ID); err != nil {
			return err
		}
		if unsent, err = outbox.PendingOf(tx, system.RecordKey(sh.ID)); err != nil {
			return err
		}
	}
	const pending, notShared = adminv1.SyncRecordResponse_STATE_PENDING, adminv1.SyncRecordResponse_STATE_NOT_SHARED
	switch {
	case (reading || len(unsent) > 0) && !s.Hubs.IsConnected(system.Pact.Name):
		resp.State, resp.Cause = pending, adminv1.SyncRecordResponse_CAUSE_HUB_UNREACHABLE
	case reading || writing || len(unsent) > 0:
		resp.State, resp.Cause = pending, adminv1.SyncRecordResponse_CAUSE_IN_PROGRESS
	case sh == nil:
		resp.State, resp.Cause = notShared, adminv1.SyncRecordResponse_CAUSE_HELD
	case sh.State().IsDetached() || sh.State().IsDeletedElsewhere():
		resp.State, resp.Cause = notShared, adminv1.SyncRecordResponse_CAUSE_DELETED
	case sh.State().IsPaused():
		resp.State, resp.Cause = notShared, adminv1.SyncRecordResponse_CAUSE_OUT_OF_SCOPE
	default:
		resp.State, resp.Cause = adminv1.SyncRecordResponse_STATE_SHARED, adminv1.SyncRecordResponse_CAUSE_UNSPECIFIED
	}
	return nil
}

func (s *RecordService) addHoldsAndCopies(tx store.Tx, system *System, key connectors.Key, resp *adminv1.SyncRecordResponse) error {
	err := waits.EachHold(tx, system.Name, nil, func(h model.Hold) error {
		if h.Key != key || h.Quiet && !h.Outgoing {
			return nil
		}
		hold, err := s.describeHold(tx, &h)
		resp.Holds = append(resp.Holds, hold)
		return err
	})
	if err != nil {
		return err
	}
	sh, err := LinkedShadow(tx, system.Name, key)
	if err != nil || sh == nil {
		return err
	}
	numbers, err := reports.NumbersOf(tx, s.Keyring(), system.RecordKey(sh.Shared()))
	for _, n := range numbers {
		if link, ok := n.Ticket(s.Engine.Core()); ok && (n.Site != s.Site || n.System != system.Name) {
			resp.Copies = append(resp.Copies, &adminv1.RecordCopy{Site: string(n.Site), System: n.System, Number: link.Number, Url: link.URL})
		}
	}
	return err
}
