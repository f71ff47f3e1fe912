package core_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// journal returns the journal lines of one field as text.
func (s *site) journal(key connectors.Key, f crdt.Field) (out []string) {
	record := s.register(key, crdt.FieldLifecycle).Op.Key.Record
	s.view(func(tx store.Tx) error {
		return journal.Scan(tx, "ops", record, 0, func(l journal.Line) error {
			if l.Field == f {
				out = append(out, fmt.Sprint(l.Kind, " ", l.System, l.Code))
			}
			return nil
		})
	})
	return out
}

func TestJournalRecordsEachStageOfAnEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	before, there := len(acme.journal(a, "title")), len(globex.journal(b, "title"))
	acme.edit(a, "title", "new")
	w.runUntilIdle()
	if got, want := acme.journal(a, "title")[before:], []string{"edited desk", "accepted "}; !slices.Equal(got, want) {
		t.Errorf("acme's journal has %q, want %q", got, want)
	}
	want := []string{"received ", "writing desk", "confirmed desk"}
	if got := globex.journal(b, "title")[there:]; !slices.Equal(got, want) {
		t.Errorf("globex's journal has %q, want %q", got, want)
	}
	for _, s := range []*site{acme, globex} {
		s.step(event.Woken{NowMillis: s.clock() + 31*24*3600*1000})
		if got := s.journal(a, "title"); len(got) != 0 && s == acme {
			t.Errorf("after a month the journal still has %q", got)
		}
	}
}

func TestJournalRecordsConflict(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newConflict(t)
	for s, key := range map[*site]connectors.Key{acme: a, globex: b} {
		lines := s.journal(key, "title")
		if !slices.Contains(lines, "conflict ") {
			t.Errorf("the journal of %s has %q", s.name, lines)
		}
	}
}
