package stripe

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// correlationKey is the metadata key of Write.Correlation.
const correlationKey = ownMetadata + "id"

// writable is the common part of customers and products.
type writable struct{ resource }

func newWritable(r resource) writable {
	r.log = newEventLog(r.connection, r.kind, r.fields)
	return writable{r}
}

// Capabilities implements connectors.Object.
func (r *writable) Capabilities() connectors.Capabilities {
	c := r.resource.Capabilities()
	c.History, c.HistoryExpires, c.Correlation, c.DeleteEvidence = true, true, true, true
	c.Deletes = r.name == typeCustomer
	c.Quiet = true // Stripe sends no e-mail about these changes
	for _, f := range r.log.fields {
		c.HistoryFields = append(c.HistoryFields, f.Name)
	}
	return c
}

// encode validates a create or an update and returns its parameters.
func (r *writable) encode(w connectors.Write) (url.Values, error) {
	op := w.Kind.String() + " " + r.name
	if w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate || len(w.Deltas) > 0 {
		return nil, r.Rejected(op, "", "Stripe does not support this operation on a "+r.name)
	}
	if w.Kind == connectors.WriteUpdate && !keySyntax.MatchString(string(w.Key)) {
		return nil, r.notFound(op)
	}
	form := r.expansion("")
	if form == nil {
		form = url.Values{}
	}
	for _, name := range lists.SortedKeys(w.Fields) {
		f := lists.Find(r.fields, func(f field) bool { return f.Name == name })
		if f.write == nil {
			return nil, r.Rejected(op, name, "the field does not exist or is read-only")
		}
		if w.Kind == connectors.WriteCreate && w.Fields[name].IsNull() {
			continue
		}
		if err := f.write(form, w.Fields[name]); err != nil {
			return nil, r.Rejected(op, name, err.Error())
		}
	}
	return form, nil
}

// create adds a record. A repetition within 24 hours returns the same one.
func (r *writable) create(ctx context.Context, correlation string, form url.Values) (node, error) {
	op := "create " + r.name
	maps.DeleteFunc(form, func(name string, _ []string) bool { return form.Get(name) == "" })
	if correlation != "" {
		form.Set(metadataParam(correlationKey), correlation)
		n, replayed, err := r.call(ctx, r.newPost(op, digest(r.kind+form.Encode()), form, r.collection))
		if !replayed {
			return n, err
		}
		// The stored response is out of date, and may be of a record that was deleted since. It may
		// also be an error, after which the agent has looked for the record in vain.
		if err == nil {
			n, err = r.fetch(ctx, connectors.Key(n.id()), r.expansion(""))
			if !httpx.IsNotFound(err) && n["deleted"] != true {
				return n, httpx.Ambiguous(err)
			}
		}
	}
	n, _, err := r.call(ctx, r.newPost(op, rand.Text(), form, r.collection))
	return n, err
}

func (r *writable) update(ctx context.Context, key connectors.Key, form url.Values) (node, error) {
	defer r.log.invalidate(key)
	return r.post(ctx, "update "+r.name, form, r.collection, string(key))
}

// result converts the response to a create or an update.
func (r *writable) result(ctx context.Context, w connectors.Write, n node, err error) (result connectors.WriteResult) {
	if err != nil {
		return connectors.WriteResult{Err: r.nameField(w, err)}
	}
	result.Key = connectors.Key(n.id())
	if records, err := r.records(ctx, n); err == nil { // otherwise the agent reads the record
		result.Record = &records[0]
	}
	return result
}

// nameField replaces the parameter in an error with the written field that it belongs to.
func (r *writable) nameField(w connectors.Write, err error) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Status == 0 {
		return err
	}
	param := e.Field
	e.Field = ""
	for _, f := range r.fields {
		if _, written := w.Fields[f.Name]; written && (param == f.param || strings.HasPrefix(param, f.param+"[")) {
			e.Field = f.Name
		}
	}
	return err
}
