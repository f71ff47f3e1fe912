//go:build long

package mutants_test

import (
	"errors"
	"os"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/bench/repo/mutants"
)

// TestMutantsAreKilled runs the mutants whose names match the regular expression in $MUTANT, or
// else a sample of two.
func TestMutantsAreKilled(t *testing.T) {
	pattern := os.Getenv("MUTANT")
	if pattern == "" {
		pattern = "join-depends-on-argument-order|losing-edit-is-dropped"
	}
	selected, ran := regexp.MustCompile(pattern), 0
	for _, m := range load(t) {
		if !selected.MatchString(m.Name) {
			continue
		}
		ran++
		t.Run(m.Name, func(t *testing.T) {
			output, err := m.Run(t, repoRoot(t))
			if err != nil {
				t.Fatalf("%v\n%s", err, output)
			}
			t.Logf("killed by %s:\n%.300s", m.Test, output)
		})
	}
	if ran == 0 {
		t.Errorf("no mutant matches %q", pattern)
	}
}

func TestOnlyAFailingTestKills(t *testing.T) {
	for _, tc := range []struct {
		name, old, replacement, test string
		want                         error
	}{
		{"old text is missing", "no such text", "x", "TestJoinLaws", mutants.ErrStale},
		{"syntax error", "package crdt", "package crdt;;", "TestJoinLaws", mutants.ErrStale},
		{"test is missing", "package crdt", "package crdt // harmless", "TestNoSuchTest", mutants.ErrStale},
		{"harmless change", "package crdt", "package crdt // harmless", "TestJoinLaws", mutants.ErrSurvived},
	} {
		m := mutants.Mutant{File: "crdt/register.go", Old: tc.old, New: tc.replacement, Package: "./crdt", Test: tc.test}
		if _, err := m.Run(t, repoRoot(t)); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, err, tc.want)
		}
	}
}
