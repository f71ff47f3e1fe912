package azuredevops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// standardTextFields returns the large text fields of Microsoft's processes.
func standardTextFields() []string {
	return []string{
		fieldDescription, fieldSystemDescription, fieldReproSteps, "Microsoft.VSTS.TCM.SystemInfo",
		"Microsoft.VSTS.Common.AcceptanceCriteria", "Microsoft.VSTS.Common.Resolution",
	}
}

// editableSystemFields returns the System fields that a user can set. The API does not
// mark all others as read-only.
func editableSystemFields() []string {
	return []string{fieldArea, "System.AssignedTo", fieldSystemDescription, fieldIteration, fieldReason, fieldState, fieldTags, fieldTitle, fieldType}
}

// standardFields returns the editable fields of Microsoft's processes. Capabilities must
// name the fields with a history without a call, and cannot claim all: links have none.
func standardFields() []string {
	names := slices.Concat(editableSystemFields(), standardTextFields())
	for group, list := range map[string]string{
		"Build":      "FoundIn IntegrationBuild",
		"Common":     "Activity BacklogPriority BusinessValue Priority ResolvedReason Risk Severity StackRank TimeCriticality ValueArea",
		"Scheduling": "CompletedWork DueDate Effort FinishDate OriginalEstimate RemainingWork StartDate StoryPoints TargetDate",
	} {
		for name := range strings.FieldsSeq(list) {
			names = append(names, "Microsoft.VSTS."+group+"."+name)
		}
	}
	return lists.SortedSet(names)
}

// isComputed reports whether Azure DevOps maintains a field. WEF_ fields belong to boards.
func isComputed(name string) bool {
	return strings.HasPrefix(name, "System.") && !slices.Contains(editableSystemFields(), name) || strings.HasPrefix(name, "WEF_")
}

// metadata describes the work item types that sync.
type metadata struct {
	types  []itemType   // not empty; the first is the default for a create
	fields schema.Table // of all types, without links
	selfID string
}

// fieldDefinition is a field of the organization.
type fieldDefinition struct {
	ReferenceName, Name, Type                 string
	ReadOnly, IsIdentity, IsPicklistSuggested bool
}

// fieldUsage is a field as one work item type uses it.
type fieldUsage struct {
	ReferenceName  string
	AlwaysRequired bool
	DefaultValue   any
	AllowedValues  []any
}

func (o *object) loadMetadata(ctx context.Context) (*metadata, error) {
	selfID, err := o.selfID(ctx)
	if err != nil {
		return nil, err
	}
	definitions, err := list[fieldDefinition](ctx, o.connection, o.getRequest("list fields", o.wit("fields")))
	if err != nil {
		return nil, err
	}
	types, err := o.loadTypes(ctx)
	if err != nil {
		return nil, err
	}
	m := &metadata{types: types, selfID: selfID}
	for _, d := range definitions {
		if usage, used := combinedUsage(types, d.ReferenceName); used && !isOmitted(d.ReferenceName) {
			m.fields = append(m.fields, newField(d, usage, o.format))
		}
	}
	description := newField(fieldDefinition{ReferenceName: fieldDescription, Name: "Description or repro steps", Type: "html"}, fieldUsage{}, o.format)
	description.Custom = false
	m.fields = append(m.fields, description)
	for i := range m.fields {
		switch f := &m.fields[i].FieldSchema; f.Name {
		case fieldType:
			f.Kind, f.ReadOnly, f.MaxLength, f.Syntax = connectors.FieldEnum, false, 0, connectors.Syntax{}
			enabled := lists.Without(types, func(t itemType) bool { return t.IsDisabled })
			f.Values = lists.Map(enabled, func(t itemType) string { return t.Name })
		case fieldState:
			f.Categories = stateCategories(types)
		case "Microsoft.VSTS.Common.Priority":
			f.Categories = category.Priorities(f, category.HighestFirst)
		}
	}
	return m, nil
}

// combinedUsage returns how the types use a field together. It allows the values that any type allows, and is
// required only if every type requires it and has no default. used is false if no type has the field.
func combinedUsage(types []itemType, field string) (combined fieldUsage, used bool) {
	combined.AlwaysRequired = true
	isFree := false
	for _, t := range types {
		usage := t.usage(field)
		combined.AlwaysRequired = combined.AlwaysRequired && (t.IsDisabled || usage.AlwaysRequired && usage.DefaultValue == nil)
		if usage.ReferenceName == "" {
			continue
		}
		used, isFree = true, isFree || len(usage.AllowedValues) == 0
		for _, v := range usage.AllowedValues {
			if !slices.Contains(combined.AllowedValues, any(fmt.Sprint(v))) {
				combined.AllowedValues = append(combined.AllowedValues, fmt.Sprint(v))
			}
		}
	}
	if isFree {
		combined.AllowedValues = nil
	}
	return combined, used
}

