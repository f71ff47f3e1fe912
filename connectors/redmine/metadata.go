package redmine

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// refreshInterval limits how often reads reload metadata that looks outdated.
const refreshInterval = time.Minute

// metadata holds the ids and names that a project uses. It is immutable.
type metadata struct {
	projectID, accountID int
	newestIssue          int                                         // 0 if the project has none
	isPublic             bool                                        // the project's setting; see project.isPublic
	enums                map[string]schema.Index                     // by field
	categories           map[string]map[connectors.Category][]string // by field
	closedStatuses       []int
	activities           schema.Index
	custom               []customField
}

// choice is a status or a priority.
type choice struct {
	schema.Option
	IsClosed bool  `json:"is_closed"`
	Active   *bool `json:"active"` // of a priority, since Redmine 4.1
}

func indexOf(choices []choice) (x schema.Index) {
	for _, c := range choices {
		x = append(x, c.Option)
	}
	return x
}

// statusCategories groups the statuses, which Redmine lists in the order of the workflow.
func statusCategories(statuses []choice) map[connectors.Category][]string {
	all := make([]category.Status, len(statuses))
	for i, s := range statuses {
		all[i] = category.Status{Value: s.Name, Known: category.Unfinished, Initial: i == 0}
		if s.IsClosed {
			all[i].Known = category.Finished
		}
	}
	return category.Statuses(all)
}

// priorityCategories groups the priorities. Old issues may have an inactive one, which cannot be written.
func priorityCategories(priorities []choice) map[connectors.Category][]string {
	out := category.Priorities(&connectors.FieldSchema{Values: indexOf(priorities).Names()}, category.LowestFirst)
	for _, p := range priorities {
		for c, names := range out {
			if i := slices.Index(names, p.Name); i >= 0 && p.Active != nil && !*p.Active {
				out[c] = append(slices.Delete(names, i, i+1), p.Name)
			}
		}
	}
	return out
}

func (p *project) loadMetadata(ctx context.Context) (*metadata, error) {
	const op = "read project metadata"
	// The five responses have different members, so one struct can collect them.
	var all struct {
		User    schema.Option `json:"user"`
		Project struct {
			ID         int           `json:"id"`
			IsPublic   bool          `json:"is_public"`
			Trackers   schema.Index  `json:"trackers"`
			Custom     []customField `json:"issue_custom_fields"`
			Activities schema.Index  `json:"time_entry_activities"`
		} `json:"project"`
		Statuses   []choice `json:"issue_statuses"`
		Priorities []choice `json:"issue_priorities"`
		Issues     []issue  `json:"issues"`
	}
	for _, r := range []httpx.Request{
		{Path: "users/current.json"},
		{Path: httpx.Path("projects", p.identifier+".json"), Query: url.Values{"include": {"trackers,issue_custom_fields,time_entry_activities"}}},
		{Path: "issue_statuses.json"},
		{Path: "enumerations/issue_priorities.json"},
		// Only an issue reveals the custom fields that are enabled for all projects,
		// and which fields take several values.
		{Path: "issues.json", Query: p.issueQuery("id:desc", 1)},
	} {
		if err := p.Get(ctx, op, r.Path, r.Query, &all); err != nil {
			return nil, err
		}
	}
	switch {
	case all.User.ID <= 0:
		return nil, p.Missing(op, "user")
	case all.Project.ID <= 0:
		return nil, p.Missing(op, "project")
	case len(all.Statuses) == 0:
		return nil, p.Missing(op, "issue_statuses")
	case len(all.Priorities) == 0:
		return nil, p.Missing(op, "issue_priorities")
	}
	m := &metadata{
		projectID: all.Project.ID, accountID: all.User.ID, activities: all.Project.Activities, custom: all.Project.Custom, isPublic: all.Project.IsPublic,
		enums:      map[string]schema.Index{fieldStatus: indexOf(all.Statuses), fieldPriority: indexOf(all.Priorities), fieldTracker: all.Project.Trackers},
		categories: map[string]map[connectors.Category][]string{fieldStatus: statusCategories(all.Statuses), fieldPriority: priorityCategories(all.Priorities)},
	}
	for _, s := range all.Statuses {
		if s.IsClosed {
			m.closedStatuses = append(m.closedStatuses, s.ID)
		}
	}
	for _, i := range all.Issues {
		m.custom, m.newestIssue = slices.Concat(i.Custom, m.custom), i.ID
	}
	return m, nil
}

// DefaultType returns the tracker of an issue whose create has none, for the setup's preview. Redmine takes the project's
// first, unless the account's role may not use that. Discover must have succeeded.
func (p *project) DefaultType() string {
	if trackers := p.metadata.Peek().enums[fieldTracker]; len(trackers) > 0 {
		return trackers[0].Name
	}
	return ""
}

// covers reports whether m has the current names of the issue's enum values.
func (m *metadata) covers(i *issue) bool {
	return slices.Contains(m.enums[fieldStatus], i.Status) && slices.Contains(m.enums[fieldPriority], i.Priority) &&
		slices.Contains(m.enums[fieldTracker], i.Tracker)
}

// addCorrelationField is a step of the preparation, and the remedy if it was left out.
const addCorrelationField = "Under Administration > Custom fields, add a field for issues named “Entente key”, with the format Text. " +
	"Check all trackers, “Used as a filter”, and the project by name instead of “For all projects”. It prevents duplicates."

// correlationField returns the id of the custom field for correlation keys.
func (p *project) correlationField(m *metadata, op string) (int, error) {
	name := p.options.CorrelationField
	i := slices.IndexFunc(m.custom, func(c customField) bool { return c.Name == name })
	if i < 0 {
		p.metadata.Invalidate() // so that a retry finds the field once it is added
		err := p.Rejected(op, name, "the project has no such custom field")
		err.Hint = addCorrelationField
		return 0, err
	}
	return m.custom[i].ID, nil
}

func (p *project) activityID(m *metadata, op string) (int, error) {
	id, ok := m.activities.ID(p.options.Activity)
	if !ok {
		p.metadata.Invalidate()
		return 0, p.Rejected(op, "options.activity", "the project has no such time tracking activity")
	}
	return id, nil
}
