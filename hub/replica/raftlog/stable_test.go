package raftlog

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
)

// memoryMeta is a metaStore that counts writes and can drop them.
type memoryMeta struct {
	values map[string][]byte
	writes int
	lose   bool
}

func (m *memoryMeta) GetStable(key []byte) ([]byte, error) { return m.values[string(key)], nil }

func (m *memoryMeta) SetStable(key, value []byte) error {
	m.writes++
	if !m.lose {
		m.values[string(key)] = append([]byte(nil), value...)
	}
	return nil
}

func newStable(m *memoryMeta) *StableStore {
	return &StableStore{meta: m, latch: failstop.New(func(error) {}), watchdog: disk.NewWatchdog()}
}

func vote(t *testing.T, s *StableStore) (uint64, string) {
	t.Helper()
	term, err := s.GetUint64([]byte(keyVoteTerm))
	if err != nil {
		t.Fatal(err)
	}
	candidate, err := s.Get([]byte(keyVoteCandidate))
	if err != nil {
		t.Fatal(err)
	}
	return term, string(candidate)
}

func setVote(t *testing.T, s *StableStore, term uint64, candidate string) {
	t.Helper()
	err := errors.Join(s.SetUint64([]byte(keyVoteTerm), term), s.Set([]byte(keyVoteCandidate), []byte(candidate)))
	if err != nil {
		t.Fatal(err)
	}
}

// After a crash at any point, term and candidate belong to the same vote.
func TestVoteIsAtomic(t *testing.T) {
	m := &memoryMeta{values: map[string][]byte{}}
	s := newStable(m)
	if term, candidate := vote(t, s); term != 0 || candidate != "" {
		t.Fatalf("a new store has a vote: %d %q", term, candidate)
	}
	setVote(t, s, 5, "n1")
	if m.writes != 1 {
		t.Fatalf("a vote took %d writes, want 1", m.writes)
	}
	if err := s.SetUint64([]byte(keyVoteTerm), 6); err != nil {
		t.Fatal(err)
	}
	if term, candidate := vote(t, newStable(m)); term != 5 || candidate != "n1" { // crash here
		t.Fatalf("after a crash in the middle: term %d for %q, want 5 for n1", term, candidate)
	}
	m.lose = true
	if err := s.Set([]byte(keyVoteCandidate), []byte("n2")); err != nil {
		t.Fatal(err)
	}
	if term, candidate := vote(t, newStable(m)); term != 5 || candidate != "n1" { // or crash here
		t.Fatalf("after a crash before the write: term %d for %q, want 5 for n1", term, candidate)
	}
	m.lose = false
	setVote(t, s, 6, "n2")
	if term, candidate := vote(t, newStable(m)); term != 6 || candidate != "n2" {
		t.Fatalf("term %d for %q, want 6 for n2", term, candidate)
	}
}

func TestDamagedVote(t *testing.T) {
	m := &memoryMeta{values: map[string][]byte{}}
	s := newStable(m)
	setVote(t, s, 5, "n1")
	intact := m.values[keyVote]
	for i := range intact {
		for bit := range 8 {
			damaged := append([]byte(nil), intact...)
			damaged[i] ^= 1 << bit
			m.values[keyVote] = damaged
			if _, err := s.GetUint64([]byte(keyVoteTerm)); err == nil {
				t.Fatalf("bit %d of byte %d flipped: not noticed", bit, i)
			}
		}
	}
	m.values[keyVote] = intact[:3]
	if _, err := s.Get([]byte(keyVoteCandidate)); !errors.Is(err, ErrStableCorrupt) {
		t.Fatalf("a torn vote: %v", err)
	}
}

// After a fatal error the term is still stored, because the library panics otherwise. After a
// failed write nothing is stored.
func TestStoppedReplicaStillStoresTerm(t *testing.T) {
	m := &memoryMeta{values: map[string][]byte{}}
	s := newStable(m)
	diverged := errors.New("diverged")
	if err := s.latch.Trip(diverged); !errors.Is(err, diverged) {
		t.Fatal(err)
	}
	if err := s.SetUint64([]byte(keyCurrentTerm), 7); err != nil {
		t.Errorf("a diverged replica cannot keep its term: %v", err)
	}
	failed := errors.New("disk")
	if err := s.latch.Poison(failed); !errors.Is(err, diverged) {
		t.Errorf("Poison did not return the first error: %v", err)
	}
	if err := s.SetUint64([]byte(keyCurrentTerm), 8); !errors.Is(err, failed) {
		t.Errorf("written after a failed write: %v", err)
	}
}
