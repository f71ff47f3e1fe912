package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
)

// An agent also restarts for a reload, and to remove erased records from its disk.
func TestRestartDuringSweepDoesNotDelayNewMember(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newScopedWorld(t)
	initech := w.admit("initech")
	isList := func(e effect.Effect) bool { _, ok := e.(effect.List); return ok }
	for tries := 0; !slices.ContainsFunc(acme.stepEffects(event.Woken{NowMillis: acme.clock()}), isList); tries++ {
		if tries == 3 {
			t.Fatal("no sweep has started")
		}
	}
	acme.restart()
	w.runFor(30 * time.Second)
	initech.wantWrites(connectors.WriteCreate, 1)
}
