package webhook

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/keys/credentials"
)

// subscription is a webhook that may exist at a vendor.
type subscription struct {
	Connection string `json:"connection"`
	Address    string `json:"address"` // of the system
	Scope      string `json:"scope"`
	URL        string `json:"url"`
	ByHand     bool   `json:"by_hand"`
	// Pact and Settings are those of one of the systems that have used it.
	Pact     string `json:"pact"`
	Settings string `json:"settings"`
}

// inventory is a directory with a file for each subscription. A file is written before its webhook is
// registered, and removed after that is deleted, so neither a crash nor a changed configuration makes
// the agent forget one. An operator removes a file to end the attempts.
type inventory struct {
	name   string
	atRest *credentials.FileKey // a relay URL is a secret
}

func (dir inventory) path(s subscription) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %t", s.Address, s.Scope, s.URL, s.ByHand))
	return filepath.Join(dir.name, fmt.Sprintf("%s-%x.json", s.Connection, sum[:8]))
}

// save stores a subscription, and reports whether it is new.
func (dir inventory) save(s subscription) (isNew bool, err error) {
	data, err := json.Marshal(s)
	if err != nil {
		return false, err
	}
	old, err := dir.atRest.ReadFile(dir.path(s))
	if string(old) == string(data) {
		return false, nil
	}
	isNew = errors.Is(err, fs.ErrNotExist)
	if err := os.MkdirAll(dir.name, 0o700); err != nil {
		return false, err
	}
	return isNew, dir.atRest.WriteFile(dir.path(s), data)
}

// load returns the subscriptions by path, and the errors of the files that cannot be read.
func (dir inventory) load() (map[string]subscription, error) {
	files, failed := os.ReadDir(dir.name)
	if errors.Is(failed, fs.ErrNotExist) {
		failed = nil
	}
	all := map[string]subscription{}
	for _, f := range files {
		path := filepath.Join(dir.name, f.Name())
		if filepath.Ext(path) != ".json" {
			continue
		}
		var s subscription
		data, err := dir.atRest.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(data, &s)
		}
		if err == nil {
			all[path] = s
		} else if !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", path, err))
		}
	}
	return all, failed
}
