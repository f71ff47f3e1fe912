package service

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/operator"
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
	if r.op.Author.Site == s.Site && !sel.req.Complete { // a complete list is a download, which has only the site
		if f.Current.System, err = editedIn(tx, key, r.op); err != nil {
			return nil, err
		}
	}
	if r.successor != nil {
		return f, s.describeKeyChange(tx, p, r, f)
	}
	if r.kind != adminv1.UndoField_KIND_UNSPECIFIED {
		if r.kind == adminv1.UndoField_KIND_DELETED_RECORD && sel.req.Complete {
			f.Values, err = s.valuesOf(tx, p, key.Sibling(crdt.FieldLifecycle))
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

// editedIn returns the system in which an op of this site was made, or "" if the journal does not have it.
func editedIn(tx store.Tx, key crdt.Key, op crdt.OpID) (system string, err error) {
	err = journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if l.Kind == journal.Edited && l.Op == op {
			system = l.System
		}
		return nil
	})
	return system, err
}

// describeKeyChange completes f for the revert r of a changed primary key.
func (s *UndoService) describeKeyChange(tx store.Tx, p *pact.Pact, r *revert, f *adminv1.UndoField) (err error) {
	var names, now, before []string
	for _, name := range p.ViewFor(r.key.Type).Key {
		old, _, err := txn.Desired(tx, r.key.Sibling(name))
		if err != nil {
			return err
		}
		current, _, err := txn.Desired(tx, r.successor.key.Sibling(name))
		if err != nil {
			return err
		}
		names = append(names, string(name))
		now, before = append(now, s.OpVersion(p, &current.Op).Value.GetText()), append(before, s.OpVersion(p, &old.Op).Value.GetText())
	}
	f.Field, f.Current.Value = strings.Join(names, ", "), &adminv1.FieldValue{Text: strings.Join(now, ", ")}
	f.Previous = &adminv1.FieldValue{Text: strings.Join(before, ", ")}
	f.LocalRecords, err = s.LocalRecords(tx, r.successor.key)
	return err
}

// findUnchanged returns UndoEditsResponse.Unchanged.
func (s *UndoService) findUnchanged(tx store.Tx, p *pact.Pact, reverts []revert) (connections []string, err error) {
	for i := range reverts {
		r := &reverts[i]
		if r.code != "" || r.op.Author.Site != s.Site {
			continue
		}
		for _, system := range s.SystemsFor(r.key) {
			if slices.Contains(connections, system.Connection) {
				continue
			}
			if kept, err := keepsChange(s.view(tx), p, system, r); err != nil {
				return nil, err
			} else if kept {
				connections = append(connections, system.Connection)
			}
		}
	}
	return connections, nil
}

// keepsChange reports whether a system may have sent the change that r reverts, and does not get the revert.
func keepsChange(t *txn.Txn, p *pact.Pact, system *System, r *revert) (bool, error) {
	field, isField := p.FieldForKey(r.key)
	switch sys := t.Config.Systems[system.Name]; {
	case sys.Binding == nil:
		return false, nil
	case !isField:
		return r.key.Field == crdt.FieldLifecycle && r.kind == adminv1.UndoField_KIND_DELETED_RECORD && !sys.KeepsDeletes && !sys.Creates(), nil
	case !sys.Binding.Sends(field.Name) || sys.Binding.Receives(field.Name):
		return false, nil
	case field.Type == pact.TypeCounter:
		source, err := operator.CounterSource(t, r.key.Sibling(field.Name))
		return source != system.Name, err
	}
	return !rules.RestoresSent(&t.Env, system.Name, field), nil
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
