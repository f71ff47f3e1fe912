package replica

import "time"

// ReadBarrier reports whether the state now holds all that any node had applied when the
// call began. To lead is not enough: a leader that was suspended may have a successor,
// and a follower may apply an entry first. It waits for a majority's word and for what
// is committed, and writes nothing.
func (r *Replica) ReadBarrier() bool {
	if !r.Leading() || r.awaitUnless(r.raft.VerifyLeader(), r.watch.stalls()) != nil {
		return false
	}
	for committed := r.raft.CommitIndex(); r.Leading(); time.Sleep(time.Millisecond) {
		// The machine never sees raft's own entries, such as a barrier.
		if r.machine.index.Load() >= committed || r.progress.idle() {
			return r.Leading()
		}
	}
	return false
}
