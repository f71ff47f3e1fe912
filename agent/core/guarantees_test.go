package core_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

func TestFieldsAreTriedOneByOneWhenNoneIsNamed(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "second", "description", "burns", "status", "open")
	acme.observe(a)
	for acme.publish() {
	}
	dropFieldNames := func() { // remove the field name from rejections
		for i, ev := range globex.results {
			if e, ok := ev.(event.Written); ok && e.Fault != nil && e.Fault.Class == connectors.ClassInvalid {
				e.Fault.Field = ""
				globex.results[i] = e
			}
		}
	}
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	for range 40 {
		globex.feed()
		dropFieldNames()
		globex.work()
		w.now += 100
	}
	dropFieldNames()
	w.runUntilIdle()
	globex.wantField(b, "description", "burns")
	globex.wantField(b, "status", "open")
	globex.wantField(b, "title", "printer")
	if h := globex.holds()["title"]; h.Code != "system.invalid" || len(globex.holds()) != 1 {
		t.Errorf("holds %+v", globex.holds())
	}
}

func TestReleasedHoldIsTriedAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	h := globex.holds()["title"]
	globex.sys.SetFaults()
	globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: h.System, Record: h.Record, Field: h.Field})
	w.runUntilIdle()
	globex.wantField(b, "title", "second")
}

func TestOneCreateAfterALostResponse(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallCreate}, Times: 1})
	acme.sys.Create("jane", textFields("title", "second ticket"), time.Time{})
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 2 {
		t.Errorf("globex has %d tickets", n)
	}
	globex.wantWrites(connectors.WriteCreate, 1)
}

func TestOneCommentAfterALostResponse(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallAddEntry}, Times: 1})
	_, err := acme.sys.AddComment("jane", a, "still smokes", false, time.Time{})
	w.must(err)
	_, err = acme.sys.AddComment("jane", a, "not for you", true, time.Time{})
	w.must(err)
	w.runUntilIdle()
	rec, _ := globex.sys.Get(b)
	if len(rec.Comments()) != 1 || !strings.Contains(rec.Comments()[0].Body, "still smokes") {
		t.Errorf("comments %+v", rec.Comments())
	}
	globex.wantWrites(connectors.WriteAddEntry, 1)
}

// With more incarnations than a handshake lists, the agent still does not reissue ops that a
// restored hub has.
func TestTruncatedAuthorListReissuesNothing(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for i := range event.MaxHandshakeAuthors + 2 {
		acme.restart()
		acme.edit(a, "title", strconv.Itoa(i))
		w.runUntilIdle()
	}
	descriptionOp := acme.register(a, "description").Op.ID()
	if n := len(w.hub.authors); n <= event.MaxHandshakeAuthors {
		t.Fatalf("the hub has only %d authors", n)
	}
	w.restoreHub(w.hub.clone())
	w.runUntilIdle()
	acme.edit(a, "title", "last")
	w.runUntilIdle()
	globex.wantField(b, "title", "last")
	if now := acme.register(a, "description").Op.ID(); now != descriptionOp {
		t.Errorf("description was reissued: %s instead of %s", now, descriptionOp)
	}
}

func TestAbsenceIsNotDeletion(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Key: a})
	acme.observe(a)
	if h := acme.holds()[wholeRecord]; h.Code != "record.not_found" {
		t.Fatalf("holds %+v", acme.holds())
	}
	acme.sys.SetFaults()
	w.now += 10 * 60_000
	globex.edit(b, "title", "second")
	w.runUntilIdle()
	acme.wantField(a, "title", "second")
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

func TestEqualSeedsGiveEqualTraces(t *testing.T) {
	t.Parallel()
	run := func() []string {
		w := newWorld(t, 5, memory.All(), flakyFaults...)
		w.tracing = true
		w.runRandomSteps(300, withCrashes)
		return w.trace
	}
	if a, b := run(), run(); !slices.Equal(a, b) {
		t.Error("two runs of one seed differ")
	}
}

// meteredStore records the size of its largest transaction.
type meteredStore struct {
	store.Store
	bytes, largest int
}

type meteredTx struct {
	store.Tx
	store *meteredStore
}

func (s *meteredStore) Update(fn func(store.Tx) error) error {
	s.bytes = 0
	err := s.Store.Update(func(tx store.Tx) error { return fn(meteredTx{tx, s}) })
	s.largest = max(s.largest, s.bytes)
	return err
}

func (tx meteredTx) Set(key, value []byte) error {
	tx.store.bytes += len(key) + len(value)
	return tx.Tx.Set(key, value)
}

// A huge text must not stop the agent: it is held and never enters a transaction.
func TestHugeTextIsNeverStored(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	metered := &meteredStore{Store: acme.store}
	acme.store = metered
	huge := strings.Repeat("x", 5<<20)
	acme.edit(a, "description", huge, "title", "second")
	acme.sys.Create("jane", textFields("title", "third", "description", huge, "status", "new"), time.Time{})
	_, err := acme.sys.AddComment("jane", a, huge, false, time.Time{})
	w.must(err)
	w.runUntilIdle()
	globex.wantField(b, "title", "second")
	if n := len(globex.sys.Keys()); n != 2 {
		t.Errorf("globex has %d tickets", n)
	}
	if metered.largest > 1<<20 {
		t.Errorf("the largest transaction wrote %d bytes", metered.largest)
	}
}

// If lookups may be stale for 30 seconds, a create is not retried within that time, however often
// the lookup finds nothing.
func TestCreateIsNotRetriedWithinMaxStaleness(t *testing.T) {
	t.Parallel()
	late := memory.Fault{Kind: memory.Lag, Duration: 25 * time.Second}
	lost := func(call memory.Call) memory.Fault {
		return memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{call}, Times: 1}
	}
	for range 5 { // the lag is random
		w, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = 30 * time.Second })
		globex.sys.SetFaults(lost(memory.CallCreate), late)
		acme.sys.Create("jane", textFields("title", "second", "status", "open"), time.Time{})
		w.runUntilIdle()
		globex.wantWrites(connectors.WriteCreate, 1)
		if n := len(globex.sys.Keys()); n != 2 {
			t.Errorf("globex has %d tickets, want 2", n)
		}
	}
}
