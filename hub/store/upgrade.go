package store

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// formats converts stores and snapshots alike.
var formats = migrate.Formats[state.Store]{Present: Format, Steps: []migrate.Step[state.Store]{
	{From: 2, Run: state.ConvertV02},
}}

// formatOfSnapshot has the Format that belongs to each released SnapshotFormat.
var formatOfSnapshot = map[byte]int{1: 2, SnapshotFormat: Format}

// Upgrade converts the newest checkpoint of the store in dir, and verifies the result. It is not atomic, so dir must be a copy.
func Upgrade(ctx context.Context, dir string, progress migrate.Progress) error {
	cur, err := readCurrent(dir)
	if err != nil {
		return err
	}
	db, err := openCheckpoint(dir, cur, Options{MemTableBytes: defaultMemTableBytes})
	if err != nil {
		return err
	}
	if cur.index != 0 { // otherwise there are no rows
		if err := convert(ctx, db, cur.format, progress); err != nil {
			return errors.Join(err, db.close())
		}
		cur.ts = db.lastWrite()
	}
	if err := errors.Join(db.sync(), db.close()); err != nil {
		return err
	}
	return writeCurrent(dir, cur)
}

func convert(ctx context.Context, db *database, format int, progress migrate.Progress) error {
	if err := formats.Convert(ctx, db, format, progress); err != nil {
		return err
	}
	v := db.View()
	defer v.Close()
	_, err := state.Verify(state.RowsOf(v), func(_, _ []byte) error {
		progress(1)
		return ctx.Err()
	})
	return err
}

// visitUpgraded converts rows of an earlier format in a temporary store, and passes them to visit.
func visitUpgraded(rows state.Rows, format int, visit func(key, value []byte) error) (err error) {
	temp, err := OpenTemp(Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, temp.Close()) }()
	db := temp.db.Load()
	out := &copier{to: db}
	if err := rows(out.add); err != nil {
		return err
	}
	if err := out.flush(); err != nil {
		return err
	}
	if err := formats.Convert(context.Background(), db, format, func(int) {}); err != nil {
		return err
	}
	v := db.View()
	defer v.Close()
	return state.RowsOf(v)(visit)
}
