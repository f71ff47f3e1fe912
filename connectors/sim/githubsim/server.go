package githubsim

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	enterprisePrefix = "/api/v3"
	documentationURL = "https://docs.github.com/rest"
	apiVersion       = "2022-11-28"
)

// call is one authenticated request. repo and issue are set if its path names them.
type call struct {
	view
	*simkit.Call
	user  *user
	repo  *repository
	issue *issue
}

// handler returns the result of a simkit.Endpoint.
type handler func(*call) any

// withBody adapts a handler for the decoded body of the request.
func withBody[T any](h func(*call, T) any) handler {
	return func(c *call) any {
		var body T
		if c.Decode(&body) != nil {
			return badJSON()
		}
		return h(c, body)
	}
}

func failure(status int, message string) any {
	return simkit.Status(status, object{"message": message, "documentation_url": documentationURL, "status": strconv.Itoa(status)})
}

func notFound() any { return failure(http.StatusNotFound, "Not Found") }

func badJSON() any { return failure(http.StatusBadRequest, "Problems parsing JSON") }

func unprocessable(e *validationError) any {
	return simkit.Status(http.StatusUnprocessableEntity, object{
		"message": "Validation Failed", "errors": []*validationError{e}, "documentation_url": documentationURL, "status": "422",
	})
}

func (g *GitHub) route() {
	const (
		repo  = "/repos/{owner}/{repo}"
		issue = repo + "/issues/{number}"
	)
	for _, prefix := range []string{"", enterprisePrefix} {
		simkit.Routes[handler]{
			simkit.KindList: {
				"GET " + repo + "/issues":          listIssues,
				"GET " + repo + "/issues/comments": listRepositoryComments,
				"GET " + repo + "/issues/events":   listRepositoryEvents,
			},
			simkit.KindRead: {
				"GET /users/{login}":             g.getProfile,
				"GET /user":                      g.getUser,
				"GET /user/repos":                g.listUserRepositories,
				"GET /installation/repositories": g.listInstalledRepositories,
				"GET " + repo:                    g.getRepository,
				"GET " + repo + "/milestones":    listMilestones,
				"GET " + repo + "/issue-types":   g.listIssueTypes,
				"GET /orgs/{org}/issue-types":    g.listIssueTypes,
				"GET " + issue:                   getIssue,
				// ServeMux rejects issues/comments/{id} beside issues/{number}/comments, so one pattern serves both.
				"GET " + issue + "/{id}":                byLastSegment(getComment, map[string]handler{"comments": listComments, "timeline": listTimeline}),
				"GET " + repo + "/hooks":                g.listHooks,
				"GET " + repo + "/releases/tags/{tag}":  getRelease,
				"GET " + repo + "/releases/assets/{id}": getAsset,
			},
			simkit.KindWrite: {
				"POST " + repo + "/milestones":            g.createMilestone,
				"POST " + repo + "/issues":                withBody(g.postIssue),
				"PATCH " + issue:                          withBody(g.patchIssue),
				"POST " + issue + "/labels":               withBody(g.postLabels),
				"DELETE " + issue + "/labels/{name}":      g.deleteLabel,
				"POST " + issue + "/assignees":            withBody(g.changeAssignees),
				"POST " + issue + "/sub_issues":           withBody(g.postSubIssue),
				"POST " + issue + "/comments":             withBody(g.postComment),
				"PATCH " + repo + "/issues/comments/{id}": withBody(g.patchComment),
				"DELETE " + issue + "/{id}": byLastSegment(g.deleteComment,
					map[string]handler{"assignees": withBody(g.changeAssignees), "sub_issue": withBody(g.deleteSubIssue)}),
				"POST " + repo + "/hooks":                  g.postHook,
				"PATCH " + repo + "/hooks/{id}":            g.patchHook,
				"DELETE " + repo + "/hooks/{id}":           g.deleteHook,
				"DELETE " + repo + "/releases/assets/{id}": deleteAsset,
			},
		}.Register(func(pattern string, kind simkit.Kind, h handler) {
			g.server.Route(strings.Replace(pattern, " ", " "+prefix, 1), kind, g.serve("core", h))
		})

		g.server.Route("GET "+prefix+"/app", simkit.KindRead, g.serveApp(g.getApp))
		g.server.Route("GET "+prefix+"/app/installations", simkit.KindRead, g.serveApp(listInstallations))
		g.server.Route("POST "+prefix+"/app/installations/{id}/access_tokens", simkit.KindRead, g.serveApp(g.postAccessToken))
	}
	g.server.Route("POST /api/uploads"+repo+"/releases/{id}/assets", simkit.KindWrite, g.serve("core", g.postAsset))
	g.server.Route("POST /graphql", simkit.KindRead, g.serve("graphql", g.graphQL))
	g.server.Route("POST /api/graphql", simkit.KindRead, g.serve("graphql", g.graphQL))
}

