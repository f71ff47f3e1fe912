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

// matches reports whether a revision is in the scope, apart from Scope.WIQL.
func (s Scope) matches(w *workItem) bool {
	return strings.EqualFold(w.text(fieldProject), s.Project) && strings.EqualFold(w.text(fieldType), s.Type) &&
		(s.Area == "" || isUnder(w.text(fieldArea), s.Area))
}

func (s Scope) typeCondition() string {
	return "[System.TeamProject] = " + quote(s.Project) + " AND [System.WorkItemType] = " + quote(s.Type)
}

func (s Scope) condition() string {
	wiql := s.typeCondition()
	if s.Area != "" {
		wiql += " AND [System.AreaPath] UNDER " + quote(s.Area)
	}
	if s.WIQL != "" {
		wiql += " AND (" + s.WIQL + ")"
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
	items = lists.Filter(items, o.scope.matches)
	if o.scope.WIQL == "" || len(items) == 0 {
		return items, nil
	}
	ids := lists.Map(items, func(w *workItem) string { return strconv.Itoa(w.ID) })
	found, err := o.queryIDs(ctx, o.scope.condition()+" AND [System.Id] IN ("+strings.Join(ids, ", ")+")", 0, len(ids))
	if err != nil {
		return nil, withField(err, "scope.wiql")
	}
	return slices.DeleteFunc(items, func(w *workItem) bool { return !slices.Contains(found, w.ID) }), nil
}
