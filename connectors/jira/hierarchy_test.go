package jira

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) use(f func(*jirasim.Site)) {
	s.sim.Use(func(t simkit.Tracker) { f(t.(*jirasim.Site)) })
}

func (s *site) userCreates(issueType string, parent connectors.Key) (key connectors.Key) {
	s.Helper()
	var err error
	s.use(func(sim *jirasim.Site) {
		key, err = sim.Create(map[string]string{"title": "an issue", "type": issueType, "parent": string(parent)})
	})
	check(s.T, err)
	return key
}

// wantPlace checks the type and the parent of an issue, in the simulator and as the connector reads them.
func (s *site) wantPlace(key connectors.Key, issueType string, parent connectors.Key) {
	s.Helper()
	s.use(func(sim *jirasim.Site) {
		if sim.Type(key) != issueType || sim.Parent(key) != parent {
			s.Errorf("issue %s is a %s under %q, want a %s under %q", key, sim.Type(key), sim.Parent(key), issueType, parent)
		}
	})
	s.wantField(s.sync, key, fieldIssueType, value.Text(issueType))
	s.wantField(s.sync, key, fieldParent, ref(parent))
}

func (s *site) wantRefusal(w connectors.Write, field, reason string) {
	s.Helper()
	err := s.try(s.sync, w)
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != connectors.ClassInvalid && e.Class != connectors.ClassDenied ||
		e.Field != field || !strings.Contains(e.Message, reason) {
		s.Errorf("got %v, want a refusal of %s because of %q", err, field, reason)
	}
}

func ref(key connectors.Key) value.Value { return schema.Text(string(key)) }

func newIssue(issueType string, parent connectors.Key) connectors.Write {
	return connectors.Write{Kind: connectors.WriteCreate, Fields: values{
		"summary": value.Text("an issue"), fieldIssueType: schema.Text(issueType), fieldParent: ref(parent),
	}}
}

func reparent(key, parent connectors.Key) connectors.Write {
	return update(key, values{fieldParent: ref(parent)})
}

func retype(key connectors.Key, issueType string) connectors.Write {
	return update(key, values{fieldIssueType: value.Text(issueType)})
}

func newCloud(t *testing.T) *site { return newSite(t, jirasim.Cloud(), simkit.Config{Quota: -1}) }

func TestCreateInHierarchy(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		epic := s.write(s.sync, newIssue("Epic", "")).Key
		story := s.userCreates("Story", epic)
		subtask := s.userCreates("Subtask", story)
		s.wantPlace(story, "Story", epic)
		for _, c := range []struct {
			written string
			parent  connectors.Key
			stored  string
		}{
			{"Story", epic, "Story"},
			{"", epic, "Task"},
			{"Subtask", story, "Subtask"},
			{"Task", story, "Subtask"},
			{"Bug", story, "Subtask"},
			{"", story, "Subtask"},
			{"Subtask", "", "Task"},
			{"Subtask", epic, "Task"},
		} {
			s.wantPlace(s.write(s.sync, newIssue(c.written, c.parent)).Key, c.stored, c.parent)
		}
		s.wantRefusal(newIssue("Epic", epic), fieldParent, "type Epic cannot have a parent")
		s.wantRefusal(newIssue("Epic", story), fieldParent, "type Epic cannot have a parent")
		s.wantRefusal(newIssue("Task", subtask), fieldParent, "a subtask cannot have children")
		s.wantRefusal(newIssue("Task", "999999"), fieldParent, "does not exist")
		s.wantRefusal(newIssue("Saga", epic), fieldIssueType, "")
		s.wantRefusal(connectors.Write{Kind: connectors.WriteDelete, Key: story}, "", "has subtasks")

		// A subtask would be outside this scope.
		s.sync = s.open(Scope{Project: jirasim.Project, JQL: "type != Subtask"})
		s.wantRefusal(newIssue("Task", story), fieldParent, "must have the type Epic, not Story")
	})
}

