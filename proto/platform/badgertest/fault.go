package badgertest

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4/table"
)

// childEnv names the directory of the process that RunInChild starts.
const childEnv = "ENTENTE_BADGERTEST_DIR"

// RunInChild calls prepare, and then calls run with the resulting directory in another process, which may end at any
// point. It returns the directory, and the output and exit code of that process. The code is 0 if run returns.
//
// The other process runs the test t again, up to this call. So a test may call RunInChild only once.
func RunInChild(t *testing.T, prepare func() (dir string), run func(dir string)) (dir, output string, code int) {
	t.Helper()
	if dir := os.Getenv(childEnv); dir != "" {
		run(dir)
		os.Exit(0)
	}
	dir = prepare()
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run="+pattern)
	child.Env = append(os.Environ(), childEnv+"="+dir)
	out, err := child.CombinedOutput()
	if exit := new(exec.ExitError); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return dir, string(out), child.ProcessState.ExitCode()
}

// BlockTables makes the open database in dir fail to create n tables, after the next skip tables. It creates empty files
// with their names, which Badger removes when it opens the database again.
func BlockTables(t testing.TB, dir string, skip, n uint64) {
	t.Helper()
	var newest uint64
	for _, path := range Tables(t, dir) {
		newest, _ = table.ParseFileID(path)
	}
	for i := range n {
		if err := os.WriteFile(table.NewFilename(newest+1+skip+i, dir), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
