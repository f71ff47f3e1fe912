package core_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// tradeBindings are bindings of shopPact that create every record.
var tradeBindings = map[string]string{
	"order":    "fields: {name: name, customer: customer, lines: lines}",
	"customer": "fields: {name: name, stage: stage}",
	"product":  "fields: {name: name}",
	"stock":    "fields: {name: name, product: product, available: available}",
}

// trade is a world of shops whose users act at random. Every record has a unique name. Most have an
// owner: only its users edit the record, delete it, or refer to it, and only from their own records.
// Deletes therefore conflict with nothing, and the outcome is known. The other records are edited
// everywhere, and never deleted.
type trade struct {
	*world
	shops     []*shop
	owner     map[string]*shop  // by the record's name
	want      map[string]string // by name: the description of each owned record, and "" for others that exist
	stock     map[string]int64  // by name: the sum of all changes
	lines     map[string]bool   // "ORDER SKU" of the lines that were added to orders without an owner
	lostStore bool
}

// TestRandomTrade checks related records in random runs with crashes, lost responses and a lost
// store, in systems that enforce foreign keys.
func TestRandomTrade(t *testing.T) {
	t.Parallel()
	first, n := uint64(0), uint64(200)
	if testing.Short() || os.Getenv("SEEDS") != "" {
		n = seeds(t)
	}
	if seed, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64); err == nil {
		first, n = seed, 1
	}
	for seed := first; seed < first+n; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			runTrade(t, seed)
		})
	}
}

func newTrade(t *testing.T, seed uint64) *trade {
	caps := memory.All()
	caps.History, caps.Deltas, caps.IdempotentDeltas = seed%4 == 3, []string{"available"}, true
	w, shops := newShopWorld(t, seed, caps, slices.Repeat([]map[string]string{tradeBindings}, 2+int(seed%2))...)
	return &trade{
		world: w, shops: shops, lostStore: seed%3 == 2,
		owner: map[string]*shop{}, want: map[string]string{}, stock: map[string]int64{}, lines: map[string]bool{},
	}
}

func runTrade(t *testing.T, seed uint64) {
	w := newTrade(t, seed)
	writes := []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallDelete}
	w.setFaults(
		memory.Fault{Kind: memory.FailAfter, Share: 0.2, Calls: writes},
		memory.Fault{Kind: memory.FailBefore, Share: 0.05, Class: connectors.ClassAmbiguous, Calls: writes},
		memory.Fault{Kind: memory.FailBefore, Share: 0.05, Class: connectors.ClassUnavailable},
	)
	for _, s := range w.shops {
		s.cascades = !w.lostStore // a rebuilt store does not know all references at first
	}
	for round := range 60 {
		w.act(w.shops[w.rng.IntN(len(w.shops))])
		w.shuffle(w.rng.IntN(60 * len(w.shops)))
		if round == 40 && w.lostStore {
			w.logf("acme loses its store")
			w.shops[0].store = store.NewMemory()
			w.shops[0].restart()
		}
	}
	w.setFaults()
	if w.lostStore {
		w.confirmDeletes()
	}
	w.runUntilIdle()
	w.check()

	before := w.writes()
	for _, s := range w.shops {
		for _, table := range s.systems()[1:] {
			s.step(event.Hinted{NowMillis: s.clock(), System: table, Keys: s.tables[table].Keys()})
		}
	}
	w.runUntilIdle()
	if w.writes() != before {
		w.fatalf("reading all records again caused %d writes", w.writes()-before)
	}
}

// confirmDeletes deletes by hand the records whose deletion acme holds because it has forgotten that
// their last change was its own write.
func (w *trade) confirmDeletes() {
	acme := w.shops[0]
	for range 60 {
		w.runFor(10 * time.Second)
		for _, h := range acme.allHolds() {
			r := row{h.System, h.Key}
			if strings.HasSuffix(h.Message, "it was changed here since") && len(acme.referrers(r)) == 0 && acme.nameOf(r.table, value.Text(string(r.key))) != "" {
				w.must(acme.tables[r.table].Delete(r.key))
			}
		}
		if !slices.ContainsFunc(w.sites, (*site).hasPendingWork) {
			return
		}
	}
}

func (w *trade) setFaults(faults ...memory.Fault) {
	for _, s := range w.shops {
		for _, table := range s.tables {
			table.SetFaults(faults...)
		}
	}
}

// pick returns a random record of a table that has one of the owners, or the zero record.
func (w *trade) pick(s *shop, table string, owners ...*shop) connectors.Record {
	all := slices.DeleteFunc(s.records(table), func(rec connectors.Record) bool { return !slices.Contains(owners, w.owner[nameIn(rec)]) })
	if len(all) == 0 {
		return connectors.Record{}
	}
	return all[w.rng.IntN(len(all))]
}

func nameIn(rec connectors.Record) string { return rec.Fields["name"].AsText() }

