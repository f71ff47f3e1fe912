package rig

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Root returns the absolute path of the repository, joined with elem.
func Root(tb testing.TB, elem ...string) string {
	tb.Helper()
	dir, err := os.Getwd()
	Must(tb, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(append([]string{dir}, elem...)...)
		}
	}
	tb.Fatal("the test does not run inside the repository")
	return ""
}

// ToolsDir returns the directory into which .ci/setup-deploy installs.
func ToolsDir() string {
	return filepath.Join(cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools")), "deploy")
}

// Tool returns the path of a program that .ci/setup-deploy installs, or that is on the PATH. It
// skips the test if the program is missing; .ci/test reports that as a failure.
func Tool(tb testing.TB, name string) string {
	tb.Helper()
	for _, candidate := range []string{filepath.Join(ToolsDir(), "bin", name), name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	tb.Skipf("%s is not installed; see .ci/setup-deploy", name)
	return ""
}

// Binary returns the path of the entente program, in a directory of its own.
func Binary(tb testing.TB) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "entente")
	Must(tb, InstallBinary(tb.Context(), Root(tb), path))
	return path
}

// Dir returns a temporary directory whose path is short enough for Unix sockets. If the test
// fails, the end of each *.log file in it and in its subdirectories is logged.
func Dir(tb testing.TB) string {
	tb.Helper()
	dir, err := os.MkdirTemp("", "e-*")
	Must(tb, err)
	tb.Cleanup(func() {
		if tb.Failed() {
			logTails(tb, dir)
		}
		Must(tb, os.RemoveAll(dir))
	})
	return dir
}

func logTails(tb testing.TB, dir string) {
	tb.Helper()
	for _, pattern := range []string{"*.log", "*/*.log"} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern)) // the patterns are valid
		for _, file := range files {
			text, err := os.ReadFile(file)
			tb.Logf("--- %s (read error: %v)\n%s", file, err, text[max(0, len(text)-6000):])
		}
	}
}

// Run runs a program in dir and returns its standard output. It fails the test if the program fails.
func Run(tb testing.TB, dir, program string, args ...string) string {
	tb.Helper()
	out, err := (&Process{Dir: dir, Command: []string{program}}).Exec(tb.Context(), args...)
	Must(tb, err)
	return out
}

// Try runs a program in dir, and returns its combined output and its error.
func Try(tb testing.TB, dir, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(tb.Context(), program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// Must fails the test if err is not nil.
func Must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
