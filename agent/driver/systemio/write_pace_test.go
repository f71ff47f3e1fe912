package systemio

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitRoomWaitsOnlyForAFastSystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewWriter(WriterConfig{WriteBatch: minPacedBatch})
		wantWait := func(when string, want time.Duration) {
			began := time.Now()
			if l.AwaitRoom(t.Context()); time.Since(began) != want {
				t.Errorf("%s: waited %v, want %v", when, time.Since(began), want)
			}
		}
		l.pacer.pending = minPacedBatch
		wantWait("one batch is pending", 0)
		l.pacer.pending = 2 * minPacedBatch
		time.AfterFunc(time.Millisecond, func() { l.pacer.remove(minPacedBatch) })
		wantWait("two batches are pending", time.Millisecond)
		l.pacer.add()
		wantWait("the system stops responding", maxPacedWait)
		wantWait("it still does not respond", 0)
		l.pacer.observe(time.Millisecond)
		l.config.WriteBatch--
		wantWait("its batches are small", 0)
	})
}
