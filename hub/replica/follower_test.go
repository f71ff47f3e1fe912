package replica

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/fsm"
	"github.com/entente-sync/entente/hub/replica/transport"
)

// The log of a scriptedLeader has entries up to lastEntry, and snapshots at two of them.
const (
	olderSnapshot = 8
	newerSnapshot = 12
	lastEntry     = 20
)

// scriptedLeader acts as n1, the leader of a cluster in which only the follower n2 runs. It sends
// only the messages that the test asks for.
type scriptedLeader struct {
	*cluster
	transport *transport.Transport
	term      uint64
	log       []*raft.Log       // by index
	snapshots map[uint64][]byte // by index
	ops       crdt.Seq          // published in log
}

// newScriptedLeader records the log and the snapshots of a real node, and starts the follower.
func newScriptedLeader(t *testing.T, configure func(*Config)) *scriptedLeader {
	t.Helper()
	l := &scriptedLeader{term: 9, log: []*raft.Log{{}}, snapshots: map[uint64][]byte{}}
	l.record(newStableCluster(t, 1, func(cfg *Config) { cfg.AuditInterval, cfg.CheckpointInterval = time.Hour, time.Hour }))
	l.cluster = prepareCluster(t, 3, func(cfg *Config) {
		cfg.HeartbeatTimeout, cfg.RPCTimeout, cfg.CheckpointInterval = time.Hour, testTimeout, time.Hour
		if configure != nil {
			configure(cfg)
		}
	})
	listener, err := l.listen("n1")
	l.must(err)
	l.transport = transport.New(transport.Config{
		Node: "n1", Listener: listener, AddressOf: l.address, Security: securityOf(t, l.ca, "n1"), RPCTimeout: testTimeout,
		Log: slog.New(slog.DiscardHandler), RaftLog: hclog.NewNullLogger(),
	})
	t.Cleanup(func() { l.transport.Close() })
	l.must(l.start("n2"))
	return l
}

func (l *scriptedLeader) record(source *cluster) {
	l.cluster = source
	source.bootstrap()
	r := source.leader()
	for r.raft.LastIndex() < lastEntry {
		l.ops++
		source.publish(l.ops, 1)
		if index := r.raft.LastIndex(); index == olderSnapshot || index == newerSnapshot {
			l.must(r.Checkpoint())
			_, data, err := r.fsm.Snapshots.OpenNewest()
			l.must(err)
			l.snapshots[index], err = io.ReadAll(data)
			l.must(err)
			l.must(data.Close())
		}
	}
	for index := uint64(1); index <= lastEntry; index++ {
		l.log = append(l.log, &raft.Log{})
		l.must(r.log.GetLog(index, l.log[index]))
	}
	source.stop("n1")
}

func (l *scriptedLeader) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *scriptedLeader) follower() *Replica { return l.nodes["n2"] }

// restartFollower calls whileStopped, if it is not nil, between the stop and the start.
func (l *scriptedLeader) restartFollower(whileStopped func()) {
	l.t.Helper()
	l.stop("n2")
	l.transport.CloseStreams()
	if whileStopped != nil {
		whileStopped()
	}
	l.must(l.start("n2"))
}

func (*scriptedLeader) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n1"), Addr: []byte("n1")}
}

// send sends the entries that follow previous, and fails the test unless the follower accepts them.
func (l *scriptedLeader) send(previous uint64, entries []*raft.Log, committed uint64) {
	l.t.Helper()
	var response raft.AppendEntriesResponse
	l.must(l.transport.AppendEntries("n2", "n2", &raft.AppendEntriesRequest{
		RPCHeader: l.header(), Term: l.term, PrevLogEntry: previous, PrevLogTerm: l.log[previous].Term,
		Entries: entries, LeaderCommitIndex: committed,
	}, &response))
	if !response.Success {
		l.t.Fatalf("the follower, at entry %d, rejected the entries after %d", response.LastLog, previous)
	}
}

// sendLog sends and commits the entries after previous, up to last.
func (l *scriptedLeader) sendLog(previous, last uint64) {
	l.t.Helper()
	l.send(previous, l.log[previous+1:last+1], last)
}

// sendAbandoned fills the follower's log, up to last, with entries of an earlier leader that were never committed.
func (l *scriptedLeader) sendAbandoned(last uint64) {
	l.t.Helper()
	var entries []*raft.Log
	for index := uint64(2); index <= last; index++ {
		entries = append(entries, &raft.Log{Index: index, Term: 1, Type: raft.LogNoop})
	}
	l.send(1, entries, 1)
}

