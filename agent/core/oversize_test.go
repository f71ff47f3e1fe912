package core_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// The fields of one record are never split over transactions. If its changes exceed one, only that
// record is held.
func TestOversizeRecordIsHeld(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"new", "linked", "read back"} {
		t.Run(how, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			switch how {
			case "new":
				a, b = acme.createRecord("", "second"), "2"
			case "read back":
				globex.edit(b, "description", "theirs")
				globex.readAndPublish(b)
				acme.runUntilWrite(a)
				acme.runCallDroppingResult()
			}
			acme.makeOversize(a)
			w.must(acme.sys.Edit("jane", a, map[string]value.Value{"labels": value.List(), "title": value.Text("less")}, time.Time{}))
			w.runUntilIdle()
			globex.wantField(b, "title", "less")
			if len(acme.holds()) > 0 {
				t.Errorf("holds %v", acme.holds())
			}
		})
	}
}

func TestOversizeHoldClosesWhenUnsharedRecordIsDeleted(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	key := acme.createRecord("", "second")
	acme.makeOversize(key)
	w.must(acme.sys.Delete(key))
	if w.runUntilIdle(); len(acme.holds()) > 0 {
		t.Errorf("holds %v", acme.holds())
	}
}

// extraFieldsBinding is testBinding with additional fields.
type extraFieldsBinding struct {
	testBinding
	more []crdt.Field
}

func (b extraFieldsBinding) Fields() []crdt.Field { return append(b.testBinding.Fields(), b.more...) }

func TestOversizeMergeIsRefused(t *testing.T) {
	t.Parallel()
	w, acme, merge := newLargeMerge(t)
	pending := len(acme.pending())
	effects, err := acme.sizeLimitedEngine().StepWithEffects(func(int64) event.Event { return merge })
	w.must(err)
	if a, _ := effects[0].(effect.CommandResult); a.Refusal.Code != "record.oversize" || len(acme.pending()) != pending {
		t.Errorf("result %+v, %d new ops", a, len(acme.pending())-pending)
	}
}

// A rebuilt store reads a merge in the feed before the fields that it copied, which may not have
// been published at all.
func TestLostStoreResumesLargeMerge(t *testing.T) {
	t.Parallel()
	for name, unpublished := range map[string]int{"all ops published": 0, "only the merge published": 10} {
		t.Run(name, func(t *testing.T) {
			w, acme, merge := newLargeMerge(t)
			acme.runCommand(merge)
			for _, e := range acme.outbox() {
				if unpublished == 0 || e.Op.Key.Record != merge.First {
					w.hub.publish(e, w.now)
				}
			}
			acme.loseStore()
			e := acme.sizeLimitedEngine()
			for cursor := (crdt.Position{Epoch: w.hub.epoch}); cursor.Offset < w.hub.head; {
				ev := w.hub.feed("ops", cursor, 1, acme.clock())
				w.must(e.Step(func(int64) event.Event { return ev }))
				cursor = ev.Cursor
			}
			for range 10 {
				w.now += 1000
				w.must(e.Step(func(now int64) event.Event { return event.Woken{NowMillis: now} }))
			}
			copied := 0
			for _, e := range acme.pending() {
				if e.Op.Key.Record == merge.First && e.Op.Key.Field[0] == 'x' {
					copied++
				}
			}
			if copied != unpublished {
				t.Errorf("%d fields were copied, want %d", copied, unpublished)
			}
		})
	}
}

// newLargeMerge returns a merge whose source has more data than one transaction of a
// sizeLimitedStore.
func newLargeMerge(t *testing.T) (*world, *site, event.MergeCommand) {
	t.Helper()
	w, acme, _, one, _ := newSharedTicket(t, nil)
	two := acme.createRecord("", "second")
	w.runUntilIdle()
	if acme.recordOf(two).String() < acme.recordOf(one).String() {
		one, two = two, one // two is the merge source
	}
	p, desk, b := acme.cfg.Pacts["ops"], acme.cfg.Systems["desk"], extraFieldsBinding{}
	rec, _ := acme.sys.Get(two)
	for i := range 10 {
		name := crdt.Field("x" + strconv.Itoa(i))
		p.Fields, b.more = append(p.Fields, pact.Field{Name: name, Type: pact.TypeRichText}), append(b.more, name)
		rec.Fields[string(name)] = value.Text(strings.Repeat("x", 60_000))
	}
	p.Merges, desk.Binding = []crdt.Site{"acme"}, b
	acme.cfg.Systems["desk"] = desk
	acme.step(event.Hinted{NowMillis: w.now, System: "desk", Keys: []connectors.Key{two}})
	acme.step(event.Observed{NowMillis: w.now, System: "desk", Record: rec})
	return w, acme, event.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(one), Second: acme.recordOf(two)}
}

func (s *site) sizeLimitedEngine() *engine.Engine {
	return engine.New(engine.Config{
		Store: sizeLimitedStore{s.store}, Core: s.cfg, Sink: s.execute, Now: func() time.Time { return time.UnixMilli(s.clock()) },
	})
}

// makeOversize changes more of a record than a sizeLimitedStore accepts, and checks that the record
// is held.
func (s *site) makeOversize(key connectors.Key) {
	var labels []value.Value
	for i := range 100 {
		labels = append(labels, value.Text(strconv.Itoa(i)+strings.Repeat("x", 4000)))
	}
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": value.List(labels...)}, time.Time{}))
	s.readThroughEngine(key)
	if code := s.holdOn(key); code != "record.oversize" {
		s.w.fatalf("held as %q", code)
	}
}

// readThroughEngine reads a record and passes all results to an engine with a sizeLimitedStore.
func (s *site) readThroughEngine(key connectors.Key) {
	e := s.sizeLimitedEngine()
	s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
	for len(s.tasks) > 0 {
		_, ev := s.tasks[0]()
		s.tasks = s.tasks[1:]
		s.w.must(e.Step(func(int64) event.Event { return s.withCurrentTime(ev) }))
	}
}

// sizeLimitedStore rejects a transaction above 512 KiB. Like the real store, it does so at the
// commit, and counts only the last write of a row.
type sizeLimitedStore struct{ store.Store }

type sizeLimitedTx struct {
	store.Tx
	bytes int
	sizes map[string]int // of the written rows
}

func (t *sizeLimitedTx) Set(key, value []byte) error {
	t.bytes += len(key) + len(value) - t.sizes[string(key)]
	t.sizes[string(key)] = len(key) + len(value)
	return t.Tx.Set(key, value)
}

func (l sizeLimitedStore) Update(fn func(store.Tx) error) error {
	return l.Store.Update(func(tx store.Tx) error {
		t := &sizeLimitedTx{Tx: tx, sizes: map[string]int{}}
		if err := fn(t); err != nil || t.bytes <= 512<<10 {
			return err
		}
		return store.ErrTooBig
	})
}
