package replica

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

const (
	dirLog       = "log"
	dirState     = "state"
	dirSnapshots = "snapshots"
)

// maxLagEntries is how many committed entries a node may lack and still count as caught up.
const maxLagEntries = 64

// Replica is one node's copy of the hub's state. All methods are safe for concurrent use.
type Replica struct {
	cfg      Config
	state    *state.Machine
	fsm      *FSM
	latch    *failstop.Latch
	watchdog *stallWatch
	volume   *Volume
	raft     *raft.Raft

	meta      *metadb.BoltMetaDB
	wal       *wal.WAL
	log       *Log
	snapshots *SnapshotStore
	store     *store.Store
	transport raftTransport
	stream    *streamLayer
	marks     *peerMarks
	auditor   auditor
	scrubber  scrubber

	queue          *fairQueue
	slots          chan struct{} // semaphore for in-flight entries
	inFlight       chan inFlightEntry
	progress       progress
	leading        atomic.Bool   // elected, and all earlier entries are applied
	featureVersion atomic.Uint32 // see SetFeatureVersion
	diskStalled    atomic.Bool   // a write is stalled, so this node must not act as leader

	leaderTerm uint64 // term of the last updateLeadership; used only by leadershipLoop

	checkpointMu sync.Mutex // serializes checkpoints and reloads of the Raft configuration

	closing      chan struct{} // closed when Close begins
	stopped      chan struct{} // closed once Raft has shut down
	shutdownOnce sync.Once
	closeOnce    sync.Once
	closeErr     error
	resultsDone  chan struct{}
	loops        sync.WaitGroup
}

// Open starts a replica on cfg.Dir. If the directory is empty, it bootstraps a cluster of
// cfg.Voters. onAdvance is called with the pacts whose feeds have grown; it runs on the apply
// goroutine and must not block.
func Open(cfg Config, onAdvance func([]crdt.Pact)) (*Replica, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	cfg = cfg.WithDefaults()
	r := newReplica(cfg)
	r.SetFeatureVersion(cfg.FeatureVersion)
	if err := r.open(onAdvance); err != nil {
		return nil, withRemedy(cfg.Node, errors.Join(err, r.closeResources()))
	}
	r.loops.Go(r.proposeLoop)
	go func() { defer close(r.resultsDone); r.resultLoop() }()
	r.loops.Go(r.leadershipLoop)
	r.loops.Go(r.audits)
	r.loops.Go(r.scrub)
	r.loops.Go(r.checkpoint)
	r.loops.Go(r.tend)
	r.loops.Go(r.watchDisk)
	r.loops.Go(r.probeDisk)
	r.loops.Go(r.watchFreeSpace)
	r.loops.Go(r.refreshMarks)
	return r, nil
}

func newReplica(cfg Config) *Replica {
	return &Replica{
		cfg: cfg, state: state.New(), latch: failstop.New(func(err error) { cfg.Exit(withRemedy(cfg.Node, err)) }), watchdog: newStallWatch(), volume: newVolume(&cfg),
		queue: newQueue(cfg.QueueBytes, cfg.PactQueueBytes, cfg.PactFlightBytes), slots: make(chan struct{}, cfg.MaxInFlight),
		inFlight: make(chan inFlightEntry, cfg.MaxInFlight),
		closing:  make(chan struct{}), stopped: make(chan struct{}), resultsDone: make(chan struct{}),
	}
}

func (r *Replica) open(onAdvance func([]crdt.Pact)) error {
	if err := CheckComplete(r.cfg.Dir); err != nil {
		return err
	}
	r.cfg.vet = newCommandCheck
	if err := r.volume.Open(); err != nil {
		return fmt.Errorf("open %s: %w", r.cfg.Dir, err)
	}
	if err := r.openLog(); err != nil {
		return fmt.Errorf("open the log in %s: %w", r.cfg.Dir, err)
	}
	if err := CheckComplete(r.cfg.Dir); err != nil {
		return err
	}
	var err error
	if r.marks, err = openMarks(r.cfg.Node, r.log.Stable, r.latch); err != nil {
		return fmt.Errorf("open %s: %w", r.cfg.Dir, err)
	}
	if err := r.openState(onAdvance); err != nil {
		return fmt.Errorf("open the state in %s: %w", r.cfg.Dir, err)
	}
	return r.openRaft(r.fsm, r.snapshots)
}

