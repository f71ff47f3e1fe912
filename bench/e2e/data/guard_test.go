//go:build servers && long

package data_test

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var alwaysAllow = regexp.MustCompile(`entente (inbox resolve \w+ always --confirm \w+)`)

func TestMassEditTowardAPartner(t *testing.T) {
	t.Parallel()
	const rows = 2000
	a, b := newSite(t, "acme", postgres), newSite(t, "globex", sqlite)
	a.administer(createTables("scores", "notes") + insertRows("scores", 0, rows))
	asPartners(a, b, "")
	tables := a.tables()
	awaitEqual(t, "first load", tables, a, b)

	// The guard lets another column pass, and ends when the edit is undone.
	a.exec("UPDATE scores SET x = 1")
	a.awaitBrakes("score change_out 2000")
	a.exec("UPDATE scores SET y = 1 WHERE id = 7")
	b.awaitCount(1, "scores WHERE y = 1")
	b.awaitCount(rows, "scores WHERE x = 0")
	a.awaitOutput("brake.change_out", 1, "status", "--details")
	isGuarded := func(s *adminv1.SystemStatus) bool { return slices.Contains(s.Guards, "change_out") }
	if systems := a.status().Systems; !slices.ContainsFunc(systems, isGuarded) {
		t.Errorf("the brake is not a guard, so the status does not offer to allow such edits: %v", systems)
	}
	if *transcript {
		t.Log(a.report("status", "--details"), a.reportHolds())
	}
	a.exec("UPDATE scores SET x = 0")
	a.awaitBrakes()

	// An approval that is given as early as possible covers the statement.
	approve := func(flags func(preview string) []string) {
		t.Helper()
		rig.Until(t, "the brake", func() bool { return len(a.brakes()) > 0 })
		a.entente(flags(a.entente("inbox", "show", "brake.change_out"))...)
	}
	a.exec("UPDATE scores SET x = 2")
	approve(func(preview string) []string {
		return strings.Fields(strings.Replace(alwaysAllow.FindStringSubmatch(preview)[1], "always", "approve", 1))
	})
	awaitEqual(t, "one approval", tables, a, b)

	time.Sleep(5 * time.Second) // until the next sample, the same statement passes for more of the approved one
	a.exec("UPDATE scores SET x = 3")
	approve(func(preview string) []string { return strings.Fields(alwaysAllow.FindStringSubmatch(preview)[1]) })
	awaitEqual(t, "always allow", tables, a, b)
	time.Sleep(5 * time.Second)
	a.exec("UPDATE scores SET x = 4")
	awaitEqual(t, "the next night", tables, a, b)
	if n := strings.Count(a.agent.Log(), brakeEngaged); n != 3 {
		t.Errorf("the brake has engaged %d times, want 3", n)
	}

	// The partner has a guard too. The guard ends when they are back.
	b.exec("CREATE TABLE saved AS SELECT * FROM scores; DELETE FROM scores")
	b.awaitBrakes("score delete_out 2000")
	b.exec("INSERT INTO scores (id, x, y) SELECT id, x, y FROM saved")
	b.awaitBrakes()
	awaitEqual(t, "reload", tables, a, b)
	a.awaitCount(rows, "scores")
}

func TestOnlyRealLoopsAreStopped(t *testing.T) {
	t.Parallel()
	a, b := newSite(t, "acme", postgres), newSite(t, "globex", postgres)
	a.administer(createTables("accounts", "same", "crossed") + insertRows("accounts", 0, 100) + insertRows("same", 0, 1) + insertRows("crossed", 0, 1))
	onOneAgent(a, b, "")
	tables := a.tables()
	awaitEqual(t, "first load", tables, a, b)

	// Both sides update one column of the same accounts in turns. Every other update is of one hot account.
	var stops []func()
	for _, s := range []*site{a, b} {
		s.db.SetMaxIdleConns(4)
		stops = append(stops, repeat(t, 50*time.Millisecond, func(n int) {
			if _, err := s.db.ExecContext(t.Context(), "UPDATE accounts SET x = x + 1 WHERE id = $1", n%2*n%100); err != nil {
				t.Error(err)
			}
		}))
	}

	// An application at each side answers every value from the other side: in the same column, or in another one.
	for s, statements := range map[*site]string{
		a: "UPDATE same SET x = x + 1 WHERE x % 2 = 0; UPDATE crossed SET x = y + 1 WHERE x <= y",
		b: "UPDATE same SET x = x + 1 WHERE x % 2 = 1; UPDATE crossed SET y = x + 1 WHERE y < x",
	} {
		repeat(t, 50*time.Millisecond, func(int) { _, _ = s.db.ExecContext(t.Context(), statements) }) // an error leaves no loop, which fails below
	}
	a.awaitBrakes("crossed sync_loop 1", "same sync_loop 1")
	if *transcript {
		t.Log(a.report("status", "--details"), a.reportHolds())
	}
	before := a.contents(tables, false)["same"]
	for _, stop := range stops {
		stop()
	}
	a.await("differing accounts", "0", func() string { return strconv.Itoa(compare(tables[:1], a, b).differing) })
	a.awaitBrakes("crossed sync_loop 1", "same sync_loop 1")
	if after := a.contents(tables, false)["same"]; after["'0'"][1] != before["'0'"][1] {
		t.Errorf("the loop went on from %v to %v", before, after)
	}
	if log := a.agent.Log(); regexp.MustCompile(`opened a hold.*account`).MatchString(log) {
		t.Errorf("an account was held:\n%s", a.agent.LogTail())
	}
}
