// Package datadir manages an agent's data directory. It names the parts, opens or replaces the store, and
// watches the free disk space.
//
// Within agent, it may import core/..., keys/..., store/... and spec.
package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// Errors that stop an agent. The text of each is its error code.
var (
	// ErrSuperseded means that another copy of this agent has taken over.
	ErrSuperseded = errors.New("agent.superseded")
	// ErrDamaged means that the agent's store is corrupt.
	ErrDamaged = errors.New("agent.store_damaged")
)

// Store returns the directory of the store in a data directory.
func Store(dir string) string { return filepath.Join(dir, "store") }

// Spool returns the directory of the attachments in transit.
func Spool(dir string) string { return filepath.Join(dir, "spool") }

// RelayKey returns the file from which the URLs at the hub's webhook relay are derived.
func RelayKey(dir string) string { return filepath.Join(dir, "webhook-relay.key") }

// OpenStore opens the agent's store. If the store is damaged and there is a recovery key,
// it moves the store aside and opens an empty one, which is then rebuilt from the hub.
func OpenStore(c *spec.Config) (*store.Badger, error) {
	dir := Store(c.Dir)
	db, damage := store.OpenWithSpace(dir, c.Space)
	if !errors.Is(damage, store.ErrDamaged) {
		return db, damage
	}
	if c.Recovery.Seed == [32]byte{} {
		return nil, damage // without the key, a new store could not decrypt its links
	}
	moved, err := store.MoveAside(dir, c.Now())
	if err != nil {
		return nil, fmt.Errorf("%w, and moving it aside failed: %w", damage, err)
	}
	c.Log.Warn("the store is damaged and was moved aside; rebuilding it from the hub. Check the disk, and set pauses again",
		"code", ErrDamaged.Error(), "moved_to", moved, "cause", damage.Error())
	return store.OpenWithSpace(dir, c.Space)
}

// HasStore reports whether an agent has created a store in a data directory.
func HasStore(dir string) bool {
	_, err := os.Stat(Store(dir))
	return err == nil
}

// restoredFile exists from a restore until the store has a pause for each system.
const restoredFile = "restored"

// IsRestored reports whether each system starts paused when it first runs with the store of a data directory.
func IsRestored(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, restoredFile))
	return err == nil
}

// SetRestored sets the result of [IsRestored] durably.
func SetRestored(dir string, restored bool) error {
	path := filepath.Join(dir, restoredFile)
	if restored {
		return atomicfile.WriteFile(path, nil)
	}
	if err := os.Remove(path); errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// CheckSeed fails if the store was created with another recovery key.
func CheckSeed(c *spec.Config, db store.Store) error {
	return db.View(func(tx store.Tx) error {
		fits, err := txn.FitsSeed(tx, c.Recovery.Seed)
		if err != nil {
			return err
		}
		if !fits {
			return fmt.Errorf("%w: the store in %s belongs to another recovery key; move %s away and run entente agent init with that key, "+
				"or move the store away to rebuild it with this one", credentials.ErrRecovery, c.Dir, credentials.Dir(c.Dir))
		}
		return nil
	})
}

// AddAdvice adds an error code and the next step to the fatal errors that have one.
func AddAdvice(c *spec.Config, err error) error {
	switch {
	case errors.Is(err, store.ErrDamaged):
		return fmt.Errorf("%w: %w. The systems and the hub still have their data: check the disk, then start the agent again, "+
			"which moves %s aside and rebuilds it with the recovery key, or put a backup in its place", ErrDamaged, err, Store(c.Dir))
	case errors.Is(err, core.ErrSuperseded):
		return fmt.Errorf("%w: another copy of agent %s/%s has taken over, so this one has stopped. "+
			"Remove this copy, or start it with --take-over to stop the other one (%w)", ErrSuperseded, c.Site, c.Name, err)
	}
	return err
}
