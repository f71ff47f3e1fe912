package datadir

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// ResumeMargin is the free space beyond the store's need that ends a pause, so that the agent does not pause
// again at once. The spool leaves twice as much.
const ResumeMargin = 4 << 20

// CheckSpace returns store.ErrDiskFull unless the store has room and extra bytes are free besides.
func CheckSpace(c *spec.Config, extra int64) error {
	return badgerdir.CheckSpace(c.Space, Store(c.Dir), store.NeededBytes(Store(c.Dir))+extra)
}

// CheckSpoolSpace keeps attachments from taking the space that the store needs.
func CheckSpoolSpace(c *spec.Config, bytes int64) error {
	return badgerdir.CheckSpace(c.Space, Spool(c.Dir), store.NeededBytes(Store(c.Dir))+2*ResumeMargin+bytes)
}

// CausedByFullDisk reports whether err is due to a full disk. It also checks the free space, because the
// database does not wrap all its errors.
func CausedByFullDisk(c *spec.Config, err error) bool {
	return errors.Is(err, store.ErrDiskFull) || atomicfile.IsNoSpace(err) || err != nil && CheckSpace(c, 0) != nil
}

// WatchSpace returns store.ErrDiskFull when the disk fills up, also while nothing is written.
func WatchSpace(ctx context.Context, c *spec.Config) error {
	for ctx.Err() == nil {
		if err := CheckSpace(c, 0); err != nil {
			return err
		}
		retry.Sleep(ctx, c.SpaceCheckInterval)
	}
	return nil
}
