package replica

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// checkpointLoop writes a checkpoint after CheckpointBytes of commands, and at least every
// CheckpointInterval if the state has changed.
func (r *Replica) checkpoint() {
	const looksPerInterval = 16
	tick := time.NewTicker(max(r.cfg.CheckpointInterval/looksPerInterval, time.Millisecond))
	defer tick.Stop()
	looks, complained := 0, false
	for {
		select {
		case <-tick.C:
		case <-r.closing:
			return
		}
		looks++
		bytes := r.fsm.dirtyBytes.Load()
		if bytes == 0 || bytes < r.cfg.CheckpointBytes && looks < looksPerInterval {
			continue
		}
		looks = 0
		err := r.Checkpoint()
		if err != nil && !complained && !errors.Is(err, raft.ErrRaftShutdown) {
			r.cfg.Log.Warn("checkpoint put off", "error", err)
		}
		complained = err != nil
	}
}

// Checkpoint writes the current state to the store and then truncates the log, keeping
// TrailingBytes of it for lagging followers.
func (r *Replica) Checkpoint() error {
	r.checkpointMu.Lock()
	defer r.checkpointMu.Unlock()
	if err := r.volume.CheckFits(r.volume.CheckpointBytes(r.fsm.dirtyBytes.Load(), r.fsm.State.CompactionBytes())); err != nil {
		return err
	}
	// Decide now whether to truncate. Only a verified checkpoint may truncate the log, however much
	// the log grows while the checkpoint is written.
	truncate := r.log.Bytes() > r.cfg.TrailingBytes
	r.fsm.verify.Store(truncate)
	config := r.raft.ReloadableConfig()
	config.TrailingLogs = keepWholeLog
	if truncate {
		config.TrailingLogs = max(1, r.log.EntriesWithin(r.cfg.TrailingBytes))
	}
	if err := r.raft.ReloadConfig(config); err != nil {
		return err
	}
	err := r.await(r.raft.Snapshot())
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		err = nil
	}
	return errors.Join(err, r.log.SaveTailHint()) // keeps the hint at or above the checkpoint
}
