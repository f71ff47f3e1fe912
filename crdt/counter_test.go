package crdt_test

import (
	"errors"
	"maps"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/value"
)

// On a single replica, deltas and baselines behave like a plain integer.
func TestCounterEqualsPlainNumber(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := crdt.Counter{Shares: map[crdt.Author]int64{}}
		var want int64
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			n := rapid.Int64Range(-1000, 1000).Draw(t, "n")
			if rapid.IntRange(0, 5).Draw(t, "baseline") == 0 {
				c.Baseline, want = c.NewBaseline(n), n
				continue
			}
			a := crdttest.Authors().Draw(t, "author")
			share, err := c.ShareAfter(a, n)
			if err != nil {
				t.Fatal(err)
			}
			c.Shares[a] = share
			want += n
		}
		if got, err := c.Total(); err != nil || got != want {
			t.Fatalf("%d, %v; want %d", got, err, want)
		}
	})
}

// Sites receive concurrent deltas in any order and reach the same total. A delta that the baseline
// has not seen is added to it.
func TestCountersConverge(t *testing.T) {
	one := crdt.Author{Site: "acme", Agent: "one", Incarnation: 1}
	two := crdt.Author{Site: "globex", Agent: "one", Incarnation: 1}
	acme := crdt.Counter{Baseline: crdt.Baseline{Total: 100}, Shares: map[crdt.Author]int64{one: -7}}
	baseline := acme.NewBaseline(90) // three items are missing; globex's sale of 5 is not known yet
	whole := crdt.Counter{Baseline: baseline, Shares: map[crdt.Author]int64{one: -7, two: -5}}
	if got, err := whole.Total(); err != nil || got != 85 {
		t.Errorf("%d, %v; want 85", got, err)
	}
	late := crdt.Counter{Baseline: whole.NewBaseline(85), Shares: map[crdt.Author]int64{two: -5}} // acme's share has not arrived
	if got, err := late.Total(); err != nil || got != 85 {
		t.Errorf("a share that has not arrived changed the total: %d, %v", got, err)
	}
	if again := late.NewBaseline(85); !maps.Equal(again.Seen, whole.NewBaseline(85).Seen) {
		t.Errorf("the baseline dropped a share that has not arrived: %v", again.Seen)
	}
}

func TestCounterOverflowIsAnError(t *testing.T) {
	one := crdt.Author{Site: "acme", Agent: "one", Incarnation: 1}
	two := crdt.Author{Site: "acme", Agent: "one", Incarnation: 2}
	c := crdt.Counter{Baseline: crdt.Baseline{Total: math.MaxInt64}, Shares: map[crdt.Author]int64{one: 1}}
	if n, err := c.Total(); !errors.Is(err, crdt.ErrOverflow) {
		t.Errorf("%d, %v", n, err)
	}
	c.Shares[two] = -1 // the order of addition does not matter
	if n, err := c.Total(); err != nil || n != math.MaxInt64 {
		t.Errorf("%d, %v", n, err)
	}
	c = crdt.Counter{Baseline: crdt.Baseline{Seen: map[crdt.Author]int64{one: math.MinInt64}}, Shares: map[crdt.Author]int64{one: 0}}
	if n, err := c.Total(); !errors.Is(err, crdt.ErrOverflow) {
		t.Errorf("subtracting MinInt64: %d, %v", n, err)
	}
	c = crdt.Counter{Shares: map[crdt.Author]int64{one: math.MinInt64}}
	if n, err := c.ShareAfter(one, -1); !errors.Is(err, crdt.ErrOverflow) {
		t.Errorf("%d, %v", n, err)
	}
}

func TestBaselineRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := crdt.Baseline{
			Total: rapid.Int64().Draw(t, "found"),
			Seen:  rapid.MapOf(crdttest.Authors(), rapid.Int64().Filter(func(n int64) bool { return n != 0 })).Draw(t, "seen"),
		}
		back, err := crdt.DecodeBaseline(s.Value())
		if err != nil || back.Total != s.Total || !maps.Equal(back.Seen, s.Seen) {
			t.Fatalf("%+v decoded as %+v, %v", s, back, err)
		}
	})
	share := func(author string, n value.Value) value.Value {
		return value.Map(map[string]value.Value{"found": value.Int(1), "seen": value.Map(map[string]value.Value{author: n})})
	}
	for name, v := range map[string]value.Value{
		"null": value.Null(), "number": value.Int(1), "no author": share("acme", value.Int(1)),
		"another spelling": share("acme/one/01", value.Int(1)), "zero share": share("acme/one/1", value.Int(0)),
		"share of text": share("acme/one/1", value.Text("1")),
	} {
		if s, err := crdt.DecodeBaseline(v); !errors.Is(err, crdt.ErrMalformed) {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
	if _, err := crdt.ShareValue(value.Text("1")); !errors.Is(err, crdt.ErrMalformed) {
		t.Errorf("share of text: %v", err)
	}
	if n, err := crdt.ShareValue(value.Int(-4)); err != nil || n != -4 {
		t.Errorf("%d, %v", n, err)
	}
}

// If a share has returned to 0, a second baseline must not keep the value that the first one saw.
func TestBaselineDropsShareThatReturnedToZero(t *testing.T) {
	one := crdt.Author{Site: "acme", Agent: "one", Incarnation: 1}
	first := crdt.Counter{Shares: map[crdt.Author]int64{one: -1}}
	second := crdt.Counter{Baseline: first.NewBaseline(5), Shares: map[crdt.Author]int64{one: 0}}
	second.Baseline = second.NewBaseline(9)
	if got, err := second.Total(); err != nil || got != 9 {
		t.Errorf("%d, %v; want 9", got, err)
	}
}
