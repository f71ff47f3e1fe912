package model_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/value"
)

func TestTupleHasEachLocalFieldOnce(t *testing.T) {
	locals := []string{"zip", "city", "zip"}
	read, complete := model.TupleOf(map[string]value.Value{"city": value.Text("Bern"), "zip": value.Int(3000)}, locals)
	only, _ := read.Only(locals)
	if want := locals[:2]; !complete || !slices.Equal(read.Names(), want) || !slices.Equal(only.Names(), want) {
		t.Errorf("got %v and %v, want the fields %q", read, only, want)
	}
	if reversed, _ := read.Only([]string{"city", "zip"}); !model.EqualTuple(read, reversed) || read.Digest() != reversed.Digest() {
		t.Errorf("%v and %v differ", read, reversed)
	}
}
