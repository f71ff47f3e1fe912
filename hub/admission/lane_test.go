package admission

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// slowLog commits one command after the other, in virtual time: a sync, and 5 µs
// for each op.
type slowLog struct {
	fakeLog
	sync time.Duration

	mu   sync.Mutex
	free time.Time
	busy time.Duration
	ops  map[crdt.Pact]int
}

func (l *slowLog) ProposeAsync(c command.Command) (outcome, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	publish := c.(*command.Publish)
	takes := l.sync + time.Duration(len(publish.Ops))*5*time.Microsecond
	done := time.Now().Add(max(0, time.Until(l.free)) + takes)
	l.free, l.busy = done, l.busy+takes
	l.ops[publish.Pact] += len(publish.Ops)
	return func(context.Context) (out state.CommandResult, _ error) {
		time.Sleep(time.Until(done))
		for i := range publish.Ops {
			out.Ops = append(out.Ops, state.OpResult{Outcome: state.OutcomeApplied, Offset: crdt.Offset(publish.Ops[i].Seq)})
		}
		return out, nil
	}, nil
}

// anyPact has a pact of every name.
type anyPact struct{ fakeState }

func (anyPact) Pact(name crdt.Pact) (state.PactInfo, error) {
	return state.PactInfo{Pact: &pact.Pact{Name: name, Members: []crdt.Site{"acme"}}}, nil
}

func sharedHub(sync time.Duration) (*Admission, *slowLog) {
	log := &slowLog{sync: sync, ops: map[crdt.Pact]int{}}
	cfg := testConfig(nil)
	cfg.Log, cfg.State, cfg.Now = log, anyPact{}, time.Now
	cfg.SiteRate, cfg.PactRate = Rate{1e9, 1e9}, Rate{1e9, 1e9}
	return New(cfg), log
}

func smallOps(in crdt.Pact, n int) wire.Batch {
	b := batchOf(1)
	op := b.Ops[0]
	b.Pact, b.Ops, op.Key.Pact, op.Value = in, nil, in, op.Value[:40]
	for ; len(b.Ops) < n; op.Seq++ {
		b.Ops = append(b.Ops, op)
	}
	return b
}

// send returns how long it took until all of b was applied.
func send(t *testing.T, a *Admission, b wire.Batch) time.Duration {
	began := time.Now()
	for i, r := range a.Admit(t.Context(), who, b).Wait(t.Context()).Results {
		if r.Outcome != wire.OutcomeApplied || int(r.Offset) != i+1 {
			t.Errorf("op %d: %+v", i+1, r)
			break
		}
	}
	return time.Since(began)
}

// Floods share a part of the log's time, by pacts and not by streams, and a quiet
// pact waits for one sip at most.
func TestFloodsLeaveTheLogToAQuietPact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lasts = 3 * time.Second
		a, log := sharedHub(time.Millisecond)
		one := smallOps("quiet", 1)
		alone, began := send(t, a, one), time.Now()
		var floods sync.WaitGroup
		for _, in := range []crdt.Pact{"many", "many", "many", "single"} {
			floods.Go(func() {
				for b := smallOps(in, wire.MaxBatchOps); time.Since(began) < lasts; {
					send(t, a, b)
				}
			})
		}
		sent, slowed := 0, 0
		for ; time.Since(began) < lasts; sent++ {
			time.Sleep(37 * time.Millisecond)
			took := send(t, a, one)
			if took > alone {
				slowed++
			}
			if took > alone*5/2 {
				t.Errorf("%s beside floods, %s alone", took, alone)
			}
		}
		floods.Wait()
		if share := 100 * log.busy / time.Since(began); share < 20 || share > 30 || 3*slowed > sent {
			t.Errorf("the log was busy for %d%% of the time, and %d of %d quiet ops waited", share, slowed, sent)
		}
		if many, single := log.ops["many"], log.ops["single"]; 2*max(many, single) > 3*min(many, single) {
			t.Errorf("three streams got %d ops through, one of another pact %d", many, single)
		}
	})
}

func TestWhoFloods(t *testing.T) {
	loud := quotaKey{"loud", "acme"}
	for name, tc := range map[string]struct {
		other quotaKey
		bytes int
		ago   time.Duration
		want  bool
	}{
		"beside a quiet pact":         {quotaKey{"other", "globex"}, 300, neighbourFor, true},
		"beside one that fell silent": {quotaKey{"other", "globex"}, 300, neighbourFor + 1, false},
		"beside a busy one":           {quotaKey{"other", "globex"}, 1 << 18, 0, false},
		"after a busy one":            {quotaKey{"other", "globex"}, 1 << 18, neighbourFor / 2, false},
		"alone with its partner":      {quotaKey{"loud", "globex"}, 300, 0, false},
	} {
		l, now := newLoads(), time.Unix(1000, 0)
		l.floods(now.Add(-tc.ago), tc.other, tc.bytes)
		if got := l.floods(now, loud, 1<<20); got != tc.want {
			t.Errorf("%s: %v", name, got)
		}
		if l.floods(now, quotaKey{"loud", "initech"}, 300) || l.floods(now.Add(3*time.Second), loud, 300) {
			t.Errorf("%s: its partner floods, or it does after it has calmed down", name)
		}
	}
}

// On slow disks a flood is answered before its agent gives up, and so is one that
// finds the lane taken for that long. Who hangs up meanwhile gets nothing in.
func TestLaneIsLeftInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := sharedHub(70 * time.Millisecond)
		send(t, a, smallOps("quiet", 1))
		b := smallOps("loud", 180)
		for i := range b.Ops {
			b.Ops[i].Value = make([]byte, 5000)
		}
		took := make(chan time.Duration)
		go func() { took <- send(t, a, b) }()
		synctest.Wait()
		gone, hangUp := context.WithTimeout(t.Context(), time.Millisecond)
		defer hangUp()
		if got := a.Admit(gone, who, b).Wait(t.Context()).Results[0]; got.Reason != wire.ReasonHubBusy {
			t.Errorf("who hung up behind it: %+v", got)
		}
		if took := send(t, a, smallOps("loud", wire.MaxBatchOps)); took > 3*laneMax {
			t.Errorf("behind it, answered after %s", took)
		}
		if took := <-took; took > 2*laneMax {
			t.Errorf("answered after %s", took)
		}
		send(t, a, b)
	})
}

// What is under way when the first refusal comes is read at once; who goes on is
// read slowly.
func TestWhoIsTurnedAwayIsReadSlowly(t *testing.T) {
	for name, spoil := range map[string]func(*wire.Batch){
		"over quota":   func(*wire.Batch) {},
		"unknown pact": func(b *wire.Batch) { b.Pact = "other" },
		"forged":       func(b *wire.Batch) { b.Ops[0].Author.Site = "globex" },
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b, began := New(testConfig(&fakeLog{takeMax: 100})), batchOf(17), time.Now()
			spoil(&b)
			for i := range 100 {
				a.Throttle(t.Context(), who)
				if i <= wire.MaxInFlight && time.Since(began) > 0 {
					t.Errorf("%s: batch %d waited", name, i)
				}
				a.Admit(t.Context(), who, b)
			}
			if took := time.Since(began); took < 40*time.Second || took > 50*time.Second {
				t.Errorf("%s: 100 MB were read in %s", name, took)
			}
		})
	}
}
