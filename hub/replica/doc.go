// Package replica replicates the hub's state across nodes with hashicorp/raft.
//
// Open starts one node. On the leader, Propose queues a command, batches it with others
// into a log entry, and returns its result once a majority has stored the entry and
// this node has applied it. State reads the result on any node. The state on disk lags
// behind the log: periodic checkpoints advance it, and a restart replays the rest.
//
// A Replica also promotes learners, audits that all nodes hold the same state, scrubs
// its disk, and gives up leadership when its disk is slow or full. On any fatal error
// it stops permanently and calls Config.Exit.
//
// The subpackages supply Raft's dependencies and work around known library issues:
// transport (network), raftlog (log, term and vote) and fsm (state machine and
// snapshots). The type follower corrects how Raft handles a leader's messages.
// disk and failstop monitor the node; recovery rebuilds its directory offline.
//
// Within hub, it may import state/..., disk, failstop, fsm, raftlog, recovery, store and transport.
package replica
