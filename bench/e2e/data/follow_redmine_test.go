//go:build servers && long

package data_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

const (
	redmineRoot = "/usr/share/redmine"
	// redmine33 is the last migration of Redmine 3.3. The later ones add, rename, widen and drop columns, and drop tables.
	redmine33 = "20160529063352"
)

// migrateRedmine runs the migrations of Debian's Redmine on the site's SQLite file, and returns their number.
func (s *site) migrateRedmine(args ...string) int {
	s.t.Helper()
	dir := s.t.TempDir()
	must(s.t, os.Mkdir(filepath.Join(dir, "config"), 0o700))
	rig.WriteFile(s.t, filepath.Join(dir, "config", "secret_key.txt"), strings.Repeat("0", 64))
	rig.WriteFile(s.t, filepath.Join(dir, "config", "database.yml"), "production: {adapter: sqlite3, timeout: 30000, database: "+s.file+"}\n")
	cmd := exec.CommandContext(s.t.Context(), "rake", append([]string{"db:migrate"}, args...)...)
	cmd.Dir = redmineRoot // it keeps an instance's files in instances/NAME
	cmd.Env = append(os.Environ(), "RAILS_ENV=production", "SCHEMA="+filepath.Join(dir, "schema.rb"), "REDMINE_INSTANCE=../../../.."+dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("site %s: %v\n%s", s.name, err, out)
	}
	return strings.Count(string(out), ": migrated (")
}

func TestSyncFollowsAnUpgradeOfRedmine(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat(redmineRoot); err != nil {
		t.Skip("Redmine is not installed; run .ci/setup-real")
	}
	a, b := newSite(t, "acme", sqlite), newSite(t, "globex", sqlite)
	a.migrateRedmine("VERSION=" + redmine33)
	a.exec(`INSERT INTO trackers (id, name) VALUES (1, 'Bug');
		INSERT INTO comments (id, comments, created_on, updated_on) VALUES (1, 'first', '2026-01-02 03:04:05', '2026-01-02 03:04:05')`)
	content, err := os.ReadFile(a.file)
	must(t, err)
	rig.WriteFile(t, b.file, string(content))
	onOneAgent(a, b, "")
	follow(a, b, "--ignore", "changeset_parents") // it has no key
	a.awaitLinked(2 * (countRows(redmineTables(a), a) - a.count("schema_migrations")))
	b.exec("UPDATE trackers SET name = 'Defect'")
	a.awaitRow("trackers WHERE name = 'Defect'")

	must(t, a.agent.Stop(time.Minute)) // on SQLite, any other writer can fail a migration of Rails
	first, second := a.migrateRedmine(), b.migrateRedmine()
	a.agent.Up()
	if t.Logf("%d and %d migrations", first, second); first != second || first < 30 {
		t.Error("not all migrations have run on both copies")
	}
	a.exec("UPDATE trackers SET description = 'It is broken'")
	b.exec("UPDATE comments SET content = 'edited'")
	out := follow(a, b, "--share", "*,users.twofa_scheme,users.twofa_totp_key", "--rename", "comments.comments=content")
	wantText(t, out, "new column users.twofa_scheme", "dropped column trackers.is_in_chlog", "dropped table open_id_authentication_nonces")
	// Rails has rebuilt some tables without AUTOINCREMENT, and the statements that add it create a table of their own.
	wantNoText(t, strings.ReplaceAll(out, "CREATE TABLE entente_trial", ""), "ADD COLUMN", "CREATE TABLE")
	a.awaitRow("comments WHERE content = 'edited'")
	b.awaitRow("trackers WHERE description = 'It is broken'")
	awaitEqual(t, "upgrade", redmineTables(a), a, b)
	awaitQuiet(a, b)
}

func redmineTables(s *site) []*table {
	return slices.DeleteFunc(s.tables(), func(t *table) bool { return t.name == "ar_internal_metadata" || strings.HasPrefix(t.name, "entente_") })
}
