package github

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// typesRetry limits how often a write of an unknown type reloads the types.
const typesRetry = 10 * time.Second

// issueType is a type that an organization has defined for its issues, such as Task, Bug or Feature.
type issueType struct {
	ID      int64
	Name    string
	Enabled *bool `json:"is_enabled"`
}

// isEnabled reports whether an issue can get the type. Issues keep one that is disabled later.
func (t issueType) isEnabled() bool { return t.Enabled == nil || *t.Enabled }

// loadTypes returns the issue types of the repository. It has none if it belongs to a user, or is on an Enterprise
// Server without that feature. Some servers list them only for the organization, which takes another permission.
// https://docs.github.com/rest/orgs/issue-types
func (o *object) loadTypes(ctx context.Context) ([]issueType, error) {
	owner, _, _ := strings.Cut(o.scope.Repository, "/")
	for _, path := range []string{o.path("issue-types"), httpx.Path("orgs", owner, "issue-types")} {
		var types []issueType
		if _, err := o.JSON(ctx, httpx.Get("list issue types", path, nil), &types); !httpx.IsHidden(err) {
			return types, err
		}
	}
	return nil, nil
}

// narrow returns sel without the type if the repository has no types. A query for it would fail on an older server.
func (o *object) narrow(ctx context.Context, sel connectors.Selection) (connectors.Selection, error) {
	if !sel.HasField(fieldType) {
		return sel, nil
	}
	types, err := o.types.Get(ctx, o.loadTypes)
	if err != nil {
		return sel, err
	}
	if len(types) > 0 {
		return sel, nil
	}
	names := []string{}
	for _, f := range o.fields() {
		if f.Name != fieldType && sel.HasField(f.Name) {
			names = append(names, f.Name)
		}
	}
	sel.Fields = names
	return sel, nil
}

// describeTypes adds the repository's types to the schema's fields, or removes the field if there are none.
func (o *object) describeTypes(ctx context.Context, fields []connectors.FieldSchema) ([]connectors.FieldSchema, error) {
	types, err := o.types.GetFresh(ctx, 0, o.loadTypes)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(fields, func(f connectors.FieldSchema) bool { return f.Name == fieldType })
	if len(types) == 0 {
		return slices.Delete(fields, i, i+1), nil
	}
	f := &fields[i]
	f.ValueIDs = map[string]string{}
	for _, t := range lists.Filter(types, issueType.isEnabled) {
		f.Values, f.ValueIDs[t.Name] = append(f.Values, t.Name), strconv.FormatInt(t.ID, 10)
	}
	return fields, nil
}

// encodeType adds a type to the plan, or its removal for "".
func (o *object) encodeType(ctx context.Context, p *plan, name string) error {
	matches := func(t issueType) bool { return t.isEnabled() && strings.EqualFold(t.Name, name) }
	maxAge := metadataTTL
	if name != "" && !slices.ContainsFunc(o.types.Peek(), matches) {
		maxAge = typesRetry
	}
	types, err := o.types.GetFresh(ctx, maxAge, o.loadTypes)
	switch {
	case err != nil:
		return err
	case name == "" && len(types) == 0:
	case name == "":
		p.members[fieldType] = nil
	case len(types) == 0:
		return o.Rejected(p.op, fieldType, "in GitHub, only the repositories of an organization have issue types, and this one has none")
	case !slices.ContainsFunc(types, matches):
		names := lists.Map(lists.Filter(types, issueType.isEnabled), func(t issueType) string { return t.Name })
		return o.Rejected(p.op, fieldType, "the organization in GitHub has no such issue type; it has "+strings.Join(names, ", "))
	default:
		p.members[fieldType] = lists.Find(types, matches).Name
	}
	return nil
}
