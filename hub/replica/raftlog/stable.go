package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/state/command"
)

// Keys that the Raft library uses (see keyLastVoteTerm in its raft.go).
const (
	keyCurrentTerm   = "CurrentTerm"
	keyVoteTerm      = "LastVoteTerm"
	keyVoteCandidate = "LastVoteCand"
	keyVote          = "vote" // this package's key for term and candidate together
)

var keyLogHint = []byte("log-hint")

// ErrStableCorrupt reports a corrupt value in the stable store. The node must not start: having
// lost its vote, it could help to elect two leaders in one term.
var ErrStableCorrupt = errors.New("stored Raft term or vote is damaged")

// metaStore is raft-wal's key-value metadata database. Its writes are durable when they return.
type metaStore interface {
	GetStable(key []byte) ([]byte, error)
	SetStable(key, value []byte) error
}

// StableStore implements raft.StableStore. The library writes a vote as two values, term first
// (raft#661). StableStore combines them into one write, so that a crash between the two leaves the
// previous vote intact. Every value has a format byte and a CRC32C.
type StableStore struct {
	meta     metaStore
	latch    *failstop.Latch
	watchdog *disk.Watchdog

	mu          sync.Mutex
	pendingTerm uint64 // of a vote whose candidate has not been set yet, or 0
}

var _ raft.StableStore = (*StableStore)(nil)

// Set durably stores a value.
func (s *StableStore) Set(key, value []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(key) != keyVoteCandidate {
		return s.put(string(key), value)
	}
	term := s.pendingTerm
	if term == 0 {
		stored, _, err := s.vote()
		if err != nil {
			return err
		}
		term = stored
	}
	if err := s.put(keyVote, append(binary.LittleEndian.AppendUint64(nil, term), value...)); err != nil {
		return err
	}
	s.pendingTerm = 0
	return nil
}

// SetUint64 durably stores a number. The term of a vote is buffered until its candidate is set.
func (s *StableStore) SetUint64(key []byte, value uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(key) == keyVoteTerm {
		s.pendingTerm = value
		return nil
	}
	return s.put(string(key), binary.LittleEndian.AppendUint64(nil, value))
}

// Get returns the value of key, or nil if it was never set.
func (s *StableStore) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(key) == keyVoteCandidate {
		_, candidate, err := s.vote()
		return candidate, err
	}
	return s.get(string(key))
}

// GetUint64 returns the value of key, or 0 if it was never set.
func (s *StableStore) GetUint64(key []byte) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(key) == keyVoteTerm {
		term, _, err := s.vote()
		return term, err
	}
	value, err := s.get(string(key))
	if err != nil {
		return 0, err
	}
	if value == nil {
		return 0, nil
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("%w: %s has %d bytes", ErrStableCorrupt, key, len(value))
	}
	return binary.LittleEndian.Uint64(value), nil
}

// CurrentTerm returns the term that Raft stored last.
func (s *StableStore) CurrentTerm() (uint64, error) { return s.GetUint64([]byte(keyCurrentTerm)) }

// vote returns the last completely written vote.
func (s *StableStore) vote() (term uint64, candidate []byte, err error) {
	value, err := s.get(keyVote)
	if err != nil {
		return 0, nil, err
	}
	if value == nil {
		return 0, nil, nil
	}
	if len(value) < 8 {
		return 0, nil, fmt.Errorf("%w: vote has %d bytes", ErrStableCorrupt, len(value))
	}
	return binary.LittleEndian.Uint64(value), value[8:], nil
}

// put stores the format byte, the CRC32C of key and value, and the value. It refuses only after a
// failed write, not after other fatal errors: the library panics if it cannot store its term before
// it is shut down.
func (s *StableStore) put(key string, value []byte) error {
	if err := s.latch.WriteErr(); err != nil {
		return err
	}
	framed := make([]byte, 0, checksumBytes+len(value))
	framed = append(framed, checksumVersion)
	framed = binary.LittleEndian.AppendUint32(framed, command.Checksum([]byte(key), value))
	end := s.watchdog.Begin("write " + key)
	err := s.meta.SetStable([]byte(key), append(framed, value...))
	end()
	if err != nil {
		return s.latch.Poison(fmt.Errorf("write %s: %w", key, err))
	}
	return nil
}

func (s *StableStore) get(key string) ([]byte, error) {
	framed, err := s.meta.GetStable([]byte(key))
	if err != nil {
		return nil, err
	}
	if framed == nil {
		return nil, nil
	}
	if len(framed) > 0 && framed[0] > checksumVersion {
		return nil, fmt.Errorf("%s was written by a newer version (format %d, this version supports %d)",
			key, framed[0], checksumVersion)
	}
	if len(framed) < checksumBytes || framed[0] != checksumVersion ||
		binary.LittleEndian.Uint32(framed[1:]) != command.Checksum([]byte(key), framed[checksumBytes:]) {
		return nil, fmt.Errorf("%w: %s", ErrStableCorrupt, key)
	}
	return framed[checksumBytes:], nil
}
