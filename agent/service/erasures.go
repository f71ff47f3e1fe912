package service

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxRecords limits the records of a request, and is the default limit of a list.
const maxRecords = 1000

// ErasureService implements adminv1.ErasureServiceHandler.
type ErasureService struct{ *Env }

// EraseRecords previews an erasure, and starts it if the request has the preview's hash.
func (s *ErasureService) EraseRecords(ctx context.Context, req *adminv1.EraseRecordsRequest) (*adminv1.EraseRecordsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	named, err := s.findRecords(req.Records)
	if err != nil {
		return nil, err
	}
	plans, err := Read(s.Env, func(tx store.Tx) ([]plan, error) { return s.planAll(tx, named, req.DeleteLocal) })
	if err != nil {
		return nil, err
	}
	resp := &adminv1.EraseRecordsResponse{Site: string(s.Site)}
	hash := sha256.New()
	for _, p := range plans {
		resp.Records = append(resp.Records, p.ErasurePlan)
		fmt.Fprintln(hash, p.key, req.DeleteLocal)
	}
	resp.Hash = hex.EncodeToString(hash.Sum(nil)[:8])
	if resp.State = changeState(req.Hash, resp.Hash); resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
		return resp, nil
	}
	for _, p := range slices.Backward(plans) { // the named records come last, so that a retry still finds the merged ones
		result, err := s.Command(func(now int64) event.Event {
			return event.EraseCommand{NowMillis: now, Record: p.key, DeleteLocal: req.DeleteLocal}
		})
		if err != nil {
			return nil, err
		}
		if result.Refusal.Code != "" {
			return nil, RefusalError(result.Refusal, "ask a member that may edit it", "")
		}
		if !result.AlreadyDone {
			s.Audit(ctx, "record erased", req.Reason, "pact", p.Pact, "record", p.Record, "delete_local", req.DeleteLocal)
		}
	}
	return resp, nil
}

func (s *ErasureService) findRecords(names []*adminv1.RecordName) (keys []crdt.Key, err error) {
	if len(names) == 0 || len(names) > maxRecords {
		return nil, adminrpc.Invalidf("name from 1 to %d records, not %d", maxRecords, len(names))
	}
	for _, name := range names {
		key, twins, err := s.findRecord(name)
		if err != nil {
			return nil, err
		}
		stored, err := Read(s.Env, func(tx store.Tx) (bool, error) { return isStored(tx, key) })
		switch {
		case err != nil:
			return nil, err
		case !stored: // the ID of an entry or a hold
			return nil, UnknownRecord(name.Record)
		case !s.Pact(key.Pact).MayErase(s.Site, key.Type):
			return nil, adminrpc.Refusedf(effect.RefusedEraseDenied, "sync %s lets your side only read records of type %s", key.Pact, key.Type).
				WithHint("ask a member that may edit them to erase the record")
		}
		keys = append(append(keys, key), twins...)
	}
	return keys, nil
}

// findRecord returns the named record. If name has no pact, it also returns the twins that this site may erase.
func (s *ErasureService) findRecord(name *adminv1.RecordName) (key crdt.Key, twins []crdt.Key, err error) {
	found, err := Read(s.Env, func(tx store.Tx) ([]crdt.Key, error) {
		found, err := s.FindRecords(tx, name.Record, name.Pact)
		if err == nil && len(found) > 0 && name.Pact == "" {
			twins, err = s.twinsOf(tx, found[0])
		}
		return found, err
	})
	if err != nil {
		return key, nil, err
	}
	if len(found) == 0 || slices.ContainsFunc(found[1:], func(k crdt.Key) bool { return !slices.Contains(twins, k) }) {
		key, err = s.FindRecord(name.Record, name.Pact) // for its error
		return key, nil, err
	}
	return found[0], slices.DeleteFunc(twins, func(k crdt.Key) bool { return !s.Pact(k.Pact).MayErase(s.Site, k.Type) }), nil
}

