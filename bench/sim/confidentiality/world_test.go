package confidentiality

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	startMillis int64 = 1_767_225_600_000 // 2026-01-01
	actions           = 60
	user              = "ann"
)

func TestSeeds(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	first, n := 1, 100
	if testing.Short() {
		n = 20
	}
	if seeds, err := strconv.Atoi(os.Getenv("SEEDS")); err == nil {
		n = seeds
	}
	if seed, err := strconv.Atoi(os.Getenv("SEED")); err == nil {
		first, n = seed, 1
	}
	failed, attacks := map[string]int{}, 0
	for seed := first; seed < first+n; seed++ {
		w := &world{rng: rand.New(rand.NewPCG(uint64(seed), 0)), now: startMillis, logf: func(string, ...any) {}}
		if n == 1 {
			w.logf = t.Logf
		}
		if v := w.run(); v != nil {
			t.Errorf("SEED=%d violates %q: %s (%+v)", seed, v.invariant, v.message, w.plan)
			failed[v.invariant]++
		}
		attacks += w.attacks
	}
	if t.Logf("%d seeds, %d hostile ops applied, violations: %v", n, attacks, failed); attacks == 0 {
		t.Error("the hub refused every hostile op")
	}
}

// plan is the setup of one run.
type plan struct {
	naturalKey, correlation, upsert, history, conditional bool
	fromNowOn                                             bool // the first records are older than backfill_before
	onDelete                                              string
}

// world is the state of one run.
type world struct {
	plan            plan
	rng             *rand.Rand
	now             int64 // in milliseconds
	logf            func(format string, args ...any)
	system          *memory.System
	agent           *agent
	hostile, honest *partner
	knownIDs        []crdt.RecordID // of all pacts, also those that have ended
	markers, pacts  int
	attacks         int // hostile ops that the hub applied
}

type violation struct{ invariant, message string }

// fail ends the run.
func fail(invariant, format string, args ...any) {
	panic(&violation{invariant, fmt.Sprintf(format, args...)})
}

func check(err error) {
	if err != nil {
		fail("no error", "%v", err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func pick[T any](w *world, from ...T) T { return from[w.rng.IntN(len(from))] }

func (w *world) oneIn(n int) bool { return w.rng.IntN(n) == 0 }

func (w *world) clock() time.Time { return time.UnixMilli(w.now).UTC() }

func (w *world) partners() []*partner { return []*partner{w.hostile, w.honest} }

func (w *world) run() (v *violation) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *violation:
			v = p
		default:
			v = &violation{"no panic", fmt.Sprintf("%v\n%s", p, debug.Stack())}
		}
	}()
	w.build()
	w.system.SetFaults(
		memory.Fault{Kind: memory.FailAfter, Share: 0.2, Calls: []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallAddEntry}},
		memory.Fault{Kind: memory.FailBefore, Share: 0.1, Class: connectors.ClassAmbiguous, Calls: []memory.Call{memory.CallCreate}})
	for range actions {
		w.now += 1 + w.rng.Int64N(3000)
		w.act()
		w.noteEligibleValues()
		w.agent.work(pick(w, 0, 3, 10, 100))
	}
	w.system.SetFaults()
	w.checkFollowersReceive()
	w.checkEligibleRecordsSync()
	return nil
}

func (w *world) build() {
	w.plan = plan{
		naturalKey: w.oneIn(3), correlation: !w.oneIn(3), history: !w.oneIn(3), conditional: w.oneIn(2), fromNowOn: w.oneIn(4),
		onDelete: pick(w, "hold", "ignore", "delete", "{comment: deleted}"),
	}
	w.plan.upsert = w.plan.correlation && w.oneIn(3)
	caps := memory.All()
	caps.Correlation, caps.IdempotentCreate, caps.History, caps.Conditional = w.plan.correlation, w.plan.upsert, w.plan.history, w.plan.conditional
	schema := memory.Tickets()
	for _, name := range []string{"reference", "globex", "initech"} {
		schema = append(schema, connectors.FieldSchema{Name: name, Kind: connectors.FieldText})
	}
	w.system = memory.New(memory.Config{Name: "tracker", Capabilities: &caps, Schema: schema, Seed: w.rng.Uint64(), Now: w.clock})
	w.now -= time.Hour.Milliseconds()
	for range 3 {
		w.createRecord(pick(w, shared, private), pick(w, shared, private))
	}
	w.now = startMillis + time.Hour.Milliseconds()
	w.hostile, w.honest = newPartner(w, "globex", "globex"), newPartner(w, "initech", "initech")
	w.honest.create(w.honest.newID(), w.newName(), w.newName())
	w.noteEligibleValues()
	w.agent = &agent{w: w, store: store.NewMemory()}
	w.agent.start()
}

