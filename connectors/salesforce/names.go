package salesforce

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A lookup such as AccountId has a second field, under its relationship's name, that holds the name of its target.
// Paths such as Account.Industry begin with that field or with a person.

const (
	// fieldQueue is the name of the owner, if that is a queue.
	fieldQueue = "Queue"
	nameColumn = "Name"
	// maxListed limits the names that a schema lists to one call.
	maxListed = 1000
)

// nameField is a field that holds the name of a lookup's target.
type nameField struct {
	*field        // that has the id
	target string // an object, or fieldQueue
}

// nameFields returns the fields for names by their own name.
func (m *metadata) nameFields() map[string]nameField {
	all := map[string]nameField{}
	for name, c := range m.columns {
		f := m.fields[name]
		switch {
		case c.Type != "reference" || f == nil:
		case f.isOwner() && slices.Contains(c.ReferenceTo, "Group"):
			all[fieldQueue] = nameField{f, fieldQueue}
		case len(c.ReferenceTo) == 1 && c.RelationshipName != "" && !slices.Contains([]string{"User", "Case", m.Name}, c.ReferenceTo[0]):
			all[c.RelationshipName] = nameField{f, c.ReferenceTo[0]}
		}
	}
	maps.DeleteFunc(all, func(name string, _ nameField) bool { return m.fields[name] != nil })
	return all
}

// directoryOf returns the records of a nameField's target.
func (o *object) directoryOf(target string) *lookup.Directory {
	sobject, condition, key := target, "IsDeleted = false", target
	switch target {
	case fieldQueue:
		sobject, condition = "Group", "Type = 'Queue'"
	case "RecordType":
		condition, key = "SobjectType = "+quote(o.scope.SObject), target+"/"+o.scope.SObject
	}
	search := func(ctx context.Context, where string, limit int) (items []lookup.Item, err error) {
		rows, err := o.queryRows(ctx, "look up "+target, selectFrom([]string{"Id", nameColumn}, sobject, condition, where)+" LIMIT "+strconv.Itoa(limit))
		for _, r := range rows {
			items = append(items, lookup.Item{ID: r.id(), Name: r.text(nameColumn)})
		}
		return items, err
	}
	source := lookup.Source{
		Noun: target, Owner: "Salesforce",
		Find: func(ctx context.Context, name string) ([]lookup.Item, error) {
			return search(ctx, nameColumn+" = "+quote(strings.TrimSpace(name)), batchSize)
		},
		Get: func(ctx context.Context, ids []string) ([]lookup.Item, error) {
			return search(ctx, idIn(ids), len(ids))
		},
	}
	if !strings.HasSuffix(target, "__c") {
		source.Noun = strings.ToLower(strings.Replace(target, "RecordType", "record type", 1))
	}
	if slices.Contains([]string{fieldQueue, "RecordType", "Account"}, target) { // others would take a call each for every schema
		source.List = func(ctx context.Context) ([]lookup.Item, error) {
			items, err := search(ctx, "", maxListed+1)
			if len(items) > maxListed {
				return nil, lookup.ErrTooMany
			}
			return items, err
		}
	}
	if target == "Account" || strings.HasSuffix(target, "__c") {
		source.Create = func(ctx context.Context, name string) (string, error) { return o.createTarget(ctx, sobject, name) }
	}
	return o.directories.Directory(o.env, key, source)
}

// createTarget adds a record that has only a name. Duplicate rules apply.
func (o *object) createTarget(ctx context.Context, sobject, name string) (string, error) {
	r := collectionRequest([]operation{{endpoint: endpoint{method: http.MethodPost, sobject: sobject}, values: map[string]any{nameColumn: name}}})
	r.Op = "create " + sobject
	var saved []saveResult
	switch _, err := o.JSON(ctx, r, &saved); {
	case err != nil:
		return "", err
	case len(saved) != 1 || saved[0].incomplete():
		return "", o.Fail(r, connectors.ClassAmbiguous, "", "the response has no result")
	case !*saved[0].Success:
		return "", o.embeddedError(r, connectors.ClassInvalid, saved[0].Errors)
	}
	return saved[0].ID, nil
}

// describeNames returns the fields of a schema together with those for names, sorted.
func (o *object) describeNames(ctx context.Context, m *metadata, fields []connectors.FieldSchema) ([]connectors.FieldSchema, error) {
	for i := range fields {
		fields[i].Paths = fields[i].Kind == connectors.FieldPerson
	}
	for name, n := range m.nameFields() {
		f := connectors.FieldSchema{
			Name: name, Label: strings.TrimSuffix(n.Label, " ID"), Kind: connectors.FieldEnum, ReadOnly: n.ReadOnly, Custom: n.Custom, Paths: name != fieldQueue,
		}
		if err := o.directoryOf(n.target).Describe(ctx, &f); err != nil {
			return nil, err
		}
		if f.Lookup.Aliases = []string{n.Name}; name == fieldQueue {
			f.Label, f.Lookup.Aliases = name, []string{n.Name, n.column.RelationshipName}
		} else {
			f.Lookup.NameKey = nameColumn
		}
		fields = append(fields, f)
	}
	schema.Sort(fields)
	return fields, nil
}

