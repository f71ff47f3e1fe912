package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// changeTerms restarts a site with version 2 of the pact.
func (s *site) changeTerms(change func(*pact.Pact)) {
	p := tickets()
	p.Version, p.Previous = 2, tickets()
	change(p)
	s.cfg.Pacts["ops"], s.cfg.Keyring = p, keyring.New(testKeys(p, s.name, "main", 0))
	s.restart()
}

// Acme shares a ticket under version 1, and globex first reads the feed under version 2.
func TestLateReaderAfterChangeOfTerms(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*pact.Pact)
		hold   string
	}{
		"former writer":      {change: func(p *pact.Pact) { pactField(p, "title").Writers = []crdt.Site{"globex"} }},
		"other type":         {func(p *pact.Pact) { pactField(p, "description").Since = 2 }, pact.ReasonVersion},
		"removed enum value": {func(p *pact.Pact) { pactField(p, "status").Values = []string{"done", "open"} }, pact.ReasonValue},
		"shorter text":       {func(p *pact.Pact) { pactField(p, "description").MaxLength = 2 }, pact.ReasonValue},
		"shorter labels":     {func(p *pact.Pact) { pactField(p, "labels").MaxLength = 2 }, pact.ReasonValue},
		"shorter comments":   {func(p *pact.Pact) { pactField(p, "comments").MaxLength = 2 }, pact.ReasonValue},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, memory.All())
			acme, globex := w.sites[0], w.sites[1]
			w.sites = w.sites[:1]
			values := textFields("title", "printer", "description", "smokes", "status", "new")
			values["labels"] = value.List(value.Text("red"))
			_, err := acme.sys.AddComment("jane", acme.sys.Create("jane", values, time.Time{}), "checked", false, time.Time{})
			w.must(err)
			w.runUntilIdle()
			w.sites = []*site{globex}
			globex.changeTerms(tc.change)
			w.runUntilIdle()
			globex.wantTitles("printer")
			var got []string
			for _, h := range globex.holds() {
				got = append(got, h.Code)
				if !strings.Contains(h.Message, "written under version 1") || !strings.Contains(h.Message, "edit it again") {
					t.Errorf("the hold lacks the cause or the remedy: %s", h.Message)
				}
			}
			if !slices.Equal(got, strings.Fields(tc.hold)) {
				t.Errorf("holds %q, want %q", got, tc.hold)
			}
		})
	}
}

// A hostile hub delivers a new op of a former writer that names the version which allowed it.
func TestHostileOpOfFormerWriter(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	w.sites = w.sites[:1]
	acme.changeTerms(func(p *pact.Pact) { pactField(p, "title").Writers = []crdt.Site{"acme"} })
	acme.edit(a, "description", "caught up under version 2")
	w.runUntilIdle()
	var op crdt.Op
	for key, r := range w.hub.registers {
		if key.Field == "title" {
			op = r.Op
		}
	}
	op.Author.Site, op.Stamp = "globex", op.Stamp+1
	w.sealOp(&op, value.Text("backdated"))
	var next crdt.Position
	acme.view(func(tx store.Tx) error {
		f, err := localfeed.GetFeed(tx, "ops")
		next = crdt.Position{Epoch: f.Epoch, Offset: f.Offset + 1}
		return err
	})
	acme.step(event.FeedBatch{NowMillis: w.now, Pact: "ops", Entries: []crdt.Register{crdt.NewRegister(op, next)}, Cursor: next, Head: next.Offset})
	for acme.work() {
	}
	acme.wantField(a, "title", "printer")
	acme.wantHoldCodes(model.CodeOpWithdrawnRight)
}
