// Package tornstore wraps a real agent store so that a simulated crash becomes a power loss
// during a commit, in which only some sectors of the update are written. Only the write-ahead
// logs survive, and the store replays them all.
package tornstore

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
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
	logs map[string][]byte // of earlier starts, by path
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
	var before []byte
	err := s.Badger.Update(func(tx store.Tx) error {
		err := fn(tx)
		if errors.Is(err, ErrCrash) {
			_, before, err = s.readLog()
		}
		return err
	})
	if err != nil || before == nil {
		return err
	}
	path, after, err := s.readLog()
	if err != nil {
		return err
	}
	s.logs[path] = s.tear(before, after)
	if err := s.start(); err != nil {
		return err
	}
	return ErrCrash
}

// maxLogBytes is more than any run writes.
const maxLogBytes = 4 << 20

// readLog reads the active write-ahead log.
func (s *Store) readLog() (path string, content []byte, err error) {
	paths, err := filepath.Glob(filepath.Join(s.dir, "db", "*.mem"))
	if err != nil {
		return "", nil, err
	}
	f, err := os.Open(slices.Max(paths))
	if err != nil {
		return "", nil, err
	}
	defer f.Close()
	content = make([]byte, maxLogBytes)
	_, err = io.ReadFull(f, content)
	return f.Name(), content, err
}

// tear reverts at least one changed sector of after to its content in before.
func (s *Store) tear(before, after []byte) []byte {
	var changed []int
	for at := 0; at < len(after); at += sectorBytes {
		if !bytes.Equal(before[at:at+sectorBytes], after[at:at+sectorBytes]) {
			changed = append(changed, at)
		}
	}
	if len(changed) > 1 {
		s.Torn++
	}
	for range (len(changed) + 3) / 4 {
		at := changed[s.rng.IntN(len(changed))]
		copy(after[at:at+sectorBytes], before[at:])
	}
	return append(bytes.TrimRight(after, "\x00"), make([]byte, sectorBytes)...)
}
