package agent

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// The test finds the methods by reflection, so that it also covers those that are added later.
func TestEveryMethodEnforcesLimits(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	pactService, err := pacts.Open(pacts.Config{Dir: c.Dir, Identity: ledgertest.Identity(c.Site, c.Name)})
	if err != nil {
		t.Fatal(err)
	}
	a := supervise(t, NewSupervisor(SupervisorConfig{Setup: Setup{Config: c}, Pacts: fixedPacts(c.Pacts), Services: pactService.Handle}), c.AdminSocket)
	api := reflect.ValueOf(a.API)
	for i := range api.NumMethod() {
		method, name := api.Method(i), api.Type().Method(i).Name
		// A trace stores nothing. Package setup imports this one, so it tests its methods itself.
		if method.Type().NumIn() != 2 || method.Type().In(1).Kind() != reflect.Pointer || slices.Contains([]string{"TraceRecord", "ProposeChange", "ApplyChange"}, name) {
			continue
		}
		for field, invalid := range map[string]any{
			"Reason": strings.Repeat("x", 60_000), "Rate": uint32(service.MaxRate + 1),
			"Since": &timestamppb.Timestamp{Seconds: 1 << 40}, "Until": &timestamppb.Timestamp{Seconds: 1 << 40},
		} {
			req := reflect.New(method.Type().In(1).Elem())
			if !req.Elem().FieldByName(field).IsValid() {
				continue
			}
			req.Elem().FieldByName(field).Set(reflect.ValueOf(invalid))
			err, _ := method.Call([]reflect.Value{reflect.ValueOf(t.Context()), req})[1].Interface().(error)
			if adminrpc.CodeOf(err) != adminrpc.CodeInvalid || !strings.Contains(err.Error(), strings.ToLower(field)+" is ") {
				t.Errorf("%s with an invalid %s: %v", name, field, err)
			}
		}
	}
	for _, until := range []time.Time{time.Now().Add(-time.Second), time.Unix(0, 0)} {
		wantCode(t, adminrpc.CodeInvalid)(a.PauseSystems(t.Context(), &adminv1.PauseSystemsRequest{Until: timestamppb.New(until)}))
	}
}

func TestUnknownNamesAreErrors(t *testing.T) {
	t.Parallel()
	a, ctx, id := start(t, newConfig(t, &hub{}, newDesk())), t.Context(), crdt.RecordID{1}.String()
	record, name, field := wantCode(t, service.CodeUnknownRecord), wantCode(t, service.CodeUnknownName), wantCode(t, service.CodeUnknownField)
	record(a.Conflicts(ctx, &adminv1.ListConflictsRequest{Record: id}))
	record(a.TraceRecord(ctx, &adminv1.TraceRecordRequest{Record: id}))
	record(a.ExplainField(ctx, &adminv1.ExplainFieldRequest{Record: id, Field: "title"}))
	record(a.UndoEdits(ctx, &adminv1.UndoEditsRequest{Since: timestamppb.Now(), Site: "acme", Record: id}))
	name(a.Holds(ctx, &adminv1.HoldFilter{System: "nope"}))
	name(a.Conflicts(ctx, &adminv1.ListConflictsRequest{Pact: "nope"}))
	name(a.TraceRecord(ctx, &adminv1.TraceRecordRequest{Pact: "nope", Record: id}))
	name(a.UndoEdits(ctx, &adminv1.UndoEditsRequest{Since: timestamppb.Now(), Site: "nope"}))
	field(a.Holds(ctx, &adminv1.HoldFilter{Field: "nope"}))
	field(a.Conflicts(ctx, &adminv1.ListConflictsRequest{Field: "nope"}))
	field(a.UndoEdits(ctx, &adminv1.UndoEditsRequest{Since: timestamppb.Now(), Site: "acme", Field: "nope"}))
}

func TestUndoNeverIgnoresAFilter(t *testing.T) {
	a, now := start(t, newConfig(t, &hub{}, newDesk())), timestamppb.Now()
	err := a.agent.store.Update(func(tx store.Tx) error {
		_, err := journal.PutUndo(tx, journal.Undo{Pact: "tickets"})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	requests := []*adminv1.UndoEditsRequest{
		{Undo: 1, Site: "acme"}, {Undo: 1, User: "ana"}, {Undo: 1, Binding: "0a1b2c3d"}, {Undo: 1, Since: now}, {Undo: 1, Until: now}, {Undo: 1, Pact: "bugs"},
	}
	for _, binding := range []string{"0zzz", "00000000", "0", "a1b", "0a1b2c3d4", "0a1b2c3z", "+a1b2c3d"} {
		requests = append(requests, &adminv1.UndoEditsRequest{Since: now, Binding: binding})
	}
	for _, req := range requests {
		if _, err := a.UndoEdits(t.Context(), req); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
			t.Errorf("%v: got %v, want an invalid request", req, err)
		}
	}
}

func TestFieldFiltersIncludeSetElements(t *testing.T) {
	h, desk, ctx := &hub{}, newDesk(), t.Context()
	c := newConfig(t, h, desk)
	p := c.Pacts[0]
	p.Fields = append([]pact.Field{{Name: "labels", Type: pact.TypeTextSet}}, p.Fields...)
	h.document, c.Systems[0].Binding = p.Encode(), loadBinding(t, bindingText+"  labels: labels\n", p)
	a := start(t, c)
	err := a.agent.store.Update(func(tx store.Tx) error {
		for _, label := range []string{"red", "blue"} {
			loser := crdt.Register{Op: crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, label)}
			loser.Op.Key = crdt.Key{Pact: p.Name, Type: p.Record, Record: crdt.RecordID{1}, Field: crdt.IDKey{}.ElementField(p.Name, p.Record, "labels", label)}
			winner := loser
			winner.Op.Seq, winner.Op.Stamp, winner.Op.Value = 2, crdt.StampOf(2000, 0), crdt.Plain(value.Null())
			conflict := crdt.NewConflict(&loser, &winner)
			if _, err := localfeed.Put(tx, new(crdt.NewRegister(conflict.Op(), crdt.Position{}))); err != nil {
				return err
			}
			hold := model.Hold{System: "desk", Record: crdt.RecordID{1}, Field: loser.Op.Key.Field, Code: "value.unmapped"}
			if err := waits.OpenHold(txn.New(tx, a.agent.engine.Core(), 1), hold); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	items, err := a.FindItems(ctx, "value.unmapped", false)
	if err != nil || len(items) != 1 || items[0].Field.GetName() != "labels" || items[0].Changes != 2 || items[0].Records != 1 {
		t.Errorf("items = %v, %v; want one of labels with 2 changes", items, err)
	}
	for field, want := range map[string]int{"labels": 2, string(crdt.IDKey{}.ElementField(p.Name, p.Record, "labels", "red")): 1, "title": 0} {
		if all, err := a.Holds(ctx, &adminv1.HoldFilter{Field: field}); err != nil || len(all) != want {
			t.Errorf("holds of %s = %v, %v; want %d", field, all, err, want)
		}
		if all, err := a.Conflicts(ctx, &adminv1.ListConflictsRequest{Field: field}); err != nil || len(all) != want {
			t.Errorf("conflicts of %s = %v, %v; want %d", field, all, err, want)
		}
	}
	resp, err := a.ResolveItems(ctx, "value.unmapped", &adminv1.ResolveInboxItemRequest{Action: admin.Acknowledge})
	if err != nil || resp.Resolved != 2 {
		t.Errorf("ack = %v, %v; want 2 holds", resp, err)
	}
}
