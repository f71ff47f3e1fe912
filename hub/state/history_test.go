package state_test

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/statetest"
	"github.com/entente-sync/entente/proto/wire"
)

// replacedVersions verifies the state, and returns how many replaced versions it keeps.
func replacedVersions(t tb, m *state.Machine) uint64 {
	t.Helper()
	summary, err := state.Verify(m.Export, nil)
	check(t, err)
	return summary.History
}

func newHistoryLog(t tb) *log {
	t.Helper()
	p := testPact(1)
	p.Limits.HistoryDays = 5
	return newLogWith(t, statetest.Found(p))
}

// The ops are in one change, so the history must keep a part of its row.
func TestHistoryOmitsAttestationsAndShadowDigests(t *testing.T) {
	l := newHistoryLog(t)
	head, link, title := key(1, crdt.AttestationField("acme", "main")), key(1, crdt.LinkField("acme", "desk")), key(1, "title")
	head.Record = crdt.LeaseRecord()
	var seq crdt.Seq
	last := map[crdt.Key]crdt.OpID{}
	for i := range int64(3) {
		var ops []crdt.Op
		for _, k := range []crdt.Key{head, link, title} {
			seq++
			op := withBase(edit(author("acme", 1), seq, k, i, fmt.Sprint(k.Field, " ", i)), last[k], 0)
			ops, last[k] = append(ops, op), op.ID()
		}
		l.publish(epochOne, crdt.OpID{}, ops...)
	}
	l.reload(t)
	if n := replacedVersions(t, l.m); n != 2 {
		t.Errorf("%d replaced versions are kept, want only the two titles", n)
	}
	for k, wantMillis := range map[crdt.Key]int64{head: 0, link: 0, title: now} {
		page, err := l.m.History(wire.HistoryQuery{Key: k, Limit: 10}, 1<<20)
		if err != nil || len(page.Versions) != 1 || page.Versions[0].Register.Op.ID() != last[k] || page.Versions[0].Millis != wantMillis {
			t.Errorf("%s: %+v, %v; want the newest version, with time %d", k.Field, page.Versions, err, wantMillis)
		}
	}
}
