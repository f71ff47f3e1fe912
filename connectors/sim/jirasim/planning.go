package jirasim

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file has the calls that create components, versions and organizations, and the Agile API:
// https://developer.atlassian.com/cloud/jira/software/rest/. Each software project has one Scrum board, whose ID is
// the project's, and a Kanban board.

const (
	sprintResource = "sprint"
	maxSprintName  = 30
	kanbanOffset   = 1000 // from the ID of a Scrum board
)

// sprintField holds all sprints that an issue has been in. It is on no screen; see [Site.RequireSprint].
var sprintField = &field{id: "customfield_10020", name: "Sprint", kind: "json", array: true, custom: "com.pyxis.greenhopper.jira:gh-sprint"}

func (s *Site) newItem(resource, name string, extra object) *item {
	s.lastItem++
	return &item{resource, strconv.Itoa(20000 + s.lastItem), name, extra}
}

func createProjectItem(resource string, listOf func(*project) *[]*item) handler {
	return func(c *call) (any, error) {
		var body object
		if err := c.decode(&body); err != nil {
			return nil, err
		}
		p, name := c.project(identifier(body, "projectId", "project")), identifier(body, "name")
		switch {
		case p == nil:
			return nil, failField("project", "Project must be specified.")
		case strings.TrimSpace(name) == "" || length(name) > maxLine:
			return nil, failField("name", "You must specify a valid name.")
		case slices.ContainsFunc(*listOf(p), func(it *item) bool { return strings.EqualFold(it.name, name) }):
			return nil, failField("name", "A "+resource+" with this name already exists in this project.")
		}
		it := c.newItem(resource, name, nil)
		if resource == "version" {
			it.extra = object{"archived": false, "released": false}
		}
		*listOf(p) = append(slices.Clip(*listOf(p)), it)
		return simkit.Created(c.itemJSON(it)), nil
	}
}

func agilePage[T any](c *call, all []T) object {
	size := c.pageSize(c.Number("maxResults", 50), 50)
	start := min(c.Number("startAt", 0), len(all))
	end := min(start+size, len(all))
	return object{"startAt": start, "maxResults": size, "isLast": end == len(all), "values": append([]T{}, all[start:end]...)}
}

func (p *project) boardID() int {
	id, _ := strconv.Atoi(p.id)
	return id
}

func listBoards(c *call) (any, error) {
	p := c.project(c.Param("projectKeyOrId"))
	switch {
	case p == nil:
		return nil, fail(400, "No project could be found with key or id '%s'.", c.Param("projectKeyOrId"))
	case p.typeKey != "software":
		return agilePage[object](c, nil), nil
	}
	return agilePage(c, []object{
		{"id": p.boardID(), "name": p.key + " board", "type": "scrum"}, {"id": p.boardID() + kanbanOffset, "name": p.key + " flow", "type": "kanban"},
	}), nil
}

func listSprints(c *call) (any, error) {
	p := c.project(c.PathValue("id"))
	if p == nil {
		return nil, fail(400, "The board does not support sprints")
	}
	return agilePage(c, each(p.sprints, func(it *item) object { return sprintJSON(it, "originBoardId") })), nil
}

func sprintJSON(it *item, boardKey string) object {
	id, _ := strconv.Atoi(it.id)
	return object{"id": id, "name": it.name, "state": it.extra["state"], boardKey: it.extra["board"]}
}

// sprintValue renders an element of the sprint field. Data Center has the string form of a Java object there.
func (s *Site) sprintValue(it *item) any {
	if s.cloud {
		return sprintJSON(it, "boardId")
	}
	return fmt.Sprintf("com.atlassian.greenhopper.service.sprint.Sprint@4c9c41a5[id=%s,rapidViewId=%d,state=%s,name=%s,startDate=<null>,"+
		"endDate=<null>,completeDate=<null>,sequence=%[1]s,goal=]", it.id, it.extra["board"], strings.ToUpper(display(it.extra["state"])), it.name)
}

// createSprint accepts a name that another sprint has.
func createSprint(c *call) (any, error) {
	var body object
	if err := c.decode(&body); err != nil {
		return nil, err
	}
	p, name := c.project(identifier(body, "originBoardId")), strings.TrimSpace(identifier(body, "name"))
	switch {
	case p == nil:
		return nil, fail(404, "The board does not exist, or you do not have permission to view it.")
	case name == "" || length(name) > maxSprintName:
		return nil, failField("name", "Sprint name must be shorter than 30 characters.")
	}
	return simkit.Created(sprintJSON(c.addSprint(p, name), "originBoardId")), nil
}

func (s *Site) addSprint(p *project, name string) *item {
	it := s.newItem(sprintResource, name, object{"state": "future", "board": p.boardID()})
	p.sprints = append(slices.Clip(p.sprints), it)
	return it
}

func isClosedSprint(v any) bool { return v.(*item).extra["state"] == "closed" }

