package demo

import (
	"embed"
	"errors"
	"fmt"
	"os"
	"path"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// files holds the pact and bindings of the sandbox demo.
//
//go:embed files
var files embed.FS

const (
	filesDir = "files"
	pactFile = "pact.yaml"
)

// loadPact returns the text of the embedded pact, and the pact.
func loadPact() ([]byte, *pact.Pact, error) {
	src, err := files.ReadFile(path.Join(filesDir, pactFile))
	if err != nil {
		return nil, nil, err
	}
	p, findings := pactfile.Load(pactFile, src)
	return src, p, asError(findings)
}

// readBinding returns the text of an embedded binding, after running its tests.
func readBinding(name string, p *pact.Pact) ([]byte, error) {
	src, err := files.ReadFile(path.Join(filesDir, name))
	if err != nil {
		return nil, err
	}
	b, findings := binding.Load(name, src, p)
	if b != nil {
		findings = append(findings, b.Checks().TestFindings()...)
	}
	return src, asError(findings)
}

func asError(findings []yamlfile.Finding) error {
	if len(findings) == 0 {
		return nil
	}
	return yamlfile.Err(findings)
}

// stateDir returns the state directory and a cleanup function. A given directory must be empty and
// is kept. Otherwise a temporary one is created.
func stateDir(given string) (dir string, release func() error, err error) {
	if given == "" {
		dir, err = os.MkdirTemp("", "entente-dev-*")
		return dir, func() error { return os.RemoveAll(dir) }, err
	}
	keep := func() error { return nil }
	if err := os.MkdirAll(given, 0o700); err != nil {
		return "", keep, err
	}
	entries, err := os.ReadDir(given)
	if err == nil && len(entries) > 0 {
		err = fmt.Errorf("%w: %s", ErrNotEmpty, given)
	}
	return given, keep, err
}

// ErrNotEmpty is wrapped if Config.Dir is not empty. The simulated systems start empty, so agent
// state from an earlier run would not match them.
var ErrNotEmpty = errors.New("the state directory is not empty")
