package page

import (
	"slices"
	"strings"
	"testing"
)

func TestParsePage(t *testing.T) {
	steps, err := parse(strings.ReplaceAll(`
<!-- test: retry -->

~sh
# Acme, second terminal
entente status
~

~text
ready
~

1. An item:

   <!-- test: fails -->
   ~sh
   false
   ~

Not an output:

~text
other
~

<!-- test: skip needs accounts -->
~sh
login
~
<!-- test: write acme/a.yaml -->
~yaml
a: 1
~
<!-- test: edit the ticket -->
`, "~", "```"))
	want := []step{
		{line: 4, verb: "run", name: "acme", body: "# Acme, second terminal\nentente status\n", want: "ready\n", retry: true},
		{line: 16, verb: "run", name: "acme", body: "false\n", fails: true},
		{line: 31, verb: "write", name: "acme/a.yaml", body: "a: 1\n"},
		{line: 34, verb: "hook", name: "edit the ticket"},
	}
	if err != nil || !slices.Equal(steps, want) {
		t.Errorf("got %+v, %v", steps, err)
	}
	for _, bad := range []string{"", "```sh\ntrue\n```\n<!-- test: retry -->", "<!-- test: fails -->\n```text\na\n```"} {
		if _, err := parse(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestSplitCommands(t *testing.T) {
	got := splitCommands("# Acme\na \\\n  b\nc |\n  d\n\ncat <<END\n# text\nEND\ne\n")
	if want := []string{"a   b", "c |\n  d", "cat <<END\n# text\nEND", "e"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestMatchOutput(t *testing.T) {
	const output = "a   b\nskipped\n2027-01-02 03:04:05 confirm 00ff00ff00ff\n"
	hashes, err := match(output, "a ...\n...\n2026-12-26 11:48:03 confirm 1f2e3d4c5b6a\n")
	if err != nil || hashes["1f2e3d4c5b6a"] != "00ff00ff00ff" {
		t.Errorf("got %v, %v", hashes, err)
	}
	for _, want := range []string{"a", "skipped\na b", "a b\na b", "c..."} {
		if _, err := match(output, want); err == nil {
			t.Errorf("%q matches", want)
		}
	}
}

func TestApplyDiff(t *testing.T) {
	const text = "a: 1\nb:\n  c: 2 # note\n"
	if got, err := applyDiff(text, " b:\n-  c: ...\n+  d: 3\n"); err != nil || got != "a: 1\nb:\n  d: 3\n" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := applyDiff(text, " a: 1\n-  c: ...\n"); err == nil {
		t.Error("lines that are not adjacent match")
	}
}
