package agent

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// recoveryPrefix starts the only line of a recovery key file. 64 hexadecimal digits follow.
const recoveryPrefix = "entente recovery key 1: "

// Errors that stop an agent. The text of each is its error code.
var (
	// ErrRecovery means that the recovery key file is unusable or belongs to another store.
	ErrRecovery = errors.New("agent.recovery_key")
	// ErrSuperseded means that another copy of this agent has taken over.
	ErrSuperseded = errors.New("agent.superseded")
	// ErrDamaged means that the agent's store is corrupt.
	ErrDamaged = errors.New("agent.store_damaged")
)

// openStore opens the agent's store. If the store is damaged and there is a recovery key,
// it moves the store aside and opens an empty one, which is then rebuilt from the hub.
func (c *Config) openStore() (*store.Badger, error) {
	dir := c.storeDir()
	db, damage := store.OpenWithSpace(dir, c.space)
	if !errors.Is(damage, store.ErrDamaged) {
		return db, damage
	}
	key, err := c.readRecoveryFile()
	if err != nil {
		return nil, errors.Join(damage, err)
	}
	if key == [32]byte{} {
		return nil, damage // without the key, a new store could not decrypt its links
	}
	moved, err := store.MoveAside(dir, c.Now())
	if err != nil {
		return nil, fmt.Errorf("%w, and moving it aside failed: %w", damage, err)
	}
	c.Log.Warn("the store is damaged and was moved aside; rebuilding it from the hub. Check the disk, and set pauses again",
		"code", ErrDamaged.Error(), "moved_to", moved, "cause", damage.Error())
	return store.OpenWithSpace(dir, c.space)
}

// loadRecoveryKey returns the key in the recovery file, or zero if there is no file yet.
// It fails if the store was created with a different key.
func (a *Agent) loadRecoveryKey() (key [32]byte, err error) {
	if key, err = a.config.readRecoveryFile(); err != nil {
		return key, err
	}
	if key == [32]byte{} {
		return key, nil
	}
	stored, exists, err := a.storedRecoveryKey()
	if err != nil {
		return key, err
	}
	if exists && stored != key {
		return key, fmt.Errorf("%w: the store in %s has a different key than %s; configure the right file, or move the store away to rebuild it with this key",
			ErrRecovery, a.config.Dir, a.config.RecoveryKeyFile)
	}
	return key, nil
}

// readRecoveryFile returns the key in the file c.RecoveryKeyFile, or zero if there is no such file.
func (c *Config) readRecoveryFile() (key [32]byte, err error) {
	if c.RecoveryKeyFile == "" {
		return key, nil
	}
	text, err := os.ReadFile(c.RecoveryKeyFile)
	if errors.Is(err, fs.ErrNotExist) {
		return key, nil
	}
	if err != nil {
		return key, fmt.Errorf("%w: %w", ErrRecovery, err)
	}
	digits, ok := strings.CutPrefix(strings.TrimSpace(string(text)), recoveryPrefix)
	decoded, err := hex.DecodeString(digits)
	if !ok || err != nil || len(decoded) != len(key) {
		return key, fmt.Errorf("%w: %s does not contain a recovery key; an agent creates this file when it first starts", ErrRecovery, c.RecoveryKeyFile)
	}
	return [32]byte(decoded), nil
}

// saveRecoveryKey writes the recovery file unless it exists.
func (a *Agent) saveRecoveryKey() error {
	if a.config.RecoveryKeyFile == "" {
		return nil
	}
	if _, err := os.Stat(a.config.RecoveryKeyFile); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	key, _, err := a.storedRecoveryKey()
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(a.config.RecoveryKeyFile, []byte(recoveryPrefix+hex.EncodeToString(key[:])+"\n")); err != nil {
		return fmt.Errorf("%w: %w", ErrRecovery, err)
	}
	a.config.Log.Info("wrote the recovery key; keep a copy on another disk", "file", a.config.RecoveryKeyFile)
	return nil
}

func (a *Agent) storedRecoveryKey() (key [32]byte, exists bool, err error) {
	err = a.store.View(func(tx store.Tx) (err error) {
		key, exists, err = txn.RecoveryKey(tx)
		return err
	})
	return key, exists, err
}

// addAdvice adds an error code and the next step to the fatal errors that have one.
func (c *Config) addAdvice(err error) error {
	switch {
	case errors.Is(err, store.ErrDamaged):
		return fmt.Errorf("%w: %w. The systems and the hub still have their data: check the disk, then start the agent with its "+
			"recovery_key file, which moves %s aside and rebuilds it, or put a backup in its place", ErrDamaged, err, c.storeDir())
	case errors.Is(err, core.ErrSuperseded):
		return fmt.Errorf("%w: another copy of agent %s/%s has taken over, so this one has stopped. "+
			"Remove this copy, or start it with --take-over to stop the other one (%w)", ErrSuperseded, c.Site, c.Name, err)
	}
	return err
}
