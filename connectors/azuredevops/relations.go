package azuredevops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	relHyperlink  = "Hyperlink"
	relAttachment = "AttachedFile"
)

// linkField presents the relations of one type as a field.
type linkField struct {
	name, label, rel string
	kind             connectors.FieldKind
}

func linkFields() []linkField {
	return []linkField{
		{"parent", "Parent", "System.LinkTypes.Hierarchy-Reverse", connectors.FieldRef},
		{"children", "Child", "System.LinkTypes.Hierarchy-Forward", connectors.FieldRefs},
		{"related", "Related", "System.LinkTypes.Related", connectors.FieldRefs},
		{"predecessors", "Predecessor", "System.LinkTypes.Dependency-Reverse", connectors.FieldRefs},
		{"successors", "Successor", "System.LinkTypes.Dependency-Forward", connectors.FieldRefs},
	}
}

func isLinkField(name string) bool {
	return slices.ContainsFunc(linkFields(), func(l linkField) bool { return l.name == name })
}

// linksOf returns the link fields that a write changes.
func linksOf(w connectors.Write) []linkField {
	return slices.DeleteFunc(linkFields(), func(l linkField) bool {
		_, set := w.Fields[l.name]
		_, changed := w.Deltas[l.name]
		return !set && !changed
	})
}

func (l linkField) targets(relations []relation) (ids []string) {
	for _, r := range relations {
		if r.Rel == l.rel {
			ids = append(ids, r.target())
		}
	}
	return ids
}

func (l linkField) value(w *workItem) value.Value {
	ids := l.targets(w.Relations)
	if l.kind == connectors.FieldRef && len(ids) > 0 {
		return value.Text(ids[0])
	}
	return connectors.SetOf(ids)
}

// wanted returns the targets of the field after a write.
func (l linkField) wanted(w connectors.Write, current []string) ([]string, error) {
	v, ok := w.Fields[l.name]
	if !ok {
		v = w.Deltas[l.name].Apply(connectors.SetOf(current))
	}
	var ids []string
	switch {
	case v.IsNull():
	case l.kind == connectors.FieldRef && v.Kind() == value.KindText:
		ids = []string{v.AsText()}
	case l.kind == connectors.FieldRefs && v.Kind() == value.KindList:
		ids = connectors.Elements(v)
	default:
		return nil, fmt.Errorf("the value is %s, want %s", v.Kind(), l.kind)
	}
	if slices.ContainsFunc(ids, func(id string) bool { return !schema.IsID(id) }) {
		return nil, errors.New("a link must be the ID of a work item")
	}
	return ids, nil
}

func addRelation(rel, url, comment string) operation {
	v := map[string]any{"rel": rel, "url": url}
	if comment != "" {
		v["attributes"] = map[string]string{"comment": comment}
	}
	return operation{"add", "/relations/-", v}
}

func removeRelation(index int) operation {
	return operation{Op: "remove", Path: fmt.Sprint("/relations/", index)}
}

// linkOperations returns the operations that apply the link fields of a write.
func (o *object) linkOperations(w connectors.Write, current []relation) ([]operation, error) {
	var removals, additions []operation
	wanted := map[string][]string{}
	for _, l := range linksOf(w) {
		before := l.targets(current)
		ids, err := l.wanted(w, before)
		if err != nil {
			return nil, o.Invalid(l.name, err.Error())
		}
		wanted[l.rel] = ids
		for _, id := range ids {
			if !slices.Contains(before, id) {
				additions = append(additions, addRelation(l.rel, o.baseURL+"/_apis/wit/workItems/"+id, ""))
			}
		}
	}
	for i, r := range slices.Backward(current) { // from the end, so that the indexes stay valid
		if ids, written := wanted[r.Rel]; written && !slices.Contains(ids, r.target()) {
			removals = append(removals, removeRelation(i))
		}
	}
	return append(removals, additions...), nil
}

// SetLink implements connectors.Linker with a hyperlink whose comment ends with the link's ID.
func (o *object) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	const maxURLLength = 2083
	suffix := " [entente:" + link.ID + "]"
	if link.URL == "" || len(link.URL) > maxURLLength || len(suffix) > maxStringLength/2 {
		return o.NoLink("a hyperlink needs a URL of at most 2083 characters and a short ID")
	}
	title := link.Title()
	comment := strings.ToValidUTF8(title[:min(len(title), maxStringLength-len(suffix))], "") + suffix
	_, err := o.modify(ctx, connectors.Write{Key: key, Quiet: true}, func(item *workItem) ([]operation, error) {
		var ops []operation
		exists := false
		for i, r := range slices.Backward(item.Relations) {
			ours := r.Rel == relHyperlink && strings.HasSuffix(r.Attributes.Comment, suffix)
			if ours && (r.URL != link.URL || r.Attributes.Comment != comment) {
				ops = append(ops, removeRelation(i))
			} else if r.Rel == relHyperlink && r.URL == link.URL {
				exists = true // possibly by a user; a work item cannot have a URL twice
			}
		}
		if !exists {
			ops = append(ops, addRelation(relHyperlink, link.URL, comment))
		}
		return ops, nil
	})
	return err
}
