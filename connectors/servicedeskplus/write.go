package servicedeskplus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Write implements connectors.Sink.
func (o *object) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, o.write)
}

func (o *object) write(ctx context.Context, w connectors.Write) connectors.WriteResult {
	if w.Kind != connectors.WriteCreate {
		if err := o.requireScope(ctx, w.Key); err != nil {
			return connectors.WriteResult{Err: err}
		}
	}
	switch w.Kind {
	case connectors.WriteCreate, connectors.WriteUpdate:
		return o.save(ctx, w)
	case connectors.WriteDelete:
		return batch.Result(connectors.Receipt{Key: w.Key}, o.delete(ctx, w.Key))
	}
	entry, err := o.writeEntry(ctx, w)
	return batch.Result(connectors.Receipt{Key: w.Key, Entry: entry}, err)
}

func (o *object) writeEntry(ctx context.Context, w connectors.Write) (string, error) {
	switch {
	case w.Kind != connectors.WriteAddEntry && w.Kind != connectors.WriteUpdateEntry && w.Kind != connectors.WriteDeleteEntry:
		return "", o.Invalid("", "unknown kind of write")
	case w.Kind != connectors.WriteAddEntry && !isID(w.Entry.Key):
		return "", o.NotFound("write", "no such entry")
	case w.Collection == connectors.Comments:
		return o.writeNote(ctx, w)
	case w.Collection == connectors.Attachments:
		return o.writeAttachment(ctx, w)
	}
	return "", o.Invalid(string(w.Collection), "no such collection")
}

// delete moves a record to the trash. On-premises problems have none.
func (o *object) delete(ctx context.Context, key connectors.Key) error {
	r := httpx.Delete("delete "+o.describe(key), o.module.path(key))
	if !o.cloud && o.module != problems {
		r.Path += "/move_to_trash"
	}
	o.inScopeAt.Delete(key)
	_, _, err := o.call(ctx, r, "")
	return err
}

// save creates or updates a record.
func (o *object) save(ctx context.Context, w connectors.Write) connectors.WriteResult {
	all, err := o.fieldsFor(ctx, w)
	if err != nil {
		return connectors.WriteResult{Err: err}
	}
	d, err := o.send(ctx, all, w)
	if closing, ok := o.withClosureFields(w, err); ok {
		d, err = o.send(ctx, all, closing)
	}
	if err != nil {
		return connectors.WriteResult{Err: explainMissing(w, err)}
	}
	if w.Kind == connectors.WriteCreate {
		o.self.learn(o.env, personOf(child(d, "created_by")))
	} else if field := o.ignoredField(all, w, d); field != "" {
		return connectors.WriteResult{Err: o.Rejected("update "+o.describe(w.Key), field,
			"the server accepted the update but kept another value; a rule or the template may forbid this one")}
	}
	result := connectors.WriteResult{Receipt: connectors.Receipt{Key: keyOf(d), Revision: o.revision(d)}}
	// If the notes cannot be read, the caller reads the record itself.
	if rec, err := o.record(ctx, all, d, w.Select); err == nil && o.inScope(d) {
		result.Record = &rec
	}
	return result
}

// fieldsFor returns the field definitions, and reloads them if w has a field that they lack.
func (o *object) fieldsFor(ctx context.Context, w connectors.Write) (schema.Table, error) {
	for name := range w.Deltas {
		return nil, o.Invalid(name, "the API has no relative updates")
	}
	maxAge := metadataTTL
	for name := range w.Fields {
		if _, known := o.table.Peek().Lookup(name); !known {
			maxAge = metadataRetry
		}
	}
	all, err := o.table.GetFresh(ctx, maxAge, o.loadFields)
	return all, connectors.NotWritten(err)
}

