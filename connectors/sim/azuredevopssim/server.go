package azuredevopssim

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// call is one API request, or one action of the Tracker.
type call struct {
	*Organization
	*simkit.Call
	user    *user
	project *project // nil if the path has none
}

// handler returns what a simkit.Endpoint does.
type handler func(*call) (any, error)

// failure returns an exception of the server.
func failure(status int, typeKey, format string, args ...any) *simkit.Rejection {
	message := fmt.Sprintf(format, args...)
	return simkit.Reject(status, message, object{"$id": "1", "innerException": nil, "message": message, "typeKey": typeKey, "errorCode": 0, "eventId": 3200})
}

func badRequest(format string, args ...any) error {
	return failure(http.StatusBadRequest, "VssPropertyValidationException", format, args...)
}

// errorResponse returns the status and the body for an error.
func errorResponse(err error) (int, object) {
	e, ok := errors.AsType[*simkit.Rejection](err)
	if !ok {
		e = failure(http.StatusBadRequest, "ArgumentException", "%v", err)
	}
	return e.Status, e.Body
}

func (o *Organization) registerRoutes() {
	const wit = " /{project}/_apis/wit/"
	simkit.Routes[handler]{
		simkit.KindList: {
			"GET" + wit + "reporting/workitemrevisions": (*call).revisionFeed,
			"GET" + wit + "reporting/workitemlinks":     (*call).linkFeed,
			"POST" + wit + "wiql":                       (*call).runQuery,
		},
		simkit.KindRead: {
			"GET /_apis/connectionData":     (*call).connectionData,
			"GET /_apis/projects":           (*call).listProjects,
			"GET /_apis/projects/{project}": (*call).getProject,
			"GET /_apis/permissions/52d39943-cb85-4d7f-8fa8-c6baac873819/8192": (*call).mayDelete,
			"GET /_apis/hooks/subscriptions":                                   (*call).listSubscriptions,
			"GET" + wit + "fields":                                             (*call).listFields,
			"GET" + wit + "workitemtypecategories":                             (*call).listTypeCategories,
			"GET" + wit + "workitemtypes":                                      (*call).listTypes,
			"GET" + wit + "workitemtypes/{type}":                               (*call).getType,
			"GET" + wit + "workitemtypes/{type}/fields":                        (*call).listTypeFields,
			"GET" + wit + "classificationnodes":                                (*call).listNodes,
			"POST" + wit + "workitemsbatch":                                    (*call).readBatch,
			"GET" + wit + "recyclebin/{id}":                                    (*call).getDeleted,
			"GET" + wit + "workItems/{id}/revisions":                           onItem((*call).listRevisions),
			"GET" + wit + "workItems/{id}/comments":                            onItem((*call).listComments),
			"GET" + wit + "attachments/{id}":                                   (*call).download,
		},
		simkit.KindWrite: {
			"POST /_apis/hooks/subscriptions":                    (*call).saveSubscription,
			"PUT /_apis/hooks/subscriptions/{id}":                (*call).saveSubscription,
			"DELETE /_apis/hooks/subscriptions/{id}":             (*call).deleteSubscription,
			"POST /_apis/wit/$batch":                             (*call).writeBatch,
			"POST" + wit + "classificationnodes/iterations":      (*call).createIteration,
			"POST" + wit + "workitems/{id}":                      (*call).patchItem,
			"PATCH" + wit + "workitems/{id}":                     (*call).patchItem,
			"DELETE" + wit + "workitems/{id}":                    (*call).deleteItem,
			"PATCH" + wit + "recyclebin/{id}":                    (*call).restoreItem,
			"PATCH" + wit + "workItems/{id}/comments/{comment}":  onItem((*call).changeComment),
			"DELETE" + wit + "workItems/{id}/comments/{comment}": onItem((*call).changeComment),
			"POST" + wit + "attachments":                         (*call).upload,
			"DELETE" + wit + "attachments/{id}":                  (*call).destroyFile,
		},
	}.Register(o.route)
	o.registerClientRoutes()
	if o.isServices() {
		o.server.Route("POST /tenant/oauth2/v2.0/token", simkit.KindRead, issueToken)
	}
}

func (o *Organization) route(pattern string, kind simkit.Kind, handle handler) {
	o.server.Route(pattern, kind, func(r *simkit.Call) (body any, err error) {
		o.base = r.Base
		c := &call{Organization: o, Call: r, user: o.authenticate(r)}
		isOpen := o.Public && r.Header.Get("Authorization") == "" && strings.Contains(r.Pattern, "/workitemtypes/")
		if c.user == nil && !isOpen {
			return c.refuse(), nil
		}
		if err = cmp.Or(c.limit(), c.resolve(r.PathValue("project"))); err == nil {
			body, err = handle(c)
		}
		if err != nil {
			return simkit.Status(errorResponse(err)), nil
		}
		return body, nil
	})
}

