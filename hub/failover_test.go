//go:build servers

package hub_test

import (
	"context"
	"errors"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

// The leader fails twice while two agents publish. No acknowledged op is lost or applied twice, and
// every node serves the same feed.
func TestLeaderKilledMidStream(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	ctx, cancel := context.WithTimeout(context.Background(), hubtest.Timeout)
	defer cancel()
	const batches, ops = 60, 8
	publishers := []*publisher{newPublisher(c, acme), newPublisher(c, globex)}
	done := make(chan error, len(publishers))
	progress := make(chan int, 2*batches)
	for _, p := range publishers {
		go func() {
			for i := range batches {
				if err := p.publish(ctx, crdt.Seq(1+ops*i), ops); err != nil {
					done <- err
					return
				}
				progress <- i
			}
			done <- nil
		}()
	}
	for kill := range 2 {
		for range batches / 2 {
			<-progress
		}
		victim := c.Leader()
		if kill == 0 {
			victim.Kill()
		} else if err := victim.Stop(); err != nil {
			t.Error(err)
		}
		c.Leader()
		c.Restart(victim)
	}
	for range publishers {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	awaitEqualDigests(t, c)
	head := headOf(t, c)
	if head != 2*batches*ops {
		t.Fatalf("head is %d after %d ops on distinct registers: an op was applied twice or not at all", head, 2*batches*ops)
	}
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "readiness", func() bool { return n.Hub().Readyz() == nil })
		got := collect(t, c.Client(n, acme), crdt.Position{}, head)
		for _, p := range publishers {
			for seq, offset := range p.acked {
				if got[crdt.OpID{Author: author(p.agent), Seq: seq}] != offset {
					t.Fatalf("%s: op %d of %s was acked at %d", n.Name, seq, p.agent, offset)
				}
			}
		}
		if err := n.FatalError(); err != nil {
			t.Fatalf("%s stopped itself: %v", n.Name, err)
		}
	}
}

// A leader that loses its majority steps down. It is then not ready, but still healthy.
func TestLeaderWithoutMajorityStepsDown(t *testing.T) {
	t.Parallel()
	c := hubtest.Start(t, 3, tickets(), nil)
	leader := c.Leader()
	for _, n := range c.Nodes() {
		if n != leader {
			n.Kill()
		}
	}
	hubtest.Eventually(t, "the node to become not ready", func() bool {
		var e *wire.Error
		return errors.As(leader.Hub().Readyz(), &e) && e.Reason == wire.ReasonLeaderNone
	})
	if err := leader.Hub().Healthz(); err != nil {
		t.Error(err)
	}
}