func (r *Replica) openRaft(machine raft.FSM, snapshots raft.SnapshotStore) error {
	r.stream = newStreamLayer(&r.cfg, r.marks)
	r.stream.state.Store(r.state)
	r.transport = newTransport(r.stream, r.cfg.RPCTimeout, &r.diskStalled, r.cfg.Log)
	r.transport.marks = r.marks
	cache, err := raft.NewLogCache(64, r.log)
	if err != nil {
		return err
	}
	stable := r.log.Stable
	config := r.cfg.RaftConfig()
	known, err := raft.HasExistingState(cache, stable, snapshots)
	if err != nil {
		return err
	}
	if !known && len(r.cfg.Voters) > 0 {
		err := raft.BootstrapCluster(config, cache, stable, snapshots, r.transport, membership(r.cfg.Voters))
		if err != nil {
			return fmt.Errorf("found the cluster: %w", err)
		}
	}
	r.raft, err = raft.NewRaft(config, machine, cache, stable, snapshots, r.transport)
	r.stream.cluster.Store(r.raft)
	if r.marks != nil {
		r.marks.raft.Store(r.raft)
	}
	return err
}

func (r *Replica) openLog() error {
	if err := atomicfile.MakeDirs(r.cfg.Dir, dirLog, dirState, dirSnapshots); err != nil {
		return err
	}
	dir := filepath.Join(r.cfg.Dir, dirLog)
	r.meta = &metadb.BoltMetaDB{}
	if err := repairTail(dir, r.meta); err != nil {
		return fmt.Errorf("mend the newest segment: %w", err)
	}
	w, err := wal.Open(dir, wal.WithMetaStore(r.meta), wal.WithSegmentSize(r.cfg.SegmentBytes),
		wal.WithLogger(newLogger(r.cfg.Log, "raft-wal")))
	if err != nil {
		return err
	}
	r.wal = w
	r.log, err = openLogStore(r.cfg.wrapWAL(w), newStableStore(r.meta, r.latch, r.watchdog), r.latch)
	if err == nil {
		r.log.room, r.log.wrote, r.log.onSync = r.volume.CheckStore, r.volume.RecordWrite, r.cfg.OnSync
	}
	return err
}

func (r *Replica) openState(onAdvance func([]crdt.Pact)) error {
	var err error
	options := store.Options{MemTableBytes: r.cfg.MemTableBytes}
	if r.store, err = store.Open(filepath.Join(r.cfg.Dir, dirState), options); err != nil {
		return err
	}
	if r.snapshots, err = openSnapshots(filepath.Join(r.cfg.Dir, dirSnapshots), r.store); err != nil {
		return err
	}
	r.snapshots.fits = r.volume.CheckFits
	if r.auditor.dispute, err = loadDispute(r.log.Stable); err != nil {
		return err
	}
	r.fsm = &FSM{
		State: r.state, Store: r.store, Snapshots: r.snapshots, latch: r.latch, onAdvance: onAdvance, onTally: r.recordTally,
	}
	dropped, err := r.fsm.loadAtStart()
	if err != nil {
		return err
	}
	if dropped != nil {
		r.cfg.Log.Warn("a snapshot that was received before the last stop is dropped; this node asks for another if it needs one", "error", dropped)
	}
	if err := r.snapshots.checkState(r.state.Index()); err != nil {
		return err
	}
	return r.log.DropIfBefore(r.snapshots.Index())
}

// State returns the replicated state, for reading only.
func (r *Replica) State() *state.Machine { return r.state }

// Leader returns the leader's name, or "" if there is no known leader.
func (r *Replica) Leader() string {
	_, id := r.raft.LeaderWithID()
	return string(id)
}

// Leading reports whether this node is the leader and has applied all entries committed before its
// election.
func (r *Replica) Leading() bool { return r.leading.Load() && r.Leader() == r.cfg.Node }

// Status describes a replica for health checks and metrics.
type Status struct {
	Leader       string // empty if unknown
	Leading      bool
	Term         uint64
	CommitIndex  uint64
	AppliedIndex uint64
	CaughtUp     bool          // there is a leader, and at most maxLagEntries of its commits are not applied here
	Stalled      time.Duration // on the leader: how long entries have been pending without a commit
	LogBytes     int64         // size of the entries in the log
	Checkpoint   uint64        // log index of the newest checkpoint
	DiskLevel    disk.Level
	FreeBytes    int64  // see disk.Volume.FreeBytes
	DiskStalled  bool   // a write has exceeded Config.DiskStall
	Stopped      error  // the fatal error that stopped the replica, or nil
	Disputed     bool   // see ErrDisputed
	MissedAudits int    // consecutive audits in which this replica was not compared
	Mismatches   uint64 // audits that found differing digests
	QueueBytes   int    // size of the queued commands
	// PortRefusals counts the refused messages and connections of authenticated peers, by code.
	// Every code is present.
	PortRefusals map[string]uint64
	ScrubLast    time.Time // end of the last scrub that found no damage, or zero
	ScrubRows    uint64    // rows and log entries read by scrubs
	ScrubDamage  uint64    // scrubs that found damage
}

