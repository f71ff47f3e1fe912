package setup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// importer has the steps of a proposal that take over the rules of another sync.
type importer struct{ *proposal }

// readExport pairs each requested side with the first free exported one of its connector, and gives it that side's
// settings where it has none. With SyncChange.like, a side may stay without one.
func (c importer) readExport(ctx context.Context) (err error) {
	if c.req.Like != "" {
		if c.req.Exported, err = exportSync(ctx, c.Service, c.req.Like); err != nil {
			return err
		}
	}
	if c.req.Exported == nil {
		return nil
	}
	free := c.req.Exported.Sides
	if len(free) != len(c.req.Sides) && c.req.Like == "" {
		c.rejectf(0, "exported", "the exported sync needs %d of your systems, and not %d", len(free), len(c.req.Sides))
		return nil
	}
	isOneProduct := len(free) == 2 && free[0].Connector == free[1].Connector
	c.req.Exported.Sides, c.imported = make([]*adminv1.SyncExport_Side, len(c.req.Sides)), make([][]*binding.Header, len(c.req.Sides))
	for i, requested := range c.req.Sides {
		connection, err := c.describeConnection(c.files, requested.Connection)
		if err != nil {
			return err
		}
		j := c.findExported(free, connection)
		if j < 0 && c.req.Like != "" {
			continue
		} else if j < 0 {
			c.rejectf(i, "exported", "the exported sync has no rules for %s", connection.Title)
			return nil
		}
		c.req.Exported.Sides[i], free = free[j], slices.Concat(free[:j], free[j+1:])
		for _, text := range c.req.Exported.Sides[i].Bindings {
			h, findings := binding.LoadHeader("", []byte(text), binding.Sources{}) // so it can name no file
			if h == nil {
				c.rejectf(i, "exported", "the exported rules for %s are invalid: %s", connection.Title, describeFinding(findings[0]))
				return nil
			}
			c.imported[i] = append(c.imported[i], h)
		}
		first := c.imported[i][0]
		if isOneProduct {
			c.resp.Notes = append(c.resp.Notes, fmt.Sprintf("system %d, %s, takes the rules of %s", i+1, requested.Connection, first.System()))
		}
		if requested.Template = templateFor(first.Direction()).Name; dependsOnPartner(first) {
			requested.Template = first.Template()
		}
		if first.Role() == model.RoleTeam { // it shares only on request
			requested.Label = ""
		}
		inheritScope(c.Service, requested, c.runtime().Specs[connection.Connector], c.imported[i], i == 0)
	}
	c.completeImport()
	return nil
}

// findExported returns the index of the side whose rules a connection takes, or -1. Under SyncChange.like, a connection that the
// earlier sync has too keeps its own rules, and those are for no other connection.
func (c importer) findExported(sides []*adminv1.SyncExport_Side, connection *adminv1.ConnectionInfo) int {
	owner := func(s *adminv1.SyncExport_Side) string {
		h, _ := binding.LoadHeader("", []byte(s.Bindings[0]), binding.Sources{})
		if c.req.Like == "" || h == nil || !lists.ContainsBy(c.req.Sides, (*adminv1.SetupSide).GetConnection, h.Connection()) {
			return ""
		}
		return h.Connection()
	}
	for _, wanted := range []string{connection.Name, ""} {
		if i := slices.IndexFunc(sides, func(s *adminv1.SyncExport_Side) bool {
			return s.Connector == connection.Connector && len(s.Bindings) > 0 && owner(s) == wanted
		}); i >= 0 {
			return i
		}
	}
	return -1
}

// completeImport gives a side without exported rules the template that matches the other side's rules.
func (c importer) completeImport() {
	taken := slices.IndexFunc(c.imported, func(headers []*binding.Header) bool { return len(headers) > 0 })
	if taken < 0 {
		c.rejectf(0, "like", "%s has no rules for these systems; choose another sync, or a template", c.req.Like)
		return
	}
	for i, headers := range c.imported {
		if len(headers) == 0 {
			c.req.Sides[i].Template = Counterpart(c.imported[taken][0].Template())
		}
	}
}

// dependsOnPartner reports whether the template of a binding sets keys that depend on who the other side is.
func dependsOnPartner(h *binding.Header) bool {
	return slices.Contains([]model.Role{model.RoleProvider, model.RoleCustomer, model.RoleDesk}, h.Role())
}

