package setup

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// UpdateMode says what [Source.Update] does with the drift of a database.
type UpdateMode uint8

// Update modes.
const (
	Bind   UpdateMode = iota // bind the columns and tables that the pact has
	Share                    // first add the others to the pact
	Ignore                   // list all as unshared
)

// Update is the result of [Source.Update].
type Update struct {
	// Files has the new text of each binding file that changes or is new, by its path.
	Files map[string][]byte `json:"-"`
	// NextVersion is the file of the pact's next version, or nil.
	NextVersion []byte `json:"-"`
	// Changes describes each change in one line.
	Changes []string `json:"changes"`
	// Notes are as in Result, and include the drift that is left.
	Notes []string `json:"notes,omitempty"`
	// NewTables means that a table was bound, so the database may lack grants.
	NewTables bool `json:"-"`
}

// updater edits the bindings of one pact and connection.
type updater struct {
	*Source
	Update
	texts    map[string][]byte // of the files that were read
	headers  []*binding.Header // of all the agent's bindings
	bindings []*binding.Binding
}

// Update returns the changes that bring the database's bindings of p up to date. It needs Options.Prepare. It
// changes only the lines that it must. A list of tables in the options limits it to those, and shares them even if
// they are listed as unshared.
func (d *Source) Update(ctx context.Context, p *pact.Pact, mode UpdateMode) (*Update, error) {
	if d.database == nil {
		return nil, optionErrorf("from", "connection %s is not a database; add the rules to its binding by hand", d.Name)
	}
	neighbors, err := d.Neighbors(p.Name)
	if err != nil {
		return nil, err
	}
	u := &updater{Source: d, Update: Update{Files: map[string][]byte{}, Changes: []string{}}, texts: map[string][]byte{}, headers: neighbors.Bindings}
	drift, err := u.drift(p)
	if err != nil {
		return nil, err
	}
	if mode == Share {
		if drift, err = u.share(ctx, drift); err != nil {
			return nil, err
		}
	}
	if mode == Ignore {
		err = u.ignore(drift)
	} else {
		err = u.bind(ctx, drift)
	}
	if err != nil {
		return nil, err
	}
	if drift, err = u.drift(drift.Pact); err != nil {
		return nil, err
	}
	u.Notes = d.database.notes.Lines()
	warnings := drift.Warnings()
	for _, b := range u.bindings {
		u.Notes = append(u.Notes, warnings[b.System()]...)
	}
	return &u.Update, nil
}

