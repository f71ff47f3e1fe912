package service

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ScanService implements adminv1.ScanServiceHandler. Its kinds and states have the numbers of the stored ones.
type ScanService struct {
	*Env
	Plans *BindingService
	// Uncompared returns skipped verifications for the tables and columns of databases that are not synced.
	Uncompared func(ctx context.Context, name string) []*adminv1.Scan
}

// slotsOf returns the slot of a kind of scan, or all slots if it is unspecified.
func slotsOf(kind adminv1.Scan_Kind) []model.ScanSlot {
	switch kind {
	case adminv1.Scan_KIND_UNSPECIFIED:
		return []model.ScanSlot{model.JobSlot, model.PlanSlot, model.VerifySlot}
	case adminv1.Scan_KIND_VERIFY:
		return []model.ScanSlot{model.VerifySlot}
	case adminv1.Scan_KIND_PLAN:
		return []model.ScanSlot{model.PlanSlot}
	}
	return []model.ScanSlot{model.JobSlot}
}

// ListScans returns the latest scans of the selected systems.
func (s *ScanService) ListScans(ctx context.Context, req *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	systems, err := s.systemsNamed(req.Name)
	if err != nil {
		return nil, err
	}
	var all []*adminv1.Scan
	if req.Kind == adminv1.Scan_KIND_VERIFY && req.Id == "" {
		all, err = s.listVerifications(ctx, req.Name, systems)
	} else {
		all, err = s.scansOf(systems, req.Kind, req.Id)
	}
	if err != nil {
		return nil, err
	}
	if req.Id != "" && len(all) == 1 && all[0].Outcome != nil {
		s.Plans.addExamples(ctx, all[0])
	}
	page, next, err := adminrpc.Paginate(req, all, func(one *adminv1.Scan) string { return one.System + " " + string(slotsOf(one.Kind)[0]) })
	return &adminv1.ListScansResponse{Scans: page, NextPageToken: next}, err
}

func (s *ScanService) systemsNamed(name string) ([]*System, error) {
	systems := s.SystemsNamed(name)
	if len(systems) == 0 && name != "" {
		return nil, UnknownName("system or pact", name)
	}
	return systems, nil
}

// scansOf returns the scans that a kind and an ID select in some systems; see adminv1.ListScansRequest.
func (s *ScanService) scansOf(systems []*System, kind adminv1.Scan_Kind, id string) ([]*adminv1.Scan, error) {
	all, err := Read(s.Env, func(tx store.Tx) (all []*adminv1.Scan, err error) {
		for _, system := range systems {
			for _, slot := range slotsOf(kind) {
				one, err := s.describeScan(tx, system, slot)
				if err != nil {
					return nil, err
				}
				if one != nil && (id == "" || id == one.Id) {
					all = append(all, one)
				}
			}
		}
		return all, nil
	})
	if err == nil && id != "" && len(all) == 0 {
		err = adminrpc.NotFoundf(adminrpc.CodeNotFound, "the agent has no plan or other scan %q; it keeps only the last of each kind in a system", id).
			WithCommand("entente sync show")
	}
	return all, err
}

func scanID(system string, id model.ScanID) string {
	return fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, system, id)))
}

// latestScan returns the scan in a slot of a system, which is zero if there has been none.
func (e *Env) latestScan(system string, slot model.ScanSlot) (scan.Scan, error) {
	return Read(e, func(tx store.Tx) (scan.Scan, error) {
		latest, _, err := scan.Get(tx, system, slot)
		return latest, err
	})
}

// describeScan returns the latest scan in a slot of a system, or nil if there has been none.
func (e *Env) describeScan(tx store.Tx, system *System, slot model.ScanSlot) (*adminv1.Scan, error) {
	from, ok, err := scan.Get(tx, system.Name, slot)
	if err != nil || !ok {
		return nil, err
	}
	code, until := from.Wait(e.Now().UnixMilli())
	out := &adminv1.Scan{
		Id:   scanID(system.Name, model.ScanID{Slot: slot, StartedMillis: from.StartedMillis}),
		Site: string(e.Site), System: system.Name, Pact: string(system.Pact.Name), Kind: adminv1.Scan_Kind(from.Kind), State: adminv1.Scan_State(from.State),
		DryRun: from.DryRun, Since: Time(from.SinceMillis), Filter: from.Filter, Sample: uint32(from.Sample), Rate: uint32(from.Rate), By: from.By,
		Started: Time(from.StartedMillis), WaitCode: code, WaitUntil: Time(until), ErrorCode: from.ErrorCode, ErrorMessage: from.ErrorMessage,
	}
	if !from.Open() {
		out.Finished = Time(from.FinishedMillis)
	}
	switch slot {
	case model.JobSlot:
		err = e.describeJob(tx, system, from, out)
	case model.VerifySlot:
		err = e.describeVerification(tx, system, from, out)
	default:
		err = describePlan(from, out)
	}
	return out, err
}

