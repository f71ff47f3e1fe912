package service

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ExplainField returns the origin of a field's value and its state in each system.
func (s *HistoryService) ExplainField(ctx context.Context, req *adminv1.ExplainFieldRequest) (*adminv1.ExplainFieldResponse, error) {
	if req.Field == "" {
		return nil, adminrpc.Invalidf("a field is required")
	}
	key, err := s.findKey(req.Pact, req.Record, req.Field)
	if err != nil {
		return nil, err
	}
	return Read(s.Env, func(tx store.Tx) (*adminv1.ExplainFieldResponse, error) {
		t, err := s.loadTimeline(tx, key, 0)
		if err != nil {
			return nil, err
		}
		resp, err := s.explain(ctx, tx, t, key)
		if err != nil {
			return nil, err
		}
		resp.Unapplied, err = s.unapplied(tx, key)
		return resp, err
	})
}

// ExplainRecord returns the state of a record and of each of its fields.
func (s *HistoryService) ExplainRecord(ctx context.Context, req *adminv1.ExplainRecordRequest) (*adminv1.ExplainRecordResponse, error) {
	key, err := s.findKey(req.Pact, req.Record, "")
	if err != nil {
		return nil, err
	}
	return Read(s.Env, func(tx store.Tx) (*adminv1.ExplainRecordResponse, error) {
		if record, ok, err := s.recordOf(tx, s.Pact(key.Pact), key.Record); err != nil {
			return nil, err
		} else if ok { // the name may be the ID of a comment, or name a follower
			key = record
		}
		summaries, err := s.summarize(ctx, tx, []crdt.Key{key})
		if err != nil {
			return nil, err
		}
		t, err := s.loadTimeline(tx, key, 0)
		if err != nil {
			return nil, err
		}
		resp := &adminv1.ExplainRecordResponse{Site: string(s.Site), Record: summaries[0], KeepsHistory: t.pact.Limits.HistoryDays > 0}
		for i := range t.pact.Fields {
			f := &t.pact.Fields[i]
			field, err := s.explain(ctx, tx, t.ofField(f.Name), key.Sibling(f.Name))
			if err != nil {
				return nil, err
			}
			resp.Fields = append(resp.Fields, field)
		}
		resp.Unapplied, err = s.unapplied(tx, key)
		return resp, err
	})
}

// explain describes the field that key names. t is the timeline of that field, and is modified.
func (s *HistoryService) explain(ctx context.Context, tx store.Tx, t *timeline, key crdt.Key) (_ *adminv1.ExplainFieldResponse, err error) {
	if key.Field.Reserved() { // the timeline has only the pact's own fields
		r, _, err := txn.Desired(tx, key)
		if err != nil {
			return nil, err
		}
		if !r.IsZero() {
			t.current = append(t.current, r)
		}
	}
	t.current = withoutDeletedEntries(t.pact, t.current)
	resp := &adminv1.ExplainFieldResponse{
		Site: string(s.Site), Pact: string(key.Pact), Record: key.Record.String(), Field: string(key.Field), Shape: shapeOf(t.pact, key.Field),
	}
	for i := range t.current {
		if err := s.addRegister(tx, t, &t.current[i].Op, resp); err != nil {
			return nil, err
		}
	}
	if resp.Shape == adminv1.ExplainFieldResponse_SHAPE_COUNTER {
		total, known, err := fields.CounterTotal(tx, t.env.Engine.Core(), t.pact, key.Record, key.Field)
		if err != nil {
			return nil, err
		}
		if known {
			resp.CounterTotal = new(scaleOf(t.pact, key).Format(total))
		}
	}
	systems, err := s.systemsToShow(tx, key)
	if err != nil {
		return nil, err
	}
	for _, system := range systems {
		in, err := s.fieldInSystem(ctx, tx, t, system, key, resp)
		if err != nil {
			return nil, err
		}
		resp.Systems = append(resp.Systems, in)
	}
	resp.LocalRecords, err = s.LocalRecords(tx, key)
	return resp, err
}