// metadataWith returns the metadata for a write. It loads them again, within limits, if they lack a name that the write has.
func (o *object) metadataWith(ctx context.Context, isKnown func(*metadata) bool) (*metadata, error) {
	maxAge := metadataTTL
	if m := o.metadata.Peek(); m != nil && !isKnown(m) {
		maxAge = metadataRetry
	}
	m, err := o.metadata.GetFresh(ctx, maxAge, o.loadMetadata)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	return m, nil
}

// isOmitted reports whether a field is left out because responses do not reliably include it.
func isOmitted(name string) bool {
	kept := []string{fieldChangedBy, fieldChangedDate, fieldCreatedBy, fieldCreatedDate, fieldProject, "System.BoardColumn", "System.BoardLane"}
	return isComputed(name) && !slices.Contains(kept, name)
}

func newField(d fieldDefinition, usage fieldUsage, format connectors.TextFormat) schema.Field {
	name := d.ReferenceName
	f := schema.Field{FieldSchema: connectors.FieldSchema{
		Name: name, Label: d.Name, Kind: connectors.FieldText, ReadOnly: d.ReadOnly || isComputed(name),
		Custom: !strings.HasPrefix(name, "System.") && !strings.HasPrefix(name, "Microsoft.VSTS."),
	}}
	// Of the System fields only the title has no default.
	f.Required = name == fieldTitle || usage.AlwaysRequired && !strings.HasPrefix(name, "System.")
	switch {
	case name == fieldTags:
		f.Kind, f.Codec = connectors.FieldSet, schema.Codec{Decode: decodeTags, Encode: encodeTags}
		// An emoji in a tag is refused with TF401407.
		f.MaxLength, f.Syntax = maxTagLength, connectors.Syntax{SingleLine: true, Forbidden: ",;", NoEmoji: true, UTF16: true}
	case d.IsIdentity || d.Type == "identity":
		f.Kind = connectors.FieldPerson
		f.Codec.Decode = func(raw any) (value.Value, error) { return schema.Text(identityOf(raw).person().Ref()), nil }
	case d.Type == "treePath" || len(usage.AllowedValues) > 0 && !d.IsPicklistSuggested && d.Type != "boolean":
		f.Kind = connectors.FieldEnum
		for _, v := range usage.AllowedValues {
			f.Values = append(f.Values, fmt.Sprint(v))
		}
	case d.Type == "html":
		f.Kind, f.Format, f.MaxLength = connectors.FieldRichText, format, maxTextLength
	case d.Type == "plainText":
		f.MaxLength = maxTextLength
	case slices.Contains([]string{"integer", "double", "picklistInteger", "picklistDouble"}, d.Type):
		f.Kind = connectors.FieldNumber
	case d.Type == "boolean":
		f.Kind = connectors.FieldBool
	case d.Type == "dateTime":
		f.Kind = connectors.FieldTime
	default:
		f.MaxLength, f.Syntax = maxStringLength, connectors.Syntax{SingleLine: true, UTF16: true}
	}
	return f
}

// maxTagLength is from https://learn.microsoft.com/azure/devops/organizations/settings/naming-restrictions.
const maxTagLength = 400

func decodeTags(raw any) (value.Value, error) {
	text, ok := raw.(string)
	if !ok {
		return value.Null(), errors.New("want a JSON string")
	}
	return connectors.SetOf(lists.Map(strings.Split(text, ";"), strings.TrimSpace)), nil
}

var encodeTags = schema.JoinedEncoder("; ", func(tag string) bool { return !strings.ContainsAny(tag, ",;") },
	"a tag cannot contain a comma or a semicolon")

// unescapeMarkdown undoes the HTML escaping that Azure DevOps applies to Markdown too,
// where it would break quotes and code.
func unescapeMarkdown(text string) string {
	return strings.NewReplacer("&lt;", "<", "&gt;", ">", "&quot;", `"`, "&amp;", "&").Replace(text)
}

// formatOf converts the name of a format in a response. HTML is the default.
func formatOf(name string) connectors.TextFormat {
	if strings.EqualFold(name, "markdown") {
		return connectors.FormatMarkdown
	}
	return connectors.FormatHTML
}

// decode converts a field's JSON. format is the work item's format for that field.
func (c *connection) decode(f schema.Field, raw any, format string) (value.Value, error) {
	v, err := f.Decode(raw)
	if err != nil {
		return v, &connectors.Error{Class: connectors.ClassMalformed, System: c.env.Name, Op: "read", Field: f.Name, Message: err.Error()}
	}
	if f.Kind != connectors.FieldRichText || v.IsNull() {
		return v, nil
	}
	if formatOf(format) == connectors.FormatMarkdown {
		v = value.Text(unescapeMarkdown(v.AsText()))
	}
	if formatOf(format) != f.Format {
		v = connectors.Formatted(v.AsText(), formatOf(format))
	}
	return v, nil
}
