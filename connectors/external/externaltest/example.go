// Package externaltest runs the example connector, which is written in Python, for tests.
//
// Within connectors, it may import kit/sqltest.
package externaltest

import (
	"database/sql"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "modernc.org/sqlite" // the example's database

	"github.com/entente-sync/entente/connectors/kit/sqltest"
)

// Python returns the path of a Python that has grpcio and grpcio-tools. If there is none, it skips the
// test, or fails it if CI is true.
func Python(tb testing.TB) string {
	tb.Helper()
	python := filepath.Join(sqltest.ToolsDir(), "servers", "python-grpc", "bin", "python3")
	if _, err := os.Stat(python); err != nil {
		const message = "Python with grpcio is not installed; run .ci/setup-servers python-grpc"
		if os.Getenv("CI") == "true" {
			tb.Fatal(message)
		}
		tb.Skip(message)
	}
	return python
}

// Example is a copy of the example connector with an empty database.
type Example struct {
	// Python runs Dir/connector.py, which reaches DB at URL.
	Python, Dir, URL string
	DB               *sql.DB
}

// NewExample installs the example in a temporary directory. root is the path of the repository.
func NewExample(tb testing.TB, root string) *Example {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	e := &Example{Python: Python(tb), Dir: tb.TempDir()}
	must(os.CopyFS(e.Dir, os.DirFS(filepath.Join(root, "connectors", "external", "example"))))
	protoc := exec.CommandContext(tb.Context(), e.Python, "-m", "grpc_tools.protoc", "-I.", "--python_out="+e.Dir, "--grpc_python_out="+e.Dir, "connector.proto")
	protoc.Dir = filepath.Join(root, "proto", "entente", "connector", "v1")
	if out, err := protoc.CombinedOutput(); err != nil {
		tb.Fatalf("protoc: %v\n%s", err, out)
	}
	schema, err := os.ReadFile(filepath.Join(e.Dir, "schema.sql"))
	must(err)
	e.URL = "file:" + filepath.Join(e.Dir, "tickets.db")
	e.DB, err = sql.Open("sqlite", e.URL+"?_pragma=busy_timeout(30000)&_pragma=journal_mode(wal)")
	must(err)
	tb.Cleanup(func() { must(e.DB.Close()) })
	_, err = e.DB.ExecContext(tb.Context(), string(schema))
	must(err)
	return e
}
