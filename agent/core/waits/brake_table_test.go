package waits

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

func TestMassEdited(t *testing.T) {
	edited := map[crdt.Field]int{"score": 95, "rank": 4, "note": 1}
	for name, c := range map[string]struct {
		changed, rows int
		want          []string
	}{
		"most rows":    {95, 1000, []string{"rank", "score"}},
		"a small list": {100, 999, nil},
		"many rows":    {79, 50_000, nil},
	} {
		if got := massEdited(&model.Sample{Size: 100, Changed: c.changed, Edited: edited}, c.rows); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
