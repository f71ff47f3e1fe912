package draft

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/builtin"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// tableArgument is one element of a list of tables, which has the form [TYPE=]TABLE[+CHILD]...
type tableArgument struct {
	record, table string
	children      []string
}

func parseTables(list string) (all []tableArgument) {
	for text := range strings.SplitSeq(list, ",") {
		record, tables, named := strings.Cut(text, "=")
		if !named {
			record, tables = "", text
		}
		names := strings.Split(tables, "+")
		all = append(all, tableArgument{record, names[0], names[1:]})
	}
	return all
}

// open opens the system that the options name. If that is a database, open returns the first table and
// sets d.tables.
func (d *Source) open(ctx context.Context) (*config.System, error) {
	part := d.opts.Part
	arguments, first := parseTables(part.Name), part
	first.Name = arguments[0].table
	s, err := d.openSystem(ctx, first)
	if err != nil {
		return d.openSystem(ctx, part)
	}
	if _, isTable := s.Object.(sqlkit.Describer); !isTable {
		_ = s.Close() // it has done no I/O
		return d.openSystem(ctx, part)
	}
	for _, a := range arguments {
		t, err := d.describeTable(ctx, part.Connection, maps.Collect(maps.All(part.Scope)), a)
		if err != nil {
			_ = s.Close()
			return nil, err
		}
		d.tables = append(d.tables, t)
	}
	return s, nil
}

// describeTable finds the parent column of each child table, and describes the table with its children.
// It adds both to scope.
func (d *Source) describeTable(ctx context.Context, connection string, scope map[string]string, a tableArgument) (scaffold.Table, error) {
	scope["table"] = cmp.Or(a.table, scope["table"])
	t, err := d.loadTable(ctx, connection, scope)
	if err != nil {
		return t, err
	}
	for _, name := range a.children {
		child, err := d.loadTable(ctx, connection, map[string]string{"table": name})
		if err != nil {
			return t, err
		}
		parents := slices.DeleteFunc(slices.Clone(child.Layout.Columns), func(c *sqlkit.Column) bool { return !t.Is(c.References) })
		if len(parents) != 1 {
			return t, optionErrorf("from", "child table %s needs exactly one foreign key to %s, but has %d; leave it out, and add it to scope.children by hand",
				name, a.table, len(parents))
		}
		prefix := "children/" + t.ChildField(name)
		scope[prefix+"/table"], scope[prefix+"/parent"] = name, parents[0].Name
	}
	if len(a.children) > 0 {
		t, err = d.loadTable(ctx, connection, scope)
	}
	t.Record = crdt.Type(a.record)
	return t, err
}

func (d *Source) loadTable(ctx context.Context, connection string, scope map[string]string) (scaffold.Table, error) {
	s, err := d.openSystem(ctx, config.Part{Connection: connection, Scope: scope})
	if err != nil {
		return scaffold.Table{}, err
	}
	defer s.Close()
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	layout, err := s.Object.(sqlkit.Describer).Describe(ctx)
	if err != nil {
		return scaffold.Table{}, &SystemError{err}
	}
	return scaffold.Table{Scope: scope, Layout: layout, Capabilities: s.Object.Capabilities()}, nil
}

// recordOf returns the record type of p that a table is bound to.
func (d *Source) recordOf(t *scaffold.Table, p *pact.Pact) (crdt.Type, error) {
	named := cmp.Or(t.Record, crdt.Type(d.opts.Record))
	var known []string
	for _, view := range p.Views() {
		if view.Record == cmp.Or(named, t.DefaultRecord()) {
			return view.Record, nil
		}
		known = append(known, string(view.Record))
	}
	if named == "" && len(d.tables) == 1 {
		return p.Record, nil
	}
	return "", optionErrorf("from", "pact %s has no record type %s; write TYPE=%s with one of %s",
		p.Name, cmp.Or(named, t.DefaultRecord()), t.Scope["table"], strings.Join(known, ", "))
}

// bindTables returns a file with one binding for each of d.tables. subject has what they share.
func (d *Source) bindTables(subject *scaffold.System, p *pact.Pact) (out scaffold.Binding, err error) {
	var bound []crdt.Type
	for i := range d.tables {
		t, s := &d.tables[i], *subject
		record, err := d.recordOf(t, p)
		if err != nil {
			return out, err
		}
		if slices.Contains(bound, record) {
			return out, optionErrorf("from", "two tables have the record type %s", record)
		}
		bound = append(bound, record)
		view := p.ViewFor(record)
		s.Scope, s.Schema, s.Capabilities = t.Scope, t.Layout.Schema(), t.Capabilities
		if len(d.tables) > 1 || d.opts.Record == "" && d.opts.System == "" {
			s.Name += builtin.Suffix(view)
		}
		if i > 0 {
			out.Text = append(out.Text, "---\n"...)
		}
		b, offset := scaffold.New(&s, view), strings.Count(string(out.Text), "\n")
		for _, m := range b.Matches {
			if len(d.tables) > 1 {
				m.Field = crdt.Field(record) + "." + m.Field
			}
			out.Matches = append(out.Matches, m)
		}
		for _, finding := range yamlfile.Errors(b.Findings) {
			finding.Line += offset
			out.Findings = append(out.Findings, finding)
		}
		out.Text, out.MissingRequired = append(out.Text, b.Text...), append(out.MissingRequired, b.MissingRequired...)
	}
	return out, nil
}
