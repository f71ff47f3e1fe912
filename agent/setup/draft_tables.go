package setup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// database is a system with tables.
type database struct {
	sqlschema.Database
	schema *sqlschema.Schema
	// listed are the tables that the options name, if any.
	listed []tableArgument
	// tables are those of a new pact, or else the listed ones.
	tables []scaffold.Table
	notes  tables.Notes
}

// tableArgument is one element of a list of tables, which has the form [TYPE=]TABLE[+CHILD]...
type tableArgument struct {
	record, table string
	children      []string
}

func parseTables(part config.Part) (all []tableArgument) {
	if part.Name == "" && part.Scope["table"] != "" {
		return []tableArgument{{table: part.Scope["table"]}}
	}
	for text := range strings.SplitSeq(part.Name, ",") {
		record, tables, named := strings.Cut(text, "=")
		if !named {
			record, tables = "", text
		}
		if names := strings.Split(tables, "+"); text != "" {
			all = append(all, tableArgument{record, names[0], names[1:]})
		}
	}
	return all
}

// open opens the system that the options name. If that is a database, open sets d.database, and the system's
// object is only a placeholder.
func (d *Source) open(ctx context.Context) (*config.System, error) {
	listed, first := parseTables(d.opts.Part), d.opts.Part
	if first.Name = "table"; len(listed) > 0 {
		first.Name = listed[0].table
	}
	s, err := config.OpenSystem(d.opts.AgentFile, first, d.opts.Runtime)
	if err != nil && len(listed) == 0 && d.opts.isDatabase() {
		return nil, err
	}
	if err != nil {
		return d.openSystem(ctx, d.opts.Part)
	}
	db, ok := s.Connection().(sqlschema.Database)
	if !ok {
		_ = s.Close() // it has done no I/O
		return d.openSystem(ctx, d.opts.Part)
	}
	d.database = &database{Database: db, listed: listed}
	return s, nil
}

func (opts DraftOptions) isDatabase() bool {
	c, err := config.OpenConnection(opts.AgentFile, opts.Part.Connection, opts.Runtime)
	if err != nil {
		return false
	}
	defer c.Close()
	_, ok := c.Connection.(sqlschema.Database)
	return ok
}

// readTables reads the database's schema, and describes the listed tables, or all for a new pact.
func (d *Source) readTables(ctx context.Context) (err error) {
	db := d.database
	if db.schema, err = db.Inspect(ctx); err != nil {
		return &SystemError{err}
	}
	if d.opts.Prepare {
		return nil
	}
	for _, a := range db.listed {
		t, err := d.describeTable(ctx, a)
		if err != nil {
			return err
		}
		db.tables = append(db.tables, t)
	}
	if !d.opts.NewPact {
		return nil
	}
	if len(db.listed) == 0 {
		if err := d.readAllTables(ctx); err != nil {
			return err
		}
	}
	return db.choosePartnerIDs(ctx, db.tables)
}

// choosePartnerIDs sets the PartnerIDs of the tables.
func (db *database) choosePartnerIDs(ctx context.Context, all []scaffold.Table) (err error) {
	for i := range all {
		t := &all[i]
		t.PartnerIDs = map[*sqlschema.Column]int64{}
		family := []*sqlschema.Table{t.Definition}
		for _, child := range t.Layout.Children {
			family = append(family, t.Child(db.schema, child).Definition)
		}
		for _, definition := range family {
			for _, c := range definition.Columns {
				if c.Sequence == nil {
					continue
				}
				if t.PartnerIDs[c], err = tables.PartnerIDs(ctx, db.Database, db.schema, definition, c); err != nil {
					return &SystemError{err}
				}
			}
		}
	}
	return nil
}

// Tables returns the schema of the database, or nil if the system is none.
func (d *Source) Tables() *sqlschema.Schema {
	if d.database == nil {
		return nil
	}
	return d.database.schema
}

// locate finds the tables for choices. Those without a binding get the template's direction.
func (d *Source) locate(p *pact.Pact, choices map[crdt.Type]tables.Choice) ([]*tables.Place, error) {
	places, err := tables.Locate(p, d.database.schema, choices)
	if err != nil {
		return nil, optionErrorf("from", "%v", err)
	}
	for _, place := range places {
		place.Direction = cmp.Or(place.Direction, d.template.direction)
		if d.opts.CRM != "" {
			place.ForeignID = scaffold.IDField(d.opts.CRM)
		}
	}
	return places, nil
}

