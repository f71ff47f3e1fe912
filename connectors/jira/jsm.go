package jira

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ServiceScope selects the requests of a Jira Service Management object.
type ServiceScope struct {
	Project        string   `yaml:"project,required" doc:"key of the service project"`
	RequestType    string   `yaml:"request_type" doc:"type of the requests that Entente creates; default Get IT help"`
	RequestTypeKey string   `yaml:"request_type_key" doc:"Data Center only: PORTAL-KEY/REQUEST-TYPE-KEY of the request type; required to create requests"`
	JQL            string   `yaml:"jql" doc:"JQL condition that narrows the project, without ORDER BY"`
	SetFields      []string `yaml:"set_fields" doc:"multi-value custom fields and links of custom types that Entente writes"`
}

const (
	defaultRequestType = "Get IT help"
	// deskPath is the root of the service desk API. See
	// https://developer.atlassian.com/cloud/jira/service-desk/rest/.
	deskPath = "/rest/servicedeskapi/"
)

// OpenService is the Spec.Open of the jsm connector. Its objects take a [ServiceScope].
// They add the fields of a service project, and the visibility of comments and
// attachments to customers.
func OpenService(env connectors.Env) (connectors.Connection, error) { return openConnection(env, true) }

// serviceDesk is the part of an object that only the jsm connector has.
type serviceDesk struct {
	requestType, requestTypeKey string

	id           cache.Value[string]
	requestTypes cache.Value[[]deskItem]
}

// deskItem is a service desk, a request type or an organization.
type deskItem struct {
	ID, Name    string
	ProjectKey  string // of a service desk
	IssueTypeID string // of a request type
}

func (c *connection) newServiceObject(cfg connectors.ObjectConfig) (connectors.Object, error) {
	scope := connectors.Settings[ServiceScope](cfg.Scope)
	switch {
	case cfg.Type != "" && cfg.Type != "request":
		return nil, c.env.BadSetting("object", "want request, got %q", cfg.Type)
	case scope.RequestTypeKey != "" && (c.cloud || !strings.Contains(scope.RequestTypeKey, "/")):
		return nil, c.env.BadSetting("scope.request_type_key", "want PORTAL-KEY/REQUEST-TYPE-KEY, and only on Data Center")
	}
	o, err := c.newObject(Scope{Project: scope.Project, JQL: scope.JQL, SetFields: append([]string{fieldParticipants}, scope.SetFields...)})
	if err != nil {
		return nil, err
	}
	d := &serviceDesk{requestType: cmp.Or(scope.RequestType, defaultRequestType), requestTypeKey: scope.RequestTypeKey}
	cache.SetTTL(metadataTTL, c.env.Now, &d.id, &d.requestTypes)
	o.desk = d
	return o, nil
}

// deskRequest addresses r to the service desk API. Data Center rejects some operations without the header.
func deskRequest(r httpx.Request) httpx.Request {
	r.Path, r.Header = deskPath+r.Path, http.Header{"X-Experimentalapi": {"opt-in"}}
	return r
}

// deskPage is a page of the service desk API.
type deskPage[T any] struct {
	IsLastPage bool
	Values     []T
}

// listDesk returns all pages of a list of the service desk API.
func listDesk[T any](ctx context.Context, c *connection, op, path string, query url.Values) ([]T, error) {
	var all []T
	for {
		r := deskRequest(httpx.Get(op, path, url.Values{"start": {strconv.Itoa(len(all))}, "limit": {"100"}}))
		maps.Copy(r.Query, query)
		var page deskPage[T]
		if err := c.send(ctx, r, &page); err != nil {
			return nil, err
		}
		if all = append(all, page.Values...); page.IsLastPage {
			return all, nil
		}
		if len(page.Values) == 0 {
			return nil, c.Malformed(op, "an empty page is not the last one")
		}
	}
}

func (o *object) deskID(ctx context.Context) (string, error) {
	return o.desk.id.Get(ctx, func(ctx context.Context) (string, error) {
		const op = "list service desks"
		desks, err := listDesk[deskItem](ctx, o.connection, op, "servicedesk", nil)
		if ignoreNotFound(err) != nil {
			return "", err
		}
		for _, d := range desks {
			if d.ProjectKey == o.project && isID(d.ID) {
				return d.ID, nil
			}
		}
		return "", o.Rejected(op, "scope.project",
			o.project+" is not a service project that the account can access; connect it as Jira for other projects")
	})
}

// requestTypes returns the request types of the service desk. The list is at most maxAge old.
func (o *object) requestTypes(ctx context.Context, maxAge time.Duration) ([]deskItem, error) {
	return o.desk.requestTypes.GetFresh(ctx, maxAge, func(ctx context.Context) ([]deskItem, error) {
		id, err := o.deskID(ctx)
		if err != nil {
			return nil, err
		}
		return listDesk[deskItem](ctx, o.connection, "list values of "+fieldRequestType, "servicedesk/"+id+"/requesttype", nil)
	})
}

// requestType returns the request type with a name.
func (o *object) requestType(ctx context.Context, choice string) (deskItem, error) {
	var matches []deskItem
	for _, maxAge := range []time.Duration{metadataTTL, metadataRetry} {
		all, err := o.requestTypes(ctx, maxAge)
		if err != nil {
			return deskItem{}, err
		}
		matches = lists.Without(all, func(it deskItem) bool { return it.Name != choice || !isID(it.ID) })
		if len(matches) == 1 {
			return matches[0], nil
		}
	}
	return deskItem{}, o.Invalid(fieldRequestType, fmt.Sprintf("project %s has %d values with this name, want 1; add or rename it in the project's settings", o.project, len(matches)))
}

// configuredRequestType returns ServiceScope.RequestType, or an error that lists the choices.
func (o *object) configuredRequestType(ctx context.Context) (deskItem, error) {
	all, err := o.requestTypes(ctx, 0)
	if err != nil {
		return deskItem{}, err
	}
	if names := deskNames(all); !slices.Contains(names, o.desk.requestType) {
		return deskItem{}, o.env.BadSetting("scope.request_type",
			"project %s has no request type %q; it has %s", o.project, o.desk.requestType, strings.Join(names, ", "))
	}
	return o.requestType(ctx, o.desk.requestType)
}

func deskNames(items []deskItem) []string {
	return lists.Map(items, func(it deskItem) string { return it.Name })
}

// checkAgent verifies that the account is an agent of the project. Jira makes the
// comments of other accounts internal, and lists organizations only for agents.
func (o *object) checkAgent(ctx context.Context) error {
	_, err := o.listOrganizations(ctx)
	if httpx.IsDenied(err) {
		return o.Denied("check",
			"the account is not an agent of "+o.project+"; give it a Jira Service Management license and the role Service Desk Team")
	}
	return err
}
