package config

import (
	"errors"
	"path/filepath"

	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	codeNewer   = "data.newer"
	adviceNewer = "nothing was changed; run the newer version, or restore a backup from before the upgrade"
)

// CheckFormat returns a finding if a newer version has written the agent's data. It changes nothing.
func (a *Agent) CheckFormat() []yamlfile.Finding {
	dir := a.Config.Dir
	// The agent recovers from the other errors of these two calls.
	if _, err := store.FormatOf(filepath.Join(dir, "store")); errors.Is(err, store.ErrNewer) {
		return []yamlfile.Finding{a.Document.Finding(codeNewer, "/dir", adviceNewer, "%s: %v", dir, err)}
	}
	if _, err := pacts.ReadActive(dir, a.Credentials.Identity(), a.Config.AtRest); errors.Is(err, crdt.ErrNewer) {
		return []yamlfile.Finding{a.Document.Finding(codeNewer, "/dir", adviceNewer, "%v", err)}
	}
	return nil
}
