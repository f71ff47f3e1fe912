package azuredevops

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/condition"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// quote returns s as a WIQL string. A doubled quote is the only escape.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

var (
	wiqlQuoted  = regexp.MustCompile(`'[^']*'|"[^"]*"|\[[^\[\]'"]*\]`)
	wiqlClauses = regexp.MustCompile(`(?i)\b(order\s+by|asof|select)\b`)
)

// validateCondition ensures that a condition cannot leave the parentheses around it.
func validateCondition(wiql string) error {
	bare := wiqlQuoted.ReplaceAllString(wiql, " ")
	if strings.ContainsAny(bare, `'"[]`) {
		return errors.New("the condition has an unclosed quote or bracket")
	}
	if wiqlClauses.MatchString(bare) {
		return errors.New("give only the condition, without SELECT, ORDER BY or ASOF")
	}
	if !scan.HasBalancedParens(bare) {
		return errors.New("the condition has unbalanced parentheses")
	}
	return nil
}

// isUnder reports whether an area path is root or lies below it.
func isUnder(path, root string) bool {
	return strings.HasPrefix(strings.ToLower(path)+`\`, strings.ToLower(root)+`\`)
}

// filter is a scope together with the types that it leaves out.
type filter struct {
	Scope
	excluded []string
}

func (o *object) filter(ctx context.Context) (filter, error) {
	roles, err := o.roles.Get(ctx, o.loadRoles)
	return filter{o.scope, roles.excluded}, err
}

// matches reports whether a revision is in the scope, apart from Scope.WIQL.
func (f filter) matches(w *workItem) bool {
	return strings.EqualFold(w.text(fieldProject), f.Project) && !slices.Contains(f.excluded, w.text(fieldType)) &&
		(f.Area == "" || isUnder(w.text(fieldArea), f.Area))
}

func (s Scope) projectCondition() string { return "[System.TeamProject] = " + quote(s.Project) }

func (f filter) condition() string {
	wiql := f.projectCondition()
	if len(f.excluded) > 0 {
		wiql += " AND [System.WorkItemType] NOT IN (" + strings.Join(lists.Map(f.excluded, quote), ", ") + ")"
	}
	if f.Area != "" {
		wiql += " AND [System.AreaPath] UNDER " + quote(f.Area)
	}
	if f.WIQL != "" {
		wiql += " AND (" + f.WIQL + ")"
	}
	return wiql
}

// withScope returns the fields of a create with the values that Scope.WIQL requires.
func (o *object) withScope(ctx context.Context, fields map[string]value.Value) (map[string]value.Value, error) {
	for _, t := range condition.Terms(o.scope.WIQL) {
		m, err := o.metadata.Get(ctx, o.loadMetadata)
		if err != nil {
			return nil, err
		}
		for i := range m.fields {
			// A new work item can have only the initial state.
			if f := &m.fields[i].FieldSchema; f.Name != fieldState && (strings.EqualFold(f.Name, t.Field) || strings.EqualFold(f.Label, t.Field)) {
				fields = t.Satisfy(fields, f)
			}
		}
	}
	return fields, nil
}

// queryScope is queryIDs for the work items of the scope. more is empty, or further conditions that begin with AND.
func (o *object) queryScope(ctx context.Context, more string, after, limit int) ([]int, error) {
	f, err := o.filter(ctx)
	if err != nil {
		return nil, err
	}
	return o.queryIDs(ctx, f.condition()+more, after, limit)
}

// queryIDs returns, in order, up to limit IDs above after that meet a condition.
func (o *object) queryIDs(ctx context.Context, wiql string, after, limit int) ([]int, error) {
	r := o.request("query work items", http.MethodPost, o.wit("wiql"), "$top", strconv.Itoa(limit))
	r.Safe, r.Body = true, map[string]string{
		"query": fmt.Sprintf("SELECT [System.Id] FROM WorkItems WHERE %s AND [System.Id] > %d ORDER BY [System.Id]", wiql, after),
	}
	var response struct{ WorkItems []struct{ ID int } }
	if _, err := o.JSON(ctx, r, &response); err != nil {
		return nil, err
	}
	if response.WorkItems == nil {
		return nil, o.incomplete(r, "workItems")
	}
	ids := make([]int, len(response.WorkItems))
	for i, item := range response.WorkItems {
		ids[i] = item.ID
	}
	return ids, nil
}

// inScope returns the items that are in the scope. It takes at most pageSize items.
func (o *object) inScope(ctx context.Context, items []*workItem) ([]*workItem, error) {
	f, err := o.filter(ctx)
	if err != nil {
		return nil, err
	}
	items = lists.Filter(items, f.matches)
	if o.scope.WIQL == "" || len(items) == 0 {
		return items, nil
	}
	ids := lists.Map(items, func(w *workItem) string { return strconv.Itoa(w.ID) })
	found, err := o.queryIDs(ctx, f.condition()+" AND [System.Id] IN ("+strings.Join(ids, ", ")+")", 0, len(ids))
	if err != nil {
		return nil, withField(err, "scope.wiql")
	}
	return slices.DeleteFunc(items, func(w *workItem) bool { return !slices.Contains(found, w.ID) }), nil
}
