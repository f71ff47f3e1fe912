package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestEveryBrakeKindHasTexts(t *testing.T) {
	for _, kind := range model.BrakeKinds() {
		if text := DescribeBrake(string(kind)); text.Changes == "" || text.Release == "" || text.Discard == "" {
			t.Errorf("%s: %+v", kind, text)
		}
	}
}

type pairCounter struct {
	adminv1.UnimplementedRecordServiceHandler
}

func (pairCounter) LinkPairs(_ context.Context, req *adminv1.LinkPairsRequest) (*adminv1.LinkPairsResponse, error) {
	return &adminv1.LinkPairsResponse{UnpairedLocal: uint32(len(req.Pairs))}, nil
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
	adminv1.UnimplementedJobServiceHandler
	adminv1.UnimplementedVerifyServiceHandler
}

func refuseDeadline(ctx context.Context) error {
	if _, ok := ctx.Deadline(); ok {
		return errors.New("the call has a deadline")
	}
	return nil
}

func (deadlineReporter) StartJob(ctx context.Context, _ *adminv1.StartJobRequest) (*adminv1.StartJobResponse, error) {
	return &adminv1.StartJobResponse{}, refuseDeadline(ctx)
}

func (deadlineReporter) StartVerification(ctx context.Context, _ *adminv1.StartVerificationRequest) (*adminv1.StartVerificationResponse, error) {
	return &adminv1.StartVerificationResponse{}, refuseDeadline(ctx)
}

// Each table's start waits behind the work of the earlier ones, so the time grows with the database.
func TestStartsForAllTablesHaveNoDeadline(t *testing.T) {
	server := httptest.NewServer(Handler(&API{JobServiceClient: deadlineReporter{}, VerifyServiceClient: deadlineReporter{}}))
	defer server.Close()
	api := Bind(adminrpc.NewClientWithDialer(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
	}))
	if _, err := api.StartJob(t.Context(), &adminv1.StartJobRequest{}); err != nil {
		t.Errorf("StartJob: %v", err)
	}
	if _, err := api.StartVerification(t.Context(), &adminv1.StartVerificationRequest{}); err != nil {
		t.Errorf("StartVerification: %v", err)
	}
}
