package jira

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var (
	jqlString  = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\\.`)
	jqlOrderBy = regexp.MustCompile(`(?i)\border\s+by\b`)
)

// validateCondition checks that a JQL condition stays within the parentheses that
// are put around it. Jira checks the rest.
func validateCondition(jql string) error {
	bare := jqlString.ReplaceAllString(jql, " ")
	if strings.ContainsAny(bare, `"'\`) {
		return errors.New("a quotation mark is not closed")
	}
	if jqlOrderBy.MatchString(bare) {
		return errors.New("remove ORDER BY")
	}
	if !scan.HasBalancedParens(bare) {
		return errors.New("the parentheses are not balanced")
	}
	return nil
}

func (o *object) projectJQL() string { return `project = "` + o.project + `"` }

func (o *object) scopeJQL() string {
	if o.filter == "" {
		return o.projectJQL()
	}
	return o.projectJQL() + " AND (" + o.filter + ")"
}

// maxReconcile is the most issues for which Cloud's search can be consistent.
const maxReconcile = 50

// keepInScope removes the issues that are outside the scope. Only Jira can
// evaluate JQL, so a filter costs a search.
func (o *object) keepInScope(ctx context.Context, issues []*issue) ([]*issue, error) {
	issues = slices.DeleteFunc(issues, func(iss *issue) bool { return iss.Fields.Project.Key != o.project })
	o.noteProjectType(issues)
	if o.filter == "" {
		return issues, nil
	}
	matches := map[string]bool{}
	for chunk := range slices.Chunk(issues, maxReconcile) {
		ids := idsOf(chunk)
		q := search{jql: o.scopeJQL() + " AND id in (" + strings.Join(ids, ",") + ")", reconcile: ids}
		found, err := o.searchAll(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, iss := range found {
			matches[iss.ID] = true
		}
	}
	return slices.DeleteFunc(issues, func(iss *issue) bool { return !matches[iss.ID] }), nil
}

// noteProjectType remembers whether issues of the object's project have customers.
func (o *object) noteProjectType(issues []*issue) {
	if slices.ContainsFunc(issues, (*issue).inServiceProject) {
		o.serviceProject.Store(true)
	}
}

func idsOf(issues []*issue) []string {
	return lists.Map(issues, func(iss *issue) string { return iss.ID })
}

// scopeTTL is how long a write relies on an earlier scope check. Jira has no
// conditional writes, so an issue can always leave the scope between the check and
// the write. The agent reads right before it writes, and that read is the check.
const scopeTTL = 5 * time.Second

// recentIssues remembers the last scope check of each issue for scopeTTL.
type recentIssues struct {
	mu      sync.Mutex
	byID    map[string]scopeCheck
	pruneAt time.Time
}

type scopeCheck struct {
	object      *object
	expires     time.Time
	status      string
	transitions []transition
}

func (r *recentIssues) put(o *object, iss *issue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := o.env.Now()
	if r.byID == nil {
		r.byID = map[string]scopeCheck{}
	}
	if now.After(r.pruneAt) {
		maps.DeleteFunc(r.byID, func(_ string, c scopeCheck) bool { return now.After(c.expires) })
		r.pruneAt = now.Add(scopeTTL)
	}
	r.byID[iss.ID] = scopeCheck{o, now.Add(scopeTTL), iss.Fields.Status.Name, iss.Transitions}
}

// consume returns a valid check and removes it, so that each check serves one write.
func (r *recentIssues) consume(o *object, id string) (scopeCheck, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	check := r.byID[id]
	delete(r.byID, id)
	return check, check.object == o && o.env.Now().Before(check.expires)
}

func (r *recentIssues) forget(ids ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range ids {
		delete(r.byID, id)
	}
}

// checkScope precedes a write. It returns a ClassNotFound error unless the issue is in scope.
func (o *object) checkScope(ctx context.Context, id string) error {
	if _, ok := o.recent.consume(o, id); ok {
		return nil
	}
	// An update can return the record only if the correlation key is known.
	iss, err := o.getInScope(ctx, id, parts{correlation: true})
	if err != nil {
		return connectors.NotWritten(err)
	}
	o.rememberCorrelation(iss)
	return nil
}

// getInScope fetches one issue. One outside the scope is ClassNotFound.
func (o *object) getInScope(ctx context.Context, id string, p parts) (*issue, error) {
	iss, err := o.getIssue(ctx, id, p)
	if err != nil {
		return nil, err
	}
	kept, err := o.keepInScope(ctx, []*issue{iss})
	if err != nil {
		return nil, err
	}
	if len(kept) == 0 {
		return nil, o.movedOut(id)
	}
	return iss, nil
}

func (o *object) movedOut(id string) error {
	return connectors.MovedOut(o.env.Name, "read issue "+id, "in another project, or does not match the JQL condition")
}

// InScope implements connectors.ScopeChecker. JQL fails for an id that does not exist, unless its validation is
// off. Cloud has no such switch, but a bulk read.
func (o *object) InScope(ctx context.Context, keys []connectors.Key) (found []connectors.Key, err error) {
	ids := batch.IDs(keys, isID)
	if len(ids) == 0 {
		return nil, nil
	}
	var issues []*issue
	if !o.cloud {
		issues, err = o.searchAll(ctx, search{jql: o.scopeJQL() + " AND id in (" + strings.Join(ids, ",") + ")", lenient: true})
	} else if issues, _, err = o.bulkFetch(ctx, ids, parts{}); err == nil {
		issues, err = o.keepInScope(ctx, issues)
	}
	for _, iss := range issues {
		found = append(found, connectors.Key(iss.ID))
	}
	return found, err
}
