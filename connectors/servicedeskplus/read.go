package servicedeskplus

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
		all, err := o.allFields(ctx)
		if err != nil {
			return connectors.Record{}, err
		}
		d, err := o.fetch(ctx, key)
		if err != nil {
			return connectors.Record{}, err
		}
		return o.record(ctx, all, d, sel)
	})
}

// fetch returns the JSON of a record in the scope. It may be a request in the trash.
func (o *object) fetch(ctx context.Context, key connectors.Key) (document, error) {
	if !isID(key) {
		return nil, o.notFound("read")
	}
	o.inScopeAt.Delete(key)
	d, err := o.entity(ctx, httpx.Get("read "+o.describe(key), o.module.path(key), nil), o.module.name)
	if err != nil {
		return nil, err
	}
	if !o.inScope(d) {
		return nil, connectors.MovedOut(o.env.Name, "read "+o.describe(key), "outside the synced records")
	}
	if isTrashed(d) && o.module != requests {
		return nil, o.notFound("read")
	}
	if !isTrashed(d) {
		o.inScopeAt.Put(key, o.env.Now())
	}
	return d, nil
}

func (o *object) describe(key connectors.Key) string { return o.module.name + " " + string(key) }

func (o *object) notFound(verb string) error {
	return o.NotFound(verb+" "+o.module.name, "no such record among the synced ones")
}

// inScope ignores case, as the server's search does.
func (o *object) inScope(d document) bool {
	for field, name := range o.scope.filters() {
		if !strings.EqualFold(text(child(d, field), "name"), name) {
			return false
		}
	}
	return true
}

// requireScope returns an error unless the record is in the scope. It precedes every
// write, and makes no call if the record was just read.
func (o *object) requireScope(ctx context.Context, key connectors.Key) error {
	if isID(key) && (len(o.scope.filters()) == 0 || o.env.Now().Sub(o.inScopeAt.Peek(key)) < scopeTTL) {
		return nil
	}
	d, err := o.fetch(ctx, key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if isTrashed(d) {
		return o.notFound("write")
	}
	return nil
}

func keyOf(d document) connectors.Key { return connectors.Key(text(d, "id")) }

func isTrashed(d document) bool { return d["is_trashed"] == true }

// updateTime returns the creation time for a record that was never updated.
func updateTime(d document) time.Time {
	updated, created := timeOf(child(d, updateTimes...)), timeOf(child(d, "created_time"))
	if updated.After(created) {
		return updated
	}
	return created
}

func (o *object) revision(d document) string {
	updated := updateTime(d)
	if o.module != requests || updated.IsZero() {
		return ""
	}
	revision := strconv.FormatInt(updated.UnixMilli(), 10)
	if isTrashed(d) {
		return revision + "-trashed"
	}
	return revision
}

// flatten returns a record with its user-defined fields at the top level. Reading thus
// keeps working when an upgrade changes the form.
func flatten(d document) document {
	flat := document{"closure_info": nil} // missing until a request is closed
	maps.Copy(flat, child(d, udfContainer))
	maps.Copy(flat, d)
	return flat
}

// record converts the JSON of a record, and fetches its notes if they are selected.
func (o *object) record(ctx context.Context, all schema.Table, d document, sel connectors.Selection) (connectors.Record, error) {
	key, flat, table := keyOf(d), flatten(d), o.bindable(all)
	fields, err := table.Read(o.env.Name, flat, sel)
	if err != nil {
		return connectors.Record{}, err
	}
	rec := connectors.Record{
		Key: key, Number: number(d), URL: o.pageURL(key), Revision: o.revision(d), Fields: fields, Deleted: isTrashed(d),
		Created: timeOf(child(d, "created_time")), Updated: updateTime(d), CreatedBy: o.self.actor(o.creator(d)),
		People: map[string]connectors.Person{},
	}
	if o.module != requests && !slices.ContainsFunc(updateTimes, func(name string) bool { _, ok := d[name]; return ok }) {
		rec.Updated = time.Time{} // unknown, so the agent dates edits by its polls
	}
	if requester := child(d, "requester"); requester != nil {
		rec.Requester = o.self.user(requester)
	}
	if correlation := text(flat, o.scope.CorrelationField); schema.IsCorrelation(correlation) {
		rec.Correlation = correlation
	}
	_, rec.PairKey = connectors.SplitKeyField(text(flat, o.scope.CorrelationField))
	for _, f := range table {
		if p := personOf(child(flat, f.Path)); f.Kind == connectors.FieldPerson && sel.HasField(f.Name) && p.Ref() != "" {
			rec.People[p.Ref()] = p
		}
	}

	files, complete := o.attachments(d)
	rec.SetEntries(connectors.Attachments, files)
	if !complete {
		rec.Partial = append(rec.Partial, connectors.Attachments)
	}
	var notes noteList
	if sel.HasCollection(connectors.Comments) && !rec.Deleted {
		if notes, err = o.readNotes(ctx, d); err != nil {
			return connectors.Record{}, err
		}
		rec.SetEntries(connectors.Comments, o.withResolution(o.comments(notes), d))
	}
	if description := rec.Fields[fieldWithImages]; !description.IsNull() {
		rec.Fields[fieldWithImages] = value.Text(inline.Unshield(o.linkImages(description.AsText())))
	}
	if o.module == requests { // the other modules have no public notes
		o.assignNotes(d, &rec)
		if sel.HasCollection(connectors.Comments) && !rec.Deleted {
			if err := o.markMerged(&rec); err != nil {
				return connectors.Record{}, err
			}
		}
	}
	o.uploaded.Add(&rec, o.uploads(d, &rec), o.env.Now())
	if !notes.complete {
		rec.Partial = append(rec.Partial, connectors.Comments)
	}
	return rec, nil
}

func (o *object) creator(d document) connectors.Person {
	return personOf(child(d, "created_by", o.module.creator))
}

// number returns the id that Cloud shows. It is a string for requests, and an object
// with a prefix ("PB-12") for the other modules.
func number(d document) string {
	if id := child(d, "display_id"); id != nil {
		return text(id, "display_value", "value")
	}
	return text(d, "display_id")
}

func (o *object) pageURL(key connectors.Key) string {
	switch {
	case o.cloud:
		return o.siteURL + "/app/" + o.portal + "/ui/" + o.module.path(key, "details")
	case o.portal != "":
		return o.siteURL + o.module.page + string(key) + "&PORTALID=" + o.portal
	}
	return o.siteURL + o.module.page + string(key)
}
