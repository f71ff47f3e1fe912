package engine_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// stubBinding is the binding of a system whose reads are never answered.
type stubBinding struct{ model.Binding }

func (stubBinding) Pact() crdt.Pact                     { return "helpdesk" }
func (stubBinding) Collections() []model.CollectionRule { return nil }

// newReadingEngine returns an engine that responds to a hint with a read.
func newReadingEngine(t *testing.T, d *faultyStore, read func(connectors.Key)) *engine.Engine {
	t.Helper()
	e := open(d, func(eff effect.Effect) {
		if r, ok := eff.(effect.Read); ok {
			read(r.Key)
		}
	})
	caughtUp := func(tx store.Tx) error {
		return localfeed.PutFeed(tx, "helpdesk", localfeed.Feed{Epoch: 1, CaughtUp: true})
	}
	if err := errors.Join(e.Step(opened), d.Store.Update(caughtUp)); err != nil {
		t.Fatal(err)
	}
	e.Configure(&model.Config{
		Site: "acme", Agent: "main", Pacts: map[crdt.Pact]*pact.Pact{"helpdesk": {Name: "helpdesk"}},
		Systems: map[string]model.System{"tracker": {Binding: stubBinding{}}},
	})
	return e
}

func hint(t *testing.T, e *engine.Engine, key connectors.Key) {
	err := e.Step(func(now int64) event.Event {
		return event.Hinted{NowMillis: now, System: "tracker", Keys: []connectors.Key{key}}
	})
	if err != nil {
		t.Error(err)
	}
}

// A read starts before its step is committed, and a step that arrives meanwhile shares the commit.
// If the transaction is too large, the steps are repeated but the reads are not.
func TestReadsDoNotWaitForTheDisk(t *testing.T) {
	for refusal, commits := range map[error]int{nil: 2, store.ErrTooBig: 3} {
		synctest.Test(t, func(t *testing.T) {
			d := &faultyStore{Store: store.NewMemory()}
			var e *engine.Engine
			var read []connectors.Key
			var group sync.WaitGroup
			e = newReadingEngine(t, d, func(key connectors.Key) {
				if read = append(read, key); d.commits() != 1 {
					t.Errorf("%s is read after %d commits", key, d.commits())
				}
				if len(read) == 1 {
					group.Go(func() { hint(t, e, "b") })
					time.Sleep(time.Second)
				}
			})
			d.failOnce = refusal
			hint(t, e, "a")
			group.Wait()
			if !slices.Equal(read, []connectors.Key{"a", "b"}) || d.commits() != commits {
				t.Errorf("read %v with %d commits, want %d", read, d.commits(), commits)
			}
		})
	}
}

func TestOversizeResultsAreSplit(t *testing.T) {
	d := &faultyStore{Store: store.NewMemory()}
	e := open(d, func(effect.Effect) {})
	if err := e.Step(opened); err != nil {
		t.Fatal(err)
	}
	// The first attempt writes enough to delay reads, which allows the step to be replaced.
	e.Configure(&model.Config{Site: "acme", Agent: "main", Systems: map[string]model.System{"tracker": {Binding: stubBinding{}}}})
	large := event.Hinted{System: "tracker"}
	for i := range 600 {
		large.Keys = append(large.Keys, connectors.Key(strings.Repeat("k", 900)+strconv.Itoa(i)))
	}
	d.failOnce = store.ErrTooBig
	err := e.Step(func(int64) event.Event { return event.Results{Events: []event.Event{large, woken(1), woken(2)}} })
	if steps, _ := e.Progress(); err != nil || steps != 4 {
		t.Errorf("%d steps, want 4: %v", steps, err)
	}
}

// The store also limits the number of rows, which a step can exceed with few bytes.
func TestResultsWithManySmallRowsAreSplit(t *testing.T) {
	disk, err := store.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	e := newReadingEngine(t, &faultyStore{Store: disk}, func(connectors.Key) {})
	var results event.Results
	for part := range 7 {
		hinted := event.Hinted{System: "tracker"}
		for i := range 1000 {
			hinted.Keys = append(hinted.Keys, connectors.Key(strconv.Itoa(part*1000+i)))
		}
		results.Events = append(results.Events, hinted)
	}
	if err := e.Step(func(int64) event.Event { return results }); err != nil {
		t.Error(err)
	}
}
