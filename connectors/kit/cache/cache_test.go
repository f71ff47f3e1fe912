package cache

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := Value[int]{TTL: time.Minute}
		loads := 0
		load := func(context.Context) (int, error) {
			loads++
			time.Sleep(time.Second)
			return loads, nil
		}
		check := func(step string, maxAge time.Duration, want int) {
			if got, err := v.GetFresh(t.Context(), maxAge, load); got != want || err != nil {
				t.Errorf("%s: %d, %v, want %d", step, got, err, want)
			}
		}
		var wg sync.WaitGroup
		for range 5 {
			wg.Go(func() { check("concurrent", v.TTL, 1) })
		}
		synctest.Wait()
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := v.Get(canceled, load); connectors.ClassOf(err) != connectors.ClassUnavailable {
			t.Errorf("canceled while waiting: %v", err)
		}
		wg.Wait()

		time.Sleep(30 * time.Second)
		check("within the TTL", v.TTL, 1)
		check("older than maxAge", time.Second, 2)
		v.Invalidate()
		check("invalidated", v.TTL, 3)
		time.Sleep(time.Minute)
		if _, err := v.Get(t.Context(), func(context.Context) (int, error) { return 0, errors.New("down") }); err == nil || v.Peek() != 3 {
			t.Errorf("failed load: %v, Peek %d", err, v.Peek())
		}
		check("after a failed load", v.TTL, 4)
	})
}

func TestInvalidateDuringALoad(t *testing.T) {
	v := Value[string]{TTL: time.Hour}
	_, _ = v.Get(t.Context(), func(context.Context) (string, error) {
		v.Invalidate()
		return "old", nil
	})
	for _, loaded := range []string{"new", "newer"} {
		if got, err := v.Get(t.Context(), func(context.Context) (string, error) { return loaded, nil }); got != "new" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	}
}

func TestMap(t *testing.T) {
	m := Map[int, string]{TTL: time.Hour}
	for key := range maxEntries + 1 {
		m.Put(key, "put")
	}
	load := func(context.Context) (string, error) { return "loaded", nil }
	if got, _ := m.Get(t.Context(), maxEntries, load); got != "put" || len(m.entries) != maxEntries {
		t.Errorf("got %q with %d entries", got, len(m.entries))
	}
	m.Delete(maxEntries)
	if got, _ := m.Get(t.Context(), maxEntries, load); got != "loaded" {
		t.Errorf("after Delete: %q", got)
	}
}