func TestEditInHierarchy(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		first, second, task := s.userCreates("Epic", ""), s.userCreates("Epic", ""), s.userCreates("Task", "")
		for _, parent := range []connectors.Key{first, second, second, "", first} {
			s.write(s.sync, reparent(task, parent))
			s.wantPlace(task, "Task", parent)
		}
		s.write(s.sync, update(task, values{
			fieldIssueType: value.Text("Story"), fieldParent: ref(second), "summary": value.Text("new"), fieldStatus: value.Text("Done"),
		}))
		s.wantPlace(task, "Story", second)
		s.wantField(s.sync, task, "summary", value.Text("new"))
		s.wantField(s.sync, task, fieldStatus, value.Text("Done"))

		subtask, other := s.userCreates("Subtask", task), s.userCreates("Story", "")
		s.wantRefusal(retype(task, "Epic"), fieldIssueType, "type Epic cannot have a parent")
		s.wantRefusal(retype(task, "Saga"), fieldIssueType, "one of the types")
		s.wantRefusal(retype(subtask, "Bug"), fieldIssueType, "must have the type Epic, not Story")
		s.wantRefusal(retype(other, "Subtask"), fieldIssueType, "must have a parent")
		s.wantRefusal(reparent(first, second), fieldParent, "type Epic cannot have a parent")
		s.wantRefusal(reparent(other, subtask), fieldParent, "a subtask cannot have children")
		s.wantRefusal(reparent(other, other), fieldParent, "its own parent")
		s.wantRefusal(reparent(task, other), fieldParent, "with children")
		s.wantPlace(task, "Story", second)

		// The Epic Link is read only on request, and the parent must not look empty without it.
		rec, err := connectors.ReadOne(s.Context(), s.sync, task, connectors.Selection{Fields: []string{"summary"}})
		if parent, known := rec.Fields[fieldParent]; err != nil || known && !parent.Equal(ref(second)) {
			s.Errorf("the parent is %v, %v", parent, err)
		}
	})
}

func TestMoveOnCloud(t *testing.T) {
	s := newCloud(t)
	epic, first, second, key := s.userCreates("Epic", ""), s.userCreates("Story", ""), s.userCreates("Story", ""), s.userCreates("Task", "")
	for _, c := range []struct {
		parent connectors.Key
		stored string
	}{{first, "Subtask"}, {second, "Subtask"}, {epic, "Task"}, {first, "Subtask"}, {"", "Task"}} {
		s.write(s.sync, reparent(key, c.parent))
		s.wantPlace(key, c.stored, c.parent)
	}
	for _, issueType := range []string{"Epic", "Bug"} {
		s.write(s.sync, retype(key, issueType))
		s.wantPlace(key, issueType, "")
	}
	s.write(s.sync, reparent(key, epic))
	s.wantRefusal(retype(epic, "Story"), fieldIssueType, "with children")

	s.use(func(sim *jirasim.Site) { sim.OwnWorkflow, sim.IgnoreSubtaskEdits = []string{"Bug"}, true })
	s.write(s.sync, update(key, values{fieldIssueType: value.Text("Story"), fieldParent: value.Null()}))
	s.wantPlace(key, "Story", "")
	subtask := s.userCreates("Subtask", first)
	s.use(func(sim *jirasim.Site) { sim.MovePolls = 1 })
	s.write(s.sync, reparent(subtask, second))
	s.wantPlace(subtask, "Subtask", second)

	s.use(func(sim *jirasim.Site) { sim.Withheld = []string{"BULK_CHANGE"} })
	s.wantRefusal(reparent(key, first), fieldParent, "Make bulk changes")
	s.wantRefusal(retype(key, "Bug"), fieldIssueType, "Make bulk changes")
}

func TestMoveKeepsTheStatus(t *testing.T) {
	s := newCloud(t)
	story, task := s.userCreates("Story", ""), s.userCreates("Task", "")
	s.set(s.alice, task, fieldStatus, value.Text("In Review"))
	s.use(func(sim *jirasim.Site) { sim.LackedStatus = map[string]string{"Subtask": "In Review"} })
	s.wantRefusal(reparent(task, story), fieldParent, "lacks the issue's status")
	s.wantPlace(task, "Task", "")
}

func TestNoMoveOnDataCenter(t *testing.T) {
	s := newSite(t, jirasim.DataCenter(), simkit.Config{})
	story, task := s.userCreates("Story", ""), s.userCreates("Task", "")
	subtask := s.userCreates("Subtask", story)
	s.use(func(sim *jirasim.Site) { sim.OwnWorkflow = []string{"Bug"} })
	s.wantRefusal(reparent(task, story), fieldParent, "only a person change the type from Task to Subtask")
	s.wantRefusal(reparent(subtask, task), fieldParent, "only a person give a subtask another parent")
	s.wantRefusal(reparent(subtask, ""), fieldParent, "from Subtask to Task")
	s.wantRefusal(retype(task, "Epic"), fieldIssueType, "from Task to Epic")
	s.wantRefusal(retype(task, "Bug"), fieldIssueType, "from Task to Bug")

	// Once a person has made the change, the write succeeds.
	s.use(func(sim *jirasim.Site) {
		check(t, sim.Edit(task, map[string]string{"type": "Subtask", "parent": string(story)}))
	})
	s.write(s.sync, reparent(task, story))
	s.wantPlace(task, "Subtask", story)
}
