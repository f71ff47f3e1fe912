package store

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/proto/platform/badgertest"
)

func openStore(t testing.TB, dir string) *Badger {
	t.Helper()
	s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// crashCopy copies the files of an open store, as they would be after its process was killed.
func crashCopy(t *testing.T, s *Badger) string {
	return badgertest.CrashCopy(t, filepath.Dir(s.dir))
}

// randomKey returns a key of one of three tables. Many keys are prefixes of others.
func randomKey(rng *rand.Rand) []byte {
	return fmt.Appendf(nil, "%c%d", 'a'+rng.IntN(3), rng.IntN(1500))
}

// compareReads makes the same random read in two transactions.
func compareReads(rng *rand.Rand, got, want Tx) error {
	key := randomKey(rng)
	read := func(tx Tx) (string, error) {
		value, ok, err := tx.Get(key)
		return fmt.Sprint(string(value), ok), err
	}
	if rng.IntN(4) == 0 {
		prefix, from, limit := key[:rng.IntN(len(key)+1)], randomKey(rng)[:2*rng.IntN(2)], 1+rng.IntN(12)
		read = func(tx Tx) (string, error) {
			var rows []string
			err := tx.Scan(prefix, from, func(key, value []byte) error {
				if rows = append(rows, string(key)+"="+string(value)); len(rows) == limit {
					return ErrStop
				}
				return nil
			})
			return fmt.Sprint(rows), err
		}
	}
	a, errA := read(got)
	b, errB := read(want)
	if a != b {
		return errors.Join(errA, fmt.Errorf("read near %s: got %.200s, want %.200s", key, a, b))
	}
	return errors.Join(errA, errB)
}

// changeBoth makes the same random reads and writes in two transactions. Some writes delete the first
// row of a table, as a queue does.
func changeBoth(rng *rand.Rand, got, want Tx) (err error) {
	for i := rng.IntN(80); i > 0 && err == nil; i-- {
		key := randomKey(rng)
		switch rng.IntN(6) {
		case 0:
			err = want.Scan(key[:1], nil, func(first, _ []byte) error { key = first; return ErrStop })
			err = errors.Join(err, got.Delete(key), want.Delete(key))
		case 1:
			err = errors.Join(got.Delete(key), want.Delete(key))
		case 2, 3, 4:
			value := bytes.Repeat([]byte{byte('A' + rng.IntN(2))}, 100*rng.IntN(4))
			err = errors.Join(got.Set(key, value), want.Set(key, value))
		}
		err = errors.Join(err, compareReads(rng, got, want))
	}
	return err
}

// The store goes through rollbacks, restarts and crashes, also while a view is open.
func TestBadgerMatchesMemory(t *testing.T) {
	errInjected := errors.New("injected error")
	rng, model := rand.New(rand.NewPCG(1, 2)), NewMemory()
	s := openStore(t, t.TempDir())
	update := func() {
		fails := rng.IntN(5) == 0
		err := model.Update(func(want Tx) error {
			return s.Update(func(got Tx) error {
				if err := changeBoth(rng, got, want); err != nil || !fails {
					return err
				}
				return errInjected
			})
		})
		if !errors.Is(err, errInjected) {
			check(t, err)
		}
	}
	for round := range 24 {
		check(t, model.Clone().View(func(want Tx) error {
			return s.View(func(got Tx) (err error) {
				for range 15 {
					update()
					for range 20 {
						err = errors.Join(err, compareReads(rng, got, want))
					}
				}
				return err
			})
		}))
		check(t, s.verifyDigest(t.Context()))
		switch round % 8 {
		case 3:
			s = openStore(t, crashCopy(t, s))
		case 7:
			check(t, s.Close())
			s = openStore(t, filepath.Dir(s.dir))
		}
	}
}

func TestUnchangedRowsAreNotWritten(t *testing.T) {
	s := openStore(t, t.TempDir())
	rows := map[string][]byte{"set": {1}, "missing": nil}
	check(t, writeRows(s, rows))
	before := s.db.MaxVersion()
	if check(t, writeRows(s, rows)); s.db.MaxVersion() != before {
		t.Errorf("the version rose from %v to %v", before, s.db.MaxVersion())
	}
}

func TestKeysThatBadgerWouldRefuseFailAtOnce(t *testing.T) {
	s := openStore(t, t.TempDir())
	for _, key := range []string{"!badger!x", strings.Repeat("k", 65_001)} {
		if err := writeRows(s, map[string][]byte{key: {1}}); !errors.Is(err, errInvalidKey) {
			t.Errorf("%.20s: got %v", key, err)
		}
	}
}

// The syncer skips the listing unless a commit starts a log, so it must predict that log's name.
func TestEveryNewLogIsSynced(t *testing.T) {
	s := openStore(t, t.TempDir())
	seen := map[string]bool{}
	for i := 0; len(seen) < 3; i++ {
		check(t, writeRows(s, map[string][]byte{fmt.Sprint(i): make([]byte, 500<<10)}))
		logs, err := filepath.Glob(filepath.Join(s.syncer.dir, "*.mem"))
		check(t, err)
		newest := filepath.Base(slices.Max(logs))
		if seen[newest] = true; !s.syncer.durable[newest] || s.syncer.activeLog() != newest {
			t.Fatalf("%s is not synced; the active log is %s", newest, s.syncer.activeLog())
		}
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeRows sets the rows, and deletes those without a value.
func writeRows(s *Badger, rows map[string][]byte) error {
	return s.Update(func(tx Tx) (err error) {
		for key, value := range rows {
			if value == nil {
				err = errors.Join(err, tx.Delete([]byte(key)))
			} else {
				err = errors.Join(err, tx.Set([]byte(key), value))
			}
		}
		return err
	})
}

// hasExactly returns an error unless a scan and lookups find the rows that have a value, and no others.
func hasExactly(tx Tx, rows map[string][]byte) error {
	err := tx.Scan(nil, nil, func(key, value []byte) error {
		if !bytes.Equal(value, rows[string(key)]) {
			return fmt.Errorf("the scan has a wrong value for %s", key)
		}
		return nil
	})
	for key, want := range rows {
		if got, ok, err := tx.Get([]byte(key)); err != nil || ok != (want != nil) || !bytes.Equal(got, want) {
			return errors.Join(err, fmt.Errorf("%s has %d bytes, want %d", key, len(got), len(want)))
		}
	}
	return err
}

func TestCommittedRowSurvivesItsUpdate(t *testing.T) {
	s, errInjected := openStore(t, t.TempDir()), errors.New("injected error")
	for _, db := range []Store{s, NewMemory()} {
		err := db.Update(func(tx Tx) error {
			return errors.Join(tx.Set([]byte("lost"), nil), tx.(EarlyTx).CommitRow([]byte("early"), []byte{1}), tx.(EarlyTx).CommitRow([]byte("next"), []byte{2}), errInjected)
		})
		if err.Error() != errInjected.Error() {
			t.Fatal(err)
		}
		check(t, db.View(func(tx Tx) error { return hasExactly(tx, map[string][]byte{"early": {1}, "next": {2}}) }))
		check(t, db.Update(func(tx Tx) error {
			return errors.Join(tx.(EarlyTx).CommitRow([]byte("brief"), []byte{1}), tx.(EarlyTx).CommitRow([]byte("briefer"), []byte{2}),
				tx.Delete([]byte("brief")), tx.Delete([]byte("briefer")), tx.Delete([]byte("early")), tx.Delete([]byte("next")))
		}))
		check(t, db.View(func(tx Tx) error { return hasExactly(tx, nil) }))
	}
}
