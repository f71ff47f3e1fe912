package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// A commit writes only the log. A checkpoint later gives Badger the pointers of many commits in the
// order of their keys, which takes a third of the time. By then, many rows have been overwritten or
// deleted again.

// checkpointKey is Badger's key for the position in the log up to which it has all pointers.
const checkpointKey = "!badger-checkpoint"

// A checkpoint is due after this many writes, which bounds its duration and the memory for changes, or
// after this many bytes, which bounds a replay. Tests lower the first.
var checkpointWrites = 64 << 10

const checkpointBytes = 128 << 20

const (
	// indexCommitBytes limits one transaction of Badger, which allows 1.2 MB.
	indexCommitBytes = 512 << 10
	// indexEntryBytes is an upper bound on what an entry adds to Badger's write-ahead log besides its key.
	indexEntryBytes = 64
)

// backlog measures the commits since the last checkpoint.
type backlog struct{ writes, bytes int }

func (b backlog) isFull() bool { return b.writes >= checkpointWrites || b.bytes >= checkpointBytes }

// checkpoint moves all changes to Badger. If it fails or the process dies, Badger may have some of them,
// which is harmless. The caller must hold s.update.
func (s *Badger) checkpoint() error {
	end := s.log.End()
	if end == s.checkpointed {
		return nil
	}
	defer s.publish()
	for i := range s.index.changes {
		s.index.changes[i].sort()
	}
	for done := false; !done; {
		if s.syncer.isFlushing() {
			awaitCompactions(s.db)
		}
		var err error
		if done, err = s.commitPointers(end); err != nil {
			return err
		}
	}
	s.checkpointed, s.backlog = end, backlog{}
	return nil
}

// commitPointers moves some of the sorted changes to Badger. With the last of them it stores end, and
// reports that it is done.
func (s *Badger) commitPointers(end rowlog.Position) (done bool, err error) {
	txn := s.db.NewTransaction(true)
	defer txn.Discard()
	rest, size := s.index.changes, indexEntryBytes+len(checkpointKey)
	buffer := make([]byte, 0, min(indexCommitBytes, s.backlog.bytes)) // Badger keeps the keys and values
	for i := range rest {
		sorted := rest[i].sorted
		for ; len(sorted) > 0 && size < indexCommitBytes; sorted = sorted[1:] {
			c, start := &sorted[0], len(buffer)
			buffer = c.at.Append(append(buffer, c.key...))
			if key := buffer[start:][:len(c.key)]; c.at.IsZero() {
				err = txn.Delete(key)
			} else {
				err = txn.Set(key, buffer[start+len(key):])
			}
			if err != nil {
				return false, fmt.Errorf("agent store: checkpoint: %w", err)
			}
			size += len(c.key) + indexEntryBytes
		}
		if rest[i] = (tableChanges{}); len(sorted) > 0 {
			rest[i].sorted = sorted
		}
	}
	if done = size < indexCommitBytes; done {
		if err := txn.Set([]byte(checkpointKey), end.Append(nil)); err != nil {
			return false, fmt.Errorf("agent store: checkpoint: %w", err)
		}
	}
	if err := s.guard.Reserve(s.syncer.activeLog(), int64(size+indexEntryBytes), 0); err != nil {
		return false, err
	}
	if err := txn.Commit(); err != nil {
		s.failed = fmt.Errorf("agent store: checkpoint: %w", err)
		return false, s.failed
	}
	s.index.changes = rest
	if err := s.syncer.sync(s.db); err != nil {
		s.failed = fmt.Errorf("agent store: sync directory: %w", err)
	}
	return done, s.failed
}

// load builds the index from Badger and from the commits since the last checkpoint. It checks that the
// log has every row that Badger points to.
func (s *Badger) load() error {
	ends := map[uint32]uint32{} // of the last row in each file
	err := s.db.View(func(txn *badger.Txn) error {
		items := txn.NewIterator(badger.IteratorOptions{})
		defer items.Close()
		for items.Rewind(); items.Valid(); items.Next() {
			if err := s.loadItem(items.Item(), ends); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, file := range slices.Sorted(maps.Keys(ends)) {
		if err := s.log.Verify(file, ends[file]); err != nil {
			return readError(err)
		}
	}
	tx := s.beginUpdate()
	defer tx.discard()
	err = s.log.Replay(s.checkpointed, func(r rowlog.Row, at rowlog.Pointer) error {
		hash := keyHash(r.Key)
		old, _, err := tx.locate(r, hash)
		if err == nil {
			tx.apply(r, hash, old, at)
			s.backlog.writes, s.backlog.bytes = s.backlog.writes+1, s.backlog.bytes+int(at.Size)
		}
		return err
	})
	if err != nil && !errors.Is(err, ErrDamaged) {
		return readError(err)
	}
	s.publish()
	return err
}

func (s *Badger) loadItem(item *badger.Item, ends map[uint32]uint32) error {
	if string(item.Key()) == checkpointKey {
		err := item.Value(func(b []byte) (err error) {
			s.checkpointed, err = rowlog.ParsePosition(b)
			return err
		})
		if err != nil {
			return readError(err)
		}
		return nil
	}
	at, err := pointerOf(item)
	if err != nil {
		return err
	}
	s.index.move(keyHash(item.Key()), rowlog.Pointer{}, at)
	ends[at.File] = max(ends[at.File], at.Offset+at.Size)
	return nil
}
