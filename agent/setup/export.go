package setup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ExportSync implements SetupService.
func (s *Service) ExportSync(ctx context.Context, req *adminv1.ExportSyncRequest) (*adminv1.ExportSyncResponse, error) {
	if err := service.RefuseViewer(ctx, "export a sync"); err != nil {
		return nil, err
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	c := s.newProposal(files, &adminv1.SyncChange{Pact: req.Pact})
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	out := &adminv1.SyncExport{Site: string(files.Site), Pact: string(pactfile.Format(c.terms))}
	sides, count := map[string]*adminv1.SyncExport_Side{}, map[string]int{}
	for _, h := range slices.DeleteFunc(c.bindingsOfPact(), isRoute) {
		// A connection has a further side for each further binding of a record type.
		records := h.Connection() + "/" + string(h.RecordIn(c.terms))
		count[records]++
		key := fmt.Sprint(h.Connection(), "/", count[records])
		if sides[key] == nil {
			sides[key] = &adminv1.SyncExport_Side{Connector: h.Connector(), Labels: map[string]string{}}
			out.Sides = append(out.Sides, sides[key])
		}
		if err := c.exportBinding(ctx, sides[key], h); err != nil {
			return nil, err
		}
	}
	s.config.Audit.RecordCaller(ctx, "sync exported", "", "pact", req.Pact)
	return &adminv1.ExportSyncResponse{Exported: out}, nil
}

func (c *proposal) exportBinding(ctx context.Context, side *adminv1.SyncExport_Side, h *binding.Header) error {
	_, source := h.Source()
	side.Bindings = append(side.Bindings, strings.TrimLeft(strings.ReplaceAll(string(source), "\r\n", "\n"), "\n"))
	if isDatabase(c.runtime().Specs[h.Connector()]) {
		return nil
	}
	d, err := c.config.Agent.EditDraft(ctx, &adminv1.EditDraftRequest{System: h.System(), Source: new(string(source))})
	if err != nil {
		return err
	}
	if d.SchemaError != "" && len(d.LocalFields) == 0 { // the last known labels will do
		return adminrpc.Unavailablef(codeSystem, "cannot read the fields of %s: %s", h.System(), d.SchemaError).WithHint("try again when the system is reachable")
	}
	for _, f := range d.LocalFields {
		if f.Label != f.Name && slices.Contains(numberedName.FindAllString(d.Source, -1), f.Name) {
			side.Labels[f.Name] = f.Label
		}
	}
	return nil
}

// numberedName matches the names that each installation of a product assigns anew, such as customfield_10042.
var numberedName = regexp.MustCompile(`\b[A-Za-z_]+\.?\d+\b`)

// readExport pairs each requested side with the first free exported one of its connector, and gives it that side's
// settings where it has none.
func (c *proposal) readExport(context.Context) error {
	if c.req.Exported == nil {
		return nil
	}
	free := slices.Clone(c.req.Exported.Sides)
	if len(free) != len(c.req.Sides) {
		c.rejectf(0, "exported", "the exported sync needs %d of your systems, and not %d", len(free), len(c.req.Sides))
		return nil
	}
	isOneProduct := len(free) == 2 && free[0].Connector == free[1].Connector
	for i, requested := range c.req.Sides {
		connection, err := c.describeConnection(c.files, requested.Connection)
		if err != nil {
			return err
		}
		j := slices.IndexFunc(free, func(s *adminv1.SyncExport_Side) bool {
			return s.Connector == connection.Connector && len(s.Bindings) > 0
		})
		if j < 0 {
			c.rejectf(i, "exported", "the exported sync has no rules for %s", connection.Title)
			return nil
		}
		c.req.Exported.Sides[i], free = free[j], slices.Concat(free[:j], free[j+1:])
		var headers []*binding.Header
		for _, text := range c.req.Exported.Sides[i].Bindings {
			h, findings := binding.LoadHeader("", []byte(text), binding.Sources{}) // so it can name no file
			if h == nil {
				c.rejectf(i, "exported", "the exported rules for %s are invalid: %s", connection.Title, describeFinding(findings[0]))
				return nil
			}
			headers = append(headers, h)
		}
		if isOneProduct {
			c.resp.Notes = append(c.resp.Notes, fmt.Sprintf("system %d, %s, takes the rules of %s", i+1, requested.Connection, headers[0].System()))
		}
		c.imported = append(c.imported, headers)
		requested.Template = templateFor(headers[0].Direction()).Name
		if headers[0].Role() == model.RoleTeam { // it shares only on request
			requested.Label = ""
		}
		c.inheritScope(requested, c.runtime().Specs[connection.Connector], headers, i == 0)
	}
	return nil
}

// inheritScope never takes the project or queue, which the user must choose. Of a database it takes the list of tables.
func (s *Service) inheritScope(side *adminv1.SetupSide, spec connectors.Spec, headers []*binding.Header, isFirst bool) {
	side.Scope = maps.Collect(maps.All(side.Scope))
	for i, setting := range s.describeConnector(spec).Scope {
		var values []string
		for _, h := range headers {
			values = append(values, h.Scope()[setting.Key])
		}
		if i > 0 && len(headers) == 1 || i == 0 && isDatabase(spec) && isFirst {
			side.Scope[setting.Key] = cmp.Or(side.Scope[setting.Key], strings.Join(values, ","))
		}
	}
}

// importTerms sets c.terms to the exported pact, unless that describes tables. Their types and ranges of ids must be
// those of the new database.
func (c *proposal) importTerms(name crdt.Pact) {
	p, findings := pactfile.Load("", []byte(c.req.Exported.Pact))
	if p == nil {
		c.rejectf(0, "exported", "the exported fields are invalid: %s", describeFinding(findings[0]))
		return
	}
	if c.req.Builtin = ""; p.Table != nil {
		for _, one := range c.sides {
			one.opts.Renumber = !p.PrimaryKey
		}
		return
	}
	own, exporter := []crdt.Site{c.files.Site}, crdt.Site(c.req.Exported.Site)
	p.Name, p.Version, p.Former, p.Members = name, 1, nil, own
	// inherit leaves of a right only the exporter's part, for this site. It reports whether a partner had a part.
	inherit := func(sites *[]crdt.Site) bool {
		old := *sites
		if *sites = nil; slices.Contains(old, exporter) {
			*sites = own
		}
		return len(old) > len(*sites)
	}
	inherit(&p.Deletes)
	inherit(&p.Merges)
	for _, record := range p.RecordTypes() {
		for i := range record.Fields {
			f := &record.Fields[i]
			f.Since = 0
			winner, prefers := f.Conflict.Preferred()
			if prefers {
				f.Conflict = pact.Prefer(c.files.Site)
			}
			if inherit(&f.Writers) || prefers && winner != exporter {
				c.rejectf(0, "exported", "the field %s has rights for a certain partner; agree the fields with the partner first, and then use the export for your system", f.Name)
			}
		}
	}
	c.terms = p
}

// dropFurtherColumns removes the fields from terms that were drafted from a database, unless the exported pact has them.
func dropFurtherColumns(c *proposal) {
	exported, _ := pactfile.Load("", []byte(c.req.Exported.Pact)) // importTerms has reported any errors
	keep := func(record crdt.Type, fields []pact.Field) []pact.Field {
		tested, _ := exported.RecordType(record)
		return slices.DeleteFunc(fields, func(f pact.Field) bool {
			_, known := tested.Field(f.Name)
			if !known {
				c.note(0, fmt.Sprintf("%s.%s is not shared, because the exported sync lacks it", record, f.Name))
			}
			return !known
		})
	}
	c.terms.Fields = keep(c.terms.Record, c.terms.Fields)
	for i := range c.terms.Related {
		t := &c.terms.Related[i]
		t.Fields = keep(t.Name, t.Fields)
	}
	if err := c.terms.Validate(); err != nil {
		c.rejectf(0, "exported", "the tables differ too much from those of the exported sync: %v", err)
	}
}

// placeKeys are the keys of a binding that are about its system and sync, and not about its rules.
var placeKeys = []string{"metadata", "pact", "system", "sync_with", "pass_to", "pass_through", "public", "on_existing"}

// importRules replaces the rules in the generated files with the exported ones.
func (c *proposal) importRules(context.Context) error {
	for i, exported := range c.imported {
		file := c.sides[i].file
		var documents []string
		var headers []*binding.Header
		for _, from := range exported {
			header := lists.Find(file.headers, func(h *binding.Header) bool { return h.RecordIn(c.terms) == from.RecordIn(c.terms) })
			if header == nil {
				c.rejectf(i, "exported", "this system lacks the records of the type %s", from.RecordIn(c.terms))
				continue
			}
			text, err := c.importBinding(i, from, header)
			if err != nil {
				c.rejectf(i, "exported", "%v", err)
			}
			documents, headers = append(documents, strings.TrimRight(text, "\n")+"\n"), append(headers, header)
		}
		file.Text, file.headers = []byte(strings.Join(documents, "---\n")), headers
	}
	return nil
}

// importBinding returns the rules of from for the system of to.
func (c *proposal) importBinding(side int, from, to *binding.Header) (string, error) {
	for _, key := range lists.SortedKeys(from.Scope()) {
		if to.Scope()[key] == "" && key != tables.UnsharedTables && key != tables.UnsharedColumns { // it may limit the records
			return "", fmt.Errorf("the setting %s of %s cannot be taken over; choose it for the new system, or copy the sync's files", key, from.System())
		}
	}
	_, source := from.Source()
	_, generated := to.Source()
	text := numberedName.ReplaceAllStringFunc(string(source), func(name string) string { return c.findByLabel(side, name) })
	keys := slices.Clone(placeKeys)
	if c.req.Sides[side].Label != "" {
		keys = append(keys, "match")
		c.note(side, "the label replaces the exported condition for sharing")
	}
	if len(from.Systems()) > 1 {
		keys = append(keys, "routes")
		c.note(side, "the routes are left out, because they lead to other projects of the exported sync; add them again")
	}
	e := yamlfile.Editor{Text: text}
	for _, key := range keys {
		e.Set(bindingfile.Value(string(generated), key), key)
	}
	if e.Err != nil {
		return "", e.Err
	}
	text, err := importAllFiles(c, side, e.Text, string(generated))
	if err != nil {
		return "", err
	}
	_, findings := binding.LoadHeader("", []byte(text), binding.Sources{}) // a replaced name may be a key that names a file
	return text, yamlfile.Err(findings)
}

// findByLabel returns the side's name for a field of the exported system. Without a match, it returns a name that no
// field has, because the old one may belong to an unrelated field that must not be shared.
func (c *proposal) findByLabel(side int, name string) string {
	label, known := c.req.Exported.Sides[side].Labels[name]
	schema := c.sides[side].file.schema
	if f, _ := schema.Field(name); !known || f.Label == label {
		return name
	}
	if found := lists.Filter(schema.Fields, func(f connectors.FieldSchema) bool { return f.Label == label }); len(found) == 1 {
		return found[0].Name
	}
	c.note(side, fmt.Sprintf("the exported sync uses the field %q, which is missing here or not unique; choose another one before the start", label))
	return "missing_" + scaffold.FieldName(label)
}
