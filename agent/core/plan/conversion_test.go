package plan

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

func TestOnlyTheFormOfAValueMayChange(t *testing.T) {
	number := func(text string) value.Value { v, _ := literal.ParseNumber(text); return v }
	wall := func(text string) value.Value { return literal.New(literal.Wall, text) }
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		written, stored value.Value
		content, datum  bool
	}{
		"rounded":        {number("1.2345"), number("1.2300"), false, false},
		"in a list":      {value.List(number("1.25")), value.List(number("1.3")), false, false},
		"sign":           {number("-1.5"), number("1.5"), false, false},
		"whole seconds":  {value.Time(noon.Add(300 * time.Millisecond)), value.Time(noon), true, false},
		"ISO time":       {wall("2026-03-01T12:00:00"), wall("2026-03-01 12:00:00"), false, true},
		"day alone":      {wall("2026-03-01"), wall("2026-03-01 00:00:00"), false, true},
		"time with Z":    {literal.New(literal.Instant, "2026-03-01T12:00:00.000Z"), wall("2026-03-01 12:00:00"), false, true},
		"with offset":    {literal.New(literal.Instant, "2026-03-01T13:00+01:00"), value.Time(noon), false, true},
		"other hour":     {wall("2026-03-01T13:00:00"), wall("2026-03-01 12:00:00"), false, false},
		"cut fraction":   {wall("2026-03-01T12:00:00.0000004"), wall("2026-03-01 12:00:00"), false, false},
		"case":           {value.Text("Ann"), value.Text("ANN"), true, false},
		"padding":        {value.Text("a"), value.Text("a  "), true, false},
		"leading spaces": {value.Text(" a"), value.Text("a"), true, false},
		"cut":            {value.Text("printer"), value.Text("print"), false, false},
	} {
		if content, datum := isSameContent(c.written, c.stored), isSameDatum(c.written, c.stored); content != c.content || datum != c.datum {
			t.Errorf("%s: same content %v, same datum %v", name, content, datum)
		}
	}
	if !isSameDatum(number("1.5"), number("1.500")) {
		t.Error("further places change a number")
	}
}
