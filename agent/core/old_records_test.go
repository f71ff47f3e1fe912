package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func excludeDone(sys *model.System) {
	sys.Excludes = func(fields map[string]value.Value) bool { return fields["status"].AsText() == "done" }
}

// summarized returns an item of somebody else's record that was last changed some days before the start.
func summarized(key connectors.Key, status string, days int64) connectors.Item {
	return connectors.Item{Key: key, Summary: &connectors.Summary{
		Fields: textFields("status", status), Updated: time.UnixMilli(startMillis - days*dayMillis), Foreign: true,
	}}
}

func keysRead(effects []effect.Effect) (keys []connectors.Key) {
	for _, e := range effects {
		if read, ok := e.(effect.Read); ok {
			keys = append(keys, read.Key)
		}
	}
	return keys
}

func TestListingDecidesWhichRecordsAreRead(t *testing.T) {
	t.Parallel()
	own := func(item connectors.Item) connectors.Item {
		item.Summary.Foreign = false
		return item
	}
	before := func(sys *model.System) { sys.BackfillBefore = time.UnixMilli(startMillis - 10*dayMillis) }
	const linked = "the linked key"
	for name, c := range map[string]struct {
		configure func(*model.System)
		item      connectors.Item
		read      bool
	}{
		"matches":                      {excludeDone, summarized("99", "new", 100), true},
		"does not match":               {excludeDone, summarized("99", "done", 100), false},
		"no summary":                   {excludeDone, connectors.Item{Key: "99"}, true},
		"linked":                       {excludeDone, summarized(linked, "done", 100), true},
		"possibly a copy":              {excludeDone, own(summarized("99", "done", 0)), true},
		"the account's, from long ago": {excludeDone, own(summarized("99", "done", 100)), false},
		"before backfill_before":       {before, summarized("99", "new", 11), false},
		"after backfill_before":        {before, summarized("99", "new", 9), true},
		"not requested":                {func(sys *model.System) { sys.Manual = true }, summarized("99", "new", 1), false},
	} {
		t.Run(name, func(t *testing.T) {
			_, acme, _, a, _ := newSharedTicket(t, nil)
			acme.configure(c.configure)
			if c.item.Key == linked {
				c.item.Key = a
			}
			effects := acme.stepEffects(event.Listed{NowMillis: acme.clock(), System: "desk", Items: []connectors.Item{c.item}, Next: connectors.Cursor("c")})
			if read := slices.Contains(keysRead(effects), c.item.Key); read != c.read {
				t.Errorf("read: %t, want %t", read, c.read)
			}
		})
	}
}

func TestSweepsAndJobsReadOnlyRecordsThatMayMatch(t *testing.T) {
	t.Parallel()
	for name, kind := range map[string]model.ScanKind{"sweep": 0, "backfill": model.Backfill, "rebind": model.Rebind} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, memory.All())
			acme := w.sites[0]
			w.runUntilIdle()
			acme.configure(excludeDone)
			var keys []connectors.Key
			for range 2 { // both would be shared if they were read
				keys = append(keys, acme.sys.Create("jane", textFields("title", "t", "description", "d", "status", "new"), time.Time{}))
			}
			page := event.ScanListed{System: "desk", Items: []connectors.Item{summarized(keys[0], "done", 9), summarized(keys[1], "new", 9)}, Next: connectors.Cursor("c")}
			slot := model.SweepSlot
			if name == "sweep" {
				w.now += dayMillis
				acme.step(event.Woken{NowMillis: acme.clock()})
			} else {
				acme.startJob(kind, nil)
				slot = model.JobSlot
			}
			page.Scan = model.ScanID{Slot: slot, StartedMillis: acme.scan(slot).StartedMillis}
			acme.tasks, page.NowMillis = nil, acme.clock()
			acme.step(page)
			acme.runWithoutPolling(5 * time.Second)
			if linked := acme.status().Linked; linked != 1 {
				t.Errorf("%d records were shared, want 1", linked)
			}
			if name != "sweep" {
				acme.wantJobCounts(pipeline.Counts{Shared: 1, Skipped: 1})
			}
		})
	}
}

func TestBacklogTakesRecentRecordsFirst(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3, memory.All())
	acme := w.sites[0]
	w.runUntilIdle()
	acme.configure(func(sys *model.System) { sys.Concurrency = 1 })
	start := time.UnixMilli(startMillis)
	acme.step(event.Listed{NowMillis: acme.clock(), System: "desk", Since: start, Next: connectors.Cursor("c")})
	if acme.status().Reads != 1 {
		t.Error("the status does not show that older records remain")
	}
	var items []connectors.Item
	for days := int64(100); days > 0; days-- {
		key := acme.sys.Create("jane", textFields("title", fmt.Sprint(days), "description", "d", "status", "new"), time.Time{})
		items = append(items, summarized(key, "new", days))
	}
	order := keysRead(acme.stepEffects(event.Listed{NowMillis: acme.clock(), System: "desk", Items: items, Until: start, Next: connectors.Cursor("p"), More: true}))
	for i := 0; i < len(order); i++ {
		_, result := acme.read(order[i])()
		order = append(order, keysRead(acme.stepEffects(acme.withCurrentTime(result)))...)
	}
	position := func(item connectors.Item) int { return slices.Index(order, item.Key) }
	if len(order) != len(items) || position(items[99]) > position(items[98]) || position(items[98]) > position(items[50]) {
		t.Errorf("the records were read in the order %v", order)
	}
}
