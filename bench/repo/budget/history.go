package main

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// checkRaises checks the last raise of each figure, which is the one that the budget rests on. It must be committed,
// in a commit that has a body and changes no other file. The first version of the file raises nothing.
func checkRaises(root string, budget map[string]int) error {
	commits, err := git(root, "log", "--format=%h", "--", budgetFile)
	if err != nil {
		return err
	}
	var problems []error
	unchecked, newer, newerCommit := lists.SortedKeys(budget), budget, ""
	for commit := range strings.FieldsSeq(commits) {
		text, err := git(root, "show", commit+":./"+budgetFile)
		if err != nil {
			return err
		}
		older, err := parse(text)
		if err != nil {
			return fmt.Errorf("commit %s: %w", commit, err)
		}
		unchecked = slices.DeleteFunc(unchecked, func(name string) bool {
			if newer[name] <= older[name] {
				return false
			}
			if err := checkCommit(root, newerCommit); err != nil {
				problems = append(problems, fmt.Errorf("%s: raised from %d to %d, but %w", name, older[name], newer[name], err))
			}
			return true
		})
		newer, newerCommit = older, commit
	}
	return errors.Join(problems...)
}

// checkCommit returns why a commit may not raise a figure. "" stands for the working tree.
func checkCommit(root, commit string) error {
	if commit == "" {
		return errors.New("not committed; commit that by itself, with the reason")
	}
	files, err := git(root, "show", "--format=", "--name-only", commit)
	if err != nil {
		return err
	}
	if files != budgetFile {
		return fmt.Errorf("commit %s also changes other files; split it", commit)
	}
	body, err := git(root, "show", "--format=%b", "--no-patch", commit)
	if err == nil && body == "" {
		return fmt.Errorf("commit %s has no body; give the reason there", commit)
	}
	return err
}

func git(dir string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
