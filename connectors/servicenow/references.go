package servicenow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The rest of the package reads and writes a reference as a sys_id. This file replaces that by the name of the
// target, unless the field is a person or a ref. A query returns the names by dot-walking, without another call:
// https://www.servicenow.com/docs/r/platform-user-interface/c_DotWalking.html

const (
	tableGroups = "sys_user_group"
	// maxListedGroups and maxListed limit the names that a schema lists.
	maxListedGroups = 10_000
	maxListed       = pageSize
)

// target is a table that references lead to.
type target struct {
	table, noun string
	display     string // the field that forms show for a record
}

// loadTargets finds the display field of each table that a field of t refers to. A field whose target has none, or
// is hidden in the dictionary, keeps its sys_id.
// https://www.servicenow.com/docs/r/platform-administration/c_DisplayValues.html
func (o *object) loadTargets(ctx context.Context, t *table, entries []row) error {
	tables := map[string]string{} // by field
	for _, e := range entries {
		f, _ := t.fields.Lookup(e["element"])
		isID := e["internal_type"] == "reference" && f.Kind == connectors.FieldText || e["internal_type"] == "glide_list" && f.Kind == connectors.FieldSet
		if isID && tables[f.Name] == "" && e["reference"] != "sys_user" && identifier.MatchString(e["reference"]) {
			tables[f.Name] = e["reference"]
		}
	}
	if len(tables) == 0 {
		return nil
	}
	objects, err := o.getRows(ctx, newQuery("sys_db_object", in("name", slices.Compact(slices.Sorted(maps.Values(tables)))...), append(lineageFields(), "label")...))
	if err != nil {
		return err
	}
	described, all := map[string]row{}, []string(nil)
	for _, r := range objects {
		described[r["name"]], all = r, append(all, lineageOf(r)...)
	}
	if len(all) == 0 {
		return nil
	}
	candidates, err := o.getRows(ctx, query{
		table: "sys_dictionary", fields: []string{"name", "element", "display", "internal_type"},
		where: []string{in("name", lists.SortedSet(all)...), "display=true^ORelementINname,u_name,number"},
	})
	if err != nil {
		return err
	}
	t.targets = map[string]target{}
	for field, name := range tables {
		if display := displayField(lineageOf(described[name]), candidates); display != "" {
			t.targets[field] = target{table: name, noun: cmp.Or(strings.ToLower(described[name]["label"]), name), display: display}
		}
	}
	return nil
}

// displayField returns the text field that the nearest table of a lineage marks as its display value, or else the
// one with a customary name.
func displayField(lineage []string, entries []row) string {
	for _, element := range []string{"", "name", "u_name", fieldNumber} {
		for _, name := range lineage {
			for _, e := range entries {
				chosen := e["element"] == element || element == "" && e["display"] == "true"
				if chosen && e["name"] == name && e["internal_type"] != "reference" && identifier.MatchString(e["element"]) {
					return e["element"]
				}
			}
		}
	}
	return ""
}

// directoryOf returns the records of a target by name.
func (c *connection) directoryOf(to target) *lookup.Directory {
	search := func(where string) query {
		return newQuery(to.table, where, to.display, fieldActive)
	}
	itemsOf := func(rows []row) (items []lookup.Item) {
		for _, r := range rows {
			items = append(items, lookup.Item{ID: r.id(), Name: r[to.display], Retired: r[fieldActive] == "false" && to.display != fieldNumber})
		}
		return items
	}
	source := lookup.Source{
		Noun: to.noun, Owner: "ServiceNow",
		Find: func(ctx context.Context, name string) ([]lookup.Item, error) {
			if name = strings.TrimSpace(name); !isOperand(name) {
				return nil, c.Invalid("", "ServiceNow cannot search for a name with ^, javascript: or a line break; map it to another")
			}
			q := search(to.display + "=" + name)
			q.limit = readBatch // more than one is too many
			res, err := c.get(ctx, q)
			if err == nil && len(res.rows) == 0 && res.hidden() || len(res.rows) > 0 && res.rows[0][to.display] == "" {
				return nil, c.Denied("query "+to.table, fmt.Sprintf("ACLs hide the %s from the account; it needs read ACLs for %s and %[2]s.*", to.noun, to.table))
			}
			return itemsOf(res.rows), err
		},
		Get: func(ctx context.Context, ids []string) (items []lookup.Item, err error) {
			var qs []query
			for chunk := range slices.Chunk(lists.Filter(ids, isID), readBatch) {
				qs = append(qs, search(in(fieldID, chunk...)))
			}
			results, err := c.getAll(ctx, qs...)
			for _, res := range results {
				items = append(items, itemsOf(res.rows)...)
			}
			return items, err
		},
	}
	if to.display != fieldNumber { // tasks are too many, and ServiceNow numbers them
		source.List = func(ctx context.Context) ([]lookup.Item, error) {
			rows, err := c.listTarget(ctx, search(""))
			return itemsOf(rows), err
		}
		source.Create = func(ctx context.Context, name string) (string, error) {
			created, err := c.save(ctx, httpx.Post("create "+to.noun, tablePath+to.table, map[string]any{to.display: name}), to.display)
			return created.id(), err
		}
	}
	return c.directories.Directory(c.env, to.table+"."+to.display, source)
}

