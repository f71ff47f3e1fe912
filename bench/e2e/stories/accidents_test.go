package stories

import (
	"database/sql"
	"flag"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/accidents"
	"github.com/entente-sync/entente/bench/rig"
)

var accidentSeed = flag.Uint64("accident-seed", 0, "play every kind of accident with this seed, instead of the short run")

// This is no story, but it shares the stories' program, and waits while they do.
func TestRandomAccidentsOnSQLite(t *testing.T) {
	t.Parallel()
	rig.DependOnProgram(t)
	c := accidents.Config{Seed: 1, Kinds: []accidents.Kind{
		accidents.WrongUpdate, accidents.Cascade, accidents.Truncate, accidents.OldDump, accidents.OneMigrates, accidents.BothMigrate,
	}}
	if *accidentSeed != 0 {
		c.Seed, c.Kinds = *accidentSeed, accidents.All
	}
	dir := t.TempDir()
	paths := []string{filepath.Join(dir, "shop.db"), filepath.Join(dir, "office.db")}
	for i, path := range paths {
		db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(60000)&_pragma=foreign_keys(1)&_pragma=journal_mode(wal)")
		rig.Must(t, err)
		t.Cleanup(func() { rig.Must(t, db.Close()) })
		c.Databases[i] = accidents.Database{Connector: "sqlite", DB: db}
	}
	c.Sync = func() *rig.Server {
		agent := rig.Up(t, binary, "--site", "acme")
		agent.Entente("sync", "create", paths[0], paths[1], "--yes")
		return agent
	}
	accidents.Run(t, c)
}
