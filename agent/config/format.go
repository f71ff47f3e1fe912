package config

import (
	"errors"
	"path/filepath"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// checkFormat returns an error if the agent's data directory has a newer or an older format. Every way to load an
// agent's file for a command that writes there calls it first. It changes nothing, and leaves other problems of the
// data to the code that opens it.
func (r *reader) checkFormat() error {
	if err := otherFormat(r.Path(r.text("/dir")), r.key()); err != nil {
		return configfile.OtherFormat(r.Doc, err)
	}
	return nil
}

func otherFormat(dir string, atRest *credentials.FileKey) error {
	if _, err := store.FormatOf(filepath.Join(dir, "store")); errors.Is(err, store.ErrNewer) || errors.Is(err, crdt.ErrOlder) {
		return err
	}
	if err := pacts.CheckFormat(dir, atRest); err != nil {
		return err
	}
	return credentials.CheckFormat(dir, atRest)
}
