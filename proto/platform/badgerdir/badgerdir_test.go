package badgerdir_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string) *badger.DB {
	t.Helper()
	db, err := badger.Open(badger.DefaultOptions(dir).WithLogger(nil).WithCompression(options.None).WithBlockCacheSize(0).
		WithMemTableSize(1 << 20).WithValueThreshold(1 << 16).WithValueLogFileSize(1 << 20))
	check(t, err)
	return db
}

// files is a directory's content.
type files map[string][]byte

func read(t *testing.T, dir string) files {
	t.Helper()
	entries, err := os.ReadDir(dir)
	check(t, err)
	all := files{}
	for _, e := range entries {
		all[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		check(t, err)
	}
	return all
}

// buildDatabase returns a closed database with two tables of one row each, the logs that they were
// flushed from, and the log of a third row.
func buildDatabase(t *testing.T) (closedDB files, logs [3][]byte) {
	t.Helper()
	dir := t.TempDir()
	for i := range logs {
		closedDB = read(t, dir)
		db := open(t, dir)
		check(t, db.Update(func(txn *badger.Txn) error { return txn.Set([]byte{byte(i)}, bytes.Repeat([]byte("v"), 100)) }))
		logs[i] = read(t, dir)["00001.mem"]
		check(t, db.Close())
	}
	return closedDB, logs
}

func TestRepairVerified(t *testing.T) {
	const first, second, manifest = "000001.sst", "000002.sst", "MANIFEST"
	closedDB, logs := buildDatabase(t)
	flipped := func(name string, at int) []byte {
		b := bytes.Clone(closedDB[name])
		b[(at+len(b))%len(b)] ^= 4
		return b
	}
	noise := bytes.Repeat([]byte{1}, 512-len(closedDB[manifest]))
	// The manifest's last change, which adds the second table, is 12 bytes long.
	unlisted := slices.Concat(closedDB[manifest][:len(closedDB[manifest])-12], make([]byte, 12))
	half := slices.Concat(closedDB[second][:60], make([]byte, len(closedDB[second])-60))
	for name, c := range map[string]struct {
		changes files // applied to the closed database; nil deletes a file
		damaged bool
	}{
		"no damage":                         {},
		"empty logs":                        {changes: files{"00001.mem": {}, "000009.vlog": {}}},
		"manifest change torn at its end":   {changes: files{manifest: slices.Concat(closedDB[manifest], noise, make([]byte, 9))}},
		"manifest change torn at its start": {changes: files{manifest: slices.Concat(closedDB[manifest], make([]byte, len(noise)), noise)}},
		"a missing table with its log":      {changes: files{second: nil, "00001.mem": logs[1], "00002.mem": logs[2]}},
		"two logs for two tables":           {changes: files{first: nil, second: nil, "00001.mem": logs[0], "00002.mem": logs[1]}},
		"a table that is not listed yet":    {changes: files{manifest: unlisted, "00001.mem": logs[1]}},
		"tables of a running compaction":    {changes: files{"000003.sst": closedDB[second], "000004.sst": half, "000005.sst": {}}},
		"a table that the manifest lost":    {files{manifest: unlisted, "00002.mem": logs[2]}, true},
		"no manifest":                       {files{manifest: nil, "00002.mem": logs[2]}, true},
		"an empty table":                    {files{first: {}}, true},
		"a table without a log":             {files{second: nil}, true},
		"a later log for a table":           {files{second: nil, "00002.mem": logs[2]}, true},
		"a later log for an older table":    {files{first: nil, "00002.mem": logs[2]}, true},
		"one of two logs is emptied":        {files{first: nil, second: nil, "00001.mem": logs[0], "00002.mem": {}, "00003.mem": logs[2]}, true},
		"flipped bit in table rows":         {files{first: flipped(first, 40)}, true},
		"flipped bit in a table index":      {files{first: flipped(first, -30)}, true},
		"flipped bit in a table footer":     {files{first: flipped(first, -3)}, true},
		"flipped bit in the manifest":       {files{manifest: flipped(manifest, -1)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, all := range []files{closedDB, c.changes} {
				for name, content := range all {
					check(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
					if content == nil {
						check(t, os.Remove(filepath.Join(dir, name)))
					}
				}
			}
			for range 2 {
				if _, err := badgerdir.RepairVerified(dir); c.damaged != (err != nil) || c.damaged != errors.Is(err, badgerdir.ErrDamaged) {
					t.Fatalf("got %v", err)
				}
			}
			if c.damaged {
				return
			}
			db := open(t, dir)
			defer db.Close()
			for i := range byte(2) {
				check(t, db.View(func(txn *badger.Txn) error { _, err := txn.Get([]byte{i}); return err }))
			}
		})
	}
}

// A second process must not remove the log that the first is creating.
func TestAnOpenDatabaseIsLeftAlone(t *testing.T) {
	dir := t.TempDir()
	defer open(t, dir).Close()
	log := filepath.Join(dir, "00007.mem")
	check(t, os.WriteFile(log, nil, 0o600))
	_, err := badgerdir.Repair(dir)
	check(t, err)
	check(t, os.Remove(log))
}

// An open iterator keeps a flushed log while later logs are removed, so a crash can leave that log behind.
func TestFlushedLogDoesNotRestoreADeletedRow(t *testing.T) {
	dir, key := t.TempDir(), []byte("deleted")
	db := open(t, dir)
	check(t, db.Update(func(txn *badger.Txn) error { return txn.Set(key, nil) }))
	log := read(t, dir)["00001.mem"]
	check(t, db.Close())

	db, err := badger.Open(db.Opts().WithCompactL0OnClose(true)) // the compaction drops the row and its tombstone
	check(t, err)
	check(t, db.Update(func(txn *badger.Txn) error { return txn.Delete(key) }))
	for range 2 { // a compaction keeps the versions that the last transaction could read
		check(t, db.Update(func(txn *badger.Txn) error { return txn.Set([]byte("other"), nil) }))
	}
	check(t, db.Close())

	check(t, os.WriteFile(filepath.Join(dir, "00001.mem"), log, 0o600))
	_, err = badgerdir.RepairVerified(dir)
	check(t, err)
	db = open(t, dir)
	defer db.Close()
	if err := db.View(func(txn *badger.Txn) error { _, err := txn.Get(key); return err }); !errors.Is(err, badger.ErrKeyNotFound) {
		t.Errorf("got %v, want no row", err)
	}
}