func shapeOf(p *pact.Pact, name crdt.Field) adminv1.ExplainFieldResponse_Shape {
	switch field, known := p.Field(name); {
	case !known:
	case field.Type.IsCollection():
		return adminv1.ExplainFieldResponse_SHAPE_COLLECTION
	case field.Type == pact.TypeCounter:
		return adminv1.ExplainFieldResponse_SHAPE_COUNTER
	case field.Type.IsSet():
		return adminv1.ExplainFieldResponse_SHAPE_SET
	}
	return adminv1.ExplainFieldResponse_SHAPE_SCALAR
}

// withoutDeletedEntries sorts registers by stamp. Of the registers of entries, it keeps
// only the content of those that are not deleted.
func withoutDeletedEntries(p *pact.Pact, all []crdt.Register) []crdt.Register {
	deleted := map[crdt.RecordID]bool{}
	for i := range all {
		if IsDelete(&all[i].Op) {
			deleted[all[i].Op.Key.Record] = true
		}
	}
	slices.SortStableFunc(all, func(a, b crdt.Register) int { return cmp.Compare(a.Op.Stamp, b.Op.Stamp) })
	return slices.DeleteFunc(all, func(r crdt.Register) bool {
		return r.Op.Key.Type != p.Record && (r.Op.Key.Field.Reserved() || deleted[r.Op.Key.Record])
	})
}

// addRegister adds the current version of a register and its conflicts to resp.
func (s *HistoryService) addRegister(tx store.Tx, t *timeline, op *crdt.Op, resp *adminv1.ExplainFieldResponse) error {
	e := opEvent(journal.Edited, op.Stamp.Millis(), op)
	e.By = lists.Find(t.events, func(e timelineEvent) bool { return e.Op == op.ID() && e.By != "" }).By
	for i := range t.events {
		switch line := &t.events[i]; {
		case line.Op != op.ID():
		case line.Kind == journal.Edited:
			e.System, e.Code = line.System, line.Code
		case line.Kind == journal.Undone:
			e.Kind, e.Note = line.Kind, line.Note
		}
	}
	current := t.describe(&e)
	if current.Part == "" {
		resp.Current = current
	} else {
		resp.Parts = append(resp.Parts, current)
	}
	if err := s.NameRefs(tx, t.pact, string(op.Key.Field), current.Version.GetValue()); err != nil {
		return err
	}
	_, pending, err := txn.Desired(tx, op.Key)
	if err != nil {
		return err
	}
	resp.Pending = resp.Pending || pending
	all, err := fields.ConflictsOf(tx, op.Key)
	if err != nil {
		return err
	}
	for i := range all {
		conflict, err := s.describeConflict(tx, &all[i])
		if err != nil {
			return err
		}
		if err := addUsers(tx, op.Key, conflict); err != nil {
			return err
		}
		resp.Conflicts = append(resp.Conflicts, conflict)
	}
	return nil
}

func (s *HistoryService) fieldInSystem(ctx context.Context, tx store.Tx, t *timeline, system *System, key crdt.Key, field *adminv1.ExplainFieldResponse) (*adminv1.FieldInSystem, error) {
	state, err := compareShadow(tx, t, system, key, field)
	if err != nil {
		return nil, err
	}
	out := &adminv1.FieldInSystem{System: system.Name, State: state, Rule: binding.RulePosition(system.Binding, key.Field)}
	if out.UnidentifiedPerson, err = hasUnidentifiedPerson(tx, t.pact, system, key); err != nil {
		return nil, err
	}
	if out.FileWaits, err = s.fileWaits(tx, t.pact, system, key); err != nil {
		return nil, err
	}
	mayBeHeld := []crdt.Key{key}
	for i := range t.events {
		switch e := &t.events[i]; {
		case e.System != system.Name:
		case e.Kind == journal.Called:
			out.LastCall = t.describe(e)
		case t.pact.FieldOf(e.key) == key.Field:
			out.LastEvent = t.describe(e)
			if e.Kind == journal.Held {
				mayBeHeld = append(mayBeHeld, e.key)
			}
		}
	}
	for _, k := range append(mayBeHeld, key.Sibling("")) {
		h, held, err := waits.GetHold(tx, system.Name, k.Record, k.Field)
		if err != nil {
			return nil, err
		}
		if held {
			if h.Outgoing && k.Field != "" { // the shadow has the version from before the held edit
				out.State = adminv1.FieldInSystem_STATE_DIFFERENT
			}
			if out.Hold, err = s.describeHold(tx, &h); err != nil {
				return nil, err
			}
			return out, GuardUnshared(ctx, s.Env, tx, out.Hold)
		}
	}
	return out, nil
}

