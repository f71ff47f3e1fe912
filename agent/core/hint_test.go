package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A hint reports that a record may have changed, and usually comes from a webhook. Its key may be
// wrong, so a hint causes only one read. A key that the system listed, or that an operator asked to
// sync, should exist, so its read is retried.
func TestReadsOfAnUnlinkedKeyThatIsNotFound(t *testing.T) {
	t.Parallel()
	const key = connectors.Key("999") // not in the system
	const withRetries = 11            // the first read and stages.MaxUnlinkedReads retries
	hint := func(s *site) {
		s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
	}
	list := func(s *site) {
		s.step(event.Listed{NowMillis: s.clock(), System: "desk", Items: []connectors.Item{{Key: key}}})
	}
	request := func(s *site) { s.step(event.SyncRequested{NowMillis: s.clock(), System: "desk", Key: key}) }
	throttle := func(s *site) {
		s.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassThrottled, Calls: []memory.Call{memory.CallRead}, Times: 1})
	}
	wait := func(s *site) { s.runWithoutPolling(time.Second) }
	for _, test := range []struct {
		name  string
		steps []func(*site)
		reads int
	}{
		{"hint", []func(*site){hint}, 1},
		{"second hint during the read", []func(*site){hint, hint}, 2},
		{"hint whose read is throttled", []func(*site){throttle, hint}, 2},
		{"listing", []func(*site){list}, withRetries},
		{"hint during the read of a listing", []func(*site){list, hint}, withRetries},
		{"listing during the read of a hint", []func(*site){hint, list}, withRetries},
		{"listing after a throttled hint", []func(*site){throttle, hint, wait, list}, withRetries},
		{"listing after the read of a hint", []func(*site){hint, wait, list}, 1 + withRetries},
		{"sync request", []func(*site){request}, withRetries},
	} {
		t.Run(test.name, func(t *testing.T) {
			w, acme, _, _, _ := newSharedTicket(t, nil)
			acme.sys.ResetCounts()
			for _, step := range test.steps {
				step(acme)
			}
			for range 2 * withRetries { // enough rounds to notice too many reads
				acme.runWithoutPolling(time.Second)
				w.now += (10 * time.Minute).Milliseconds() // skips the backoff
			}
			if reads := acme.sys.Counts().Calls[memory.CallRead]; reads != test.reads {
				t.Errorf("%d reads, want %d", reads, test.reads)
			}
		})
	}
}

// A webhook may arrive before its record is readable. The next poll must still find the record.
func TestPollFindsARecordThatItsHintMissed(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Calls: []memory.Call{memory.CallRead}, Times: 1})
	key := acme.sys.Create("jane", textFields("title", "scanner", "status", "new"), time.Time{})
	acme.step(event.Hinted{NowMillis: acme.clock(), System: "desk", Keys: []connectors.Key{key}})
	acme.runWithoutPolling(time.Second)
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 2 {
		t.Errorf("globex has %d tickets, want 2", n)
	}
}

func TestUnlistedNewEntryIsFoundByRereading(t *testing.T) {
	t.Parallel()
	for _, unlisted := range []bool{false, true} {
		w, _, globex, _, _ := newSharedTicket(t, nil)
		system := globex.cfg.Systems["desk"]
		system.Capabilities.UnlistedEntryChanges, system.Capabilities.UnlistedNewEntries = true, unlisted
		globex.cfg.Systems["desk"] = system
		w.now += 10_000
		globex.step(event.Listed{NowMillis: globex.clock(), System: "desk", Next: connectors.Cursor("c")})
		if rereads := len(globex.tasks) > 0; rereads != unlisted {
			t.Errorf("with UnlistedNewEntries %v, the copy is read again: %v", unlisted, rereads)
		}
	}
}
