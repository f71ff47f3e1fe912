package azuredevops

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// fieldDescription is the text that a work item's form shows first: fieldReproSteps for a bug, and otherwise fieldSystemDescription.
	fieldDescription       = "description"
	fieldSystemDescription = "System.Description"
	fieldReproSteps        = "Microsoft.VSTS.TCM.ReproSteps"
)

// descriptionField returns the field that the type's form shows as the description.
func (t itemType) descriptionField() string {
	isBug := strings.EqualFold(t.Name, "Bug") || strings.HasSuffix(t.ReferenceName, ".Bug")
	if isBug && t.usage(fieldReproSteps).ReferenceName != "" {
		return fieldReproSteps
	}
	return fieldSystemDescription
}

// withDescription returns copies of a work item and its timeline that have fieldDescription too, and the field that holds it.
//
// A user's change of type leaves the text in the old type's field, which the form then hides. That field remains the
// description until the new type's field gets a text, so that the change does not erase the description elsewhere.
func (m *metadata) withDescription(w *workItem, t timeline) (described *workItem, history timeline, holder string) {
	history = t
	history.steps = slices.Clone(t.steps)
	fields := map[string]storedValue{}
	var shown storedValue
	for i, s := range t.steps {
		for _, change := range s.changes {
			fields[change.field] = change.new
		}
		typeName, _ := fields[fieldType].raw.(string)
		if own := m.typeNamed(typeName).descriptionField(); i == 0 || fields[own].raw != nil {
			holder = own
		}
		next := storedValue{fields[holder].raw, cmp.Or(fields[holder].format, w.MultilineFieldsFormat[holder], "html")}
		if !reflect.DeepEqual(shown.raw, next.raw) {
			history.steps[i].changes = append(slices.Clip(s.changes), fieldChange{fieldDescription, shown, next})
		}
		shown = next
	}
	described = new(*w)
	described.Fields = maps.Clone(w.Fields)
	described.Fields[fieldDescription] = w.Fields[holder]
	described.MultilineFieldsFormat = map[string]string{fieldDescription: w.MultilineFieldsFormat[holder]}
	maps.Copy(described.MultilineFieldsFormat, w.MultilineFieldsFormat)
	return described, history, holder
}

// needsDescription reports whether an update depends on the field that holds the description now.
func needsDescription(w connectors.Write) bool {
	text, written := w.Fields[fieldDescription]
	return written && text.AsText() == "" || !written && !w.Fields[fieldType].IsNull()
}

// descriptionOperations returns what an update needs if the description is not in the field of the resulting type.
// A change of type copies the text to that field, and an empty description clears the text where it is.
func (o *object) descriptionOperations(ctx context.Context, w connectors.Write, item *workItem) ([]operation, error) {
	if !needsDescription(w) {
		return nil, nil
	}
	m, err := o.metadata.Get(ctx, o.loadMetadata)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	t, err := o.timelineOf(ctx, item)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	_, _, holder := m.withDescription(item, t)
	own := m.typeNamed(cmp.Or(w.Fields[fieldType].AsText(), item.text(fieldType))).descriptionField()
	if _, written := w.Fields[own]; written || holder == own {
		return nil, nil
	}
	f, _ := m.fields.Lookup(fieldDescription)
	if _, cleared := w.Fields[fieldDescription]; cleared {
		f.Name = holder
		return o.fieldOperations(f, value.Null(), stateOf(item))
	}
	format := item.MultilineFieldsFormat[holder]
	f.Name, f.Format = own, formatOf(format)
	text, err := o.decode(f, item.Fields[holder], format)
	if err != nil {
		return nil, err
	}
	return o.fieldOperations(f, text, stateOf(item))
}
