package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/agent/store/valuelog"
)

// Overwritten and deleted rows stay in the value log. A collection reads all pointers to find the files
// that have few live values, moves those values to the newest file, and removes the old files.
const (
	collectInterval = 5 * time.Second
	// The store is idle if its updates write less than idleBytesMax in collectInterval.
	idleBytesMax = 1 << 20
	// A file is collected if less than this percentage of it is live. Moving more would slow down a
	// bulk change, whose next pass may make the same files obsolete anyway.
	livePercentIdle = 70
	livePercentBusy = 10
	// Collections are at least this many written bytes apart. A large store waits longer, so that
	// reading its pointers stays cheap in relation to its updates.
	collectAfterIdleBytes = 8 << 20
	collectAfterBusyBytes = 512 << 20
	// One collection moves up to moveBytesMin or a quarter of the live bytes, in commits of moveCommitBytes.
	moveBytesMin    = 256 << 20
	moveCommitBytes = 512 << 10
)

// fileUse describes the live values in one file of the value log.
type fileUse struct {
	bytes int64
	end   uint32 // the offset after the last one
}

// scanPointers calls fn for each row that is in the value log. The key is valid only during the call.
func scanPointers(ctx context.Context, db *badger.DB, fn func(key []byte, p valuelog.Pointer) error) error {
	return db.View(func(txn *badger.Txn) error {
		rows := txn.NewIterator(badger.IteratorOptions{})
		defer rows.Close()
		for rows.Rewind(); rows.Valid() && ctx.Err() == nil; rows.Next() {
			if item := rows.Item(); item.UserMeta() == metaPointer {
				p, err := pointerOf(item)
				if err != nil {
					return err
				}
				if err := fn(item.Key(), p); err != nil {
					return err
				}
			}
		}
		return ctx.Err()
	})
}

// measureUse returns the use of each file that has live values, and the bytes of all these values. It
// adds their pointers to found, unless that is nil.
func measureUse(ctx context.Context, db *badger.DB, found locations) (uses map[uint32]fileUse, live int64, err error) {
	uses = map[uint32]fileUse{}
	err = scanPointers(ctx, db, func(key []byte, p valuelog.Pointer) error {
		if found != nil {
			found.put(key, p)
		}
		u := uses[p.File]
		uses[p.File] = fileUse{u.bytes + int64(p.Size), max(u.end, p.Offset+p.Size)}
		live += int64(p.Size)
		return nil
	})
	return uses, live, err
}

// verifyValues checks that the value log has every value that a row points to.
func (s *Badger) verifyValues() error {
	uses, _, err := measureUse(context.Background(), s.db, s.known.locations)
	if err != nil {
		return err
	}
	for _, file := range slices.Sorted(maps.Keys(uses)) {
		if err := s.values.Verify(file, uses[file].end); err != nil {
			return readError(err)
		}
	}
	return nil
}

// startCollector collects garbage in the background until s.stopCollector is called.
func (s *Badger) startCollector() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	s.stopCollector = func() {
		cancel()
		running.Wait()
	}
	running.Go(func() {
		if err := s.runCollector(ctx); ctx.Err() == nil {
			_ = s.locked(ctx, func() error { // fails only if the store is closing or has failed already
				s.failed = fmt.Errorf("agent store: collect garbage: %w", err) // the next update reports it
				return nil
			})
		}
	})
}

func (s *Badger) runCollector(ctx context.Context) error {
	tick := time.NewTicker(collectInterval)
	defer tick.Stop()
	plan := schedule{sinceThorough: collectAfterIdleBytes} // an earlier run may have left garbage
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		livePercent := plan.next(s.written.Swap(0), s.freeBytes())
		if livePercent == 0 {
			continue
		}
		var err error
		if plan.last, err = s.collect(ctx, livePercent); err != nil && !errors.Is(err, ErrDiskFull) {
			return err
		}
	}
}

// schedule decides when to collect.
type schedule struct {
	last                    collection
	sinceAny, sinceThorough int64 // bytes written since the last collection, and since the last with livePercentIdle
}

// next records the bytes written in one collectInterval. It returns the livePercent of the collection that is
// due, or 0. A busy store is collected like an idle one if it may have more garbage than the disk has free bytes.
func (p *schedule) next(written, free int64) (livePercent int64) {
	p.sinceAny, p.sinceThorough = p.sinceAny+written, p.sinceThorough+written
	thorough := written < idleBytesMax || free < p.last.garbage+p.sinceAny
	switch {
	case thorough && (p.last.unfinished || p.sinceThorough >= max(collectAfterIdleBytes, p.last.live/8)):
		p.sinceAny, p.sinceThorough = 0, 0
		return livePercentIdle
	case p.sinceAny >= max(collectAfterBusyBytes, p.last.live):
		p.sinceAny = 0
		return livePercentBusy
	}
	return 0
}

