package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
)

func openStore(t *testing.T, dir string) *Badger {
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

// The keys are numerous enough to build the filter several times, also within updates that fail, and
// the values overflow the cache.
func TestGetMatchesMapWhileFiltersAreBuilt(t *testing.T) {
	dir, rng, model := t.TempDir(), rand.New(rand.NewPCG(1, 2)), map[string][]byte{}
	errInjected := errors.New("injected error")
	s := openStore(t, dir)
	for round := range 300 {
		if round == 150 { // the table is now larger than a new filter's estimate
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openStore(t, dir)
		}
		written, fails := map[string][]byte{}, rng.IntN(5) == 0
		err := s.Update(func(tx Tx) error {
			for range 200 {
				key := fmt.Appendf(nil, "k%d", rng.IntN(20_000))
				want, ok := written[string(key)]
				if !ok {
					want = model[string(key)]
				}
				got, ok, err := tx.Get(key)
				if err != nil || ok != (want != nil) || !bytes.Equal(got, want) {
					return errors.Join(err, fmt.Errorf("%s has %d bytes, want %d", key, len(got), len(want)))
				}
				switch rng.IntN(3) {
				case 0:
					written[string(key)], err = nil, tx.Delete(key)
				case 1:
					written[string(key)] = bytes.Repeat([]byte{byte(round)}, rng.IntN(8000))
					err = tx.Set(key, written[string(key)])
				}
				if err != nil {
					return err
				}
			}
			if fails {
				return errInjected
			}
			return nil
		})
		if err == nil {
			maps.Copy(model, written)
		} else if !errors.Is(err, errInjected) {
			t.Fatalf("round %d: %v", round, err)
		}
	}
	passed := 0
	for i := range 1000 {
		if s.known.filters['k'].mayHave(keyHash(fmt.Appendf(nil, "k-%d", i))) {
			passed++
		}
	}
	if passed > 500 {
		t.Errorf("the filter passes %d of 1000 keys that were never set", passed)
	}
	if s.known.cache.bytes > cacheBytesMax {
		t.Errorf("the cache has %d bytes", s.known.cache.bytes)
	}
}

// The syncer skips the listing unless a commit starts a log, so it must predict that log's name.
func TestEveryNewLogIsSynced(t *testing.T) {
	s := openStore(t, t.TempDir())
	seen, value := map[string]bool{}, make([]byte, bulkBytesMin-100) // stays in Badger
	for i := 0; len(seen) < 3; i++ {
		if err := s.Update(func(tx Tx) error { return tx.Set(fmt.Append(nil, i), value) }); err != nil {
			t.Fatal(err)
		}
		logs, err := filepath.Glob(filepath.Join(s.syncer.dir, "*.mem"))
		if err != nil {
			t.Fatal(err)
		}
		newest := filepath.Base(slices.Max(logs))
		if seen[newest] = true; !s.syncer.durable[newest] || s.syncer.activeLog() != newest {
			t.Fatalf("%s is not synced; the active log is %s", newest, s.syncer.activeLog())
		}
	}
}
