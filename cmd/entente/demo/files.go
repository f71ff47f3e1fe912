package demo

import (
	"errors"
	"fmt"
	"os"
)

// pactFile is the ticket pact in the state directory.
const pactFile = "pact.yaml"

// openStateDir sets h.Dir. A given directory must be empty and is kept. Otherwise a temporary one is created.
func (h *Demo) openStateDir() (err error) {
	if h.Dir = h.cfg.Dir; h.Dir == "" {
		h.Dir, err = os.MkdirTemp("", "entente-dev-*")
		h.onClose(func() error { return os.RemoveAll(h.Dir) })
		return err
	}
	if err := os.MkdirAll(h.Dir, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(h.Dir)
	if err == nil && len(entries) > 0 {
		err = fmt.Errorf("%w: %s", ErrNotEmpty, h.Dir)
	}
	return err
}

// ErrNotEmpty is wrapped if Config.Dir is not empty. The simulated systems start empty, so agent
// state from an earlier run would not match them.
var ErrNotEmpty = errors.New("the state directory is not empty")
