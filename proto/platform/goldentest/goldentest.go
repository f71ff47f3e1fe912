// Package goldentest compares a text with a file in testdata, which the flag -update rewrites.
package goldentest

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// Check reports whether the file at path has the text got. If not, it fails the test and lists the lines that differ.
func Check(tb testing.TB, path, got string) bool {
	tb.Helper()
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			tb.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	if string(want) == got {
		return true
	}
	tb.Errorf("%s differs; -update rewrites it:\n%s%s", path, onlyIn(string(want), got, "- "), onlyIn(got, string(want), "+ "))
	return false
}

// onlyIn returns the lines of a that b lacks, each after prefix.
func onlyIn(a, b, prefix string) string {
	var out strings.Builder
	others := slices.Collect(strings.Lines(b))
	for line := range strings.Lines(a) {
		if !slices.Contains(others, line) {
			out.WriteString(prefix + line)
		}
	}
	return out.String()
}
