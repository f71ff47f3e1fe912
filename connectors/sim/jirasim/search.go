package jirasim

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// search returns the issues that match, in the state that the index has for
// them. The issues in reconcile are read in their current state. Unless enough is 0, it may
// leave out those after the first enough, which keeps pages fast in a large project.
func (s *session) search(q jqlQuery, reconcile []int, enough int) []*issue {
	var found []*issue
	for _, is := range s.issues {
		if q.after != nil && enough > 0 && len(found) == enough {
			if slices.IsSortedFunc(found, q.compare) { // no moved issue is among them, so later ones have higher keys
				break
			}
			enough = 0
		}
		if q.after != nil && is.project == q.after.project && is.number <= q.after.number || !s.canSee(is) {
			continue
		}
		if i := s.indexedAt(is); i < len(is.snapshots)-1 && !slices.Contains(reconcile, is.id) {
			if i < 0 {
				continue
			}
			is = is.snapshots[i]
		}
		if q.where == nil || q.where(is) {
			found = append(found, is)
		}
	}
	slices.SortFunc(found, q.compare)
	return found
}

// compare orders search results.
func (q jqlQuery) compare(a, b *issue) int {
	if q.byKey {
		return cmp.Or(cmp.Compare(a.project.key, b.project.key), cmp.Compare(a.number, b.number))
	}
	return cmp.Compare(b.id, a.id)
}

// pageSize applies a limit of Jira's and Site.PageSize to a requested size.
func (s *Site) pageSize(requested, limit int) int {
	return min(requested, limit, cmp.Or(max(s.PageSize, 0), limit))
}

// paginate applies the startAt and maxResults parameters. It returns the page and
// the members that describe it.
func paginate[T any](c *call, list []T, fallback, limit int) ([]T, object) {
	start, size := c.Number("startAt", 0), c.pageSize(c.Number("maxResults", fallback), limit)
	return simkit.Window(list, start, size), object{"startAt": start, "maxResults": size, "total": len(list)}
}

// pageBean is paginate for the resources that respond with "values" and "isLast".
func pageBean[T any](c *call, list []T, limit int, render func(T) object) object {
	page, o := paginate(c, list, limit, limit)
	next := c.Number("startAt", 0) + len(page)
	o["self"], o["values"], o["isLast"] = c.base+c.URL.RequestURI(), each(page, render), next >= len(list)
	if next < len(list) {
		o["nextPage"] = c.URLWith("startAt", next)
	}
	return o
}

// issuesJSON renders the result of a search or a bulk read, which embeds shorter lists on Cloud.
func (s *session) issuesJSON(list []*issue, names, expand, properties []string) ([]object, error) {
	if len(properties) > 5 {
		return nil, fail(400, "A maximum of 5 issue property keys can be specified.")
	}
	if len(names) == 0 {
		return nil, fail(400, "The default fields are not simulated.")
	}
	v := s.newView(splitList(names), splitList(expand), properties)
	v.maxComments, v.maxChanges = 20, 40
	return each(list, func(is *issue) object { return s.issueJSON(is, v) }), nil
}

// searchRequest has the members of a search that Cloud and Data Center share.
type searchRequest struct {
	JQL        string
	MaxResults int
	Fields     []string
}

// decode reads a GET into req, or a POST into whole, which embeds req.
func (req *searchRequest) decode(c *call, whole any) error {
	req.MaxResults = 50
	if c.Method == http.MethodPost {
		return c.decodeStrict(whole)
	}
	if len(c.Params) != 2 || !c.Params.Has("jql") {
		return fail(400, "A GET is simulated only with the parameters jql and fields.")
	}
	req.JQL, req.Fields = c.Param("jql"), c.Params["fields"]
	return nil
}

func searchCloud(c *call) (any, error) {
	var req struct {
		searchRequest
		Expand          string
		Properties      []string
		ReconcileIssues []int
	}
	if err := req.decode(c, &req); err != nil {
		return nil, err
	}
	if len(req.ReconcileIssues) > 50 {
		return nil, fail(400, "The reconcileIssues parameter accepts at most 50 issue IDs.")
	}
	if req.MaxResults < 1 || req.MaxResults > 5000 {
		return nil, fail(400, "The max results parameter has to be between 1 and 5,000.")
	}
	q, err := c.parseJQL(req.JQL, true)
	if err != nil {
		return nil, err
	}
	if q.where == nil {
		return nil, fail(400, "Unbounded JQL queries are not allowed here. Please add a search restriction to your query.")
	}
	found, size := c.search(q, req.ReconcileIssues, req.MaxResults+1), c.pageSize(req.MaxResults, 100)
	issues, err := c.issuesJSON(simkit.Window(found, 0, size), req.Fields, []string{req.Expand}, req.Properties)
	o := object{"isLast": len(found) <= size, "issues": issues}
	if len(found) > size {
		o["nextPageToken"] = "not-simulated"
	}
	return o, err
}

func searchDataCenter(c *call) (any, error) {
	req := struct {
		searchRequest
		Expand        []string
		ValidateQuery bool
	}{ValidateQuery: true}
	if err := req.decode(c, &req); err != nil {
		return nil, err
	}
	q, err := c.parseJQL(req.JQL, !req.ValidateQuery)
	if err != nil {
		return nil, err
	}
	found, size := c.search(q, nil, 0), c.pageSize(max(req.MaxResults, 0), 1000)
	issues, err := c.issuesJSON(simkit.Window(found, 0, size), req.Fields, req.Expand, nil)
	return object{"expand": "schema,names", "startAt": 0, "maxResults": size, "total": len(found), "issues": issues}, err
}

func bulkFetchIssues(c *call) (any, error) {
	var req struct {
		Refs       []string `json:"issueIdsOrKeys"`
		Fields     []string `json:"fields"`
		Expand     []string `json:"expand"`
		Properties []string `json:"properties"`
	}
	if err := c.decodeStrict(&req); err != nil {
		return nil, err
	}
	if len(req.Refs) == 0 || len(req.Refs) > 100 {
		return nil, fail(400, "The request must contain between 1 and 100 issue IDs or keys.")
	}
	list := simkit.Except(each(req.Refs, c.visibleIssue), nil) // missing and hidden issues are left out
	slices.SortFunc(list, func(a, b *issue) int { return cmp.Compare(a.id, b.id) })
	issues, err := c.issuesJSON(slices.Compact(list), req.Fields, req.Expand, req.Properties)
	return object{"issueErrors": []object{}, "issues": issues}, err
}

func listChangelog(c *call, is *issue) (any, error) {
	return pageBean(c, is.history, 100, c.changeJSON), nil
}