// isOperand reports whether text has no special meaning after = in an encoded query.
func isOperand(text string) bool {
	return text != "" && len(text) <= 1000 && !specialValue.MatchString(text) && !strings.Contains(strings.ToLower(text), "javascript:") &&
		!strings.ContainsFunc(text, func(r rune) bool { return r == '^' || unicode.IsControl(r) })
}

// listTarget returns all rows of a table, or lookup.ErrTooMany.
func (c *connection) listTarget(ctx context.Context, q query) ([]row, error) {
	q.limit = maxListed
	res, err := c.get(ctx, q)
	switch {
	case connectors.IsTooLarge(err), res.more && (q.table != tableGroups || res.total > maxListedGroups):
		return nil, lookup.ErrTooMany
	case res.more:
		return c.getRows(ctx, q)
	}
	return res.rows, err
}

// describeReferences adds the names and the paths to the fields of a schema.
func (o *object) describeReferences(ctx context.Context, t *table, fields []connectors.FieldSchema) error {
	described := map[target]*connectors.FieldSchema{}
	for i := range fields {
		f := &fields[i]
		f.Paths = t.references[f.Name] != ""
		to, named := t.targets[f.Name]
		if !named {
			continue
		}
		if described[to] == nil {
			described[to] = &connectors.FieldSchema{}
			if err := o.directoryOf(to).Describe(ctx, described[to]); err != nil {
				return err
			}
		}
		f.Values, f.Lookup, f.Syntax = slices.Clone(described[to].Values), new(*described[to].Lookup), connectors.Syntax{}
		f.ValueIDs = described[to].ValueIDs
		if f.Paths {
			f.Kind, f.Lookup.NameKey, f.Lookup.IDKey = connectors.FieldEnum, to.display, fieldID
		}
	}
	return nil
}

// walks returns the dot-walked column of each selected name and path, by the name of its value in a record.
func (t *table) walks(sel connectors.Selection) map[string]string {
	walks := map[string]string{}
	for field, to := range t.targets {
		if sel.HasField(field) && t.references[field] != "" {
			walks[field] = field + "." + to.display
		}
	}
	for _, path := range sel.AllPaths() {
		steps := strings.Split(path, ".")
		if t.references[steps[0]] != "" && !slices.ContainsFunc(steps, func(step string) bool { return !identifier.MatchString(step) }) {
			walks[path] = path
		}
	}
	return walks
}

// walkColumns returns the columns that [row.walk] needs for a selection.
func (t *table) walkColumns(sel connectors.Selection) (columns []string) {
	for _, path := range t.walks(sel) {
		for i, c := range path {
			if c == '.' {
				columns = append(columns, path[:i], path[:i]+"."+fieldID)
			}
		}
		columns = append(columns, path)
	}
	return columns
}

// walk returns the value of a dot-walked column. ok is false if the path leads through a record that is
// hidden or deleted, for which ServiceNow returns an empty value too.
func (r row) walk(path string) (v value.Value, ok bool) {
	if field, _, _ := strings.Cut(path, "."); path == field+"."+fieldID {
		path = field
	}
	for i, c := range path {
		if c != '.' {
			continue
		}
		if id, returned := r[path[:i]]; returned && id == "" {
			return value.Null(), true
		} else if r[path] == "" && r[path[:i]+"."+fieldID] == "" {
			return value.Null(), false
		}
	}
	text, ok := r[path]
	return schema.Text(text), ok
}

