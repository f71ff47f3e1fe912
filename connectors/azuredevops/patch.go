package azuredevops

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const patchMediaType = "application/json-patch+json"

// operation is one step of a JSON Patch (RFC 6902).
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

func testRev(rev int) operation { return operation{"test", "/rev", rev} }

// itemState is the part of a revision on which a patch of its fields depends.
type itemState struct {
	rev     int
	filled  []string // the fields that have a value
	formats map[string]string

	typeName, state string
}

func stateOf(w *workItem) itemState {
	return itemState{
		rev: w.Rev, filled: slices.DeleteFunc(slices.Collect(maps.Keys(w.Fields)), isComputed), formats: w.MultilineFieldsFormat,
		typeName: w.text(fieldType), state: w.text(fieldState),
	}
}

const quietParameter = "suppressNotifications"

// patchRequest returns the call that changes w.Key, or creates a work item of the type in w.Fields.
func (o *object) patchRequest(w connectors.Write, ops []operation) httpx.Request {
	r := o.request("update work item "+string(w.Key), http.MethodPatch, o.wit("workitems", string(w.Key)), "$expand", "relations")
	if w.Kind == connectors.WriteCreate {
		r.Op, r.Method, r.Path = "create a work item", http.MethodPost, o.wit("workitems", "$"+w.Fields[fieldType].AsText())
	}
	if w.Quiet && !o.mustNotify.Load() {
		r.Query.Set(quietParameter, "true")
	}
	if w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Comments && w.Entry.Author != "" {
		r.Query.Set("bypassRules", "true") // for System.ChangedBy
	}
	r.Body, r.ContentType = ops, patchMediaType
	return r
}

// updateOperations converts an update of a work item that was just read.
func (o *object) updateOperations(ctx context.Context, w connectors.Write, item *workItem) ([]operation, error) {
	fitted := w
	var err error
	if fitted.Fields, err = o.fitToType(ctx, w, stateOf(item)); err != nil {
		return nil, err
	}
	ops, err := o.operations(ctx, fitted, stateOf(item), item.Relations)
	if err != nil {
		return nil, err
	}
	more, err := o.descriptionOperations(ctx, w, item)
	return append(ops, more...), err
}

// operations converts a create or an update whose fields are those of fitToType. A create has the zero state and no relations.
func (o *object) operations(ctx context.Context, w connectors.Write, state itemState, relations []relation) ([]operation, error) {
	for name := range w.Deltas {
		if !slices.Contains(o.Capabilities().Deltas, name) {
			return nil, o.Invalid(name, "the field cannot be changed by a delta")
		}
	}
	var err error
	if w.Fields, err = o.resolveIteration(ctx, w); err != nil {
		return nil, err
	}
	var ops []operation
	for _, name := range lists.SortedKeys(w.Fields) {
		if isLinkField(name) || name == fieldType && w.Kind == connectors.WriteCreate { // the type is in the path of a create
			continue
		}
		f, err := o.writableField(ctx, name)
		if err != nil {
			return nil, err
		}
		more, err := o.fieldOperations(f, w.Fields[name], state)
		if err != nil {
			return nil, err
		}
		ops = append(ops, more...)
	}
	area, named := w.Fields[fieldArea]
	switch create := w.Kind == connectors.WriteCreate; {
	case o.scope.Area == "":
	case create && area.IsNull():
		ops = append(ops, operation{"add", "/fields/" + fieldArea, o.scope.Area})
	case named && !isUnder(area.AsText(), o.scope.Area):
		return nil, o.Invalid(fieldArea, "the area is outside the synced one")
	}
	links, err := o.linkOperations(w, relations)
	if err != nil {
		return nil, err
	}
	return append(ops, links...), nil
}

func (o *object) writableField(ctx context.Context, name string) (schema.Field, error) {
	m, err := o.metadataWith(ctx, func(m *metadata) bool {
		_, known := m.fields.Lookup(name)
		return known
	})
	if err != nil {
		return schema.Field{}, err
	}
	f, ok := m.fields.Lookup(name)
	switch {
	case !ok:
		return f, o.Invalid(name, "no work item type of the project has this field")
	case f.ReadOnly:
		return f, o.Invalid(name, "the field is read-only")
	}
	return f, nil
}

func (o *object) fieldOperations(f schema.Field, v value.Value, state itemState) ([]operation, error) {
	raw, err := f.Encode(v)
	if err != nil {
		return nil, o.Invalid(f.Name, err.Error())
	}
	path, filled := "/fields/"+f.Name, slices.Contains(state.filled, f.Name)
	switch empty := raw == nil || raw == ""; {
	case empty && !filled:
		return nil, nil
	case f.Name == fieldTags && filled: // "add" would keep the current tags
		return []operation{{"replace", path, raw}}, nil
	case empty:
		return []operation{{Op: "remove", Path: path}}, nil
	case f.Format == connectors.FormatHTML && formatOf(state.formats[f.Name]) == connectors.FormatMarkdown:
		// A user has switched this field to Markdown, and it cannot be switched back.
		if raw, err = markup.Read(markup.HTML, v.AsText()); err != nil {
			return nil, o.Invalid(f.Name, "the text cannot be converted to Markdown, the format of this work item's field")
		}
	case f.Format != connectors.FormatMarkdown:
		return []operation{{"add", path, raw}}, nil
	}
	return []operation{{"add", path, raw}, {"add", "/multilineFieldsFormat/" + f.Name, "Markdown"}}, nil
}
