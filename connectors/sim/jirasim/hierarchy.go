package jirasim

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The rules of the hierarchy are those of
// https://support.atlassian.com/jira-software-cloud/docs/create-a-work-item-and-a-subtask/ and of the operations
// "Edit issue" and "Bulk move issues". No description says whether an edit can give a subtask another parent on Cloud;
// see Site.IgnoreSubtaskEdits.

// The fields of epics on Data Center. An issue stores its epic as its parent.
var (
	epicLinkField = &field{id: "customfield_10100", name: "Epic Link", kind: "any", custom: "com.pyxis.greenhopper.jira:gh-epic-link", onScreen: true}
	epicNameField = &field{id: "customfield_10102", name: "Epic Name", kind: "string", custom: "com.pyxis.greenhopper.jira:gh-epic-label", onScreen: true}
)

func (is *issue) issueType() *item { return is.values["issuetype"].(*item) }

// hasEpicLink reports whether the issue's parent is shown as its Epic Link.
func (s *Site) hasEpicLink(is *issue) bool { return !s.cloud && is.level() >= 0 }

// setEpicLink takes the key of an epic, or nil.
func (s *session) setEpicLink(e *edit, v any) error {
	if e.values["parent"] = nil; v == nil {
		return nil
	}
	key, _ := v.(string)
	epic := s.visibleIssue(key)
	if epic == nil || epic.key != key || epic.level() != 1 {
		return invalid("gh.epic.error.not.found")
	}
	e.values["parent"] = epic
	return nil
}

// checkHierarchy validates the type and the parent of a create or an edit.
func (s *Site) checkHierarchy(is *issue, values map[string]any, problems map[string]string) {
	issueType := values["issuetype"].(*item)
	parent, _ := values["parent"].(*issue)
	switch {
	case is.id != 0 && !s.isCompatible(is.issueType(), issueType):
		problems["issuetype"] = "The issue type selected is invalid."
	case is.id == 0 && !s.cloud && issueType.hierarchyLevel() == 1 && values[epicNameField.id] == nil:
		problems[epicNameField.id] = "Epic Name is required."
	default:
		checkParent(is, issueType, parent, problems)
	}
}

// isCompatible reports whether an edit can change one type to another. That takes the same level and workflow.
func (s *Site) isCompatible(from, to *item) bool {
	return from == to || from.hierarchyLevel() == to.hierarchyLevel() && !slices.Contains(s.OwnWorkflow, from.name) && !slices.Contains(s.OwnWorkflow, to.name)
}

// checkParent enforces that a parent is exactly one level above its child, and that a subtask has one.
func checkParent(is *issue, issueType *item, parent *issue, problems map[string]string) {
	switch level := issueType.hierarchyLevel(); {
	case parent == nil && level < 0:
		problems["issuetype"] = "Issue type is a sub-task but parent issue key or id not specified."
	case parent != nil && (parent == is || parent.level() != level+1 || level < 0 && parent.project != is.project):
		problems["parent"] = "Given parent work item does not belong to appropriate hierarchy."
	}
}

// move gives an issue any type and parent that fit each other, as Jira's dialogs Move and Convert do.
func (s *session) move(is *issue, issueType *item, parent *issue) error {
	problems := map[string]string{}
	if checkParent(is, issueType, parent, problems); len(problems) > 0 {
		return &apiError{status: 400, fields: problems}
	}
	if issueType.hierarchyLevel() != is.level() && len(is.children) > 0 {
		return fail(400, "An issue with children cannot move to another level of the hierarchy.")
	}
	e := edit{values: maps.Clone(is.values), properties: is.properties}
	if e.values["issuetype"], e.values["parent"] = issueType, nil; parent != nil {
		e.values["parent"] = parent
	}
	if display(is.values["status"]) == s.LackedStatus[issueType.name] {
		e.values["status"] = is.project.statuses[0]
	}
	s.apply(is, e)
	return nil
}

