package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/workspace"
)

// validFiles are the pact and binding in testdata/broken that have no error.
var validFiles = []string{"tickets.yaml", "acme.yaml"}

// TestLintFindsEachMistake lints testdata/broken, where every other file has one common mistake.
// Each must yield exactly one finding with a suggestion, and its fix, if any, must make the file
// valid.
func TestLintFindsEachMistake(t *testing.T) {
	const dir, golden = "testdata/broken", "testdata/broken.golden"
	var out bytes.Buffer
	if code := Run(t.Context(), []string{"config", "lint", dir}, Streams{Out: &out, Err: &out}); code != render.ExitInvalid {
		t.Errorf("exit code %d", code)
	}
	if *update {
		if err := os.WriteFile(golden, out.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || out.String() != string(want) {
		t.Errorf("%v\ngot\n%s", err, out.String())
	}
	files, err := filepath.Glob(dir + "/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]yamlfile.Finding{}
	for _, f := range lint(t, dir) {
		found[f.File] = append(found[f.File], f)
	}
	edits := 0
	for _, file := range files {
		if slices.Contains(validFiles, filepath.Base(file)) {
			continue
		}
		if len(found[file]) != 1 {
			t.Errorf("%s: %d findings, want one: %v", file, len(found[file]), found[file])
			continue
		}
		f := found[file][0]
		if f.Suggestion == "" {
			t.Errorf("%s: no suggestion", f.Error())
		}
		if f.Fix != (yamlfile.Fix{}) {
			edits++
			checkFix(t, dir, f)
		} else if strings.HasPrefix(f.Suggestion, "did you mean") {
			t.Errorf("%s: a spelling suggestion without a fix", f.Error())
		}
	}
	if len(files) < 80 || edits < 45 {
		t.Errorf("%d files, %d of them with a fix", len(files), edits)
	}
}

// TestLintFix checks that --fix resolves exactly the findings with a safe fix and causes no new
// ones. The golden file lists every changed line.
func TestLintFix(t *testing.T) {
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS("testdata/broken")); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(copied, os.DirFS("testdata/fix")); err != nil {
		t.Fatal(err)
	}
	want := map[string]bool{}
	for _, f := range lint(t, copied) {
		if !f.Fix.Safe {
			want[f.Error()] = true
		}
	}
	if code := Run(t.Context(), []string{"config", "lint", "--fix", copied}, Streams{Out: io.Discard, Err: io.Discard}); code != render.ExitInvalid {
		t.Errorf("exit code %d", code)
	}
	const golden = "testdata/fix.golden"
	got := changedLines(t, copied, "testdata/broken", "testdata/fix")
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || got != string(want) {
		t.Errorf("%v\ngot\n%s", err, got)
	}
	left := lint(t, copied)
	for _, f := range left {
		if !want[f.Error()] {
			t.Errorf("unexpected finding after --fix: %s", f.Error())
		}
	}
	if len(left) != len(want) {
		t.Errorf("%d findings are left, want %d", len(left), len(want))
	}
}

// changedLines lists the lines that differ between the files in dirs and their copies.
func changedLines(t *testing.T, copied string, dirs ...string) string {
	t.Helper()
	var out strings.Builder
	for _, dir := range dirs {
		files, err := filepath.Glob(dir + "/*.yaml")
		if err != nil || len(files) == 0 {
			t.Fatal(files, err)
		}
		for _, file := range files {
			oldText, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			newText, err := os.ReadFile(filepath.Join(copied, filepath.Base(file)))
			if err != nil {
				t.Fatal(err)
			}
			before, after := strings.Split(string(oldText), "\n"), strings.Split(string(newText), "\n")
			if len(before) != len(after) {
				t.Errorf("%s: the number of lines changed:\n%s", file, newText)
				continue
			}
			for i := range before {
				if before[i] != after[i] {
					fmt.Fprintf(&out, "%s:%d\n- %s\n+ %s\n", filepath.Base(file), i+1, before[i], after[i])
				}
			}
		}
	}
	return out.String()
}

// checkFix applies a finding's fix in a copy of dir and checks that the file is then valid.
func checkFix(t *testing.T, dir string, f yamlfile.Finding) {
	t.Helper()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	src, err := os.ReadFile(f.File)
	if err != nil {
		t.Fatal(err)
	}
	fixed, ok := f.Fix.Apply(src)
	if !ok {
		t.Errorf("%s: %+v does not apply", f.Error(), f.Fix)
		return
	}
	file := filepath.Join(copied, filepath.Base(f.File))
	if err := os.WriteFile(file, fixed, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, left := range lint(t, file, filepath.Join(copied, validFiles[1])) {
		t.Errorf("%s\n%+v leaves %s", f.Error(), f.Fix, left.Error())
	}
}

func lint(t *testing.T, paths ...string) []yamlfile.Finding {
	t.Helper()
	w, err := workspace.Open(paths, workspace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return w.Findings()
}
