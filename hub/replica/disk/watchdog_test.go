package disk

import "testing"

func TestStallsAreCountedInTicks(t *testing.T) {
	w := NewWatchdog()
	end := w.Begin("write")
	other := w.Begin("sync")
	for want := 1; want < 5; want++ {
		if _, ticks := w.Tick(); ticks != want {
			t.Fatalf("%d ticks, want %d", ticks, want)
		}
	}
	end()
	late := w.Begin("late")
	if op, ticks := w.Tick(); op != "sync" || ticks != 5 {
		t.Fatalf("%s for %d ticks", op, ticks)
	}
	other()
	late()
	if _, ticks := w.Tick(); ticks != 0 {
		t.Fatal("ticks are reported although no write is in progress")
	}
}
