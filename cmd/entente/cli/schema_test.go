package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// TestSchemas pins what editors read.
func TestSchemas(t *testing.T) {
	for _, kind := range []string{"agent", "pact", "binding", "people", "test"} {
		golden(t, "testdata/schema/"+kind+".json", "", "config", "schema", kind, "--json")
	}
}

// TestReference: the page that lists every key is what the program says of itself.
func TestReference(t *testing.T) {
	golden(t, "../../../docs/reference.md", `# Every key of every file

What people write: an agent's file, pacts, bindings, tables of people, and cases. This page is made from the types that read the files
(`+"`entente config schema`"+`); [examples](examples/README.md) show the keys at work, and an editor completes them with the schema
that `+"`entente config schema binding --json`"+` prints.

`, "config", "schema")
}

// golden compares a file with what a command prints under a heading; -update
// rewrites it.
func golden(t *testing.T, file, heading string, args ...string) {
	t.Helper()
	var out, complaints bytes.Buffer
	if code := Run(t.Context(), args, Streams{Out: &out, Err: &complaints}); code != render.ExitDone {
		t.Fatalf("entente %s: %d: %s", strings.Join(args, " "), code, complaints.String())
	}
	got := heading + out.String()
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(file); err != nil || got != string(want) {
		t.Errorf("%s is not what entente %s prints: go test ./cmd/entente/cli -run %s -update (%v)", file, strings.Join(args, " "), t.Name(), err)
	}
}
