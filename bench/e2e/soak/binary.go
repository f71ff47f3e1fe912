package soak

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// shortening replaces a value in the source that no setting changes.
type shortening struct {
	file, name string
	old, new   string
}

// shortenings lists all differences between the program under test and a release.
func shortenings() []shortening {
	return []shortening{
		// Retention. The built-in pact keeps its history for 30 days, which become a minute.
		{"hub/state/history.go", "DayMillis int64", "24 * 60 * 60 * 1000", "2000"},
		{"agent/run/spec/spec.go", "DefaultJournalRetention", "30 * 24 * time.Hour", "time.Minute"},
		{"agent/core/plan/writes.go", "UnconfirmedRetention", "24 * time.Hour", "time.Minute"},
		{"agent/core/waits/queue_tombstone.go", "unlinkedTombstoneTTL", "24 * time.Hour", "time.Minute"},
		{"agent/driver/transfer/spool.go", "MaxIdle", "time.Hour", "time.Minute"},
		{"agent/driver/transfer/spool.go", "MaxReplacedAge", "30 * 24 * time.Hour", "time.Minute"},

		// Certificates, keys, sessions and subscriptions.
		{"proto/identity/authority/authority.go", "IntermediateLifetime", "2 * 365 * 24 * time.Hour", "3 * time.Minute"},
		{"proto/identity/authority/authority.go", "LeafLifetime", "365 * 24 * time.Hour", "90 * time.Second"},
		{"hub/cluster/issuer.go", "renewInterval", "time.Minute", "time.Second"},
		// A ledger keeps every key, at 6 KiB of memory each. A key a minute would be those of 15 years.
		{"agent/pacts/keys.go", "keyLifetime", "90 * 24 * time.Hour", "10 * time.Minute"},
		{"cmd/entente/console/access/access.go", "sessionLifetime", "12 * time.Hour", "time.Minute"},
		{"agent/driver/webhook/register.go", "maxRenewDelay", "24 * time.Hour", "time.Minute"},

		// The sizes at which the stores reclaim space, which the day's writes would not reach in an hour.
		{"agent/store/badger.go", "memTableBytes", "8 << 20", "2 << 20"},
		{"agent/store/badger.go", "levelZeroTables", "20", "1"},
		{"hub/store/database.go", "levelZeroTables", "[...]int{8, 7, 9, 11, 13, 5, 17}", "[...]int{1}"},
		{"hub/store/store.go", "opts.MemTableBytes", "16 << 20", "512 << 10"},

		// The limits of caches, which would otherwise fill throughout the hour.
		{"connectors/servicenow/write.go", "maxSnapshots", "1000", "16"},
		{"connectors/zendesk/zendesk.go", "maxSnapshots", "256", "16"},
	}
}

// apply returns source with the new value. The old declaration must occur exactly once.
func (s shortening) apply(source string) (string, error) {
	declaration := regexp.MustCompile(`(?m)(\b` + regexp.QuoteMeta(s.name) + ` += )` + regexp.QuoteMeta(s.old) + `( +//.*)?$`)
	if n := len(declaration.FindAllString(source, -1)); n != 1 {
		return "", fmt.Errorf("%s has %d declarations %s = %s, want 1; update the list of shortenings", s.file, n, s.name, s.old)
	}
	return declaration.ReplaceAllString(source, "${1}"+s.new), nil
}

// shortenedSources returns the content of each changed file of the module at root, by its path.
func shortenedSources(root string) (map[string]string, error) {
	sources := map[string]string{}
	for _, s := range shortenings() {
		path := filepath.Join(root, s.file)
		if sources[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			sources[path] = string(text)
		}
		var err error
		if sources[path], err = s.apply(sources[path]); err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// Build compiles the module at root with short lifetimes, and returns the path of the program in dir. Both paths
// must be absolute. The module's files do not change.
func Build(ctx context.Context, root, dir string) (string, error) {
	sources, err := shortenedSources(root)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for path, text := range sources {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlayFile, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "entente")
	if err := os.WriteFile(overlayFile, overlay, 0o600); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-overlay", overlayFile, "-o", binary, "./cmd/entente")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build entente: %w: %s", err, out)
	}
	return binary, nil
}
