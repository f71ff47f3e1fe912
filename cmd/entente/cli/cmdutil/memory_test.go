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

func TestHubGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{0: 400, 32: 200, 320: 40, 640: 20} {
		if got := hubGCPercent(live << 20); got != want {
			t.Errorf("%d MiB live: %d %%, want %d", live, got, want)
		}
	}
}

func TestAgentMemoryLimit(t *testing.T) {
	for live, want := range map[uint64]int64{0: 188, 100: 188, 140: 212, 640: 784} {
		if got := agentMemoryLimit(live<<20, 16<<20) >> 20; got != want {
			t.Errorf("%d MiB live: %d MiB, want %d", live, got, want)
		}
	}
}

func TestShouldRelease(t *testing.T) {
	const live = 400 << 20
	m := newMemoryTuner(tuneHubGC)
	tick := func(allocated uint64, want bool) {
		t.Helper()
		if got := m.shouldRelease(live, m.allocated+allocated); got != want {
			t.Errorf("after %d more bytes: got %v", allocated, got)
		}
	}
	tick(150<<20, false)
	for range settleTicks {
		tick(1000, true)
	}
	tick(1000, false)
	tick(live/5, false)
	tick(live/5, true)
	tick(1000, false)
}
