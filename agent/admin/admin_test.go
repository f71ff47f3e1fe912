package admin

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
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
