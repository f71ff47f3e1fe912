package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// scopeProposer is a connectors.Object that is a file, and can complete its scope from its content. See
// package csv.
type scopeProposer interface {
	ProposeScope(ctx context.Context, types map[string]string, key []string, flag string) (map[string]string, connectors.Schema, []string, error)
	DetectTypes(ctx context.Context) (map[string]string, error)
}

// columnTypes has the type that a column needs for a pact's field. For other fields, the content decides.
var columnTypes = map[pact.FieldType]string{
	pact.TypeText: "text", pact.TypeRichText: "text", pact.TypeEnum: "text", pact.TypeEmail: "text",
	pact.TypeNumber: "integer", pact.TypeCounter: "integer", pact.TypeDecimal: "decimal", pact.TypeMoney: "decimal",
	pact.TypeBool: "bool", pact.TypeDate: "date", pact.TypeDateTime: "datetime",
}

func (opts DraftOptions) scopeFlag() string {
	if opts.InForm {
		return ""
	}
	return cmp.Or(opts.ScopeFlag, "--scope ")
}

func (d *Source) isFile() bool {
	_, ok := d.Object.(scopeProposer)
	return ok
}

// inspectFile sets the scope and the schema of subject from the file, and returns notes for the user. types and
// key are what a pact needs, or nil.
func (d *Source) inspectFile(ctx context.Context, subject *scaffold.System, types map[string]string, key []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	scope, schema, notes, err := d.Object.(scopeProposer).ProposeScope(ctx, types, key, d.opts.scopeFlag())
	if err != nil {
		return nil, &SystemError{err}
	}
	maps.Copy(scope, d.Scope)
	for i := range schema.Fields { // a pact that was drafted from such a file has this name for the column
		schema.Fields[i].Label = scaffold.FieldName(schema.Fields[i].Name)
	}
	subject.Scope, subject.Schema = scope, schema
	return notes, nil
}

// openFile reads the fields of a file. A pact may still decide a key that the content leaves open.
func (d *Source) openFile(ctx context.Context) error {
	d.fileNotes, d.schemaErr = d.inspectFile(ctx, &d.subject, nil, nil)
	if e, ok := errors.AsType[*connectors.Error](d.schemaErr); ok && e.Field == "scope.key" {
		return nil
	}
	return d.schemaErr
}

// fitFile inspects the file again, for the types and the key of the columns that match the fields of p.
func (d *Source) fitFile(ctx context.Context, subject *scaffold.System, p *pact.Pact) ([]string, error) {
	columns, _, err := d.Object.(connectors.HeaderReader).ReadHeader(ctx)
	if err != nil {
		return nil, &SystemError{err}
	}
	untyped := *subject
	untyped.Schema = connectors.Schema{Fields: columns}
	matched := map[crdt.Field]string{}
	for _, m := range slices.Concat(scaffold.New(subject, p).Matches, scaffold.New(&untyped, p).Matches) {
		if m.Certain {
			matched[m.Field] = m.Local
		}
	}
	var unnamed []string
	for _, c := range columns {
		if name := scaffold.FieldName(c.Name); name != "" {
			matched[crdt.Field(name)] = c.Name
		} else {
			unnamed = append(unnamed, c.Name)
		}
	}
	types := map[string]string{}
	for i := range p.Fields {
		if column := matched[p.Fields[i].Name]; column != "" {
			types[column] = columnTypes[p.Fields[i].Type]
		}
	}
	var key []string
	for _, field := range p.Key {
		key = append(key, matched[field])
	}
	if slices.Contains(key, "") {
		key = nil
	}
	// The built-in pacts are for systems in which a deleted record means more than a missing row.
	subject.Deletes = builtin.Identify(p) == "" && slices.ContainsFunc(p.Deletes, func(site crdt.Site) bool { return site != d.role() })
	if d.opts.NewPact { // the pact has what the first inspection found, whose notes still apply
		types, key = nil, nil
	}
	notes, err := d.inspectFile(ctx, subject, types, key)
	if len(unnamed) > 0 {
		notes = append(notes, fmt.Sprintf("the columns %q have no Latin letters for the name of a field; rename them in the file to sync them", unnamed))
	}
	return notes, err
}

// newFilePact returns a pact with the columns of the file. Like a pact of tables, it lets both sides delete.
func (d *Source) newFilePact(name crdt.Pact, partner crdt.Site) []byte {
	file, subject := d.subject.Scope["file"], d.subject
	subject.Deletes = true
	return scaffold.NewFieldsPact(name, &subject, strings.TrimSuffix(file, path.Ext(file)), strings.Split(d.subject.Scope["key"], ","), partner)
}

// chooseFileDeletes lets the deletes of a new sync pass between a file and a table or another file, and says what they do.
// Any other system keeps its records.
func chooseFileDeletes(c *proposal) {
	file := slices.IndexFunc(c.sides, func(one *side) bool { return hasUntypedColumns(one.spec) })
	if file < 0 || c.req.Exported != nil {
		return
	}
	if slices.ContainsFunc(c.sides, func(one *side) bool { return !hasUntypedColumns(one.spec) && !isDatabase(one.spec) }) {
		c.terms.Deletes = nil
		c.note(file, "deletes do not sync; the inbox reports them")
		return
	}
	c.terms.Deletes = slices.Clone(c.terms.Members)
	for _, one := range c.sides {
		one.opts.WithFile = true
	}
	c.note(file, "deletes sync too, but rows that are missing from the file ask in the inbox first, because a file can be cut off")
}