func byLastSegment(comment handler, ofIssue map[string]handler) handler {
	return func(c *call) any {
		if c.issue == nil {
			return comment(c)
		}
		if h := ofIssue[c.PathValue("id")]; h != nil {
			return h(c)
		}
		return notFound()
	}
}

func newCall(r *simkit.Call) *call {
	c := &call{view: view{api: r.Base, web: r.Base}, Call: r}
	if strings.HasPrefix(r.URL.Path, "/api/") {
		c.api += enterprisePrefix
	}
	return c
}

// serve wraps h with authentication, rate limits and conditional requests.
func (g *GitHub) serve(resource string, h handler) simkit.Endpoint {
	return func(r *simkit.Call) (any, error) {
		c := newCall(r)
		if c.user = g.authenticate(r.Request); c.user == nil {
			return failure(http.StatusUnauthorized, "Bad credentials"), nil
		}
		q := g.quotaOf(c.user, resource)
		defer q.report(c)
		if refusal := g.limit(c, q); refusal != nil {
			return refusal, nil
		}
		out, modified := conditional(c, g.dispatch(c, h))
		if !modified {
			return simkit.Status(http.StatusNotModified, nil), nil
		}
		q.used++
		return out, nil
	}
}

// conditional adds the ETag to a JSON response and applies If-None-Match.
func conditional(c *call, out any) (result any, modified bool) {
	_, isFile := out.([]byte)
	if _, hasStatus := out.(simkit.Reply); isFile || hasStatus || c.Method != http.MethodGet {
		return out, true
	}
	body, err := json.Marshal(out)
	if err != nil {
		return failure(http.StatusInternalServerError, err.Error()), true
	}
	etag := fmt.Sprintf(`W/"%x"`, sha256.Sum256(body))
	c.SetHeader("ETag", etag)
	return json.RawMessage(body), c.Header.Get("If-None-Match") != etag
}

// dispatch resolves the repository and the issue in the path, and calls h.
func (g *GitHub) dispatch(c *call, h handler) any {
	if v := c.Header.Get("X-GitHub-Api-Version"); v != "" && v != apiVersion {
		return failure(http.StatusBadRequest, "Bad Request")
	}
	if c.PathValue("repo") == "" {
		return h(c)
	}
	name := c.PathValue("owner") + "/" + c.PathValue("repo")
	if c.repo = g.repos[strings.ToLower(name)]; c.repo == nil {
		return notFound()
	}
	if !strings.EqualFold(name, c.repo.name) {
		return c.redirect(c.web + strings.Replace(c.URL.RequestURI(), name, c.repo.name, 1))
	}
	segment := c.PathValue("number")
	if segment == "" || segment == "comments" {
		return h(c)
	}
	number, _ := strconv.Atoi(segment) // 0 is no issue
	switch c.issue = c.repo.issue(number); {
	case c.issue == nil:
		return notFound()
	case c.repo.issuesDisabled:
		return issuesDisabled()
	case c.issue.movedTo != nil && strings.HasSuffix(c.Pattern, "{number}"):
		return c.redirect(c.issueURL(c.issue.movedTo))
	case c.issue.movedTo != nil:
		return notFound()
	case c.issue.gone:
		return failure(http.StatusGone, "This issue was deleted")
	}
	return h(c)
}

