package cmdutil

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Most of a hub's memory holds no pointers, so collecting it often costs little: with
// half a million registers and more, garbage of two fifths takes a fifth less memory
// than Go's default, for no processor time that could be told from noise. A large hub
// makes no more garbage in a second than a small one, and needs no more room for it.
const (
	garbagePercent  = 40 // of what lives
	garbageBytesMax = 128 << 20
	garbageLeast    = 10 // percent
	tendEvery       = 10 * time.Second
)

// memory keeps a process as small as what lives in it: the garbage collector's room
// follows the heap, and what is free goes back to the system while little happens.
// GOGC overrules the first.
type memory struct {
	percent  int // in force; 0: GOGC's
	made     uint64
	returned uint64 // made, when memory went back
	samples  []metrics.Sample
}

// TendMemory looks after the memory of this process until ctx ends: it takes no more
// than what lives in it needs, and gives back what is free while little happens.
func TendMemory(ctx context.Context) { newMemory().tend(ctx, tendEvery) }

func newMemory() *memory {
	m := &memory{samples: []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}}
	if os.Getenv("GOGC") == "" {
		m.percent = garbagePercent
		debug.SetGCPercent(m.percent)
	}
	return m
}

// tend looks after the memory until ctx ends.
func (m *memory) tend(ctx context.Context, every time.Duration) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		m.look()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (m *memory) look() {
	metrics.Read(m.samples)
	live, made := m.samples[0].Value.Uint64(), m.samples[1].Value.Uint64()
	if percent := garbageOf(live); m.percent != 0 && m.percent != percent {
		m.percent = percent
		debug.SetGCPercent(percent)
	}
	if idle(live, made-m.made, made-m.returned) {
		debug.FreeOSMemory()
		m.returned = made
	}
	m.made = made
}

// garbageOf returns how many percent of garbage may lie beside what lives.
func garbageOf(live uint64) int {
	if live == 0 {
		return garbagePercent
	}
	return int(min(max(garbageBytesMax*100/live, garbageLeast), garbagePercent))
}

// idle reports whether a full collection is cheap beside what happens and may free
// something: lately says how many bytes were allocated since the look before, and
// since how many since memory went back.
func idle(live, lately, since uint64) bool {
	const worthwhile = 1 << 20
	return lately < live/4 && since >= worthwhile
}
