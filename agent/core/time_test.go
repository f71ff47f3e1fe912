package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

func TestFutureEditIsClampedAndReported(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	w.must(acme.sys.Edit("jane", a, textFields("title", "later"), time.UnixMilli(w.now).Add(time.Hour)))
	acme.readAndPublish(a)
	if at := acme.register(a, "title").Op.Stamp.Millis(); at != w.now {
		t.Errorf("the stamp is %d ms ahead", at-w.now)
	}
	if !slices.ContainsFunc(acme.journalLines(a), func(l journal.Line) bool { return strings.Contains(l.Note, "1h0m0s in the future") }) {
		t.Errorf("the journal has %+v", acme.journalLines(a))
	}
	if n := acme.countNotices(effect.NoticeClamped); n != 1 {
		t.Errorf("%d notices, want 1", n)
	}
}

func TestThrottledSystemGetsTheNewestValueOnly(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Duration: time.Minute, Calls: []memory.Call{memory.CallUpdate},
	})
	before := globex.writes
	for i := range 10 {
		acme.edit(a, "title", fmt.Sprint("version ", i))
		acme.readAndPublish(a)
		for globex.feed() || globex.work() {
		}
	}
	globex.sys.SetFaults()
	w.runUntilIdle()
	globex.wantField(b, "title", "version 9")
	if n := globex.writes - before; n != 2 {
		t.Errorf("%d calls, want one that is refused and one that is not", n)
	}
}

// An offline agent's edit arrives last and has the later timestamp, because its system's clock is
// an hour ahead. It was made first, so it loses and is kept as a conflict.
func TestOfflineEditLosesByItsOwnTime(t *testing.T) {
	t.Parallel()
	for history, class := range map[bool]crdt.EvidenceClass{true: crdt.EvidenceHistory, false: crdt.EvidenceCommit} {
		w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = history })
		acme.systemSkew = time.Hour
		acme.edit(a, "title", "first")
		made := w.now
		globex.edit(b, "title", "second")
		globex.readAndPublish(b)
		w.now += 2 * time.Hour.Milliseconds()
		acme.observe(a)
		if op := acme.pending()[0].Op; op.Stamp.Millis() != made || op.Evidence.Class != class || history != (op.Evidence.UncertaintyMillis == 0) {
			t.Errorf("history %v: %d ms off, %+v", history, op.Stamp.Millis()-made, op.Evidence)
		}
		w.runUntilIdle()
		acme.wantField(a, "title", "second")
		if !w.hub.lostValues["first"] || len(acme.openConflicts()) != 1 || len(globex.openConflicts()) != 1 {
			t.Errorf("history %v: lost %v", history, w.hub.lostValues)
		}
	}
}
