package hubspot

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/merges"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// keptVersions is the length from which the history of a property may lack its oldest values.
const keptVersions = 20

type records = map[connectors.Key]*connectors.Record

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, readBatch, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		return o.read(ctx, keys, sel)
	})
}

func (o *object) read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (batch.Records, error) {
	m, err := o.metadata(ctx)
	if err != nil {
		return nil, err
	}
	var selected []string
	for _, f := range m.table {
		if sel.HasField(f.Name) {
			selected = append(selected, f.Name)
		}
	}
	rows, err := o.readRows(ctx, keys, selected, false)
	if err != nil {
		return nil, err
	}
	if err := o.learnFromRows(ctx, m, rows); err != nil {
		return nil, err
	}
	results, found := batch.Records{}, records{}
	var missing []connectors.Key
	for _, key := range keys {
		r, err := o.locate(rows, key)
		if err != nil {
			o.seen.Delete(key)
			if results[key] = (connectors.ReadResult{Err: err}); r.ID == "" {
				missing = append(missing, key)
			}
			continue
		}
		found[key] = o.record(m, r, sel)
	}
	if err := o.readAssociations(ctx, found, sel); err != nil {
		return nil, err
	}
	if err := o.readConsent(ctx, found, rows, sel); err != nil {
		return nil, err
	}
	if err := o.readNotes(ctx, m, found, sel); err != nil {
		return nil, err
	}
	for _, r := range rows {
		if rec := found[r.key()]; rec != nil {
			merges.MarkUntil(rec, r.mergeTime())
		}
	}
	deleted, err := o.readRows(ctx, missing, nil, true)
	if err != nil {
		return nil, err
	}
	for _, r := range deleted {
		if r.Archived && o.inScope(r) {
			rec := o.record(m, r, sel)
			results[r.key()] = connectors.ReadResult{Record: *rec}
		}
	}
	for key, rec := range found {
		results[key] = connectors.ReadResult{Record: *rec}
		o.seen.Put(key, seen{o.env.Now(), rec.Updated, rec.Fields[fieldConsent].AsText() == unsubscribed})
	}
	return results, nil
}

// readRows reads the given properties with their history, and those that the connector needs. The
// result is in any order, and has the surviving record in place of a merged one.
func (o *object) readRows(ctx context.Context, keys []connectors.Key, properties []string, archived bool) ([]row, error) {
	ids := batch.IDs(keys, isID)
	if len(ids) == 0 {
		return nil, nil
	}
	// HubSpot ignores the names of properties that do not exist.
	all := append([]string{correlationProperty, propertyMerged, propertySource, propertySourceID, propertyCreator}, properties...)
	if o.name == typeContact {
		all = append(all, propertyEmail, propertyOptOut)
	} else if o.pipeline != "" {
		all = append(all, o.pipeline)
	}
	slices.Sort(all)
	if o.name == typeTicket && !slices.Contains(properties, propertyMerged) {
		properties = append(slices.Clip(properties), propertyMerged) // see row.mergeTime
	}
	return fetchBatch[row](ctx, o.connection, httpx.SafePost("read "+o.plural, objectsPath+o.plural+"/batch/read",
		body{"inputs": inputs(ids), "properties": slices.Compact(all), "propertiesWithHistory": append([]string{}, properties...)}).
		WithQuery(url.Values{"archived": {strconv.FormatBool(archived)}}))
}

// locate returns the row of a key. The error is ClassNotFound if there is none, or if the row is
// outside the scope or has absorbed the record in a merge.
func (o *object) locate(rows []row, key connectors.Key) (row, error) {
	e := o.NotFound("read "+o.name+" "+string(key), "the record does not exist or is outside the scope")
	if i := slices.IndexFunc(rows, func(r row) bool { return r.key() == key }); i >= 0 {
		if !o.inScope(rows[i]) {
			return rows[i], connectors.MovedOut(o.env.Name, e.Op, "in another pipeline")
		}
		return rows[i], nil
	}
	for _, r := range rows {
		if slices.Contains(r.mergedKeys(), key) {
			e.MergedInto, e.Message = r.key(), "the record was merged into "+r.ID
			return r, e
		}
	}
	return row{}, e
}

// record converts a row. A value that does not fit its property's type, as after an administrator
// changed that type, is left out.
func (o *object) record(m *metadata, r row, sel connectors.Selection) *connectors.Record {
	own := o.ownOrRecordedSources(m)
	rec := &connectors.Record{
		Key: r.key(), URL: r.URL, Revision: r.revision(), Correlation: r.Properties[correlationProperty], Deleted: r.Archived,
		Created: r.CreatedAt, Updated: r.UpdatedAt, CreatedBy: m.creator(r, own), Fields: map[string]value.Value{},
	}
	for _, f := range m.table {
		text, ok := r.Properties[f.Name]
		if !ok || !sel.HasField(f.Name) {
			continue
		}
		v, err := decode(f, text)
		if err != nil {
			o.env.Log.Warn("a property's value does not fit its type and is not synced", "record", r.ID, "field", f.Name)
			continue
		}
		rec.Fields[f.Name] = v
		rec.History = append(rec.History, history(m, f, r, own)...)
		if f.Kind == connectors.FieldPerson && text != "" {
			person, _ := m.owners.find(text)
			rec.SetPerson(v.AsText(), person)
		}
	}
	slices.SortStableFunc(rec.History, func(a, b connectors.Change) int { return a.At.Compare(b.At) })
	return rec
}

// history returns the changes of one property since the record was created. HubSpot lists the
// newest value first, and may repeat a value.
func history(m *metadata, f schema.Field, r row, own []source) (changes []connectors.Change) {
	versions := r.PropertiesWithHistory[f.Name]
	old, ties := value.Null(), map[int64]int{}
	for i, v := range slices.Backward(versions) {
		current, err := decode(f, v.Value)
		if err != nil {
			continue
		}
		initial := i == len(versions)-1 && (len(versions) >= keptVersions || !v.Timestamp.After(r.CreatedAt))
		if ms := v.Timestamp.UnixMilli(); !initial && !current.Equal(old) {
			changes = append(changes, connectors.Change{
				ID: fmt.Sprintf("%s@%d.%d", f.Name, ms, ties[ms]), At: v.Timestamp, Field: f.Name, Old: old, New: current,
				Actor: m.actor(v.source(), v.UpdatedByUserID, own),
			})
			ties[ms]++
		}
		old = current
	}
	return changes
}

// Find implements connectors.Finder. It reads by unique value, which does not lag as a search does.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if !schema.IsCorrelation(correlation) {
		return nil, nil
	}
	m, err := o.metadata(ctx)
	if err == nil && m.correlation == nil { // the create that is looked for may have added it
		m, err = o.meta.GetFresh(ctx, 0, o.loadMetadata)
	}
	if err != nil || m.correlation == nil {
		return nil, err
	}
	rows, err := fetchBatch[row](ctx, o.connection, httpx.SafePost("find "+o.name, objectsPath+o.plural+"/batch/read",
		body{"inputs": inputs([]string{correlation}), "idProperty": correlationProperty, "properties": []string{correlationProperty}}))
	return lists.Map(rows, row.key), err
}
