package credentials

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// LoadProvided is like [Load] for an agent that is given its credentials in another directory, such
// as a Kubernetes Secret. That directory has the same files, with any mode, and is only read.
//
// The data directory's own credentials are used as long as they have the same keys, because their
// certificate is newer. Otherwise the result has the provided ones, and [Credentials.Install] copies
// them. LoadProvided itself writes nothing. It refuses credentials that would make the store
// unreadable or undo a later enrollment. Its errors wrap ErrDamaged or ErrNewer.
func LoadProvided(dataDir, providedDir string, atRest *FileKey) (*Credentials, error) {
	provided, err := load(providedDir, atRest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w; %s must have the files that entente agent init wrote to %s in its data directory", ErrDamaged, err, providedDir, dirName)
	}
	provided.dir, provided.pending = Dir(dataDir), true
	own, err := load(Dir(dataDir), atRest)
	if errors.Is(err, crdt.ErrNewer) || errors.Is(err, ErrNoFileKey) || errors.Is(err, ErrWrongFileKey) {
		return Load(dataDir, atRest) // for its error
	}
	if err != nil { // missing or damaged, so there is nothing to keep
		provided.unused = exists(filepath.Join(providedDir, unusedFile)) && !exists(Dir(dataDir))
		return provided, nil
	}
	provided.unused = IsUnused(dataDir)
	if bytes.Equal(own.files[rootFile], provided.files[rootFile]) {
		provided.revocations.Raise(own.revocations.Minimum())
	}
	switch {
	case own.Agent != provided.Agent || own.Recovery.Seed != provided.Recovery.Seed:
		return nil, fmt.Errorf("%w: %s and %s belong to different agents or recovery keys; provide the right credentials, or use an empty data directory",
			ErrDamaged, providedDir, own.dir)
	case authority.EnrolledMillis(own.Certificate().Leaf) > authority.EnrolledMillis(provided.Certificate().Leaf):
		return nil, fmt.Errorf("%w: the agent has joined again since the credentials in %s were made; replace them with those in %s",
			ErrDamaged, providedDir, own.dir)
	case own.Recovery == provided.Recovery && bytes.Equal(own.files[keyFile], provided.files[keyFile]) && bytes.Equal(own.files[rootFile], provided.files[rootFile]):
		return own, nil
	}
	return provided, nil
}

// Install copies credentials from [LoadProvided] to the data directory, all at once, and reports
// whether that was necessary. It must be called before Renew.
func (c *Credentials) Install() (copied bool, err error) {
	if !c.pending {
		return false, nil
	}
	if err := c.copyToDataDir(); err != nil {
		return false, fmt.Errorf("%w: cannot copy the credentials to %s: %w; the agent's user must be able to write to the data directory", ErrDamaged, c.dir, err)
	}
	c.pending = false
	return true, nil
}

func (c *Credentials) copyToDataDir() error {
	dataDir := filepath.Dir(c.dir)
	pending := filepath.Join(dataDir, pendingDirName)
	if err := os.RemoveAll(pending); err != nil {
		return err
	}
	if err := setUnused(pending, c.unused); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(pending); err != nil {
		return err
	}
	if err := c.revocations.Save(filepath.Join(pending, authority.RevocationsFile)); err != nil {
		return err
	}
	for _, name := range []string{keyFile, rootFile, identityFile, formerFile, certFile} { // certFile marks them as complete
		if err := writeFiles(pending, c.atRest, file{name, c.files[name]}); err != nil {
			return err
		}
	}
	return install(dataDir)
}
