package azuredevops

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/anonymous"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// node is an area or an iteration.
type node struct {
	Name, StructureType string
	Children            []node
}

// paths returns the values of a path field. The member "path" of a node has another form.
func (n node) paths(prefix string) []string {
	paths := []string{prefix + n.Name}
	for _, child := range n.Children {
		paths = append(paths, child.paths(prefix+n.Name+`\`)...)
	}
	return paths
}

// Discover implements connectors.Discoverer.
func (o *object) Discover(ctx context.Context) (connectors.Schema, error) {
	o.roles.Invalidate()
	m, err := o.metadata.GetFresh(ctx, 0, o.loadMetadata)
	if err != nil {
		return connectors.Schema{}, err
	}
	table, err := o.describeNodes(ctx, slices.Clone(m.fields))
	if err != nil {
		return connectors.Schema{}, err
	}
	for _, l := range linkFields() {
		table = append(table, schema.Field{FieldSchema: connectors.FieldSchema{Name: l.name, Label: l.label, Kind: l.kind}})
	}
	// The project's visibility is readable only with a scope that the token may lack. Anonymous users of a public
	// project can make the calls that have the project in their path.
	// https://learn.microsoft.com/azure/devops/extend/develop/public-project
	s := table.Schema()
	s.Public, err = anonymous.CanRead(ctx, o.env, o.getRequest("", o.wit("workitemtypes", m.types[0].Name)), "name")
	return s, err
}

// Check implements connectors.Checker. The query fails for an unknown area or a bad condition.
func (o *object) Check(ctx context.Context) error {
	if _, err := o.loadMetadata(ctx); err != nil {
		return err
	}
	_, err := o.queryScope(ctx, "", 0, 1)
	return withField(err, "scope")
}

// CheckWrites implements connectors.WriteChecker.
func (o *object) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	m, err := o.metadata.Get(ctx, o.loadMetadata)
	if err != nil {
		return "", err
	}
	for _, name := range needs.Fields {
		if f, ok := m.fields.Lookup(name); ok && f.ReadOnly {
			return "", o.Invalid(name, "the field is read-only")
		}
	}
	// A broken rule, such as a missing required field, shows that the permission exists.
	err = o.DryRun(ctx, connectors.Write{Kind: connectors.WriteCreate, Fields: map[string]value.Value{fieldTitle: value.Text("Entente check")}})
	if err != nil && !httpx.IsInvalid(err) {
		return "", err
	}
	var unchecked string
	var errDeletes error
	if needs.Deletes {
		unchecked, errDeletes = o.checkDeletes(ctx)
	}
	if needs.CreatesValues(fieldIterationName) {
		unchecked = strings.TrimSuffix(`the permission "Create child nodes" for iterations, to create missing ones; `+unchecked, "; ")
	}
	return unchecked, errDeletes
}

// checkDeletes evaluates the permission WORK_ITEM_DELETE in the security namespace Project.
func (o *object) checkDeletes(ctx context.Context) (string, error) {
	const namespace, permission = "52d39943-cb85-4d7f-8fa8-c6baac873819", "8192"
	id, err := o.projectID(ctx)
	if err != nil {
		return "", err
	}
	r := o.getRequest("check permissions", httpx.Path("_apis", "permissions", namespace, permission),
		"tokens", "$PROJECT:vstfs:///Classification/TeamProject/"+strings.ToLower(id))
	granted, err := list[bool](ctx, o.connection, r)
	switch {
	case httpx.IsDenied(err):
		return "the permission to delete work items, because the token may not read permissions", nil
	case err != nil:
		return "", err
	case !slices.Contains(granted, true):
		return "", o.Fail(r, connectors.ClassDenied, "", `the account lacks the project permission "Delete and restore work items"`)
	}
	return "", nil
}
