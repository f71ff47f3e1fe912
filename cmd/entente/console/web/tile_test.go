package web

import (
	"fmt"
	"strings"
	"testing"
)

func TestEachTileHasItsColorAndLogo(t *testing.T) {
	want := func(file, text string) {
		t.Helper()
		if content, err := staticFiles.ReadFile(file); !strings.Contains(string(content), text) {
			t.Errorf("%s lacks %s (%v)", file, text, err)
		}
	}
	for connector, b := range brands {
		if want("static/pages/tiles.css", ".tile-"+connector+" {"); b.letters == "" {
			want("static/vendor/logos.svg", `id="`+b.logo+`"`)
		}
	}
	for i := range plainColors {
		want("static/pages/tiles.css", fmt.Sprintf(".tile-plain-%d {", i))
	}
}

func TestTiles(t *testing.T) {
	for _, c := range [][3]string{
		{"jira", "Jira OPS", "logos.svg#jira"},
		{"servicenow", "ServiceNow", `data-letters="SN"`},
		{`"><x`, "<tracker>", `data-letters="Tr"`},
		{"", "яндекс", `data-letters="Ян"`},
	} {
		if got, err := tile(c[0], c[1]); !strings.Contains(string(got), c[2]) || strings.Contains(string(got), "<x") || strings.Contains(string(got), "style") {
			t.Errorf("%s: got %s and %v, want %s", c[1], got, err, c[2])
		}
	}
}