// target returns the key of a record to which one of owner may refer. It is new every third time.
func (w *trade) target(s *shop, table string, owner *shop) value.Value {
	key := w.pick(s, table, owner, nil).Key
	if key == "" || w.rng.IntN(3) == 0 {
		key = w.create(s, table, owner, map[string]value.Value{})
	}
	return value.Text(string(key))
}

func (w *trade) create(s *shop, table string, owner *shop, fields map[string]value.Value) connectors.Key {
	w.editCount++
	name := fmt.Sprint(table, w.editCount)
	fields["name"], w.owner[name] = value.Text(name), owner
	key := s.tables[table].Create("jane", fields, time.Time{})
	w.remember(s, table, key)
	return key
}

func (w *trade) edit(s *shop, table string, key connectors.Key, field string, v value.Value) {
	w.must(s.tables[table].Edit("jane", key, map[string]value.Value{field: v}, time.Time{}))
	w.remember(s, table, key)
}

func (w *trade) remember(s *shop, table string, key connectors.Key) {
	rec, _ := s.tables[table].Get(key)
	w.logf("%s user saves %s as key %s", s.name, s.describe(rec), key)
	if w.want[nameIn(rec)] = ""; w.owner[nameIn(rec)] != nil {
		w.want[nameIn(rec)] = s.describe(rec)
	}
}

func (w *trade) remove(s *shop, r row) {
	name := s.nameOf(r.table, value.Text(string(r.key)))
	w.logf("%s user deletes %s", s.name, name)
	w.must(s.tables[r.table].Delete(r.key))
	delete(w.want, name)
}

func (w *trade) newLine(s, owner *shop) value.Value {
	w.editCount++
	return value.Map(map[string]value.Value{
		"sku": value.Text(fmt.Sprint("sku", w.editCount)), "product": w.target(s, "product", owner), "quantity": value.Int(1),
	})
}

// act makes one random change as a user.
func (w *trade) act(s *shop) {
	w.now += 100
	owner := []*shop{s, s, nil}[w.rng.IntN(3)]
	order, stock := w.pick(s, "order", owner), w.pick(s, "stock", nil)
	lines := plan.MergeElements(order.Fields["lines"])
	switch roll := w.rng.IntN(12); {
	case roll < 3 && stock.Key != "":
		delta := int64(w.rng.IntN(9) - 5)
		w.stock[nameIn(stock)] += delta
		w.edit(s, "stock", stock.Key, "available", value.Int(stock.Fields["available"].AsInt()+delta))
	case roll < 3:
		key := w.create(s, "stock", nil, map[string]value.Value{"product": w.target(s, "product", nil), "available": value.Int(50)})
		w.stock[s.nameOf("stock", value.Text(string(key)))] = 50
	case roll < 5 || order.Key == "":
		w.create(s, "order", owner, map[string]value.Value{"customer": w.target(s, "customer", owner), "lines": value.List(w.newLine(s, owner))})
	case roll < 6:
		w.edit(s, "order", order.Key, "customer", w.target(s, "customer", owner))
	case roll < 7:
		w.edit(s, "customer", connectors.Key(w.target(s, "customer", owner).AsText()), "stage", value.Text(fmt.Sprint(w.now-startMillis)))
	case roll < 8 || owner == nil:
		line := w.newLine(s, owner)
		if sku, _ := line.Get("sku"); owner == nil {
			w.lines[nameIn(order)+" "+sku.AsText()] = true
		}
		w.edit(s, "order", order.Key, "lines", value.List(append(lines, line)...))
	default:
		w.retire(s, order, lines)
	}
}

// retire deletes an owned order, or gives it another customer or other lines. It then deletes the
// owned records that are no longer referred to.
func (w *trade) retire(s *shop, order connectors.Record, lines []value.Value) {
	switch w.rng.IntN(3) {
	case 0:
		w.remove(s, row{"order", order.Key})
	case 1:
		w.edit(s, "order", order.Key, "customer", w.target(s, "customer", s))
	default:
		w.edit(s, "order", order.Key, "lines", value.List(append(lines[1:], w.newLine(s, s))...))
	}
	for _, r := range targetsOf(order.Fields) {
		if w.owner[s.nameOf(r.table, value.Text(string(r.key)))] == s && len(s.referrers(r)) == 0 {
			w.remove(s, r)
		}
	}
}

// describe returns the content of a record, with names in place of local keys.
func (s *shop) describe(rec connectors.Record) string {
	f := rec.Fields
	var lines []string
	for _, line := range plan.MergeElements(f["lines"]) {
		sku, _ := line.Get("sku")
		product, _ := line.Get("product")
		quantity, _ := line.Get("quantity")
		lines = append(lines, fmt.Sprintf("%s:%d×%s", sku.AsText(), quantity.AsInt(), s.nameOf("product", product)))
	}
	slices.Sort(lines)
	return strings.Join(strings.Fields(fmt.Sprintln(
		nameIn(rec), f["stage"].AsText(), s.nameOf("customer", f["customer"]), s.nameOf("product", f["product"]), lines, f["available"].AsInt(),
	)), " ")
}

