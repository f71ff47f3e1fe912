package table

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func TestPrefixesAndNamesAreUnique(t *testing.T) {
	for i, a := range registry {
		for _, b := range registry[:i] {
			if a.prefix == b.prefix || a.name == b.name {
				t.Errorf("table %q (%q) collides with table %q (%q)", a.name, a.prefix, b.name, b.prefix)
			}
		}
	}
}

func TestRowsHaveNoMaps(t *testing.T) {
	var check func(protoreflect.MessageDescriptor)
	check = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			if f := m.Fields().Get(i); f.IsMap() {
				t.Errorf("%s is a map; use a sorted list", f.FullName())
			} else if f.Message() != nil {
				check(f.Message())
			}
		}
	}
	for _, table := range tablesOfMessages() {
		check(table.missing().ProtoReflect().Descriptor())
	}
}

func TestKeyEncodingIsStable(t *testing.T) {
	if got, want := string(Join('k', "ab", "", Number(258))), "k\x02ab\x00\x08\x00\x00\x00\x00\x00\x00\x01\x02"; got != want {
		t.Errorf("Join = %q, want %q", got, want)
	}
}

func TestKeyKeepsItsParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SliceOfN(rapid.StringN(0, 200, -1), 1, 4).Draw(t, "parts")
		key := Join('k', parts...)
		for i, want := range parts {
			if got := key.Text(i); got != want {
				t.Fatalf("part %d = %q, want %q", i, got, want)
			}
			if !bytes.HasPrefix(key, Join('k', parts[:i]...)) {
				t.Fatalf("the key of the first %d parts is not a prefix", i)
			}
		}
	})
}

func TestNumbersSortInNumericOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := rapid.Uint64().Draw(t, "a"), rapid.Uint64().Draw(t, "b")
		if (a < b) != (bytes.Compare(Join('k', Number(a)), Join('k', Number(b))) < 0) {
			t.Fatalf("%d and %d sort wrongly", a, b)
		}
	})
}

// update runs fn on an empty store.
func update(t *testing.T, fn func(store.Tx) error) {
	t.Helper()
	if err := store.NewMemory().Update(fn); err != nil {
		t.Fatal(err)
	}
}

func TestRangeSelectsRows(t *testing.T) {
	update(t, func(tx store.Tx) error {
		for _, system := range []string{"a", "ab"} {
			for n := range uint64(3) {
				// The reason is not valid UTF-8.
				if err := BindingVersions.At(system, Number(n)).Put(tx, &agentv1.BindingVersion{Number: n, Reason: "\xff"}); err != nil {
					return err
				}
			}
		}
		all, second := BindingVersions.Range("a"), BindingVersions.At("a", Number(1)).Key()
		for name, tc := range map[string]struct {
			rows Range[*agentv1.BindingVersion]
			want []uint64
		}{
			"all":   {all, []uint64{0, 1, 2}},
			"from":  {all.From(second), []uint64{1, 2}},
			"after": {all.After(second), []uint64{2}},
		} {
			rows, err := tc.rows.List(tx)
			if got := lists.Map(rows, (*agentv1.BindingVersion).GetNumber); err != nil || !slices.Equal(got, tc.want) {
				t.Errorf("%s: got %v, %v, want %v", name, got, err, tc.want)
			}
		}
		return nil
	})
}

// tablesOfMessages leaves out the packed tables, which their owners test.
func tablesOfMessages() []*Table[proto.Message] {
	return slices.DeleteFunc(slices.Clone(registry), func(t *Table[proto.Message]) bool { return t.decode == nil })
}

func TestCorruptRowsAndKeysAreErrors(t *testing.T) {
	for _, table := range tablesOfMessages() {
		key := table.At(lists.Map(table.key, func(p keyPart) string { return string(make([]byte, p.size)) })...).Key()
		rows := [][2][]byte{{key, {}}, {key, {2, 8}}, {key, {0, 0}}, {key, {1, 0xff}}, {append(slices.Clone(key), 0), {0}}}
		for n := 1; n < len(key); n++ {
			rows = append(rows, [2][]byte{key[:n], {0}})
		}
		for _, row := range rows {
			update(t, func(tx store.Tx) error {
				if err := tx.Set(row[0], row[1]); err != nil {
					return err
				}
				if _, err := table.Range().List(tx); !errors.Is(err, ErrCorrupt) {
					t.Errorf("%s, key %x, row %x: got error %v, want ErrCorrupt", table.name, row[0], row[1], err)
				}
				return nil
			})
		}
	}
}

func TestOpInNewerFormatIsRefused(t *testing.T) {
	var d Decoder
	if d.Changes([]byte{2<<3 | 2, 0}); !errors.Is(d.err, store.ErrNewer) {
		t.Errorf("got error %v, want ErrNewer", d.err)
	}
}

func TestOversizedValueIsStoredAsDigest(t *testing.T) {
	var d Decoder
	if v := d.Value(EncodeValue(value.Bytes(make([]byte, value.BytesMax)))); d.err != nil || v.Kind() != value.KindLarge {
		t.Errorf("got a %s, %v, want a SHA-256", v.Kind(), d.err)
	}
}

func FuzzRow(f *testing.F) {
	f.Add([]byte{2, 8, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, table := range tablesOfMessages() {
			if _, err := table.decode(b); err != nil && !errors.Is(err, ErrCorrupt) {
				t.Errorf("%s: unexpected error %v", table.name, err)
			}
		}
	})
}
