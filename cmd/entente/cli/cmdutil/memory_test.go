package cmdutil

import (
	"testing"
)

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		live uint64
		want int
	}{{0, 40}, {30 << 20, 40}, {320 << 20, 40}, {640 << 20, 20}, {64 << 30, 10}} {
		if got := gcPercent(c.live); got != c.want {
			t.Errorf("%d MiB live: %d %%, want %d", c.live>>20, got, c.want)
		}
	}
}

func TestAgentGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{0: 300, 20 << 20: 300, 48 << 20: 100, 140 << 20: 40, 640 << 20: 20} {
		if got := agentGCPercent(live); got != want {
			t.Errorf("%d MiB live: %d %%, want %d", live>>20, got, want)
		}
	}
}

func TestShouldRelease(t *testing.T) {
	const live = 400 << 20
	for _, c := range []struct {
		recent, sinceRelease uint64
		want                 bool
	}{{1 << 20, 200 << 20, true}, {150 << 20, 200 << 20, false}, {1000, 1000, false}} {
		if got := shouldRelease(live, c.recent, c.sinceRelease); got != c.want {
			t.Errorf("shouldRelease(live, %d, %d) = %v", c.recent, c.sinceRelease, got)
		}
	}
}
