//go:build long

package cmdutil

import (
	"runtime"
	"runtime/debug"
	"testing"
)

func TestIdleProcessReleasesMemory(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	const size = 64 << 20
	live, garbage := make([]byte, size), make([]byte, size)
	runtime.KeepAlive(garbage)
	runtime.GC()
	m := newMemoryTuner(hubHeadroomBytes)
	m.adjust() // the process has just allocated a lot
	if m.allocatedAtRelease != 0 {
		t.Error("memory was released while the process was busy")
	}
	m.adjust()
	runtime.KeepAlive(live)
	var now runtime.MemStats
	runtime.ReadMemStats(&now)
	if free := now.HeapIdle - now.HeapReleased; m.allocatedAtRelease == 0 || free > size/4 {
		t.Errorf("%d bytes are free but were not released", free)
	}
}
