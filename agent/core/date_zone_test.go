package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func TestLearningTheZoneRewritesNoDate(t *testing.T) {
	t.Parallel()
	const rules = "title: title, due: due"
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "due: {type: date}", rules, rules)
	fields := []connectors.FieldSchema{{Name: "due", Kind: connectors.FieldTime}, {Name: "title", Kind: connectors.FieldText}}
	useZone := func(s *site, rules, zone string) {
		s.loadBinding(rules, fields...)
		sys := s.cfg.Systems["desk"]
		sys.Binding = sys.Binding.(*binding.Binding).ForSystem(connectors.Schema{Fields: fields, Zone: zone}, sys.Capabilities)
		s.cfg.Systems["desk"] = sys
	}
	for _, s := range w.sites {
		s.sys = memory.New(memory.Config{Name: string(s.name), Schema: fields, Now: func() time.Time { return time.UnixMilli(w.now).UTC() }})
		s.conn = s.sys.Connector()
		useZone(s, rules, "UTC") // as version 0.3 took it for every system
	}
	march := func(day, hour int) value.Value { return value.Time(time.Date(2026, 3, day, hour, 0, 0, 0, time.UTC)) }
	wantDue := func(s *site, key connectors.Key, want value.Value) {
		t.Helper()
		if rec, _ := s.sys.Get(key); !rec.Fields["due"].Equal(want) {
			t.Errorf("%s has %v, want %v", s.name, rec.Fields["due"], want)
		}
	}
	a, b := w.share()
	w.must(acme.sys.Edit("jane", a, map[string]value.Value{"due": march(1, 15)}, time.Time{})) // March 2 in Tokyo
	w.runUntilIdle()
	wantDue(globex, b, march(1, 12))

	// The rules change too, as in an upgrade, so that each record is compared again. At first, the systems report no zone.
	useZone(acme, "due: due, title: {field: title, direction: receive}", "")
	useZone(globex, "due: due, title: {field: title, direction: send}", "")
	w.runUntilIdle()
	wantDue(acme, a, march(1, 15))
	acme.wantHolds()

	useZone(acme, "due: due, title: {field: title, direction: send}", "Asia/Tokyo")
	useZone(globex, "due: due, title: {field: title, direction: receive}", "Pacific/Auckland")
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	globex.wantField(b, "title", "scanner")
	wantDue(acme, a, march(1, 15))
	wantDue(globex, b, march(1, 12))

	w.must(acme.sys.Edit("jane", a, map[string]value.Value{"due": march(8, 15)}, time.Time{}))
	w.runUntilIdle()
	wantDue(acme, a, march(8, 15))
	wantDue(globex, b, march(8, 23)) // noon of March 9
	acme.wantWrites(connectors.WriteUpdate, 0)
}