// moveTask is a bulk move. It takes effect when its progress has been read Site.MovePolls times.
type moveTask struct {
	polls  int
	run    func() map[string][]string
	failed map[string][]string // the reasons, by issue ID
}

// submitMove accepts moves within a project.
func submitMove(c *call) (any, error) {
	var req struct {
		TargetToSourcesMapping map[string]struct {
			IssueIDsOrKeys                                                                                []string
			InferClassificationDefaults, InferFieldDefaults, InferStatusDefaults, InferSubtaskTypeDefault *bool
		}
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if slices.Contains(c.Withheld, "BULK_CHANGE") || slices.Contains(c.Withheld, "MOVE_ISSUES") {
		return nil, fail(403, "You do not have the necessary permissions to move issues in bulk.")
	}
	moves := map[string]func() error{}
	for target, sources := range req.TargetToSourcesMapping {
		parts := append(strings.Split(target, ","), "", "") // project, type and parent
		issueType, parent := findItem(issueTypes, object{"id": parts[1]}, ""), c.visibleIssue(parts[2])
		flags := []*bool{sources.InferClassificationDefaults, sources.InferFieldDefaults, sources.InferStatusDefaults, sources.InferSubtaskTypeDefault}
		if issueType == nil || parent == nil && parts[2] != "" || slices.Contains(flags, nil) {
			return nil, fail(400, "The mapping '%s' is invalid.", target)
		}
		for _, ref := range sources.IssueIDsOrKeys {
			is := c.visibleIssue(ref)
			if is == nil || is.project != c.project(parts[0]) {
				return nil, fail(400, "Only moves of visible issues within their project are simulated.")
			}
			moves[strconv.Itoa(is.id)] = func() error {
				newParent := parent
				if newParent == nil && issueType.hierarchyLevel() == is.level() {
					newParent, _ = is.values["parent"].(*issue)
				}
				return c.newSession(c.user, c.base).move(is, issueType, newParent)
			}
		}
	}
	c.moves = append(c.moves, &moveTask{polls: c.MovePolls, run: func() map[string][]string {
		failed := map[string][]string{}
		for id, move := range moves {
			if err := move(); err != nil {
				failed[id] = []string{err.Error()}
			}
		}
		return failed
	}})
	return simkit.Created(object{"taskId": strconv.Itoa(len(c.moves))}), nil
}

func getMoveProgress(c *call) (any, error) {
	n, _ := strconv.Atoi(c.PathValue("id")) // 0 is no task
	if n < 1 || n > len(c.moves) {
		return nil, fail(400, "The task does not exist.")
	}
	task := c.moves[n-1]
	if task.polls--; task.polls >= 0 {
		return object{"taskId": c.PathValue("id"), "status": "RUNNING", "progressPercent": 0}, nil
	}
	if task.failed == nil {
		task.failed = task.run()
	}
	return object{"taskId": c.PathValue("id"), "status": "COMPLETE", "progressPercent": 100, "failedAccessibleIssues": task.failed}, nil
}

// TicketTypes implements simkit.Backlog. In a service project, the request type decides the type.
func (s *Site) TicketTypes() []string {
	if s.home.deskID != "" {
		return nil
	}
	return each(issueTypes, func(it *item) string { return it.name })
}

// Type returns the name of an issue's type.
func (s *Site) Type(key connectors.Key) string { return s.byRef[string(key)].issueType().name }

// placementOf returns the type and the parent that the Tracker's fields "type" and "parent" give an issue that has
// issueType and parent.
func (s *session) placementOf(values map[string]string, issueType *item, parent *issue) (*item, *issue, error) {
	if name := values["type"]; name != "" {
		if issueType = findItem(issueTypes, object{"name": name}, "name"); issueType == nil {
			return nil, nil, failField("issuetype", "Specify a valid issue type")
		}
	}
	if key, set := values["parent"]; set {
		if parent = s.visibleIssue(key); parent == nil && key != "" {
			return nil, nil, s.issueNotFound()
		}
	}
	return issueType, parent, nil
}