// StartScan starts a job or a verification in every selected system, or in none.
func (s *ScanService) StartScan(ctx context.Context, req *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	var started []*adminv1.Scan
	var err error
	switch req.Kind {
	case adminv1.Scan_KIND_BACKFILL, adminv1.Scan_KIND_RESYNC:
		started, err = s.startJobs(ctx, req)
	case adminv1.Scan_KIND_VERIFY:
		started, err = s.startVerifications(ctx, req)
	default:
		err = adminrpc.Invalidf("kind must be backfill, resync or verify")
	}
	return &adminv1.StartScanResponse{Scans: started}, err
}

// start starts the scan of a request in one system. e has the settings that depend on the system.
func (s *ScanService) start(ctx context.Context, req *adminv1.StartScanRequest, e event.StartScanCommand) error {
	e.Kind, e.By, e.SinceMillis, e.Rate = model.ScanKind(req.Kind), Operator(ctx), Millis(req.Since), uint64(req.Rate)
	return s.scanCommand(e.System, func(now int64) event.Event {
		e.NowMillis = now
		return e
	})
}

// scanCommand sends a command about a scan of a system, and returns a refusal as an error.
func (e *Env) scanCommand(system string, build func(nowMillis int64) event.Event) error {
	result, err := e.Command(build)
	if err != nil || result.Refusal.Code == "" {
		return err
	}
	return scanRefusal(result.Refusal, system)
}

func scanRefusal(r effect.Refusal, system string) error {
	switch r.Code {
	case effect.RefusedJobRunning:
		return RefusalError(r, "wait for the job to end, or cancel it", "entente sync load --cancel "+system)
	case effect.RefusedPlanRunning:
		return RefusalError(r, "wait for it, or cancel it", "entente sync plan --cancel "+system)
	case effect.RefusedVerifyReplaced:
		return RefusalError(r, "verify again", "entente verify")
	}
	return RefusalError(r, "", "entente sync show "+system)
}

// SetScanState pauses, resumes or cancels the selected scans. A job is selected by its system, and must not have ended.
func (s *ScanService) SetScanState(ctx context.Context, req *adminv1.SetScanStateRequest) (*adminv1.SetScanStateResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	action, ok := map[adminv1.Scan_State]string{
		adminv1.Scan_STATE_PAUSED: "paused", adminv1.Scan_STATE_RUNNING: "resumed", adminv1.Scan_STATE_CANCELED: "canceled",
	}[req.State]
	if !ok {
		return nil, adminrpc.Invalidf("state must be running, paused or canceled")
	}
	if req.Id == "" && req.Kind == adminv1.Scan_KIND_UNSPECIFIED {
		return nil, adminrpc.Invalidf("name a kind or an ID")
	}
	oneJob := req.Id == "" && slotsOf(req.Kind)[0] == model.JobSlot
	if oneJob && s.System(req.Name) == nil {
		return nil, notFound("system", req.Name)
	}
	systems, err := s.systemsNamed(req.Name)
	if err != nil {
		return nil, err
	}
	selected, err := s.scansOf(systems, req.Kind, req.Id)
	if err != nil {
		return nil, err
	}
	if !oneJob {
		selected = lists.Filter(selected, admin.IsOpenScan)
	} else if len(selected) == 0 {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "the system has no job").WithCommand("entente sync show %s", req.Name)
	}
	resp := &adminv1.SetScanStateResponse{}
	for _, one := range selected {
		slot := slotsOf(one.Kind)[0]
		err := s.scanCommand(one.System, func(now int64) event.Event {
			return event.SetScanStateCommand{NowMillis: now, System: one.System, Slot: slot, State: model.ScanState(req.State)}
		})
		if err != nil {
			return nil, err
		}
		noun := map[model.ScanSlot]string{model.JobSlot: "job", model.VerifySlot: "verification", model.PlanSlot: "plan"}[slot]
		s.Audit(ctx, noun+" "+action, req.Reason, "system", one.System)
		now, err := s.scansOf([]*System{s.System(one.System)}, one.Kind, "")
		if err != nil {
			return nil, err
		}
		resp.Scans = append(resp.Scans, now...)
	}
	return resp, nil
}
