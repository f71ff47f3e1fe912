package systemio_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/driver/systemio"
)

// batchSizes adds one item at each of the given times, runs every batch for a second,
// and returns the sizes of the batches in the order in which they started.
func batchSizes(t *testing.T, size, slots int, maxWait time.Duration, arrivals ...time.Duration) (sizes []int) {
	return batchSizesOf(t, &systemio.Batcher[int]{Size: size, MaxWait: maxWait}, slots, arrivals...)
}

func batchSizesOf(t *testing.T, b *systemio.Batcher[int], slots int, arrivals ...time.Duration) (sizes []int) {
	synctest.Test(t, func(*testing.T) {
		b.Slots = make(chan struct{}, slots)
		var mu sync.Mutex
		var all sync.WaitGroup
		var opened []*systemio.Batch[int]
		began := time.Now()
		for i, at := range arrivals {
			time.Sleep(at - time.Since(began))
			if batch := b.Add(i); batch != nil {
				opened = append(opened, batch)
			}
			if i+1 < len(arrivals) && arrivals[i+1] == at {
				continue
			}
			for _, batch := range opened {
				all.Go(func() {
					_ = b.Run(batch, func(items []int) error {
						mu.Lock()
						sizes = append(sizes, len(items))
						mu.Unlock()
						time.Sleep(time.Second)
						return nil
					})
				})
				synctest.Wait()
			}
			opened = nil
		}
		all.Wait()
	})
	return sizes
}

func TestBatchSizes(t *testing.T) {
	const ms = time.Millisecond
	bulk := func(size int, arrivals ...time.Duration) []int {
		return batchSizesOf(t, &systemio.Batcher[int]{Size: size, MaxWait: time.Minute, BulkSize: 2, BulkWait: 50 * ms}, 8, arrivals...)
	}
	for name, c := range map[string]struct{ got, want []int }{
		"size 1 never groups":                 {batchSizes(t, 1, 1, time.Minute, 0, 0, 0), []int{1, 1, 1}},
		"a burst is cut at the size":          {batchSizes(t, 3, 8, time.Minute, 0, 0, 0, 0), []int{3, 1}},
		"items wait for the running batch":    {batchSizes(t, 9, 8, time.Minute, 0, 100*ms, 500*ms, 900*ms), []int{1, 3}},
		"a slow batch delays only to MaxWait": {batchSizes(t, 9, 8, 50*ms, 0, 100*ms, 500*ms), []int{1, 1, 1}},
		"a batch grows until it has a slot":   {batchSizes(t, 9, 1, 50*ms, 0, 100*ms, 500*ms), []int{1, 2}},
		"a small batch does not wait":         {bulk(9, 0, 10*ms), []int{1, 1}},
		"a bulk batch waits until it is full": {bulk(4, 0, 0, 40*ms, 80*ms, 90*ms), []int{4, 1}},
		"a bulk batch starts after a pause":   {bulk(9, 0, 0, 40*ms, 110*ms), []int{3, 1}},
		"a bulk batch waits for four periods": {bulk(9, 0, 0, 40*ms, 90*ms, 140*ms, 190*ms, 210*ms), []int{6, 1}},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("%s: got batches of %v, want %v", name, c.got, c.want)
		}
	}
}