// selectedNames returns the selected fields for names, also under a path such as Account.Name.
func (r reader) selectedNames() map[string]nameField {
	selected := map[string]nameField{}
	for name, n := range r.m.nameFields() {
		if r.sel.HasField(name) {
			selected[name] = n
		}
		if path := name + "." + nameColumn; slices.Contains(r.sel.AllPaths(), path) {
			selected[path] = n
		}
	}
	return selected
}

// selectedPaths returns the other selected paths, with the column of the lookup that each begins with.
func (r reader) selectedPaths() map[string]string {
	paths, names := map[string]string{}, r.selectedNames()
	for _, path := range r.sel.AllPaths() {
		steps := strings.Split(path, ".")
		if names[path].field != nil || slices.ContainsFunc(steps, func(step string) bool { return !nameSyntax.MatchString(step) }) {
			continue
		}
		for _, c := range r.m.columns {
			if c.RelationshipName == steps[0] {
				paths[path] = c.Name
			}
		}
	}
	return paths
}

// nameColumns returns the columns that addNames needs.
func (r reader) nameColumns() (columns []string) {
	for _, n := range r.selectedNames() {
		columns = append(columns, n.column.Name)
	}
	for path, lookupColumn := range r.selectedPaths() {
		columns = append(columns, path, lookupColumn)
	}
	return columns
}

// addNames adds the selected names and paths to records. It leaves out those whose target the user may not see.
func (r reader) addNames(ctx context.Context, records []*connectors.Record, rows []row) error {
	byKey := map[connectors.Key]row{}
	for _, row := range rows {
		byKey[row.key()] = row
	}
	for name, n := range r.selectedNames() {
		var ids []string
		for _, rec := range records {
			id := byKey[rec.Key].text(n.column.Name)
			if !idSyntax.MatchString(id) || n.target == fieldQueue && !isID(id, queuePrefix) {
				id = ""
			}
			rec.Fields[name], ids = schema.Text(id), append(ids, id)
		}
		names, err := r.directoryOf(n.target).Names(ctx, ids)
		if err != nil {
			return err
		}
		for _, rec := range records {
			lookup.Rename(rec, name, names)
		}
	}
	for path, lookupColumn := range r.selectedPaths() {
		for _, rec := range records {
			if v, ok := byKey[rec.Key].follow(path, lookupColumn); ok {
				rec.Fields[path] = v
			}
		}
	}
	return nil
}

// follow returns the value of a path as text. ok is false if its first lookup leads to a hidden record.
func (r row) follow(path, lookupColumn string) (_ value.Value, ok bool) {
	steps := strings.Split(path, ".")
	if r.parent(steps[0]) == nil {
		return value.Null(), r.text(lookupColumn) == ""
	}
	for _, step := range steps[:len(steps)-1] {
		if r = r.parent(step); r == nil {
			return value.Null(), true
		}
	}
	raw, ok := r[steps[len(steps)-1]]
	var text string
	if json.Unmarshal(raw, &text) != nil {
		text = string(raw) // a number or a boolean
	}
	return schema.Text(text), ok
}

// resolveNames returns the fields of a write with ids in place of names.
func (o *object) resolveNames(ctx context.Context, m *metadata, w connectors.Write) (map[string]value.Value, error) {
	fields, named := maps.Clone(w.Fields), m.nameFields()
	for _, name := range lists.SortedKeys(w.Fields) {
		n, ok := named[strings.TrimSuffix(name, "."+nameColumn)]
		if !ok {
			continue
		}
		id, err := o.directoryOf(n.target).IDs(ctx, name, w.Fields[name], slices.Contains(w.CreateMissing, name) && !n.ReadOnly)
		if err != nil {
			return nil, err
		}
		delete(fields, name)
		switch owner := n.column.RelationshipName; {
		case n.target != fieldQueue:
			fields[n.Name] = id
		case id.IsNull() && fields[owner].IsNull():
			fields[owner] = id // a record cannot be without an owner; see personID
		case id.IsNull():
		case !fields[owner].IsNull():
			return nil, o.Invalid(name, "a record is owned either by a queue or by a person; receive only one of "+name+" and "+owner)
		default:
			delete(fields, owner)
			fields[n.Name] = id
		}
	}
	return fields, nil
}

// writtenName returns the field of a write that sets a column, if that is a field for a name, and otherwise column.
func (m *metadata) writtenName(w connectors.Write, column string) string {
	named := m.nameFields()
	for name := range w.Fields {
		if n, ok := named[strings.TrimSuffix(name, "."+nameColumn)]; ok && n.Name == column {
			return name
		}
	}
	return column
}
