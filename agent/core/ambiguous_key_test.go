package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *shop) countHolds(code string) int {
	return len(slices.DeleteFunc(s.allHolds(), func(h model.Hold) bool { return h.Code != code || h.Quiet }))
}

func TestAmbiguousKeyResolvesNoReference(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		w, acme, globex := newShops(t, seed)
		bolt, other := acme.add("product", "bolt"), globex.add("product", "bolt")
		at, twins := acme, []connectors.Key{bolt}
		if seed%2 == 1 {
			at, twins = globex, []connectors.Key{other}
		}
		twins = append(twins, at.add("product", "bolt"))
		w.runShuffled()
		acme.addOrder("1", acme.addCustomer("ana"), bolt)
		w.runShuffled()
		globex.want("order")
		if at.countHolds(model.CodeRefWaiting) != 1 {
			w.fatalf("seed %d: %s has the holds %+v, want one for the order", seed, at.name, at.allHolds())
		}

		at.set("product", at.heldDuplicate(twins), "name", "nut")
		if at == acme && at.nameOf("product", value.Text(string(bolt))) == "nut" {
			globex.add("product", "nut")
		}
		w.runShuffled()
		globex.want("order", "1 ana "+acme.nameOf("product", value.Text(string(bolt))))
	}
}

// heldDuplicate returns the one of keys that is held as a duplicate.
func (s *shop) heldDuplicate(keys []connectors.Key) connectors.Key {
	for _, h := range s.allHolds() {
		if h.Code == model.CodeDuplicateKey && slices.Contains(keys, h.Key) {
			return h.Key
		}
	}
	s.w.fatalf("%s holds no duplicate: %+v", s.name, s.allHolds())
	return ""
}

func TestLinkOnlyNeighborChoosesTheSameDuplicate(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		ends := map[string]string{"customer": "fields: {name: name}", "lead": "create: false\nfields: {name: name}"}
		w, shops := newShopWorld(t, seed, memory.All(), ends, map[string]string{"customer": ends["customer"]})
		acme := shops[0]
		for name, neighbor := range map[string]string{"customer": "lead", "lead": "customer"} {
			system := acme.cfg.Systems[name]
			system.Neighbors = []model.Neighbor{{System: neighbor, Passes: true}}
			acme.cfg.Systems[name] = system
		}
		acme.addCustomer("ana")
		acme.addCustomer("ana")
		w.shuffle(600)
		held := map[string]connectors.Key{}
		for _, h := range acme.allHolds() {
			held[h.System] = h.Key
		}
		if held["customer"] == "" || held["customer"] != held["lead"] {
			w.fatalf("seed %d: the systems hold %v, want the same record in both", seed, held)
		}
	}
}

func TestRecordsWithACommonIdentifierAreMerged(t *testing.T) {
	t.Parallel()
	ends := map[string]string{"product": "fields: {name: name, skus: skus}"}
	add := func(s *shop, name string, skus ...value.Value) {
		s.tables["product"].Create("jane", map[string]value.Value{"name": value.Text(name), "skus": value.List(skus...)}, time.Time{})
	}
	for seed := range uint64(12) {
		w, shops := newShopWorld(t, seed, memory.All(), ends, ends)
		acme, globex := shops[0], shops[1]
		add(acme, "tea-pot", value.Text("POT-S"), value.Text("POT-L"))
		add(acme, "cup", value.Text("CUP"))
		add(globex, "teapot", value.Text("POT-L"))
		w.runShuffled()
		name := globex.records("product")[0].Fields["name"].AsText()
		for _, s := range shops {
			s.want("product", "cup", name)
			s.wantNoHolds()
		}

		add(acme, "mug", value.Text("CUP")) // acme has both, so they differ
		w.runShuffled()
		globex.want("product", "cup", "mug", name)
	}
}
