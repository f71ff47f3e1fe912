//go:build servers && long

package compat_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// commits has the source of each earlier version.
var commits = map[string]string{"0.1.0": "23c60a0ef", "0.2.0": "fabda08e3", "0.3.0": "33c1722ab"}

// scriptV02 lets the tests use the present commands with 0.2 and 0.1.
const scriptV02 = `#!/bin/sh
case "$1 $2" in
"sync invite" | "sync accept" | "sync list") shift && set -- pact "$@" ;;
"sync pause" | "sync resume") shift && set -- agent "$@" ;;
"sync remove") shift 2 && set -- sync rm "$@" ;;
"inbox --all") set -- holds ls ;;
"inbox --json") set -- conflicts ls --json ;;
"restore "*) shift && set -- up --restore "$@" ;;
esac
exec PROGRAM "$@"
`

// oldRelease returns the frozen data of a version, with that version's program. It builds the program from the repository's
// history, and keeps it among the tools.
func oldRelease(t *testing.T, version string) release {
	program := filepath.Join(rig.ToolsDir(), "..", "releases", commits[version], "entente")
	if _, err := os.Stat(program); err != nil {
		source := t.TempDir()
		rig.Run(t, rig.Root(t), "git", "archive", "-o", filepath.Join(source, "source.tar"), commits[version])
		rig.Run(t, source, "tar", "-xf", "source.tar")
		rig.Run(t, source, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program+".new", "./cmd/entente")
		must(t, os.Rename(program+".new", program))
	}
	if version <= "0.2.0" {
		script := filepath.Join(t.TempDir(), "entente")
		must(t, os.WriteFile(script, []byte(strings.Replace(scriptV02, "PROGRAM", "'"+program+"'", 1)), 0o700))
		program = script
	}
	return release{filepath.Join(releasesDir, version), program}
}

// install lets stopped servers use another program.
func install(program string, servers ...*rig.Server) {
	for _, s := range servers {
		s.Command = []string{program}
	}
}

// forVersions runs a test for earlier versions. present is the program of this tree.
func forVersions(t *testing.T, test func(t *testing.T, old release, present string), versions ...string) {
	present := rig.Binary(t)
	for _, version := range versions {
		old := oldRelease(t, version)
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			test(t, old, present)
		})
	}
}

// scriptOf returns the commands that a page of the manual has for a version.
func scriptOf(t *testing.T, version string, page ...string) string {
	block := regexp.MustCompile("(?s)the suite upgrade runs this for " + regexp.QuoteMeta(version) + " -->\\s*```sh\n(.*?)```")
	match := block.FindStringSubmatch(rig.ReadFile(t, rig.Root(t, page...)))
	if match == nil {
		t.Fatalf("%s has no commands for %s", filepath.Join(page...), version)
	}
	return match[1]
}
