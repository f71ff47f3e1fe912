package cmdutil

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/mem"
)

// Most of the heap contains no pointers, so frequent collections are cheap. With 500,000
// registers or more, GOGC=40 uses 20% less memory than Go's default, at no measurable CPU cost. The
// allocation rate does not grow with the heap, so the headroom is also capped in bytes.
const (
	usualGCPercent   = 40
	maxHeadroomBytes = 128 << 20
	minGCPercent     = 10
	maxGCPercent     = 400
	tuneInterval     = 5 * time.Second
)

// A small heap may grow by this much between collections, up to maxGCPercent. A busy process would otherwise collect many times a
// second. A limit on the total would not do, because Badger's buffers take up to 100 MB of it after a compaction.
const (
	hubHeadroomBytes   = 64 << 20
	agentHeadroomBytes = maxHeadroomBytes
)

// settleTicks is the number of idle ticks after a busy one at which memory is released. The store
// frees its last buffers some seconds after the work has ended.
const settleTicks = 5

// memoryTuner adjusts the garbage collector to the live heap, unless GOGC or GOMEMLIMIT is set, and
// returns free memory to the operating system when the process is idle.
type memoryTuner struct {
	tuneGC             func(live uint64)
	allocated          uint64
	allocatedAtRelease uint64 // allocated, as of the last release to the OS
	settling           int    // idle ticks that are left of settleTicks
	samples            []metrics.Sample
}

// TuneMemory keeps the memory use of this process close to its live heap, until ctx is done.
func TuneMemory(ctx context.Context) { newMemoryTuner(hubHeadroomBytes).run(ctx, tuneInterval) }

// TuneAgentMemory is like TuneMemory, but spends more memory while the process is busy.
func TuneAgentMemory(ctx context.Context) { newMemoryTuner(agentHeadroomBytes).run(ctx, tuneInterval) }

// TuneGRPCBuffers gives gRPC's buffer pool the sizes of batches. By default, it takes and clears 1 MiB for
// any message above 32 KiB. It must be called before the process uses gRPC.
func TuneGRPCBuffers() {
	experimental.SetDefaultBufferPool(mem.NewTieredBufferPool(256, 4<<10, 16<<10, 32<<10, 64<<10, 128<<10, 256<<10, 512<<10, 1<<20))
}

func newMemoryTuner(minHeadroom uint64) *memoryTuner {
	tuneGC := func(live uint64) { debug.SetGCPercent(gcPercent(live, minHeadroom)) }
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		tuneGC = func(uint64) {}
	}
	return &memoryTuner{tuneGC: tuneGC, samples: []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}}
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
			live, _ := m.sample()
			m.tuneGC(live)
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

// sample returns the live heap and all allocations so far, in bytes.
func (m *memoryTuner) sample() (live, allocated uint64) {
	metrics.Read(m.samples)
	return m.samples[0].Value.Uint64(), m.samples[1].Value.Uint64()
}

func (m *memoryTuner) adjust() {
	live, allocated := m.sample()
	m.tuneGC(live)
	if m.shouldRelease(live, allocated) {
		debug.FreeOSMemory()
	}
}

// gcPercent returns the GC percentage for a live heap of the given size. minHeadroom is in bytes too.
func gcPercent(live, minHeadroom uint64) int {
	headroom := max(min(live*usualGCPercent/100, maxHeadroomBytes), minHeadroom)
	return int(min(max(headroom*100/max(live, 1), minGCPercent), maxGCPercent))
}

// shouldRelease records a tick, and reports whether the process is nearly idle and a full collection may
// free memory.
func (m *memoryTuner) shouldRelease(live, allocated uint64) bool {
	worthwhile := max(4<<20, live/4) // a collection costs in proportion to the live heap
	busy := allocated-m.allocated >= live/4
	m.allocated = allocated
	if busy {
		m.settling = settleTicks
		return false
	}
	if m.settling == 0 && allocated-m.allocatedAtRelease < worthwhile {
		return false
	}
	m.settling, m.allocatedAtRelease = max(m.settling-1, 0), allocated
	return true
}
