package service

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	coreplan "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file shows both sides of two records that differ, and resolves two different rows that have the same primary key.

// maxColumns limits the columns of an InboxRow.
const maxColumns = 8

// withBoth adds the action Both to the actions for a hold, if its table can give the row another id. A table that only sends is
// never changed.
func (e *Env) withBoth(h *model.Hold, actions []adminv1.InboxAction) []adminv1.InboxAction {
	system := e.System(h.System)
	if h.Code != model.CodeKeyCollision || system == nil || len(system.Pact.Key) != 1 || !system.Binding.Receives(system.Pact.Key[0]) {
		return actions
	}
	key, _ := system.Pact.Field(system.Pact.Key[0])
	if _, ok := system.Object.(connectors.Renumberer); !ok || key.Column == nil || key.Column.Generate != sqlschema.GenerateSequence {
		return actions
	}
	return slices.Insert(actions, slices.Index(actions, admin.Theirs)+1, admin.Both)
}

// keepBoth gives the row of a hold a new id. That row is then shared as a new record, and the other row is created under the old id.
func (r *resolution) keepBoth(ctx context.Context, h *model.Hold) (none effect.Refusal, err error) {
	if !slices.Contains(r.withBoth(h, itemActions(h)), admin.Both) {
		return none, admin.ActionError(r.item.InboxItem, admin.Both)
	}
	system, env := r.System(h.System), &coreplan.Env{Config: r.Engine.Core()}
	change := connectors.Renumbering{Key: h.Key, InUse: func(id connectors.Key) (bool, error) {
		return Read(r.Env, func(tx store.Tx) (bool, error) { return isIDInUse(r.view(tx), h, id) })
	}}
	for _, other := range r.SystemsOf(system.Pact.Name) {
		for _, k := range coreplan.ForeignKeys(env, other.Name) {
			if columns := other.Binding.Locals(k.Field.Name); k.System == system.Name && other.Connection == system.Connection && len(columns) == 1 {
				change.References = append(change.References, connectors.TableColumn{Table: other.Binding.Scope()["table"], Column: columns[0]})
			}
		}
	}
	if _, err := system.Object.(connectors.Renumberer).Renumber(ctx, change); err != nil {
		fault := model.FaultOf(err)
		return effect.Refusal{Code: fault.Code(), Message: "the row did not get a new id: " + fault.Message}, nil
	}
	// A poll does not list the old id, which was never linked.
	_, err = r.Command(func(now int64) event.Event {
		return event.Hinted{NowMillis: now, System: h.System, Keys: []connectors.Key{h.Key}}
	})
	return none, err
}

// isIDInUse reports whether a shared record has or had an id. The row of h is locked, so it fails unless h is still open: the old id
// may belong to the other row by now.
func isIDInUse(t *txn.Txn, h *model.Hold, id connectors.Key) (bool, error) {
	if current, _, err := waits.GetHold(t.Tx, h.System, h.Record, ""); err != nil {
		return false, err
	} else if current.Code != h.Code {
		return false, &connectors.Error{Class: connectors.ClassConflict, Message: "it was resolved meanwhile"}
	}
	if _, err := t.LoadIdentity(); err != nil {
		return false, err
	}
	n, err := strconv.ParseInt(string(id), 10, 64)
	if err != nil {
		return false, err
	}
	p, b := t.PactOf(h.System), t.BindingOf(h.System)
	key, _ := model.PactValue(b, p.Key[0], map[string]value.Value{b.Locals(p.Key[0])[0]: value.Int(n)})
	found, err := links.FindByKey(t, p, key)
	return len(found) > 0, err
}

// readBothSides adds the values of both sides to the records of a collision or a mismatch. The local values are not shared, so only an
// administrator gets them.
func (s *InboxService) readBothSides(ctx context.Context, system *System, resp *adminv1.GetInboxItemResponse, holds map[*adminv1.InboxRecord]*model.Hold) error {
	records := resp.Records
	keys := lists.Map(records, func(r *adminv1.InboxRecord) connectors.Key { return holds[r].Key })
	if resp.ReadSystem = len(keys) > 0; !resp.ReadSystem {
		return nil
	}
	s.AuditRead(ctx, "inbox", system.Name, strings.Join(lists.Strings(keys), ", "))
	limited, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	results := systemio.ReadAll(limited, system.Source, keys, system.Binding.Selection())
	return s.Store.View(func(tx store.Tx) error {
		t := s.view(tx)
		if _, err := t.LoadIdentity(); err != nil {
			return err
		}
		for i, r := range records {
			if results[i].Err != nil || results[i].Record.Restricted {
				continue
			}
			here, there, err := s.describeSides(t, system, holds[r], &results[i].Record)
			if err != nil {
				return err
			}
			if len(here) == 0 { // an element of a set, which the record shows as its waiting value
				continue
			}
			r.Rows = []*adminv1.InboxRow{{System: resp.Item.System, Columns: here}, {System: resp.Item.Other, Columns: there}}
		}
		return nil
	})
}

// comparedBy returns the shared record and the fields that the local record of h is compared with.
func comparedBy(t *txn.Txn, system *System, h *model.Hold) (owner crdt.RecordID, fields []crdt.Field, err error) {
	if h.Code == model.CodeInitialMismatch {
		return h.Record, []crdt.Field{h.PactField()}, nil
	}
	natural, _, err := shadow.NaturalIDOfUnlinked(t.Tx, system.Name, h.Key)
	if err != nil {
		return owner, nil, err
	}
	owner, _, err = links.Owner(t, system.Pact, natural)
	return owner, system.Binding.Fields(), err
}

// describeSides returns the values of the local record of h, and of the shared record. The differing values come first.
func (s *InboxService) describeSides(t *txn.Txn, system *System, h *model.Hold, row *connectors.Record) (here, there []*adminv1.InboxColumn, err error) {
	owner, fields, err := comparedBy(t, system, h)
	if err != nil {
		return nil, nil, err
	}
	column := func(f crdt.Field, v value.Value, shown *adminv1.FieldValue) *adminv1.InboxColumn {
		if v.IsNull() {
			return &adminv1.InboxColumn{Name: string(f)}
		}
		if field, _ := system.Pact.Field(f); len(field.Choices()) > 0 {
			shown.Text = cmp.Or(termIn(system, f, v), shown.Text)
		}
		return &adminv1.InboxColumn{Name: string(f), Text: clipText(shown.Text)}
	}
	b := system.adaptedBinding()
	differing := 0
	for _, f := range fields {
		local, ok := model.PactValue(b, f, row.Fields)
		if field, known := system.Pact.Field(f); !ok || !known || field.Type.IsSet() || model.IsCounter(system.Pact, f) {
			continue
		}
		r, err := t.DesiredRegister(system.RecordKey(owner).Sibling(f))
		if err != nil {
			return nil, nil, err
		}
		shared, _ := txn.ReadableValue(t, system.Pact, &r) // null if it was never written
		at := len(here)
		if !shared.Equal(local) {
			at, differing = differing, differing+1
		}
		ours, theirs := Value(local), Value(shared)
		if !system.Pact.PrimaryKey {
			if err := s.NameRefs(t.Tx, system.Pact, string(f), theirs); err != nil {
				return nil, nil, err
			}
		}
		here, there = slices.Insert(here, at, column(f, local, ours)), slices.Insert(there, at, column(f, shared, theirs))
	}
	n := min(len(here), maxColumns)
	return here[:n], there[:n], nil
}
