package cmdutil

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Most of a hub's memory contains no pointers, so frequent collections are cheap. With 500,000
// registers or more, GOGC=40 uses 20% less memory than Go's default, at no measurable CPU cost. The
// allocation rate does not grow with the heap, so the headroom is also capped in bytes.
const (
	maxGCPercent     = 40
	maxHeadroomBytes = 128 << 20
	minGCPercent     = 10
	tuneInterval     = 10 * time.Second
)

// An agent has a small heap and allocates a lot while it syncs in bulk, so its heap may grow further
// between collections, up to agentHeapBytes.
const (
	agentHeapBytes    = 96 << 20
	maxAgentGCPercent = 300
)

// memoryTuner adjusts the GC percentage to the live heap, unless GOGC is set, and returns free
// memory to the operating system when the process is idle.
type memoryTuner struct {
	percentFor         func(live uint64) int
	percent            int // current GC percentage; 0 if GOGC is set
	allocated          uint64
	allocatedAtRelease uint64 // allocated, as of the last release to the OS
	samples            []metrics.Sample
}

// TuneMemory keeps the memory use of this process close to its live heap, until ctx is done.
func TuneMemory(ctx context.Context) { newMemoryTuner(gcPercent).run(ctx, tuneInterval) }

// TuneAgentMemory is like TuneMemory, but spends more memory while the process is busy.
func TuneAgentMemory(ctx context.Context) { newMemoryTuner(agentGCPercent).run(ctx, tuneInterval) }

func newMemoryTuner(percentFor func(live uint64) int) *memoryTuner {
	m := &memoryTuner{percentFor: percentFor, samples: []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}}
	if os.Getenv("GOGC") == "" {
		m.percent = maxGCPercent
		debug.SetGCPercent(m.percent)
	}
	return m
}

func (m *memoryTuner) run(ctx context.Context, interval time.Duration) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	m.adjust()
	for collected := afterNextGC(); ; {
		select {
		case <-tick.C:
			m.adjust()
		case <-collected: // the live heap can double between two ticks
			collected = afterNextGC()
			m.setPercent()
		case <-ctx.Done():
			return
		}
	}
}

// afterNextGC returns a channel that is closed after the next garbage collection.
func afterNextGC() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new(*int), func(done chan struct{}) { close(done) }, done)
	return done
}

// setPercent adapts the GC percentage, and returns the live heap and all allocations so far in bytes.
func (m *memoryTuner) setPercent() (live, allocated uint64) {
	metrics.Read(m.samples)
	live, allocated = m.samples[0].Value.Uint64(), m.samples[1].Value.Uint64()
	if percent := m.percentFor(live); m.percent != 0 && m.percent != percent {
		m.percent = percent
		debug.SetGCPercent(percent)
	}
	return live, allocated
}

func (m *memoryTuner) adjust() {
	live, allocated := m.setPercent()
	if shouldRelease(live, allocated-m.allocated, allocated-m.allocatedAtRelease) {
		debug.FreeOSMemory()
		m.allocatedAtRelease = allocated
	}
	m.allocated = allocated
}

// gcPercent returns the GC percentage for a live heap of the given size.
func gcPercent(live uint64) int {
	if live == 0 {
		return maxGCPercent
	}
	return int(min(max(maxHeadroomBytes*100/live, minGCPercent), maxGCPercent))
}

// agentGCPercent is like gcPercent for an agent.
func agentGCPercent(live uint64) int {
	return max(int(min(agentHeapBytes*100/max(live, 1), 100+maxAgentGCPercent))-100, gcPercent(live))
}

// shouldRelease reports whether the process is nearly idle and a full collection may free memory.
// recent is the number of bytes allocated since the previous adjustment, and sinceRelease the
// number since the last release.
func shouldRelease(live, recent, sinceRelease uint64) bool {
	const worthwhile = 1 << 20
	return recent < live/4 && sinceRelease >= worthwhile
}
