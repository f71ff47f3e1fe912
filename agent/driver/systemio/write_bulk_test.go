package systemio_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// sizeRecorder is a connector that notes the size of each batch of writes.
type sizeRecorder struct {
	*fakeTarget
	sizes []int
}

func (r *sizeRecorder) Write(_ context.Context, ws []connectors.Write) []connectors.WriteResult {
	r.sizes = append(r.sizes, len(ws))
	return make([]connectors.WriteResult, len(ws))
}

func TestBulkChangeFillsTheBatchesOfAnAPI(t *testing.T) {
	for name, c := range map[string]struct{ steps, want []int }{
		"single writes do not wait": {[]int{1, 1, 1}, []int{1, 1, 1}},
		"a bulk change waits":       {[]int{64, 64, 64, 64}, []int{200, 56}},
	} {
		synctest.Test(t, func(t *testing.T) {
			system := &sizeRecorder{fakeTarget: &fakeTarget{}}
			l := systemio.NewWriter(systemio.WriterConfig{Connector: system, Engine: system, WriteBatch: 200, Slots: make(chan struct{}, 1)})
			var running sync.WaitGroup
			for _, writes := range c.steps {
				var runs []func() error
				for range writes {
					if run := l.Write(t.Context(), effect.Write{Write: create}); run != nil {
						runs = append(runs, run)
					}
				}
				for _, run := range runs {
					running.Go(func() { _ = run() }) // the engine does not fail
				}
				time.Sleep(200 * time.Millisecond)
			}
			if running.Wait(); !slices.Equal(system.sizes, c.want) {
				t.Errorf("%s: got batches of %v, want %v", name, system.sizes, c.want)
			}
		})
	}
}

func TestSteadyFlowOfCreatesSparesADailyQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := &sizeRecorder{fakeTarget: &fakeTarget{}}
		l := systemio.NewWriter(systemio.WriterConfig{Connector: system, Engine: system, WriteBatch: 200, DailyQuota: true, Slots: make(chan struct{}, 1)})
		var running sync.WaitGroup
		send := func(writes int) (batches int) {
			system.sizes = nil
			for range writes {
				if run := l.Write(t.Context(), effect.Write{Write: create}); run != nil {
					running.Go(func() { _ = run() }) // the engine does not fail
				}
				time.Sleep(210 * time.Millisecond)
			}
			running.Wait()
			return len(system.sizes)
		}
		if batches := send(1000); batches > 40 {
			t.Errorf("1,000 creates took %d batches", batches)
		}
		time.Sleep(time.Minute)
		if batches := send(3); batches != 3 {
			t.Errorf("after a pause, 3 creates took %d batches", batches)
		}
	})
}