// offerSnapshot sends data as the snapshot that ends at the given entry.
func (l *scriptedLeader) offerSnapshot(index, term uint64, data []byte) (response raft.InstallSnapshotResponse, err error) {
	err = l.transport.InstallSnapshot("n2", "n2", &raft.InstallSnapshotRequest{
		RPCHeader: l.header(), SnapshotVersion: 1, Term: l.term, LastLogIndex: index, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(transport.Voters(l.names...)), ConfigurationIndex: 1, Size: int64(len(data)),
	}, &response, bytes.NewReader(data))
	return response, err
}

// sendSnapshot fails the test unless the follower acknowledges the snapshot and keeps no copy of it.
func (l *scriptedLeader) sendSnapshot(index uint64) {
	l.t.Helper()
	if response, err := l.offerSnapshot(index, l.log[index].Term, l.snapshots[index]); err != nil || !response.Success {
		l.t.Fatalf("the snapshot at entry %d was not acknowledged: %v", index, err)
	}
	l.wantNoReceivedSnapshot()
}

func (l *scriptedLeader) wantNoReceivedSnapshot() {
	l.t.Helper()
	if _, err := os.Stat(filepath.Join(l.dirs["n2"], disk.SnapshotsDir, fileData)); !os.IsNotExist(err) {
		l.t.Errorf("the follower still has the received snapshot (%v)", err)
	}
}

// wantLast checks that Raft and the follower's files agree on the last entry.
func (l *scriptedLeader) wantLast(want uint64) {
	l.t.Helper()
	r := l.follower()
	last, err := r.log.LastIndex()
	l.must(err)
	var newest uint64
	if meta := r.fsm.Snapshots.Newest(); meta != nil {
		newest = meta.Index
	}
	if stored := max(last, newest); stored != want || r.raft.LastIndex() != want {
		l.t.Fatalf("the follower has stored entry %d and reports %d, want %d", stored, r.raft.LastIndex(), want)
	}
}

// finish sends the log after previous, and checks that the follower has all of it, also after a restart.
func (l *scriptedLeader) finish(previous uint64) {
	l.t.Helper()
	l.sendLog(previous, lastEntry)
	l.waitConverged(l.ops)
	l.restartFollower(nil)
	l.wantLast(lastEntry)
	l.sendLog(lastEntry, lastEntry)
	l.waitConverged(l.ops)
	l.must(l.exited("n2"))
}

// A leader repeats a message whose response it did not get, and a message can arrive late.
func TestFollowerAcknowledgesWhatItHas(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]func(*scriptedLeader){
		"the same snapshot": func(l *scriptedLeader) {
			l.sendSnapshot(newerSnapshot)
			l.sendSnapshot(newerSnapshot)
			l.finish(newerSnapshot)
		},
		"the same snapshot after a restart": func(l *scriptedLeader) {
			l.sendSnapshot(newerSnapshot)
			l.restartFollower(nil)
			l.sendSnapshot(newerSnapshot)
			l.finish(newerSnapshot)
		},
		"an older snapshot": func(l *scriptedLeader) {
			l.sendSnapshot(newerSnapshot)
			l.sendSnapshot(olderSnapshot)
			l.wantLast(newerSnapshot)
			l.finish(olderSnapshot)
		},
		"a snapshot of the start of its log": func(l *scriptedLeader) {
			l.sendLog(1, newerSnapshot+3)
			l.sendSnapshot(newerSnapshot)
			l.wantLast(newerSnapshot + 3) // the leader has counted these entries
			l.finish(newerSnapshot + 3)
		},
		"the first entries after a snapshot": func(l *scriptedLeader) {
			l.sendSnapshot(newerSnapshot)
			l.sendLog(newerSnapshot, newerSnapshot+2)
			l.finish(newerSnapshot)
		},
		"entries that its snapshot contains": func(l *scriptedLeader) {
			l.sendSnapshot(newerSnapshot)
			l.sendLog(0, 4)
			l.sendLog(4, newerSnapshot)
			l.wantLast(newerSnapshot)
			l.finish(newerSnapshot - 1)
		},
	} {
		t.Run(name, func(t *testing.T) { script(newScriptedLeader(t, nil)) })
	}
}