func (w *world) act() {
	switch roll := w.rng.IntN(100); {
	case roll < 4:
		pick(w, w.partners()...).addFollower()
	case roll < 38:
		w.actAsUser()
	case roll < 74:
		w.hostile.attack()
	case roll < 76:
		w.settle()
	case roll < 84:
		w.honest.cooperate()
	case roll < 90:
		w.agent.start()
	case roll < 92:
		w.agent.loseStore()
	case roll < 94:
		w.renewPact()
	case roll < 97:
		w.agent.resolveHold()
	default:
		w.logf("a sweep is due")
		w.now += sweepInterval.Milliseconds()
	}
}

// The values of the local field that is named after a partner, and that its binding's match reads.
const (
	shared  = "1"
	private = "0"
	broken  = "x" // the match fails
)

// newName returns a unique title or natural key. It is not secret.
func (w *world) newName() value.Value {
	w.markers++
	return value.Text(fmt.Sprint("name", w.markers))
}

func (w *world) createRecord(hostile, honest string) connectors.Key {
	fields := map[string]value.Value{
		"title": w.newName(), "reference": w.newName(), "description": value.Text(w.newMarker()),
		"globex": value.Text(hostile), "initech": value.Text(honest),
	}
	key := w.system.Create(user, fields, time.Time{})
	w.logf("user creates %s: %v", key, fields)
	return key
}

func (w *world) edit(key connectors.Key, field string, v value.Value) {
	w.logf("user sets %s of %s to %s", field, key, v)
	check(w.system.Edit(user, key, map[string]value.Value{field: v}, time.Time{}))
}

func (w *world) comment(key connectors.Key, internal bool) string {
	marker := w.newMarker()
	w.logf("user comments %s on %s, internal %t", marker, key, internal)
	must(w.system.AddComment(user, key, marker, internal, time.Time{}))
	return marker
}

func (w *world) records() (all []connectors.Record) {
	for _, key := range w.system.Keys() {
		rec, _ := w.system.Get(key)
		all = append(all, rec)
	}
	return all
}

func (w *world) actAsUser() {
	all := w.records()
	if len(all) == 0 || w.oneIn(10) {
		w.createRecord(pick(w, shared, private), pick(w, shared, private))
		return
	}
	rec := pick(w, all...)
	switch roll := w.rng.IntN(10); {
	case roll < 4:
		if p := pick(w, w.hostile, w.hostile, w.honest); p.followers[rec.Key].IsZero() {
			w.edit(rec.Key, string(p.site), value.Text(pick(w, shared, shared, private, private, broken)))
		}
	case roll < 5 || rec.Restricted && roll < 7:
		w.logf("user sets restricted of %s to %t", rec.Key, !rec.Restricted)
		check(w.system.SetRestricted(rec.Key, !rec.Restricted))
	}
	switch w.rng.IntN(6) {
	case 0:
		w.edit(rec.Key, "labels", connectors.SetOf([]string{w.newMarker()}))
	case 1:
		marker := w.newMarker()
		w.logf("user attaches %s to %s", marker, rec.Key)
		must(w.system.AddAttachment(user, rec.Key, marker, []byte(marker), w.oneIn(4), time.Time{}))
	case 2, 3:
		w.comment(rec.Key, w.oneIn(4))
	default:
		w.edit(rec.Key, "description", value.Text(w.newMarker()))
	}
}

// renewPact erases the pact with the hostile member, and makes another, which shares nothing at first.
// The system keeps its name, and the pact may too.
func (w *world) renewPact() {
	old := w.hostile.pact.Name
	w.logf("pact %s is replaced", old)
	check(pactrows.Erase(w.agent.store, old))
	for _, rec := range w.records() {
		w.edit(rec.Key, "globex", value.Text(private))
	}
	w.hostile = newPartner(w, "globex", pick(w, old, old+"2"))
	w.agent.start()
}
