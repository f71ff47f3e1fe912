//go:build servers && long

package hub_test

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/wire"
)

// smallVolume mounts a tmpfs of the given size, which requires root. If that fails, the test is
// skipped; CI treats the skip as a failure.
func smallVolume(t *testing.T, bytes int) string {
	t.Helper()
	dir := t.TempDir()
	mount := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%d", bytes), "tmpfs", dir)
	if out, err := mount.CombinedOutput(); err != nil {
		t.Skipf("cannot mount a small volume (%v: %s); run as root", err, strings.TrimSpace(string(out)))
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "-l", dir).CombinedOutput(); err != nil {
			t.Errorf("umount: %v: %s", err, out)
		}
	})
	return dir
}

// bulkPublisher publishes ops with large values and tracks the last acknowledged one.
type bulkPublisher struct {
	t      *testing.T
	c      *hubtest.Cluster
	acked  crdt.Seq
	client *wire.Client
	epoch  crdt.Epoch
}

const (
	bulkOps        = 16
	bulkValueBytes = 60 << 10
)

// publish sends the next batch. It returns the reason for a rejection, or "" if the batch was
// applied.
func (b *bulkPublisher) publish() wire.Reason {
	b.t.Helper()
	next := batch(acme, b.epoch, b.acked+1, bulkOps)
	for i := range next.Ops {
		next.Ops[i].Value = crdt.Plain(value.Text(strings.Repeat("x", bulkValueBytes)))
	}
	result, err := publishOnce(b.t.Context(), b.client, next)
	if err != nil {
		return wire.ReasonOf(err)
	}
	for _, r := range result.Results {
		if r.Outcome != wire.OutcomeApplied {
			return r.Reason
		}
	}
	b.acked += bulkOps
	return ""
}

// checkNothingLost checks that every acknowledged op is in the state.
func (b *bulkPublisher) checkNothingLost() {
	b.t.Helper()
	authors := b.c.Leader().Hub().State().Authors("tickets", "acme", "main")
	if len(authors) != 1 || authors[0].Applied < b.acked {
		b.t.Fatalf("ops up to %d were acked, the state has %+v", b.acked, authors)
	}
	client := b.c.Client(b.c.Leader(), acme)
	seen := collect(b.t, client, crdt.Position{}, headOf(b.t, b.c))
	if len(seen) < int(b.acked) {
		b.t.Fatalf("the feed shows %d ops, %d were acked", len(seen), b.acked)
	}
}

