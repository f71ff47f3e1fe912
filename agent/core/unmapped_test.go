package core_test

import (
	"context"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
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

func TestUnmappedPersonIsHeldOnRequestOrIfRequired(t *testing.T) {
	t.Parallel()
	for shared, options := range map[string]string{ticketPact: ", unmapped: hold", "assignee: {type: person, share: [email], required: true}": ""} {
		w, acme, _ := newYAMLWorld(t, 1, memory.All(), shared, assigneeRule(options), assigneeRule(options))
		a, _ := w.share("assignee", ana)
		acme.edit(a, "assignee", group)
		w.runUntilIdle()
		if h := acme.holds()["assignee"]; h.Code != "value.unmapped" || h.Quiet {
			t.Errorf("%s: hold %+v", shared, h)
		}
	}
}

func TestUnmappedIncomingPersonKeepsTheAssignee(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, assigneeRule(""), assigneeRule(", unmapped: keep, map: {"+ana+": ana}"))
	a, b := w.share("assignee", ana)
	globex.wantField(b, "assignee", "ana")
	acme.edit(a, "assignee", kim)
	w.runUntilIdle()
	acme.wantField(a, "assignee", kim)
	globex.wantField(b, "assignee", "ana")
	globex.wantHoldCodes()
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

// hiddenAddressClient simulates a system that returns Ana's ID instead of her address.
type hiddenAddressClient struct{ memory.Client }

func (c hiddenAddressClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Client.ReadOne(ctx, key)
	if rec.Fields["assignee"].AsText() == ana {
		rec.Fields["assignee"] = value.Text("5")
	}
	return rec, err
}

func TestHidingAnAddressDoesNotUnassign(t *testing.T) {
	t.Parallel()
	w, _, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, assigneeRule(""), assigneeRule(""))
	a, b := w.share("assignee", ana)
	globex.conn = hiddenAddressClient{globex.conn}
	globex.edit(b, "title", "scanner")
	w.runUntilIdle()
	w.wantEverywhere(a, b, "assignee", ana)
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
