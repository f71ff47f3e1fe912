package revision

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/store"
)

func TestVersions(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		if s, err := StateOf(tx, "tracker"); err != nil || s.Number != 0 {
			t.Errorf("before anything: %+v, %v", s, err)
		}
		for i := range uint32(KeptMax + 3) {
			number, err := Put(tx, "tracker", &Version{Revision: i + 1, Source: []byte{byte(i)}}, 7)
			if err != nil || number != uint64(i)+1 {
				t.Fatalf("version %d, %v", number, err)
			}
		}
		if _, err := Put(tx, "other", &Version{Revision: 1}, 1); err != nil {
			t.Error(err)
		}
		all, err := List(tx, "tracker")
		if err != nil || len(all) != KeptMax || all[0].Number != 4 || all[KeptMax-1].Number != KeptMax+3 {
			t.Errorf("%d versions, %v", len(all), err)
		}
		if s, err := StateOf(tx, "tracker"); err != nil || s.Number != KeptMax+3 || s.File != 7 {
			t.Errorf("state: %+v, %v", s, err)
		}
		if v, err := Get(tx, "tracker", 4); err != nil || v.Revision != 4 {
			t.Errorf("%+v, %v", v, err)
		}
		if _, err := Get(tx, "tracker", 3); !errors.Is(err, ErrUnknown) {
			t.Errorf("a deleted version: %v", err)
		}
		if _, err := Put(tx, "tracker", &Version{Source: make([]byte, SourceBytesMax+1)}, 1); err == nil {
			t.Error("an oversized source was accepted")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
