package replica

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
)

// ErrInUse reports that a node is running on the directory.
var ErrInUse = errors.New("a node runs on this directory")

// Survivor is the locked data directory of a stopped node. Opening it makes the same crash repairs
// as starting the node, and no other changes. It is not safe for concurrent use.
type Survivor struct {
	// Members is the latest membership in the node's log, committed or not.
	Members []Member
	// Term is the node's current term. LastIndex and LastTerm identify its last log entry.
	Term, LastIndex, LastTerm uint64
	// State is the newest checkpoint, loaded into memory. It is known to be committed; later log
	// entries may not be.
	State *state.Machine

	dir        string
	checkpoint uint64 // log index of the checkpoint
	r          *Replica
}

// OpenSurvivor opens dir. It returns ErrNoState if dir holds no node. The caller must Close the
// result.
func OpenSurvivor(dir, node string, memTableBytes int64) (*Survivor, error) {
	if err := CheckComplete(dir); err != nil {
		return nil, err
	}
	if !exists(filepath.Join(dir, dirLog)) || !exists(filepath.Join(dir, dirState)) {
		return nil, fmt.Errorf("%w: %s", ErrNoState, dir)
	}
	// Probe the store's lock first: it fails at once, whereas the log's lock would block forever.
	probe, err := store.Open(filepath.Join(dir, dirState), store.Options{MemTableBytes: memTableBytes})
	if err != nil && strings.Contains(err.Error(), "Another process is using") {
		return nil, fmt.Errorf("%w: %s: %w", ErrInUse, dir, err)
	}
	if err == nil {
		err = probe.Close()
	}
	if err != nil {
		return nil, err
	}
	cfg := Config{
		Node: node, Dir: dir, MemTableBytes: memTableBytes, Listener: noListener{}, Exit: func(error) {},
		Log: slog.New(slog.DiscardHandler), ReserveBytes: -1, BallastBytes: -1,
	}.WithDefaults()
	s := &Survivor{dir: dir, r: newReplica(cfg)}
	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Survivor) open() error {
	if err := s.r.openLog(); err != nil {
		return fmt.Errorf("open the log in %s: %w", s.dir, err)
	}
	if err := s.r.openState(nil); err != nil {
		return fmt.Errorf("open the state in %s: %w", s.dir, err)
	}
	if err := s.load(); err != nil {
		return fmt.Errorf("read the checkpoint in %s: %w", s.dir, err)
	}
	var err error
	if s.Term, err = s.r.log.Stable.GetUint64([]byte(nameCurrentTerm)); err != nil {
		return err
	}
	if newest := s.r.snapshots.checkpoint; newest != nil {
		s.LastIndex, s.LastTerm = newest.Index, newest.Term
		s.setMembers(newest.Configuration)
	}
	err = s.scanLog(1, func(entry *raft.Log) error {
		s.LastIndex, s.LastTerm = entry.Index, entry.Term
		if entry.Type == raft.LogConfiguration {
			if err := ValidateMembership(entry.Data); err != nil {
				return fmt.Errorf("entry %d: %w", entry.Index, err)
			}
			s.setMembers(raft.DecodeConfiguration(entry.Data))
		}
		return nil
	})
	s.Term = max(s.Term, s.LastTerm)
	return err
}

// load reads the checkpoint into a state that does not depend on the store.
func (s *Survivor) load() error {
	s.State = state.New()
	_, data, err := s.r.snapshots.OpenNewest()
	if errors.Is(err, ErrNoState) {
		return nil // no checkpoint yet
	}
	if err != nil {
		return err
	}
	defer data.Close()
	image, err := store.ReadSnapshot(data)
	if err != nil {
		return err
	}
	s.checkpoint = image.Meta.Index
	return s.State.Restore(image)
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
	first, err := s.r.log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.r.log.LastIndex()
	if err != nil {
		return err
	}
	for i := max(first, from, 1); i <= last; i++ {
		var entry raft.Log
		if err := s.r.log.GetLog(i, &entry); err != nil {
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
	if s.r == nil {
		return nil
	}
	err := s.r.closeResources()
	s.r = nil
	return err
}

type noListener struct{ net.Listener }

func (noListener) Close() error { return nil }
