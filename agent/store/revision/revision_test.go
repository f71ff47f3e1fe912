package revision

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
)

var update = flag.Bool("update", false, "rewrite the golden bytes")

func sample() *Version {
	return &Version{Number: 3, Revision: 0xfedcba98, AtMillis: 5, By: "ana", Reason: "r", Plan: "p", File: "f.yaml", Source: []byte("a: b\n")}
}

func TestOldBytesStayReadable(t *testing.T) {
	path := filepath.Join("testdata", "version-1.hex")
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
		v, err := decode(b)
		if err != nil {
			return
		}
		if again, err := decode(encode(&v)); err != nil || !reflect.DeepEqual(again, v) {
			t.Errorf("%+v reads again as %+v (%v)", v, again, err)
		}
	})
}

func TestVersions(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		if s, err := StateOf(tx, "tracker"); err != nil || s != (State{}) {
			t.Errorf("before anything: %+v, %v", s, err)
		}
		for i := range uint32(KeptMax + 3) {
			number, err := Put(tx, "tracker", Version{Revision: i + 1, Source: []byte{byte(i)}}, 7)
			if err != nil || number != uint64(i)+1 {
				t.Fatalf("version %d, %v", number, err)
			}
		}
		if _, err := Put(tx, "other", Version{Revision: 1}, 1); err != nil {
			t.Error(err)
		}
		all, err := List(tx, "tracker")
		if err != nil || len(all) != KeptMax || all[0].Number != 4 || all[KeptMax-1].Number != KeptMax+3 {
			t.Errorf("%d versions, %v", len(all), err)
		}
		if s, err := StateOf(tx, "tracker"); err != nil || s != (State{Number: KeptMax + 3, File: 7}) {
			t.Errorf("state: %+v, %v", s, err)
		}
		if v, err := Get(tx, "tracker", 4); err != nil || v.Revision != 4 {
			t.Errorf("%+v, %v", v, err)
		}
		if _, err := Get(tx, "tracker", 3); !errors.Is(err, ErrUnknown) {
			t.Errorf("a deleted version: %v", err)
		}
		if _, err := Put(tx, "tracker", Version{Source: make([]byte, SourceBytesMax+1)}, 1); err == nil {
			t.Error("an oversized source was accepted")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
