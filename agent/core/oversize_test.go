package core_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Fields have no portions: a record whose changes no transaction takes waits alone.
func TestRecordThatIsTooMuchForTheStoreIsHeld(t *testing.T) {
	for _, how := range []string{"new", "linked", "read back"} {
		t.Run(how, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			switch how {
			case "new":
				a, b = acme.thing("", "second"), "2"
			case "read back":
				globex.edit(b, "description", "theirs")
				globex.readAndPublish(b)
				acme.runUntilWrite(a)
				acme.doTask()
			}
			acme.overload(a)
			w.must(acme.sys.Edit("jane", a, map[string]value.Value{"labels": value.List(), "title": value.Text("less")}, time.Time{}))
			w.runUntilIdle()
			globex.wantField(b, "title", "less")
			if len(acme.holds()) > 0 {
				t.Errorf("holds %v", acme.holds())
			}
		})
	}
}

func TestOversizeHoldEndsWithARecordThatNeverEntered(t *testing.T) {
	w, acme, _, _, _ := newSharedTicket(t, nil)
	key := acme.thing("", "second")
	acme.overload(key)
	w.must(acme.sys.Delete(key))
	if w.runUntilIdle(); len(acme.holds()) > 0 {
		t.Errorf("holds %v", acme.holds())
	}
}

// wide is a binding with more fields.
type wide struct {
	testBinding
	more []crdt.Field
}

func (b wide) Fields() []crdt.Field { return append(b.testBinding.Fields(), b.more...) }

func TestMergeThatIsTooMuchForTheStoreIsRefused(t *testing.T) {
	w, acme, word := heavy(t)
	said := len(acme.pending())
	effects, err := acme.lightEngine().StepWithEffects(func(int64) core.Event { return word })
	w.must(err)
	if a, _ := effects[0].(core.CommandResult); a.Refusal.Code != "record.oversize" || len(acme.pending()) != said {
		t.Errorf("answer %+v, %d ops more", a, len(acme.pending())-said)
	}
}

// A store that is lost meets a merge in the feed before what was carried over, if that was said at all.
func TestLargeMergeIsReadAgain(t *testing.T) {
	for name, lost := range map[string]int{"all was said": 0, "only the merge was": 10} {
		t.Run(name, func(t *testing.T) {
			w, acme, word := heavy(t)
			acme.ask(word)
			for _, e := range acme.outbox() {
				if lost == 0 || e.Op.Key.Record != word.First {
					w.hub.publish(e, w.now)
				}
			}
			acme.recovered()
			e := acme.lightEngine()
			for cursor := (crdt.Position{Epoch: w.hub.epoch}); cursor.Offset < w.hub.head; {
				ev := w.hub.feed("ops", cursor, 1, acme.clock())
				w.must(e.Step(func(int64) core.Event { return ev }))
				cursor = ev.Cursor
			}
			for range 10 {
				w.now += 1000
				w.must(e.Step(func(now int64) core.Event { return core.Woken{NowMillis: now} }))
			}
			carried := 0
			for _, e := range acme.pending() {
				if e.Op.Key.Record == word.First && e.Op.Key.Field[0] == 'x' {
					carried++
				}
			}
			if carried != lost {
				t.Errorf("%d fields are carried over", carried)
			}
		})
	}
}

// heavy returns a merge whose follower has more than a light store takes in one step.
func heavy(t *testing.T) (*world, *site, core.MergeCommand) {
	t.Helper()
	w, acme, _, one, _ := newSharedTicket(t, nil)
	two := acme.thing("", "second")
	w.runUntilIdle()
	if acme.recordOf(two).String() < acme.recordOf(one).String() {
		one, two = two, one // two follows
	}
	p, desk, b := acme.cfg.Pacts["ops"], acme.cfg.Systems["desk"], wide{}
	rec, _ := acme.sys.Get(two)
	for i := range 10 {
		name := crdt.Field("x" + strconv.Itoa(i))
		p.Fields, b.more = append(p.Fields, pact.Field{Name: name, Type: pact.TypeRichText}), append(b.more, name)
		rec.Fields[string(name)] = value.Text(strings.Repeat("x", 60_000))
	}
	p.Merges, desk.Binding = []crdt.Site{"acme"}, b
	acme.cfg.Systems["desk"] = desk
	acme.step(core.Hinted{NowMillis: w.now, System: "desk", Keys: []connectors.Key{two}})
	acme.step(core.Observed{NowMillis: w.now, System: "desk", Record: rec})
	return w, acme, core.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(one), Second: acme.recordOf(two)}
}

func (s *site) lightEngine() *engine.Engine {
	return engine.New(engine.Config{
		Store: light{s.store}, Core: s.cfg, Sink: s.execute, Now: func() time.Time { return time.UnixMilli(s.clock()) },
	})
}

// overload changes more of a record than a light store takes, and checks that it is held.
func (s *site) overload(key connectors.Key) {
	var labels []value.Value
	for i := range 100 {
		labels = append(labels, value.Text(strconv.Itoa(i)+strings.Repeat("x", 4000)))
	}
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": value.List(labels...)}, time.Time{}))
	s.throughEngine(key)
	if code := s.holdOn(key); code != "record.oversize" {
		s.w.fatalf("held as %q", code)
	}
}

// throughEngine has a record read, and gives all answers to an engine with a light store.
func (s *site) throughEngine(key connectors.Key) {
	e := s.lightEngine()
	s.step(core.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
	for len(s.tasks) > 0 {
		_, ev := s.tasks[0]()
		s.tasks = s.tasks[1:]
		s.w.must(e.Step(func(int64) core.Event { return s.withCurrentTime(ev) }))
	}
}

// light is a store that refuses, as the real one does, at the commit: half a megabyte.
type light struct{ store.Store }

type lightTx struct {
	store.Tx
	bytes int
}

func (t *lightTx) Set(key, value []byte) error {
	t.bytes += len(key) + len(value)
	return t.Tx.Set(key, value)
}

func (l light) Update(fn func(store.Tx) error) error {
	return l.Store.Update(func(tx store.Tx) error {
		t := &lightTx{Tx: tx}
		if err := fn(t); err != nil || t.bytes <= 512<<10 {
			return err
		}
		return store.ErrTooBig
	})
}
