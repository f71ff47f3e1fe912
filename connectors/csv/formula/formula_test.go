package formula_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors/csv/formula"
)

func TestEscape(t *testing.T) {
	for _, c := range []struct{ text, delimiter, want string }{
		{"=SUM(A1)", ",", "'=SUM(A1)"},
		{"＠cmd", ",", "'＠cmd"},
		{"a;=SUM(A1);", ",", "a;'=SUM(A1);"},
		{"a\n \"-2+x", ",", "a\n \"'-2+x"},
		{"a,=1", ",", "a,=1"},
		{"a,=1", ";", "a,'=1"},
		{"+49-30-1234", ",", "'+49-30-1234"},
		{"\tx", ",", "'\tx"},
		{"'=x", ",", "''=x"},
		{"'tis a-b", ",", "'tis a-b"},
		{"-1,234.5", ";", "-1,234.5"},
		{"'-5", ",", "'-5"},
	} {
		if got := formula.Escape(c.text, c.delimiter); got != c.want {
			t.Errorf("Escape(%q, %q) = %q, want %q", c.text, c.delimiter, got, c.want)
		}
	}
}

// Version 0.3 put the apostrophe before leading spaces.
func TestUnescapeBeforeSpaces(t *testing.T) {
	if got := formula.Unescape("' -2+x", ","); got != " -2+x" {
		t.Errorf("got %q", got)
	}
}

func FuzzRoundTrip(f *testing.F) {
	for _, seed := range []string{"=x", "' '\t'=x;'@", "-1,-2", "''-5", "\xff;-"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := formula.Unescape(formula.Escape(text, ";"), ";"); got != text {
			t.Fatalf("%q comes back as %q", text, got)
		}
	})
}