// send makes the call for a create or an update, and returns the resulting record.
func (o *object) send(ctx context.Context, all schema.Table, w connectors.Write) (document, error) {
	var err error
	if w.Fields, err = o.shieldImages(ctx, w); err != nil {
		return nil, err
	}
	body, err := o.bindable(all).Write(o.env.Name, w.Fields)
	if err != nil {
		return nil, err
	}
	r := httpx.Put("update "+o.describe(w.Key), o.module.path(w.Key), nil)
	if w.Kind == connectors.WriteCreate {
		r = httpx.Post("create "+o.module.name, o.module.plural, nil)
		if body, err = o.createBody(all, w); err != nil {
			return nil, err
		}
	} else if o.module == changes && (body["status"] != nil || body["stage"] != nil) {
		body["comment"] = "Synced by Entente." // mandatory with a new status
	}
	r.Body = document{o.module.name: body}
	return o.entity(ctx, r, o.module.name)
}

// createBody returns the fields of w together with those that the connector sets.
func (o *object) createBody(all schema.Table, w connectors.Write) (document, error) {
	fields := map[string]value.Value{cmp.Or(o.module.creator, "requester"): value.Text(o.self.email)}
	for name, v := range w.Fields {
		if !v.IsNull() { // the template's default applies
			fields[name] = v
		}
	}
	for field, name := range o.scope.filters() {
		fields[field] = value.Text(name)
	}
	if name := o.scope.CorrelationField; name != "" && w.Correlation != "" {
		if _, err := o.reservedField(all, "correlation_field", name); err != nil {
			return nil, err
		}
		fields[name] = value.Text(w.Correlation)
	}
	// Some of these fields are read-only for a binding.
	writable := slices.Clone(all)
	for i := range writable {
		writable[i].ReadOnly = false
	}
	return writable.Write(o.env.Name, fields)
}

// withClosureFields returns w with the values of Scope.OnClose for the fields that the
// server found empty. ok is false unless err is such a rejection of a new status and
// the scope has all the values.
func (o *object) withClosureFields(w connectors.Write, err error) (_ connectors.Write, ok bool) {
	missing, rejected := errors.AsType[*missingFieldsError](err)
	if _, setsStatus := w.Fields["status"]; !rejected || !setsStatus || w.Kind != connectors.WriteUpdate {
		return w, false
	}
	w.Fields = maps.Clone(w.Fields)
	for _, name := range missing.fields {
		if _, written := w.Fields[name]; written || o.scope.OnClose[name] == "" {
			return w, false
		}
		w.Fields[name] = value.Text(o.scope.OnClose[name])
	}
	return w, true
}

// explainMissing names the mandatory fields that a rejected write left empty, and the remedy. In an update it
// attributes them to the status that demands them, so that the agent holds only the status.
func explainMissing(w connectors.Write, err error) error {
	missing, rejected := errors.AsType[*missingFieldsError](err)
	e, _ := errors.AsType[*connectors.Error](err)
	if !rejected {
		return err
	}
	remedy := "fill them in, or bind them"
	_, setsStatus := w.Fields["status"]
	switch i := slices.IndexFunc(missing.fields, func(name string) bool { _, ok := w.Fields[name]; return ok }); {
	case i >= 0:
		e.Field = missing.fields[i]
	case w.Kind == connectors.WriteCreate:
		remedy = "map them, or give them values for new records"
	case setsStatus:
		remedy = "fill them in, or give them values under scope.on_close"
		e.Field, e.Hint = "status", "fill in these fields in ServiceDesk Plus, or give them values under scope.on_close"
	}
	e.Message = fmt.Sprintf("ServiceDesk Plus requires values for %s: %s; %s", strings.Join(missing.fields, ", "), e.Message, remedy)
	return e
}

// ignoredField returns a choice field of the update w that has another value in the
// resulting record d, or "".
func (o *object) ignoredField(all schema.Table, w connectors.Write, d document) string {
	stored, err := all.Read(o.env.Name, flatten(d), connectors.Selection{Fields: slices.Collect(maps.Keys(w.Fields))})
	if err != nil {
		return ""
	}
	for _, f := range all {
		want, written := w.Fields[f.Name]
		if got, ok := stored[f.Name]; ok && written && f.Kind == connectors.FieldEnum && !strings.EqualFold(got.AsText(), want.AsText()) {
			return f.Name
		}
	}
	return ""
}
