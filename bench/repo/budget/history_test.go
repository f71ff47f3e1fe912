//go:build servers

package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyACommitOfItsOwnRaisesTheBudget(t *testing.T) {
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	mustGit := func(args ...string) {
		t.Helper()
		_, err := git(dir, append([]string{"-c", "user.name=t", "-c", "user.email=t@example.com"}, args...)...)
		must(err)
	}
	write := func(name, text string) { must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)) }
	check := func(want string) {
		t.Helper()
		if err := run(dir, io.Discard); !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	const passes = "<nil>"

	must(os.CopyFS(dir, smallest()))
	figures, err := measure(smallest())
	must(err)
	var exact strings.Builder
	for _, f := range figures {
		fmt.Fprintln(&exact, f.value, f.name)
	}
	write(budgetFile, exact.String())
	mustGit("init")
	mustGit("add", ".")
	mustGit("commit", "-m", "first")
	check(passes)

	write("docs/reference/cli.md", "## entente up\n## entente down\n## entente status\n")
	check("commands: 3, which is 2 over the ceiling")
	write(budgetFile, strings.Replace(exact.String(), "1 commands", "3 commands", 1))
	check("raised from 1 to 3, but not committed")
	mustGit("commit", "-am", "both", "-m", "a reason")
	check("also changes other files")
	mustGit("reset", "HEAD~")
	mustGit("commit", "-m", "raise", budgetFile)
	check("has no body")
	mustGit("commit", "--amend", "-m", "raise", "-m", "a reason")
	check(passes)
}
