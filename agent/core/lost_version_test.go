package core_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func (s end) set(key connectors.Key, field string, v value.Value) {
	w := s.site.w
	w.now += time.Minute.Milliseconds()
	w.must(s.Edit("dev", key, map[string]value.Value{field: v}, time.Time{}))
	w.runUntilIdle()
	w.now += time.Minute.Milliseconds()
	w.runUntilIdle()
}

// editAll changes a text, fills an empty field, and replaces a label.
func (s end) editAll(key connectors.Key) {
	s.set(key, "title", value.Text("crash"))
	s.set(key, "description", value.Text("at the start"))
	s.set(key, "labels", value.List(value.Text("new")))
}

// escalateWithLabel is escalate for a ticket with a label.
func (e *escalation) escalateWithLabel() (ticket, issue connectors.Key) {
	ticket, issue = e.escalate("printer")
	e.desk.set(ticket, "labels", value.List(value.Text("old")))
	return ticket, issue
}

// lostSources lists histories after a backup, in which a record gets values from a record that is then unlinked or deleted.
var lostSources = map[string]func(h *handLinks, ticket, issue connectors.Key){
	"the copy is edited and unlinked": func(h *handLinks, _, issue connectors.Key) {
		h.team.editAll(issue)
		h.unlink(h.team, issue)
	},
	"the copy is edited and deleted": func(h *handLinks, _, issue connectors.Key) {
		h.team.editAll(issue)
		h.must(h.team.Delete(issue))
	},
	"a field is cleared": func(h *handLinks, _, issue connectors.Key) {
		h.team.set(issue, "labels", value.List())
		h.unlink(h.team, issue)
	},
	"the original is edited and unlinked": func(h *handLinks, ticket, _ connectors.Key) {
		h.desk.editAll(ticket)
		h.unlink(h.desk, ticket)
	},
	"a second link replaces the first": func(h *handLinks, ticket, issue connectors.Key) {
		older := h.newBug("older")
		h.team.editAll(issue)
		h.unlink(h.team, issue)
		h.link(h.team, h.desk.recordOf(ticket), older)
	},
	"two links end": func(h *handLinks, ticket, issue connectors.Key) {
		h.unlink(h.team, issue)
		for _, title := range []string{"crash", "hang"} {
			h.now += time.Minute.Milliseconds()
			bug := h.newBug(title)
			h.team.set(bug, "labels", value.List(value.Text(title)))
			h.link(h.team, h.desk.recordOf(ticket), bug)
			h.unlink(h.team, bug)
		}
	},
}

// endedRecords has what verify reports about the desk, for the lostSources that end the sync of its ticket.
var endedRecords = map[string][]string{
	"the original is edited and unlinked": {"missing_record accepted"},
	"the copy is edited and deleted":      {"record out_of_scope"},
}

func TestRestoreKeepsValuesWhoseSourceIsGone(t *testing.T) {
	for name, history := range lostSources {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(6) {
				e := newEscalation(t, escalationOptions{seed: seed, entryKeys: true})
				h := &handLinks{e, []end{e.desk, e.team}}
				ticket, issue := h.escalateWithLabel()
				restore := h.backUp()
				history(h, ticket, issue)
				h.wantUnchanged(restore)
				h.desk.site.wantVerified(endedRecords[name]...)
			}
		})
	}
}

func TestLinkAfterARestoreGetsTheValuesThatWereKept(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		older := h.newBug("older")
		ticket, issue := h.escalateWithLabel()
		h.unlink(h.team, issue)
		restore := h.backUp()
		h.link(h.team, h.desk.recordOf(ticket), issue)
		h.team.editAll(issue)
		h.unlink(h.team, issue)
		h.wantUnchanged(restore)
		h.link(h.team, h.desk.recordOf(ticket), older)
		if rec, _ := h.team.Get(older); rec.Fields["title"].AsText() != "crash" {
			h.fatalf("the linked bug has %v", rec.Fields)
		}
	})
}

// defaultingClient is a system that gives each new record a default description.
type defaultingClient struct{ memory.Client }

func (c defaultingClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Kind == connectors.WriteCreate {
		w.Fields = textFields("title", w.Fields["title"].AsText(), "description", "template")
	}
	return c.Client.WriteOne(ctx, w)
}

func TestRestoreSharesAFieldThatARelinkHasFilled(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		sys := h.desk.site.cfg.Systems["team"]
		sys.Manual = false
		h.desk.site.cfg.Systems["team"] = sys
		h.desk.site.related["team"] = defaultingClient{h.desk.site.related["team"]}
		ticket, issue := h.escalate("printer")
		h.now += time.Minute.Milliseconds()
		h.runUntilIdle()
		restore := h.backUp()
		h.unlink(h.team, issue)
		h.link(h.team, h.desk.recordOf(ticket), issue)
		if rec, _ := h.desk.Get(ticket); rec.Fields["description"].AsText() != "template" {
			h.fatalf("the relink has not filled the field, so the test is ineffective: %v", rec.Fields)
		}
		h.wantUnchanged(restore)
		h.desk.site.wantVerified()
	})
}

func TestRestoreWithAPartnerKeepsValuesWhoseSourceIsGone(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			e := newEscalation(t, escalationOptions{seed: seed, partner: true, entryKeys: true})
			h := &handLinks{escalation: e}
			ticket, issue := h.escalateWithLabel()
			restore := h.backUp()
			h.desk.editAll(ticket)
			h.team.set(issue, "title", value.Text("hang"))
			h.unlink(h.desk, ticket)
			h.wantUnchanged(restore)
		})
	}
}

// An edit that is older than the agent's last write to the other record, and that waits for its own write, is no lost version.
func TestRestoreStillWritesAnEditThatItsSourceHas(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		ticket, issue := h.escalate("printer")
		restore := h.backUp()
		h.team.set(issue, "title", value.Text("crash"))
		h.must(h.team.Edit("dev", issue, textFields("title", "printer"), time.Time{}))
		restore()
		h.runUntilIdle()
		if rec, _ := h.desk.Get(ticket); rec.Fields["title"].AsText() != "printer" {
			h.fatalf("the ticket has %v", rec.Fields)
		}
	})
}
