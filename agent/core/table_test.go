package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// sample steps a sample of the site's records, as the poller does before a bulk of changes.
func (s *site) sample() {
	var sample model.Sample
	s.view(func(tx store.Tx) error {
		keys, err := shadow.Sample(tx, "desk", model.SampleSize)
		if err != nil {
			return err
		}
		results := make([]connectors.ReadResult, len(keys))
		for i, key := range keys {
			results[i].Record, results[i].Err = s.conn.ReadOne(s.w.t.Context(), key)
		}
		sample, err = core.CompareSample(tx, s.cfg, "desk", keys, results)
		return err
	})
	s.step(event.Sampled{NowMillis: s.clock(), System: "desk", Sample: sample})
}

func TestVanishedRowsOfATable(t *testing.T) {
	for name, c := range map[string]struct {
		deleted  int
		restored bool
		held     bool
	}{
		"some rows":       {deleted: 15},
		"all rows":        {deleted: 25, held: true},
		"after a restore": {deleted: 1, restored: true, held: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, _, keys := newManyTickets(t, 24, func(c *connectors.Capabilities) { c.Table, c.DeleteEvidence = true, false })
			for _, key := range keys[:c.deleted] {
				w.must(acme.sys.Delete(key))
			}
			acme.sample()
			acme.step(event.Vanished{NowMillis: acme.clock(), System: "desk", Keys: keys[:c.deleted], Restored: c.restored})
			w.runUntilIdle()
			if c.held {
				if n := acme.countDeleted(keys); n != 0 {
					t.Errorf("%d deletes passed the brake", n)
				}
				acme.releaseBrake(model.BrakeDeleteOut)
				acme.sample() // the released rows do not engage it again
				w.runUntilIdle()
			}
			if n := acme.countDeleted(keys); n != c.deleted || acme.brakeStatus(model.BrakeDeleteOut).SinceMillis != 0 {
				t.Errorf("%d deletes were synced, want %d and no brake", n, c.deleted)
			}
			acme.wantHoldCodes()
		})
	}
}
