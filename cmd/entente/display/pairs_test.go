package display

import (
	"fmt"
	"testing"
)

func TestParsePairs(t *testing.T) {
	for text, want := range map[string]string{
		"OPS-1,17\nOPS-2, #18\n":              "[{1 OPS-1 17} {2 OPS-2 #18}]",
		"\ufeffLocal;Partner\r\n\r\n1;2\r\n":  "[{3 1 2}]",
		"1\t\"https://e.org/issues/2?a=1,2\"": "[{1 1 https://e.org/issues/2?a=1,2}]",
		"local,partner\n":                     "pairs.csv has no pairs",
		"1,2\n3\n":                            "pairs.csv:2: want two columns: your record's number, then the partner's",
		"1,\n":                                "pairs.csv:1: want two columns: your record's number, then the partner's",
		"1,2\n3,\"4":                          `pairs.csv: parse error on line 2, column 5: extraneous or missing " in quoted-field`,
	} {
		pairs, err := ParsePairs("pairs.csv", []byte(text))
		var rows []string
		for _, p := range pairs {
			rows = append(rows, fmt.Sprintf("{%d %s %s}", p.Line, p.Local, p.Partner))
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
