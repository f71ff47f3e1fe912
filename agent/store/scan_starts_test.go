package store

import (
	"fmt"
	"slices"
	"testing"
)

// The agent's status reads the outbox in a view, and must not walk over all ops that were ever sent.
func TestViewSkipsDeletedRowsOfAQueue(t *testing.T) {
	s, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	const prefix = "\x01queue/"
	key := func(i int) []byte { return fmt.Appendf(nil, "%s%d", prefix, i) }
	scan := func(tx Tx) (keys []string) {
		if err := tx.Scan([]byte(prefix), key(0), func(k, _ []byte) error {
			keys = append(keys, string(k[len(prefix):]))
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return keys
	}
	update := func(fn func(Tx) error) {
		if err := s.Update(fn); err != nil {
			t.Fatal(err)
		}
	}
	advance := func(tx Tx) error { return tx.Scan([]byte(prefix), nil, func(_, _ []byte) error { return ErrStop }) }
	view := func(wantStart int, want []string, meanwhile func()) {
		t.Helper()
		if err := s.View(func(tx Tx) error {
			meanwhile()
			if starts := tx.(*viewTx).starts.(startList); !slices.ContainsFunc(starts, func(at scanStart) bool { return at.key == string(key(wantStart)) }) {
				t.Errorf("got start keys %q, want row %d", starts, wantStart)
			}
			if got := scan(tx); !slices.Equal(got, want) {
				t.Errorf("got rows %q, want %q", got, want)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	for i := 1; i <= 3; i++ {
		update(func(tx Tx) error { return tx.Set(key(i), nil) })
	}
	update(func(tx Tx) error { return tx.Delete(key(1)) })
	update(advance)
	view(2, []string{"2", "3"}, func() { // later commits must not hide rows of the snapshot
		update(func(tx Tx) error { return tx.Delete(key(2)) })
		update(advance)
	})
	view(3, []string{"3"}, func() {})
	update(func(tx Tx) error { return tx.Set(key(1), nil) })
	view(1, []string{"1", "3"}, func() {})
}
