package salesforce

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// endpoint identifies the sObject Collections requests that operations can share.
type endpoint struct {
	method, sobject string
	// upsertField is the external id by which a PATCH creates records, or "".
	upsertField string
	// assign runs the assignment rules. The API does so by default, even for an update.
	assign bool
}

// operation is the change of one row that carries out a write.
type operation struct {
	endpoint
	write connectors.Write
	// id is the row to update or delete.
	id     string
	values map[string]any
	// entry is Receipt.Entry if that is not the id of the new row.
	entry  string
	result *connectors.WriteResult
}

// saveResult is the outcome for one record of a collection.
type saveResult struct {
	ID      string
	Success *bool
	Errors  []apiError
}

// Write implements connectors.Sink. It sends one request for up to 200 writes of a kind.
func (o *object) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	for start := 0; start < len(ws); start += batchSize {
		end := min(start+batchSize, len(ws))
		if err := o.writeChunk(ctx, ws[start:end], results[start:end]); err != nil {
			for i := start; i < end; i++ {
				results[i].Err = connectors.NotWritten(err)
			}
		}
	}
	return results
}

// writeChunk fills in results, or returns an error before it has sent any write.
func (o *object) writeChunk(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) error {
	o.pace.wake(o.env.Now())
	m, err := o.metadata(ctx)
	if err != nil {
		return err
	}
	inScope, err := o.keysInScope(ctx, m, ws)
	if err != nil {
		return err
	}
	resolved := ws
	if o.members != nil {
		if resolved, err = o.members.resolveMembers(ctx, ws); err != nil {
			return err
		}
	}
	var endpoints []endpoint
	groups := map[endpoint][]operation{}
	for i, w := range ws {
		if w.Kind != connectors.WriteCreate && !inScope[w.Key] {
			results[i].Err = o.NotFound(w.Kind.String(), "the record does not exist or is outside the scope")
			continue
		}
		op, err := o.prepare(ctx, m, resolved[i])
		if err != nil {
			results[i].Err = connectors.NotWritten(err)
			continue
		}
		op.write, op.result = w, &results[i]
		if groups[op.endpoint] == nil {
			endpoints = append(endpoints, op.endpoint)
		}
		groups[op.endpoint] = append(groups[op.endpoint], op)
	}
	for _, e := range endpoints {
		o.send(ctx, m, groups[e])
	}
	return nil
}

// keysInScope returns the keys of ws that may be written. Without a condition, every
// id of the object is in scope, and Salesforce reports those that do not exist.
func (o *object) keysInScope(ctx context.Context, m *metadata, ws []connectors.Write) (map[connectors.Key]bool, error) {
	inScope := map[connectors.Key]bool{}
	var unchecked []connectors.Key
	for _, w := range ws {
		switch {
		case !m.isKey(w.Key):
		case o.scope.Where == "" || o.env.Now().Sub(o.seen.Peek(w.Key)) < scopeTTL:
			inScope[w.Key] = true
			o.seen.Delete(w.Key) // this write may move the record out of the scope
		default:
			unchecked = append(unchecked, w.Key)
		}
	}
	if unchecked == nil {
		return inScope, nil
	}
	rows, err := o.queryRows(ctx, "check the scope", o.selectInScope([]string{"Id"}, idIn(unchecked), m.notDeleted()))
	for _, r := range rows {
		inScope[r.key()] = true
	}
	return inScope, err
}

func (o *object) prepare(ctx context.Context, m *metadata, w connectors.Write) (operation, error) {
	switch {
	case w.Kind == connectors.WriteCreate || w.Kind == connectors.WriteUpdate:
		op, err := o.prepareRecord(ctx, m, w)
		if !httpx.IsInvalid(err) {
			return op, err
		}
		// An administrator may have just added the field or the picklist value.
		if fresh, freshErr := o.freshMetadata(ctx); freshErr == nil && fresh != m {
			return o.prepareRecord(ctx, fresh, w)
		}
		return op, err
	case w.Kind == connectors.WriteDelete:
		return operation{endpoint: endpoint{method: http.MethodDelete}, id: string(w.Key)}, nil
	case w.Collection == connectors.Comments:
		return o.prepareComment(ctx, m, w)
	case w.Collection == connectors.Attachments && w.Kind != connectors.WriteUpdateEntry:
		return o.prepareFile(ctx, m, w)
	}
	return operation{}, o.Rejected(w.Kind.String(), string(w.Collection), "Salesforce does not support this operation")
}

