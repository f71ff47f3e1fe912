package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file has the job "a CRM as tables": a new sync without a built-in pact, whose first side is a CRM and whose second
// side is a database. The CRM has the master copy, so the agent undoes each change of a table that it does not send.

// chooseObjects recognizes the job, and replaces the names in the CRM's list of objects with those of its API.
func chooseObjects(ctx context.Context, c *proposal) {
	crm := c.sides[0]
	if c.req.Builtin != "" || len(c.sides) != 2 || crm.spec.Setup.Tables == nil || !isDatabase(c.sides[1].spec) {
		return
	}
	for _, one := range c.sides {
		one.opts.CRM = crm.spec.Name
	}
	part := &crm.opts.Part
	if part.Object != "" && part.Name != "" { // the name is a scope of that object, such as a pipeline
		return
	}
	scopes, _ := c.listScopes(ctx, part.Connection) // without the list, the names must be exact
	hasFixedObjects := len(crm.spec.Objects) > 1    // otherwise the scopes are the objects
	names := strings.FieldsFunc(part.Name, func(r rune) bool { return r == ',' })
	switch {
	case hasFixedObjects && part.Object != "":
		names, part.Object = []string{part.Object}, ""
	case len(names) == 0:
		names = lists.Filter(crm.spec.Setup.Tables, func(name string) bool { return hasFixedObjects || len(scopes) == 0 || scopes[name] != "" })
	}
	if len(names) == 0 {
		c.rejectf(0, "", "name the objects to keep as tables; the account can use %s", english.WordSeries(lists.SortedKeys(scopes), "and"))
	}
	for i, name := range names {
		if !hasFixedObjects {
			names[i] = apiName(scopes, strings.TrimSpace(name))
		} else if _, isPipeline := scopes[name]; FindObject(crm.spec.Objects, name) == "" && !isPipeline {
			c.rejectf(0, "", "Entente cannot sync an object %q of %s; choose from %s", name, crm.spec.Title, english.WordSeries(crm.spec.Objects, "and"))
		}
	}
	part.Name = strings.Join(names, ",")
}

// recognizeExport recognizes the job in an exported sync, so that nameTables protects the tables of an application.
func recognizeExport(c *proposal) {
	if len(c.imported) != 2 {
		return
	}
	for i, database := range c.sides {
		crm := c.sides[1-i].spec.Name
		if _, hasIDs := c.terms.Field(scaffold.IDField(crm)); !hasIDs || c.sides[1-i].spec.Setup.Tables == nil || !isDatabase(database.spec) {
			continue
		}
		database.opts.CRM = crm
		exported := lists.Map(c.imported[i], func(h *binding.Header) string { return h.Scope()["table"] })
		if part := &database.opts.Part; part.Name == strings.Join(exported, ",") { // the user has not chosen these tables
			part.Name = ""
		}
	}
}

// apiName returns the object that a user means by name: its API name or its label, also in the plural. labels has the
// labels by API name. If not exactly one object fits, apiName returns name.
func apiName(labels map[string]string, name string) string {
	objects := lists.SortedKeys(labels)
	if object := FindObject(objects, name); object != "" {
		return object
	}
	fitting := lists.Filter(objects, func(object string) bool {
		return FindObject([]string{labels[object], strings.TrimSuffix(object, "__c")}, name) != ""
	})
	if len(fitting) != 1 {
		return name
	}
	return fitting[0]
}

// describeOmitted returns a note about the fields of objects that have no column, if there are any.
func describeOmitted(objects []scaffold.Object) []string {
	const namedMax = 12
	var names []string
	for i := range objects {
		names = append(names, objects[i].Omitted(objects)...)
	}
	if names = lists.SortedSet(names); len(names) == 0 {
		return nil
	}
	if more := len(names) - namedMax; more > 1 {
		names = append(names[:namedMax], fmt.Sprintf("%d more", more))
	}
	return []string{"these fields are left out, because they are internal, computed, or lists of records: " + english.WordSeries(names, "and")}
}

// reservedNames are the names of objects that a query would have to quote as the name of a table.
var reservedNames = []string{"case", "group", "order", "user"}

