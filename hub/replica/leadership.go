package replica

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/transport"
)

// Leader returns the leader's name, or "" if there is no known leader.
func (r *Replica) Leader() string {
	_, id := r.raft.LeaderWithID()
	return string(id)
}

// Leading reports whether this node is the leader and has applied all entries committed before its
// election.
func (r *Replica) Leading() bool { return r.leading.Load() && r.Leader() == r.cfg.Node }

// LastContact returns the time of the last message from the leader, or zero if there was none, and
// whether this node is the leader.
func (r *Replica) LastContact() (last time.Time, isLeader bool) {
	return r.raft.LastContact(), r.raft.State() == raft.Leader
}

// TransferLeadership transfers leadership to the most up-to-date voter. It does nothing if this
// node is not the leader.
func (r *Replica) TransferLeadership() error {
	if r.raft.State() != raft.Leader {
		return nil
	}
	return r.await(r.raft.LeadershipTransfer())
}

// TransferTo transfers leadership to the given voter.
func (r *Replica) TransferTo(node string) error {
	if r.raft.State() != raft.Leader {
		return ErrNotLeader
	}
	return r.await(r.raft.LeadershipTransferToServer(raft.ServerID(node), raft.ServerAddress(node)))
}

// StartElection makes a node that has never had a leader start an election now, without waiting for
// the heartbeat timeout.
func (r *Replica) StartElection() error {
	r.checkpointMu.Lock()
	defer r.checkpointMu.Unlock()
	config := r.raft.ReloadableConfig()
	config.HeartbeatTimeout-- // Raft checks a shortened timeout immediately
	return r.raft.ReloadConfig(config)
}

// leadershipLoop tracks leadership changes, and shuts Raft down after a fatal error.
func (r *Replica) leadershipLoop() {
	tick := time.NewTicker(r.cfg.HeartbeatTimeout) // retries a barrier that failed while the node stayed leader
	defer tick.Stop()
	for {
		select {
		case <-r.raft.LeaderCh():
			r.updateLeadership()
		case <-tick.C:
			if r.leading.Load() != (r.raft.State() == raft.Leader) {
				r.updateLeadership()
			}
		case <-r.latch.Done(): // peers must not wait for this node while Exit ends the process
			r.leading.Store(false)
			if err := r.shutdownRaft(); err != nil {
				r.cfg.Log.Error("cannot shut down Raft", "error", err)
			}
			return
		case <-r.closing:
			return
		}
	}
}

// updateLeadership sets r.leading from Raft's state. In each new term, even a reelected leader must
// first apply all committed entries.
func (r *Replica) updateLeadership() {
	term := r.raft.CurrentTerm()
	if r.Leading() && term == r.leadership.Load().term {
		return // the ticker has already handled this election
	}
	r.leading.Store(false)
	r.leadership.Store(&leadership{term, time.Now()})
	r.leading.Store(r.raft.State() == raft.Leader && r.await(r.raft.Barrier(0)) == nil && !r.diskStalled.Load())
	if r.leading.Load() {
		r.cfg.Log.Info("this node is the leader", "term", term)
	}
}

// ReadBarrier waits until the local state contains every entry that any node had applied when the
// call began. It returns false if this node is not the leader. Leading is not enough for that
// guarantee: a suspended leader may have been replaced, and a follower may apply an entry before
// the leader does. ReadBarrier confirms leadership with a quorum and writes nothing to the log.
func (r *Replica) ReadBarrier() bool {
	if _, ok := r.ConfirmLeadership(); !ok {
		return false
	}
	for committed := r.raft.CommitIndex(); r.Leading(); time.Sleep(time.Millisecond) {
		// Raft's internal entries, such as barriers, never reach the FSM.
		if r.fsm.Index() >= committed || r.progress.isIdle() {
			return r.Leading()
		}
	}
	return false
}

// leadership is a term, and a time at which that term had begun.
type leadership struct {
	term  uint64
	since time.Time
}

// ConfirmLeadership confirms with a quorum that this node was the leader when the call began. It
// returns a time, with a monotonic reading, since which no other node has been able to do so.
func (r *Replica) ConfirmLeadership() (since time.Time, ok bool) {
	if !r.Leading() {
		return since, false
	}
	l, began := r.leadership.Load(), time.Now()
	// VerifyLeader sends heartbeats at once. Its success proves nothing, because it also counts
	// learners and responses to earlier requests.
	if r.awaitUnless(r.raft.VerifyLeader(), r.watchdog.Stalled()) != nil {
		return since, false
	}
	for ; r.Leading() && r.raft.CurrentTerm() == l.term; time.Sleep(time.Millisecond) {
		if isConfirmed(r.servers(), r.transport, r.cfg.Node, l.term, began) {
			return l.since, true
		}
	}
	return since, false // without a quorum, Raft steps down after Config.LeaderLease
}

// isConfirmed reports whether a majority of the voters have accepted the node self as the leader of term,
// in response to requests that were sent after the given time.
func isConfirmed(servers []raft.Server, t *transport.Transport, self string, term uint64, after time.Time) bool {
	voters, confirmed := 0, 0
	for _, server := range servers {
		if server.Suffrage != raft.Voter {
			continue
		}
		voters++
		f, known := t.Follower(string(server.ID), term)
		if string(server.ID) == self || known && f.ConfirmedAt.After(after) {
			confirmed++
		}
	}
	return confirmed > voters/2
}
