package dev

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/proto/pact"
)

// files holds the pact and bindings of the sandbox demo.
//
//go:embed files
var files embed.FS

const (
	filesDir = "files"
	pactFile = "pact.yaml"
)

// copyFiles copies the embedded files to dir, so that users can read them.
func copyFiles(dir string) error {
	return fs.WalkDir(files, filesDir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := files.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, entry.Name()), content, 0o600)
	})
}

func loadPact() (*pact.Pact, error) {
	src, err := files.ReadFile(path.Join(filesDir, pactFile))
	if err != nil {
		return nil, err
	}
	p, findings := pactfile.Load(pactFile, src)
	return p, asError(findings)
}

// loadBinding loads an embedded binding and runs its tests.
func loadBinding(name string, p *pact.Pact) (*binding.Binding, error) {
	src, err := files.ReadFile(path.Join(filesDir, name))
	if err != nil {
		return nil, err
	}
	b, findings := binding.Load(name, src, p)
	if b != nil {
		findings = append(findings, b.TestFindings()...)
	}
	return b, asError(findings)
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
