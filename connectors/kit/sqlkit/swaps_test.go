package sqlkit

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestPlanExchanges(t *testing.T) {
	for _, c := range []struct{ moves, want string }{ // a>b frees a and takes b; each letter is a value
		{"a>b", ""},
		{"a>x b>y", ""},
		{"a>b b>a", "[1 0] parks [0]"},
		{"a>b b>c c>d", "[2 1 0] parks []"},
		{"c>d a>b b>c", "[0 2 1] parks []"},
		{"a>b x>y b>c y>x c>a", "[4 2 0] parks [0], [3 1] parks [1]"},
		{"ax>by b>a y>x", "[1 2 0] parks [0]"},
	} {
		var moves []move
		for text := range strings.FieldsSeq(c.moves) {
			frees, takes, _ := strings.Cut(text, ">")
			var m move
			for i := range frees {
				m.frees, m.takes = append(m.frees, uniqueValue{text: frees[i : i+1]}), append(m.takes, uniqueValue{text: takes[i : i+1]})
			}
			moves = append(moves, m)
		}
		var got []string
		for _, e := range planExchanges(moves) {
			got = append(got, fmt.Sprint(e.order, " parks ", slices.Sorted(maps.Keys(e.parked))))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %s", c.moves, got, c.want)
		}
	}
}
