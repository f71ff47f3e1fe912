package service

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// copyFields returns each field of a record as each of the agent's systems shows it. The values are those of the shadows, so
// it calls no system, and an erasure removes them.
func (t *timeline) copyFields(tx store.Tx, key crdt.Key, readOnly bool) (all []*adminv1.FieldInCopy, err error) {
	for _, system := range t.env.SystemsFor(key) {
		sh, linked, err := localfeed.Shadow(tx, system.Name, key.Record)
		if err != nil {
			return nil, err
		}
		entries, err := t.entriesIn(tx, system, key)
		if err != nil {
			return nil, err
		}
		sent, received := binding.Directions(system.Binding)
		for i := range t.pact.Fields {
			f := &t.pact.Fields[i]
			name := string(f.Name)
			out := &adminv1.FieldInCopy{
				System: system.Name, Field: name, Type: string(f.Type), Label: spaced(strings.Replace(name, model.StatusName, "status", 1)), Entries: entries[f.Name],
				Sends: slices.Contains(sent, name), Receives: slices.Contains(received, name),
				Noted: slices.ContainsFunc(binding.OnChange(system.Binding), func(n binding.ChangeNote) bool { return n.Field == f.Name }),
			}
			if locals := system.Binding.Locals(f.Name); len(locals) > 0 {
				out.Label = spaced(cmp.Or(localSchema(system, locals[0]).Label, locals[0]))
			}
			if rule := collectionOf(system, describeField(system, f.Name)); rule != nil {
				out.Hides = rule.Hides()
			}
			if linked && !sh.State().IsPaused() {
				addLocalValue(out, system, f, sh.Field(f.Name), readOnly)
			}
			all = append(all, out)
		}
	}
	return all, nil
}

// entriesIn returns the names of the record's entries that a system has, by collection.
func (t *timeline) entriesIn(tx store.Tx, system *System, key crdt.Key) (map[crdt.Field][]string, error) {
	entries := map[crdt.Field][]string{}
	for _, entry := range t.withEntries(key)[1:] {
		link, linked, err := shadow.EntryLinkOf(tx, system.Name, key.Record, entry.Record)
		if err != nil {
			return nil, err
		}
		if field := t.pact.FieldOf(entry); linked && !link.Gone {
			entries[field] = append(entries[field], t.partName(entry))
		}
	}
	return entries, nil
}

// addLocalValue adds the last observed value of a field, if the caller may see it.
func addLocalValue(out *adminv1.FieldInCopy, system *System, f *pact.Field, local *shadow.Field, readOnly bool) {
	if out.Unshared = string(local.Unshared); out.Unshared == "" {
		out.Op = local.Version.ID.String()
	}
	isChoice := f.Type == pact.TypeEnum
	switch {
	case local.Observed == "", len(f.Refs()) > 0, readOnly && (!isChoice || out.Unshared != ""):
		return
	case f.Type == pact.TypeRichText, f.Type == pact.TypePerson: // the system has markup, or the ID of an account
		shared, _ := system.adaptedBinding().Get(f.Name, local.Observed.Tuple()) // a value that cannot be converted is null
		if shared.IsNull() {
			return
		}
		out.Value = Value(shared)
	case isShort(f):
		out.Value = &adminv1.FieldValue{Text: localText(system, f.Name, local.Observed.Tuple())}
	default:
		return
	}
	out.Value.Text = clipText(out.Value.Text)
}
