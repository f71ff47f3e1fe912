//go:build servers

package replica

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
)

// writeReceivedSnapshot calls storeSnapshot with a new snapshot of from.
func writeReceivedSnapshot(t *testing.T, from *Replica, dir string) {
	t.Helper()
	if err := from.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	meta, data, err := from.fsm.Snapshots.OpenNewest()
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	storeSnapshot(t, dir, meta, data)
}

// A crash between receiving a snapshot and truncating the old log leaves a gap, after which the log
// would refuse to append.
func TestCrashBeforeTheOldLogIsRemoved(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.bootstrap()
	c.publish(1, 10)
	c.waitConverged(10)
	leader, down := c.leaderAndFollower()
	c.stop(down)
	for i := range 10 {
		c.publish(crdt.Seq(11+10*i), 10)
	}
	writeReceivedSnapshot(t, leader, c.dirs[down])
	c.publish(111, 10)
	if err := c.start(down); err != nil {
		t.Fatal(err)
	}
	c.waitConverged(120)
	c.stop(down)
	if err := c.start(down); err != nil {
		t.Fatal(err)
	}
	c.publish(121, 10)
	c.waitConverged(130)
	if err := c.exited(down); err != nil {
		t.Fatal(err)
	}
}

// A follower that stopped before it acknowledged a snapshot gets the same one again. The leader
// cannot make a newer one without a majority.
func TestFollowerRejoinsAfterRepeatedSnapshot(t *testing.T) {
	c := newStableCluster(t, 3, func(cfg *Config) { cfg.Sizes.TrailingLog, cfg.CheckpointInterval = 1, time.Hour })
	c.bootstrap()
	c.stop("n2")
	c.publish(1, 4)
	if _, err := c.leader().log.Seal(); err != nil { // raft-wal still reads the truncated entries of its newest file
		t.Fatal(err)
	}
	c.publish(5, 1)
	writeReceivedSnapshot(t, c.leader(), c.dirs["n2"])
	if err := c.start("n2"); err != nil {
		t.Fatal(err)
	}
	c.stop("n3")
	c.publish(6, 5)
	c.waitConverged(10)
}

// A received snapshot that is older than the checkpoint must not be installed at the next start,
// because it would roll the state back.
func TestStaleSnapshotIsDiscarded(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.bootstrap()
	c.publish(1, 10)
	old := c.leader()
	staleDir := t.TempDir()
	writeReceivedSnapshot(t, old, staleDir)
	c.publish(11, 10)
	if err := old.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	c.stop("n1")
	for _, name := range []string{fileReceived, fileData} {
		copyFile(t, filepath.Join(staleDir, "snapshots", name), filepath.Join(c.dirs["n1"], "snapshots", name))
	}
	if err := c.start("n1"); err != nil {
		t.Fatal(err)
	}
	c.publish(21, 1)
	c.waitConverged(21)
}

// A checkpoint is read back and verified only if it is meant to truncate the log. Any other
// checkpoint must not truncate it, even if the log has grown meanwhile.
func TestOnlyVerifiedCheckpointsTruncateLog(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.bootstrap()
	c.publish(1, 10)
	r := c.leader()
	if err := r.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	for i := range 10 { // as if during the checkpoint
		c.publish(crdt.Seq(11+i), 1)
	}
	if err := r.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	if first, err := r.log.FirstIndex(); err != nil || first != 1 {
		t.Fatalf("the log begins at %d, %v", first, err)
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// A node that finds a damaged received snapshot at startup discards it and continues from its own
// checkpoint and log.
func TestDamagedSnapshotIsDiscarded(t *testing.T) {
	c := newStableCluster(t, 3, nil)
	c.bootstrap()
	c.publish(1, 10)
	c.waitConverged(10)
	leader, down := c.leaderAndFollower()
	c.stop(down)
	c.publish(11, 10)
	writeReceivedSnapshot(t, leader, c.dirs[down])
	data := filepath.Join(c.dirs[down], "snapshots", fileData)
	b, err := os.ReadFile(data)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(data, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.start(down); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(data); !os.IsNotExist(err) {
		t.Errorf("the snapshot is still there: %v", err)
	}
	c.publish(21, 1)
	c.waitConverged(21)
}
