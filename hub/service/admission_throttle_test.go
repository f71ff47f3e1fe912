package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/proto/wire"
)

// Batches that were in flight before the first rejection are read immediately, and later ones
// slowly.
func TestRejectedAgentIsThrottled(t *testing.T) {
	for name, modify := range map[string]func(*wire.Batch){
		"over quota":   func(*wire.Batch) {},
		"unknown pact": func(b *wire.Batch) { b.Pact = "other" },
		"forged":       func(b *wire.Batch) { b.Ops[0].Author.Site = "globex" },
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b, began := NewAdmission(testConfig(&fakeLog{maxProposed: 100})), batchOf(17), time.Now()
			modify(&b)
			for i := range 100 {
				a.Throttle(t.Context(), caller)
				if i <= wire.MaxInFlight && time.Since(began) > 0 {
					t.Errorf("%s: batch %d waited", name, i)
				}
				a.Admit(caller, b)
			}
			if took := time.Since(began); took < 40*time.Second || took > 50*time.Second {
				t.Errorf("%s: 100 MB were read in %s", name, took)
			}
		})
	}
}