// walkAll returns the selected names and paths of a record. It leaves out a name that is unknown, because a condition
// would take it for none.
func (o *object) walkAll(t *table, r row, sel connectors.Selection) map[string]value.Value {
	values := map[string]value.Value{}
	for name, path := range t.walks(sel) {
		v, ok := r.walk(path)
		field, _, _ := strings.Cut(path, ".")
		if to, named := t.targets[field]; named && path == field+"."+to.display && r[field] != "" {
			o.directoryOf(to).Remember(r[field], v.AsText())
			ok = !v.IsNull()
		}
		if ok {
			values[name] = v
		}
	}
	return values
}

// nameRecords adds the selected paths to records, and replaces the ids in their fields and histories by names. It makes a call only for
// the ids in lists and histories that are not cached.
func (o *object) nameRecords(ctx context.Context, t *table, sel connectors.Selection, rows map[string]*stored, results batch.Records) error {
	records, walked := map[connectors.Key]*connectors.Record{}, map[connectors.Key]map[string]value.Value{}
	for key, result := range results {
		if result.Err == nil {
			records[key], walked[key] = &result.Record, o.walkAll(t, rows[string(key)].row, sel)
		}
	}
	for _, field := range lists.SortedKeys(t.targets) {
		if err := o.nameReference(ctx, t, sel, field, records); err != nil {
			return err
		}
	}
	for key, rec := range records {
		maps.Copy(rec.Fields, walked[key])
		results[key] = connectors.ReadResult{Record: *rec}
	}
	return nil
}

// nameReference is nameRecords for one field. Its changes are repeated for the paths through which it can be written.
func (o *object) nameReference(ctx context.Context, t *table, sel connectors.Selection, field string, records map[connectors.Key]*connectors.Record) error {
	to := t.targets[field]
	namePath, idPath := field+"."+to.display, field+"."+fieldID
	var ids []string
	for _, rec := range records {
		if t.references[field] != "" { // it is among the walked values
			delete(rec.Fields, field)
		}
		if sel.HasField(field) || slices.Contains(sel.AllPaths(), namePath) {
			ids = append(ids, lookup.IDsIn(rec, field)...)
		}
	}
	names, err := o.directoryOf(to).Names(ctx, ids)
	if err != nil {
		return err
	}
	for _, rec := range records {
		lookup.Alias(rec, field, idPath, sel)
		lookup.Rename(rec, field, names)
		lookup.Alias(rec, field, namePath, sel)
	}
	return nil
}

// nameSummary replaces the ids in a summary by names, or removes them.
func (o *object) nameSummary(t *table, r row, q connectors.Query, s *connectors.Summary) {
	for field := range t.targets {
		delete(s.Fields, field)
	}
	maps.Copy(s.Fields, o.walkAll(t, r, summarySelection(q)))
}

func summarySelection(q connectors.Query) connectors.Selection {
	return connectors.Selection{Fields: append([]string{}, q.Summarize...), Paths: q.Select.Paths}
}

// resolveNames returns the fields of a write with ids in place of names, and references in place of their paths.
func (o *object) resolveNames(ctx context.Context, t *table, w connectors.Write) (map[string]value.Value, error) {
	fields := maps.Clone(w.Fields)
	for _, name := range lists.SortedKeys(w.Fields) {
		field, rest, _ := strings.Cut(name, ".")
		to, named := t.targets[field]
		if f, _ := t.fields.Lookup(field); !named || f.ReadOnly || rest != "" && rest != to.display && rest != fieldID {
			continue
		}
		v := fields[name]
		if rest != fieldID {
			var err error
			if v, err = o.directoryOf(to).IDs(ctx, name, v, slices.Contains(w.CreateMissing, name)); err != nil {
				return nil, err
			}
		}
		delete(fields, name)
		fields[field] = v
	}
	return fields, nil
}

// blamePath makes an error name the path through which a write sets the field at fault.
func blamePath(err error, written map[string]value.Value) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return err
	}
	for _, name := range lists.SortedKeys(written) {
		if strings.HasPrefix(name, e.Field+".") {
			e.Field = name
		}
	}
	return err
}
