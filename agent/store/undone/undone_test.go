package undone

import (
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
	"github.com/entente-sync/entente/crdt"
)

var update = flag.Bool("update", false, "rewrite the golden bytes")

func sample() *Undo {
	by := crdt.Author{Site: "acme", Agent: "main", Incarnation: 7}
	return &Undo{
		Number: 3, AtMillis: 5, By: "ana", Reason: "r", Selection: "w", Pact: "p",
		Items: []Item{{Record: crdt.RecordID{1}, Field: "status", Reverted: crdt.OpID{Author: by, Seq: 1}, Op: crdt.OpID{Author: by, Seq: 2}}},
	}
}

func TestOldBytesStayReadable(t *testing.T) {
	path := filepath.Join("testdata", "undo-1.hex")
	if *update {
		if err := errors.Join(os.MkdirAll("testdata", 0o755), os.WriteFile(path, []byte(hex.EncodeToString(encode(sample()))+"\n"), 0o644)); err != nil {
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
	if err != nil || !reflect.DeepEqual(&got, sample()) {
		t.Errorf("read %+v (%v)", got, err)
	}
	b[0]++
	if _, err := decode(b); !errors.Is(err, pack.ErrNewer) {
		t.Errorf("a newer version: %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encode(sample()))
	f.Fuzz(func(t *testing.T, b []byte) {
		u, err := decode(b)
		if err != nil {
			return
		}
		if again, err := decode(encode(&u)); err != nil || !reflect.DeepEqual(again, u) {
			t.Errorf("%+v reads again as %+v (%v)", u, again, err)
		}
	})
}

func TestPutDeletesOldestUndos(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		for i := range uint64(KeptMax + 2) {
			if n, err := Put(tx, *sample()); err != nil || n != i+1 {
				t.Fatalf("number %d, %v", n, err)
			}
		}
		all, err := List(tx)
		if err != nil || len(all) != KeptMax || all[0].Number != 3 {
			t.Errorf("%d stored, %v", len(all), err)
		}
		if _, err := Get(tx, 2); !errors.Is(err, ErrUnknown) {
			t.Errorf("a deleted undo: %v", err)
		}
		if u, err := Get(tx, 3); err != nil || u.By != "ana" {
			t.Errorf("%+v, %v", u, err)
		}
		if _, err := Put(tx, Undo{Items: make([]Item, ItemsMax+1)}); err == nil {
			t.Error("an oversized undo was accepted")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
