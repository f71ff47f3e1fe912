package health

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

func TestOnlyLiveEditsAreMeasured(t *testing.T) {
	for _, c := range []struct {
		name         string
		uptime, age  time.Duration // when the change arrives; the write takes another second
		first, entry bool
		want         time.Duration // -1 if it is not measured
	}{
		{"an edit", time.Hour, 2 * time.Second, false, false, 3 * time.Second},
		{"an edit from an outage", time.Minute, 5 * time.Hour, false, false, 5*time.Hour + time.Second},
		{"an edit from a clock that is ahead", time.Hour, -time.Minute, false, false, 0},
		{"a new comment", time.Hour, time.Second, true, true, 2 * time.Second},
		{"a comment from a backfill", 24 * time.Hour, 2 * time.Hour, true, true, -1},
		{"a record from before the start", time.Minute, 2 * time.Minute, true, false, -1},
	} {
		now := time.Unix(1e9, 0)
		tracker := NewLag("desk", func() time.Time { return now })
		now = now.Add(c.uptime)
		n := effect.Notice{Kind: effect.NoticeQueued, Record: crdt.RecordID{1}, EditedMillis: now.Add(-c.age).UnixMilli(), FirstVersion: c.first}
		if c.entry {
			n.Parent = crdt.RecordID{2}
		}
		tracker.Handle(n)
		now = now.Add(time.Second)
		if age := tracker.Age(); age != time.Second {
			t.Errorf("%s: age %s, want 1s", c.name, age)
		}
		if age := tracker.LiveAge(); (age > 0) != (c.want >= 0) {
			t.Errorf("%s: live age %s", c.name, age)
		}
		n.Kind = effect.NoticeUpdated
		got, measured := tracker.Handle(n)
		if !measured {
			got = -1
		}
		if _, again := tracker.Handle(n); got != c.want || again || tracker.Age() != 0 {
			t.Errorf("%s: lag %s, want %s; measured twice: %v; age %s", c.name, got, c.want, again, tracker.Age())
		}
	}
}

func TestAChangeThatNeedsNoWriteIsForgotten(t *testing.T) {
	now, db := time.Unix(1e9, 0), store.NewMemory()
	tracker := NewLag("desk", func() time.Time { return now })
	for i := range 2 * maxRecords {
		tracker.Handle(effect.Notice{Kind: effect.NoticeQueued, Record: crdt.RecordID{1, byte(i), byte(i >> 8)}, EditedMillis: now.UnixMilli()})
	}
	if len(tracker.records) != maxRecords {
		t.Errorf("%d records are tracked, want %d", len(tracker.records), maxRecords)
	}
	now = now.Add(time.Hour)
	for range 2 {
		if err := tracker.Check(db.View); err != nil || tracker.Age() != 0 {
			t.Fatalf("age %s, error %v", tracker.Age(), err)
		}
	}
	if _, measured := tracker.Handle(effect.Notice{Kind: effect.NoticeUpdated, Record: crdt.RecordID{1}}); measured {
		t.Error("a later write was measured from the forgotten change")
	}
}
