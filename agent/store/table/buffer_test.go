package table

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Reads and writes through buffered and plain views of one table behave like a map.
func TestBufferMatchesModel(t *testing.T) {
	numbers := Convert(LinkCounts,
		func(n int64) *agentv1.LinkCount { return &agentv1.LinkCount{Linked: n} },
		func(_ *Decoder, m *agentv1.LinkCount) int64 { return m.Linked })
	views := []*Table[int64]{numbers, numbers.Buffered(), numbers.Buffered()}
	rapid.Check(t, func(rt *rapid.T) {
		update(t, func(tx store.Tx) error {
			b, model := BufferOf(tx), map[string]int64{}
			compare := func(tx store.Tx) error {
				seen := 0
				err := numbers.Range().Scan(tx, func(key Key, n int64) error {
					if seen++; model[key.Text(0)] != n {
						rt.Fatalf("scan: %s = %d, want %v", key.Text(0), n, model)
					}
					return nil
				})
				if seen != len(model) {
					rt.Fatalf("scan: %d rows, want %v", seen, model)
				}
				return err
			}
			for i := range int64(30) {
				name := rapid.SampledFrom([]string{"a", "b", strings.Repeat("long", 40)}).Draw(rt, "key")
				row := views[rapid.IntRange(0, len(views)-1).Draw(rt, "view")].At(name)
				var err error
				switch rapid.IntRange(0, 6).Draw(rt, "action") {
				case 0:
					model[name], err = i+1, row.Put(b, i+1)
				case 1:
					delete(model, name)
					err = row.Delete(b)
				case 2:
					if n, ok, err := row.Get(b); err != nil || n != model[name] || ok != (n != 0) {
						rt.Fatalf("%s = %d, %v, %v, want %v", name, n, ok, err, model)
					}
				case 3:
					model[name], err = i+1, LinkCounts.Buffered().At(name).Put(b, &agentv1.LinkCount{Linked: i + 1})
				case 4:
					err = compare(b)
				case 5:
					err = errors.Join(b.Flush(), compare(tx))
				case 6:
					b, err = BufferOf(tx), b.Flush()
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	})
}

func TestReadsOfEmptyTableAllocateNothing(t *testing.T) {
	update(t, func(tx store.Tx) (err error) {
		b, id := BufferOf(tx), crdt.RecordID{1}
		read := func() {
			_, _, getErr := Survivors.At("tracker", ID(id)).Get(b)
			_, listErr := MergedRecords.Range("tracker", ID(id)).IDs(b)
			err = errors.Join(err, getErr, listErr)
		}
		for range missesMax {
			read()
		}
		if n := testing.AllocsPerRun(10, read); n != 0 {
			t.Errorf("got %v allocations, want none", n)
		}
		return err
	})
}

func TestPreloadChangesNoResult(t *testing.T) {
	counts := LinkCounts.Buffered()
	names := rapid.SliceOfN(rapid.Map(rapid.IntRange(0, 120), strconv.Itoa), 16, 200)
	rapid.Check(t, func(rt *rapid.T) {
		update(t, func(tx store.Tx) (err error) {
			b, model := BufferOf(tx), map[string]int64{}
			for _, name := range names.Draw(rt, "stored") {
				model[name], err = 1, errors.Join(err, counts.At(name).Put(tx, &agentv1.LinkCount{Linked: 1}))
			}
			for _, name := range names.Draw(rt, "changed")[:4] {
				model[name], err = 2, errors.Join(err, counts.At(name).Put(b, &agentv1.LinkCount{Linked: 2}))
			}
			for _, name := range names.Draw(rt, "deleted")[:4] {
				model[name], err = 0, errors.Join(err, counts.At(name).Delete(b))
			}
			wanted := names.Draw(rt, "wanted")
			err = errors.Join(err, counts.Range().Preload(b, wanted))
			for _, name := range wanted {
				if row, ok, err := counts.At(name).Get(b); err != nil || row.Linked != model[name] || ok != (model[name] != 0) {
					rt.Fatalf("%s = %v, %v, %v, want %d", name, row, ok, err, model[name])
				}
			}
			return err
		})
	})
}
