package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
)

func TestReadsOfAnUnlinkedKeyThatIsNotFound(t *testing.T) {
	const key, withRetries = connectors.Key("999"), 11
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
	wait := func(s *site) { s.runWithoutPolling(1) }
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
		{"request", []func(*site){request}, withRetries},
	} {
		t.Run(test.name, func(t *testing.T) {
			w, acme, _, _, _ := newSharedTicket(t, nil)
			acme.sys.ResetCounts()
			for _, step := range test.steps {
				step(acme)
			}
			for range 2 * withRetries {
				acme.runWithoutPolling(1)
				w.now += (10 * time.Minute).Milliseconds()
			}
			if reads := acme.sys.Counts().Calls[memory.CallRead]; reads != test.reads {
				t.Errorf("%d reads, want %d", reads, test.reads)
			}
		})
	}
}

func TestPollFindsARecordThatItsHintMissed(t *testing.T) {
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Calls: []memory.Call{memory.CallRead}, Times: 1})
	key := acme.sys.Create("jane", fields("title", "scanner", "status", "new"), time.Time{})
	acme.step(event.Hinted{NowMillis: acme.clock(), System: "desk", Keys: []connectors.Key{key}})
	acme.runWithoutPolling(1)
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 2 {
		t.Errorf("globex has %d tickets, want 2", n)
	}
}
