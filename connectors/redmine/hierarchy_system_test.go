//go:build servers

package redmine

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/crdt/value"
)

// texts takes pairs of a field and its text, or "" for null.
func texts(pairs ...string) fields {
	f := fields{}
	for pair := range slices.Chunk(pairs, 2) {
		f[pair[0]] = schema.Text(pair[1])
	}
	return f
}

// newIssue creates an issue and returns its id.
func newIssue(t *testing.T, p *project, pairs ...string) string {
	t.Helper()
	result := create(t, p, texts(append(pairs, fieldSubject, "an issue")...))
	must(t, result.Err)
	return string(result.Key)
}

func edit(t *testing.T, p *project, id string, pairs ...string) error {
	t.Helper()
	return update(t, p, connectors.Key(id), texts(pairs...)).Err
}

func wantTexts(t *testing.T, p *project, id string, pairs ...string) {
	t.Helper()
	rec := read(t, p, connectors.Key(id))
	for name, want := range texts(pairs...) {
		if got, ok := rec.Fields[name]; !ok || !got.Equal(want) {
			t.Errorf("issue %s: %s = %v, want %v", id, name, got, want)
		}
	}
}

func wantRefusal(t *testing.T, err error, field, reason string) {
	t.Helper()
	wantError(t, err, connectors.ClassInvalid, field)
	if err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("got %v, want the reason %q", err, reason)
	}
}

func testParents(t *testing.T, p *project) {
	feature, support := newIssue(t, p, fieldTracker, "Feature"), newIssue(t, p, fieldTracker, "Support")
	bug := newIssue(t, p, fieldTracker, "Bug", fieldParent, feature)
	wantTexts(t, p, bug, fieldTracker, "Bug", fieldParent, feature)
	for _, parent := range []string{support, "", feature} {
		must(t, edit(t, p, bug, fieldParent, parent))
		wantTexts(t, p, bug, fieldTracker, "Bug", fieldParent, parent)
	}
	wantRefusal(t, edit(t, p, feature, fieldParent, bug), fieldParent, "Parent task is invalid")

	wantRefusal(t, edit(t, p, feature, fieldStatus, "Closed"), fieldStatus, "open subtasks")
	must(t, edit(t, p, bug, fieldStatus, "Closed"))
	must(t, edit(t, p, feature, fieldStatus, "Closed"))
	wantRefusal(t, edit(t, p, bug, fieldStatus, "In Progress"), fieldStatus, "parent")
	wantRefusal(t, edit(t, p, support, fieldParent, feature), fieldParent, "closed parent")

	// A new issue starts open, so even a closed one gets a closed parent only by the agent's later update.
	closedChild := texts(fieldSubject, "an issue", fieldStatus, "Closed", fieldParent, feature)
	wantRefusal(t, create(t, p, closedChild).Err, fieldParent, "closed parent")
	must(t, edit(t, p, newIssue(t, p, fieldStatus, "Closed"), fieldParent, feature))
}

// addTrackers adds the tracker Story, which starts in progress, and lacks the parent and the custom field Region.
// The service account may not use the tracker Support.
const addTrackers = `
project, bug = Project.find_by!(:identifier => 'trackers'), Tracker.find_by!(:name => 'Bug')
project.issue_custom_fields |= [IssueCustomField.find_by!(:name => 'Region')]
story = Tracker.create!(:name => 'Story', :default_status => IssueStatus.find_by!(:name => 'In Progress'),
  :core_fields => Tracker::CORE_FIELDS - ['parent_issue_id'], :custom_field_ids => [1])
story.copy_workflow_rules(bug)
project.trackers << story
member = project.members.find_by!(:user_id => User.find_by!(:login => 'entente').id)
role = Role.new.copy_from(member.roles.first)
role.name = 'trackers'
role.set_permission_trackers(:add_issues, project.trackers.where.not(:name => 'Support').ids)
role.save!
role.copy_workflow_rules(member.roles.first)
member.update!(:roles => [role])`

func testTrackers(t *testing.T, s *realtest.RedmineServer) {
	must(t, s.NewProject(t.Context(), "trackers"))
	_, err := s.RunScript(addTrackers, nil)
	must(t, err)
	p := openProject(t, serverEnv(s), "trackers")

	parent, id := newIssue(t, p), newIssue(t, p, fieldTracker, "Bug", "Region", "north")
	must(t, edit(t, p, id, fieldTracker, "Story"))
	wantTexts(t, p, id, fieldTracker, "Story", fieldStatus, "New")
	if rec := read(t, p, connectors.Key(id)); !slices.Contains(rec.Inapplicable, "Region") {
		t.Errorf("Region is %v, and the inapplicable fields are %v", rec.Fields["Region"], rec.Inapplicable)
	}
	wantRefusal(t, update(t, p, connectors.Key(id), fields{"Region": value.Text("south")}).Err, "Region", "tracker")
	wantRefusal(t, edit(t, p, id, fieldParent, parent), fieldParent, `no field "Parent task"`)
	wantRefusal(t, edit(t, p, id, fieldTracker, "Support"), fieldTracker, "role")
	wantRefusal(t, edit(t, p, id, fieldTracker, "Epic"), fieldTracker, "")

	must(t, edit(t, p, id, fieldTracker, "Feature", fieldStatus, "Resolved", fieldParent, parent))
	wantTexts(t, p, id, fieldTracker, "Feature", fieldStatus, "Resolved", fieldParent, parent)

	// A create succeeds without the values that Redmine ignores. The agent then writes them with an update.
	wantTexts(t, p, newIssue(t, p, fieldTracker, "Story", fieldParent, parent), fieldTracker, "Story", fieldParent, "")
	wantTexts(t, p, newIssue(t, p, fieldTracker, "Support"), fieldTracker, "Bug")
}
