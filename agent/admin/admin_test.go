package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestEveryBrakeKindHasTexts(t *testing.T) {
	for _, kind := range model.BrakeKinds() {
		if text := DescribeBrake(string(kind)); text.Changes == "" {
			t.Errorf("%s: %+v", kind, text)
		}
	}
}

type pairCounter struct {
	adminv1.UnimplementedRecordServiceHandler
}

func (pairCounter) LinkPairs(_ context.Context, req *adminv1.LinkPairsRequest) (*adminv1.LinkPairsResponse, error) {
	return &adminv1.LinkPairsResponse{Local: &adminv1.PairedSide{Unpaired: uint32(len(req.Pairs))}}, nil
}

// The request is plain JSON, as curl or a browser would send it.
func TestLinkPairsAcceptsLargeRequest(t *testing.T) {
	body := `{"pairs": [{}` + strings.Repeat(`, {"local": "OPS-1"}`, 19_999) + `]}`
	req := httptest.NewRequest(http.MethodPost, adminv1.RecordServiceLinkPairsProcedure, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	Handler(&API{RecordServiceClient: pairCounter{}}).ServeHTTP(w, req)
	if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "20000") {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
}

// deadlineReporter fails a call that has a deadline.
type deadlineReporter struct {
	adminv1.UnimplementedScanServiceHandler
	adminv1.UnimplementedInboxServiceHandler
	adminv1.UnimplementedUndoServiceHandler
}

func refuseDeadline(ctx context.Context) error {
	if _, ok := ctx.Deadline(); ok {
		return errors.New("the call has a deadline")
	}
	return nil
}

func (deadlineReporter) StartScan(ctx context.Context, _ *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	return &adminv1.StartScanResponse{}, refuseDeadline(ctx)
}

func (deadlineReporter) ResolveInboxItem(ctx context.Context, _ *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	return &adminv1.ResolveInboxItemResponse{}, refuseDeadline(ctx)
}

func (deadlineReporter) UndoEdits(ctx context.Context, _ *adminv1.UndoEditsRequest) (*adminv1.UndoEditsResponse, error) {
	return &adminv1.UndoEditsResponse{}, refuseDeadline(ctx)
}

func (deadlineReporter) ListInbox(ctx context.Context, _ *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	return &adminv1.ListInboxResponse{}, refuseDeadline(ctx)
}

// The time of these calls grows with the number of tables or records, and they continue when their caller gives up.
func TestCallsForAllRecordsHaveNoDeadline(t *testing.T) {
	var reporter deadlineReporter
	server := httptest.NewUnstartedServer(Handler(&API{ScanServiceClient: reporter, InboxServiceClient: reporter, UndoServiceClient: reporter}))
	server.Config.WriteTimeout = time.Nanosecond // fails each response that has the server's deadline
	server.Start()
	defer server.Close()
	api := Bind(adminrpc.NewClientWithDialer(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
	}))
	if _, err := api.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_VERIFY}); err != nil {
		t.Errorf("StartScan: %v", err)
	}
	if _, err := api.ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{}); err != nil {
		t.Errorf("ResolveInboxItem: %v", err)
	}
	if _, err := api.UndoEdits(t.Context(), &adminv1.UndoEditsRequest{}); err != nil {
		t.Errorf("UndoEdits: %v", err)
	}
	// A list must still fail if the agent is stuck.
	if _, err := api.Inbox(t.Context()); err == nil || !strings.Contains(err.Error(), "has a deadline") {
		t.Errorf("ListInbox: got %v, want it to have a deadline", err)
	}
}
