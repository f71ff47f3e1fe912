//go:build servers && long

package data_test

import (
	"testing"

	"github.com/entente-sync/entente/bench/e2e/accidents"
	"github.com/entente-sync/entente/bench/rig"
)

// All pairs get the same rounds, so each kind of database has each kind of accident.
func TestRandomAccidentsAreTakenBack(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, mysql}, {mysql, sqlite}, {sqlite, postgres}}, func(t *testing.T, a, b *site) {
		accidents.Run(t, accidents.Config{
			Seed: *seed, Kinds: accidents.All,
			Databases: [2]accidents.Database{{Connector: a.kind, DB: a.db}, {Connector: b.kind, DB: b.db}},
			Sync: func() *rig.Server {
				createSync(a, b, a.name, b.name)
				return a.agent
			},
		})
	})
}
