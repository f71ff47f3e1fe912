//go:build servers

package hub_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

func TestOnlyMembersLearnOfEachOthersPresence(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Timeout)
	defer cancel()
	c := hubtest.StartStable(t, 3, tickets(), nil)
	leader, follower := c.Leader(), c.Nodes()[1]
	_, err := wire.ReportPresence(ctx, c.Dial(follower, globex), map[crdt.Pact]bool{"tickets": true})
	requireReason(t, "a report to a follower", err, wire.ReasonLeaderMoved)
	_, err = wire.ReportPresence(ctx, c.Dial(leader, globex), map[crdt.Pact]bool{"tickets": false, "invented": true})
	requireReason(t, "a report to the leader", err, "")
	if got, err := wire.ReportPresence(ctx, c.Dial(leader, outsider), map[crdt.Pact]bool{"tickets": true}); err != nil || len(got) > 0 {
		t.Errorf("an outsider learns %+v, error %v", got, err)
	}
	got, err := wire.ReportPresence(ctx, c.Dial(leader, acme), map[crdt.Pact]bool{"tickets": true})
	if err != nil || len(got) != 1 || got[0].Site != "globex" || got[0].SeenMs == wire.Never || got[0].SyncingMs != wire.Never {
		t.Errorf("got %+v, error %v; want globex, seen but not syncing", got, err)
	}
}
