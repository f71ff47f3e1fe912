package shadow

import (
	"bytes"
	"encoding/hex"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

var update = flag.Bool("update", false, "rewrite the golden bytes")

func sample() *Record {
	return &Record{
		ID: crdt.RecordID{1, 2}, Key: "12", Revision: "r1", HistoryID: "7", Updated: -5, Created: 8, Generation: 2, SplitWrites: true, Binding: 9, Scope: OutOfScope, Matched: true,
		Fields: map[crdt.Field]Field{
			"title": {
				Observed: map[string]value.Value{"subject": value.Text("a"), "empty": value.Null()},
				Version: Version{
					ID:    crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 2},
					Stamp: 3, Origin: crdt.Position{Epoch: 4, Offset: 5},
				},
				WroteMillis: 6, EchoWritten: "w", EchoObserved: "s",
			},
			"never": {},
			"none":  {Observed: map[string]value.Value{}},
		},
	}
}

func TestOldBytesStayReadable(t *testing.T) {
	first, second, third := sample(), sample(), sample()
	first.Binding, first.Created, second.Created = 0, 0, 0
	for _, old := range []*Record{first, second, third} {
		old.Scope, old.Matched = InScope, false
	}
	fifth := sample()
	fifth.Fields["status"] = Field{
		Transition: &Transition{Target: fifth.Fields["title"].Version.ID, Visited: []value.Value{value.Text("new")}, Via: value.Int(2)},
		Debounce:   &Debounce{Digest: "d", SeenMillis: 3, BeforeMillis: 1, UpdatedMillis: 2},

		Reverts: 1,
	}
	for name, want := range map[string]*Record{"record-1.hex": first, "record-2.hex": second, "record-3.hex": third, "record-4.hex": sample(), "record-5.hex": fifth} {
		path := filepath.Join("testdata", name)
		if *update && name == "record-5.hex" {
			if err := os.WriteFile(path, []byte(hex.EncodeToString(encode(want))+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		b, err := hex.DecodeString(strings.TrimSpace(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		got, err := decode(b)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: read %+v (%v)", name, got, err)
		}
		b[0] = recordVersion + 1
		if _, err := decode(b); !errors.Is(err, pack.ErrNewer) {
			t.Errorf("%s: a newer version: %v", name, err)
		}
	}
}

func TestLinksGoBothWays(t *testing.T) {
	s := store.NewMemory()
	err := s.Update(func(tx store.Tx) error {
		want := sample()
		if err := Put(tx, "tracker", want); err != nil {
			return err
		}
		got, ok, err := Get(tx, "tracker", want.ID)
		if err != nil || !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("get %+v %v %v", got, ok, err)
		}
		id, ok, err := ByKey(tx, "tracker", want.Key)
		if err != nil || !ok || id != want.ID {
			t.Errorf("by key %s %v %v", id, ok, err)
		}
		if _, ok, _ := Get(tx, "other", want.ID); ok {
			t.Error("the record is visible in another system")
		}
		n, detached, err := Count(tx, "tracker")
		if n != 1 || detached != 1 {
			t.Errorf("%d linked, %d detached", n, detached)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Links of version 1 lack the inactive flag, so Count reads their records.
func TestOldLinksAreCounted(t *testing.T) {
	s := store.NewMemory()
	err := s.Update(func(tx store.Tx) error {
		for i, scope := range []Scope{InScope, OutOfScope, DeletedElsewhere} {
			r := &Record{ID: crdt.RecordID{byte(i)}, Key: connectors.Key(rune('a' + i)), Scope: scope}
			old := append([]byte{1}, r.ID[:]...)
			if err := errors.Join(Put(tx, "tracker", r), tx.Set(pack.Key(tableKey, "tracker", string(r.Key)), old), tx.Delete(pack.Key(tableCount, "tracker"))); err != nil {
				return err
			}
			if id, ok, err := ByKey(tx, "tracker", r.Key); id != r.ID || !ok || err != nil {
				t.Errorf("by key %s %v %v", id, ok, err)
			}
		}
		n, detached, err := Count(tx, "tracker")
		if n != 3 || detached != 2 {
			t.Errorf("%d linked, %d detached", n, detached)
		}
		if _, _, _, err := decodeLink(append([]byte{linkVersion + 1}, make([]byte, 17)...)); !errors.Is(err, pack.ErrNewer) {
			t.Errorf("a newer version: %v", err)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// noScanTx is a transaction in which scans fail.
type noScanTx struct{ store.Tx }

func (noScanTx) Scan(_, _ []byte, _ func(_, _ []byte) error) error { return errors.New("a scan") }

func TestCountTracksLinks(t *testing.T) {
	a, b := &Record{ID: crdt.RecordID{1}, Key: "a"}, &Record{ID: crdt.RecordID{2}, Key: "b", Scope: OutOfScope}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		after := func(what string, did error, want linkCount) {
			linked, detached, err := Count(noScanTx{tx}, "tracker")
			if err := errors.Join(did, err); err != nil || want != (linkCount{linked, detached}) {
				t.Errorf("%s: %d linked, %d detached (%v)", what, linked, detached, err)
			}
		}
		after("a link", Put(tx, "tracker", a), linkCount{1, 0})
		after("the same", Put(tx, "tracker", a), linkCount{1, 0})
		after("an inactive link", Put(tx, "tracker", b), linkCount{2, 1})
		after("an older store", errors.Join(tx.Delete(pack.Key(tableCount, "tracker")), InitCount(tx, "tracker")), linkCount{2, 1})
		a.Detached = true
		after("detached", Put(tx, "tracker", a), linkCount{2, 2})
		after("unlinked twice", errors.Join(Unlink(tx, "tracker", b), Unlink(tx, "tracker", b)), linkCount{1, 1})
		after("golden bytes", tx.Set([]byte("#\x07tracker"), []byte{1, 7, 3}), linkCount{7, 3})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encode(sample()))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := decode(b)
		if err != nil {
			return
		}
		once := encode(r)
		again, err := decode(once)
		if err != nil || !bytes.Equal(encode(again), once) {
			t.Fatalf("%x (%v)", b, err)
		}
	})
}
