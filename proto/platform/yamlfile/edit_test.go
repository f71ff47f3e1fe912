package yamlfile

import (
	"errors"
	"strings"
	"testing"
)

const edited = `# head
a:   one      # first
b: {x: Won't Fix, é: [1, 2]}  # flow

c:
  long: |
    text
    more
  # inner
  list:
  - 1
  - "it's"
empty:   # nothing
# tail
`

func TestSetAndRemoveChangeOnlyTheirValue(t *testing.T) {
	for _, c := range []struct{ path, value, old, new string }{
		{"a", "two", "one ", "two "},
		{"a", "\nk: v", "a:   one", "a:\n  k: v"},
		{"b/é", "3", "[1, 2]", "3"},
		{"b/x", "'z'", "Won't Fix", "'z'"},
		{"b/m/k", "v", "[1, 2]}", "[1, 2], m: {k: v}}"},
		{"c/long", "short", "|\n    text\n    more", "short"},
		{"c/list", "[]", "list:\n  - 1\n  - \"it's\"", "list: []"},
		{"c/m/k", "v", "\"it's\"\n", "\"it's\"\n  m:\n    k: v\n"},
		{"empty/k", "v", "empty:", "empty:\n  k: v"},
		{"z", "v", "# nothing\n", "# nothing\nz: v\n"},
		{"a", "", "a:   one      # first\n", ""},
		{"b/x", "", "x: Won't Fix, ", ""},
		{"b/é", "", ", é: [1, 2]", ""},
		{"c/long", "", "  long: |\n    text\n    more\n", ""},
		{"c/missing", "", "", ""},
	} {
		got, err := Set(edited, c.value, strings.Split(c.path, "/")...)
		if c.value == "" {
			got, err = Remove(edited, strings.Split(c.path, "/")...)
		}
		if want := strings.Replace(edited, c.old, c.new, 1); err != nil || got != want {
			t.Errorf("%s = %q: got %v\n%s\nwant\n%s", c.path, c.value, err, got, want)
		}
	}
	for _, path := range [][]string{{"a", "below"}, {"c", "list", "x"}} {
		if _, err := Set(edited, "v", path...); !errors.Is(err, ErrLayout) {
			t.Errorf("Set(%v): got %v, want ErrLayout", path, err)
		}
	}
}

func FuzzSet(f *testing.F) {
	f.Add(edited, "c", "long")
	f.Add("{a: , b}", "b", "c")
	f.Add("? a\n: {b: }", "a", "b")
	f.Fuzz(func(_ *testing.T, src, key, inner string) { // must not panic
		_, _ = Set(src, "v", key, inner)
		_, _ = Remove(src, key, inner)
		Extract(src, key)
	})
}

func TestSpan(t *testing.T) {
	const src = "# head\n---\na: 1\n--- # second\nb: 2\n---\n# third\nc: 3\n"
	for i, want := range []string{"# head\n---\na: 1\n", " # second\nb: 2\n", "# third\nc: 3\n"} {
		if start, end := Span([]byte(src), i); src[start:end] != want {
			t.Errorf("document %d: got %q, want %q", i, src[start:end], want)
		}
	}
}
