//go:build long

package cmdutil

import (
	"runtime"
	"runtime/debug"
	"testing"
)

// What was needed once goes back to the system when little happens.
func TestMemoryGoesBack(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	const size = 64 << 20
	live, once := make([]byte, size), make([]byte, size)
	runtime.KeepAlive(once)
	runtime.GC()
	m := newMemory()
	m.look() // much was made since the process began
	if m.returned != 0 {
		t.Error("memory went back in the midst of work")
	}
	m.look()
	runtime.KeepAlive(live)
	var now runtime.MemStats
	runtime.ReadMemStats(&now)
	if free := now.HeapIdle - now.HeapReleased; m.returned == 0 || free > size/4 {
		t.Errorf("%d bytes are free and were not given back", free)
	}
}
