package main

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	commandsPage = "docs/reference/cli.md"
	registry     = "agent/store/table/registry.go"
)

// smallest returns a repository with one command and two tables.
func smallest() fstest.MapFS {
	return fstest.MapFS{
		registry:     {Data: []byte("package p\nvar (\n\tHolds = define()\n\tJobs  = definePacked()\n)\nfunc define() {}\n")},
		commandsPage: {Data: []byte("# Commands\n## entente up\nRun entente up.\n")},
	}
}

func TestCommandsAndTablesAreCounted(t *testing.T) {
	got, err := measure(smallest())
	if want := []figure{{"commands", 1}, {"tables of the agent", 2}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
}

func TestWhatCannotBeCountedIsAnError(t *testing.T) {
	withoutPage, withoutTables := smallest(), smallest()
	delete(withoutPage, commandsPage)
	withoutTables[registry].Data = nil
	for want, fsys := range map[string]fstest.MapFS{"count the commands": withoutPage, "found no tables": withoutTables} {
		if _, err := measure(fsys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