// readAllTables describes every table that can be synced, and notes the others.
func (d *Source) readAllTables(ctx context.Context) error {
	db := d.database
	for i, definition := range db.schema.Tables {
		reportStep(ctx, "reading table %d of %d in %s", i+1, len(db.schema.Tables), d.Name)
		if tables.TracksMigrations(definition) {
			db.notes.Add("not shared: it belongs to a migration tool, which must run at each database; to share it anyway, name it in the list of tables", definition.Name)
			continue
		}
		problem := tables.Unusable(db.schema, definition)
		if !pact.IsSQLText(definition.Name) {
			problem = "has control characters in its name; rename it"
		}
		if problem == "" {
			t, err := d.describeTable(ctx, tableArgument{table: definition.Name})
			if problem = misconfiguration(err); err == nil {
				db.tables = append(db.tables, t)
			} else if problem == "" {
				return err
			}
		}
		if problem != "" {
			db.notes.Add("not shared: it "+problem, definition.Name)
		}
	}
	for _, view := range db.schema.Views {
		db.notes.Add("not shared: a view is not a table; if the partner needs it, send its definition", view)
	}
	if db.schema.Hidden != "" {
		db.notes.Add(db.schema.Hidden, "")
	}
	if len(db.tables) == 0 {
		return optionErrorf("from", "%s", strings.Join(append([]string{"the database has no table that can be synced"}, db.notes.Lines()...), "\n! "))
	}
	return nil
}

// misconfiguration returns the problem of a table that its connector refuses, or "" for any other error.
func misconfiguration(err error) string {
	if e, ok := errors.AsType[*connectors.Error](err); ok && sqlkit.IsMisconfigured(e) {
		return "cannot be synced: " + e.Message
	}
	return ""
}

// scopeOf returns the scope of a table, with the user's settings.
func (d *Source) scopeOf(table string) map[string]string {
	scope := maps.Collect(maps.All(d.opts.Part.Scope))
	scope["table"] = table
	if t := d.database.schema.Table(tables.Name(d.database.schema, table)); t != nil && len(t.PrimaryKey) == 0 && t.Key() != nil && scope["key"] == "" {
		scope["key"] = strings.Join(t.Key(), ",")
	}
	return scope
}

// describeTable finds the parent column of each child table, and describes the table with its children.
func (d *Source) describeTable(ctx context.Context, a tableArgument) (t scaffold.Table, err error) {
	t = scaffold.Table{Record: crdt.Type(a.record), Scope: d.scopeOf(a.table)}
	for _, name := range a.children {
		child, _, err := d.describe(ctx, map[string]string{"table": name})
		if err != nil {
			return t, err
		}
		parents := lists.Filter(child.Columns, func(c *sqlkit.Column) bool { return t.Is(c.References) })
		if len(parents) != 1 {
			return t, optionErrorf("from", "child table %s needs exactly one foreign key to %s, but has %d; sync it as a table of its own",
				name, a.table, len(parents))
		}
		prefix := "children/" + t.ChildField(name)
		t.Scope[prefix+"/table"], t.Scope[prefix+"/parent"] = name, parents[0].Name
	}
	if t.Layout, _, err = d.describe(ctx, t.Scope); err != nil {
		return t, err
	}
	s := d.database.schema
	if t.Definition = s.Table(tables.Name(s, a.table)); t.Definition == nil { // a partition, or the table of an extension
		t.Definition = &sqlschema.Table{Name: tables.Name(s, a.table)}
		for _, c := range t.Layout.Columns {
			t.Definition.Columns = append(t.Definition.Columns, &sqlschema.Column{Name: c.Name, NotNull: c.NotNull})
		}
		for _, c := range t.Layout.Key {
			t.Definition.PrimaryKey = append(t.Definition.PrimaryKey, c.Name)
		}
		s.Tables = append(s.Tables, t.Definition)
	}
	return t, nil
}