// edit replaces the document of a binding with the result of change, and returns that.
func (u *updater) edit(h *binding.Header, change func(text string) (string, error)) ([]byte, error) {
	src, read := u.texts[h.File()]
	if !read {
		var err error
		if src, err = os.ReadFile(h.File()); err != nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(yamlfile.Split(src), func(document []byte) bool {
		other, _ := binding.LoadHeader("", document, binding.Sources{})
		return other != nil && other.System() == h.System()
	})
	if i < 0 {
		return nil, fmt.Errorf("%s no longer has the binding of system %s", h.File(), h.System())
	}
	start, end := yamlfile.Span(src, i)
	text, err := change(string(src[start:end]))
	if err != nil {
		return nil, fmt.Errorf("%s: system %s: %w", h.File(), h.System(), err)
	}
	if u.texts[h.File()] = slices.Concat(src[:start], []byte(text), src[end:]); text != string(src[start:end]) {
		u.Files[h.File()] = u.texts[h.File()]
	}
	return []byte(text), nil
}

func (u *updater) changed(format string, args ...any) {
	u.Changes = append(u.Changes, fmt.Sprintf(format, args...))
}

// drift loads the bindings of p as they have been edited so far, and compares them with the database.
func (u *updater) drift(p *pact.Pact) (*tables.Drift, error) {
	u.bindings = nil
	for i, h := range u.headers {
		if h.Pact() != p.Name || h.Connection() != u.Name {
			continue
		}
		if _, ok := p.RecordType(h.RecordIn(p)); !ok {
			u.database.notes.Add(fmt.Sprintf("version %d of the pact lacks the record type; remove its binding", p.Version), h.File()+": "+string(h.RecordIn(p)))
			continue
		}
		text, err := u.edit(h, func(text string) (string, error) { return u.fit(text, h, p) })
		if err != nil {
			return nil, err
		}
		b, findings := binding.Load(h.File(), text, p)
		if b == nil {
			return nil, optionErrorf("", "%s: the binding of system %s is invalid: %s", h.File(), h.System(), yamlfile.Errors(findings)[0].Message)
		}
		u.bindings, u.headers[i] = append(u.bindings, b), &b.Header
	}
	if len(u.bindings) == 0 {
		return nil, optionErrorf("from", "connection %s has no binding for pact %s; write one with entente binding init", u.Name, p.Name)
	}
	drift := tables.FindDrift(p, u.database.schema, u.bindings, u.headers, u.Site)
	if len(drift.Bound) == 0 {
		return nil, optionErrorf("pact", "pact %s describes no table that is bound here; edit the pact and the bindings by hand", p.Name)
	}
	u.limit(drift)
	return drift, nil
}

// fit returns a binding without what p lacks, which was written for a version that was edited or rejected.
func (u *updater) fit(text string, h *binding.Header, p *pact.Pact) (_ string, err error) {
	if h.PactVersion() > p.Version {
		if text, err = setVersion(text, p); err != nil {
			return "", err
		}
	}
	_, findings := binding.Load(h.File(), []byte(text), p)
	for _, finding := range yamlfile.Errors(findings) {
		name, ok := strings.CutPrefix(finding.Path, "/fields/")
		if _, known := p.ViewFor(h.RecordIn(p)).Field(crdt.Field(name)); !ok || known || strings.Contains(name, "/") {
			continue
		}
		if text, err = yamlfile.Remove(text, "fields", name); err != nil {
			return "", err
		}
		u.changed("removed the rule for %s.%s, which the pact lacks", h.RecordIn(p), name)
	}
	return text, nil
}

func setVersion(text string, p *pact.Pact) (string, error) {
	return yamlfile.Set(text, fmt.Sprintf("%s@%d", p.Name, p.Version), "pact")
}

// limit applies the list of tables in the options to a drift.
func (u *updater) limit(drift *tables.Drift) {
	s := u.database.schema
	var listed []string
	for _, a := range u.database.listed {
		listed = append(listed, tables.Name(s, a.table))
	}
	if listed == nil {
		return
	}
	drift.Unusable = nil // those that are listed count as added
	drift.Unbound = slices.DeleteFunc(drift.Unbound, func(place *tables.Place) bool { return !slices.Contains(listed, place.Table.Name) })
	for _, t := range drift.Bound {
		if !slices.Contains(listed, t.Table.Name) {
			t.Added, t.Relabeled, t.Missing, t.Unbound = nil, nil, nil, nil
		}
	}
	drift.Added = slices.DeleteFunc(listed, func(name string) bool {
		return slices.ContainsFunc(drift.Bound, func(t *tables.TableDrift) bool { return t.Table.Name == name }) ||
			slices.ContainsFunc(drift.Unbound, func(place *tables.Place) bool { return place.Table.Name == name })
	})
}

// share sets u.NextVersion if there is anything to add, and returns the drift from that version.
func (u *updater) share(ctx context.Context, drift *tables.Drift) (*tables.Drift, error) {
	var all []scaffold.Table
	changes := len(u.Changes)
	for _, t := range drift.Bound {
		layout, _, err := u.describe(ctx, t.Binding.Scope())
		if err != nil {
			return nil, err
		}
		all = append(all, scaffold.Table{Record: t.View.Record, Scope: t.Binding.Scope(), Layout: layout, Definition: t.Table})
		for _, name := range t.Added {
			u.changed("shares column %s.%s", t.Table.Name, name)
		}
		for _, name := range t.Relabeled {
			u.changed("adds the new enum values of %s.%s", t.Table.Name, name)
		}
	}
	for _, name := range drift.Added {
		a := tableArgument{table: name}
		if i := slices.IndexFunc(u.database.listed, func(a tableArgument) bool { return tables.Name(u.database.schema, a.table) == name }); i >= 0 {
			a = u.database.listed[i]
		}
		t, err := u.describeTable(ctx, a)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
		u.changed("shares table %s", name)
	}
	if len(u.Changes) == changes {
		return drift, nil
	}
	if err := u.database.choosePartnerIDs(ctx, all); err != nil {
		return nil, err
	}
	opts := scaffold.TablesOptions{Renumber: !drift.Bound[0].View.PrimaryKey}
	current, err := loadTerms(scaffold.NewTablesPact(termsName, u.database.schema, all, u.Site, OtherSite(u.Site), opts, &tables.Notes{}), u.Site)
	if err != nil {
		return nil, err
	}
	next, err := drift.NextVersion(current)
	if err != nil {
		return nil, optionErrorf("from", "%v", err)
	}
	u.NextVersion = pactfile.Format(next)
	next, findings := pactfile.Load("", u.NextVersion)
	if next == nil {
		return nil, optionErrorf("from", "the next version would be invalid: %s: %s", strings.TrimPrefix(findings[0].Path, "/"), findings[0].Message)
	}
	added := drift.Added
	if drift, err = u.drift(next); err != nil {
		return nil, err
	}
	for _, t := range all { // also a table that is listed as unshared
		if slices.Contains(added, t.Definition.Name) && !slices.ContainsFunc(drift.Unbound, func(place *tables.Place) bool { return place.View.Record == t.Record }) {
			drift.Unbound = append(drift.Unbound, &tables.Place{View: next.ViewFor(t.Record), Table: t.Definition})
		}
	}
	return drift, nil
}

// bind adds a rule for each unbound column, and a file for each unbound table.
func (u *updater) bind(ctx context.Context, drift *tables.Drift) error {
	for _, t := range drift.Bound {
		if len(t.Unbound) == 0 {
			continue
		}
		s := u.subject
		s.Scope = t.Binding.Scope()
		layout, capabilities, err := u.describe(ctx, s.Scope)
		if err != nil {
			return err
		}
		s.Schema, s.Capabilities, s.Known = layout.Schema(), capabilities, knownColumns(t.Place, layout, u.Site)
		generated := string(scaffold.New(&s, t.View).Text)
		if _, err := u.edit(&t.Binding.Header, func(text string) (string, error) { return u.addRules(text, generated, t) }); err != nil {
			return err
		}
	}
	for _, place := range drift.Unbound {
		if place.New {
			continue
		}
		single := *u.Source
		single.opts.Record = string(place.View.Record)
		single.template = templateFor(drift.Bound[0].Binding.Direction())
		single.opts.Template = single.template.Name
		out, err := single.Generate(ctx, drift.Pact, nil)
		if err != nil {
			return err
		}
		h, _ := binding.LoadHeader(out.File, out.Text, binding.Sources{})
		if _, err := os.Stat(out.File); err == nil || h == nil {
			return optionErrorf("from", "cannot write the binding of table %s to %s; use entente binding init --record %s", place.Table.Name, out.File, place.View.Record)
		}
		u.texts[out.File], u.Files[out.File], u.headers, u.NewTables = out.Text, out.Text, append(u.headers, h), true
		u.changed("binds table %s in %s", place.Table.Name, out.File)
	}
	return nil
}

// addRules copies the rules for the unbound fields from a generated binding.
func (u *updater) addRules(text, generated string, t *tables.TableDrift) (_ string, err error) {
	for _, field := range t.Unbound {
		_, rule, certain := strings.Cut(yamlfile.Extract(generated, "fields", string(field)), ":")
		if !certain {
			u.database.notes.Add("the column does not fit its field; add its rule by hand", t.Table.Name+"."+t.Columns[field])
			continue
		}
		if text, err = yamlfile.Set(text, strings.TrimPrefix(strings.ReplaceAll(rule, "\n  ", "\n"), " "), "fields", string(field)); err != nil {
			return "", err
		}
		u.changed("binds column %s.%s in %s", t.Table.Name, t.Columns[field], t.Binding.File())
	}
	return setVersion(text, t.View)
}

// ignore lists all that has drifted as unshared.
func (u *updater) ignore(drift *tables.Drift) error {
	add := func(b *binding.Binding, setting string, names []string) error {
		if len(names) == 0 {
			return nil
		}
		u.changed("adds %s to scope.%s of system %s", strings.Join(names, ", "), setting, b.System())
		names = append(tables.Unshared(&b.Header, setting), names...)
		for i, name := range names {
			names[i] = yamlfile.FormatText(name)
		}
		_, err := u.edit(&b.Header, func(text string) (string, error) {
			return yamlfile.Set(text, "["+strings.Join(names, ", ")+"]", "system", "scope", setting)
		})
		return err
	}
	for _, t := range drift.Bound {
		if err := add(t.Binding, tables.UnsharedColumns, t.Names()); err != nil {
			return err
		}
	}
	if len(drift.Bound) == 0 {
		return nil
	}
	names := slices.Concat(drift.Added, drift.Unusable)
	for _, place := range drift.Unbound {
		names = append(names, place.Table.Name)
	}
	return add(drift.Bound[0].Binding, tables.UnsharedTables, names)
}

// maxUnsharedTables is the most tables that a first binding lists by name.
const maxUnsharedTables = 20

// listUnshared adds what a first binding leaves out to its scope, so that only later changes are reported. Other
// record types stay reported, because they may get bindings of their own, and so do tables that cannot be synced,
// because nobody has chosen to leave them out.
func (d *Source) listUnshared(ctx context.Context, out *Draft, p *pact.Pact) error {
	u := &updater{Source: d, Update: Update{Files: map[string][]byte{}}, texts: map[string][]byte{out.File: out.Text}}
	bindings, findings := binding.LoadAll(out.File, out.Text, p)
	if len(bindings) == 0 || len(yamlfile.Errors(findings)) > 0 {
		return nil // out has the findings
	}
	for _, b := range bindings {
		u.headers = append(u.headers, &b.Header)
	}
	drift := tables.FindDrift(p, d.database.schema, bindings, u.headers, d.Site)
	if drift.Unusable = nil; d.opts.Record != "" {
		drift.Added, drift.Unbound = nil, nil
	} else if len(drift.Added) > maxUnsharedTables || len(d.database.listed) > 0 {
		drift.Added = []string{tables.AllTables}
	} else {
		drift.Added = slices.DeleteFunc(drift.Added, func(name string) bool {
			_, _, err := d.describe(ctx, d.scopeOf(name))
			return misconfiguration(err) != ""
		})
	}
	err := u.ignore(drift)
	out.Text = u.texts[out.File]
	return err
}