// nameTables lists the tables of a database that keeps a CRM's objects, unless the user has. An existing table is used only if it has
// the CRM's ids. Any other belongs to an application, whose rows must not become records of the CRM.
func nameTables(ctx context.Context, c *proposal, side int) error {
	opts := &c.sides[side].opts
	if opts.CRM == "" || len(parseTables(opts.Part)) > 0 {
		return nil
	}
	inspect := *opts
	inspect.Prepare = true
	source, err := OpenSource(ctx, inspect)
	if err != nil {
		return err
	}
	defer source.Close()
	schema := source.Tables()
	hasIDs := func(name string) bool {
		t := schema.Table(tables.Name(schema, name))
		return t != nil && t.Column(string(scaffold.IDField(opts.CRM))) != nil
	}
	isFree := func(name string) bool {
		return schema.Table(tables.Name(schema, name)) == nil && !slices.Contains(schema.Views, tables.Name(schema, name))
	}
	var list []string
	for _, record := range binding.TypeNames(c.terms) {
		plain, prefixed := record, schema.LegalName(opts.CRM+"_"+record)
		if slices.Contains(reservedNames, record) {
			plain += "s"
		}
		name := plain
		switch {
		case hasIDs(plain):
		case hasIDs(prefixed):
			name = prefixed
		case isFree(plain):
		case isFree(prefixed):
			name = prefixed
			c.note(side, fmt.Sprintf("the database already has a table %s, which stays as it is; the new table is %s", plain, prefixed))
		default:
			return optionErrorf("from", "the tables %s and %s exist already; name a table for each object, as in %s:%s=TABLE", plain, prefixed, opts.Part.Connection, record)
		}
		list = append(list, record+"="+name)
	}
	opts.Part.Name = strings.Join(list, ",")
	return nil
}

const (
	keySendDeletes = "send_deletes"
	onlyForTables  = "only a sync that keeps a CRM as tables has this choice"
	onlyIfSent     = "the database only receives, so it cannot send deletes"
)

// chooseDeletes applies SyncChange.send_deletes to the sides of a new sync.
func chooseDeletes(c *proposal) {
	for _, one := range c.sides {
		if _, isJob := c.terms.Field(scaffold.IDField(one.opts.CRM)); !isJob { // the terms of an export may be for other records
			one.opts.CRM = ""
		}
		one.opts.SendDeletes = c.req.GetSendDeletes()
	}
	template, _ := findTemplate(c.sides[0].opts.Template) // opening the side reports an unknown one
	switch {
	case !c.req.GetSendDeletes():
	case c.sides[0].opts.CRM == "":
		c.rejectf(0, keySendDeletes, onlyForTables)
	case template.direction == mapping.Send:
		c.rejectf(0, keySendDeletes, onlyIfSent)
	}
}

// editDeletes applies SyncChange.send_deletes to the bindings of an existing sync.
func editDeletes(ctx context.Context, c *proposal) error {
	if c.req.SendDeletes == nil {
		return nil
	}
	sends, headers := *c.req.SendDeletes, c.bindingsOfPact()
	switch table := lists.Find(headers, binding.RestoresEdits); {
	case table == nil:
		c.rejectf(0, keySendDeletes, onlyForTables)
		return nil
	case sends && table.Direction() == mapping.Receive:
		c.rejectf(0, keySendDeletes, onlyIfSent)
		return nil
	}
	for _, h := range headers {
		d, err := c.openDraft(ctx, h)
		if err != nil {
			return err
		}
		key, value, isSet := "on_delete", "delete", sends
		if binding.RestoresEdits(h) {
			key, value, isSet = "restore_deletes", "true", !sends
		}
		source, err := yamlfile.Remove(d.Source, key)
		if isSet {
			source, err = yamlfile.SetAfter(d.Source, "system", value, key)
		}
		if err != nil {
			return err
		}
		if err := c.editDraft(ctx, d, source, nil); err != nil {
			return err
		}
	}
	c.resp.Notes = append(c.resp.Notes, describeDeletes(c, sends)...)
	return nil
}

// describeDeletes returns the sentences that say what deleting does on each side of a CRM as tables.
func describeDeletes(c *proposal, sends bool) []string {
	crm := lists.Find(c.bindingsOfPact(), func(h *binding.Header) bool { return c.specOf(c.files, h).Setup.Tables != nil })
	if crm == nil {
		return nil
	}
	title := c.runtime().Specs[crm.Connector()].Title
	ofRow := "Deleting a row deletes nothing in " + title + ", and the row comes back."
	if sends {
		ofRow = "Deleting a row deletes its record in " + title + " too. An emptied table waits for your approval."
	}
	return []string{"Deleting a record in " + title + " deletes its row. " + ofRow}
}
