// Package mutants checks that the tests detect a violation of each invariant.
//
// A mutant is a deliberate bug: one text replacement in one source file, stored in testdata with
// the test that must fail because of it. [Mutant.Run] applies it with go test -overlay, so the
// source tree is never changed. `make e2e SUITE=mutants` runs them all; see docs/develop/testing.md.
package mutants

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/entente-sync/entente/bench/rig"
)

// Errors of [Mutant.Run].
var (
	// ErrStale means that the code has changed, and the mutant must be updated.
	ErrStale = errors.New("the mutant is out of date")
	// ErrSurvived means that the test passes despite the bug.
	ErrSurvived = errors.New("the mutant survived")
)

// Mutant is a bug and the test that must detect it.
type Mutant struct {
	Name      string // file name without the extension
	Invariant string // the invariant that the bug violates
	File      string // source file, relative to the repository root
	Old, New  string // New replaces Old, which must occur exactly once in File
	Package   string // package of the test, as an argument of go test
	Test      string // name of the test function
}

// Load reads all mutants in dir. Each is a txtar archive whose comment describes the bug.
func Load(dir string) ([]Mutant, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil {
		return nil, err
	}
	var all []Mutant
	for _, path := range paths {
		m, err := parseFile(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, m)
	}
	return all, nil
}

func parseFile(path string) (Mutant, error) {
	archive, err := txtar.ParseFile(path)
	if err != nil {
		return Mutant{}, err
	}
	sections := map[string]string{}
	for _, f := range archive.Files {
		sections[f.Name] = strings.TrimSuffix(string(f.Data), "\n")
	}
	m := Mutant{
		Name:      strings.TrimSuffix(filepath.Base(path), ".txt"),
		Invariant: sections["invariant"], File: sections["file"], Old: sections["old"], New: sections["new"],
	}
	m.Package, m.Test, _ = strings.Cut(sections["test"], " ")
	if m.Invariant == "" || m.File == "" || m.Test == "" || m.Old == "" || m.Old == m.New {
		return Mutant{}, errors.New("want the sections invariant, file, test (a package and a test name), old and new")
	}
	return m, nil
}

// Patch returns the content of m.File with the bug. root is the repository root.
func (m *Mutant) Patch(root string) (string, error) {
	src, err := os.ReadFile(filepath.Join(root, m.File))
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrStale, err)
	}
	if n := strings.Count(string(src), m.Old); n != 1 {
		return "", fmt.Errorf("%w: %s contains the old text %d times, want once", ErrStale, m.File, n)
	}
	return strings.Replace(string(src), m.Old, m.New, 1), nil
}

// Run returns nil if the mutant is killed: its test passes without the bug and fails with it.
// output is that of the last go test. root must be absolute.
func (m *Mutant) Run(t *testing.T, root string) (output string, err error) {
	patched, err := m.Patch(root)
	if err != nil {
		return "", err
	}
	output, passed, err := m.runTest(t.Context(), root)
	if err != nil {
		return output, err
	}
	if !passed {
		return output, fmt.Errorf("%s fails even without the bug", m.Test)
	}
	output, passed, err = m.runTest(t.Context(), root, "-overlay", rig.Overlay(t, map[string]string{filepath.Join(root, m.File): patched}))
	if passed {
		return output, fmt.Errorf("%w: %s passes", ErrSurvived, m.Test)
	}
	return output, err
}

// maxMemoryKiB limits the address space of a test, because a bug may allocate without bound.
const maxMemoryKiB = 8 << 20

// runTest runs the mutant's test. A test that is missing or does not compile is ErrStale, so that
// it never counts as a kill.
func (m *Mutant) runTest(ctx context.Context, root string, flags ...string) (output string, passed bool, err error) {
	script := fmt.Sprintf(`ulimit -v %d; exec go test -tags servers -count=1 -failfast -vet=off -timeout 5m "$@"`, maxMemoryKiB)
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh", m.Package, "-run", "^" + m.Test + "$"}, flags...)...)
	cmd.Dir = root
	// Property tests use the same cases in every run, and neither shrink nor save a failure.
	cmd.Env = append(os.Environ(), "RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")
	text, err := cmd.CombinedOutput()
	output = string(text)
	switch {
	case strings.Contains(output, "[build failed]"), strings.Contains(output, "[setup failed]"):
		return output, false, fmt.Errorf("%w: %s does not compile", ErrStale, m.Package)
	case strings.Contains(output, "[no tests to run]"), strings.Contains(output, "[no test files]"):
		return output, false, fmt.Errorf("%w: %s has no %s", ErrStale, m.Package, m.Test)
	case err == nil:
		return output, true, nil
	case strings.Contains(output, "FAIL\t"): // the summary line of a test binary that ran
		return output, false, nil
	}
	return output, false, fmt.Errorf("go test: %w", err)
}
