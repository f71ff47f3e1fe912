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

// good are the files of testdata/broken without mistakes: a pact and its binding.
var good = []string{"tickets.yaml", "acme.yaml"}

// TestBroken: every other file of testdata/broken has one mistake that people make. Lint finds that one, at its place, and says what to do. Where that is an
// edit, the edit mends the file.
func TestBroken(t *testing.T) {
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
	for _, f := range judge(t, dir) {
		found[f.File] = append(found[f.File], f)
	}
	edits := 0
	for _, file := range files {
		if slices.Contains(good, filepath.Base(file)) {
			continue
		}
		if len(found[file]) != 1 {
			t.Errorf("%s: %d findings, want one: %v", file, len(found[file]), found[file])
			continue
		}
		f := found[file][0]
		if f.Suggestion == "" {
			t.Errorf("%s: does not say what to do", f.Error())
		}
		if f.Fix != (yamlfile.Fix{}) {
			edits++
			mends(t, dir, f)
		} else if strings.HasPrefix(f.Suggestion, "did you mean") {
			t.Errorf("%s: a word to put there, but no edit", f.Error())
		}
	}
	if len(files) < 80 || edits < 45 {
		t.Errorf("%d files, %d of them with an edit", len(files), edits)
	}
}

// TestFix: lint --fix leaves what has no safe edit, and nothing new. The golden file has
// each line that it changes; a file that is not named there stays as it is, whatever would
// have to be guessed.
func TestFix(t *testing.T) {
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS("testdata/broken")); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(copied, os.DirFS("testdata/mend")); err != nil {
		t.Fatal(err)
	}
	want := map[string]bool{}
	for _, f := range judge(t, copied) {
		if !f.Fix.Safe {
			want[f.Error()] = true
		}
	}
	if code := Run(t.Context(), []string{"config", "lint", "--fix", copied}, Streams{Out: io.Discard, Err: io.Discard}); code != render.ExitInvalid {
		t.Errorf("exit code %d", code)
	}
	const golden = "testdata/mend.golden"
	got := changedLines(t, copied, "testdata/broken", "testdata/mend")
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || got != string(want) {
		t.Errorf("%v\ngot\n%s", err, got)
	}
	left := judge(t, copied)
	for _, f := range left {
		if !want[f.Error()] {
			t.Errorf("is left or new: %s", f.Error())
		}
	}
	if len(left) != len(want) {
		t.Errorf("%d findings are left, want %d", len(left), len(want))
	}
}

// changedLines lists what differs between the files of two places, by file and line.
func changedLines(t *testing.T, copied string, dirs ...string) string {
	t.Helper()
	var out strings.Builder
	for _, dir := range dirs {
		files, err := filepath.Glob(dir + "/*.yaml")
		if err != nil || len(files) == 0 {
			t.Fatal(files, err)
		}
		for _, file := range files {
			was, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			is, err := os.ReadFile(filepath.Join(copied, filepath.Base(file)))
			if err != nil {
				t.Fatal(err)
			}
			before, after := strings.Split(string(was), "\n"), strings.Split(string(is), "\n")
			if len(before) != len(after) {
				t.Errorf("%s: lines went or came:\n%s", file, is)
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

// mends makes the edit of a finding in a copy of the directory and wants the file
// without findings.
func mends(t *testing.T, dir string, f yamlfile.Finding) {
	t.Helper()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	src, err := os.ReadFile(f.File)
	if err != nil {
		t.Fatal(err)
	}
	mended, ok := f.Fix.Apply(src)
	if !ok {
		t.Errorf("%s: %+v does not apply", f.Error(), f.Fix)
		return
	}
	file := filepath.Join(copied, filepath.Base(f.File))
	if err := os.WriteFile(file, mended, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, left := range judge(t, file, filepath.Join(copied, good[1])) {
		t.Errorf("%s\n%+v leaves %s", f.Error(), f.Fix, left.Error())
	}
}

func judge(t *testing.T, paths ...string) []yamlfile.Finding {
	t.Helper()
	w, err := workspace.Open(paths, workspace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return w.Findings()
}
