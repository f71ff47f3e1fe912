package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/transport"
)

// ErrMembershipChanging reports that an earlier membership change is not committed yet. The
// caller may retry.
var ErrMembershipChanging = errors.New("another membership change is in progress")

// A learner is promoted after it is found caught up in promoteAfterChecks consecutive checks.
const (
	promoteAfterChecks = 4
	checksPerHeartbeat = 8
)

// Member is one node of the cluster.
type Member struct {
	Node  string
	Voter bool // false for a learner, which replicates the log but does not vote
	// Alive reports whether the node responded within the heartbeat timeout. Lag is the number of
	// committed entries that it has not acknowledged. Only the leader has this information about
	// other nodes.
	Alive bool
	Lag   uint64
}

// promotable reports whether m is a learner that can become a voter. An unreachable or lagging
// voter would reduce the fault tolerance.
func (m Member) promotable() bool { return !m.Voter && m.Alive && m.Lag <= maxLagEntries }

// Members returns all nodes, in the order in which they joined.
func (r *Replica) Members() []Member {
	leading, term, commit, now := r.raft.State() == raft.Leader, r.raft.CurrentTerm(), r.raft.CommitIndex(), time.Now()
	var out []Member
	for _, s := range r.servers() {
		m := Member{Node: string(s.ID), Voter: s.Suffrage == raft.Voter}
		switch f, known := r.transport.Follower(m.Node, term); {
		case m.Node == r.cfg.Node:
			m.Alive = true
		case leading && known:
			m.Alive = now.Sub(f.LastContact) < r.cfg.HeartbeatTimeout
			m.Lag = commit - min(commit, f.MatchIndex)
		case leading:
			m.Lag = commit
		}
		out = append(out, m)
	}
	return out
}

// IsEmpty reports whether this node has never had a log entry, and so belongs to no cluster yet.
func (r *Replica) IsEmpty() bool { return r.raft.LastIndex() == 0 }

// Found starts a new cluster of the given voters, which include this node, and calls its first
// election. The other voters must be empty too, and must not call Found.
func (r *Replica) Found(voters []string) error {
	if err := r.await(r.raft.BootstrapCluster(transport.Voters(voters...))); err != nil {
		return err
	}
	return r.StartElection()
}

// servers returns the latest membership, committed or not. GetConfiguration neither blocks nor fails.
func (r *Replica) servers() []raft.Server { return r.raft.GetConfiguration().Configuration().Servers }

// changeMembership calls change, provided that this node is the leader and no other change is
// pending. A mutex replaces Raft's compare-and-set on the index of the configuration, because
// GetConfiguration always reports index 0 (raft v1.7.3), which disables that check.
func (r *Replica) changeMembership(change func() error) error {
	if !r.leading.Load() {
		return ErrNotLeader
	}
	if !r.membershipMu.TryLock() {
		return ErrMembershipChanging
	}
	defer r.membershipMu.Unlock()
	err := change()
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w: %w", ErrNotLeader, err)
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown):
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return err
}

// AddLearner adds a non-voting member, which is promoted automatically once it has caught up. It
// does nothing if node is already a member.
func (r *Replica) AddLearner(node string) error {
	return r.changeMembership(func() error {
		return r.await(r.raft.AddNonvoter(raft.ServerID(node), raft.ServerAddress(node), 0, 0))
	})
}

// Remove removes a member without safety checks; see ClusterView.CheckRemove.
func (r *Replica) Remove(node string) error {
	return r.changeMembership(func() error { return r.await(r.raft.RemoveServer(raft.ServerID(node), 0, 0)) })
}

// promoteLearners promotes the learners that have stayed caught up. streaks holds each learner's
// number of consecutive successful checks.
func (r *Replica) promoteLearners(streaks map[string]int) {
	if !r.leading.Load() {
		clear(streaks)
		return
	}
	for _, m := range r.Members() {
		if !m.promotable() {
			delete(streaks, m.Node)
			continue
		}
		if streaks[m.Node]++; streaks[m.Node] < promoteAfterChecks {
			continue
		}
		delete(streaks, m.Node)
		if err := r.promote(m.Node); err != nil {
			r.cfg.Log.Debug("learner not promoted yet", "node", m.Node, "error", err)
			continue
		}
		r.cfg.Log.Info("promoted a caught-up learner to voter", "node", m.Node)
	}
}

// promote makes a learner a voter. It fails if the learner has been removed meanwhile, because
// AddVoter would add it again.
func (r *Replica) promote(node string) error {
	return r.changeMembership(func() error {
		if _, found := FindMember(r.Members(), node); !found {
			return fmt.Errorf("%s is no longer a member", node)
		}
		return r.await(r.raft.AddVoter(raft.ServerID(node), raft.ServerAddress(node), 0, 0))
	})
}

// otherVoters returns the other voters, starting with those that follow this node in the
// configuration.
func (r *Replica) otherVoters() []raft.Server {
	var before, after []raft.Server
	pastSelf := false
	for _, server := range r.servers() {
		switch {
		case server.ID == raft.ServerID(r.cfg.Node):
			pastSelf = true
		case server.Suffrage != raft.Voter:
		case pastSelf:
			after = append(after, server)
		default:
			before = append(before, server)
		}
	}
	return append(after, before...)
}