// resolve checks the API version and finds the project.
func (c *call) resolve(projectRef string) error {
	version, _, preview := strings.Cut(c.apiVersion(), "-preview")
	switch {
	case version == "":
		return failure(http.StatusBadRequest, "VssVersionNotSpecifiedException", "No api-version was supplied.")
	case version > c.version && (!c.isServices() || !preview || version != "7.2"):
		return failure(http.StatusBadRequest, "VssVersionOutOfRangeException",
			"The requested REST API version of %s is out of range for this server. The latest version it supports is %s.", version, c.version)
	case !preview && (strings.Contains(c.Pattern, "/comments") || strings.HasSuffix(c.Pattern, "/connectionData")):
		return failure(http.StatusBadRequest, "VssInvalidPreviewVersionException", "The requested version %q of the resource is under preview.", version)
	}
	if c.project = findProject(projectRef); c.project == nil && projectRef != "" {
		return failure(http.StatusNotFound, "ProjectDoesNotExistWithNameException", "TF200016: The following project does not exist: %s.", projectRef)
	}
	return nil
}

const accessToken = "entra-access-token-of-sync"

func (o *Organization) authenticate(r *simkit.Call) *user {
	if r.Header.Get("Authorization") == "Bearer "+accessToken {
		return syncUser
	}
	_, password, _ := r.BasicAuth()
	if password == o.server.Definition.UserAuth.Secret.Reveal() {
		return o.person()
	}
	return lists.Find(o.users, func(u *user) bool { return !u.removed && u.token() == password })
}

// refuse answers a request with bad credentials. Services treats the client as a browser.
func (c *call) refuse() simkit.Reply {
	if !c.isServices() || c.Header.Get("X-TFS-FedAuthRedirect") == "Suppress" {
		return simkit.Status(http.StatusUnauthorized, nil)
	}
	c.SetHeader("Content-Type", "text/html; charset=utf-8")
	return simkit.Status(http.StatusNonAuthoritativeInfo, []byte("<!DOCTYPE html><html><head><title>Azure DevOps Services | Sign In</title></head></html>"))
}

// issueToken is the client credentials grant of Microsoft Entra ID.
func issueToken(r *simkit.Call) (any, error) {
	id, secret := simkit.ClientCredentials(r)
	switch {
	case r.PostFormValue("grant_type") != "client_credentials" || id != syncUser.name || secret != syncUser.token():
		return nil, simkit.OAuthError(http.StatusUnauthorized, "invalid_client")
	case r.PostFormValue("scope") != "499b84ac-1321-427f-aa17-267ca6975798/.default":
		return nil, simkit.OAuthError(http.StatusBadRequest, "invalid_scope")
	default:
		return object{"token_type": "Bearer", "expires_in": 3599, "access_token": accessToken}, nil
	}
}

// limit applies the sliding window. The headers appear only near the limit.
func (c *call) limit() error {
	const window, units, defaultCalls = 5 * time.Minute, 200, 2000
	limit := max(1, c.server.Quota/int(time.Hour/window))
	if c.server.Quota < 0 || c.server.Quota == 0 && !c.isServices() {
		return nil
	}
	if c.server.Quota == 0 {
		limit = defaultCalls
	}
	now := c.server.Now()
	calls := append(slices.DeleteFunc(c.calls[c.user], func(t time.Time) bool { return now.Sub(t) >= window }), now)
	c.calls[c.user] = calls
	if len(calls) > limit*3/4 {
		c.SetHeader("X-RateLimit-Resource", "Core")
		c.SetHeader("X-RateLimit-Limit", units)
		c.SetHeader("X-RateLimit-Remaining", max(0, limit-len(calls))*units/limit)
		c.SetHeader("X-RateLimit-Reset", now.Add(window).Unix())
	}
	if len(calls) > limit {
		c.SetHeader("Retry-After", int(calls[len(calls)-limit].Add(window).Sub(now).Seconds())+1)
	}
	if len(calls) > 2*limit {
		return failure(http.StatusTooManyRequests, "RequestBlockedException", "TF400733: The request has been canceled: usage of resource 'Core' was exceeded.")
	}
	return nil
}

func (c *call) flag(name string) bool { return strings.EqualFold(c.Param(name), "true") }

func (c *call) expands(part string) bool {
	return findFold([]string{part, "all"}, c.Param("$expand")) != ""
}

func (c *call) mayWrite() bool { return !c.ReadOnly || c.user != syncUser }

func (c *call) connectionData() (any, error) {
	return object{"authenticatedUser": object{"id": c.user.id, "providerDisplayName": c.user.displayName}}, nil
}

func (p *project) render() object { return object{"id": p.id, "name": p.name, "state": "wellFormed"} }

func (c *call) getProject() (any, error) { return c.project.render(), nil }

func (c *call) listProjects() (any, error) {
	page := simkit.Window(projects, c.Number("$skip", 0), c.Number("$top", 100))
	return collection(simkit.Map(page, (*project).render)), nil
}

func (c *call) mayDelete() (any, error) {
	id, _ := strings.CutPrefix(c.Param("tokens"), "$PROJECT:vstfs:///Classification/TeamProject/")
	return collection([]bool{findProject(id) != nil && c.mayWrite()}), nil
}
