package waits

import (
	"math"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
)

func TestTableLimit(t *testing.T) {
	for _, c := range []struct {
		kind                model.BrakeKind
		rows, counted, want uint64
	}{
		{model.BrakeCreateOut, 0, 1_000_000, math.MaxUint64},
		{model.BrakeCreateIn, 0, 1_000_000, math.MaxUint64},
		{model.BrakeDeleteOut, 10, 300, 1000},
		{model.BrakeDeleteIn, 12_000, 4000, 8000}, // half of the rows that the table had
		{model.BrakeChangeOut, 200, 0, 100_000},
		{model.BrakeChangeIn, 1_000_000, 0, 1_000_000},
	} {
		if got := tableLimit(c.kind, c.rows, c.counted); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestAccidents(t *testing.T) {
	for name, c := range map[string]struct {
		sample model.Sample
		rows   int
		want   []model.BrakeKind
	}{
		"truncate":               {model.Sample{Size: 20, Missing: 20}, 20, []model.BrakeKind{model.BrakeDeleteOut}},
		"the last few rows":      {model.Sample{Size: 19, Missing: 19}, 19, nil},
		"old rows purged":        {model.Sample{Size: 100, Missing: 60}, 5000, nil},
		"update of all rows":     {model.Sample{Size: 100, Changed: 95}, 1000, []model.BrakeKind{model.BrakeChangeOut}},
		"update of a small list": {model.Sample{Size: 100, Changed: 100}, 999, nil},
		"update of many rows":    {model.Sample{Size: 100, Changed: 50}, 50_000, nil},
		"no sample":              {model.Sample{}, 50_000, nil},
	} {
		if got := accidents(c.sample, c.rows); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