// twinsOf returns the records as which other pacts share the local copies of a record.
func (s *ErasureService) twinsOf(tx store.Tx, key crdt.Key) (twins []crdt.Key, err error) {
	for _, system := range s.SystemsFor(key) {
		own, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
		if err != nil {
			return nil, err
		}
		for _, name := range system.Neighbors {
			neighbor := s.System(name)
			if !linked || neighbor == nil {
				continue
			}
			id, shared, err := shadow.ByKey(tx, name, own.Key)
			if err != nil {
				return nil, err
			}
			if shared {
				twins = append(twins, neighbor.RecordKey(id))
			}
		}
	}
	return twins, nil
}

// ListErasures returns the erasures with the report of each agent, newest first.
func (s *ErasureService) ListErasures(_ context.Context, req *adminv1.ListErasuresRequest) (*adminv1.ListErasuresResponse, error) {
	pacts, err := s.selectPacts(req.Pact)
	if err != nil {
		return nil, err
	}
	var all []*adminv1.Erasure
	for _, p := range pacts {
		more, err := Read(s.Env, func(tx store.Tx) ([]*adminv1.Erasure, error) { return s.list(tx, p.Name, req) })
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	slices.SortStableFunc(all, func(a, b *adminv1.Erasure) int { return b.EraseTime.AsTime().Compare(a.EraseTime.AsTime()) })
	total := uint32(len(all))
	return &adminv1.ListErasuresResponse{Site: string(s.Site), Erasures: all[:min(total, cmp.Or(req.Limit, maxRecords))], Total: total}, nil
}

func (s *ErasureService) list(tx store.Tx, name crdt.Pact, req *adminv1.ListErasuresRequest) (out []*adminv1.Erasure, err error) {
	all, err := erasure.List(tx, s.Engine.Core(), name)
	if err != nil {
		return nil, err
	}
	for _, st := range all {
		if len(req.Records) > 0 && !slices.Contains(req.Records, st.Record.Record.String()) {
			continue
		}
		e, err := s.describe(tx, &st)
		if err != nil {
			return nil, err
		}
		if !req.Incomplete || !e.Complete {
			out = append(out, e)
		}
	}
	return out, nil
}

var copyStates = map[model.CopyState]adminv1.ErasureReport_Copies{
	model.NoCopy: adminv1.ErasureReport_COPIES_NONE, model.CopyDeleted: adminv1.ErasureReport_COPIES_DELETED, model.CopyKept: adminv1.ErasureReport_COPIES_KEPT,
	model.CopyPending: adminv1.ErasureReport_COPIES_PENDING, model.CopyTask: adminv1.ErasureReport_COPIES_TASK,
}

func (s *ErasureService) describe(tx store.Tx, st *erasure.Status) (*adminv1.Erasure, error) {
	key := st.Record
	e := &adminv1.Erasure{
		Pact: string(key.Pact), Type: string(key.Type), Record: key.Record.String(),
		ErasedBy: string(st.By), EraseTime: Time(st.AtMillis), HubAccepted: st.Accepted, Complete: st.Accepted,
	}
	for _, c := range st.Open {
		e.LocalRecords = append(e.LocalRecords, &adminv1.LocalRecord{System: c.System, Key: c.Key, Number: c.Number})
	}
	for _, a := range s.Keyring().CurrentAuthors(key.Pact) {
		r, err := erasure.ReportOf(tx, s.Engine.Core(), key, a.Site, a.Agent)
		if err != nil {
			return nil, err
		}
		e.Complete = e.Complete && r.IsComplete()
		e.Reports = append(e.Reports, &adminv1.ErasureReport{
			Site: string(a.Site), Agent: string(a.Agent), Purged: r.Purged, Copies: copyStates[r.Copies], Complete: r.IsComplete(), ReportTime: Time(r.AtMillis),
		})
	}
	return e, nil
}
