package salesforce

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// reader queries and converts the selected parts of records.
type reader struct {
	*object
	m   *metadata
	sel connectors.Selection
}

// relationship returns the relationship that holds a collection, or "" if the
// collection is not selected or the object lacks it.
func (r reader) relationship(c connectors.Collection) string {
	name := fileLinks
	if c == connectors.Comments {
		name = r.comments.relationship
	}
	if !r.sel.HasCollection(c) || r.m.children[name] == "" {
		return ""
	}
	return name
}

// columns returns the SELECT list, in which no name may occur twice.
func (r reader) columns() []string {
	columns := r.m.existing(
		"Id", "IsDeleted", fieldSurvivor, "CreatedDate", "CreatedById", "LastModifiedDate", "SystemModstamp",
		r.m.number, r.scope.ExternalIDField,
	)
	columns = slices.Concat(columns, r.m.restricting, r.nameColumns(), r.m.requesterColumns())
	for name, f := range r.m.fields {
		if r.sel.HasField(name) {
			columns = append(columns, f.columnNames()...)
		}
	}
	if r.members != nil {
		columns = append(columns, r.m.existing(fieldMemberContact, fieldMemberLead)...)
	}
	columns = lists.SortedSet(columns)
	subquery := func(relationship string, childColumns []string, condition string) {
		if relationship != "" {
			columns = append(columns, "("+selectFrom(childColumns, relationship, "IsDeleted = false", condition)+" ORDER BY CreatedDate,Id)")
		}
	}
	if len(r.scope.HistoryFields) > 0 {
		subquery(histories, historyColumns, "")
	}
	subquery(r.relationship(connectors.Comments), r.comments.columns(r.m), r.comments.condition)
	if r.relationship(connectors.Attachments) != "" { // a link has no CreatedDate
		columns = append(columns, "("+selectFrom(fileColumns, fileLinks, "IsDeleted = false")+")")
	}
	return columns
}

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, batchSize,
		func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
			results, err := withMetadata(ctx, o, func(m *metadata) (batch.Records, error) {
				return reader{o, m, sel}.read(ctx, keys)
			})
			if httpx.IsHidden(err) {
				o.pace.signal() // the agent polls to tell an outage from a missing record
			}
			return results, err
		})
}

// read returns the results for up to batchSize keys, leaving out those that are not in scope.
func (r reader) read(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
	keys = lists.Filter(keys, r.m.isKey)
	if len(keys) == 0 {
		return nil, nil
	}
	for _, key := range keys {
		r.seen.Delete(key)
	}
	began := r.env.Now()
	rows, err := r.queryRows(ctx, "read "+r.m.Name, r.selectInScope(r.columns(), idIn(keys)))
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		r.seen.Put(row.key(), began)
	}
	results, err := r.results(ctx, rows)
	if err != nil {
		return nil, err
	}
	return results, r.addMoved(ctx, keys, results)
}

// results converts rows that have r.columns.
func (r reader) results(ctx context.Context, rows []row) (batch.Records, error) {
	results := batch.Records{}
	var records []*connectors.Record
	for _, row := range rows {
		key := row.key()
		if !r.m.isKey(key) {
			return nil, r.Missing("read "+r.m.Name, "Id")
		}
		if survivor := row.text(fieldSurvivor); survivor != "" && row.is("IsDeleted") {
			results[key] = connectors.ReadResult{Err: &connectors.Error{
				Class: connectors.ClassNotFound, System: r.env.Name, Op: "read " + row.id(),
				MergedInto: connectors.Key(survivor), Message: "the record was merged into " + survivor,
			}}
			continue
		}
		rec, err := r.record(ctx, row)
		if err != nil {
			results[key] = connectors.ReadResult{Err: err}
			continue
		}
		records = append(records, &rec)
	}
	if err := r.resolveUsers(ctx, records); err != nil {
		return nil, err
	}
	if err := r.markMerged(ctx, records); err != nil {
		return nil, err
	}
	if err := r.addNames(ctx, records, rows); err != nil {
		return nil, err
	}
	if r.members != nil && r.sel.HasField(fieldMemberContact) {
		if err := r.members.setMembers(ctx, records, rows); err != nil {
			return nil, err
		}
	}
	for _, rec := range records {
		if !slices.Contains(rec.Partial, connectors.Attachments) {
			r.uploaded.Add(rec, r.uploads(rec), r.env.Now())
		}
		results[rec.Key] = connectors.ReadResult{Record: *rec}
	}
	return results, nil
}

