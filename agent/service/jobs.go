package service

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Uplink is the agent's connection to the hub of each pact. See uplink.Loop.
type Uplink interface {
	RunBetweenSessions(ctx context.Context, name crdt.Pact, do func() error) error
}

// JobService implements adminv1.JobServiceHandler.
type JobService struct {
	env    *Env
	uplink Uplink
}

// NewJobService returns the service.
func NewJobService(env *Env, uplink Uplink) *JobService { return &JobService{env, uplink} }

var (
	kinds = map[model.ScanKind]adminv1.Job_Kind{
		model.Backfill: adminv1.Job_KIND_BACKFILL, model.Resync: adminv1.Job_KIND_RESYNC, model.Rebind: adminv1.Job_KIND_REBIND,
	}
	states = map[model.ScanState]adminv1.Job_State{
		model.ScanRunning: adminv1.Job_STATE_RUNNING, model.ScanPaused: adminv1.Job_STATE_PAUSED,
		model.ScanDone: adminv1.Job_STATE_DONE, model.ScanCanceled: adminv1.Job_STATE_CANCELED, model.ScanFailed: adminv1.Job_STATE_FAILED,
	}
)

// ListJobs returns the latest job of each system.
func (s *JobService) ListJobs(_ context.Context, req *adminv1.ListJobsRequest) (*adminv1.ListJobsResponse, error) {
	all, err := s.jobsOf(s.env.Systems...)
	if err != nil {
		return nil, err
	}
	page, next, err := adminrpc.Paginate(req, all, (*adminv1.Job).GetSystem)
	return &adminv1.ListJobsResponse{Jobs: page, NextPageToken: next}, err
}

func (s *JobService) jobsOf(systems ...*System) ([]*adminv1.Job, error) {
	return Read(s.env, func(tx store.Tx) (jobs []*adminv1.Job, err error) {
		for _, system := range systems {
			j, ok, err := scan.Get(tx, system.Name, model.JobSlot)
			if err != nil {
				return nil, err
			}
			if !ok {
				continue
			}
			job, err := s.describe(tx, system, j)
			if err != nil {
				return nil, err
			}
			jobs = append(jobs, job)
		}
		return jobs, nil
	})
}

func (s *JobService) describe(tx store.Tx, system *System, j scan.Scan) (*adminv1.Job, error) {
	feed, err := inbox.GetFeed(tx, system.Pact.Name)
	if err != nil {
		return nil, err
	}
	paused, err := system.IsPaused(tx)
	if err != nil {
		return nil, err
	}
	now := s.env.Now().UnixMilli()
	out := &adminv1.Job{
		Site: string(s.env.Site), System: system.Name, Pact: string(system.Pact.Name), Kind: kinds[j.Kind], State: states[j.State],
		DryRun: j.DryRun, Since: Time(j.SinceMillis), Filter: j.Filter, Rate: uint32(j.Rate), By: j.By,
		Started: Time(j.StartedMillis), Ended: Time(j.FinishedMillis),
		Done: uint32(j.Count().Done()), Total: uint32(j.Total), Listing: !j.TotalFinal(), Counts: PlanCounts(j.Count()),
		PerSecond: j.PerSecond(), RebindPending: j.RebindPending,
	}
	if millis, ok := j.ETAMillis(now); ok && feed.Ready() && !paused {
		out.Remaining = durationpb.New((time.Duration(millis) * time.Millisecond).Round(time.Second))
	}
	switch {
	case j.State != model.ScanRunning:
		out.WaitCode = j.ErrorCode
	case paused:
		out.WaitCode = "system.paused"
	case !feed.Ready():
		out.WaitCode = scan.WaitFeed // no record is captured until the agent has caught up with the feed
	default:
		code, until := j.Wait(now)
		out.WaitCode, out.WaitUntil = code, Time(until)
	}
	if !j.DryRun {
		return out, nil
	}
	// A dry run previews each record separately, so it never engages a brake.
	config := s.env.Engine.Core()
	allowed, err := waits.RemainingCreates(tx, config, system.Name, now)
	if err != nil {
		return nil, err
	}
	out.BeyondBrake = out.Counts.Shared - uint32(min(uint64(out.Counts.Shared), allowed))
	out.Warnings, err = NotificationWarnings(tx, config, system.Name, intents.WriteCount{}, j.WriteCount())
	return out, err
}

