package service

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// describeJob adds the progress of a job to out.
func (e *Env) describeJob(tx store.Tx, system *System, j scan.Scan, out *adminv1.Scan) error {
	feed, err := localfeed.GetFeed(tx, system.Pact.Name)
	if err != nil {
		return err
	}
	paused, err := system.IsPaused(tx)
	if err != nil {
		return err
	}
	now := e.Now().UnixMilli()
	out.Done, out.Total, out.Listing = uint32(j.Count().Done()), uint32(j.Total), !j.TotalFinal()
	out.Counts, out.PerSecond, out.RebindPending = &adminv1.RecordCounts{}, j.PerSecond(), j.RebindPending
	addCounts(out.Counts, j.Count())
	if millis, ok := j.ETAMillis(now); ok && feed.Ready() && !paused {
		out.Remaining = durationpb.New((time.Duration(millis) * time.Millisecond).Round(time.Second))
	}
	switch {
	case j.State != model.ScanRunning:
	case paused:
		out.WaitCode, out.WaitUntil = "system.paused", nil
	case !feed.Ready():
		out.WaitCode, out.WaitUntil = scan.WaitFeed, nil // no record is captured until the agent has caught up with the feed
	}
	if !j.DryRun {
		return nil
	}
	// A dry run previews each record separately, so it never engages a brake.
	config := e.Engine.Core()
	allowed, err := waits.RemainingCreates(tx, config, system.Name, now)
	if err != nil {
		return err
	}
	out.BeyondBrake = out.Counts.Shared - uint32(min(uint64(out.Counts.Shared), allowed))
	out.Warnings, err = NotificationWarnings(tx, config, system.Name, intents.WriteCount{}, j.WriteCount())
	return err
}

// startJobs starts a job in every selected system, or in none. A resync first rewinds the feed.
func (s *ScanService) startJobs(ctx context.Context, req *adminv1.StartScanRequest) ([]*adminv1.Scan, error) {
	resync := req.Kind == adminv1.Scan_KIND_RESYNC
	if resync && req.DryRun {
		return nil, adminrpc.Invalidf("a resync has no dry run").WithHint("list the differences instead").WithCommand("entente verify")
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	systems := lists.Filter(s.Systems, func(system *System) bool {
		return req.Name == system.Name || resync && req.Name == string(system.Pact.Name)
	})
	if len(systems) == 0 {
		return nil, notFound("system", req.Name)
	}
	if err := checkFilter(ctx, req.Filter, systems); err != nil {
		return nil, err
	}
	if err := s.checkNoOpenJob(systems); err != nil {
		return nil, err
	}
	if resync {
		if err := s.rewindFeeds(ctx, systems); err != nil {
			return nil, err
		}
	}
	action := "sync of existing records started"
	if resync {
		action = "resync started"
	}
	for _, system := range systems {
		if err := s.start(ctx, req, event.StartScanCommand{System: system.Name, Filter: req.Filter, DryRun: req.DryRun}); err != nil {
			return nil, err
		}
		s.Audit(ctx, action, "", "system", system.Name, "dry_run", req.DryRun, "rate", req.Rate)
	}
	return s.scansOf(systems, req.Kind, "")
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
			return adminrpc.Unavailablef("connection.failed", "cannot load the fields of system %s to check the filter: %s", system.Name, connectors.ClassOf(err)).
				WithHint("check the system, then try again")
		}
		if err := filter.CheckSchema(system.Binding, schema); err != nil {
			return invalid(err)
		}
	}
	return nil
}

func (s *ScanService) checkNoOpenJob(systems []*System) error {
	for _, system := range systems {
		j, err := s.latestScan(system.Name, model.JobSlot)
		if err != nil {
			return err
		}
		if j.Open() {
			return scanRefusal(scan.RunningRefusal(), system.Name)
		}
	}
	return nil
}

// rewindFeeds makes the agent read the systems' feeds again from the start. It runs
// between two sessions, so that a batch of the old session cannot advance the cursor.
func (s *ScanService) rewindFeeds(ctx context.Context, systems []*System) error {
	for _, p := range s.Pacts {
		if !slices.ContainsFunc(systems, func(system *System) bool { return system.Pact.Name == p.Name }) {
			continue
		}
		err := s.Hubs.Of(p.Name).Uplink.RunBetweenSessions(ctx, func() error {
			_, err := s.Command(func(now int64) event.Event { return event.RereadFeed{NowMillis: now, Pact: p.Name} })
			return err
		})
		if errors.Is(err, context.DeadlineExceeded) {
			return adminrpc.Unavailablef("hub.busy", "the session with the hub did not end in time").WithHint("try again")
		} else if err != nil {
			return err
		}
	}
	return nil
}

func notFound(kind, name string) error {
	return adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no %s %q", kind, name).WithHint("check the name").WithCommand("entente status --details")
}
