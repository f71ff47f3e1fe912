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
		s.server.Handle(method+" "+path, kind, s.serve(authenticated(h)))
	}
}

func (s *Site) registerRoutes() {
	s.routeMetadata()
	s.routeIssues()
	s.routeWebhooks()
	s.routePlanning()
	if s.cloud {
		s.routeCloud()
	} else {
		s.route("GET,POST search", listing, searchDataCenter)
		s.route("GET project", read, func(c *call) (any, error) { return each(c.projects, c.projectJSON), nil })
		s.route("GET /secure/attachment/{id}/{name}", read, onAttachment(downloadAttachment))
	}
	s.server.Handle("/rest/", read, s.serve(noSuchResource))
}

func (s *Site) routeMetadata() {
	s.route("GET myself", read, myself)
	s.route("GET mypermissions", read, myPermissions)
	s.route("GET field", read, listFields)
	s.route("GET priority", read, listItems(priorities))
	s.route("GET resolution", read, listItems(resolutions))
	s.route("GET issueLinkType", read, listLinkTypes)
	s.route("GET user", read, getUser)
	s.route("GET user/search", read, searchUsers)
	s.route("GET jql/autocompletedata/suggestions", read, suggestValues)

	s.server.Handle("GET "+s.apiPath+"/project/{project}", read, s.serve(browsable(onProject(getProject))))
	s.route("GET project/{project}/components", read, onProject(listComponents))
	s.route("GET project/{project}/versions", read, onProject(listVersions))
	s.route("GET project/{project}/statuses", read, onProject(listStatuses))
	s.route("GET issue/createmeta/{project}/issuetypes/{id}", read, onProject(createMetaFields))
}

func (s *Site) routeIssues() {
	s.route("POST issue", write, createIssue)
	s.route("GET issue/{issue}", read, onIssue(getIssue))
	s.route("PUT issue/{issue}", write, onIssue(editIssue))
	s.route("DELETE issue/{issue}", write, onIssue(deleteIssue))
	s.route("GET issue/{issue}/editmeta", read, onIssue(getEditMeta))
	s.route("POST issue/{issue}/transitions", write, onIssue(transitionIssue))

	for _, kind := range []noteKind{comments, worklogs} {
		path := "issue/{issue}/" + string(kind)
		s.route("GET "+path, read, onIssue(kind.list))
		s.route("POST "+path, write, onIssue(kind.add))
		s.route("GET "+path+"/{id}", read, onIssue(kind.get))
		s.route("PUT "+path+"/{id}", write, onIssue(kind.edit))
		s.route("DELETE "+path+"/{id}", write, onIssue(kind.delete))
	}

	s.route("POST issue/{issue}/attachments", write, onIssue(addAttachments))
	s.route("DELETE attachment/{id}", write, onAttachment(deleteAttachment))

	s.route("POST issue/{issue}/remotelink", write, onIssue(saveRemoteLink))
	s.route("POST issueLink", write, createLink)
	s.route("DELETE issueLink/{id}", write, deleteLink)
}

func (s *Site) routeWebhooks() {
	s.route("GET "+s.webhookPath(), read, asAdmin(listWebhooks))
	s.route("POST "+s.webhookPath(), write, asAdmin(createWebhook))
	s.route("PUT "+s.webhookPath()+"/{id}", write, onWebhook(updateWebhook))
	s.route("DELETE "+s.webhookPath()+"/{id}", write, onWebhook(deleteWebhook))
}

func (s *Site) routeCloud() {
	s.route("GET project/search", read, searchProjects)
	s.route("GET,POST search/jql", listing, searchCloud)
	s.route("POST issue/bulkfetch", read, bulkFetchIssues)
	s.route("GET issue/{issue}/changelog", read, onIssue(listChangelog))
	s.route("POST comment/list", read, listCommentsByID)
	s.route("GET attachment/content/{id}", read, onAttachment(downloadAttachment))
}

func noSuchResource(c *call) (any, error) {
	return reply{http.StatusNotFound, object{"status": 404, "error": "Not Found", "message": "No message available", "path": c.r.URL.Path}}, nil
}
