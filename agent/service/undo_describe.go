package service

import (
	rules "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxUndoFieldsShown limits the fields of a response, unless the request asks for all.
const maxUndoFieldsShown = 2000

// describeReverts returns a field for each of the first reverts.
func (s *UndoService) describeReverts(tx store.Tx, sel *selection, reverts []revert) ([]*adminv1.UndoField, error) {
	if !sel.req.Complete {
		reverts = reverts[:min(len(reverts), maxUndoFieldsShown)]
	}
	fields := make([]*adminv1.UndoField, len(reverts))
	for i := range reverts {
		var err error
		if fields[i], err = s.describeRevert(tx, sel, &reverts[i]); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

func (s *UndoService) describeRevert(tx store.Tx, sel *selection, r *revert) (*adminv1.UndoField, error) {
	p, key := sel.pact, r.key
	current, _, err := txn.Desired(tx, key)
	if err != nil {
		return nil, err
	}
	record := key.Record
	if IsEntry(p, key) {
		record = ParentRecord(s.Keyring(), p, &current.Op)
	}
	f := &adminv1.UndoField{Record: record.String(), Kind: r.kind, Current: Version(r.op, r.stamp)}
	if f.LocalRecords, err = s.LocalRecords(tx, crdt.Key{Pact: p.Name, Record: record}); err != nil {
		return nil, err
	}
	if key.Field == crdt.FieldLifecycle {
		if r.kind == adminv1.UndoField_KIND_DELETED_RECORD && sel.req.Complete {
			f.Values, err = s.valuesOf(tx, p, key)
		}
		return f, err
	}
	f.Field, f.Current.Value = string(p.FieldOf(key)), s.OpVersion(p, &current.Op).Value
	if r.code == "" {
		f.Previous = RegisterValue(p, key, r.previous)
	}
	if r.delta != 0 {
		scale := scaleOf(p, key)
		f.Current.Value, f.Previous = &adminv1.FieldValue{Text: signed(scale, r.delta)}, &adminv1.FieldValue{Text: signed(scale, -r.delta)}
	}
	for _, system := range s.SystemsFor(key) {
		if f.Previous.GetChoice() && f.PreviousLocal == "" {
			if f.PreviousLocal, err = finerChoice(tx, system, key, r.earlier, r.previous); err != nil {
				return nil, err
			}
		}
	}
	times, err := LoadConsentTimes(tx, p, key)
	if err != nil {
		return nil, err
	}
	times.Apply(f.Current)
	return f, s.NameRefs(tx, p.ViewFor(key.Type), string(key.Field), f.Current.Value, f.Previous)
}

// finerChoice returns the choice that a system had in a version of a field, if the system's rules would write another choice for
// that version's value. For example, it returns In Review for a version that says "in progress". Otherwise it returns "".
func finerChoice(tx store.Tx, system *System, key crdt.Key, version crdt.OpID, choice value.Value) (string, error) {
	old, err := journal.LocalValues(tx, system.Name, key, version)
	if err != nil {
		return "", err
	}
	sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
	if err != nil {
		return "", err
	}
	if linked && sh.Field(key.Field).Version.ID == version {
		old = string(sh.Field(key.Field).Observed)
	}
	if text := localText(system, key.Field, shadow.Values(old).Tuple()); text != termIn(system, key.Field, choice) {
		return text, nil
	}
	return "", nil
}

// valuesOf returns the values of a deleted record by field: the shared values, and the other columns of a row that the agent has
// deleted. life is the key of the record's lifecycle.
func (s *UndoService) valuesOf(tx store.Tx, p *pact.Pact, life crdt.Key) (map[string]string, error) {
	registers, err := localfeed.OfRecord(tx, life)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	var deleteOp crdt.OpID
	for i := range registers {
		op := &registers[i].Op
		if op.Key.Field == crdt.FieldLifecycle && rules.IsDeleted(&registers[i]) {
			deleteOp = op.ID()
		}
		if op.Key.Field.Reserved() {
			continue
		}
		if v := s.OpVersion(p, op).Value; v.GetText() != "" && !v.Empty {
			name := string(p.FieldOf(op.Key))
			if values[name] != "" { // the elements of a set
				values[name] += ", "
			}
			values[name] += v.Text
		}
	}
	for _, system := range s.SystemsFor(life) {
		row, err := journal.LocalValues(tx, system.Name, life, deleteOp)
		if err != nil {
			return nil, err
		}
		for name, v := range shadow.Values(row).Tuple().All() {
			if values[name] == "" && !v.IsNull() {
				values[name] = Value(v).Text
			}
		}
	}
	return values, nil
}

// addOutcome adds the counts of the reverts to resp, and their codes and ops to its fields.
func addOutcome(resp *adminv1.UndoEditsResponse, p *pact.Pact, reverts []revert) {
	var last crdt.RecordID
	for i := range reverts {
		r := &reverts[i]
		if i < len(resp.Fields) {
			if resp.Fields[i].Code = r.code; r.code != "" {
				resp.Fields[i].Previous = nil
			} else if !r.done.IsZero() {
				resp.Fields[i].Op = r.done.String()
			}
		}
		if r.code == codeNewRecord {
			resp.KeptRecords++
		}
		if r.code != "" {
			resp.Skipped++
			continue
		}
		if resp.Reverted++; r.key.Record != last {
			resp.Records, last = resp.Records+1, r.key.Record
		}
		if noun := NounOf(p.ViewFor(r.key.Type)); resp.Noun == "" || resp.Noun == noun {
			resp.Noun = noun
		} else {
			resp.Noun = "record"
		}
		if r.kind == adminv1.UndoField_KIND_DELETED_RECORD {
			resp.RestoredRecords++
		}
		if r.kind == adminv1.UndoField_KIND_NEW_RECORD {
			resp.DeletedRecords++
		}
	}
}
