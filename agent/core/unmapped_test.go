package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const group = "17" // an assignee without an e-mail address, which therefore cannot be mapped

func assigneeRule(options string) string {
	return "title: title, assignee: {field: assignee, match_by: email" + options + "}"
}

func TestUnmappedPersonClearsThePartnersAssigneeOnlyOnRequest(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{"": ana, ", unmapped: keep": ana, ", unmapped: clear": ""} {
		eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
			w, acme, globex := newYAMLWorld(t, 1, caps, ticketPact, assigneeRule(options), assigneeRule(options))
			a, b := w.share("assignee", ana)
			acme.edit(a, "assignee", group)
			w.runUntilIdle()
			acme.wantField(a, "assignee", group)
			globex.wantField(b, "assignee", want)

			globex.edit(b, "assignee", kim)
			w.runUntilIdle()
			w.wantEverywhere(a, b, "assignee", kim)
		})
	}
}

// acme assigns a new record to a group. globex's system sets a default assignee, whom acme does not know.
func TestGroupOfANewRecordAndADefaultAssigneeBothStay(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, assigneeRule(""), assigneeRule(""))
	acme.conn = missingAccountClient{acme.conn, "refuses", "@globex.example", new(int)}
	globex.sys.SetFaults(trigger(memory.CallCreate, "assignee", kim))
	a, b := w.share("assignee", group)
	acme.wantField(a, "assignee", group)
	globex.wantField(b, "assignee", kim)
}

func TestUnsharedParentThatReplacesASharedOneAsksForAttention(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, _ := newThreeRecords(t)
	acme.edit(keys[0], "parent", string(keys[1]))
	hidden := acme.sys.Create("jane", textFields("title", "secret"), time.Time{})
	acme.setRestricted(hidden, true)
	w.runUntilIdle()
	acme.edit(keys[0], "parent", string(hidden))
	w.runUntilIdle()
	if h := acme.holds()["parent"]; h.Code != "ref.unresolved" || h.Quiet {
		t.Errorf("hold %+v", h)
	}
}
