//go:build servers && long

package legacy_test

import (
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func TestCopyDatabaseTutorial(t *testing.T) {
	t.Parallel()
	p := newDatabasePage(t, "docs/manual/05-databases.md")
	p.Run(nil)
	p.Terminal("main").Await("entente inbox --all --kind change,approval --json", rig.NoItems)
	p.Terminal("main").Await("entente doctor", " 0 failed")
}

func TestShareDatabaseGuide(t *testing.T) {
	t.Parallel()
	p := newDatabasePage(t, "bench/e2e/legacy/testdata/share-a-database.md")
	p.Run(nil)
	for _, site := range []string{"acme", "globex"} {
		p.Terminal(site).Await("entente inbox --all --kind change,approval --json", rig.NoItems)
		p.Terminal(site).Await("entente doctor", " 0 failed")
	}
	// A habit after a restore makes Acme continue among Globex's ids.
	p.Terminal("acme").Await(`psql shop -c "SELECT setval('customers_id_seq', max(id)) FROM customers" && entente doctor`,
		"customers.id .*collide")
}

func TestLegacyDatabaseTutorial(t *testing.T) {
	t.Parallel()
	p := newDatabasePage(t, "bench/e2e/legacy/testdata/legacy-database.md")
	p.Run(nil)
	p.Terminal("main").Await("entente inbox --all --kind change,approval --json", rig.NoItems)
}