// StartJob starts a job in every selected system, or in none. A resync of whole systems
// first rewinds the feed.
func (s *JobService) StartJob(ctx context.Context, req *adminv1.StartJobRequest) (*adminv1.StartJobResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	resync := req.Kind == adminv1.Job_KIND_RESYNC
	if !resync && req.Kind != adminv1.Job_KIND_BACKFILL {
		return nil, adminrpc.Invalidf("kind must be backfill or resync")
	}
	if resync && req.DryRun {
		return nil, adminrpc.Invalidf("a resync has no dry run").WithHint("list the differences with: entente verify")
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	systems, keys, err := s.selectSystems(ctx, req)
	if err != nil {
		return nil, err
	}
	if err := checkFilter(ctx, req.Filter, systems); err != nil {
		return nil, err
	}
	if err := s.checkNoOpenJob(systems); err != nil {
		return nil, err
	}
	if resync && req.Record == "" {
		if err := s.rewindFeeds(ctx, systems); err != nil {
			return nil, err
		}
	}
	kind, action := model.Backfill, "backfill started"
	if resync {
		kind, action = model.Resync, "resync started"
	}
	for _, system := range systems {
		err := s.command(system.Name, func(now int64) event.Event {
			return event.StartScanCommand{
				NowMillis: now, System: system.Name, Key: keys[system.Name], Kind: kind,
				SinceMillis: Millis(req.Since), Filter: req.Filter, Rate: uint64(req.Rate), DryRun: req.DryRun, By: Operator(ctx),
			}
		})
		if err != nil {
			return nil, err
		}
		s.env.Audit(ctx, action, "", "system", system.Name, "dry_run", req.DryRun, "rate", req.Rate)
	}
	jobs, err := s.jobsOf(systems...)
	return &adminv1.StartJobResponse{Jobs: jobs}, err
}

// selectSystems returns the systems of a job. If the request names a record, it returns
// only the systems that have the record, and its local key in each.
func (s *JobService) selectSystems(ctx context.Context, req *adminv1.StartJobRequest) ([]*System, map[string]connectors.Key, error) {
	resync := req.Kind == adminv1.Job_KIND_RESYNC
	systems := slices.DeleteFunc(slices.Clone(s.env.Systems), func(system *System) bool {
		return req.Name != system.Name && (!resync || req.Name != string(system.Pact.Name))
	})
	switch {
	case len(systems) == 0 && resync:
		return nil, nil, notFound("system or pact", req.Name)
	case len(systems) == 0:
		return nil, nil, notFound("system", req.Name)
	case req.Record == "":
		return systems, nil, nil
	}
	record, err := s.env.FindRecord(ctx, req.Record, string(systems[0].Pact.Name))
	if err != nil {
		return nil, nil, err
	}
	locals, err := Read(s.env, func(tx store.Tx) ([]*adminv1.LocalRecord, error) { return s.env.LocalRecords(tx, record) })
	if err != nil {
		return nil, nil, err
	}
	keys := map[string]connectors.Key{}
	for _, local := range locals {
		keys[local.System] = connectors.Key(local.Key)
	}
	systems = slices.DeleteFunc(systems, func(system *System) bool { return keys[system.Name] == "" })
	if len(systems) == 0 {
		return nil, nil, adminrpc.Errorf(adminrpc.NotFound, "link.not_linked", "the record is not linked in %s", req.Name).
			WithHint("entente holds show --record %s", record.Record)
	}
	return systems, keys, nil
}

// checkFilter compiles a filter and checks it against the schema of each system that has one.
func checkFilter(ctx context.Context, source string, systems []*System) error {
	if source == "" {
		return nil
	}
	invalid := func(err error) error {
		return adminrpc.Errorf(adminrpc.Invalid, "job.filter", "%v", err).WithHint(`write a CEL expression over the local record, such as it.status == "New"`)
	}
	filter, err := binding.NewFilter(source)
	if err != nil {
		return invalid(err)
	}
	for _, system := range systems {
		discoverer, ok := system.Object.(connectors.Discoverer)
		if !ok {
			continue
		}
		schema, err := discoverer.Discover(ctx)
		if err != nil {
			return adminrpc.Errorf(adminrpc.Unavailable, "connection.failed", "cannot load the fields of system %s to check the filter: %s", system.Name, connectors.ClassOf(err)).
				WithHint("check the system with entente doctor, then try again")
		}
		if err := filter.CheckSchema(system.Binding(), schema); err != nil {
			return invalid(err)
		}
	}
	return nil
}

func (s *JobService) checkNoOpenJob(systems []*System) error {
	return s.env.Store.View(func(tx store.Tx) error {
		for _, system := range systems {
			j, _, err := scan.Get(tx, system.Name, model.JobSlot)
			if err != nil {
				return err
			}
			if j.Open() {
				return refusalError(scan.RunningRefusal(), system.Name)
			}
		}
		return nil
	})
}

// rewindFeeds makes the agent read the systems' feeds again from the start. It runs
// between two sessions, so that a batch of the old session cannot advance the cursor.
func (s *JobService) rewindFeeds(ctx context.Context, systems []*System) error {
	for _, p := range s.env.Pacts {
		if !slices.ContainsFunc(systems, func(system *System) bool { return system.Pact == p }) {
			continue
		}
		err := s.uplink.RunBetweenSessions(ctx, p.Name, func() error {
			_, err := s.env.Command(func(now int64) event.Event { return event.RereadFeed{NowMillis: now, Pact: p.Name} })
			return err
		})
		if errors.Is(err, context.DeadlineExceeded) {
			return adminrpc.Errorf(adminrpc.Unavailable, "hub.busy", "the session with the hub did not end in time").WithHint("try again")
		} else if err != nil {
			return err
		}
	}
	return nil
}

// SetJobState pauses, resumes or cancels the job of a system.
func (s *JobService) SetJobState(ctx context.Context, req *adminv1.SetJobStateRequest) (*adminv1.SetJobStateResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	var state model.ScanState
	var action string
	switch req.State {
	case adminv1.Job_STATE_PAUSED:
		state, action = model.ScanPaused, "job paused"
	case adminv1.Job_STATE_RUNNING:
		state, action = model.ScanRunning, "job resumed"
	case adminv1.Job_STATE_CANCELED:
		state, action = model.ScanCanceled, "job canceled"
	default:
		return nil, adminrpc.Invalidf("state must be running, paused or canceled")
	}
	system := s.env.System(req.System)
	if system == nil {
		return nil, notFound("system", req.System)
	}
	err := s.command(system.Name, func(now int64) event.Event {
		return event.SetScanStateCommand{NowMillis: now, System: system.Name, Slot: model.JobSlot, State: state}
	})
	if err != nil {
		return nil, err
	}
	s.env.Audit(ctx, action, req.Reason, "system", system.Name)
	jobs, err := s.jobsOf(system)
	if err != nil {
		return nil, err
	}
	return &adminv1.SetJobStateResponse{Job: jobs[0]}, nil // the core refuses the command if there is no job
}

// command sends a command about the job of a system, and returns a refusal as an error.
func (s *JobService) command(system string, build func(nowMillis int64) event.Event) error {
	result, err := s.env.Command(build)
	if err != nil {
		return err
	}
	if result.Refusal.Code != "" {
		return refusalError(result.Refusal, system)
	}
	return nil
}

func refusalError(r effect.Refusal, system string) error {
	if r.Code == scan.RunningRefusal().Code {
		return RefusalError(r, "wait for the job to end, or run: entente backfill cancel "+system)
	}
	return RefusalError(r, "entente backfill status")
}

func notFound(kind, name string) error {
	return adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "the agent has no %s %q", kind, name).WithHint("use a name from: entente status")
}
