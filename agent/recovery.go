package agent

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// recoveryPrefix begins the one line of a recovery key's file; 64 hexadecimal digits
// follow.
const recoveryPrefix = "entente recovery key 1: "

// ErrRecovery is wrapped by every error about the file of the recovery key.
var ErrRecovery = errors.New("agent.recovery_key")

// ErrSuperseded means that another copy of this agent has taken over.
var ErrSuperseded = errors.New("agent.superseded")

// ErrDamaged means that the agent's store does not hold what was written to it.
var ErrDamaged = errors.New("agent.store_damaged")

// readRecovery reads the recovery key that a new store is to be seeded with; zero if there
// is none yet. A store that has another one is not this agent's.
func (a *Agent) readRecovery() (key [32]byte, err error) {
	if key, err = a.config.readRecoveryFile(); err != nil {
		return key, err
	}
	if key == [32]byte{} {
		return key, nil
	}
	had, known, err := a.seed()
	if err == nil && known && had != key {
		err = fmt.Errorf("%w: the store in %s has another one than %s; name the right file, or move the store away to rebuild it by this key",
			ErrRecovery, a.config.Dir, a.config.Recovery)
	}
	return key, err
}

// readRecoveryFile returns the key in the file c.Recovery, or zero if there is no such file.
func (c *Config) readRecoveryFile() (key [32]byte, err error) {
	if c.Recovery == "" {
		return key, nil
	}
	text, err := os.ReadFile(c.Recovery)
	if errors.Is(err, fs.ErrNotExist) {
		return key, nil
	}
	if err != nil {
		return key, fmt.Errorf("%w: %w", ErrRecovery, err)
	}
	line, ok := strings.CutPrefix(strings.TrimSpace(string(text)), recoveryPrefix)
	if n, err := hex.Decode(key[:], []byte(line[:min(len(line), 2*len(key))])); !ok || err != nil || n != len(key) || len(line) != 2*n {
		return key, fmt.Errorf("%w: %s holds no recovery key; an agent writes it at its first start", ErrRecovery, c.Recovery)
	}
	return key, nil
}

// keepRecovery writes the recovery key down, unless it stands there.
func (a *Agent) keepRecovery() error {
	if a.config.Recovery == "" {
		return nil
	}
	if _, err := os.Stat(a.config.Recovery); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	key, _, err := a.seed()
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(a.config.Recovery, []byte(recoveryPrefix+hex.EncodeToString(key[:])+"\n")); err != nil {
		return fmt.Errorf("%w: %w", ErrRecovery, err)
	}
	a.config.Log.Info("the recovery key is written down: keep a copy elsewhere than on this disk", "file", a.config.Recovery)
	return nil
}

func (a *Agent) seed() (key [32]byte, known bool, err error) {
	err = a.store.View(func(tx store.Tx) (err error) {
		key, known, err = txn.RecoveryKey(tx)
		return err
	})
	return key, known, err
}

// told says what to do about an error that ended an agent.
func (c *Config) told(err error) error {
	if errors.Is(err, store.ErrDamaged) {
		return fmt.Errorf("%w: %w. The systems and the hub still have their data: check the disk, then start the agent with its "+
			"recovery_key file, which moves %s aside and rebuilds it, or put a backup in its place", ErrDamaged, err, filepath.Join(c.Dir, "store"))
	}
	if !errors.Is(err, txn.ErrSuperseded) {
		return err
	}
	return fmt.Errorf("%w: another copy of agent %s/%s runs and has taken over; this one does nothing any more. "+
		"Remove this copy, or, if it is the right one, start it with --take-over: the other one stops then (%w)",
		ErrSuperseded, c.Site, c.Name, err)
}
