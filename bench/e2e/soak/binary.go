package soak

import (
	"cmp"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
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
		// This keeps the size of a release. A smaller one adds a level, whose old versions come and go every 20 minutes.
		{"agent/store/badger.go", "baseLevelBytes", "levelZeroTables * memTableBytes", "160 << 20"},
		{"hub/store/database.go", "levelZeroTables", "[...]int{8, 7, 9, 11, 13, 5, 17}", "[...]int{1}"},
		{"hub/store/store.go", "defaultMemTableBytes", "16 << 20", "512 << 10"},
		// A release prunes its log of batches less often than a window lasts, by when it has grown by half.
		{"agent/store/localfeed/log.go", "usage.garbage", "max(garbageBytesMin, current/2)", "max(16<<10, current/20)"},

		// The limits of caches, which would otherwise fill throughout the hour.
		{"connectors/servicenow/write.go", "maxSnapshots", "1000", "16"},
		{"connectors/zendesk/zendesk.go", "maxSnapshots", "256", "16"},
	}
}

// shortenedSources returns the content of each changed file, by its path. Each old declaration or comparison must occur exactly once.
func shortenedSources(t *testing.T) map[string]string {
	sources := map[string]string{}
	for _, s := range shortenings() {
		path := rig.Root(t, s.file)
		source := cmp.Or(sources[path], rig.ReadFile(t, path))
		declaration := regexp.MustCompile(`(?m)(\b` + regexp.QuoteMeta(s.name) + ` +[=<] )` + regexp.QuoteMeta(s.old) + `( +//.*| {)?$`)
		if n := len(declaration.FindAllString(source, -1)); n != 1 {
			t.Fatalf("%s has %d declarations %s = %s, want 1; update the list of shortenings", s.file, n, s.name, s.old)
		}
		sources[path] = declaration.ReplaceAllString(source, "${1}"+s.new+"${2}")
	}
	return sources
}

// Build compiles the program with short lifetimes, and returns its path. The module's files do not change.
func Build(t *testing.T) string {
	binary := filepath.Join(t.TempDir(), "entente")
	rig.Run(t, rig.Root(t), "go", "build", "-buildvcs=false", "-overlay", rig.Overlay(t, shortenedSources(t)), "-o", binary, "./cmd/entente")
	return binary
}