// describe reads the definition of the table that a scope selects.
func (d *Source) describe(ctx context.Context, scope map[string]string) (*sqlkit.Layout, connectors.Capabilities, error) {
	scope = maps.Clone(scope)
	scope["stable_keys"] = "true" // so that MySQL does not need the privilege PROCESS yet
	object, err := d.OpenScope(scope)
	if err != nil {
		return nil, connectors.Capabilities{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	layout, err := object.(sqlkit.Describer).Describe(ctx)
	if err != nil {
		return nil, connectors.Capabilities{}, &SystemError{err}
	}
	return layout, object.Capabilities(), nil
}

func (d *Source) newTablesPact(name crdt.Pact, partner crdt.Site, opts scaffold.TablesOptions) ([]byte, error) {
	db := d.database
	if len(db.tables) == 0 {
		return nil, optionErrorf("from", "name a table")
	}
	declared, err := d.declareReferences()
	if err != nil {
		return nil, err
	}
	switch unsure := undeclaredReferences(db.tables, declared); {
	case len(unsure) == 0 || !opts.Renumber:
	case opts.Plain: // the partner may have no such ids
		db.notes.Add(scaffold.UnsureMarker+": no foreign key, so copied as numbers that mean nothing at the other side; remove them from the sync, or add the constraints: "+
			strings.Join(unsure, ", "), "")
	default:
		return nil, &OptionError{
			Option:  "renumber",
			Message: scaffold.UnsureMarker + ": these columns look like ids of renumbered tables, but have no foreign key, so as numbers they would name the wrong rows",
			Advice:  "add the foreign keys, or keep the ids",
			Command: "add --reference " + strings.Join(unsure, " --reference ") + ", and leave out the name after = for a column that is no such id",
		}
	}
	return scaffold.NewTablesPact(name, db.schema, db.tables, d.Site, partner, opts, &db.notes), nil
}

// recordOf returns the record type of p that a table is bound to. It reports whether that is only the pact's first.
func (d *Source) recordOf(t *scaffold.Table, p *pact.Pact) (record crdt.Type, guessed bool, err error) {
	named := cmp.Or(t.Record, crdt.Type(d.opts.Record))
	for _, view := range p.Views() {
		if named == "" && view.Table != nil && sqlschema.Fold(view.Table.Name) == sqlschema.Fold(tables.Name(d.database.schema, t.Scope["table"])) {
			named = view.Record
		}
	}
	if _, ok := p.RecordType(cmp.Or(named, t.DefaultRecord())); ok {
		return cmp.Or(named, t.DefaultRecord()), false, nil
	}
	if named == "" && len(d.database.listed) == 1 {
		return p.Record, true, nil
	}
	return "", false, optionErrorf("from", "sync %s has no record type %s; write TYPE=%s with one of %s",
		p.Name, cmp.Or(named, t.DefaultRecord()), t.Scope["table"], strings.Join(binding.TypeNames(p), ", "))
}

// choose returns the record types of p that the options select, with the scopes of the given tables.
func (d *Source) choose(p *pact.Pact, given []scaffold.Table) (choices map[crdt.Type]tables.Choice, guessed bool, err error) {
	if len(given) == 0 && d.opts.Record == "" {
		choices = tables.All(p)
		variants, err := d.variantTable(p)
		if variants != "" {
			choices[orderedProduct] = tables.Choice{Scope: d.scopeOf(variants)}
		}
		return choices, false, err
	}
	choices = map[crdt.Type]tables.Choice{}
	if len(given) == 0 {
		choices[crdt.Type(d.opts.Record)] = tables.Choice{}
	}
	for i := range given {
		var record crdt.Type
		if record, guessed, err = d.recordOf(&given[i], p); err != nil {
			return nil, false, err
		}
		if _, bound := choices[record]; bound {
			return nil, false, optionErrorf("from", "two tables have the record type %s", record)
		}
		choices[record] = tables.Choice{Scope: given[i].Scope}
	}
	return choices, guessed, nil
}

// orderedProduct is the record type of the built-in order pact that stands for a variant of the catalog.
const orderedProduct = "product"

// variantTable returns the table in which another binding of the connection keeps the variants that the lines of p's
// orders name. It returns "" if there is none, or if p is not for orders.
func (d *Source) variantTable(p *pact.Pact) (string, error) {
	if builtin.Identify(p) != builtin.Order {
		return "", nil
	}
	neighbors, err := d.readNeighbors(p.Name)
	if err != nil {
		return "", err
	}
	for _, h := range neighbors.Bindings {
		if h.Connection() == d.Name && h.Pact() != p.Name && h.RecordIn(p) == "variant" {
			return h.Scope()["table"], nil
		}
	}
	return "", nil
}

// bindingScope returns the scope of the binding for a place. given is the scope that was chosen, or nil.
func (d *Source) bindingScope(place *tables.Place, given map[string]string) map[string]string {
	scope, view := d.scopeOf(place.Table.Name), place.View
	maps.Copy(scope, given)
	setDefault := func(key, value string) {
		if scope[key] == "" && value != "" {
			scope[key] = value
		}
	}
	var counters []string
	hasRefs := false
	for i := range view.Fields {
		f := &view.Fields[i]
		if hasRefs = hasRefs || len(f.Refs()) > 0; f.Type == pact.TypeCounter && place.Column(f.Name) != nil {
			counters = append(counters, place.Columns[f.Name])
		}
		if child := place.Children[f.Name]; child != nil && !child.New {
			setDefault("children/"+place.Columns[f.Name]+"/table", child.Table.Name)
			setDefault("children/"+place.Columns[f.Name]+"/parent", child.Parent)
		}
	}
	setDefault("counters", strings.Join(counters, ","))
	if !tables.IsCopy(view) { // no other site has run them
		setDefault("triggers", sqlkit.TriggersRun)
	}
	if place.HasStableKeys() || view.PrimaryKey && d.Spec.Name == string(sqlkit.SQLite) { // SQLite cannot show that a table was emptied
		setDefault("stable_keys", "true")
	}
	if view.PrimaryKey && !hasRefs {
		setDefault("no_refs", "*")
	}
	return scope
}

// bindTables generates a file with one binding for each selected record type. subject has what they share.
func (d *Source) bindTables(ctx context.Context, out *Draft, subject *scaffold.System, p *pact.Pact) error {
	db := d.database
	choices, guessed, err := d.choose(p, db.tables)
	if err != nil {
		return err
	}
	if guessed && len(p.Related) > 0 {
		out.Guessed = binding.TypeNames(p)
	}
	places, err := d.locate(p, choices)
	if err != nil {
		return err
	}
	if err := d.checkExist(places, p); err != nil {
		return err
	}
	variants, err := d.variantTable(p)
	if err != nil {
		return err
	}
	unbound, err := unboundTypes(d, p, choices)
	if err != nil {
		return err
	}
	for i, place := range places {
		reportStep(ctx, "matching table %d of %d in %s", i+1, len(places), d.Name)
		s := *subject
		s.LinksOnly = place.View.Record == orderedProduct && place.Table.Name == tables.Name(db.schema, variants)
		if len(places) > 1 || d.opts.Record == "" && d.opts.System == "" {
			s.Name = builtin.SystemName(s.Name, place.View)
		}
		b, err := d.bindTable(ctx, &s, place, choices[place.View.Record].Scope, unbound)
		if err != nil {
			return err
		}
		out.add(b, place.View.Record, len(places) > 1)
		subject.Schema = s.Schema
		if place.View.Table != nil && place.View.Table.Site != d.role() {
			out.Warnings = append(out.Warnings, renamings(place, choices[place.View.Record].Scope != nil)...)
		}
	}
	if err := d.noteCollisions(ctx, places, p); err != nil {
		return err
	}
	out.IsDatabase, out.Notes = true, db.notes.Lines()
	return d.listUnshared(ctx, out, p)
}

// unboundTypes returns the record types of a built-in pact for which the user has listed no table, and which have no binding yet.
func unboundTypes(d *Source, p *pact.Pact, choices map[crdt.Type]tables.Choice) (unbound []crdt.Type, _ error) {
	if builtin.Identify(p) == "" || d.opts.Record != "" {
		return nil, nil
	}
	neighbors, err := d.readNeighbors(p.Name)
	for _, t := range p.RecordTypes() {
		_, isChosen := choices[t.Name]
		if !isChosen && !slices.ContainsFunc(neighbors.Bindings, func(h *binding.Header) bool {
			return h.Connection() == d.Name && h.Pact() == p.Name && h.RecordIn(p) == t.Name
		}) {
			unbound = append(unbound, t.Name)
		}
	}
	return unbound, err
}

// bindTable completes s for an existing table, and generates its binding. given is the scope that was chosen, or nil. An optional
// reference to one of the unbound record types is left out.
func (d *Source) bindTable(ctx context.Context, s *scaffold.System, place *tables.Place, given map[string]string, unbound []crdt.Type) (scaffold.Binding, error) {
	s.Scope = d.bindingScope(place, given)
	layout, capabilities, err := d.describe(ctx, s.Scope)
	if err != nil {
		return scaffold.Binding{}, err
	}
	if refs := declaredRefs(place, layout); refs != "" {
		s.Scope["refs"] = strings.TrimPrefix(s.Scope["refs"]+","+refs, ",")
		if layout, capabilities, err = d.describe(ctx, s.Scope); err != nil {
			return scaffold.Binding{}, err
		}
	}
	s.SharesNumber = tables.IsCopy(place.View) && len(place.View.Key) == 0
	s.Schema, s.Capabilities, s.Known = layout.Schema(), capabilities, knownColumns(place, layout, d.role())
	for _, f := range place.View.Fields {
		if !f.Required && slices.Contains(unbound, f.To) {
			s.Known[f.Name] = ""
		}
	}
	isCopy := place.View.PrimaryKey || len(d.database.listed) == 0 || d.opts.CRM != "" || d.opts.WithFile
	if d.opts.CRM != "" && !place.SendsOnly() {
		s.RestoresEdits, s.RestoresDeletes = true, !d.opts.SendDeletes
	}
	s.Deletes = isCopy && slices.ContainsFunc(place.View.Deletes, func(site crdt.Site) bool { return site != d.role() })
	s.AlwaysAllows = slices.Contains(d.opts.AlwaysAllow, place.View.Record)
	d.noteTable(place, layout)
	return scaffold.New(s, place.View), nil
}

// renamings warns of each table and column that the pact shares under an unrelated name. The user has accepted the
// names of the record types and fields, and the partner must not reach other data behind them. chosen means that the
// user has named the table.
func renamings(place *tables.Place, chosen bool) (warnings []string) {
	view := place.View
	if !chosen && !scaffold.IsNamedAfter(string(view.Record), view.Table.Name) {
		warnings = append(warnings, fmt.Sprintf("the sync shares your table %s as the record type %s", place.Table.Name, view.Record))
	}
	for _, field := range lists.SortedKeys(place.Children) {
		if child := place.Children[field]; child.View.Table != nil && !tables.IsChildName(child.View.Table.Name, field) {
			warnings = append(warnings, fmt.Sprintf("the sync shares your table %s as the field %s", child.Table.Name, field))
		}
	}
	for _, member := range place.Family() {
		for i := range member.View.Fields {
			if f := &member.View.Fields[i]; f.Column != nil && member.Column(f.Name) != nil && !scaffold.IsNamedAfter(string(f.Name), f.Column.Name) {
				warnings = append(warnings, fmt.Sprintf("the sync shares your column %s.%s as the field %s", member.Table.Name, member.Columns[f.Name], f.Name))
			}
		}
	}
	return warnings
}

// checkExist returns an error that names the missing tables, if there are any.
func (d *Source) checkExist(places []*tables.Place, p *pact.Pact) error {
	var missing []string
	for _, place := range places {
		if place.New {
			missing = append(missing, place.Table.Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	e := &OptionError{
		Option: "from", LacksTables: true, Message: "the database lacks the tables " + strings.Join(missing, ", "),
		Advice: "run the statements of the setup, or choose other tables",
		Command: fmt.Sprintf("create them with entente config prepare --from %s --pact %s, list the tables to bind as %[1]s:TYPE=TABLE,..., "+
			"or generate a pact for your own tables with entente config init --from %[1]s --new-pact FILE", d.Name, p.Name),
	}
	if hidden := d.database.schema.Hidden; hidden != "" {
		e.Command += "; " + hidden
	}
	return e
}

// knownColumns returns the scaffold.System.Known of a place. A column that this database computes too is left out.
func knownColumns(place *tables.Place, layout *sqlkit.Layout, site crdt.Site) map[crdt.Field]string {
	known := map[crdt.Field]string{}
	for field, name := range place.Columns {
		f, _ := place.View.Field(field)
		if c := layout.ByName[name]; c != nil && c.ReadOnly && f.Column != nil && f.Column.Generate == sqlschema.GenerateComputed && place.View.Table.Site != site {
			known[field] = ""
		} else if layout.Has(name) {
			known[field] = name
		}
	}
	for field, child := range place.Children {
		for part, name := range child.Columns {
			if child.Table.Column(name) != nil {
				known[field+"."+part] = name
			}
		}
	}
	return known
}

// add appends the binding of a record type. qualify prefixes its matches with the type.
func (r *Draft) add(b scaffold.Binding, record crdt.Type, qualify bool) {
	if len(r.Text) > 0 {
		r.Text = append(r.Text, "---\n"...)
	}
	for _, m := range b.Matches {
		if qualify {
			m.Field = crdt.Field(record) + "." + m.Field
		}
		r.Matches = append(r.Matches, m)
	}
	for _, finding := range yamlfile.Errors(b.Findings) {
		finding.Line += bytes.Count(r.Text, []byte("\n"))
		r.Findings = append(r.Findings, finding)
	}
	r.Text, r.MissingRequired = append(r.Text, b.Text...), append(r.MissingRequired, b.MissingRequired...)
}

// noteTable notes the triggers of an existing table, and the values that its columns and those of the pact's source
// cannot exchange.
func (d *Source) noteTable(place *tables.Place, layout *sqlkit.Layout) {
	if place.SendsOnly() {
		return
	}
	family := []*sqlkit.Layout{layout}
	for _, child := range layout.Children {
		family = append(family, child.Layout)
	}
	for _, l := range family {
		name := tables.Name(d.database.schema, l.Table)
		for _, trigger := range l.Triggers.List {
			note := "the trigger " + string(trigger.Effect)
			if trigger.Effect == sqlkit.TriggerBlocks {
				note += ", so nothing is written to its table until the statements of the setup have run"
			}
			const lacking = "; rows written at a partner that lacks this trigger get its effect nowhere, so in that case "
			switch trigger.Effect {
			case sqlkit.TriggerSkipped, sqlkit.TriggerBlocks:
				note += lacking + "change the setting Triggers to run"
			case sqlkit.TriggerGuarded:
				note += lacking + "remove the guard and change the setting Triggers to run"
			case sqlkit.TriggerRuns:
			}
			d.database.notes.Add(note, name+"."+trigger.Name)
		}
		if l.Triggers.Problem != "" && len(l.Triggers.List) == 0 {
			d.database.notes.Add("the user cannot see the triggers yet; run the statements of the setup, and then check again", name)
		}
	}
	d.noteLosses(place, layout)
	for _, field := range lists.SortedKeys(place.Children) {
		if child := layout.Child(place.Columns[field]); child != nil {
			d.noteLosses(place.Children[field], child.Layout)
		}
	}
}

func (d *Source) noteLosses(place *tables.Place, layout *sqlkit.Layout) {
	for _, c := range layout.Columns {
		for i := range place.View.Fields {
			f := &place.View.Fields[i]
			if place.Columns[f.Name] != c.Name {
				continue
			}
			if source, described := tables.SourceType(place.View, f); described {
				for _, loss := range tables.Losses(place.View, f, source, c.ColumnType()) {
					d.database.notes.Add(loss, place.Qualify(c.Name))
				}
			}
		}
	}
}

// PreventableCollision ends a draft's note about colliding ids if preparing the database would keep them apart.
const PreventableCollision = "the statements of the setup prevent that"

func (d *Source) noteCollisions(ctx context.Context, places []*tables.Place, p *pact.Pact) error {
	db := d.database
	collisions, err := tables.Collisions(ctx, db.Database, db.schema, places, tables.Role{Site: d.role(), Other: d.opts.Other})
	if err != nil {
		return &SystemError{err}
	}
	for _, c := range collisions {
		if len(c.Statements) > 0 {
			c.Problem += "; " + PreventableCollision
		}
		db.notes.Add("the ids "+c.Problem, c.Column)
	}
	if d.opts.NewPact && !d.opts.Renumber && d.template.direction == "" && db.schema.Dialect == sqlkit.SQLite && slices.ContainsFunc(p.Views(), hasSequence) {
		db.notes.Add("SQLite always continues after the highest id, so only a partner with PostgreSQL can generate ids too; it will take negative ones", "")
	}
	return nil
}

func hasSequence(view *pact.Pact) bool {
	return slices.ContainsFunc(view.Fields, func(f pact.Field) bool { return f.Column != nil && f.Column.Generate == sqlschema.GenerateSequence })
}
