//go:build servers

package replica

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func TestSecondMembershipChangeIsRefused(t *testing.T) {
	c := newStableCluster(t, 3, nil)
	leader := c.leader()
	for _, name := range c.names {
		if name != leader.cfg.Node {
			c.stop(name) // without a quorum, the first change stays uncommitted
		}
	}
	go leader.AddLearner("n4") //nolint:errcheck // fails when the leader steps down
	eventually(t, "the first change", func() bool {
		members := leader.Members()
		return len(members) == 4
	})
	if err := leader.AddLearner("n5"); !errors.Is(err, ErrMembershipChanging) {
		t.Fatalf("second change: %v, want ErrMembershipChanging", err)
	}
}

// A learner may be removed after promoteLearners has selected it. Raft's AddVoter would add it again.
func TestRemovedLearnerIsNotPromoted(t *testing.T) {
	c := newStableCluster(t, 3, nil)
	leader := c.leader()
	if err := leader.AddLearner("n4"); err != nil {
		t.Fatal(err)
	}
	if err := leader.Remove("n4"); err != nil {
		t.Fatal(err)
	}
	err := leader.promote("n4")
	if members := leader.Members(); err == nil || len(members) != 3 {
		t.Fatalf("promote: %v; members %+v, want an error and 3 members", err, members)
	}
}

// A membership change that a change of the leader interrupts has the same errors as a command.
func TestInterruptedMembershipChange(t *testing.T) {
	t.Parallel()
	r := newStableCluster(t, 1, nil).leader()
	for cause, want := range map[error]error{
		raft.ErrNotLeader: ErrNotLeader, raft.ErrLeadershipTransferInProgress: ErrNotLeader,
		raft.ErrLeadershipLost: ErrOutcomeUnknown, raft.ErrRaftShutdown: ErrOutcomeUnknown,
	} {
		if err := r.changeMembership(func() error { return cause }); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", cause, err, want)
		}
	}
}
