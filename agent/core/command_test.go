package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

func TestOnlyNewNotesOfStaffAreCommands(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	wantCommands := func(what string, want int) {
		t.Helper()
		w.runUntilIdle()
		got := 0
		for _, n := range acme.notices {
			if n.Kind == effect.NoticeCommand {
				got++
			}
		}
		if acme.notices = nil; got != want {
			t.Errorf("%s: %d commands, want %d", what, got, want)
		}
	}
	acme.internalComment(a, "/unlink")
	acme.configure(func(sys *model.System) { sys.Commands = true })
	w.runUntilIdle()
	acme.edit(a, "title", "read again")
	wantCommands("a note from before", 0)

	acme.internalComment(a, "/sync")
	acme.edit(a, "title", "and again")
	wantCommands("a new note", 1)

	globex.comment(b, "/unlink")
	wantCommands("a partner's comment", 0)

	public := acme.comment(a, "/unlink")
	acme.editEntry(a, comments, connectors.EntryInput{Key: public, Body: "/unlink", Internal: true})
	wantCommands("a customer's comment that was made internal", 0)

	_, err := acme.sys.AddComment("jane", a, "/unlink", true, time.Time{})
	w.must(err)
	acme.observeAs(a, func(rec *connectors.Record) { rec.Comments()[len(rec.Comments())-1].Inbound = true })
	wantCommands("an e-mail", 0)
}
