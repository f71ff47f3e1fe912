// Package upgrade converts the agent's store of an earlier version to the present format.
//
// Each step is in a file that is named for the version whose format it reads. A step names tables by their prefix and copies
// packed rows by itself, so that it stays right when the present encodings change again.
//
// Within agent, it may import store and table.
package upgrade

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// data is what a step works on.
type data struct {
	db *store.Badger
	// convertBinding is the argument of Convert.
	convertBinding func(source []byte) ([]byte, error)
}

var formats = migrate.Formats[data]{Present: store.Format, Steps: []migrate.Step[data]{
	{From: FormatV02, Run: convertV02},
	{From: 5, Run: convertV03},
}}

// IsOld reports whether the store in dir needs Convert. The error wraps crdt.ErrNewer or crdt.ErrOlder if this version cannot read
// the store at all. IsOld changes nothing, and leaves all other problems to store.Open.
func IsOld(dir string) (bool, error) {
	format, _ := store.FormatOf(dir)
	if format == 0 {
		return false, nil
	}
	if err := formats.Check(format); err != nil {
		return false, fmt.Errorf("%s: %w", dir, err)
	}
	return format != store.Format, nil
}

// Convert converts the store in dir. It is not atomic, so dir must be a copy. convertBindingV02 converts the text of a binding of 0.2.
func Convert(ctx context.Context, dir string, convertBindingV02 func(source []byte) ([]byte, error), progress migrate.Progress) error {
	return store.Convert(dir, atomicfile.Space, func(db *store.Badger, format int) error {
		return formats.Convert(ctx, data{db, convertBindingV02}, format, progress)
	})
}

// One transaction of rewrite reads about batchBytes, where each row counts as at least rowBytes.
const (
	batchBytes = 512 << 10
	rowBytes   = 256
)

// rewrite calls convert for each row of the table with a prefix, in several transactions. convert may write.
func rewrite(ctx context.Context, db store.Store, prefix byte, progress migrate.Progress, convert func(tx store.Tx, key, value []byte) error) error {
	for from := []byte{prefix}; from != nil; {
		start, size := from, 0
		from = nil
		err := db.Update(func(tx store.Tx) error {
			return tx.Scan([]byte{prefix}, start, func(key, value []byte) error {
				if size >= batchBytes {
					from = bytes.Clone(key)
					return store.ErrStop
				}
				size += max(len(value), rowBytes)
				progress(1)
				return convert(tx, key, value)
			})
		})
		if err := errors.Join(err, ctx.Err()); err != nil {
			return fmt.Errorf("table %q: %w", prefix, err)
		}
	}
	return nil
}
