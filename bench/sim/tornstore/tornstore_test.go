package tornstore_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/sim/tornstore"
)

func TestLargeRowSurvivesCrashes(t *testing.T) {
	s, err := tornstore.New(rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Remove(); err != nil {
			t.Error(err)
		}
	}()
	key, want := []byte("k"), bytes.Repeat([]byte{1}, 100<<10)
	if err := s.Update(func(tx store.Tx) error { return tx.Set(key, want) }); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		err := s.Update(func(tx store.Tx) error { return errors.Join(tx.Set(key, make([]byte, len(want))), tornstore.ErrCrash) })
		if !errors.Is(err, tornstore.ErrCrash) {
			t.Fatal(err)
		}
	}
	err = s.View(func(tx store.Tx) error {
		got, _, err := tx.Get(key)
		if !bytes.Equal(got, want) {
			t.Error("the row has changed")
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
