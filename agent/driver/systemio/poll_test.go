package systemio_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fake is a scripted connector and a fake engine. Only steps advance its cursor.
type fake struct {
	changes func(cursor string) (connectors.Page, error)
	read    func(context.Context) (connectors.Record, error)
	ahead   time.Duration

	mu      sync.Mutex
	cursor  connectors.Cursor
	cursors []string // cursors passed to Changes
	events  []event.Event
	fail    error // returned by Step
}

func (d *fake) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return d.Changes(ctx, q)
}

func (d *fake) Changes(_ context.Context, q connectors.Query) (connectors.Page, error) {
	c := q.Cursor
	d.mu.Lock()
	d.cursors = append(d.cursors, string(c))
	d.mu.Unlock()
	return d.changes(string(c))
}

func (d *fake) Read(ctx context.Context, _ []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	record, err := d.read(ctx)
	return []connectors.ReadResult{{Record: record, Err: err}}
}

func (d *fake) ClockOffset() (time.Duration, bool) { return d.ahead, true }

// Unqueued reports every key as queued, so that the listed records stay cached.
func (*fake) Unqueued(string, []connectors.Key) ([]connectors.Key, error) { return nil, nil }

func (d *fake) Cursor(string) (connectors.Cursor, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cursor, nil
}

func (*fake) LastListing(string) (model.Listing, error) { return model.Listing{}, nil }

func (d *fake) StepAll(builds ...func(int64) event.Event) error {
	for _, build := range builds {
		if err := d.Step(build); err != nil {
			return err
		}
	}
	return nil
}

func (d *fake) Step(build func(int64) event.Event) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fail != nil {
		return d.fail
	}
	e := build(time.Now().UnixMilli())
	d.events = append(d.events, e)
	if listed, ok := e.(event.Listed); ok {
		d.cursor = listed.Next
	}
	return nil
}

// calls returns the cursors of the listings so far.
func (d *fake) calls() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.cursors)
}

func (d *fake) received() []event.Event {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.events)
}

func (d *fake) loop(log *slog.Logger) *systemio.Poller {
	return systemio.NewPoller(systemio.PollerConfig{System: "tracker", Connector: d, Engine: d, Cursors: d, Now: time.Now, Log: log})
}

// withLoop runs test with a running loop in virtual time, and then stops the loop.
func withLoop(t *testing.T, d *fake, test func(t *testing.T, l *systemio.Poller, failed chan error)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := d.loop(slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		failed := make(chan error, 1)
		go func() { failed <- l.Run(ctx) }()
		synctest.Wait()
		test(t, l, failed)
		cancel()
		if err := <-failed; err != nil {
			t.Errorf("a stopped loop returned %v", err)
		}
	})
}

func page(next string, more bool, keys ...connectors.Key) connectors.Page {
	p := connectors.Page{Next: connectors.Cursor(next), More: more}
	for _, k := range keys {
		p.Items = append(p.Items, connectors.Item{Key: k})
	}
	return p
}

// Listing resumes from the committed cursor: immediately while more pages remain, and then at every
// poll.
func TestListingResumesFromCommittedCursor(t *testing.T) {
	d := &fake{changes: func(cursor string) (connectors.Page, error) {
		switch cursor {
		case "":
			return page("a", true, "1", "2"), nil
		case "a":
			return page("b", false, "3"), nil
		}
		return page("b", false), nil
	}}
	withLoop(t, d, func(t *testing.T, l *systemio.Poller, _ chan error) {
		if want := []string{"", "a"}; !slices.Equal(d.calls(), want) {
			t.Fatalf("listed from %q, want %q", d.calls(), want)
		}
		if first := d.received()[0].(event.Listed); first.System != "tracker" || len(first.Items) != 2 || !first.More || first.NowMillis == 0 {
			t.Errorf("event %+v", first)
		}
		if l.ListedUnix() != time.Now().Unix() {
			t.Errorf("listed at %d", l.ListedUnix())
		}
		time.Sleep(11 * time.Second)
		synctest.Wait()
		if want := []string{"", "a", "b", "b"}; !slices.Equal(d.calls(), want) {
			t.Errorf("listed from %q, want %q", d.calls(), want)
		}
		l.PollNow()
		synctest.Wait()
		if len(d.calls()) != 5 {
			t.Errorf("PollNow listed %d times", len(d.calls())-4)
		}
	})
}

// If a step fails, the page's cursor is not kept and the loop ends.
func TestFailedStepEndsLoop(t *testing.T) {
	full := errors.New("no space left")
	d := &fake{fail: full, changes: func(string) (connectors.Page, error) { return page("a", true), nil }}
	withLoop(t, d, func(t *testing.T, l *systemio.Poller, failed chan error) {
		if err := <-failed; !errors.Is(err, full) || len(d.calls()) != 1 || d.cursor != nil || l.ListedUnix() != 0 {
			t.Errorf("%v, listed from %q, cursor %q", err, d.calls(), d.cursor)
		}
		failed <- nil
	})
}

func TestFailingSystemIsRetriedWithBackoff(t *testing.T) {
	var down atomic.Bool
	down.Store(true)
	d := &fake{}
	d.changes = func(string) (connectors.Page, error) {
		if down.Load() {
			return connectors.Page{}, errors.New("connection refused")
		}
		return page("a", false), nil
	}
	withLoop(t, d, func(t *testing.T, l *systemio.Poller, _ chan error) {
		time.Sleep(10 * time.Minute)
		n := len(d.calls())
		down.Store(false)
		if n < 10 || n > 30 || l.ListedUnix() != 0 {
			t.Errorf("listed %d times in 10 minutes, listed at %d", n, l.ListedUnix())
		}
		l.PollNow() // an operator fixed the system
		synctest.Wait()
		if l.ListedUnix() != time.Now().Unix() || len(d.received()) != 1 {
			t.Errorf("listed at %d, %d events", l.ListedUnix(), len(d.received()))
		}
	})
}

