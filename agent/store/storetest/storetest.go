package storetest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Run tests a Store implementation. Each call of open must return an empty store.
func Run(t *testing.T, open func(t *testing.T) store.Store) {
	t.Run("transactions match a map", func(t *testing.T) { checkModel(t, open(t)) })
	t.Run("a failed update writes nothing", func(t *testing.T) { checkRollback(t, open(t)) })
	t.Run("scan sees own writes and stops", func(t *testing.T) { checkScan(t, open(t)) })
	t.Run("values are copies", func(t *testing.T) { checkCopies(t, open(t)) })
	t.Run("closed", func(t *testing.T) { checkClosed(t, open(t)) })
}

var errInjected = errors.New("injected error")

func checkModel(t *testing.T, s store.Store) {
	defer s.Close()
	model := map[string]string{}
	rapid.Check(t, func(t *rapid.T) {
		next := maps.Clone(model)
		fails := rapid.Bool().Draw(t, "fails")
		err := s.Update(func(tx store.Tx) error {
			for i := range rapid.IntRange(0, 8).Draw(t, "writes") {
				prefix := rapid.StringMatching(`[a-c]{0,2}`).Draw(t, "scanned")
				wantRows(t, tx, next, prefix, "")
				k := rapid.StringMatching(`[a-c]{1,3}`).Draw(t, "key")
				if rapid.Bool().Draw(t, "delete") {
					delete(next, k)
					if err := tx.Delete([]byte(k)); err != nil {
						return err
					}
					continue
				}
				next[k] = fmt.Sprint(i)
				if err := tx.Set([]byte(k), []byte(next[k])); err != nil {
					return err
				}
			}
			wantRows(t, tx, next, "", "")
			if fails {
				return errInjected
			}
			return nil
		})
		if fails != errors.Is(err, errInjected) {
			t.Fatalf("update: %v", err)
		}
		if !fails {
			model = next
		}
		prefix := rapid.StringMatching(`[a-c]{0,2}`).Draw(t, "prefix")
		from := rapid.StringMatching(`[a-c]{0,3}`).Draw(t, "from")
		if err := s.View(func(tx store.Tx) error {
			wantRows(t, tx, model, prefix, from)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	})
}

// wantRows checks that a scan returns the rows of model, and that Get agrees with it.
func wantRows(t *rapid.T, tx store.Tx, model map[string]string, prefix, from string) {
	t.Helper()
	var scanned, want []string
	for _, k := range lists.SortedKeys(model) {
		if strings.HasPrefix(k, prefix) && k >= from {
			want = append(want, k+"="+model[k])
		}
	}
	err := tx.Scan([]byte(prefix), []byte(from), func(k, v []byte) error {
		got, ok, err := tx.Get(k)
		if err != nil || !ok || !bytes.Equal(got, v) {
			t.Fatalf("get %q: %q %v %v, scan returned %q", k, got, ok, err, v)
		}
		scanned = append(scanned, string(k)+"="+string(v))
		return nil
	})
	if err != nil || !slices.Equal(scanned, want) {
		t.Fatalf("scan %q from %q: %v, %v, want %v", prefix, from, scanned, err, want)
	}
}

func checkRollback(t *testing.T, s store.Store) {
	defer s.Close()
	must(t, s.Update(func(tx store.Tx) error { return tx.Set([]byte("a"), []byte("1")) }))
	err := s.Update(func(tx store.Tx) error {
		return errors.Join(tx.Set([]byte("a"), []byte("2")), tx.Set([]byte("b"), nil), errInjected)
	})
	if !errors.Is(err, errInjected) {
		t.Fatalf("update: %v", err)
	}
	must(t, s.View(func(tx store.Tx) error {
		v, ok, err := tx.Get([]byte("a"))
		if string(v) != "1" || !ok || err != nil {
			t.Errorf("a = %q %v %v", v, ok, err)
		}
		if _, ok, err := tx.Get([]byte("b")); ok || err != nil {
			t.Errorf("b exists: %v %v", ok, err)
		}
		return nil
	}))
}

func checkScan(t *testing.T, s store.Store) {
	defer s.Close()
	must(t, s.Update(func(tx store.Tx) error {
		for _, k := range []string{"p1", "p2", "p3", "q"} {
			must(t, tx.Set([]byte(k), nil))
		}
		var seen []string
		err := tx.Scan([]byte("p"), nil, func(k, _ []byte) error {
			seen = append(seen, string(k))
			if string(k) == "p2" {
				return store.ErrStop
			}
			return tx.Delete(k)
		})
		if err != nil || !slices.Equal(seen, []string{"p1", "p2"}) {
			t.Errorf("scan: %v %v", seen, err)
		}
		if _, ok, _ := tx.Get([]byte("p1")); ok {
			t.Error("p1 was not deleted")
		}
		if err := tx.Scan(nil, nil, func(_, _ []byte) error { return errInjected }); !errors.Is(err, errInjected) {
			t.Errorf("scan did not return the callback's error: %v", err)
		}
		return nil
	}))
}

func checkCopies(t *testing.T, s store.Store) {
	defer s.Close()
	key, val := []byte("k"), []byte("v")
	must(t, s.Update(func(tx store.Tx) error { return tx.Set(key, val) }))
	key[0], val[0] = 'x', 'x'
	must(t, s.View(func(tx store.Tx) error {
		v, ok, err := tx.Get([]byte("k"))
		if string(v) != "v" || !ok || err != nil {
			t.Fatalf("k = %q %v %v", v, ok, err)
		}
		return nil
	}))
	must(t, s.Update(func(tx store.Tx) error {
		for _, next := range []string{"w", "x"} {
			old, _, err := tx.Get([]byte("k"))
			was := string(old)
			must(t, errors.Join(err, tx.Set([]byte("k"), []byte(next))))
			if string(old) != was {
				t.Errorf("a returned value changed from %q to %q", was, old)
			}
		}
		return nil
	}))
}

func checkClosed(t *testing.T, s store.Store) {
	must(t, s.Close())
	nothing := func(store.Tx) error { return nil }
	if err := s.Update(nothing); !errors.Is(err, store.ErrClosed) {
		t.Errorf("update: %v", err)
	}
	if err := s.View(nothing); !errors.Is(err, store.ErrClosed) {
		t.Errorf("view: %v", err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
