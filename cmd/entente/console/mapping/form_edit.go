package mapping

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The form for a field stores nothing. It carries each system's draft, and the hash of the file that the draft started
// from. A control whose submitted value differs from the one that the drafts give it is an edit.

func (p *pages) editField(r *web.Request, t target) (web.Response, error) {
	submitted := r.Submitted()
	query := Query{Record: t.Record, Sources: map[string]string{}}
	for _, side := range t.Sides {
		for _, m := range side.Mappings {
			if name := "source/" + m.System; submitted.Values.Has(name) {
				query.Sources[m.System] = submitted.Values.Get(name)
			}
		}
	}
	data, err := t.load(r, query, submitted)
	if err != nil {
		return nil, err
	}
	if data.Row.IsStatusNote() {
		t.Field = "status"
		return web.Redirect(t.URL("edit"), ""), nil
	}
	if query.Edits = data.readEdits(submitted); len(query.Edits) > 0 {
		if data, err = t.load(r, query, submitted); err != nil {
			return nil, err
		}
	}
	shown := &web.Form{}
	if err = data.rejection(); err == nil && submitted.Get("save") != "" {
		var response web.Response
		if response, err = p.saveField(r, data); err == nil {
			return response, nil
		}
	}
	shown.SetError(err)
	return p.views.Page("edit.html", data.Row.Name(), data).WithForm(shown), nil
}

func (t target) load(r *web.Request, query Query, submitted *web.Form) (*editForm, error) {
	table, err := t.Table(r.Ctx, query)
	if err != nil {
		return nil, err
	}
	row, err := t.row(table)
	if err != nil {
		return nil, err
	}
	return newEditForm(t, table, row, submitted), nil
}

// readEdits returns the edits of the controls that the user has changed.
func (f *editForm) readEdits(submitted *web.Form) fieldtable.Edits {
	edits := fieldtable.Edits{}
	if len(submitted.Values) == 0 {
		return edits
	}
	// Another local field replaces the value table, and its control was added first.
	for _, c := range slices.Backward(f.controls) {
		// Browsers submit nothing for a checkbox that is not checked.
		if value := submitted.Values.Get(c.Name); value != c.Value && (submitted.Values.Has(c.Name) || c.Type == "checkbox") {
			c.edit(edits, value)
		}
	}
	for _, side := range f.Systems {
		side.readActions(edits, submitted)
		if lists.ContainsBy(edits[side.System], (*adminv1.DraftEdit).GetKind, adminv1.DraftEdit_KIND_LOCAL_FIELD) {
			maps.DeleteFunc(submitted.Values, func(name string, _ []string) bool { return strings.HasPrefix(name, valuePrefix) }) // they are the old field's
		}
	}
	return edits
}

// rejection returns why the last edit was left out, or nil.
func (f *editForm) rejection() error {
	for _, side := range f.Systems {
		if rejected := side.Draft.RejectedEdits; len(rejected) > 0 {
			return errors.New(side.Title + ": " + rejected[0].Message)
		}
	}
	return nil
}

func (p *pages) saveField(r *web.Request, f *editForm) (web.Response, error) {
	change := &adminv1.SyncChange{Pact: f.Name, Fields: f.pairs}
	for _, side := range f.Systems {
		if d := side.Draft; d.Source != d.FileSource || side.Hash != d.FileHash || len(f.pairs) > 0 {
			change.Bindings = append(change.Bindings, &adminv1.BindingEdit{System: side.System, Source: &d.Source, FileHash: side.Hash})
		}
	}
	if len(change.Bindings) == 0 {
		return web.Redirect(f.Back, ""), nil
	}
	return p.startReview(r, &review{Change: change, Done: f.Back, Partial: f.PairsNewField()})
}

// PairsNewField reports whether the form has new pairs for a field that a running system only now begins to sync. The
// review then lacks those pairs, because each system's plan has the present rules of the other.
func (f *editForm) PairsNewField() bool {
	return len(f.pairs) > 0 && slices.ContainsFunc(f.Systems, func(s *side) bool { return s.Draft.Mapping.NeedsPlan && s.isNew() })
}

// isNew reports whether the system's saved rules lack the field.
func (s *side) isNew() bool {
	return yamlfile.Extract(s.Draft.FileSource, "fields", s.Rule.Field) == ""
}
