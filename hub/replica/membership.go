package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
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
func (r *Replica) Members() ([]Member, error) {
	servers, _, err := r.configuration()
	if err != nil {
		return nil, err
	}
	leading, term, commit, now := r.raft.State() == raft.Leader, r.raft.CurrentTerm(), r.raft.CommitIndex(), time.Now()
	var out []Member
	for _, s := range servers {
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
	return out, nil
}

// configuration returns the latest membership, committed or not, and its log index.
func (r *Replica) configuration() ([]raft.Server, uint64, error) {
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return nil, 0, err
	}
	return future.Configuration().Servers, future.Index(), nil
}

// changeMembership runs one membership change, provided that this node is the leader and no other
// change is pending. It passes do the index of the current membership.
func (r *Replica) changeMembership(do func(index uint64) raft.Future) error {
	if !r.leading.Load() {
		return ErrNotLeader
	}
	_, index, err := r.configuration()
	if err != nil {
		return err
	}
	if index > r.raft.CommitIndex() {
		return ErrMembershipChanging
	}
	err = r.await(do(index))
	if errors.Is(err, raft.ErrNotLeader) {
		return fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	return err
}

// AddLearner adds a non-voting member, which is promoted automatically once it has caught up. It
// does nothing if node is already a member.
func (r *Replica) AddLearner(node string) error {
	return r.changeMembership(func(index uint64) raft.Future {
		return r.raft.AddNonvoter(raft.ServerID(node), raft.ServerAddress(node), index, 0)
	})
}

// Remove removes a member without safety checks; see ClusterView.CheckRemove.
func (r *Replica) Remove(node string) error {
	return r.changeMembership(func(index uint64) raft.Future {
		return r.raft.RemoveServer(raft.ServerID(node), index, 0)
	})
}

// promoteLearners promotes the learners that have stayed caught up. streaks holds each learner's
// number of consecutive successful checks.
func (r *Replica) promoteLearners(streaks map[string]int) {
	if !r.leading.Load() {
		clear(streaks)
		return
	}
	members, err := r.Members()
	if err != nil {
		return
	}
	for _, m := range members {
		if !m.promotable() {
			delete(streaks, m.Node)
			continue
		}
		if streaks[m.Node]++; streaks[m.Node] < promoteAfterChecks {
			continue
		}
		delete(streaks, m.Node)
		err := r.changeMembership(func(index uint64) raft.Future {
			return r.raft.AddVoter(raft.ServerID(m.Node), raft.ServerAddress(m.Node), index, 0)
		})
		if err != nil {
			r.cfg.Log.Debug("learner not promoted yet", "node", m.Node, "error", err)
			continue
		}
		r.cfg.Log.Info("promoted a caught-up learner to voter", "node", m.Node)
	}
}

func (r *Replica) promoteLoop() {
	streaks := map[string]int{}
	r.every(r.cfg.HeartbeatTimeout/checksPerHeartbeat, func() { r.promoteLearners(streaks) })
}

// otherVoters returns the other voters, starting with those that follow this node in the
// configuration.
func (r *Replica) otherVoters() []raft.Server {
	configuration := r.raft.GetConfiguration() // a copy; does not wait for Raft's main loop
	var before, after []raft.Server
	self := false
	for _, server := range configuration.Configuration().Servers {
		switch {
		case server.ID == raft.ServerID(r.cfg.Node):
			self = true
		case server.Suffrage != raft.Voter:
		case self:
			after = append(after, server)
		default:
			before = append(before, server)
		}
	}
	return append(after, before...)
}
