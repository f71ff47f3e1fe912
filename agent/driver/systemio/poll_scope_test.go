package systemio_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// scoped is a fake whose records are all linked. One of them has left the scope.
type scoped struct {
	*fake
	linked []connectors.Key // sorted
	left   connectors.Key
	checks int // guarded by mu
}

func (s *scoped) InScope(_ context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checks++
	return slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool { return key == s.left }), nil
}

func (s *scoped) LinkedKeys(_ string, after connectors.Key, limit int) ([]connectors.Key, error) {
	i, _ := slices.BinarySearch(s.linked, after+" ")
	return s.linked[i:min(i+limit, len(s.linked))], nil
}

func (*scoped) Synced(_ string, keys []connectors.Key) ([]connectors.Key, error) { return keys, nil }

func TestRecordThatLeftTheScopeIsRead(t *testing.T) {
	for name, test := range map[string]struct {
		linked   int
		recent   bool // a poll has listed the record
		within   time.Duration
		maxCalls int
	}{
		"among 3,999":              {linked: 3999, within: 5 * time.Minute, maxCalls: 80},
		"a recent one in 100,000":  {linked: 100_000, recent: true, within: 5 * time.Minute, maxCalls: 82},
		"a dormant one, in a turn": {linked: 10_000, within: 9 * time.Minute, maxCalls: 100},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &scoped{fake: &fake{}}
				for i := range test.linked {
					s.linked = append(s.linked, connectors.Key(fmt.Sprintf("%06d", i)))
				}
				s.left = s.linked[test.linked-1]
				s.changes = func(cursor string) (page connectors.Page, _ error) {
					if page.Next = connectors.Cursor("1"); cursor == "" && test.recent {
						page.Items = []connectors.Item{{Key: s.left}}
					}
					return page, nil
				}
				l := systemio.NewPoller(systemio.PollerConfig{System: "tracker", Connector: s, Engine: s, Cursors: s, IdlePoll: time.Minute, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
				ctx, cancel := context.WithTimeout(t.Context(), test.within)
				defer cancel()
				polled := make(chan error)
				go func() { polled <- l.Run(ctx) }()
				if watchErr, pollErr := l.WatchScope(ctx, s), <-polled; watchErr != nil || pollErr != nil {
					t.Fatal(watchErr, pollErr)
				}
				var hinted []connectors.Key
				for _, e := range s.received() {
					if hint, ok := e.(event.Hinted); ok {
						hinted = append(hinted, hint.Keys...)
					}
				}
				if !slices.Equal(slices.Compact(hinted), []connectors.Key{s.left}) || s.checks > test.maxCalls {
					t.Errorf("hinted %v with %d calls, want %s with at most %d", hinted, s.checks, s.left, test.maxCalls)
				}
			})
		})
	}
}
