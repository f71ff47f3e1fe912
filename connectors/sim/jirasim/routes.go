package jirasim

import (
	"net/http"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	listing = simkit.KindList
	read    = simkit.KindRead
	write   = simkit.KindWrite
)

// route registers a handler for one or more methods, as in "GET,POST search". A
// path without a leading slash is below the REST API's root.
func (s *Site) route(pattern string, kind simkit.Kind, h handler) {
	methods, path, _ := strings.Cut(pattern, " ")
	if !strings.HasPrefix(path, "/") {
		path = s.apiPath + "/" + path
	}
	for method := range strings.SplitSeq(methods, ",") {
		s.routeAPI(method+" "+path, kind, authenticated(h))
	}
}

func (s *Site) registerRoutes() {
	s.routeOAuth()
	s.routeCommon()
	for _, kind := range []noteKind{comments, worklogs} {
		path := "issue/{issue}/" + string(kind)
		s.route("GET "+path, read, onIssue(kind.list))
		s.route("POST "+path, write, onIssue(kind.add))
		s.route("GET "+path+"/{id}", read, onIssue(kind.get))
		s.route("PUT "+path+"/{id}", write, onIssue(kind.edit))
		s.route("DELETE "+path+"/{id}", write, onIssue(kind.delete))
	}
	s.route("PUT comment/{id}/properties/{key}", write, setCommentProperty)
	s.route("PUT issue/{issue}/properties/{key}", write, onIssue(setIssueProperty))
	s.routeAPI("GET "+s.apiPath+"/project/{project}", read, browsable(onProject(getProject)))
	if s.cloud {
		simkit.Routes[handler]{
			listing: {
				"GET,POST search/jql": searchCloud,
			},
			read: {
				"GET project/search":          searchProjects,
				"POST issue/bulkfetch":        bulkFetchIssues,
				"GET issue/{issue}/changelog": onIssue(listChangelog),
				"POST comment/list":           listCommentsByID,
				"GET attachment/content/{id}": onAttachment(downloadAttachment),
				"GET bulk/queue/{id}":         getMoveProgress,
			},
			write: {
				"POST bulk/issues/move": submitMove,
			},
		}.Register(s.route)
	} else {
		s.route("GET,POST search", listing, searchDataCenter)
		s.route("GET project", read, func(c *call) (any, error) { return each(c.projects, c.projectJSON), nil })
		s.route("GET /secure/attachment/{id}/{name}", read, onAttachment(downloadAttachment))
	}
	s.routeAPI("/rest/", read, noSuchResource)
}

func noSuchResource(c *call) (any, error) {
	return simkit.Status(http.StatusNotFound, object{"status": 404, "error": "Not Found", "message": "No message available", "path": c.URL.Path}), nil
}

// routeCommon registers the resources that Cloud and Data Center share.
func (s *Site) routeCommon() {
	simkit.Routes[handler]{
		read: {
			"GET myself":                           myself,
			"GET mypermissions":                    myPermissions,
			"GET field":                            listFields,
			"GET priority":                         listItems(priorities),
			"GET resolution":                       listResolutions,
			"GET issueLinkType":                    listLinkTypes,
			"GET user":                             getUser,
			"GET user/search":                      searchUsers,
			"GET jql/autocompletedata/suggestions": suggestValues,
			"GET project/{project}/components":     onProject(listComponents),
			"GET project/{project}/versions":       onProject(listVersions),
			"GET project/{project}/statuses":       onProject(listStatuses),

			"GET issue/createmeta/{project}/issuetypes/{id}": onProject(createMetaFields),

			"GET issue/{issue}":                     onIssue(getIssue),
			"GET issue/{issue}/editmeta":            onIssue(getEditMeta),
			"GET " + s.webhookPath():                asAdmin(listWebhooks),
			"GET /rest/agile/1.0/board":             listBoards,
			"GET /rest/agile/1.0/board/{id}/sprint": listSprints,
		},
		write: {
			"POST issue":                             createIssue,
			"PUT issue/{issue}":                      onIssue(editIssue),
			"DELETE issue/{issue}":                   onIssue(deleteIssue),
			"POST issue/{issue}/transitions":         onIssue(transitionIssue),
			"POST issue/{issue}/attachments":         onIssue(addAttachments),
			"DELETE attachment/{id}":                 onAttachment(deleteAttachment),
			"POST issue/{issue}/remotelink":          onIssue(saveRemoteLink),
			"POST issueLink":                         createLink,
			"DELETE issueLink/{id}":                  deleteLink,
			"POST " + s.webhookPath():                asAdmin(createWebhook),
			"PUT " + s.webhookPath() + "/{id}":       onWebhook(updateWebhook),
			"DELETE " + s.webhookPath() + "/{id}":    onWebhook(deleteWebhook),
			"POST component":                         asAdmin(createProjectItem("component", func(p *project) *[]*item { return &p.components })),
			"POST version":                           asAdmin(createProjectItem("version", func(p *project) *[]*item { return &p.versions })),
			"POST /rest/agile/1.0/sprint":            createSprint,
			"POST /rest/agile/1.0/sprint/{id}/issue": moveToSprint,
			"POST /rest/agile/1.0/backlog/issue":     func(c *call) (any, error) { return nil, moveIssues(c, nil) },
		},
	}.Register(s.route)
}
