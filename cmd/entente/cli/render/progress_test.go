package render

import (
	"strings"
	"testing"
	"time"
)

func TestProgress(t *testing.T) {
	for bar, want := range map[bool]string{
		false: "read 2 of 4 records\n",
		true: clearLine + "[                        ] 0/0" + clearLine + "[######                  ] 1/4" +
			clearLine + "[############            ] 2/4" + clearLine + "[########################] 5/4" + clearLine,
	} {
		var out strings.Builder
		p := Progress{w: &out, bar: bar, shown: time.Unix(0, 0)}
		for second, at := range [][2]int{{0, 0}, {1, 4}, {2, 4}, {5, 4}} {
			p.Update(time.Unix(int64(second), 0), at[0], at[1], "")
		}
		if p.Clear(); out.String() != want {
			t.Errorf("%q, want %q", out.String(), want)
		}
	}
}

func TestProgressRepeatsNoLine(t *testing.T) {
	var out strings.Builder
	p := Progress{w: &out}
	for minute := range int64(3) {
		p.Update(time.Unix(60*minute, 0), 1, 4, ", waiting")
	}
	if want := "read 1 of 4 records, waiting\n"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}