// fillVolume appends to an unrelated file on the volume until it has written the given size or the
// volume is full.
func fillVolume(t *testing.T, dir string, bytes int64) {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(dir, "filler"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := io.Copy(file, io.LimitReader(zeros{}, bytes)); err != nil && !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
}

func freeBytes(t *testing.T, dir string) int64 {
	t.Helper()
	free, _, err := atomicfile.Space(dir)
	if err != nil {
		t.Fatal(err)
	}
	return free
}

func freeVolume(t *testing.T, dir string) {
	t.Helper()
	if err := os.Remove(filepath.Join(dir, "filler")); err != nil {
		t.Fatal(err)
	}
}

// As the disk fills up, ops are refused with a code. When another program takes the remaining
// space, the node truncates its ballast, a placeholder file, to keep the database usable. Feeds are
// served throughout, writes resume once there is space, and no acknowledged op is lost, even across
// a restart on the full disk.
func TestDiskFillsUp(t *testing.T) {
	dir := smallVolume(t, 228<<20)
	fillVolume(t, dir, 128<<20)
	ballast := filepath.Join(dir, "hub", "ballast")
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) {
		cfg.Dir = filepath.Join(dir, "hub")
		cfg.Sizes.Reserve, cfg.Sizes.Ballast = 0, 12<<20 // the default reserve, about 46 MiB here, has room for a compaction
		cfg.Sizes.Checkpoint, cfg.Sizes.TrailingLog = 2<<20, 4<<20
		cfg.Timing.CheckpointInterval = time.Second
		cfg.Limits.SiteStoredBytes = 1 << 30 // the default keeps one site from filling the volume
	})
	node := c.Leader()
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	if info, err := os.Stat(ballast); err != nil || info.Sys().(*syscall.Stat_t).Blocks*512 < 12<<20 {
		t.Fatalf("the ballast is missing or sparse: %v, %v", info, err)
	}
	b := &bulkPublisher{t: t, c: c, client: c.Client(node, acme), epoch: epochOf(c)}
	fillUp := func() {
		t.Helper()
		hubtest.Eventually(t, "refusal", func() bool { return b.publish() == wire.ReasonHubDiskLow })
	}
	fillUp()
	if b.acked < 10*bulkOps {
		t.Errorf("refused after %d ops of 60 KiB with 40 MiB free", b.acked)
	}
	b.checkNothingLost()

	// Wait for a checkpoint or a compaction that started earlier, because the next step takes all space,
	// including the ballast's. A compaction without room would wait, and keep the database open in this process.
	freeVolume(t, dir)
	if err := node.Hub().Checkpoint(); err != nil && !errors.Is(err, disk.ErrLow) {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the end of compactions", func() bool {
		before := freeBytes(t, dir)
		time.Sleep(time.Second)
		return freeBytes(t, dir) == before
	})
	hubtest.Eventually(t, "full disk", func() bool {
		fillVolume(t, dir, math.MaxInt64)
		info, err := os.Stat(ballast)
		return err == nil && info.Size() < 12<<20 && node.Hub().Status().Disk.Level == disk.LevelReadOnly
	})
	fillVolume(t, dir, math.MaxInt64) // take the space that the ballast released
	if reason := b.publish(); reason != wire.ReasonHubDiskLow {
		t.Errorf("on a full disk a batch got %q", reason)
	}
	if err := node.Hub().Checkpoint(); !errors.Is(err, disk.ErrLow) {
		t.Errorf("a checkpoint on a full disk: %v", err)
	}
	b.checkNothingLost()
	if err := node.FatalError(); err != nil {
		t.Fatalf("the node stopped itself: %v", err)
	}
	if got := gauge(t, node.Hub(), "entente_hub_disk_space_level"); got != 2 {
		t.Errorf("entente_hub_disk_space_level is %v", got)
	}

	if err := node.Stop(); err != nil {
		t.Fatalf("stopping on a full disk: %v", err)
	}
	freeVolume(t, dir)
	c.Restart(node)
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	b.checkNothingLost()
	before := b.acked
	hubtest.Eventually(t, "ops to be accepted again", func() bool { return b.publish() == "" })
	hubtest.Eventually(t, "a new ballast", func() bool {
		info, err := os.Stat(ballast)
		return err == nil && info.Size() == 12<<20
	})
	b.checkNothingLost()
	if b.acked <= before {
		t.Error("nothing was acked")
	}
}

// If the log has a volume of its own, the space reserve does not cover it. The node then stops itself when
// the log cannot create its next segment. No acknowledged op is lost, and the node starts again once there is space.
func TestNodeStopsWhenLogHasNoSpace(t *testing.T) {
	dir, data := smallVolume(t, 24<<20), t.TempDir()
	if err := os.Symlink(dir, filepath.Join(data, disk.LogDir)); err != nil {
		t.Fatal(err)
	}
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) {
		cfg.Dir = data
		cfg.Sizes.Checkpoint, cfg.Timing.CheckpointInterval = 1<<30, time.Hour // a checkpoint would shorten the log
	})
	node := c.Leader()
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	b := &bulkPublisher{t: t, c: c, client: c.Client(node, acme), epoch: epochOf(c)}
	hubtest.Eventually(t, "the node to stop itself", func() bool { b.publish(); return node.FatalError() != nil })
	if err := node.FatalError(); !errors.Is(err, failstop.ErrStopped) {
		t.Errorf("the node ended with %v", err)
	}
	if b.acked == 0 {
		t.Error("nothing was acked")
	}
	node.Kill()
	mount := exec.Command("mount", "-o", fmt.Sprintf("remount,size=%d", 96<<20), dir)
	if out, err := mount.CombinedOutput(); err != nil {
		t.Fatalf("remount: %v: %s", err, out)
	}
	c.Restart(node)
	hubtest.Eventually(t, "readiness", func() bool { return node.Hub().Readyz() == nil })
	b.checkNothingLost()
	hubtest.Eventually(t, "ops to be accepted again", func() bool { return b.publish() == "" })
}
