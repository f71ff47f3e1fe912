package cmdutil

import (
	"testing"
)

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		live       uint64
		hub, agent int
	}{{0, 400, 400}, {32, 200, 400}, {128, 50, 100}, {200, 40, 64}, {320, 40, 40}, {640, 20, 20}, {64 << 10, 10, 10}} {
		if hub, agent := gcPercent(c.live<<20, hubHeadroomBytes), gcPercent(c.live<<20, agentHeadroomBytes); hub != c.hub || agent != c.agent {
			t.Errorf("%d MiB live: %d %% for a hub and %d %% for an agent, want %d and %d", c.live, hub, agent, c.hub, c.agent)
		}
	}
}

func TestShouldRelease(t *testing.T) {
	const live = 400 << 20
	m := newMemoryTuner(hubHeadroomBytes)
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