// Neither the poll interval nor PollNow shortens the delay that the system requested.
func TestRetryAfterIsHonored(t *testing.T) {
	d := &fake{changes: func(string) (connectors.Page, error) {
		return connectors.Page{}, &connectors.Error{Class: connectors.ClassThrottled, RetryAfter: 3 * time.Minute}
	}}
	withLoop(t, d, func(t *testing.T, l *systemio.Poller, _ chan error) {
		time.Sleep(time.Minute)
		l.PollNow()
		time.Sleep(119 * time.Second)
		synctest.Wait()
		if len(d.calls()) != 1 {
			t.Fatalf("listed %d times before the delay ended", len(d.calls()))
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if len(d.calls()) != 2 {
			t.Errorf("listed %d times", len(d.calls()))
		}
	})
}

// A connector that would list the same page forever is treated as failing.
func TestEndlessListingIsAFailure(t *testing.T) {
	for name, p := range map[string]connectors.Page{"no next": page("", false, "1"), "same cursor": page("a", true)} {
		t.Run(name, func(t *testing.T) {
			d := &fake{cursor: connectors.Cursor("a"), changes: func(string) (connectors.Page, error) { return p, nil }}
			withLoop(t, d, func(t *testing.T, _ *systemio.Poller, _ chan error) {
				time.Sleep(time.Minute)
				synctest.Wait()
				if n := len(d.calls()); n > 12 || len(d.received()) != 0 {
					t.Errorf("listed %d times in a minute, %d events", n, len(d.received()))
				}
			})
		})
	}
}

func TestFailureIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		d := &fake{changes: func(string) (connectors.Page, error) {
			return connectors.Page{}, &connectors.Error{Class: connectors.ClassDenied, System: "tracker", Op: "list", Message: "no such key"}
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := d.loop(slog.New(slog.NewTextHandler(&log, nil))).Run(ctx); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"level=WARN", "system=tracker", "class=denied", "no such key", "nothing is lost"} {
			if !strings.Contains(log.String(), want) {
				t.Errorf("no %q in %s", want, log.String())
			}
		}
	})
}

func TestRead(t *testing.T) {
	record := connectors.Record{Key: "7", Revision: "r1"}
	throttled := &connectors.Error{Class: connectors.ClassThrottled, RetryAfter: time.Minute, Message: "slow down"}
	for name, c := range map[string]struct {
		err  error
		want model.Fault
	}{
		"throttled":   {throttled, model.Fault{Class: connectors.ClassThrottled, RetryAfter: time.Minute, Message: "slow down"}},
		"other error": {errors.New("odd"), *model.FaultOf(errors.New("odd"))},
	} {
		t.Run(name, func(t *testing.T) {
			d := &fake{read: func(context.Context) (connectors.Record, error) { return connectors.Record{}, c.err }}
			if err := d.loop(nil).Read(t.Context(), effect.Read{System: "tracker", Key: "7"})(); err != nil {
				t.Fatal(err)
			}
			got := d.received()[0].(event.ReadFailed)
			if got.Key != "7" || got.System != "tracker" || got.Fault != c.want || got.NowMillis == 0 {
				t.Errorf("event %+v", got)
			}
		})
	}
	d := &fake{ahead: time.Hour, read: func(context.Context) (connectors.Record, error) { return record, nil }}
	if err := d.loop(nil).Read(t.Context(), effect.Read{System: "tracker", Key: "7"})(); err != nil {
		t.Fatal(err)
	}
	if got := d.received()[0].(event.Observed); got.Record.Revision != "r1" || got.ClockAhead != time.Hour {
		t.Errorf("event %+v", got)
	}
}

// A read that is canceled by a shutdown produces no event; it is requested again at the next start.
func TestCanceledReadProducesNoEvent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	d := &fake{read: func(ctx context.Context) (connectors.Record, error) {
		cancel()
		<-ctx.Done()
		return connectors.Record{}, ctx.Err()
	}}
	if err := d.loop(nil).Read(ctx, effect.Read{System: "tracker", Key: "7"})(); err != nil || len(d.received()) != 0 {
		t.Errorf("%v, events %+v", err, d.received())
	}
}

// commentless denies every read that selects comments, and that of the record "hidden".
type commentless struct{ connectors.Source }

func (commentless) Read(_ context.Context, keys []connectors.Key, sel connectors.Selection) (results []connectors.ReadResult) {
	for _, key := range keys {
		result := connectors.ReadResult{Record: connectors.Record{Key: key}}
		if sel.HasCollection(connectors.Comments) || key == "hidden" {
			result = connectors.ReadResult{Err: &connectors.Error{Class: connectors.ClassDenied}}
		}
		results = append(results, result)
	}
	return results
}

func TestDeniedCommentsFailAReadOnlyIfTheyAreNeeded(t *testing.T) {
	for optional, want := range map[bool]connectors.Class{true: "", false: connectors.ClassDenied} {
		sel := connectors.Selection{Collections: []connectors.Collection{connectors.Comments}, OptionalComments: optional}
		got := systemio.ReadAll(t.Context(), commentless{}, []connectors.Key{"hidden", "1"}, sel)
		if connectors.ClassOf(got[0].Err) != connectors.ClassDenied || connectors.ClassOf(got[1].Err) != want {
			t.Errorf("optional %t: got %v and %v, want denied and %q", optional, got[0].Err, got[1].Err, want)
		}
	}
}