func issuesDisabled() any { return failure(http.StatusGone, "Issues are disabled for this repo") }

func (c *call) redirect(to string) any {
	c.SetHeader("Location", to)
	status := http.StatusMovedPermanently
	if c.Method != http.MethodGet {
		status = http.StatusTemporaryRedirect
	}
	return simkit.Status(status, object{"message": "Moved Permanently", "url": to, "documentation_url": documentationURL})
}

func (c *call) id() int64 {
	id, _ := strconv.ParseInt(c.PathValue("id"), 10, 64) // 0 matches nothing
	return id
}

// paginate returns the requested page of list and sets the Link header.
func paginate[T any](c *call, list []T, render func(T) object) any {
	size := min(cmp.Or(c.Number("per_page", 0), 30), 100) // GitHub ignores bad values too
	last := max(1, (len(list)+size-1)/size)
	page := min(max(c.Number("page", 1), 1), last+1)
	var links []string
	link := func(rel string, page int) {
		links = append(links, fmt.Sprintf(`<%s>; rel=%q`, c.URLWith("page", page), rel))
	}
	if page < last {
		link("next", page+1)
		link("last", last)
	}
	if page > 1 {
		link("prev", page-1)
		link("first", 1)
	}
	if links != nil {
		c.SetHeader("Link", strings.Join(links, ", "))
	}
	return simkit.Map(simkit.Window(list, (page-1)*size, size), render)
}

// Rate limits: https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api.
const (
	defaultQuota       = 5000
	creationsPerMinute = 80
	creationsPerHour   = 500
)

// quota is one account's primary rate limit for one resource.
type quota struct {
	resource    string
	limit, used int
	reset       time.Time
}

func (g *GitHub) quotaOf(u *user, resource string) *quota {
	if u.quotas == nil {
		u.quotas = map[string]*quota{}
	}
	if q := u.quotas[resource]; q == nil || !g.now().Before(q.reset) {
		u.quotas[resource] = &quota{resource: resource, limit: cmp.Or(g.server.Quota, defaultQuota), reset: g.now().Add(time.Hour)}
	}
	return u.quotas[resource]
}

// report sets the rate limit headers. Enterprise Server omits them when its rate
// limits are off.
func (q *quota) report(c *call) {
	if q.limit < 0 {
		return
	}
	c.SetHeader("X-RateLimit-Limit", q.limit)
	c.SetHeader("X-RateLimit-Used", q.used)
	c.SetHeader("X-RateLimit-Remaining", max(0, q.limit-q.used))
	c.SetHeader("X-RateLimit-Reset", q.reset.Unix())
	c.SetHeader("X-RateLimit-Resource", q.resource)
}

// limit applies the primary rate limit, and the secondary one on new content. It returns the refusal, or nil.
func (g *GitHub) limit(c *call, q *quota) any {
	exceeded := fmt.Sprintf("API rate limit exceeded for user ID %d.", c.user.id)
	switch {
	case q.limit < 0:
		return nil
	case q.used >= q.limit && q.resource == "graphql":
		return object{"errors": []graphQLError{{Type: "RATE_LIMITED", Message: exceeded}}}
	case q.used >= q.limit:
		return failure(http.StatusForbidden, exceeded)
	case c.Method != http.MethodPost || q.resource == "graphql":
		return nil
	}
	now, u := g.now(), c.user
	u.creations = slices.DeleteFunc(u.creations, func(t time.Time) bool { return now.Sub(t) >= time.Hour })
	n := len(u.creations)
	if n >= creationsPerHour || n >= creationsPerMinute && now.Sub(u.creations[n-creationsPerMinute]) < time.Minute {
		// Retry-After is optional, and left out here.
		return failure(http.StatusForbidden, "You have exceeded a secondary rate limit and have been temporarily blocked from content creation.")
	}
	u.creations = append(u.creations, now)
	return nil
}