// inheritScope never takes the project or queue, which the user must choose. Of a database it takes the list of tables.
func inheritScope(s *Service, side *adminv1.SetupSide, spec connectors.Spec, headers []*binding.Header, isFirst bool) {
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
func (c importer) importTerms(name crdt.Pact) {
	p, err := ImportTerms(c.req.Exported, name, c.files.Site)
	if err != nil {
		c.rejectf(0, "exported", "%v", err)
		return
	}
	if c.req.Builtin = ""; p.Table == nil {
		c.terms = p
		return
	}
	for _, one := range c.sides {
		one.opts.Renumber = !p.PrimaryKey
	}
}

// ImportTerms returns the terms of an exported sync as those of a new one, whose only member is site. It fails if a field has rights
// for a certain partner.
func ImportTerms(exported *adminv1.SyncExport, name crdt.Pact, site crdt.Site) (*pact.Pact, error) {
	p, findings := pactfile.Load("", []byte(exported.Pact))
	if p == nil {
		return nil, fmt.Errorf("the exported fields are invalid: %s", describeFinding(findings[0]))
	}
	own, exporter := []crdt.Site{site}, crdt.Site(exported.Site)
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
				f.Conflict = pact.Prefer(site)
			}
			if (inherit(&f.Writers) || prefers && winner != exporter) && p.Table == nil {
				return nil, fmt.Errorf("the field %s has rights for a certain partner; agree the fields with the partner first, and then use the export for your system", f.Name)
			}
		}
	}
	return p, nil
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
func (c importer) importRules(context.Context) error {
	for i, exported := range c.imported {
		if len(exported) == 0 {
			continue
		}
		file := c.sides[i].file
		var all ruletree.File
		var headers []*binding.Header
		for _, from := range exported {
			j := slices.IndexFunc(file.headers, func(h *binding.Header) bool { return h.RecordIn(c.terms) == from.RecordIn(c.terms) })
			if j < 0 {
				c.rejectf(i, "exported", "this system lacks the records of the type %s", from.RecordIn(c.terms))
				continue
			}
			rules, err := c.importBinding(i, from, file.headers[j], file.rules[j])
			if err != nil {
				c.rejectf(i, "exported", "%v", err)
				continue
			}
			all, headers = append(all, rules), append(headers, file.headers[j])
		}
		file.rules, file.headers = all, headers
	}
	return nil
}

// importBinding returns the rules of from for the system of to, whose own rules are generated.
func (c importer) importBinding(side int, from, to *binding.Header, generated ruletree.Rules) (ruletree.Rules, error) {
	for _, key := range lists.SortedKeys(from.Scope()) {
		if to.Scope()[key] == "" && key != tables.UnsharedTables && key != tables.UnsharedColumns { // it may limit the records
			return ruletree.Rules{}, fmt.Errorf("the setting %s of %s cannot be taken over; choose it for the new system, or copy the sync's files", key, from.System())
		}
	}
	_, source := from.Source()
	rules, err := ruletree.Parse(numberedName.ReplaceAllFunc(source, func(name []byte) []byte { return []byte(c.findByLabel(side, string(name))) }))
	if err != nil {
		return rules, err
	}
	keys := slices.Clone(placeKeys)
	label := cmp.Or(c.req.Sides[side].Label, PartnerLabel(cmp.Or(c.sides[side].opts.OtherCompany, partnerOf(c.view(), c.files.Site))))
	switch isPerPartner := from.Role() == model.RoleProvider || from.Role() == model.RoleCustomer; {
	case isPerPartner && !from.SharesBy(label): // the condition would send the tickets for the earlier partner to this one
		keys = append(keys, "match", "manual")
		relabelNewRecords(rules, generated, from)
		if rules.Has("match") {
			c.note(side, "the tickets for this partner are chosen by its own label, and not by the condition of "+from.System())
		}
	case c.req.Sides[side].Label != "":
		keys = append(keys, "match")
		c.note(side, "the label replaces the exported condition for sharing")
	}
	if len(from.Systems()) > 1 {
		keys = append(keys, "routes")
		c.note(side, "the routes are left out, because they lead to other projects of the exported sync; add them again")
	}
	for _, key := range keys {
		if generated.Has(key) {
			rules.SetKey(key, generated.Node(key))
		} else {
			rules.Remove(key)
		}
	}
	importAllFiles(c.proposal, side, rules, generated)
	_, findings := binding.LoadHeader("", rules.Bytes(), binding.Sources{}) // a replaced name may be a key that names a file
	return rules, yamlfile.Err(findings)
}

// relabelNewRecords makes the imported rules give a new record the label of the new partner. They must not give it a label by which
// from shares, or the new partner's tickets would be offered to the earlier one.
func relabelNewRecords(imported, generated ruletree.Rules, from *binding.Header) {
	for _, e := range imported.Node("on_create").Entries() {
		labels := lists.Map(e.Value.Items(), yamlfile.Node.AsText)
		if !slices.ContainsFunc(labels, from.SharesBy) {
			continue
		}
		own := lists.Map(generated.Node("on_create", e.Key).Items(), yamlfile.Node.AsText)
		imported.Set(append(lists.Without(labels, from.SharesBy), own...), "on_create", e.Key)
	}
}

// findByLabel returns the side's name for a field of the exported system. Without a match, it returns a name that no
// field has, because the old one may belong to an unrelated field that must not be shared.
func (c importer) findByLabel(side int, name string) string {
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