// checkHolds checks that each hold has a real cause, and returns the names of the held records.
func (w *trade) checkHolds() map[string]bool {
	held := map[string]bool{}
	for _, s := range w.shops {
		for _, h := range s.allHolds() {
			name := s.nameOf(h.System, value.Text(string(h.Key)))
			switch {
			case h.Code == model.CodeConflictMerge && w.owner[name] == nil:
			case h.Code == model.CodeCounterAmbiguous && w.lostStore && s == w.shops[0]:
			default:
				w.fatalf("%s holds %s: %+v", s.name, name, h)
			}
			w.logf("%s holds %s: %s", s.name, name, h.Message)
			held[name] = true
		}
	}
	return held
}

func (w *trade) check() {
	held, first := w.checkHolds(), map[string]string{}
	// Without a history, a rebuilt store takes equal changes at two sites for one.
	exact := !w.lostStore || w.shops[0].tables["stock"].Capabilities().History
	for _, s := range w.shops {
		for _, write := range s.violations {
			if write.Kind != connectors.WriteDelete {
				w.fatalf("%s wrote a dangling reference: %+v", s.name, write)
			}
		}
		got := map[string]string{}
		for _, table := range s.systems()[1:] {
			for _, rec := range s.records(table) {
				name := nameIn(rec)
				if _, exists := w.want[name]; !exists || got[name] != "" {
					w.fatalf("%s has %s twice, or although it was deleted", s.name, name)
				}
				if got[name] = s.describe(rec); first[name] == "" {
					first[name] = got[name]
				}
				if n := rec.Fields["available"].AsInt(); exact && n != w.stock[name] && !held[name] {
					w.fatalf("%s has %d of %s, want %d", s.name, n, name, w.stock[name])
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(w.want)) {
			if want := w.want[name]; got[name] == "" || want != "" && got[name] != want || got[name] != first[name] && !held[name] {
				w.fatalf("%s has %s as %q; its owner saved %q, and acme has %q", s.name, name, got[name], want, first[name])
			}
		}
		for _, line := range slices.Sorted(maps.Keys(w.lines)) {
			if order, sku, _ := strings.Cut(line, " "); !held[order] && !strings.Contains(got[order], sku+":") {
				w.fatalf("%s has lost %s in %s", s.name, sku, got[order])
			}
		}
	}
}

// A first load reads each record a few times, however many records refer to one another.
func TestFirstLoadReadsEachRecordFewTimes(t *testing.T) {
	t.Parallel()
	orders, lines := 400, 8
	if testing.Short() {
		orders = 40
	}
	w, shops := newShopWorld(t, 1, memory.All(), tradeBindings, tradeBindings)
	acme := shops[0]
	var customers, products []connectors.Key
	for i := range orders / 2 {
		customers, products = append(customers, acme.addCustomer(fmt.Sprint(i))), append(products, acme.add("product", fmt.Sprint(i)))
	}
	for i := range orders {
		acme.addOrder(fmt.Sprint(i), customers[i/2], products[w.rng.IntN(len(products)-lines):][:lines]...)
	}
	for _, s := range shops {
		for name, sys := range s.cfg.Systems {
			sys.Brakes = map[model.BrakeKind]int{model.BrakeCreateIn: orders, model.BrakeCreateOut: orders}
			s.cfg.Systems[name] = sys
		}
	}
	for _, table := range []string{"order", "product", "customer"} { // the worst order
		page, err := acme.client(table).List(t.Context(), nil, orders)
		w.must(err)
		acme.step(event.Listed{NowMillis: w.now, System: table, Items: page.Items, Next: page.Next, More: page.More})
	}
	for _, s := range slices.Repeat(shops, 2) { // one at a time, and in large batches, for which the model hub is faster
		var feed localfeed.Feed
		s.view(func(tx store.Tx) (err error) { feed, err = localfeed.GetFeed(tx, "ops"); return err })
		for cursor := feed.Cursor(); cursor.Offset < w.hub.head; {
			batch := w.hub.feed("ops", cursor, 500, w.now)
			s.step(batch)
			cursor = batch.Cursor
		}
		w.sites = []*site{s.site}
		w.runUntilIdle()
	}
	for _, s := range shops {
		s.wantNoHolds()
		for _, table := range []string{"customer", "order", "product"} {
			n := len(s.records(table))
			reads := float64(s.tables[table].Counts().Calls[memory.CallRead]) / float64(n)
			t.Logf("%s reads each of %d %ss %.1f times", s.name, n, table, reads)
			if n != len(acme.records(table)) || reads > 3 {
				t.Errorf("%s has %d %ss, and read each %.1f times", s.name, n, table, reads)
			}
		}
	}
}
