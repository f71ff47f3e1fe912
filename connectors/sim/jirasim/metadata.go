package jirasim

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func myself(c *call) (any, error) {
	o := c.userJSON(c.user)
	o["emailAddress"], o["locale"] = c.user.email, "en_US"
	return o, nil
}

var permissions = strings.Fields(`ADMINISTER USER_PICKER ADMINISTER_PROJECTS BROWSE_PROJECTS CREATE_ISSUES EDIT_ISSUES
	DELETE_ISSUES TRANSITION_ISSUES RESOLVE_ISSUES CLOSE_ISSUES ASSIGN_ISSUES ASSIGNABLE_USER MODIFY_REPORTER SCHEDULE_ISSUES
	LINK_ISSUES SET_ISSUE_SECURITY ADD_COMMENTS EDIT_ALL_COMMENTS EDIT_OWN_COMMENTS DELETE_ALL_COMMENTS DELETE_OWN_COMMENTS
	CREATE_ATTACHMENTS DELETE_ALL_ATTACHMENTS DELETE_OWN_ATTACHMENTS WORK_ON_ISSUES EDIT_ALL_WORKLOGS EDIT_OWN_WORKLOGS
	DELETE_ALL_WORKLOGS DELETE_OWN_WORKLOGS MANAGE_SPRINTS_PERMISSION MOVE_ISSUES BULK_CHANGE`)

// forAdministrators reports whether a permission is one that the connector's page does not ask for, and
// that the default permission scheme gives only to administrators.
func forAdministrators(key string) bool {
	return strings.HasPrefix(key, "ADMINISTER") || strings.Contains(key, "_ALL_")
}

func myPermissions(c *call) (any, error) {
	for _, ref := range slices.Concat(c.Params["projectKey"], c.Params["projectId"]) {
		if c.project(ref) == nil {
			return nil, fail(404, "Could not find project with key %s", ref)
		}
	}
	keys := permissions
	if c.cloud {
		if keys = c.list("permissions"); len(keys) == 0 {
			return nil, fail(400, "The 'permissions' query parameter is required.")
		}
	}
	granted := object{}
	for _, key := range keys {
		i := slices.Index(permissions, key)
		if i < 0 {
			return nil, failField(key, "Unrecognized permission")
		}
		scope := "PROJECT"
		if key == "ADMINISTER" || key == "USER_PICKER" || key == "BULK_CHANGE" {
			scope = "GLOBAL"
		}
		has := (c.isAdmin() || !forAdministrators(key)) && !slices.Contains(c.Withheld, key)
		granted[key] = object{"id": strconv.Itoa(i), "key": key, "type": scope, "havePermission": has}
	}
	return object{"permissions": granted}, nil
}

func listFields(c *call) (any, error) {
	return each(c.fields, func(f *field) object {
		o := object{
			"id": f.id, "name": f.name, "custom": f.custom != "", "orderable": f.onScreen, "navigable": f.navigable(),
			"searchable": len(f.clauseNames()) > 0, "clauseNames": f.clauseNames(),
		}
		// Jira lists the parent field without a schema.
		if f.id != "parent" {
			o["schema"] = f.schema()
		}
		if c.cloud {
			o["key"] = f.id
		}
		return o
	}), nil
}

func listItems(items []*item) handler {
	return func(c *call) (any, error) { return each(items, c.itemJSON), nil }
}

func listLinkTypes(c *call) (any, error) {
	return object{"issueLinkTypes": each(linkTypes, c.itemJSON)}, nil
}

func searchProjects(c *call) (any, error) {
	return pageBean(c, c.projects, 50, c.projectJSON), nil
}

func getProject(c *call, p *project) (any, error) {
	o := c.projectJSON(p)
	o["issueTypes"], o["components"], o["versions"] = each(issueTypes, c.itemJSON), each(p.components, c.itemJSON), each(p.versions, c.itemJSON)
	return o, nil
}

func listComponents(c *call, p *project) (any, error) {
	return each(p.components, c.itemJSON), nil
}

func listVersions(c *call, p *project) (any, error) {
	return each(p.versions, c.itemJSON), nil
}

func listStatuses(c *call, p *project) (any, error) {
	return each(issueTypes, func(t *item) object {
		own := filter(p.statuses, func(status *item) bool { return status.name != c.LackedStatus[t.name] })
		return object{"self": c.self(t.resource, t.id), "id": t.id, "name": t.name, "subtask": t.hierarchyLevel() < 0, "statuses": each(own, c.itemJSON)}
	}), nil
}

func getEditMeta(c *call, is *issue) (any, error) { return c.editMeta(is), nil }

func createMetaFields(c *call, p *project) (any, error) {
	issueType := findItem(issueTypes, object{"id": c.PathValue("id")}, "")
	if issueType == nil {
		return nil, fail(400, "Issue type with id '%s' does not exist.", c.PathValue("id"))
	}
	screen := filter(c.fields, func(f *field) bool { return c.onCreateScreen(f, p, issueType) })
	render := func(f *field) object {
		o := c.fieldMeta(f, p)
		maps.Copy(o, object{"fieldId": f.id, "required": f.required || f == epicNameField || f.id == "parent" && issueType.hierarchyLevel() < 0})
		return o
	}
	if !c.cloud { // Data Center names the list "values"
		return pageBean(c, screen, 50, render), nil
	}
	page, o := paginate(c, screen, 50, 200)
	o["fields"] = each(page, render)
	return o, nil
}

func getUser(c *call) (any, error) {
	u := find(c.users, func(u *user) bool {
		if c.cloud {
			return u.accountID == c.Param("accountId")
		}
		return u.name == c.Param("username") || u.key == c.Param("key")
	})
	if u == nil {
		return nil, fail(404, "Specified user does not exist or you do not have required permissions")
	}
	o, licenses := c.userJSON(u), 1
	if u == c.customer {
		licenses = 0
	}
	o["applicationRoles"] = object{"size": licenses, "items": []any{}}
	return o, nil
}

// searchUsers finds active users by a prefix of a name or an e-mail address. A
// hidden address matches only in full, and stays hidden in the result.
func searchUsers(c *call) (any, error) {
	if c.cloud && !c.Params.Has("query") {
		return nil, fail(400, "Only a search with the parameter 'query' is simulated.")
	}
	if !c.cloud && c.Param("username") == "" {
		return nil, fail(400, "The username query parameter was not provided")
	}
	text := strings.ToLower(c.Param("username"))
	if c.cloud {
		text = strings.ToLower(c.Param("query"))
	}
	found := filter(c.users, func(u *user) bool {
		if u.inactive && (c.cloud || c.Param("includeInactive") != "true") {
			return false
		}
		byEmail := u.email == text || strings.HasPrefix(u.email, text) && (!c.cloud || !u.hideEmail)
		return byEmail || strings.Contains(" "+strings.ToLower(u.displayName), " "+text)
	})
	return each(simkit.Window(found, c.Number("startAt", 0), c.Number("maxResults", 50)), c.userJSON), nil
}