// Status returns the replica's status. Its fields are not read atomically.
func (r *Replica) Status() Status {
	s := Status{
		Leader: r.Leader(), Leading: r.Leading(), Term: r.raft.CurrentTerm(),
		CommitIndex: r.raft.CommitIndex(), AppliedIndex: r.state.Index(),
		Stalled: r.progress.stalledFor(r.cfg.Now()), LogBytes: r.log.Bytes(),
		Checkpoint: r.store.Index(), Stopped: r.latch.Err(),
		DiskLevel: r.volume.Level(), FreeBytes: r.volume.free.Load(), DiskStalled: r.diskStalled.Load(),
	}
	s.PortRefusals = r.stream.port.refusals()
	r.auditor.mu.Lock()
	s.Disputed, s.MissedAudits, s.Mismatches = r.auditor.dispute.isOpen(), r.auditor.misses, r.auditor.mismatches
	r.auditor.mu.Unlock()
	r.scrubber.mu.Lock()
	s.ScrubLast, s.ScrubRows, s.ScrubDamage = r.scrubber.last, r.scrubber.rows, r.scrubber.bad
	r.scrubber.mu.Unlock()
	s.QueueBytes = r.queue.waitingBytes()
	committed := s.CommitIndex
	if !s.Leading {
		committed = max(committed, r.stream.port.leaderCommit.Load())
	}
	s.CaughtUp = s.Leader != "" && s.CommitIndex > 0 && s.Stopped == nil &&
		max(r.fsm.index.Load(), s.AppliedIndex)+maxLagEntries >= committed
	return s
}

// TransferLeadership transfers leadership to the most up-to-date voter. It does nothing if this
// node is not the leader.
func (r *Replica) TransferLeadership() error {
	if r.raft.State() != raft.Leader {
		return nil
	}
	return r.await(r.raft.LeadershipTransfer())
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

// leadershipLoop tracks leadership changes, and shuts Raft down when the latch trips.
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
				r.cfg.Log.Error("raft does not stop", "error", err)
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
	if r.Leading() && term == r.leaderTerm {
		return // the ticker has already handled this election
	}
	r.leaderTerm = term
	r.leading.Store(false)
	r.leading.Store(r.raft.State() == raft.Leader && r.await(r.raft.Barrier(0)) == nil && !r.diskStalled.Load())
}

// Stop stops the replica with a fatal error and calls Config.Exit.
func (r *Replica) Stop(cause error) { _ = r.latch.Trip(cause) }

// shutdownRaft stops Raft and releases all goroutines that wait for it.
func (r *Replica) shutdownRaft() error {
	err := r.raft.Shutdown().Error()
	r.shutdownOnce.Do(func() { close(r.stopped) })
	return err
}

// Close stops the replica. In-flight entries complete, and queued commands are not proposed. It
// does not transfer leadership; see TransferLeadership.
func (r *Replica) Close() error {
	r.closeOnce.Do(func() {
		r.leading.Store(false)
		close(r.closing)
		select {
		case <-r.resultsDone:
		case <-time.After(r.cfg.LeaderLease + r.cfg.HeartbeatTimeout): // without a quorum, Raft has stepped down by now
		}
		err := r.shutdownRaft()
		<-r.resultsDone
		r.loops.Wait()
		if r.latch.Err() == nil {
			err = errors.Join(err, r.log.SaveTailHint(), r.marks.save(true))
		}
		r.closeErr = errors.Join(err, r.closeResources())
	})
	return r.closeErr
}

// closeResources closes whatever open has opened.
func (r *Replica) closeResources() error {
	var errs []error
	if r.transport.NetworkTransport != nil {
		errs = append(errs, r.transport.Close())
	} else {
		errs = append(errs, r.cfg.Listener.Close())
	}
	if r.store != nil {
		err := r.volume.PrepareClose()
		if err == nil {
			err = r.store.Close()
		}
		errs = append(errs, err)
	}
	if r.wal != nil {
		errs = append(errs, r.wal.Close())
	}
	if r.meta != nil {
		errs = append(errs, r.meta.Close())
	}
	return errors.Join(errs...)
}
