package rig

import (
	"testing"
	"time"
)

// TestCompareFindsLostAndDuplicatedEdits syncs by hand, and checks that each mistake is counted.
func TestCompareFindsLostAndDuplicatedEdits(t *testing.T) {
	a, b := StartTracker(t), StartTracker(t)
	key := a.Create("T")
	l := &Load{tb: t, systems: [2]*Tracker{a, b}, tickets: []*loadTicket{{title: "T", key: key, created: time.Now()}}}
	want := func(lost, duplicated int) {
		t.Helper()
		if r, problems := l.compare(); r.Lost != lost || r.Duplicated != duplicated || (len(problems) == 0) != (lost+duplicated == 0) {
			t.Errorf("got %s %q, want %d lost and %d duplicated", r, problems, lost, duplicated)
		}
	}
	copied := b.Create("T")
	l.edit()
	want(4, 0)
	b.Edit(copied, "description", "details of T")
	b.Comment(copied, "question")
	a.Edit(key, "status", "Done")
	a.Comment(key, "answer")
	want(0, 0)
	a.Comment(key, "answer")
	b.Create("T")
	want(0, 2)
}
