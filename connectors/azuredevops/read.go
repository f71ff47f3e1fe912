package azuredevops

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// fetch returns those of up to pageSize work items that are visible, in any scope.
func (o *object) fetch(ctx context.Context, ids []int) ([]*workItem, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	r := o.request("read work items", http.MethodPost, o.wit("workitemsbatch"))
	r.Safe, r.Body = true, map[string]any{"ids": ids, "$expand": "relations", "errorPolicy": "omit"}
	items, err := list[*workItem](ctx, o.connection, r)
	if err != nil {
		return nil, err
	}
	items = slices.DeleteFunc(items, func(w *workItem) bool { return w == nil }) // null stands for a missing one
	if slices.ContainsFunc(items, func(w *workItem) bool { return !w.isValid() }) {
		return nil, o.incomplete(r, "fields")
	}
	return items, nil
}

// fetchOne returns a work item of the scope, or ClassNotFound.
func (o *object) fetchOne(ctx context.Context, key connectors.Key) (*workItem, error) {
	if idOf(key) == 0 {
		return nil, o.notFound("the work item")
	}
	items, err := o.fetch(ctx, []int{idOf(key)})
	if err != nil {
		return nil, err
	}
	if items, err = o.inScope(ctx, items); err != nil {
		return nil, err
	}
	if len(items) == 0 {
		return nil, o.notFound("work item " + string(key))
	}
	return items[0], nil
}

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, pageSize, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		return o.readChunk(ctx, keys, sel)
	})
}

func (o *object) readChunk(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (batch.Records, error) {
	ids := lists.Map(lists.Filter(keys, schema.IsID), idOf)
	visible, err := o.fetch(ctx, ids)
	if err != nil {
		return nil, err
	}
	items, err := o.inScope(ctx, visible)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		o.states.Delete(id) // a WIQL condition can cease to hold without a revision
	}
	results := batch.Records{}
	for _, w := range visible { // replaced below for those in scope
		results[keyOf(w.ID)] = connectors.ReadResult{Err: connectors.MovedOut(o.env.Name, fmt.Sprint("read work item ", w.ID), "outside the synced project, area or query, or of a type that never syncs")}
	}
	for _, w := range items {
		o.states.Put(w.ID, stateOf(w))
		rec, err := o.record(ctx, w, sel)
		results[keyOf(w.ID)] = connectors.ReadResult{Record: rec, Err: err}
	}
	for _, id := range ids {
		if !slices.ContainsFunc(visible, func(w *workItem) bool { return w.ID == id }) {
			rec, err := o.readDeleted(ctx, id)
			results[keyOf(id)] = connectors.ReadResult{Record: rec, Err: err}
		}
	}
	return results, nil
}

// readDeleted looks for a work item in the recycle bin. WIQL cannot query that, so
// Scope.WIQL is not applied, and the record has no fields.
func (o *object) readDeleted(ctx context.Context, id int) (connectors.Record, error) {
	var entry struct{ Resource *workItem }
	r := o.getRequest(fmt.Sprint("look for work item ", id, " in the recycle bin"), o.wit("recyclebin", strconv.Itoa(id)))
	_, err := o.JSON(ctx, r, &entry)
	if err != nil && !httpx.IsHidden(err) {
		return connectors.Record{}, err
	}
	f, err := o.filter(ctx)
	if err != nil {
		return connectors.Record{}, err
	}
	w := entry.Resource
	if !w.isValid() || !f.matches(w) {
		return connectors.Record{}, o.notFound(fmt.Sprint("work item ", id))
	}
	return connectors.Record{
		Key: keyOf(id), Revision: strconv.Itoa(w.Rev), Deleted: true, Created: w.time(fieldCreatedDate), Updated: w.time(fieldChangedDate),
	}, nil
}

// webURL returns the address of the project's work items in a browser.
func (o *object) webURL() string { return o.baseURL + "/" + httpx.Path(o.scope.Project, "_workitems") }

// record converts the current revision of a work item, and adds its history and collections.
func (o *object) record(ctx context.Context, w *workItem, sel connectors.Selection) (connectors.Record, error) {
	m, err := o.metadata.Get(ctx, o.loadMetadata)
	if err != nil {
		return connectors.Record{}, err
	}
	rec := connectors.Record{
		Key: keyOf(w.ID), URL: fmt.Sprint(o.webURL(), "/edit/", w.ID), Revision: w.revision(),
		Created: w.time(fieldCreatedDate), Updated: w.time(fieldChangedDate), CreatedBy: identityOf(w.Fields[fieldCreatedBy]).actor(m.selfID),
		Restricted: slices.ContainsFunc(o.scope.RestrictedAreas, func(area string) bool { return isUnder(w.text(fieldArea), area) }),
		Workflows:  map[string]connectors.Workflow{fieldState: m.typeNamed(w.text(fieldType)).workflow()},
	}
	if rec.CreatedBy.Self { // a user's copy of a work item has its hyperlinks too
		rec.Correlation = correlationOf(w)
	}
	_, rec.PairKey = pairKeyOf(w)
	t, err := o.timelineOf(ctx, w)
	if err != nil {
		return connectors.Record{}, err
	}
	described, history, _ := m.withDescription(w, t)
	if rec.Fields, rec.People, err = o.readFields(described, m, sel); err != nil {
		return connectors.Record{}, err
	}
	if rec.History, err = o.history(history, m, described); err != nil {
		return connectors.Record{}, err
	}
	if sel.HasCollection(connectors.Comments) {
		comments, err := o.comments(ctx, w, t, m.selfID)
		if err != nil {
			return connectors.Record{}, err
		}
		rec.SetEntries(connectors.Comments, comments)
	} else {
		rec.Partial = []connectors.Collection{connectors.Comments}
	}
	if sel.HasCollection(connectors.Attachments) {
		files, err := o.attachments(ctx, w, t, m, rec)
		if err != nil {
			return connectors.Record{}, err
		}
		rec.SetEntries(connectors.Attachments, files)
	} else {
		rec.Partial = append(rec.Partial, connectors.Attachments)
	}
	err = o.nameMentions(ctx, &rec, t)
	return rec, err
}

func (o *object) readFields(w *workItem, m *metadata, sel connectors.Selection) (map[string]value.Value, map[string]connectors.Person, error) {
	fields, people := map[string]value.Value{}, map[string]connectors.Person{}
	for _, f := range m.fields {
		if !sel.HasField(f.Name) {
			continue
		}
		v, err := o.decode(f, w.Fields[f.Name], w.MultilineFieldsFormat[f.Name])
		if err != nil {
			return nil, nil, err
		}
		fields[f.Name] = v
		if f.Kind == connectors.FieldPerson && !v.IsNull() {
			people[v.AsText()] = identityOf(w.Fields[f.Name]).person()
		}
	}
	if sel.HasField(fieldIterationName) {
		fields[fieldIterationName] = schema.Text(iterationName(w.text(fieldIteration)))
	}
	for _, l := range linkFields() {
		if sel.HasField(l.name) {
			fields[l.name] = l.value(w)
		}
	}
	return fields, people, nil
}
