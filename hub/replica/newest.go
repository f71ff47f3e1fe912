package replica

import "time"

// ReadBarrier waits until the local state contains every entry that any node had applied when the
// call began. It returns false if this node is not the leader. Leading is not enough for that
// guarantee: a suspended leader may have been replaced, and a follower may apply an entry before
// the leader does. ReadBarrier confirms leadership with a quorum and writes nothing to the log.
func (r *Replica) ReadBarrier() bool {
	if !r.Leading() || r.awaitUnless(r.raft.VerifyLeader(), r.watchdog.stalls()) != nil {
		return false
	}
	for committed := r.raft.CommitIndex(); r.Leading(); time.Sleep(time.Millisecond) {
		// Raft's internal entries, such as barriers, never reach the FSM.
		if r.fsm.index.Load() >= committed || r.progress.isIdle() {
			return r.Leading()
		}
	}
	return false
}
