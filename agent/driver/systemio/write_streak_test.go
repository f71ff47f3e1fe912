package systemio

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestStreak(t *testing.T) {
	for _, test := range []struct {
		name     string
		writes   string // a letter is a failed write of that record, + a success, and . half an hour
		class    connectors.Class
		priority connectors.Priority
		want     bool
	}{
		{"server errors", "abc", connectors.ClassAmbiguous, connectors.PriorityLive, true},
		{"server errors in a backfill", "abc", connectors.ClassUnavailable, connectors.PriorityBackfill, true},
		{"no permission", "abcde", connectors.ClassDenied, connectors.PriorityLive, true},
		{"throttled", "abc", connectors.ClassThrottled, connectors.PriorityLive, true},
		{"throttled backfill", "abc", connectors.ClassThrottled, connectors.PriorityBackfill, false},
		{"invalid values", "abc", connectors.ClassInvalid, connectors.PriorityLive, false},
		{"two bad records", "ababab", connectors.ClassAmbiguous, connectors.PriorityLive, false},
		{"a success in between", "ab+cd", connectors.ClassDenied, connectors.PriorityLive, false},
		{"recovered", "abc+", connectors.ClassDenied, connectors.PriorityLive, false},
		{"held long ago", "abc..", connectors.ClassDenied, connectors.PriorityLive, false},
		{"failing again", "abc..def.", connectors.ClassDenied, connectors.PriorityLive, true},
	} {
		now := time.Unix(0, 0)
		s := NewStreak(func() time.Time { return now })
		for _, c := range test.writes {
			w := &effect.Write{Priority: test.priority, Write: connectors.Write{Key: connectors.Key(c)}}
			switch c {
			case '.':
				now = now.Add(30 * time.Minute)
			case '+':
				s.record(w, nil)
			default:
				s.record(w, &connectors.Error{Class: test.class})
			}
		}
		reloaded := NewStreak(s.now)
		reloaded.Inherit(s)
		if got := reloaded.Failure() != nil; got != test.want {
			t.Errorf("%s: failing is %t, want %t", test.name, got, test.want)
		}
	}
}

func TestStreakTellsCreatesApartWithoutCorrelationKeys(t *testing.T) {
	s := NewStreak(time.Now)
	for _, title := range []string{"a", "a", "a", "b", "c"} {
		create := connectors.Write{Kind: connectors.WriteCreate, Fields: map[string]value.Value{"title": value.Text(title)}}
		s.record(&effect.Write{Write: create}, &connectors.Error{Class: connectors.ClassAmbiguous})
		if failing := s.Failure() != nil; failing != (title == "c") {
			t.Errorf("after %s: failing is %t", title, failing)
		}
	}
}
