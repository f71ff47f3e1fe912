package systemio_test

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// ranged is a fake with Capabilities.TimeRanges, whose clock is known after its first call.
type ranged struct {
	fake
	list    func(context.Context, connectors.Query) (connectors.Page, error)
	queries []connectors.Query
	state   waits.SystemState
}

func (d *ranged) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	d.mu.Lock()
	d.queries = append(d.queries, q)
	d.mu.Unlock()
	return d.list(ctx, q)
}

func (d *ranged) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return d.Changes(ctx, q)
}

func (d *ranged) ClockOffset() (time.Duration, bool) {
	if len(d.asked()) == 0 {
		return 0, false
	}
	return d.ahead, true
}

func (d *ranged) StepAll(builds ...func(int64) event.Event) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, build := range builds {
		ev := build(time.Now().UnixMilli())
		d.events = append(d.events, ev)
		switch e, listed := ev.(event.Listed); {
		case !listed:
		case !e.Until.IsZero():
			waits.AdvancePast(&d.state, e.Until, e.Next, e.More)
		case !e.Since.IsZero():
			waits.StartPast(&d.state, e.Since)
			fallthrough
		default:
			d.cursor = e.Next
		}
	}
	return nil
}

func (d *ranged) asked() []connectors.Query {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.queries)
}

// run runs a loop for some virtual time.
func (d *ranged) run(ctx context.Context, t *testing.T, duration time.Duration) *systemio.Poller {
	t.Helper()
	l := systemio.NewPoller(systemio.PollerConfig{
		System: "tracker", Connector: d, Engine: d, Cursors: d, Now: time.Now, Log: slog.New(slog.DiscardHandler),
		Past: func() (*connectors.Query, bool, error) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if q, ok := waits.PastQuery(&d.state); ok {
				return &q, true, nil
			}
			return nil, false, nil
		},
	})
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	var wg sync.WaitGroup
	for _, run := range []func(context.Context) error{l.Run, l.RunPast} {
		wg.Go(func() {
			if err := run(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	return l
}

func TestPastIsListedWithoutGapsAcrossRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &ranged{list: func(ctx context.Context, q connectors.Query) (connectors.Page, error) {
			if !q.ListsPast() {
				return page("live", false), nil
			}
			if connectors.PriorityOf(ctx) != connectors.PriorityBackfill {
				t.Error("the past competes with live edits")
			}
			time.Sleep(time.Minute)
			return page("second", len(q.Cursor) == 0), nil
		}}
		for range 10 {
			d.run(t.Context(), t, 30*time.Second)
		}
		all := d.asked()
		past := slices.DeleteFunc(slices.Clone(all), func(q connectors.Query) bool { return !q.ListsPast() })
		if polls := len(all) - len(past); polls < 10*30/5 || len(past) != 8 || d.state.Past != nil {
			t.Fatalf("%d polls and %d pages of the past, want a poll every 5 s and 8 pages", polls, len(past))
		}
		until := all[0].Since
		for pages := range slices.Chunk(past, 2) {
			if !pages[0].Until.Equal(until) || len(pages[0].Cursor) > 0 || string(pages[1].Cursor) != "second" {
				t.Errorf("the period that should end at %s has the pages %+v", until, pages)
			}
			until = pages[0].Since
		}
		if !until.IsZero() {
			t.Errorf("the oldest period starts at %s", until)
		}
	})
}

func TestStreamStartsInThePastOfASlowClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &ranged{list: func(context.Context, connectors.Query) (connectors.Page, error) { return page("live", false), nil }}
		d.ahead = -5 * time.Hour
		d.run(t.Context(), t, time.Second)
		if since := d.received()[0].(event.Listed).Since; since.IsZero() || since.After(time.Now().Add(d.ahead-30*time.Minute)) {
			t.Errorf("the stream starts at %s, but the system's clock shows %s", since, time.Now().Add(d.ahead))
		}
	})
}

func TestPagesAreHalvedUntilTheyPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &ranged{list: func(_ context.Context, q connectors.Query) (connectors.Page, error) {
			if q.Limit == 0 || q.Limit > 100 {
				return connectors.Page{}, &connectors.Error{Class: connectors.ClassUnavailable, Status: 504}
			}
			return page("next", false), nil
		}}
		l := d.run(t.Context(), t, 30*time.Second)
		if l.ListedUnix() == 0 || d.cursor == nil || d.state.Past != nil {
			t.Errorf("the listings did not finish: %+v", d.asked())
		}
		if err := l.List(t.Context(), effect.List{System: "tracker"}); err != nil {
			t.Fatal(err)
		}
		if events := d.received(); events[len(events)-1].(event.ScanListed).Fault != nil {
			t.Errorf("a scan failed: %+v", d.asked())
		}
	})
}
