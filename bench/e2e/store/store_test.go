//go:build servers

package store_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/shopifysim"
)

// TestShopifyWithWarehouse is a small TestCrashStore without faults.
func TestShopifyWithWarehouse(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 0))
	w, p := newWorld(t, shopifysim.Definition(), 1), newPlan(random, 12)
	w.createCatalog(p.initial)
	_, finished := w.start(p, random, 200*time.Millisecond)
	<-finished
	w.await("both sides to agree", func() error { return w.check(p) })
	w.checkIdle(2)
}
