package stories

import (
	"database/sql"
	"flag"
	"fmt"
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
	if *accidentSeed != 0 {
		playAccidents(t, accidents.Config{Seed: *accidentSeed, Kinds: accidents.All})
		return
	}
	// A round mostly waits, so three syncs share the rounds.
	for i, kinds := range [][]accidents.Kind{
		{accidents.WrongUpdate, accidents.Cascade}, {accidents.BothMigrate, accidents.Truncate}, {accidents.OneMigrates, accidents.OldDump},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			playAccidents(t, accidents.Config{Seed: uint64(i), Kinds: kinds})
		})
	}
}

// playAccidents completes c with two SQLite files, and runs it.
func playAccidents(t *testing.T, c accidents.Config) {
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
