package storetest

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
)

// CheckRows verifies that sample survives a round trip through tbl, that it is always stored as the
// same bytes, and that damaged copies of these bytes never cause a panic. sample should set every
// stored field.
func CheckRows[R any](t *testing.T, tbl *table.Table[R], sample R) {
	t.Helper()
	row := tbl.At()
	err := store.NewMemory().Update(func(tx store.Tx) error {
		var stored []byte
		for i := range 10 {
			must(t, row.Put(tx, sample))
			b, _, err := tx.Get(row.Key())
			must(t, err)
			if i > 0 && !bytes.Equal(b, stored) {
				t.Errorf("the same row was stored as %x and as %x", stored, b)
			}
			stored = b
		}
		if got, err := row.Load(tx); err != nil || !reflect.DeepEqual(got, sample) {
			t.Errorf("Load = %+v, %v\nwant %+v", got, err, sample)
		}
		load := func(b []byte) error {
			if err := tx.Set(row.Key(), b); err != nil {
				return err
			}
			_, err := row.Load(tx)
			return err
		}
		for i := range stored {
			if err := load(stored[:i]); !errors.Is(err, table.ErrCorrupt) {
				t.Errorf("row truncated to %d bytes: got error %v, want ErrCorrupt", i, err)
			}
			for bit := range 8 {
				damaged := bytes.Clone(stored)
				damaged[i] ^= 1 << bit
				if err := load(damaged); err != nil && !errors.Is(err, table.ErrCorrupt) && !errors.Is(err, store.ErrNewer) {
					t.Errorf("bit %d of byte %d flipped: unexpected error %v", bit, i, err)
				}
			}
		}
		return nil
	})
	must(t, err)
}

// CheckSchema verifies that tbl, a converted view of the table plain, stores sample as the message want.
func CheckSchema[R any, M proto.Message](t *testing.T, tbl *table.Table[R], sample R, plain *table.Table[M], want M) {
	t.Helper()
	err := store.NewMemory().Update(func(tx store.Tx) error {
		must(t, tbl.At().Put(tx, sample))
		got, err := plain.At().Load(tx)
		if !proto.Equal(got, want) {
			t.Errorf("stored %v\nwant %v", got, want)
		}
		return err
	})
	must(t, err)
}