func (o *object) prepareRecord(ctx context.Context, m *metadata, w connectors.Write) (operation, error) {
	create := w.Kind == connectors.WriteCreate
	op := operation{endpoint: endpoint{method: http.MethodPatch, sobject: m.Name}, id: string(w.Key), values: map[string]any{}}
	reject := func(name, message string) (operation, error) {
		return op, o.Rejected(w.Kind.String(), name, message)
	}
	if len(w.Deltas) > 0 {
		return reject(lists.SortedKeys(w.Deltas)[0], "Salesforce cannot change a field relative to its value")
	}
	var err error
	if w.Fields, err = o.resolveNames(ctx, m, w); err != nil {
		return op, err
	}
	if create {
		if w.Fields, err = o.withScope(ctx, m, w.Fields); err != nil {
			return op, err
		}
	}
	for _, name := range lists.SortedKeys(w.Fields) {
		f, v := m.fields[name], w.Fields[name]
		switch {
		case f == nil:
			return reject(name, "the object has no such field, or the user may not see it")
		case f.ReadOnly:
			return reject(name, "the field is read-only for the user")
		case create && v.IsNull():
			continue // Salesforce applies the default
		case f.Kind == connectors.FieldPerson:
			if v, err = o.personID(ctx, f, v); err != nil {
				return op, err
			}
		}
		if err := f.write(op.values, v); err != nil {
			return reject(name, err.Error())
		}
	}
	if !create {
		return op, nil
	}
	for _, name := range o.scope.NotProvided {
		if op.values[name] == nil {
			op.values[name] = notProvidedText
		}
	}
	// Assignment rules notify the new owner.
	op.id, op.assign = "", op.values["OwnerId"] == nil && !w.Quiet
	if o.scope.ExternalIDField == "" || w.Correlation == "" {
		op.method = http.MethodPost
		return op, nil
	}
	op.upsertField, op.values[o.scope.ExternalIDField] = o.scope.ExternalIDField, w.Correlation
	return op, nil
}

func (o *object) prepareComment(ctx context.Context, m *metadata, w connectors.Write) (op operation, err error) {
	op.endpoint = endpoint{method: http.MethodDelete}
	if w.Kind != connectors.WriteDeleteEntry {
		op.endpoint = endpoint{method: http.MethodPatch, sobject: o.comments.sobject}
		if op.values, err = o.commentValues(m, w); err != nil {
			return op, err
		}
	}
	if w.Kind == connectors.WriteAddEntry {
		op.method, op.values["ParentId"] = http.MethodPost, string(w.Key)
		return op, nil
	}
	entry, err := o.findEntry(ctx, w.Key, w.Collection, w.Entry.Key)
	op.id = entry.Key
	return op, err
}

func (o *object) prepareFile(ctx context.Context, m *metadata, w connectors.Write) (operation, error) {
	if w.Kind == connectors.WriteAddEntry {
		version, err := o.upload(ctx, m, w.Entry)
		if err != nil {
			return operation{}, err
		}
		document, err := o.documentOf(ctx, version)
		return operation{endpoint: endpoint{method: http.MethodPost, sobject: "ContentDocumentLink"}, entry: version, values: map[string]any{
			"ContentDocumentId": document, "LinkedEntityId": string(w.Key), "ShareType": "V", "Visibility": visibility(w.Entry.Internal),
		}}, err
	}
	entry, err := o.findEntry(ctx, w.Key, w.Collection, w.Entry.Key)
	if err != nil {
		return operation{}, err
	}
	if !entry.Author.Self { // the file may be shared with other records
		return operation{}, o.Failure(w.Kind.String(), connectors.ClassDenied, string(w.Collection), "the agent deletes only files that it uploaded")
	}
	document, err := o.documentOf(ctx, entry.Key)
	return operation{endpoint: endpoint{method: http.MethodDelete}, id: document}, err
}

// collectionRequest returns the request for operations with the same endpoint.
func collectionRequest(ops []operation) httpx.Request {
	e := ops[0].endpoint
	r := httpx.Request{
		Op: ops[0].write.Kind.String(), Method: e.method, Path: apiPath + "composite/sobjects",
		Header: http.Header{"Sforce-Auto-Assign": {strings.ToUpper(strconv.FormatBool(e.assign))}},
	}
	if e.upsertField != "" {
		r.Path += "/" + httpx.Path(e.sobject, e.upsertField)
	}
	var ids []string
	var records []map[string]any
	for _, op := range ops {
		record := map[string]any{"attributes": map[string]string{"type": e.sobject}}
		if maps.Copy(record, op.values); op.id != "" {
			record["Id"] = op.id
		}
		ids, records = append(ids, op.id), append(records, record)
	}
	if e.method == http.MethodDelete {
		r.Query = url.Values{"ids": {strings.Join(ids, ",")}, "allOrNone": {"false"}}
	} else {
		r.Body = map[string]any{"allOrNone": false, "records": records}
	}
	return r
}

