package standby

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/run/failover"
	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

const lockTimeout = 15 * time.Second

// world is a hub's leader and some copies of an agent, on a simulated clock.
type world struct {
	t         *testing.T
	now, term time.Time
	table     *service.Locks
	tenures   []*failover.Tenure
	// transit runs while a request or a response is on its way, and reports whether it arrives.
	transit func() bool
}

func newWorld(t *testing.T) *world {
	start := time.Unix(1e9, 0)
	return &world{t: t, now: start.Add(time.Hour), term: start, table: &service.Locks{}, transit: func() bool { return true }}
}

func (w *world) newCopy(name string) *failover.Lock {
	return &failover.Lock{
		Config: failover.Config{Copy: name, Timeout: lockTimeout}, Now: func() time.Time { return w.now },
		Send: func(_ context.Context, r *wire.LockRequest) (*wire.LockResponse, error) {
			if w.transit() {
				if resp := w.table.Lock(identity.Agent{Site: "acme", Name: "main"}, r, w.term, w.now); w.transit() {
					return resp, nil
				}
			}
			return nil, context.DeadlineExceeded
		},
	}
}

func (w *world) acquire(l *failover.Lock) (*failover.Tenure, *wire.LockResponse) {
	tenure, resp, _ := l.Acquire(w.t.Context())
	if tenure != nil {
		w.tenures = append(w.tenures, tenure)
	}
	return tenure, resp
}

func (w *world) wait(d time.Duration) { w.now = w.now.Add(d) }

func (w *world) changeLeader() { w.term, w.table = w.now, &service.Locks{} }

func (w *world) holders() (n int) {
	for _, tenure := range w.tenures {
		if tenure.Check() == nil {
			n++
		}
	}
	return n
}

func TestLockPassesOnAfterTimeoutOrRelease(t *testing.T) {
	w := newWorld(t)
	a, b := w.newCopy("a"), w.newCopy("b")
	first, _ := w.acquire(a)
	if _, err := first.Renew(t.Context(), []byte("state")); err != nil {
		t.Fatal(err)
	}
	w.wait(lockTimeout - time.Millisecond)
	if tenure, resp := w.acquire(b); tenure != nil || resp.Active != "a" || string(resp.State) != "state" || w.holders() != 0 {
		t.Fatalf("just before the timeout: %+v, %d holders", resp, w.holders())
	}
	w.wait(time.Millisecond)
	second, _ := w.acquire(b)
	if _, err := first.Renew(t.Context(), nil); second == nil || !errors.Is(err, failover.ErrLost) {
		t.Fatalf("after the timeout, b has %v and a's renewal returns %v", second, err)
	}
	if err := second.Release(t.Context(), []byte("last")); err != nil {
		t.Fatal(err)
	}
	if tenure, resp := w.acquire(a); tenure == nil || string(resp.State) != "last" || w.holders() != 1 {
		t.Fatalf("after the release: %+v, %d holders", resp, w.holders())
	}
}

func TestNewLeaderKeepsTheLockForItsHolder(t *testing.T) {
	w := newWorld(t)
	a, b := w.newCopy("a"), w.newCopy("b")
	held, _ := w.acquire(a)
	w.changeLeader()
	for range 10 {
		if tenure, _ := w.acquire(b); tenure != nil {
			t.Fatal("the standby got the lock")
		}
		w.wait(lockTimeout / 2)
		if resp, err := held.Renew(t.Context(), nil); err != nil || resp.Standby != "b" {
			t.Fatalf("renewal: %+v, %v", resp, err)
		}
	}
	w.changeLeader()
	w.wait(lockTimeout)
	if tenure, _ := w.acquire(b); tenure == nil {
		t.Fatal("the standby did not get the lock of a holder that never came back")
	}
}

func TestLockOfLoneCopyExpiresOnlyWithAStandby(t *testing.T) {
	for name, change := range map[string]func(*world, *failover.Tenure, *bool){
		"the configuration has a standby": func(_ *world, _ *failover.Tenure, alone *bool) { *alone = false },
		"the hub has a standby": func(w *world, held *failover.Tenure, _ *bool) {
			if tenure, _ := w.acquire(w.newCopy("b")); tenure != nil {
				w.t.Error("the standby got the lock")
			}
			_, _ = held.Renew(w.t.Context(), nil)
		},
		"another copy has the lock": func(w *world, held *failover.Tenure, _ *bool) {
			w.wait(lockTimeout)
			w.acquire(w.newCopy("b"))
			_, _ = held.Renew(w.t.Context(), nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, alone := newWorld(t), true
			a := w.newCopy("a")
			a.Alone = func() bool { return alone }
			held, _ := w.acquire(a)
			w.wait(time.Hour)
			w.changeLeader()
			if _, err := held.Renew(t.Context(), nil); err != nil {
				t.Fatalf("after an outage of the hub: %v", err)
			}
			change(w, held, &alone)
			w.wait(lockTimeout)
			if held.Check() == nil {
				t.Error("the tenure continues")
			}
		})
	}
}

// TestLockNeverHasTwoHolders delays and drops messages, and lets the other copies and the leader act
// meanwhile.
func TestLockNeverHasTwoHolders(t *testing.T) {
	takeovers := 0
	for seed := range uint64(300) {
		w, random := newWorld(t), rand.New(rand.NewPCG(seed, 0))
		type process struct {
			lock   *failover.Lock
			tenure *failover.Tenure
			busy   bool
		}
		var copies [3]process
		for i := range copies {
			copies[i].lock = w.newCopy(fmt.Sprint(i))
		}
		step := func() {
			switch p, action := &copies[random.IntN(len(copies))], random.IntN(20); {
			case action == 0:
				w.changeLeader()
			case action < 8 || p.busy:
				w.wait(time.Duration(random.Int64N(int64(lockTimeout / 3))))
			default:
				p.busy = true
				if p.tenure == nil || p.tenure.Check() != nil {
					p.tenure, _ = w.acquire(p.lock)
				} else if action == 8 {
					_ = p.tenure.Release(t.Context(), nil) // may be lost
				} else {
					_, _ = p.tenure.Renew(t.Context(), nil)
				}
				p.busy = false
			}
			if w.holders() > 1 {
				t.Fatalf("seed %d: two copies hold the lock", seed)
			}
		}
		w.transit = func() bool {
			if random.IntN(4) == 0 {
				for range random.IntN(20) {
					step()
				}
			}
			return random.IntN(10) > 0
		}
		for range 100 {
			step()
		}
		takeovers += len(w.tenures)
	}
	if takeovers < 1000 {
		t.Errorf("only %d takeovers were tested", takeovers)
	}
}
