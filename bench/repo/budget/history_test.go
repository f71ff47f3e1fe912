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
	check := func(lower bool, want string) {
		t.Helper()
		if err := run(dir, lower, io.Discard); !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	const passes = "<nil>"

	must(os.CopyFS(dir, smallest()))
	figures, err := measure(smallest())
	must(err)
	var generous strings.Builder
	for _, f := range figures {
		fmt.Fprintln(&generous, 1000, f.name)
	}
	write(budgetFile, generous.String())
	mustGit("init")
	mustGit("add", ".")
	mustGit("commit", "-m", "first")
	check(true, passes)
	mustGit("commit", "-am", "lower")

	write("README.md", "three more words")
	check(true, "words of hand-written docs: 3, which is 2 over the budget")
	check(false, "2 over the budget") // -lower has not raised it
	text, err := os.ReadFile(filepath.Join(dir, budgetFile))
	must(err)
	write(budgetFile, strings.Replace(string(text), "1 words", "3 words", 1))
	check(false, "raised from 1 to 3, but not committed")
	mustGit("commit", "-am", "both", "-m", "a reason")
	check(false, "also changes other files")
	mustGit("reset", "HEAD~")
	mustGit("commit", "-m", "raise", budgetFile)
	check(false, "has no body")
	mustGit("commit", "--amend", "-m", "raise", "-m", "a reason")
	check(false, passes)
}
