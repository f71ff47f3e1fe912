package journal

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/store"
)

func TestVersions(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		if s, err := BindingStateOf(tx, "tracker"); err != nil || s.Number != 0 {
			t.Errorf("before anything: %+v, %v", s, err)
		}
		for i := range uint32(BindingsKeptMax + 3) {
			number, err := PutBinding(tx, "tracker", &BindingVersion{Revision: i + 1, Source: []byte{byte(i)}}, 7)
			if err != nil || number != uint64(i)+1 {
				t.Fatalf("version %d, %v", number, err)
			}
		}
		if _, err := PutBinding(tx, "other", &BindingVersion{Revision: 1}, 1); err != nil {
			t.Error(err)
		}
		all, err := ListBindings(tx, "tracker")
		if err != nil || len(all) != BindingsKeptMax || all[0].Number != 4 || all[BindingsKeptMax-1].Number != BindingsKeptMax+3 {
			t.Errorf("%d versions, %v", len(all), err)
		}
		if s, err := BindingStateOf(tx, "tracker"); err != nil || s.Number != BindingsKeptMax+3 || s.File != 7 {
			t.Errorf("state: %+v, %v", s, err)
		}
		if v, err := GetBinding(tx, "tracker", 4); err != nil || v.Revision != 4 {
			t.Errorf("%+v, %v", v, err)
		}
		if _, err := GetBinding(tx, "tracker", 3); !errors.Is(err, ErrUnknownBinding) {
			t.Errorf("a deleted version: %v", err)
		}
		if _, err := PutBinding(tx, "tracker", &BindingVersion{Source: make([]byte, BindingBytesMax+1)}, 1); err == nil {
			t.Error("an oversized source was accepted")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
