// Package tornstore wraps a real agent store so that a simulated crash becomes a power loss
// during a commit, in which only some sectors of the update are written. Only the files of the row
// log survive, and the store replays them all.
package tornstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
)

const sectorBytes = 512

// ErrCrash aborts a transaction to simulate a crash. Other stores roll the transaction back.
var ErrCrash = errors.New("crash")

// Store is a store in a temporary directory.
type Store struct {
	*store.Badger
	Torn int // number of updates that were partly written

	dir  string
	logs map[string][]byte // by path, including those that the store has removed
	rng  *rand.Rand
}

// New returns an empty Store. rng chooses the sectors that are not written.
func New(rng *rand.Rand) (*Store, error) {
	dir, err := os.MkdirTemp("", "entente-sim-")
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir, logs: map[string][]byte{}, rng: rng}
	if err := s.start(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return s, nil
}

// Remove closes the store and deletes its directory.
func (s *Store) Remove() (err error) {
	if s.Badger != nil {
		err = s.Close()
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}

// start opens the store in a directory that contains only the saved logs.
func (s *Store) start() error {
	if err := s.Remove(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(s.dir, "db"), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(s.dir, "FORMAT"), []byte(strconv.Itoa(store.Format)), 0o600); err != nil {
		return err
	}
	for path, log := range s.logs {
		if err := os.WriteFile(path, log, 0o600); err != nil {
			return err
		}
	}
	var err error
	s.Badger, err = store.Open(s.dir)
	return err
}

// Update implements store.Store. If fn returns ErrCrash, the update is committed and torn, and the
// store is reopened.
func (s *Store) Update(fn func(store.Tx) error) error {
	crashed := false
	err := s.Badger.Update(func(tx store.Tx) error {
		err := fn(tx)
		if crashed = errors.Is(err, ErrCrash); crashed {
			return s.readLogs(func(path string, content []byte) { s.logs[path] = content })
		}
		return err
	})
	if err != nil || !crashed {
		return err
	}
	err = s.readLogs(func(path string, after []byte) {
		if before := s.logs[path]; len(after) >= len(before)+frameHeaderBytes {
			// The store's collector may have added another frame meanwhile.
			size := frameHeaderBytes + int(binary.BigEndian.Uint32(after[len(before)+frameSizeOffset:]))
			s.logs[path] = s.tear(append(before, make([]byte, size)...), after[:min(len(before)+size, len(after))])
		}
	})
	if err != nil {
		return err
	}
	if err := s.start(); err != nil {
		return err
	}
	return ErrCrash
}

// A commit is one frame; see docs/develop/formats.md.
const (
	frameHeaderBytes = 16
	frameSizeOffset  = 4
)

// readLogs calls fn for each file of the row log.
func (s *Store) readLogs(fn func(path string, content []byte)) error {
	paths, err := filepath.Glob(filepath.Join(s.dir, "db", "*.rows"))
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err == nil {
			fn(path, content)
		} else if !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return err
}

// tear reverts at least one changed sector of after to its content in before.
func (s *Store) tear(before, after []byte) []byte {
	var changed []int
	for at := 0; at < len(after); at += sectorBytes {
		if end := min(at+sectorBytes, len(after)); !bytes.Equal(before[at:end], after[at:end]) {
			changed = append(changed, at)
		}
	}
	if len(changed) > 1 {
		s.Torn++
	}
	for range (len(changed) + 3) / 4 {
		at := changed[s.rng.IntN(len(changed))]
		copy(after[at:min(at+sectorBytes, len(after))], before[at:])
	}
	return after
}
