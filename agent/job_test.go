package agent

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const backfill, resync = adminv1.Job_KIND_BACKFILL, adminv1.Job_KIND_RESYNC

func TestBackfillAndResyncRunToCompletion(t *testing.T) {
	desk := newDesk()
	for range 5 {
		desk.Create("ana", titled("printer"), time.Time{})
	}
	a := start(t, newConfig(t, &hub{}, desk))
	a.waitUntilIdle(5)
	for _, kind := range []adminv1.Job_Kind{backfill, resync} {
		if _, err := a.StartJob(t.Context(), &adminv1.StartJobRequest{Kind: kind, Name: "desk"}); err != nil {
			t.Fatal(err)
		}
		j := a.waitForJob(kind)
		if !proto.Equal(j.Counts, &adminv1.RecordCounts{Unchanged: 5}) || j.Done != 5 || j.Total != 5 || j.Listing || j.Ended == nil || j.By != operatorName() {
			t.Errorf("job = %v", j)
		}
	}
	a.waitUntilIdle(5)
}

func (a *runningAgent) waitForJob(kind adminv1.Job_Kind) *adminv1.Job {
	a.t.Helper()
	var jobs []*adminv1.Job
	eventually(a.t, "the end of the job", func() bool {
		jobs, _ = a.Jobs(a.t.Context())
		return len(jobs) == 1 && jobs[0].Kind == kind && jobs[0].State == adminv1.Job_STATE_DONE
	})
	return jobs[0]
}

func TestResyncStartsWhileHubIsDown(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Dial = dialNothing
	resp, err := start(t, c).StartJob(t.Context(), &adminv1.StartJobRequest{Kind: resync, Name: "tickets"})
	if err != nil || len(resp.Jobs) != 1 || resp.Jobs[0].WaitCode != "hub.catching_up" {
		t.Errorf("StartJob = %v, %v", resp, err)
	}
}

func TestResyncOfPactStartsInAllSystemsOrNone(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Dial = dialNothing // so that no job ends
	c.Systems = append(c.Systems, c.Systems[0])
	c.Systems[1].Name = "board"
	a := start(t, c)
	if _, err := a.StartJob(t.Context(), &adminv1.StartJobRequest{Kind: backfill, Name: "board"}); err != nil {
		t.Fatal(err)
	}
	wantCode(t, "job.running")(a.StartJob(t.Context(), &adminv1.StartJobRequest{Kind: resync, Name: "tickets"}))
	resp, err := a.StartJob(t.Context(), &adminv1.StartJobRequest{Kind: backfill, Name: "desk"})
	if err != nil || len(resp.Jobs) != 1 || resp.Jobs[0].System != "desk" {
		t.Errorf("StartJob = %v, %v; want only the job of desk", resp, err)
	}
}

func TestInvalidJobRequestsAreRejected(t *testing.T) {
	desk, ctx := newDesk(), t.Context()
	a := start(t, newConfig(t, &hub{}, desk))
	wantCode(t, adminrpc.CodeInvalid)(a.StartJob(ctx, &adminv1.StartJobRequest{Kind: adminv1.Job_KIND_REBIND, Name: "desk"}))
	wantError(t, `admin.not_found: the agent has no system "tickets"`)(a.StartJob(ctx, &adminv1.StartJobRequest{Kind: backfill, Name: "tickets"}))
	wantCode(t, "job.filter")(a.StartJob(ctx, &adminv1.StartJobRequest{Kind: backfill, Name: "desk", Filter: "it."}))
	wantCode(t, adminrpc.CodeInvalid)(a.SetJobState(ctx, &adminv1.SetJobStateRequest{System: "desk", State: adminv1.Job_STATE_DONE}))
	wantError(t, "admin.not_found: the system has no job")(a.SetJobState(ctx, &adminv1.SetJobStateRequest{System: "desk", State: adminv1.Job_STATE_PAUSED}))

	desk.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable})
	wantCode(t, "connection.failed")(a.StartJob(ctx, &adminv1.StartJobRequest{Kind: backfill, Name: "desk", Filter: `it.stauts == "New"`}))
}
