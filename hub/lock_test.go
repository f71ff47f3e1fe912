//go:build servers

package hub_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func TestLockStaysWithItsHolderWhenTheLeaderFails(t *testing.T) {
	t.Parallel()
	// Needless elections on a busy machine change no result.
	c := hubtest.Start(t, 3, tickets(), func(cfg *hub.Config) { cfg.Timing.HeartbeatTimeout = 500 * time.Millisecond })
	lock := func(agent identity.Agent, r *wire.LockRequest) (resp *wire.LockResponse) {
		r = proto.CloneOf(r)
		r.TimeoutMs = uint32(wire.MaxLockTimeout.Milliseconds())
		hubtest.Eventually(t, "a response from the leader", func() bool {
			var err error
			resp, err = wire.Lock(t.Context(), c.Dial(c.Leader(), agent), r)
			return err == nil
		})
		return resp
	}
	holder, standby := &wire.LockRequest{Id: []byte("id of the holder"), Copy: "a", Held: true, State: []byte("state")}, &wire.LockRequest{Id: []byte("id of the other."), Copy: "b"}
	for round := range 2 {
		if round > 0 {
			c.Leader().Kill()
		}
		if lock(acme, standby).Granted || !lock(acme, holder).Granted {
			t.Fatalf("round %d: a new leader must grant the lock to its holder, and to no other copy", round)
		}
	}
	if resp := lock(globex, standby); resp.Active != "" || len(resp.State) > 0 {
		t.Errorf("another agent sees the lock: %+v", resp)
	}
	if _, err := wire.Lock(t.Context(), c.Dial(c.Leader(), acme), standby); wire.ReasonOf(err) != wire.ReasonMalformed {
		t.Errorf("a request without a timeout: %v", err)
	}
}
