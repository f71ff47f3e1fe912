package engine_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/store"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// faultyStore is a store whose commits can fail or hang.
type faultyStore struct {
	store.Store

	mu        sync.Mutex
	committed int
	fail      error
	failOnce  error
	hang      time.Duration
}

func (d *faultyStore) Update(fn func(store.Tx) error) error {
	time.Sleep(d.hang)
	err := d.Store.Update(func(tx store.Tx) error { return errors.Join(fn(tx), d.fail, d.failOnce) })
	d.failOnce = nil
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		d.committed++
	}
	return err
}

func (d *faultyStore) commits() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.committed
}

func opened(now int64) event.Event { return event.Opened{NowMillis: now, Entropy: [32]byte{1}} }
func woken(now int64) event.Event  { return event.Woken{NowMillis: now} }

// handshake returns an event that has one effect, a Publish.
func handshake(now int64) event.Event {
	return event.Handshake{NowMillis: now, Pact: "helpdesk", Epoch: 1}
}

func open(d *faultyStore, sink engine.Sink) *engine.Engine {
	return engine.New(engine.Config{Store: d, Core: &model.Config{Site: "acme", Agent: "main"}, Now: time.Now, Sink: sink})
}

func TestStepCommits(t *testing.T) {
	d := &faultyStore{Store: store.NewMemory()}
	e := open(d, func(effect.Effect) {})
	if err := e.Step(opened); err != nil {
		t.Fatal(err)
	}
	var incarnation uint64
	err := e.View(func(tx store.Tx) (err error) {
		incarnation, err = txn.Incarnation(tx)
		return err
	})
	if steps, stuck := e.Progress(); err != nil || incarnation == 0 || steps != 1 || stuck != 0 || e.Failed() {
		t.Errorf("incarnation %d, %d steps, stuck %s, %v", incarnation, steps, stuck, err)
	}
}

// Core may be called concurrently with Configure.
func TestConfigureConcurrentlyWithCore(t *testing.T) {
	e := open(&faultyStore{Store: store.NewMemory()}, func(effect.Effect) {})
	next := &model.Config{Site: "acme", Agent: "main"}
	var readers sync.WaitGroup
	readers.Go(func() {
		for e.Core() != next {
			time.Sleep(time.Microsecond)
		}
	})
	time.Sleep(time.Millisecond)
	e.Configure(next)
	readers.Wait()
}

// Effects are released after the commit and before Step returns.
func TestEffectsFollowTheCommit(t *testing.T) {
	d := &faultyStore{Store: store.NewMemory()}
	effects, before := 0, 0
	e := open(d, func(effect.Effect) {
		if effects++; d.commits() == before {
			t.Error("an effect before its commit")
		}
	})
	if err := e.Step(opened); err != nil {
		t.Fatal(err)
	}
	before = d.commits()
	if err := e.Step(handshake); err != nil {
		t.Fatal(err)
	}
	if effects == 0 || d.commits() != before+1 {
		t.Errorf("%d effects, %d commits", effects, d.commits())
	}
}

func TestErrorStopsEnginePermanently(t *testing.T) {
	full := errors.New("no space left")
	d := &faultyStore{Store: store.NewMemory()}
	effects := 0
	e := open(d, func(effect.Effect) { effects++ })
	if err := e.Step(opened); err != nil {
		t.Fatal(err)
	}
	effects = 0
	d.fail = full
	err := e.Step(handshake)
	if !errors.Is(err, engine.ErrStopped) || !errors.Is(err, full) || !strings.Contains(err.Error(), "event.Handshake") {
		t.Errorf("got %v", err)
	}
	d.fail = nil
	if again := e.Step(woken); !errors.Is(again, full) {
		t.Errorf("the next step: %v", again)
	}
	if effects != 0 || d.commits() != 1 || !e.Failed() {
		t.Errorf("%d effects, %d commits, failed %t", effects, d.commits(), e.Failed())
	}
	if err := e.Wait(t.Context()); !errors.Is(err, full) {
		t.Errorf("Wait: %v", err)
	}
}

func TestStepBeforeOpenFails(t *testing.T) {
	e := open(&faultyStore{Store: store.NewMemory()}, func(effect.Effect) {})
	if err := e.Step(woken); !errors.Is(err, txn.ErrUnopened) {
		t.Errorf("got %v", err)
	}
}

func TestWait(t *testing.T) {
	e := open(&faultyStore{Store: store.NewMemory()}, func(effect.Effect) {})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := e.Wait(ctx); err != nil {
		t.Errorf("after cancellation: %v", err)
	}
}

// Progress reports a stalled disk while the step is blocked.
func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &faultyStore{Store: store.NewMemory(), hang: time.Minute}
		e := open(d, func(effect.Effect) {})
		done := make(chan error, 1)
		go func() { done <- e.Step(opened) }()
		time.Sleep(40 * time.Second)
		if steps, stuck := e.Progress(); steps != 0 || stuck != 40*time.Second {
			t.Errorf("%d steps, stuck %s", steps, stuck)
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if steps, stuck := e.Progress(); steps != 1 || stuck != 0 {
			t.Errorf("%d steps, stuck %s", steps, stuck)
		}
	})
}

func TestConcurrentSteps(t *testing.T) {
	built := 0
	e := open(&faultyStore{Store: store.NewMemory()}, func(effect.Effect) {})
	if err := e.Step(opened); err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			err := e.Step(func(now int64) event.Event { built++; return woken(now) })
			if err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if steps, _ := e.Progress(); built != 8 || steps != 9 {
		t.Errorf("%d built, %d steps", built, steps)
	}
}

// Steps that queue up during a commit share a transaction, in order. A failing step stops the
// engine but does not fail the steps before it.
func TestQueuedStepsShareACommit(t *testing.T) {
	for _, bad := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			d := &faultyStore{Store: store.NewMemory()}
			e := open(d, func(effect.Effect) {})
			if err := e.Step(opened); err != nil {
				t.Fatal(err)
			}
			d.hang = time.Second
			var order []int
			errs := make([]error, 10)
			var group sync.WaitGroup
			for i := range errs {
				group.Go(func() {
					time.Sleep(time.Duration(i) * time.Millisecond)
					errs[i] = e.Step(func(now int64) event.Event {
						order = append(order, i)
						if bad && i == 7 {
							return unknownEvent{}
						}
						return handshake(now)
					})
				})
			}
			group.Wait()
			if want := 2; !bad && d.commits() != want {
				t.Errorf("%d commits, want %d", d.commits(), want)
			}
			for i, err := range errs {
				if late := bad && i >= 7; (err != nil) != late {
					t.Errorf("step %d: %v", i, err)
				}
			}
			if !slices.IsSorted(order) {
				t.Errorf("built in the order %v", order)
			}
		})
	}
}

// unknownEvent is an event that the core rejects.
type unknownEvent struct{ event.Woken }
