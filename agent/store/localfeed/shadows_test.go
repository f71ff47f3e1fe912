package localfeed

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// sampleRow has each optional part of a row.
func sampleRow() *recordRow {
	row, r := &recordRow{pending: []uint64{800, 803}, spilled: true, erased: true}, register(5, 7)
	row.registers = []version{row.newVersion(&r, 2)}
	r.Op.Opened, r.Op.Base.Origin.Offset, r.Op.Seq, r.Origin = &crdt.Opened{Value: []byte{1}, EnvelopeBytes: 90}, 4, 1, crdt.Position{}
	row.expected = []version{row.newVersion(&r, 3)}
	row.expected[0].position = 800
	sh := &shadow.Record{ID: crdt.RecordID{1}, Key: "12"}
	sh.Fields.Set(r.Op.Key.Field, shadow.Field{Observed: "\x01\x01a\x01\x01", Version: shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp}})
	row.copies = []localCopy{{system: "desk", spilled: true}, {system: "tracker", shadow: sh, indexed: sh.Index()}}
	return row
}

func FuzzRecordRow(f *testing.F) {
	seed, _ := records.Encode(sampleRow())
	f.Add(seed)
	f.Fuzz(func(t *testing.T, b []byte) {
		err := store.NewMemory().Update(func(tx store.Tx) error {
			row := records.At("pact", "ticket", table.ID(crdt.RecordID{1}))
			if err := tx.Set(row.Key(), b); err != nil {
				return err
			}
			_, err := row.Load(tx)
			return err
		})
		if err != nil && !errors.Is(err, table.ErrCorrupt) {
			t.Fatal(err)
		}
	})
}

// A shadow moves between its record's row and one of its own as it grows and shrinks, and leaves nothing behind.
func TestShadowsOfAnySize(t *testing.T) {
	db, id := store.NewMemory(), crdt.RecordID{1}
	update := func(fn func(tx store.Tx) error) {
		t.Helper()
		err := db.Update(func(tx store.Tx) error {
			rows := table.BufferOf(tx)
			return errors.Join(fn(rows), rows.Flush())
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, size := range []int{10, shadowBytesMax, 10, shadowBytesMax} {
		want := &shadow.Record{ID: id, Key: "12"}
		want.Fields.Set("body", shadow.Field{Observed: shadow.ValuesOf(shadow.TupleFrom(map[string]value.Value{"body": value.Text(strings.Repeat("x", size))}))})
		update(func(tx store.Tx) error { return PutShadow(tx, "tracker", want) })
		update(func(tx store.Tx) error {
			if got, _, err := Shadow(tx, "tracker", id); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%d bytes: got %+v, %v", size, got, err)
			}
			if linked, _, err := shadow.ByKey(tx, "tracker", want.Key); err != nil || linked != id {
				t.Errorf("%d bytes: the key is linked to %s, %v", size, linked, err)
			}
			if has, err := HasShadow(tx, "other", id); err != nil || has {
				t.Errorf("%d bytes: in another system: %v, %v", size, has, err)
			}
			own, err := spilledShadows.Range().Count(tx)
			if own != size/shadowBytesMax {
				t.Errorf("%d bytes: %d rows of its own", size, own)
			}
			return err
		})
	}
	update(func(tx store.Tx) error { return DeleteShadow(tx, "tracker", id) })
	update(func(tx store.Tx) error {
		own, ownErr := spilledShadows.Range().Count(tx)
		shared, err := records.Range().Count(tx)
		if own+shared > 0 {
			t.Errorf("%d and %d rows are left", own, shared)
		}
		return errors.Join(ownErr, err)
	})
}