// freeBytes returns the free disk space, which is unlimited if it is unknown.
func (s *Badger) freeBytes() int64 {
	free, total, err := s.space(s.dir)
	if err != nil || total == 0 {
		return math.MaxInt64
	}
	return free
}

// collection is the result of one collection.
type collection struct {
	live, garbage int64 // bytes that it has left in the value log
	unfinished    bool  // it removed files, and had to leave others
}

// collect removes files of the value log of which less than livePercent is live, the emptiest first.
func (s *Badger) collect(ctx context.Context, livePercent int64) (result collection, err error) {
	var sizes map[uint32]int64
	err = s.locked(ctx, func() (err error) { // no later commit points to these files
		sizes, err = s.values.FullFiles()
		return err
	})
	if err != nil || len(sizes) == 0 {
		return result, err
	}
	uses, live, err := measureUse(ctx, s.db, nil)
	if err != nil {
		return result, err
	}
	result.live = live
	var unused, sparse []uint32
	budget := min(max(moveBytesMin, live/4), s.freeBytes()/4)
	byUse := func(a, b uint32) int { return cmp.Compare(uses[a].bytes, uses[b].bytes) }
	for _, file := range slices.SortedFunc(maps.Keys(sizes), byUse) {
		switch used := uses[file].bytes; {
		case used == 0:
			unused = append(unused, file)
		case used*100 >= sizes[file]*livePercent:
			result.garbage += sizes[file] - used
		case used <= budget:
			sparse, budget = append(sparse, file), budget-used
		default:
			result.garbage += sizes[file] - used
			result.unfinished = len(unused)+len(sparse) > 0
		}
	}
	if err := s.removeFiles(ctx, unused); err != nil {
		return result, err
	}
	if err := s.moveValues(ctx, sparse); err != nil {
		return result, err
	}
	return result, s.removeFiles(ctx, sparse)
}

// removeFiles removes files to which no committed row points, once no view can read them.
func (s *Badger) removeFiles(ctx context.Context, files []uint32) error {
	if len(files) == 0 {
		return nil
	}
	var older *sync.WaitGroup
	err := s.locked(ctx, func() error { // a commit is visible before its update has synced the directory
		s.commitMu.Lock()
		defer s.commitMu.Unlock()
		older, s.views = s.views, new(sync.WaitGroup)
		return nil
	})
	if err != nil {
		return err
	}
	older.Wait()
	for _, file := range files {
		if err := s.values.Remove(file); err != nil {
			return err
		}
	}
	return nil
}

// movedRow is a row that was read from the location from.
type movedRow struct {
	row
	from valuelog.Pointer
}

// moveValues moves the live values of files to the newest file.
func (s *Badger) moveValues(ctx context.Context, files []uint32) error {
	if len(files) == 0 {
		return nil
	}
	var batch []movedRow
	size := 0
	commit := func() error {
		err := s.locked(ctx, func() error {
			err := s.commitMoves(batch, size)
			if err != nil {
				s.known.forgetRows()
			}
			return err
		})
		batch, size = batch[:0], 0
		return err
	}
	err := scanPointers(ctx, s.db, func(key []byte, p valuelog.Pointer) error {
		if !slices.Contains(files, p.File) {
			return nil
		}
		r, err := readPointed(s.values, key, p)
		if err != nil {
			return err
		}
		batch = append(batch, movedRow{r, p})
		if size += len(r.data); size < moveCommitBytes {
			return nil
		}
		return commit()
	})
	if err != nil {
		return err
	}
	return commit()
}

// commitMoves stores those rows again that no update has changed since they were read.
func (s *Badger) commitMoves(rows []movedRow, size int) error {
	tx := s.beginUpdate()
	defer tx.discard()
	defer s.values.Discard()
	for _, r := range rows {
		item, err := tx.txn.Get(r.key())
		if errors.Is(err, badger.ErrKeyNotFound) {
			continue
		} else if err != nil {
			return err
		}
		current, err := item.ValueCopy(nil)
		if err != nil {
			return err
		}
		if item.UserMeta() == metaPointer && bytes.Equal(current, r.from.Bytes()) {
			if err := tx.stage(r.row, true); err != nil {
				return err
			}
		}
	}
	return s.commit(tx, size)
}
