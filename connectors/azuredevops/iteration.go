package azuredevops

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// fieldIterationName is the last part of fieldIteration. A path begins with the project, so that no other system has the same.
// It is empty for the root, which stands for the backlog.
const fieldIterationName = "iteration"

// forbiddenInNode is from https://learn.microsoft.com/azure/devops/organizations/settings/naming-restrictions.
const forbiddenInNode = `\/$?*:"&><#%|+`

func iterationName(path string) string {
	if i := strings.LastIndex(path, `\`); i >= 0 {
		return path[i+1:]
	}
	return ""
}

// listNodes returns the paths of the project's areas and iterations, by field.
func (o *object) listNodes(ctx context.Context) (map[string][]string, error) {
	const maxDepth = "14"
	r := o.getRequest("list areas and iterations", o.wit("classificationnodes"), "$depth", maxDepth)
	roots, err := list[node](ctx, o.connection, r)
	paths := map[string][]string{}
	for _, root := range roots {
		if root.StructureType == "area" {
			paths[fieldArea] = root.paths("")
		} else {
			paths[fieldIteration] = root.paths("")
		}
	}
	return paths, err
}

// iterationItems returns the iterations with their paths as ids.
func iterationItems(paths []string) (items []lookup.Item) {
	for _, path := range paths {
		items = append(items, lookup.Item{ID: path, Name: iterationName(path)})
	}
	return items
}

func (o *object) iterations() *lookup.Directory {
	return o.directories.Directory(o.env, "iterations/"+strings.ToLower(o.scope.Project), lookup.Source{
		Noun: fieldIterationName, Owner: "project " + o.scope.Project, Unique: true,
		List: func(ctx context.Context) ([]lookup.Item, error) {
			paths, err := o.listNodes(ctx)
			return iterationItems(paths[fieldIteration]), err
		},
		Create: func(ctx context.Context, name string) (string, error) {
			if strings.ContainsAny(name, forbiddenInNode) {
				return "", o.Invalid(fieldIterationName, "the name of an iteration cannot contain any of "+forbiddenInNode+"; map it to another")
			}
			r := o.request("create iteration", http.MethodPost, o.wit("classificationnodes", "iterations"))
			r.Body = map[string]string{"name": name}
			_, err := o.JSON(ctx, r, &node{})
			return o.scope.Project + `\` + name, err
		},
	})
}

// describeNodes returns the fields of a schema with the areas and the iterations.
func (o *object) describeNodes(ctx context.Context, table schema.Table) (schema.Table, error) {
	paths, err := o.listNodes(ctx)
	if err != nil {
		return nil, err
	}
	for i := range table {
		switch f := &table[i].FieldSchema; f.Name {
		case fieldIteration:
			f.Values, f.Lookup = paths[f.Name], &connectors.Lookup{Noun: "iteration path"}
		case fieldArea:
			f.Values, f.Lookup = nil, &connectors.Lookup{Noun: "area path"}
			for _, path := range paths[f.Name] {
				if o.scope.Area == "" || isUnder(path, o.scope.Area) {
					f.Values = append(f.Values, path)
				} else {
					f.Lookup.Retired = append(f.Lookup.Retired, path)
				}
			}
		}
	}
	name := connectors.FieldSchema{Name: fieldIterationName, Label: "Iteration", Kind: connectors.FieldEnum}
	lookup.Describe(&name, fieldIterationName, iterationItems(paths[fieldIteration]))
	name.Lookup.Creatable, name.Lookup.Aliases = true, []string{fieldIteration}
	return append(table, schema.Field{FieldSchema: name}), nil
}

// resolveIteration returns the fields of a write with the iteration's path in place of its name.
func (o *object) resolveIteration(ctx context.Context, w connectors.Write) (map[string]value.Value, error) {
	name, named := w.Fields[fieldIterationName]
	if !named {
		return w.Fields, nil
	}
	path, err := o.iterations().IDs(ctx, fieldIterationName, name, slices.Contains(w.CreateMissing, fieldIterationName))
	if err != nil {
		return nil, err
	}
	fields := maps.Clone(w.Fields)
	delete(fields, fieldIterationName)
	if !path.IsNull() {
		fields[fieldIteration] = path
	} else if w.Kind == connectors.WriteUpdate {
		fields[fieldIteration] = value.Text(o.scope.Project)
	}
	return fields, nil
}

// blameIteration makes the rejection of a path that resolveIteration has set name the field of the write.
func (o *object) blameIteration(err error, w connectors.Write) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if _, named := w.Fields[fieldIterationName]; !ok || !named || e.Field != fieldIteration {
		return err
	}
	return o.iterations().Refused(err, fieldIterationName)
}
