package agent

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// lateSchema is a system whose first two calls of Discover fail.
type lateSchema struct {
	*memory.Connector
	calls *atomic.Int64
}

func (s lateSchema) Discover(ctx context.Context) (connectors.Schema, error) {
	if s.calls.Add(1) <= 2 {
		return connectors.Schema{}, &connectors.Error{Class: connectors.ClassUnavailable, Op: "discover"}
	}
	return s.Connector.Discover(ctx)
}

func TestNoTextIsSentBeforeItsFormatIsKnown(t *testing.T) {
	desk := memory.New(memory.Config{Now: time.Now, Format: connectors.FormatHTML})
	desk.Create("jane", map[string]value.Value{"title": value.Text("printer"), "description": value.Text("<p>it <b>smokes</b></p>")}, time.Time{})
	p := ticketsPact(t)
	p.Fields = append([]pact.Field{{Name: "description", Type: pact.TypeRichText}}, p.Fields...)
	b := loadBinding(t, bindingText+"  description: description\n", p)
	h := &hub{document: p.Encode()}
	c := newConfig(t, h, desk)
	c.Pacts[0], c.Systems[0].Binding, c.Systems[0].Object = p, b, lateSchema{desk.Connector(), &atomic.Int64{}}
	start(t, c)
	var sent value.Value
	eventually(t, "the description", func() bool {
		entries, _ := h.entriesAfter(0)
		for _, e := range entries {
			if e.Register.Op.Key.Field == "description" {
				sent, _ = crdt.OpenPlain(e.Register.Op.Value)
				return true
			}
		}
		return false
	})
	if sent.AsText() != "it **smokes**" {
		t.Errorf("sent %v", sent)
	}
}
