package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/store/rowlog"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Overwritten and deleted rows stay in the log. The collector moves the live rows of files that have few
// to the newest file, and removes the old files.
const (
	collectInterval = 5 * time.Second
	// The store is idle if its updates write less than idleBytesMax in collectInterval.
	idleBytesMax = 1 << 20
	// A file is collected if less than this percentage of it is live. Moving more would slow down a
	// bulk change, whose next pass may make the same files obsolete anyway.
	livePercentIdle = 70
	livePercentBusy = 10
	// A busy store is not collected until it has this much garbage, and more than its live rows.
	busyGarbageBytesMin = 512 << 20
	// One collection takes up to collectFilesMax files, and commits once for each moveCommitBytes of them.
	collectFilesMax = 8
	moveCommitBytes = 512 << 10
	// An idle store makes a checkpoint, to free their memory, if it has this many changes.
	idleCheckpointWrites = 4096
)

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
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		wasBusy := s.written.Swap(0) >= idleBytesMax
		isBusy := func() bool { return wasBusy || s.written.Load() >= idleBytesMax }
		if err := s.collect(ctx, isBusy); err != nil && !errors.Is(err, ErrDiskFull) {
			return err
		}
	}
}

// collect removes the files that are worth it, and makes a checkpoint if the store is idle.
func (s *Badger) collect(ctx context.Context, isBusy func() bool) error {
	done := map[uint32]bool{} // a removal may fail
	for {
		var emptied []uint32
		for len(emptied) < collectFilesMax {
			file, err := s.emptyFile(ctx, isBusy(), done)
			if errors.Is(err, ErrDiskFull) {
				return cmp.Or(s.removeFiles(ctx, emptied), err)
			} else if err != nil {
				return err
			} else if file == 0 {
				break
			}
			emptied, done[file] = append(emptied, file), true
		}
		if err := s.removeFiles(ctx, emptied); err != nil {
			return err
		}
		if len(emptied) < collectFilesMax {
			break
		}
	}
	return s.locked(ctx, func() error {
		if isBusy() || s.backlog.writes < idleCheckpointWrites {
			return nil
		}
		return s.checkpoint()
	})
}

// emptyFile moves the live rows out of the emptiest file that is not done, and returns its number. It
// returns 0 if no file is worth it.
func (s *Badger) emptyFile(ctx context.Context, busy bool, done map[uint32]bool) (file uint32, err error) {
	var live int64
	err = s.locked(ctx, func() error {
		sizes := s.log.FullFiles()
		maps.DeleteFunc(sizes, func(file uint32, _ int64) bool { return done[file] })
		free := int64(0)
		if busy { // measuring takes too long for every check of an idle store
			free = s.freeBytes()
		}
		file = chooseFile(sizes, s.index.liveBytes, busy, free)
		live = s.index.liveBytes[file]
		return nil
	})
	if err != nil || file == 0 || live == 0 {
		return file, err
	}
	return file, s.moveRows(ctx, file)
}

// chooseFile returns the file to collect, or 0. A busy store is treated like an idle one if it has more
// garbage than the disk has free bytes.
func chooseFile(sizes, live map[uint32]int64, busy bool, free int64) uint32 {
	if len(sizes) == 0 {
		return 0
	}
	var garbage, allLive int64
	for file, size := range sizes {
		garbage, allLive = garbage+size-live[file], allLive+live[file]
	}
	limit := int64(livePercentIdle)
	if busy && garbage < free {
		if garbage < max(busyGarbageBytesMin, allLive) {
			return 0
		}
		limit = livePercentBusy
	}
	sizeMin := logFileBytes / 32 // every start begins a file, so small ones must be combined
	percent := func(file uint32) int64 { return 100 * live[file] / max(sizes[file], sizeMin) }
	file := slices.MinFunc(slices.Sorted(maps.Keys(sizes)), func(a, b uint32) int { return cmp.Compare(percent(a), percent(b)) })
	if percent(file) >= limit {
		return 0
	}
	return file
}

// freeBytes returns the disk space that commits may still use, which is unlimited if it is unknown.
func (s *Badger) freeBytes() int64 {
	free, total, err := s.space(s.dir)
	if err != nil || total == 0 {
		return math.MaxInt64
	}
	return free - badgerdir.NeededBytes(s.dir)
}

// movedRow is a row that was read at the pointer from.
type movedRow struct {
	rowlog.Row
	from rowlog.Pointer
}

// moveRows moves the live rows of a file to the newest file, in their order.
func (s *Badger) moveRows(ctx context.Context, file uint32) error {
	var batch []movedRow
	buffer := make([]byte, 0, moveCommitBytes)
	commit := func() error {
		defer func() { batch, buffer = batch[:0], buffer[:0] }()
		return s.locked(ctx, func() error { return s.commitMoves(batch) })
	}
	_, err := s.log.Walk(file, func(r rowlog.Row, at rowlog.Pointer) error {
		if r.Deleted {
			return nil
		}
		if len(buffer)+int(at.Size) > moveCommitBytes {
			if err := commit(); err != nil {
				return err
			}
		}
		start := len(buffer)
		buffer = append(append(buffer, r.Key...), r.Value...)
		batch = append(batch, movedRow{rowlog.Row{Key: buffer[start:][:len(r.Key)], Value: buffer[start+len(r.Key):]}, at})
		return nil
	})
	if err != nil {
		return err
	}
	return commit()
}

// commitMoves stores those rows again that are still current.
func (s *Badger) commitMoves(rows []movedRow) error {
	defer func(version uint64) { s.index.version = version }(s.index.version) // no row changes
	_, err := s.runUpdate(func(tx *updateTx) error {
		for _, r := range rows {
			hash := keyHash(r.Key)
			at, _, err := tx.locate(r.Row, hash)
			if err != nil {
				return err
			}
			if at == r.from {
				tx.apply(r.Row, hash, at, s.log.Add(r.Row))
			}
		}
		return nil
	})
	return err
}

// removeFiles removes files without live rows, once neither a replay nor a view can read them.
func (s *Badger) removeFiles(ctx context.Context, files []uint32) error {
	if len(files) == 0 {
		return nil
	}
	var older *sync.WaitGroup
	err := s.locked(ctx, func() error {
		if slices.ContainsFunc(files, func(file uint32) bool { return s.index.liveBytes[file] != 0 }) {
			return fmt.Errorf("%w: a file of the row log does not match its checksums", ErrDamaged)
		}
		if err := s.checkpoint(); err != nil {
			return err
		}
		s.viewMu.Lock()
		defer s.viewMu.Unlock()
		older, s.views = s.views, new(sync.WaitGroup)
		return nil
	})
	if err != nil {
		return err
	}
	older.Wait()
	return s.locked(ctx, func() error {
		for _, file := range files {
			delete(s.index.liveBytes, file)
			if err := s.log.Remove(file); err != nil {
				return err
			}
		}
		return nil
	})
}
