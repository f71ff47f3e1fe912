package failover

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	stateFile = "failover.json"
	// stateFormat must be raised by a change of State that an older copy of the agent must not ignore.
	stateFormat = 1
)

// State is what the next active copy needs and cannot rebuild from the feed. The hub only keeps it in
// memory, so each copy stores the newest that it has seen.
type State struct {
	// Pauses and Brakes are the paused systems and the engaged brakes, by system. A brake has the time
	// at which it engaged, in Unix milliseconds.
	Pauses map[string]*scan.Pause               `json:"pauses,omitempty"`
	Brakes map[string]map[model.BrakeKind]int64 `json:"brakes,omitempty"`
	// Purged is the result of erasure.Progress after the last purge.
	Purged map[crdt.Pact]int `json:"purged,omitempty"`
	// RelayKey determines the URLs of the hub's webhook relay.
	RelayKey []byte `json:"relay_key,omitempty"`
	// Bindings has the revision of each system's binding, and Logins the ID of each connection's OAuth
	// login. They are only compared.
	Bindings map[string]uint32 `json:"bindings,omitempty"`
	Logins   map[string]string `json:"logins,omitempty"`
}

// versioned is an encoded State. A later one has a greater version.
type versioned struct {
	Format  int             `json:"format"`
	Version int64           `json:"version"`
	State   json.RawMessage `json:"state,omitempty"`
	// Received means that the state is another copy's, and the store does not reflect it yet.
	Received bool `json:"received,omitempty"`
}

// StateFile keeps the newest State in a data directory, and encrypts it for the hub. It is safe for
// concurrent use.
type StateFile struct {
	path   string
	atRest *credentials.FileKey
	aead   cipher.AEAD

	mu     sync.Mutex
	newest versioned
	saved  bool
}

// OpenStateFile reads the state in a data directory, if there is one. Only copies with the same
// recovery key can exchange states. atRest encrypts the file, and may be nil.
func OpenStateFile(dataDir string, recovery credentials.Recovery, atRest *credentials.FileKey) (*StateFile, error) {
	key, err := hkdf.Key(sha256.New, slices.Concat(recovery.Seed[:], recovery.Identity[:]), nil, "entente-failover-state", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	f := &StateFile{path: filepath.Join(dataDir, stateFile), atRest: atRest, saved: true}
	if f.aead, err = cipher.NewGCMWithRandomNonce(block); err != nil {
		return nil, err
	}
	content, err := atRest.ReadFile(f.path)
	if err == nil {
		err = json.Unmarshal(content, &f.newest)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read %s; delete it, and this copy gets the active copy's pauses and brakes again: %w", f.path, err)
	}
	return f, nil
}

// RemoveStateFile deletes the state in a data directory, which gets stale while failover is off.
func RemoveStateFile(dataDir string) error {
	if err := os.Remove(filepath.Join(dataDir, stateFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Receive stores a sealed state from the hub. It ignores one that is not authentic, or not newer than
// the stored one.
func (f *StateFile) Receive(sealed []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var v versioned
	if plain, err := f.aead.Open(nil, nil, sealed, nil); err == nil && json.Unmarshal(plain, &v) == nil && v.Version > f.newest.Version {
		v.Received = true
		f.newest, f.saved = v, false
	}
	return f.save()
}

// Received returns the newest state if it is from another copy, and otherwise nil.
func (f *StateFile) Received() (*State, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.newest.Received {
		return nil, nil
	}
	if f.newest.Format > stateFormat {
		return nil, fmt.Errorf("the state of the other copy: %w: format %d, but this version supports %d; upgrade this copy", crdt.ErrNewer, f.newest.Format, stateFormat)
	}
	var s State
	if err := json.Unmarshal(f.newest.State, &s); err != nil {
		return nil, fmt.Errorf("the state of the other copy: %w", err)
	}
	return &s, nil
}

// Update makes s, the state of this copy, the newest one.
func (f *StateFile) Update(s *State, now time.Time) error {
	encoded, err := json.Marshal(s)
	if err != nil {
		return err
	}
	const overhead = 128 // of the version and the encryption
	if len(encoded) > wire.MaxLockStateBytes-overhead {
		return fmt.Errorf("the pauses take more than %d bytes; shorten their reasons", wire.MaxLockStateBytes)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.newest.Received || !bytes.Equal(encoded, f.newest.State) {
		// The clock orders the states of copies that have missed each other's.
		f.newest, f.saved = versioned{Format: stateFormat, Version: max(f.newest.Version+1, now.UnixMilli()), State: encoded}, false
	}
	return f.save()
}

// Sealed returns the newest state, encrypted with AES-256-GCM.
func (f *StateFile) Sealed() []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	plain, _ := json.Marshal(f.newest) // State is valid JSON
	return f.aead.Seal(nil, nil, plain, nil)
}

func (f *StateFile) save() error {
	if f.saved {
		return nil
	}
	content, err := json.Marshal(f.newest)
	if err != nil {
		return err
	}
	err = f.atRest.WriteFile(f.path, content)
	f.saved = err == nil
	return err
}
