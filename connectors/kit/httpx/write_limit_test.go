package httpx

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestRefusedWritesDoNotStopReads(t *testing.T) {
	var refuses atomic.Bool
	var writes atomic.Int32
	refuses.Store(true)
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && writes.Add(1) > 0 && refuses.Load() {
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	clock := newFakeClock()
	c := newClient(t, s.URL, clock, func(cfg *Config) {
		cfg.Classify = func(_ *Response, e *connectors.Error) { e.RetryAfter = time.Minute }
	})
	write := func() time.Duration {
		_, err := c.Do(t.Context(), Post("create", "issues", nil))
		if e, ok := errors.AsType[*connectors.Error](err); ok {
			return e.RetryAfter
		}
		return 0
	}
	for i, want := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute} {
		if got := write(); got != want || write() == 0 || int(writes.Load()) != i+1 {
			t.Fatalf("refusal %d: the pause is %s after %d writes, want %s", i+1, got, writes.Load(), want)
		}
		if _, err := c.Do(t.Context(), Get("read", "issues", nil)); err != nil {
			t.Fatalf("a read during the pause: %v", err)
		}
		if err := clock.Sleep(t.Context(), want); err != nil {
			t.Fatal(err)
		}
	}
	refuses.Store(false)
	if write() != 0 {
		t.Fatal("the write after the pause has failed")
	}
	if refuses.Store(true); write() != time.Minute {
		t.Error("the pause has not started anew")
	}
}

func TestWritePace(t *testing.T) {
	l, start := newWriteLimit(WritePace{Gap: time.Second, CreatesPerHour: 500}), newFakeClock().Now()
	create, now, n := Post("create", "issues", nil), start, 0
	for ; now.Sub(start) < time.Hour; now = now.Add(100 * time.Millisecond) {
		if l.take(create, connectors.PriorityBackfill, now).duration == 0 {
			n++
		}
		if now.Sub(start) < time.Minute && n > 60 {
			t.Fatal("more than one create a second")
		}
	}
	if n < 450 || n > 500 {
		t.Errorf("a first load made %d creates in an hour, want nearly 500", n)
	}
	for i := range 20 {
		if now = now.Add(time.Second); l.take(create, connectors.PriorityLive, now).duration > 0 {
			t.Fatalf("live create %d has to wait for the first load", i+1)
		}
	}
}
