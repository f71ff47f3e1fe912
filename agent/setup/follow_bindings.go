package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// document is one binding of a file. Its edits change only the lines that they must.
type document struct {
	header *binding.Header // of text; nil if that is no binding
	text   string          // "" if the binding is removed
	err    error           // of the first edit that failed
}

func splitDocuments(file string, src []byte) (all []*document) {
	for _, span := range yamlfile.Spans(src) {
		text := strings.TrimSuffix(strings.ReplaceAll(string(src[span[0]:span[1]]), "\r\n", "\n"), "\n") + "\n"
		h, _ := binding.LoadHeader(file, []byte(text), binding.Sources{})
		all = append(all, &document{header: h, text: text})
	}
	return all
}

// joinDocuments returns nil if no document is left.
func joinDocuments(all []*document) (src []byte, err error) {
	for _, doc := range all {
		if doc.err != nil {
			return nil, optionErrorf("", "cannot change the rules of %s: %v", doc.header.System(), doc.err)
		}
		if len(src) > 0 && doc.text != "" {
			src = append(src, "---\n"...)
		}
		src = append(src, doc.text...)
	}
	return src, nil
}

// set sets a key, or removes it if value is "".
func (doc *document) set(value string, path ...string) {
	e := yamlfile.Editor{Text: doc.text}
	e.Set(value, path...)
	h, findings := binding.LoadHeader(doc.header.File(), []byte(e.Text), binding.Sources{})
	if doc.err = cmp.Or(doc.err, e.Err, yamlfile.Err(findings)); doc.err == nil {
		doc.header, doc.text = h, e.Text
	}
}

// setList replaces a list in the scope.
func (doc *document) setList(setting string, names []string) {
	switch {
	case slices.Equal(names, tables.Unshared(doc.header, setting)):
	case len(names) == 0:
		doc.set("", "system", "scope", setting)
	default:
		doc.set(formatValue(names), "system", "scope", setting)
	}
}

// list adds names to a list in the scope.
func (doc *document) list(setting string, names ...string) {
	listed := tables.Unshared(doc.header, setting)
	doc.setList(setting, append(listed, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(listed, name) })...))
}

// unlist removes the matching names from a list in the scope.
func (doc *document) unlist(setting string, matches func(string) bool) {
	doc.setList(setting, slices.DeleteFunc(tables.Unshared(doc.header, setting), matches))
}

func (doc *document) rename(r tables.Rename) {
	if scope := doc.header.Scope(); r.Field == "" {
		doc.set(formatValue(cmp.Or(scope["first_name"], scope["table"])), "system", "scope", "first_name")
		doc.set(formatValue(r.New), "system", "scope", "table")
		return
	}
	path := []string{"fields", string(r.Field)}
	if yamlfile.Extract(doc.text, append(path, "field")...) != "" {
		path = append(path, "field")
	}
	doc.set(formatValue(r.New), path...)
	for _, setting := range []string{"key", "counters"} {
		names := tables.Unshared(doc.header, setting)
		if i := slices.Index(names, r.Old); i >= 0 {
			doc.setList(setting, slices.Replace(names, i, i+1, r.New))
		}
	}
}

// addRules binds further fields of a table, whose columns exist.
func (d *Source) addRules(ctx context.Context, doc *document, place *tables.Place, fields []crdt.Field) error {
	s := d.subject
	layout, capabilities, err := d.describe(ctx, doc.header.Scope())
	if err != nil {
		return err
	}
	s.Schema, s.Capabilities, s.Known = layout.Schema(), capabilities, knownColumns(place, layout, d.Site)
	s.Role, s.SendsOnly = place.Site, place.SendsOnly()
	generated := string(scaffold.New(&s, place.View).Text)
	for _, field := range fields {
		rule := bindingfile.Value(generated, "fields", string(field))
		if rule == "" {
			d.database.notes.Add("not synced, because the column is missing or does not fit", place.Qualify(place.Columns[field]))
			continue
		}
		doc.set(rule, "fields", string(field))
		doc.set(fmt.Sprintf("%s@%d", place.View.Name, place.View.Version), "pact")
	}
	return nil
}

// newDocument generates the binding of a further table, with the direction of sibling, and named like that.
func (d *Source) newDocument(ctx context.Context, place *tables.Place, sibling *binding.Header) (*document, error) {
	single, s, out := *d, d.subject, Draft{}
	single.template = templateFor(place.Direction)
	single.opts.Template, single.opts.Role = single.template.Name, place.Site
	base, _, _ := strings.Cut(sibling.System(), "-"+string(sibling.Pact()))
	s.Name, s.Role, s.SendsOnly = builtin.SystemName(base, place.View), place.Site, place.SendsOnly()
	var err error
	if out.Binding, err = single.bindTable(ctx, &s, place, nil, nil); err != nil {
		return nil, err
	}
	if len(out.Findings) > 0 {
		return nil, optionErrorf("", "table %s in %s does not fit: %s", place.Table.Name, d.Name, describeFinding(out.Findings[0]))
	}
	if err := out.parse(); err != nil {
		return nil, err
	}
	if err := single.applyTemplate(&out, place.View.Whole()); err != nil {
		return nil, err
	}
	return splitDocuments(sibling.File(), out.rules.Bytes())[0], nil
}

// maxUnsharedTables is the most tables that a first binding lists by name.
const maxUnsharedTables = 20

// listUnshared adds what a first binding leaves out to its scope, so that only later changes are reported. Other
// record types stay reported, because they may get bindings of their own, and so do tables that cannot be synced,
// because nobody has chosen to leave them out.
func (d *Source) listUnshared(ctx context.Context, out *Draft, p *pact.Pact) (err error) {
	documents := splitDocuments(out.File, out.Text)
	db := &followed{Source: d, documents: documents}
	if db.compare(p) != nil || len(db.drift.Bound) == 0 {
		return nil //nolint:nilerr // out has the findings
	}
	drift := db.drift
	if d.opts.Record != "" {
		drift.Added, drift.Unbound = nil, nil
	} else if len(drift.Added) > maxUnsharedTables || len(d.database.listed) > 0 {
		drift.Added = []string{tables.AllTables}
	} else {
		drift.Added = slices.DeleteFunc(drift.Added, func(name string) bool {
			_, _, err := d.describe(ctx, d.scopeOf(name))
			return misconfiguration(err) != ""
		})
	}
	for _, t := range drift.Bound {
		db.documentOf(t).list(tables.UnsharedColumns, t.Names()...)
	}
	for _, place := range drift.Unbound {
		drift.Added = append(drift.Added, place.Table.Name)
	}
	documents[0].list(tables.UnsharedTables, drift.Added...)
	out.Text, err = joinDocuments(documents)
	return err
}
