package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) addTicket(title string, parent connectors.Key) connectors.Key {
	fields := textFields("title", title)
	if parent != "" {
		fields["parent"] = value.Text(string(parent))
	}
	return s.sys.Create("jane", fields, time.Time{})
}

// newFollowingWorld returns a world in which acme shares the tickets with a status, and their children.
func newFollowingWorld(t *testing.T) (w *world, acme, globex *site) {
	w, acme, globex, _, _ = newRefWorld(t)
	acme.setScope(func(local map[string]value.Value) bool {
		return local["title"].AsText() == "printer" || local["status"].AsText() == "open"
	})
	sys := acme.cfg.Systems["desk"]
	sys.ChildrenFollow = true
	acme.cfg.Systems["desk"] = sys
	return w, acme, globex
}

func TestChildrenFollowTheirParent(t *testing.T) {
	t.Parallel()
	w, acme, globex := newFollowingWorld(t)
	epic := acme.addTicket("epic", "")
	story := acme.addTicket("story", epic)
	task := acme.addTicket("task", story)
	acme.addTicket("other", "")
	w.runUntilIdle()
	globex.wantTitles("printer")

	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	globex.wantTitles("epic", "printer", "story", "task")
	taskCopy := globex.counterpart(acme, task)
	globex.wantField(taskCopy, "parent", string(globex.counterpart(acme, story)))

	acme.edit(epic, "status", "done")
	w.runUntilIdle()
	acme.edit(task, "title", "secret task")
	acme.addTicket("second story", epic)
	w.runUntilIdle()
	globex.wantTitles("epic", "printer", "story", "task")

	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	globex.wantTitles("epic", "printer", "second story", "secret task", "story")
	acme.wantHoldCodes()
	globex.wantHoldCodes()
}

func TestRestrictedChildNeverFollows(t *testing.T) {
	t.Parallel()
	w, acme, globex := newFollowingWorld(t)
	epic := acme.addTicket("epic", "")
	breach := acme.addTicket("breach", epic)
	w.must(acme.sys.SetRestricted(breach, true))
	acme.addTicket("details of the breach", breach)
	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	globex.wantTitles("epic", "printer")
}

// A tracker such as Jira cannot make an issue a subtask later, so each create must have its parent.
func TestParentIsCreatedBeforeItsChild(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newRefWorld(t)
	task, story, epic := acme.addTicket("task", ""), acme.addTicket("story", ""), acme.addTicket("epic", "")
	acme.edit(task, "parent", string(story))
	acme.edit(story, "parent", string(epic))
	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	for child, parent := range map[connectors.Key]connectors.Key{task: story, story: epic} {
		copied := globex.counterpart(acme, child)
		globex.wantField(copied, "parent", string(globex.counterpart(acme, parent)))
		rec, _ := globex.sys.Get(copied)
		if slices.ContainsFunc(rec.History, func(c connectors.Change) bool { return c.Field == "parent" }) {
			t.Errorf("the copy of %s got its parent after it was created", rec.Fields["title"])
		}
	}
	acme.wantHoldCodes()
	globex.wantHoldCodes()
}

func TestNewChildBringsItsOldParent(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newRefWorld(t)
	epic := acme.addTicket("epic", "")
	acme.addTicket("old story", epic)
	w.now += time.Hour.Milliseconds()
	sys := acme.cfg.Systems["desk"]
	sys.BackfillBefore = time.UnixMilli(w.now - time.Minute.Milliseconds())
	acme.cfg.Systems["desk"] = sys
	w.runUntilIdle()
	globex.wantTitles("printer")

	story := acme.addTicket("new story", epic)
	w.runUntilIdle()
	globex.wantTitles("epic", "new story", "printer")
	globex.wantField(globex.counterpart(acme, story), "parent", string(globex.counterpart(acme, epic)))
}

func TestChildOfACopyStopsWithTheOriginal(t *testing.T) {
	t.Parallel()
	w, acme, globex := newFollowingWorld(t)
	globex.setScope(func(map[string]value.Value) bool { return false })
	sys := globex.cfg.Systems["desk"]
	sys.ChildrenFollow = true
	globex.cfg.Systems["desk"] = sys
	epic := acme.addTicket("epic", "")
	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	epicCopy := globex.counterpart(acme, epic)
	story := globex.addTicket("story", epicCopy)
	w.runUntilIdle()
	storyCopy := acme.counterpart(globex, story)

	acme.edit(epic, "status", "done")
	w.runUntilIdle()
	globex.edit(story, "title", "secret story")
	globex.addTicket("second story", epicCopy)
	w.runUntilIdle()
	acme.addTicket("task", storyCopy)
	w.runUntilIdle()
	acme.wantTitles("epic", "printer", "story", "task")
	globex.wantTitles("epic", "printer", "second story", "secret story")

	acme.edit(epic, "status", "open")
	w.runUntilIdle()
	acme.wantTitles("epic", "printer", "second story", "secret story", "task")
	globex.wantTitles("epic", "printer", "second story", "secret story", "task")
}
