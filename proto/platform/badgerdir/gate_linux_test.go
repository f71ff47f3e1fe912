package badgerdir_test

import (
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

func TestCompactionAtALimitOfTheProcessLosesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		resource int
		limit    uint64
		want     string
	}{
		"open files": {syscall.RLIMIT_NOFILE, 0, "too many open files"},
		"file size":  {syscall.RLIMIT_FSIZE, 16 << 10, "only 0 of its 6"},
		// The manifest has 52 bytes, so only a part of the compaction's change is written.
		"size of the manifest": {syscall.RLIMIT_FSIZE, 60, "file too large"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := compactInChild(t, c.want, func(*badger.DB) {
				check(t, syscall.Setrlimit(c.resource, &syscall.Rlimit{Cur: c.limit, Max: c.limit}))
			})
			wantBatches(t, dir, 3)
		})
	}
}
