package editor

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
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
		return inbox.PutShadow(tx, "desk", &shadow.Record{ID: crdt.RecordID{1}, Key: last, Number: number})
	}); err != nil {
		t.Fatal(err)
	}
	resp, err := f.PreviewDraft(t.Context(), &adminv1.PreviewDraftRequest{System: "desk", Source: document, Record: number})
	if resp.GetRecord() != number {
		t.Errorf("got record %q and error %v, want %s", resp.GetRecord(), err, number)
	}
}