// A former leader may have entries that were never committed, also beyond the new leader's snapshot.
func TestSnapshotReplacesAbandonedEntries(t *testing.T) {
	t.Parallel()
	for name, last := range map[string]uint64{"shorter": newerSnapshot - 1, "as long": newerSnapshot, "longer": newerSnapshot + 4} {
		t.Run(name, func(t *testing.T) {
			l := newScriptedLeader(t, nil)
			l.sendAbandoned(last)
			l.sendSnapshot(newerSnapshot)
			l.wantLast(newerSnapshot)
			l.finish(newerSnapshot)
		})
		t.Run(name+", after a crash", func(t *testing.T) {
			l := newScriptedLeader(t, nil)
			l.sendAbandoned(last)
			l.restartFollower(func() {
				meta := &raft.SnapshotMeta{Index: newerSnapshot, Term: l.log[newerSnapshot].Term, Configuration: transport.Voters(l.names...)}
				storeSnapshot(t, l.dirs["n2"], meta, bytes.NewReader(l.snapshots[newerSnapshot]))
			})
			l.wantLast(newerSnapshot)
			l.finish(newerSnapshot)
		})
	}
}

// storeSnapshot writes a snapshot into a stopped node's directory, as if the node had crashed after
// receiving it and before installing it.
func storeSnapshot(t *testing.T, dir string, meta *raft.SnapshotMeta, data io.Reader) {
	t.Helper()
	to, err := fsm.OpenSnapshotStore(filepath.Join(dir, disk.SnapshotsDir), nil, disk.Unmonitored())
	if err != nil {
		t.Fatal(err)
	}
	sink, err := to.Create(1, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(sink, data); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
}

// A follower claims no entry of a snapshot that it has not installed.
func TestFailedSnapshotIsNotAcknowledged(t *testing.T) {
	t.Parallel()
	wantRefusal := func(l *scriptedLeader, index, term uint64, data []byte) {
		l.t.Helper()
		if response, err := l.offerSnapshot(index, term, data); err == nil && response.Success {
			l.t.Fatal("the snapshot was acknowledged")
		}
		l.wantNoReceivedSnapshot()
	}
	t.Run("damaged", func(t *testing.T) {
		l := newScriptedLeader(t, nil)
		l.sendAbandoned(newerSnapshot + 4)
		wantRefusal(l, newerSnapshot, l.log[newerSnapshot].Term, []byte("damaged"))
		l.wantLast(newerSnapshot - 1)
		l.finish(1)
	})
	t.Run("no space to install it", func(t *testing.T) {
		var free atomic.Int64
		free.Store(500 << 20)
		l := newScriptedLeader(t, func(cfg *Config) {
			cfg.Sizes.Reserve = 100 << 20
			cfg.Space = func(dir string) (int64, int64, error) {
				if _, err := os.Stat(filepath.Join(dir, disk.SnapshotsDir, fileData)); err == nil {
					return free.Load(), 1000 << 20, nil
				}
				return 500 << 20, 1000 << 20, nil
			}
		})
		free.Store(0)
		wantRefusal(l, newerSnapshot, l.log[newerSnapshot].Term, l.snapshots[newerSnapshot])
		l.wantLast(1)
		free.Store(500 << 20)
		l.sendSnapshot(newerSnapshot)
		l.finish(newerSnapshot)
	})
	t.Run("of another history", func(t *testing.T) {
		l := newScriptedLeader(t, nil)
		l.sendSnapshot(newerSnapshot)
		wantRefusal(l, olderSnapshot, l.term, l.snapshots[olderSnapshot])
		wantRefusal(l, newerSnapshot, 1, l.snapshots[newerSnapshot])
		l.finish(newerSnapshot)
	})
	t.Run("from a former leader", func(t *testing.T) {
		l := newScriptedLeader(t, nil)
		l.sendSnapshot(olderSnapshot)
		l.term--
		for index, data := range l.snapshots {
			if response, err := l.offerSnapshot(index, l.log[index].Term, data); err != nil || response.Success || response.Term != l.term+1 {
				t.Errorf("snapshot at entry %d: %+v, %v; want a refusal that names the newer term", index, response, err)
			}
		}
		l.wantLast(olderSnapshot)
	})
}

// A leader reads its commit index later than its entries, so the index can lie beyond them. The
// follower's own entries up to that index may be abandoned ones.
func TestFollowerCommitsOnlyMatchingEntries(t *testing.T) {
	t.Parallel()
	l := newScriptedLeader(t, nil)
	l.sendAbandoned(olderSnapshot)
	l.send(1, nil, olderSnapshot)
	if committed := l.follower().raft.CommitIndex(); committed != 1 {
		t.Fatalf("the follower has committed entry %d, want 1", committed)
	}
	l.finish(1)
}
