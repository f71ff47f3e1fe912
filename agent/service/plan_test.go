package service_test

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}
fields:
  title: {type: text, max: 255, required: true}
  status: {type: enum, values: [a, b, c]}
`

// fixture is the core of one agent with one system. There is no hub, so ops stay in the outbox.
type fixture struct {
	t     *rapid.T
	now   int64
	store *store.Memory
	sys   *memory.System
	pact  *pact.Pact
}

func (b *fixture) binding(table, match string) *binding.Binding {
	text := fmt.Sprintf("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: desk}\npact: tickets@1\nsystem: {name: desk, connector: memory}\n"+
		"match: '%s'\nfields:\n  title: title\n  status: {field: status, unmapped: hold, map: {%s}}\n", match, table)
	out, findings := binding.Load("b.yaml", []byte(text), b.pact)
	if out == nil {
		b.t.Fatal(findings, text)
	}
	return out
}

func (b *fixture) config(of *binding.Binding) *model.Config {
	return &model.Config{
		Site: "acme", Agent: "main", Pacts: map[crdt.Pact]*pact.Pact{"tickets": b.pact},
		Systems: map[string]model.System{"desk": {Capabilities: b.sys.Capabilities(), Binding: of}},
	}
}

func (b *fixture) step(cfg *model.Config, ev event.Event) {
	if err := b.store.Update(func(tx store.Tx) error {
		_, err := core.Step(tx, cfg, ev)
		return err
	}); err != nil {
		b.t.Fatal(err)
	}
}

// syncAll passes every record of the system to the core.
func (b *fixture) syncAll(cfg *model.Config) {
	for _, key := range b.sys.Keys() {
		rec, err := b.sys.Connector().ReadOne(context.Background(), key)
		if err != nil {
			b.t.Fatal(err)
		}
		b.now += 10
		b.step(cfg, event.Observed{NowMillis: b.now, System: "desk", Record: rec})
	}
}

// journalCounts counts the journal lines since a time, by kind, field and code.
func (b *fixture) journalCounts(sinceMillis int64) map[string]uint64 {
	out := map[string]uint64{}
	err := b.store.View(func(tx store.Tx) error {
		return shadow.Keys(tx, "desk", nil, func(key connectors.Key) error {
			id, _, err := shadow.ByKey(tx, "desk", key)
			if err != nil {
				return err
			}
			return journal.Scan(tx, "tickets", id, sinceMillis, func(l journal.Line) error {
				if l.Field.Reserved() { // plans leave out bookkeeping
					return nil
				}
				switch l.Kind {
				case journal.Edited, journal.Held, journal.Shared, journal.Writing, journal.LeftScope, journal.ReenteredScope:
					out[fmt.Sprint(l.Kind, " ", l.Field, " ", l.Code)]++
				}
				return nil
			})
		})
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return out
}

// dump returns every row of the store.
func (b *fixture) dump() (out []string) {
	_ = b.store.View(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(key, v []byte) error {
			out = append(out, string(key)+"="+string(v))
			return nil
		})
	})
	return out
}

// For random records and bindings, a plan changes nothing and predicts the journal.
func TestAppliedBindingDoesWhatWasPlanned(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(pactText))
	if p == nil {
		t.Fatal(findings)
	}
	statuses := []string{"W", "X", "Y", "Z"}
	rapid.Check(t, func(t *rapid.T) {
		b := &fixture{t: t, now: 1_767_225_600_000, store: store.NewMemory(), pact: p}
		b.sys = memory.New(memory.Config{Name: "desk", Now: func() time.Time { return time.UnixMilli(b.now) }})
		for i := range rapid.IntRange(1, 8).Draw(t, "records") {
			b.sys.Create("jane", map[string]value.Value{
				"title": value.Text(fmt.Sprint("t", i)), "status": value.Text(rapid.SampledFrom(statuses).Draw(t, "status")),
			}, time.Time{})
		}
		draw := func(label string) *binding.Binding {
			rows := map[string][]string{}
			for _, w := range statuses {
				to := rapid.SampledFrom([]string{"a", "b", "c", ""}).Draw(t, label+w)
				rows[to] = append(rows[to], w)
			}
			var table []string
			for _, to := range []string{"a", "b", "c"} {
				if len(rows[to]) > 0 {
					table = append(table, to+": ["+strings.Join(rows[to], ", ")+"]")
				}
			}
			match := rapid.SampledFrom([]string{"true", `it.status != "W"`}).Draw(t, label+"match")
			return b.binding(strings.Join(table, ", "), match)
		}
		before, candidate := draw("before"), draw("candidate")
		active, next := b.config(before), b.config(candidate)
		b.step(active, event.Opened{NowMillis: b.now})
		b.syncAll(active)
		rows := b.dump()
		plan := func(active *model.Config) *adminv1.PlanOutcome {
			request := service.PlanRequest{
				System: "desk", Candidate: next, Active: active, Source: b.sys.Connector(), Store: b.store, Now: func() time.Time { return time.UnixMilli(b.now) },
			}
			report := &adminv1.Scan{}
			if _, _, err := request.Extend(context.Background(), report, b.sys.Keys(), nil); err != nil {
				t.Fatal(err)
			}
			return report.Outcome
		}
		out := plan(active)
		if !reflect.DeepEqual(b.dump(), rows) {
			t.Fatal("planning changed the store")
		}
		want := map[string]uint64{}
		for _, e := range out.Effects {
			want[fmt.Sprint(e.Action.Kind, " ", e.Field, " ", e.Action.Code)] = uint64(e.Count)
		}
		since := b.now + 1
		b.syncAll(next)
		if got := b.journalCounts(since); !reflect.DeepEqual(got, want) {
			t.Fatalf("planned %v, happened %v", want, got)
		}
		if again := plan(next); len(again.Effects) != 0 {
			t.Fatalf("the applied binding still has effects: %+v", again.Effects)
		}
	})
}
