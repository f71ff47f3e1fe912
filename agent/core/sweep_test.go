package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
)

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// idle lets seconds pass in which an agent lists nothing.
func (s *site) idle(seconds int) {
	for range seconds {
		s.w.now += 1000
		s.step(core.Woken{NowMillis: s.clock()})
		for s.work() {
		}
	}
}

func TestSweepFindsWhatNoListingTold(t *testing.T) {
	w, acme, _, keys, _ := three(t)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1, Key: keys[0]}) // which stops nothing
	for day, title := range []string{"monday", "tuesday"} {
		acme.edit(keys[2], "title", title)
		acme.idle(10)
		before := len(acme.pending())
		w.now += dayMillis
		acme.idle(10)
		if after := len(acme.pending()); before != day || after != day+1 {
			t.Errorf("%s: %d ops before the sweep, %d after it", title, before, after)
		}
	}
}

func TestSweepWaitsForASystemThatIsDown(t *testing.T) {
	w, acme, _, _, _ := three(t)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable})
	w.now += dayMillis
	acme.idle(10)
	acme.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads != 1 {
			t.Errorf("%d reads wait", st.Reads)
		}
		return err
	})
}

func TestSweepPassesARecordThatAlwaysFails(t *testing.T) {
	w, acme, _, keys, _ := three(t)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Key: keys[0]})
	acme.edit(keys[2], "title", "behind it")
	for range 2 {
		w.now += dayMillis
		acme.idle(10)
	}
	if n := len(acme.pending()); n != 1 {
		t.Errorf("%d ops after two days", n)
	}
}
