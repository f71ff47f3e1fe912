package agent

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const backfill, resync = adminv1.Scan_KIND_BACKFILL, adminv1.Scan_KIND_RESYNC

func TestBackfillAndResyncRunToCompletion(t *testing.T) {
	desk := newDesk()
	for range 5 {
		desk.Create("ana", titled("printer"), time.Time{})
	}
	a := start(t, newConfig(t, &hub{}, desk))
	a.waitUntilIdle(5)
	for _, kind := range []adminv1.Scan_Kind{backfill, resync} {
		if _, err := a.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: kind, Name: "desk"}); err != nil {
			t.Fatal(err)
		}
		j := a.waitForJob(kind)
		if !proto.Equal(j.Counts, &adminv1.RecordCounts{Unchanged: 5}) || j.Done != 5 || j.Total != 5 || j.Listing || j.Finished == nil || j.By != operatorName() {
			t.Errorf("job = %v", j)
		}
	}
	a.waitUntilIdle(5)
}

func TestResyncOfASecondRecordTypeReadsTheFeedAgain(t *testing.T) {
	p := ticketsPact(t)
	p.Related = []pact.RecordType{{Name: "work", Fields: p.Fields}}
	desk, h := newDesk(), &hub{document: p.Encode()}
	desk.Create("ana", titled("printer"), time.Time{})
	config := newConfig(t, h, desk)
	config.Pacts[0], config.Systems[0].Binding = p, loadBinding(t, bindingText+"record: work\n", p)
	a := start(t, config)
	a.waitUntilIdle(1)

	before := h.fromStart.Load()
	if _, err := a.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: resync, Name: "desk"}); err != nil {
		t.Fatal(err)
	}
	a.waitForJob(resync)
	a.waitFor("the feed from its start", func(*adminv1.AgentStatus) bool { return h.fromStart.Load() > before })
}

func (a *runningAgent) waitForJob(kind adminv1.Scan_Kind) *adminv1.Scan {
	a.t.Helper()
	var jobs []*adminv1.Scan
	eventually(a.t, "the end of the job", func() bool {
		jobs, _ = a.Jobs(a.t.Context())
		return len(jobs) == 1 && jobs[0].Kind == kind && jobs[0].State == adminv1.Scan_STATE_DONE
	})
	return jobs[0]
}

func TestResyncStartsWhileHubIsDown(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Dial = dialNothing
	resp, err := start(t, c).StartScan(t.Context(), &adminv1.StartScanRequest{Kind: resync, Name: "tickets"})
	if err != nil || len(resp.Scans) != 1 || resp.Scans[0].WaitCode != "hub.catching_up" {
		t.Errorf("StartScan = %v, %v", resp, err)
	}
}

func TestResyncOfPactStartsInAllSystemsOrNone(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Dial = dialNothing // so that no job ends
	c.Systems = append(c.Systems, c.Systems[0])
	c.Systems[1].Name = "board"
	a := start(t, c)
	if _, err := a.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: backfill, Name: "board"}); err != nil {
		t.Fatal(err)
	}
	wantCode(t, "job.running")(a.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: resync, Name: "tickets"}))
	resp, err := a.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: backfill, Name: "desk"})
	if err != nil || len(resp.Scans) != 1 || resp.Scans[0].System != "desk" {
		t.Errorf("StartScan = %v, %v; want only the job of desk", resp, err)
	}
}

func TestInvalidJobRequestsAreRejected(t *testing.T) {
	desk, ctx := newDesk(), t.Context()
	a := start(t, newConfig(t, &hub{}, desk))
	wantCode(t, adminrpc.CodeInvalid)(a.StartScan(ctx, &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_REBIND, Name: "desk"}))
	wantError(t, `admin.not_found: there is no system "tickets"`)(a.StartScan(ctx, &adminv1.StartScanRequest{Kind: backfill, Name: "tickets"}))
	wantCode(t, "job.filter")(a.StartScan(ctx, &adminv1.StartScanRequest{Kind: backfill, Name: "desk", Filter: "it."}))
	wantCode(t, adminrpc.CodeInvalid)(a.SetScanState(ctx, &adminv1.SetScanStateRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: "desk", State: adminv1.Scan_STATE_DONE}))
	wantError(t, "admin.not_found: the system has no job")(a.SetScanState(ctx, &adminv1.SetScanStateRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: "desk", State: adminv1.Scan_STATE_PAUSED}))

	desk.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable})
	wantCode(t, "connection.failed")(a.StartScan(ctx, &adminv1.StartScanRequest{Kind: backfill, Name: "desk", Filter: `it.stauts == "New"`}))
}
