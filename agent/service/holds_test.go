package service

import (
	"log/slog"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// open opens an outgoing hold whose key and value are name.
func open(t *testing.T, s *HoldService, name string, nowMillis int64, linked bool) {
	t.Helper()
	h := model.Hold{System: "desk", Record: crdt.RecordID{name[0]}, Field: "priority", Key: connectors.Key(name), Code: "value.unmapped", Outgoing: true, Value: name}
	if err := s.Store.Update(func(tx store.Tx) error {
		if linked {
			if err := localfeed.PutShadow(tx, h.System, &shadow.Record{ID: h.Record, Key: h.Key}); err != nil {
				return err
			}
		}
		return waits.OpenHold(txn.New(tx, &model.Config{}, nowMillis), h)
	}); err != nil {
		t.Fatal(err)
	}
}

func TestViewerGetsOnlyHeldValuesOfSharedRecords(t *testing.T) {
	s := &HoldService{&Env{Store: store.NewMemory(), AuditLog: audit.New(t.TempDir(), slog.New(slog.DiscardHandler), time.Now)}}
	open(t, s, "unshared", 1000, false)
	open(t, s, "shared", 2000, true)
	for _, viewer := range []bool{false, true} {
		ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: viewer})
		list, err := s.ListHolds(ctx, &adminv1.ListHoldsRequest{})
		if err != nil || len(list.Holds) != 2 {
			t.Fatal(list, err)
		}
		for _, h := range list.Holds {
			if hidden := h.Value == ""; hidden != (viewer && h.Key == "unshared") {
				t.Errorf("viewer %t: %v", viewer, h)
			}
		}
	}
}

func TestViewerCannotSearchPeople(t *testing.T) {
	ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true})
	if _, err := (&HoldService{&Env{}}).SearchPeople(ctx, &adminv1.SearchPeopleRequest{System: "desk"}); adminrpc.CodeOf(err) != adminrpc.CodeReadOnly {
		t.Errorf("got %v, want %s", err, adminrpc.CodeReadOnly)
	}
}

func TestSkippedHoldIsListedOnlyOnRequest(t *testing.T) {
	s := &HoldService{&Env{Store: store.NewMemory()}}
	open(t, s, "a", 1000, true)
	if err := s.Store.Update(func(tx store.Tx) error {
		skip := model.Decision{Field: "priority", Kind: model.Skipped, Code: "value.unmapped"}
		return waits.Decide(txn.New(tx, &model.Config{}, 2000), "desk", crdt.RecordID{'a'}, skip)
	}); err != nil {
		t.Fatal(err)
	}
	for want, include := range []bool{false, true} {
		list, err := s.ListHolds(t.Context(), &adminv1.ListHoldsRequest{Filter: &adminv1.HoldFilter{IncludeSkipped: include}})
		if err != nil || len(list.Holds) != want {
			t.Errorf("with skipped holds: %t; got %v, %v", include, list, err)
		}
	}
	if list, err := s.ListHolds(t.Context(), &adminv1.ListHoldsRequest{Filter: &adminv1.HoldFilter{Record: "a"}}); len(list.GetHolds()) != 1 {
		t.Errorf("the holds of the record: %v, %v", list, err)
	}
}
