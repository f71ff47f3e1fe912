package demo

import (
	"errors"
	"fmt"
	"os"
)

// pactFile is the ticket pact in the state directory.
const pactFile = "pact.yaml"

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
