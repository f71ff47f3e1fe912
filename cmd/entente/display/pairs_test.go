package display

import (
	"fmt"
	"testing"
)

func TestParsePairs(t *testing.T) {
	for text, want := range map[string]string{
		"OPS-1,17\nOPS-2, #18,follower\n":     "[{1 [OPS-1 17] false} {2 [OPS-2 #18 follower] true}]",
		"\ufeffLocal;Partner\r\n\r\n1;2\r\n":  "[{1 [Local Partner] false} {3 [1 2] false}]",
		"1\t\"https://e.org/issues/2?a=1,2\"": "[{1 [1 https://e.org/issues/2?a=1,2] false}]",
		"1\n2\n":                              "pairs.csv needs two columns, with the numbers of the two records of each pair",
		"1,2\n3,\"4":                          `pairs.csv: parse error on line 2, column 5: extraneous or missing " in quoted-field`,
	} {
		pairs, err := ParsePairs("pairs.csv", []byte(text))
		var rows []string
		for _, p := range pairs {
			rows = append(rows, fmt.Sprintf("{%d %s %t}", p.Line, p.Cells, p.Follows))
		}
		got := fmt.Sprint(rows)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
