package state_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
)

// historyMessages returns all history messages of m in hex, sorted.
func historyMessages(t *testing.T, m *state.Machine) (out []string) {
	t.Helper()
	f := m.Snapshot()
	defer f.Close()
	check(t, f.ScanHistory(func(message []byte) error { out = append(out, fmt.Sprintf("%x", message)); return nil }))
	slices.Sort(out)
	return out
}

// The history of a restored image is visible exactly once before, during and after the checkpoint
// that stores it. Changes without a new index, which a store ignores, must not include it.
func TestRestoredHistoryAppearsOnce(t *testing.T) {
	l := newLog(t)
	p := testPact(2)
	p.Limits.HistoryDays = 5
	l.apply(&command.PutPact{Document: p.Encode()})
	var last crdt.OpID
	for i := range crdt.Seq(3) {
		op := withBase(edit(author("acme", 1), i+1, key(1, "title"), int64(i), "text"), last, 0)
		l.publish(epochOne, crdt.OpID{}, op)
		last = op.ID()
	}
	want := historyMessages(t, l.m)
	if len(want) != 3 {
		t.Fatalf("%d versions", len(want))
	}
	f := l.m.Snapshot()
	img, err := f.Image()
	f.Close()
	check(t, err)
	l.disk = newDisk()
	check(t, l.m.RestoreFrom(img, l.disk, 0))
	same := func(when string) {
		t.Helper()
		if got := historyMessages(t, l.m); !slices.Equal(got, want) {
			t.Errorf("%s: %d versions, want %d", when, len(got), len(want))
		}
	}
	same("restored")
	if c := l.m.TakeChanges(); c.Archive != nil {
		t.Error("changes without a new index include the archive")
	}
	l.apply(&command.PutPact{Document: p.Encode()})
	l.disk.take(l.m)
	same("taken")
	l.disk.flush(t, l.m)
	same("durable")
	l.apply(&command.PutPact{Document: p.Encode()})
	l.disk.checkpoint(t, l.m)
	same("at the next checkpoint")
}
