package recovery

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/replica/fsm"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/store"
)

// ErrInUse reports that a node is running on the directory.
var ErrInUse = errors.New("a node is running on this directory")

// Member is a node in a Survivor's membership.
type Member struct {
	Node  string
	Voter bool
}

// Survivor is the locked data directory of a stopped node. Opening it makes the same crash repairs
// as starting the node, and no other changes. It is not safe for concurrent use.
type Survivor struct {
	// Members is the latest membership in the node's log, committed or not.
	Members []Member
	// Term is the node's current term. LastIndex and LastTerm identify its last log entry.
	Term, LastIndex, LastTerm uint64
	// State is the newest checkpoint. It is known to be committed; later log entries may not be. It can be
	// used until Close, which discards its changes.
	State *state.Machine

	dir        string
	checkpoint uint64       // log index of the checkpoint
	log        *raftlog.Log // nil after Close
	fsm        *fsm.FSM
}

// OpenSurvivor opens dir. It returns fsm.ErrNoState if dir holds no node. The caller must Close the
// result.
func OpenSurvivor(dir string, memTableBytes int64) (*Survivor, error) {
	if err := CheckFormat(dir); err != nil {
		return nil, err
	}
	if err := CheckComplete(dir); err != nil {
		return nil, err
	}
	if !exists(filepath.Join(dir, disk.LogDir)) || !exists(filepath.Join(dir, disk.StateDir)) {
		return nil, fmt.Errorf("%w: %s", fsm.ErrNoState, dir)
	}
	// Probe the store's lock first: it fails at once, whereas the log's lock would block forever.
	probe, err := store.Open(filepath.Join(dir, disk.StateDir), store.Options{MemTableBytes: memTableBytes})
	if errors.Is(err, store.ErrLocked) {
		return nil, fmt.Errorf("%w: %s: %w", ErrInUse, dir, err)
	}
	if err == nil {
		err = probe.Close()
	}
	if err != nil {
		return nil, err
	}
	s := &Survivor{dir: dir}
	if err := s.open(memTableBytes); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Survivor) open(memTableBytes int64) (err error) {
	if s.log, err = raftlog.Open(filepath.Join(s.dir, disk.LogDir), raftlog.Options{}); err != nil {
		return fmt.Errorf("open the log in %s: %w", s.dir, err)
	}
	s.fsm, err = fsm.Open(state.New(), fsm.Options{
		Dir: s.dir, MemTableBytes: memTableBytes, Latch: failstop.New(func(error) {}), Volume: disk.Unmonitored(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return fmt.Errorf("open the state in %s: %w", s.dir, err)
	}
	if err := s.log.DropIfSuperseded(s.fsm.Snapshots.Checkpoint()); err != nil {
		return err
	}
	s.State, s.checkpoint = s.fsm.State, s.fsm.State.Index()
	if meta := s.fsm.Snapshots.Newest(); meta != nil {
		s.LastIndex, s.LastTerm = meta.Index, meta.Term
		s.setMembers(meta.Configuration)
	}
	if s.Term, err = s.log.Stable.CurrentTerm(); err != nil {
		return err
	}
	err = s.scanLog(1, func(entry *raft.Log) error {
		s.LastIndex, s.LastTerm = entry.Index, entry.Term
		if entry.Type == raft.LogConfiguration {
			s.setMembers(raft.DecodeConfiguration(entry.Data))
		}
		return nil
	})
	s.Term = max(s.Term, s.LastTerm)
	return err
}

func (s *Survivor) setMembers(c raft.Configuration) {
	s.Members = nil
	for _, m := range c.Servers {
		s.Members = append(s.Members, Member{Node: string(m.ID), Voter: m.Suffrage == raft.Voter})
	}
}

// ReplayLog calls visit for every command entry after the checkpoint, in order.
func (s *Survivor) ReplayLog(visit func(index uint64, e command.Entry) error) error {
	return s.scanLog(s.checkpoint+1, func(entry *raft.Log) error {
		if entry.Type != raft.LogCommand {
			return nil
		}
		decoded, err := command.Decode(entry.Data)
		if err != nil {
			return fmt.Errorf("entry %d: %w", entry.Index, err)
		}
		return visit(entry.Index, decoded)
	})
}

// scanLog calls visit for every log entry from the given index on.
func (s *Survivor) scanLog(from uint64, visit func(*raft.Log) error) error {
	first, last, err := s.log.Bounds()
	if err != nil {
		return err
	}
	for i := max(first, from, 1); i <= last; i++ {
		var entry raft.Log
		if err := s.log.GetLog(i, &entry); err != nil {
			return err
		}
		if err := visit(&entry); err != nil {
			return err
		}
	}
	return nil
}

// Close releases the directory. It is idempotent.
func (s *Survivor) Close() error {
	var errs []error
	if s.fsm != nil {
		errs = append(errs, s.fsm.Close())
	}
	if s.log != nil {
		errs = append(errs, s.log.Close())
	}
	s.fsm, s.log = nil, nil
	return errors.Join(errs...)
}