// record converts one row. Its users are only ids; see resolveUsers.
func (r reader) record(ctx context.Context, row row) (connectors.Record, error) {
	rec := connectors.Record{
		Key: row.key(), Number: row.text(r.m.number), URL: r.webURL(row.id()),
		Correlation: row.text(r.scope.ExternalIDField), Deleted: row.is("IsDeleted"), Restricted: slices.ContainsFunc(r.m.restricting, row.is),
		Created: row.time("CreatedDate"), Updated: cmp.Or(row.time("LastModifiedDate"), row.time("SystemModstamp")),
		CreatedBy: actorOf(row), Requester: r.m.requesterOf(row), Fields: map[string]value.Value{},
	}
	for name, f := range r.m.fields {
		if !r.sel.HasField(name) {
			continue
		}
		v, err := f.read(row)
		if err != nil {
			return rec, r.Failure("read "+row.id(), connectors.ClassMalformed, name, "the value of "+name+" does not match the field's type")
		}
		rec.Fields[name] = v
	}
	if len(r.scope.HistoryFields) > 0 {
		rows, err := r.childRows(ctx, row, histories)
		if err != nil {
			return rec, err
		}
		rec.History = r.changes(r.m, rows)
	}
	for _, c := range []connectors.Collection{connectors.Comments, connectors.Attachments} {
		relationship := r.relationship(c)
		if relationship == "" || rec.Deleted {
			rec.Partial = append(rec.Partial, c)
			continue
		}
		rows, err := r.childRows(ctx, row, relationship)
		if err != nil {
			return rec, err
		}
		if c == connectors.Comments {
			rec.SetEntries(c, r.comments.entries(rows))
			continue
		}
		files, err := r.fileEntries(ctx, rows)
		if err != nil {
			return rec, err
		}
		rec.SetEntries(c, files)
		r.linkImages(rec.Comments(), rows)
	}
	return rec, nil
}

// webURL returns an address that redirects to a record's page in Lightning or Classic.
func (c *connection) webURL(path string) string {
	return c.env.BaseURL() + "/" + path
}

// resolveUsers replaces the user ids in records, with one query for those not cached.
func (r reader) resolveUsers(ctx context.Context, records []*connectors.Record) error {
	if len(records) == 0 {
		return nil
	}
	var ids []string
	for _, rec := range records {
		r.visitUsers(rec, func(a *connectors.Actor) { ids = append(ids, a.ID) }, func(_ *field, id value.Value) value.Value {
			ids = append(ids, id.AsText())
			return id
		})
	}
	users, err := r.loadUsers(ctx, ids)
	if err != nil {
		return err
	}
	for _, rec := range records {
		r.visitUsers(rec, func(a *connectors.Actor) { *a = cmp.Or(users[a.ID].Actor, *a) }, func(f *field, id value.Value) value.Value {
			return users.person(rec, f, id)
		})
		for i, c := range rec.Comments() { // a comment from a site is private unless the site's form sets IsPublished
			rec.Comments()[i].Inbound = c.Internal && !c.Author.Self && !users[c.Author.ID].staff
		}
	}
	return nil
}

// visitUsers calls actor for each author in rec, and replaces each value of a person
// field with the result of person.
func (r reader) visitUsers(rec *connectors.Record, actor func(*connectors.Actor), person func(*field, value.Value) value.Value) {
	actor(&rec.CreatedBy)
	for name, v := range rec.Fields {
		if f := r.m.fields[name]; f.Kind == connectors.FieldPerson {
			rec.Fields[name] = person(f, v)
		}
	}
	for i := range rec.History {
		c := &rec.History[i]
		actor(&c.Actor)
		if f := r.m.fields[c.Field]; f.Kind == connectors.FieldPerson {
			c.Old, c.New = person(f, c.Old), person(f, c.New)
		}
	}
	for _, entries := range rec.Children {
		for i := range entries {
			actor(&entries[i].Author)
		}
	}
}

// Find implements connectors.Finder.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	const op = "find by external id"
	field := o.scope.ExternalIDField
	if field == "" {
		return nil, o.Rejected(op, "scope.external_id_field", "the setting is missing")
	}
	m, err := o.metadata(ctx)
	if err != nil || correlation == "" {
		return nil, err
	}
	rows, err := o.queryRows(ctx, op, o.selectInScope([]string{"Id", field}, field+" = "+quote(correlation), m.notDeleted()))
	if err != nil {
		return nil, err
	}
	var keys []connectors.Key
	for _, r := range rows {
		if r.text(field) == correlation { // SOQL ignores case
			keys = append(keys, r.key())
		}
	}
	return keys, nil
}