// fileWaits reports whether a field has the files of a record, and a new one waits for its comment.
func (s *HistoryService) fileWaits(tx store.Tx, p *pact.Pact, system *System, key crdt.Key) (bool, error) {
	if f, ok := p.Field(key.Field); !ok || f.Type != pact.TypeAttachments {
		return false, nil
	}
	sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	return waits.FileWaits(tx, system.Name, sh.Key, s.Now().UnixMilli())
}

// hasUnidentifiedPerson reports whether the last observed value of a field is a person who cannot be sent.
func hasUnidentifiedPerson(tx store.Tx, p *pact.Pact, system *System, key crdt.Key) (bool, error) {
	b := system.Binding
	if f, ok := p.Field(key.Field); !ok || f.Type != pact.TypePerson || !b.Sends(key.Field) {
		return false, nil
	}
	sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	observed := sh.Field(key.Field).Observed.Tuple()
	isSet := slices.ContainsFunc(b.Locals(key.Field), func(name string) bool { return !model.TrimTextValue(observed.Get(name)).IsNull() })
	v, problem := b.Get(key.Field, observed)
	return isSet && v.IsNull() && (problem == nil || problem.UnknownPerson), nil
}

// compareShadow compares the last observed state of a field with its current versions.
func compareShadow(tx store.Tx, t *timeline, system *System, key crdt.Key, field *adminv1.ExplainFieldResponse) (adminv1.FieldInSystem_State, error) {
	sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
	if err != nil {
		return 0, err
	}
	if !linked {
		return adminv1.FieldInSystem_STATE_NO_RECORD, nil
	}
	if field.Shape == adminv1.ExplainFieldResponse_SHAPE_SCALAR && lacksUnwritableValue(t, system, sh, key.Field) {
		return adminv1.FieldInSystem_STATE_UNWRITABLE, nil
	}
	anyPresent, allCurrent := false, true
	for i := range t.current {
		op := &t.current[i].Op
		local := sh.Fields.Get(op.Key.Field)
		present, current := !local.Version.ID.IsZero(), local.Version.ID == op.ID() && local.Unshared == ""
		switch field.Shape {
		case adminv1.ExplainFieldResponse_SHAPE_COLLECTION:
			if _, present, err = shadow.EntryLinkOf(tx, system.Name, sh.ID, op.Key.Record); err != nil {
				return 0, err
			}
			current = present
		case adminv1.ExplainFieldResponse_SHAPE_COUNTER:
			n, _ := system.Binding.Get(key.Field, sh.Field(key.Field).Observed.Tuple())
			present, current = !n.IsNull(), scaleOf(t.pact, key).Format(n.AsInt()) == field.GetCounterTotal()
		}
		anyPresent, allCurrent = anyPresent || present, allCurrent && current
	}
	switch {
	case !anyPresent:
		return adminv1.FieldInSystem_STATE_NO_VALUE, nil
	case allCurrent:
		return adminv1.FieldInSystem_STATE_CURRENT, nil
	}
	return adminv1.FieldInSystem_STATE_DIFFERENT, nil
}

// lacksUnwritableValue reports whether a system lacks the current value of a field that it lets nobody update. The shadow
// has the current version of such a field all the same, because there is nothing left to write.
func lacksUnwritableValue(t *timeline, system *System, sh *shadow.Record, f crdt.Field) bool {
	b := system.adaptedBinding()
	if len(t.current) == 0 || !b.Receives(f) || !b.IsUnwritable(f) {
		return false
	}
	current, unreadable := t.env.Keyring().Open(&t.current[0].Op)
	local, problem := b.Get(f, sh.Field(f).Observed.Tuple())
	return unreadable == nil && (problem != nil || !model.NormalizeText(local).Equal(model.NormalizeText(current)))
}