// acceptsAlerts reports whether a write is saved although a duplicate rule shows an alert. By default, only a new record waits.
func (o *object) acceptsAlerts(kind connectors.WriteKind) bool {
	return o.scope.DuplicateAlerts == saveDuplicates || o.scope.DuplicateAlerts == "" && kind != connectors.WriteCreate
}

// send performs operations with the same endpoint and sets their results.
func (o *object) send(ctx context.Context, m *metadata, ops []operation) {
	r := collectionRequest(ops)
	if o.acceptsAlerts(ops[0].write.Kind) {
		// This stands for a user who saves despite an alert. A rule with the action Block still applies.
		// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/headers_duplicaterules.htm
		r.Header.Set("Sforce-Duplicate-Rule-Header", "allowSave=true")
	}
	var saved []saveResult
	_, err := o.JSON(ctx, r, &saved)
	if err == nil && (len(saved) != len(ops) || slices.ContainsFunc(saved, saveResult.incomplete)) {
		err = o.Fail(r, connectors.ClassAmbiguous, "", "the response does not have a result for each record")
	}
	if httpx.IsInvalid(err) && len(ops) > 1 {
		// One value that Salesforce cannot parse fails the whole request.
		o.send(ctx, m, ops[:len(ops)/2])
		o.send(ctx, m, ops[len(ops)/2:])
		return
	}
	for i, op := range ops {
		switch {
		case err != nil:
			op.result.Err = err
		case !*saved[i].Success && op.sobject == "ContentDocumentLink" && op.values["Visibility"] == internalUsers && refusesVisibility(saved[i].Errors):
			// An org without Experience Cloud has no internal files, and no customer sees any. With it, the default is internal.
			delete(op.values, "Visibility")
			o.send(ctx, m, []operation{op})
		case !*saved[i].Success:
			op.result.Err = o.rejection(m, op, saved[i].Errors)
		case op.write.Kind == connectors.WriteCreate:
			op.result.Key = connectors.Key(saved[i].ID)
		case op.write.Kind == connectors.WriteAddEntry:
			op.result.Key, op.result.Entry = op.write.Key, cmp.Or(op.entry, saved[i].ID)
		default:
			op.result.Key = op.write.Key
		}
	}
}

func refusesVisibility(errs []apiError) bool {
	return len(errs) == 1 && errs[0].code() == "FIELD_INTEGRITY_EXCEPTION" && strings.Contains(errs[0].Message, internalUsers)
}

func (s saveResult) incomplete() bool { return s.Success == nil || *s.Success && s.ID == "" }

// rejection returns the error for one record, with the field under the name that the write used.
func (o *object) rejection(m *metadata, op operation, errs []apiError) error {
	w := op.write
	e := o.embeddedError(httpx.Request{Op: w.Kind.String(), Body: op.values}, connectors.ClassInvalid, errs)
	if w.Collection != "" {
		// The parent is the only lookup of an entry.
		if len(errs) > 0 && (errs[0].code() == "ENTITY_IS_DELETED" || errs[0].code() == "INVALID_CROSS_REFERENCE_KEY") {
			e.Class = connectors.ClassNotFound
		}
		e.Field = string(w.Collection)
		return e
	}
	if len(errs) > 0 && errs[0].code() == "DUPLICATES_DETECTED" {
		e.Hint = "A duplicate rule blocks this record, which scope.duplicate_alerts cannot override. Link or merge the records, or exempt the agent's user from the rule."
		if o.scope.DuplicateAlerts != saveDuplicates {
			e.Hint = "A duplicate rule matches this record. Link or merge the records, or set scope.duplicate_alerts to save, which applies if the rule's action is Allow."
		}
	}
	if w.Kind == connectors.WriteCreate && e.Class == connectors.ClassNotFound { // the target of some lookup
		e.Class = connectors.ClassInvalid
	}
	for name := range w.Fields {
		if f := m.fields[name]; f != nil && slices.Contains(f.columnNames(), e.Field) {
			e.Field = name
			break
		}
	}
	e.Field = m.writtenName(w, e.Field)
	return e
}
