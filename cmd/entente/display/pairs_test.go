package display

import (
	"fmt"
	"strings"
	"testing"
)

func TestParsePairs(t *testing.T) {
	for text, want := range map[string]string{
		"OPS-1,17\nOPS-2, #18,follower\n":     "[{1 [OPS-1 17] false} {2 [OPS-2 #18 follower] true}]",
		"\ufeffLocal;Partner\r\n\r\n1;2\r\n":  "[{1 [Local Partner] false} {3 [1 2] false}]",
		"1\t\"https://e.org/issues/2?a=1,2\"": "[{1 [1 https://e.org/issues/2?a=1,2] false}]",
		"1\n2\n":                              "pairs.csv needs two columns, with the numbers of the two records of each pair",
		"1,2\n3,\"4":                          "pairs.csv is malformed on line 2: a quoted field is not closed, or has a quote that is not doubled",
		"":                                    "pairs.csv needs two columns, with the numbers of the two records of each pair",
		"PK\x03\x04\x14\x00\x06\x00":          "pairs.csv is not a text file; save it as CSV",
		"a,b\n" + strings.Repeat("1,OPS-1,", 1500): "pairs.csv has 3000 columns, and the limit is 256; keep only the two with the records' numbers",
		"1,2" + strings.Repeat(",", 1500):          "[{1 [1 2] false}]",
		"\xff\xfe1\x00\t\x002\x00\r\x00\n\x00":     "[{1 [1 2] false}]",
		"1,2,24\" monitor\r3,4,B\xfcro\r":          "[{1 [1 2 24\" monitor] false} {2 [3 4 Büro] false}]",
		"sep=;\r\nA,B,C;D\r\n":                     "[{2 [A,B,C D] false}]",
		"Pairs, as of Monday\n\na;b\n1;2\n":        "[{1 [Pairs, as of Monday] false} {3 [a b] false} {4 [1 2] false}]",
		"a|b|c\n1|2|\"x\ny\"\n,\n3|4\n":            "[{1 [a b c] false} {2 [1 2 x\ny] false} {4 [,] false} {5 [3 4] false}]",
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