func moveToSprint(c *call) (any, error) {
	for _, p := range c.projects {
		switch it := find(p.sprints, func(it *item) bool { return it.id == c.PathValue("id") }); {
		case it == nil:
		case isClosedSprint(it):
			return nil, fail(400, "You must specify a sprint which has not been completed.")
		default:
			return nil, moveIssues(c, it)
		}
	}
	return nil, fail(404, "The sprint does not exist, or you do not have permission to view it.")
}

// moveIssues moves the issues of a request to a sprint, or to the backlog if that is nil.
func moveIssues(c *call, to *item) error {
	var body struct{ Issues []string }
	if err := c.decode(&body); err != nil {
		return err
	}
	for _, key := range body.Issues {
		is := c.visibleIssue(key)
		if is == nil {
			return fail(400, "Issue does not exist or you do not have permission to see it.")
		}
		c.setSprint(is, to)
	}
	return nil
}

func (s *session) setSprint(is *issue, to *item) {
	sprints, values := filter(elements(is.values[sprintField.id]), isClosedSprint), maps.Clone(is.values)
	if to != nil {
		sprints = append(sprints, to)
	}
	values[sprintField.id] = sortedSet(sprints)
	s.apply(is, edit{values: values, properties: is.properties})
}

// Names returns the names of the default project's items of one kind: component, version, sprint or organization.
func (s *Site) Names(resource string) []string {
	all := slices.Concat(s.home.components, s.home.versions, s.home.sprints, s.home.organizations)
	return each(filter(all, func(it *item) bool { return it.resource == resource }), func(it *item) string { return it.name })
}

// Shown returns the texts that the page of an issue shows for a field.
func (s *Site) Shown(key connectors.Key, field string) []string {
	is := s.asPerson().visibleIssue(string(key))
	if is == nil {
		return nil
	}
	return each(elements(is.values[field]), display)
}

// Fill sets one field of an issue as a person. v is its JSON in a request.
func (s *Site) Fill(key connectors.Key, field string, v any) error {
	return s.asPerson().submit(key, editRequest{Fields: object{field: v}}, "")
}

// AddVersion adds a version to the default project.
func (s *Site) AddVersion(name string) {
	s.home.versions = append(slices.Clip(s.home.versions), s.newItem("version", name, object{"archived": false, "released": false}))
}

// AddSprint adds a future sprint to the default project.
func (s *Site) AddSprint(name string) { s.addSprint(s.home, name) }

// RequireSprint puts the sprint on the screens, as a required field.
func (s *Site) RequireSprint() {
	required := *sprintField
	required.onScreen, required.required = true, true
	s.fields = slices.Clone(s.fields)
	s.fields[slices.Index(s.fields, sprintField)] = &required
}

// parseSprint parses the sprint field of a request, which is one id although the field is an array.
func parseSprint(p *project, v any) (any, error) {
	_, isText := v.(string)
	it := find(p.sprints, func(it *item) bool { return it.id == fmt.Sprint(v) })
	if it == nil || isText || isClosedSprint(it) {
		return nil, invalid("Number value expected as the Sprint id.")
	}
	return []any{it}, nil
}

// CloseSprint completes the default project's sprints with a name. Their unfinished issues are then in the backlog.
func (s *Site) CloseSprint(name string) {
	for _, it := range filter(s.home.sprints, func(it *item) bool { return it.name == name }) {
		it.extra["state"] = "closed"
	}
}

// Plan moves an issue to the sprint with a name as a person, or to the backlog if the name is empty.
func (s *Site) Plan(key connectors.Key, sprint string) error {
	as := s.asPerson()
	is, to := as.visibleIssue(string(key)), find(s.home.sprints, func(it *item) bool { return it.name == sprint })
	if is == nil || to == nil && sprint != "" {
		return fmt.Errorf("no issue %s or no sprint %q", key, sprint)
	}
	as.setSprint(is, to)
	return nil
}

func listSiteOrganizations(c *call) (any, error) {
	return deskPage(c, c.organizations, c.deskItemJSON), nil
}

func createOrganization(c *call) (any, error) {
	var body struct{ Name string }
	if err := c.decode(&body); err != nil {
		return nil, err
	}
	it := c.newItem(organizationResource, body.Name, nil)
	c.organizations = append(slices.Clip(c.organizations), it)
	return simkit.Created(c.deskItemJSON(it)), nil
}

func addOrganization(c *call, p *project) (any, error) {
	var body object
	if err := c.decode(&body); err != nil {
		return nil, err
	}
	it := find(c.organizations, func(it *item) bool { return it.id == identifier(body, "organizationId") })
	if it == nil {
		return nil, fail(404, "The organization does not exist.")
	}
	p.organizations = lists.Add(slices.Clip(p.organizations), it)
	return nil, nil //nolint:nilnil // status 204
}
