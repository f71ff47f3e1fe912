package editor

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// withoutResolver is a system that cannot look up a record by its number.
type withoutResolver struct {
	*fixture
	connectors.Source
}

func TestPreviewFindsALinkedRecordInALargeSystem(t *testing.T) {
	f, system := newFixture(t), memory.New(memory.Config{})
	var last connectors.Key
	for range 1100 {
		last = system.Create("ana", nil, time.Time{})
	}
	number := "T-" + string(last)
	f.system.Object = withoutResolver{f, system.ConnectorOf("sync")}
	if err := f.env.Store.Update(func(tx store.Tx) error {
		return localfeed.PutShadow(tx, "desk", &shadow.Record{ID: crdt.RecordID{1}, Key: last, Number: number})
	}); err != nil {
		t.Fatal(err)
	}
	resp, err := f.previewOf(t.Context(), document, number)
	if resp.GetRecord() != number {
		t.Errorf("got record %q and error %v, want %s", resp.GetRecord(), err, number)
	}
}

func (f *fixture) previewOf(ctx context.Context, source, record string) (*adminv1.RecordPreview, error) {
	resp, err := f.EditDraft(ctx, &adminv1.EditDraftRequest{System: "desk", Source: &source, Preview: &adminv1.PreviewQuery{Record: record}})
	if resp.GetPreviewError() != "" {
		err = errors.New(resp.PreviewError)
	}
	return resp.GetPreview(), err
}

func TestPreviewFindsAnUnsharedRecordByItsTitle(t *testing.T) {
	f, system := newFixture(t), memory.New(memory.Config{})
	for range 2 * maxExamples {
		system.Create("ana", nil, time.Time{})
	}
	system.Create("ana", map[string]value.Value{"title": value.Text("Printer jams")}, time.Time{})
	f.system.Object = withoutResolver{f, system.ConnectorOf("sync")}
	if resp, err := f.previewOf(t.Context(), document, "jams printer"); resp.GetTitle() != "Printer jams" {
		t.Errorf("got %v, %v", resp, err)
	}
	if resp, err := f.previewOf(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), document, "jams printer"); err == nil {
		t.Errorf("a viewer found %v", resp)
	}
}
