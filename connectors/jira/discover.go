package jira

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Discover implements connectors.Discoverer. Options and required fields are those
// of the create screen of Scope.IssueType. The edit screen is that of one of its open issues.
func (o *object) Discover(ctx context.Context) (connectors.Schema, error) {
	o.customFields.Invalidate()
	o.linkFields.Invalidate()
	table, err := o.fields(ctx, nil)
	if err != nil {
		return connectors.Schema{}, err
	}
	types, typeID, err := o.issueTypes(ctx)
	if err != nil {
		return connectors.Schema{}, err
	}
	screen, err := o.createScreen(ctx, typeID)
	if err != nil {
		return connectors.Schema{}, err
	}
	editScreen, err := o.editScreen(ctx, typeID)
	if err != nil {
		return connectors.Schema{}, err
	}
	if len(editScreen) == 0 {
		editScreen = screen // most projects have one screen for both
	}
	var result connectors.Schema
	if result.Public, err = o.isPublic(ctx); err != nil {
		return connectors.Schema{}, err
	}
	if result.Customers, err = o.isServiceProject(ctx); err != nil {
		return connectors.Schema{}, err
	}
	for _, name := range lists.SortedKeys(table) {
		id := table[name].id
		f, meta := table[name].FieldSchema, screen[id]
		// Jira supplies the reporter, and the connector the others.
		supplied := name == "reporter" || name == fieldIssueType || name == fieldRequestType || table[name].customType == epicNameType
		f.Required = f.Required || meta.Required && !meta.HasDefaultValue && !supplied
		switch {
		case name == fieldStatus:
			f.Values, f.ValueIDs, f.Categories = statusNames(types), statusIDs(types), statusCategories(types, typeID)
			if result.Customers { // the stock workflows of a service project have no transition from Closed
				f.Irreversible = f.Categories[connectors.CategoryClosed]
			}
		case name == fieldIssueType:
			f.ValueIDs = map[string]string{}
			for _, t := range types {
				f.Values, f.ValueIDs[t.Name] = append(f.Values, t.Name), t.ID
			}
		case name == fieldRequestType:
			f.Values = deskNames(o.desk.requestTypes.Peek())
		case f.Kind == connectors.FieldEnum && f.Values == nil && f.Lookup == nil:
			if f.Values, f.ValueIDs, err = o.allowedValues(ctx, name, meta); err != nil {
				return connectors.Schema{}, err
			}
		}
		switch name {
		case "priority":
			f.Categories = category.Priorities(&f, category.HighestFirst)
		case fieldResolution:
			f.Categories = category.Resolutions(&f)
		}
		if table[name].needsScreen() {
			f.NoCreate, f.NoUpdate = lacks(screen, id), lacks(editScreen, id)
		}
		result.Fields = append(result.Fields, f)
	}
	return result, o.describeNames(ctx, result.Fields)
}

// allowedValues returns the options of a field, and the ids of those that are neither projects nor cascading.
func (o *object) allowedValues(ctx context.Context, name string, meta fieldMeta) (values []string, ids map[string]string, err error) {
	allowed := meta.AllowedValues
	if allowed == nil && (name == "priority" || name == fieldResolution) {
		if err := o.get(ctx, "list values of "+name, name, nil, &allowed); ignoreNotFound(err) != nil {
			return nil, nil, err
		}
	}
	ids = map[string]string{}
	for _, v := range allowed {
		if values = append(values, v.values()...); v.ID != "" && v.Key == "" && v.Children == nil {
			ids[v.text()] = v.ID
		}
	}
	return values, ids, nil
}

func statusIDs(types []issueTypeStatuses) map[string]string {
	ids := map[string]string{}
	for _, t := range types {
		for _, s := range t.Statuses {
			ids[s.Name] = s.ID
		}
	}
	return ids
}

// issueTypes returns the project's issue types and the id of the one for new issues.
func (o *object) issueTypes(ctx context.Context) (types []issueTypeStatuses, id string, err error) {
	if types, err = o.statuses.GetFresh(ctx, 0, o.loadStatuses); err != nil {
		return nil, "", err
	}
	if o.desk != nil {
		requestType, err := o.configuredRequestType(ctx)
		return types, requestType.IssueTypeID, err
	}
	var names []string
	for _, t := range types {
		if t.Name == o.newIssueType() {
			return types, t.ID, nil
		}
		names = append(names, t.Name)
	}
	return nil, "", o.env.BadSetting("scope.issue_type",
		"project %s has no issue type %q; it has %s", o.project, o.newIssueType(), strings.Join(names, ", "))
}

// createScreenOf is like createScreen for the name of an issue type. An unknown type has no fields.
func (o *object) createScreenOf(ctx context.Context, issueType string) (map[string]fieldMeta, error) {
	types, err := o.statuses.Get(ctx, o.loadStatuses)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(types, func(t issueTypeStatuses) bool { return t.Name == issueType })
	if i < 0 {
		return nil, nil
	}
	return o.createScreen(ctx, types[i].ID)
}

// createScreen returns the fields of the create screen by name. It is empty for an
// account that may not create issues.
func (o *object) createScreen(ctx context.Context, typeID string) (map[string]fieldMeta, error) {
	screen := map[string]fieldMeta{}
	path := "issue/createmeta/" + o.project + "/issuetypes/" + url.PathEscape(typeID)
	for start := 0; ; {
		var page struct {
			Total           int
			Fields, Results []fieldMeta // Cloud documents both names
			Values          []fieldMeta // Data Center
		}
		err := o.get(ctx, "read create screen", path, url.Values{"startAt": {strconv.Itoa(start)}, "maxResults": {"200"}}, &page)
		if httpx.IsRefusal(err) {
			return screen, nil
		}
		if err != nil {
			return nil, err
		}
		for _, meta := range slices.Concat(page.Fields, page.Results, page.Values) {
			screen[meta.FieldID] = meta
		}
		count := max(len(page.Fields), len(page.Results), len(page.Values))
		if start += count; count == 0 || start >= page.Total {
			return screen, nil
		}
	}
}

// Check implements connectors.Checker. It verifies the credentials, the project,
// the issue type and the JQL condition.
func (o *object) Check(ctx context.Context) error {
	if err := o.connection.Check(ctx); err != nil {
		return err
	}
	if _, _, err := o.issueTypes(ctx); err != nil {
		return err
	}
	if o.desk != nil {
		if err := o.checkAgent(ctx); err != nil {
			return err
		}
	}
	page, err := o.searchPage(ctx, search{jql: o.scopeJQL(), limit: 1}, position{})
	if httpx.IsInvalid(err) && o.filter != "" {
		return o.env.BadSetting("scope.jql", "%v", err)
	}
	if err != nil {
		return err
	}
	// Jira still accepts the former key of a project, but reads would find nothing in scope.
	if len(page.issues) > 0 && !strings.HasPrefix(page.issues[0].Key, o.project+"-") {
		return o.env.BadSetting("scope.project", "the project has a new key, as in %s; use that key", page.issues[0].Key)
	}
	return nil
}

// Check verifies the address and the credentials.
func (c *connection) Check(ctx context.Context) error {
	c.self.Invalidate()
	_, err := c.myself(ctx)
	return err
}
