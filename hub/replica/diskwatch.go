package replica

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	stallTicks      = 10 // watchdog ticks per Config.DiskStall
	stallExitFactor = 6  // multiple of Config.DiskStall after which the node stops
	probeFile       = "probe"
)

// checkStall is one tick of the disk watchdog. It gives up leadership when a write
// stalls, and stops the node if the stall lasts. A stalled disk blocks Raft's main
// loop but not its heartbeats, so the node would otherwise remain leader while
// nothing is committed (raft#503).
func (r *Replica) checkStall() {
	op, ticks := r.watchdog.Tick()
	stalled := ticks >= stallTicks
	if stalled && !r.diskStalled.Swap(true) {
		r.cfg.Log.Error("the disk is not responding; giving up leadership", "write", op, "for", r.cfg.DiskStall)
		r.leading.Store(false)
		r.watchdog.SetStalled(true)
		go r.requestElection() // bounded by the RPC timeout
	}
	if !stalled && r.diskStalled.Swap(false) {
		r.watchdog.SetStalled(false)
		r.cfg.Log.Warn("the disk is responding again")
	}
	if ticks >= stallTicks*stallExitFactor {
		r.latch.Trip(fmt.Errorf("%w: %s took longer than %s", disk.ErrStalled, op, stallExitFactor*r.cfg.DiskStall))
	}
}

// requestElection asks a peer to start an election now. Raft's own leadership transfer needs the
// main loop, which the stalled write blocks. If no peer responds, they elect a leader after their
// timeout, because this node sends no heartbeats during a stall.
func (r *Replica) requestElection() {
	if r.raft.State() != raft.Leader {
		return
	}
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(r.cfg.Node), Addr: []byte(r.cfg.Node),
	}}
	peers, term := r.otherVoters(), r.raft.CurrentTerm()
	slices.SortStableFunc(peers, func(a, b raft.Server) int { // a lagging peer cannot win
		fa, _ := r.transport.Follower(string(a.ID), term)
		fb, _ := r.transport.Follower(string(b.ID), term)
		return cmp.Compare(fb.MatchIndex, fa.MatchIndex)
	})
	for _, peer := range peers {
		if r.transport.TimeoutNow(peer.ID, peer.Address, request, &raft.TimeoutNowResponse{}) == nil {
			r.cfg.Log.Info("asked a peer to take over leadership", "node", string(peer.ID))
			return
		}
	}
}

// probeDisk periodically syncs one byte, so that the watchdog also detects a stall
// while the log is idle.
func (r *Replica) probeDisk() {
	file, err := os.OpenFile(filepath.Join(r.cfg.Dir, probeFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		_ = r.latch.Poison(fmt.Errorf("probe the disk: %w", err))
		return
	}
	defer file.Close()
	r.every(r.cfg.DiskStall, func() {
		end := r.watchdog.Begin("sync the probe file")
		_, err := file.WriteAt([]byte{1}, 0)
		if err == nil {
			err = file.Sync()
		}
		end()
		if err != nil && !errors.Is(err, syscall.ENOSPC) { // disk.Volume handles a full disk
			_ = r.latch.Poison(fmt.Errorf("probe the disk: %w", err))
		}
	})
}

// watchFreeSpace monitors the volume and transfers leadership while space is low. Nodes do not
// report their free space, so it tries the peers in turn; a peer that is also low passes leadership
// on. After each unsuccessful round it backs off.
func (r *Replica) watchFreeSpace() {
	backoff := retry.Backoff{Min: 20 * time.Second, Max: 10 * time.Minute}
	next, attempts := time.Time{}, 0
	r.every(r.cfg.spaceInterval, func() {
		r.volume.Refresh()
		if r.volume.Level() == disk.LevelOK {
			backoff.Reset()
			next, attempts = time.Time{}, 0
			return
		}
		peers := r.otherVoters()
		if len(peers) == 0 || !r.leading.Load() || time.Now().Before(next) {
			return
		}
		peer := peers[attempts%len(peers)]
		if attempts++; attempts%len(peers) == 0 {
			next = time.Now().Add(backoff.Next())
		}
		if err := r.await(r.raft.LeadershipTransferToServer(peer.ID, peer.Address)); err != nil {
			r.cfg.Log.Warn("the disk is almost full, but the leadership transfer failed", "node", string(peer.ID), "error", err)
		}
	})
}
