//go:build servers && long

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// These tests run the programs of earlier versions together with the present one.

func TestUpgradeWithKillsAndRollback(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		w := startTickets(t, old)
		w.stop()
		before := w.contents()
		checkKept := func() {
			t.Helper()
			awaitOutput(t, w.acme, "by jira", "inbox", "--json")
			awaitOutput(t, w.acme, "draft", "record", "trace", "jira:"+key(w.own.left, talk), "--field", "title", "--json")
		}

		// One can go back only while nothing has synced, so the upgrade is tried with everything paused.
		install(present, w.acme, w.globex)
		killDuringUpgrade(t, w.acme, "up", "--paused")
		killDuringUpgrade(t, w.globex, "up", "--paused")
		w.acme.Up("--paused")
		w.globex.Up("--paused")
		checkKept()
		w.partner.left.Comment(key(w.partner.left, talk), "meanwhile-2")
		w.stop()

		rollBack(t, old, w.acme, w.globex)
		w.start()
		awaitComment(t, w.partner.right, "meanwhile-2")
		w.work("3", w.own, w.partner)
		checkKept()
		w.stop()

		install(present, w.acme, w.globex)
		w.start()
		w.work("4", w.own, w.partner)
		checkKept()
		w.checkOnlyAdded(before, "-2", "-3", "-4")
		for _, agent := range []*rig.Server{w.acme, w.globex} {
			checkStoreKept(t, filepath.Join(agent.Dir, "data"))
		}
	}, "0.2.0", "0.3.0")
}

// The separate hub and agents have a hold, and changes in an outbox.
func TestKillsDuringTheUpgradeOfServers(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		p := openPair(t, release{old.dir, present})
		if old.isV02() { // the hub's format is the same in 0.3
			killDuringUpgrade(t, p.hub, "hub", "run")
		}
		killDuringUpgrade(t, p.acme.Agent, "agent", "run")
		p.checkContinues(t)
	}, "0.2.0", "0.3.0")
}

// killDuringUpgrade starts a server again and again, and kills it ever later after its upgrade has begun, until that has ended.
func killDuringUpgrade(t *testing.T, s *rig.Server, args ...string) {
	t.Helper()
	interrupted := 0
	for delay := time.Millisecond; ; delay = delay * 3 / 2 {
		earlier := len(s.Log())
		must(t, s.Launch(args...))
		rig.Until(t, "the start", func() bool { return len(s.Log()) > earlier })
		time.Sleep(delay)
		if !s.Running() {
			t.Fatalf("entente %s has exited:\n%s", strings.Join(args, " "), s.LogTail())
		}
		must(t, s.Kill())
		if len(findInData(s, "upgrading")) > 0 {
			interrupted++
		} else if len(findInData(s, migrate.SavedDir)) > 0 {
			break
		}
	}
	if t.Logf("entente %s was killed %d times during its upgrade", strings.Join(args, " "), interrupted); interrupted == 0 {
		t.Error("no kill came during the upgrade")
	}
}

// findInData returns the paths with a name in the data directories of an agent, a hub node or an entente up.
func findInData(s *rig.Server, name string) (paths []string) {
	for _, dir := range []string{"data", "data/data", "hub/data/data"} {
		found, _ := filepath.Glob(filepath.Join(s.Dir, dir, name))
		paths = append(paths, found...)
	}
	return paths
}

// rollBack runs the commands of "Roll back" in docs/operate/upgrade.md.
func rollBack(t *testing.T, old release, servers ...*rig.Server) {
	script := scriptOf(t, strings.TrimSuffix(filepath.Base(old.dir), ".0"), "docs", "operate", "upgrade.md")
	install(old.binary, servers...)
	for _, s := range servers {
		rig.Run(t, s.Dir, "sh", "-e", "-c", script)
	}
}

func TestOldBackupRestores(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		fresh := filepath.Join(t.TempDir(), filepath.Base(old.dir))
		must(t, os.Mkdir(fresh, 0o755))
		writeTickets(t, release{fresh, old.binary})
		testTicketsRestore(t, release{fresh, present})
	}, "0.2.0", "0.3.0")
}

// Only the databases' logs show the changes that were made while no agent ran.
func TestDatabasesContinueFromTheirPositions(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		d := startDatabases(t, old)
		must(t, d.up.Stop(rig.Timeout))
		d.exec(d.postgres, "DELETE FROM items WHERE sku = 'c'; INSERT INTO items VALUES ('d', 'Date', 4)")
		d.exec(d.mysql, "UPDATE items SET price = 5 WHERE sku = 'a'")
		install(present, d.up)
		d.up.Up()
		d.await("[a Apple 5.00 b Bun 3.00 d Date 4.00]")
		d.exec(d.mysql, "INSERT INTO items VALUES ('e', 'Egg', 1)")
		d.await("[a Apple 5.00 b Bun 3.00 d Date 4.00 e Egg 1.00]")
		awaitInSync(t, d.up)
		if log := d.up.Log(); strings.Contains(log, "cursor_expired") {
			t.Errorf("a position was lost:\n%s", log)
		}
	}, "0.2.0", "0.3.0")
}

func TestPartnerStaysBehind(t *testing.T) {
	for _, first := range []string{"hub's owner", "guest"} {
		t.Run(first, func(t *testing.T) {
			forVersions(t, func(t *testing.T, old release, present string) {
				w := openTickets(t, old)
				early, late := w.acme, w.globex
				if first == "guest" {
					early, late = late, early
				}
				before := w.contents()
				install(present, early)
				w.start()
				switch {
				case !old.isV02():
					w.work("2", w.own, w.partner)
				case early == w.acme:
					awaitOutput(t, w.acme, admin.CodePartnerOutdated, "inbox", "--all", "--json")
					awaitProblem(t, w.globex, "upgrade it to 0.4")
				default:
					awaitOutput(t, w.globex, admin.CodeHubOutdated, "inbox", "--all", "--json")
				}
				w.partner.left.Comment(key(w.partner.left, talk), "waiting-2")
				w.partner.right.Comment(key(w.partner.right, talk), "patient-2")
				must(t, late.Stop(rig.Timeout))
				install(present, late)
				late.Up()
				w.partner.await(t, []string{"waiting-2", "patient-2"}, nil)
				awaitComment(t, w.own.left, pendingComment)
				w.work("3", w.own, w.partner)
				w.checkOnlyAdded(before, pendingComment, "-2", "-3")
			}, "0.2.0", "0.3.0")
		})
	}
}

// awaitProblem waits until the status of an agent contains a text. That command fails while there is a problem.
func awaitProblem(t *testing.T, agent *rig.Server, want string) {
	t.Helper()
	rig.Eventually(t, "entente status", func() error {
		if out, _ := agent.Try("status"); !strings.Contains(out, want) {
			return fmt.Errorf("want %q in:\n%s", want, out)
		}
		return nil
	})
}

func TestDataWithReadersIsRefusedUntouched(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		hub := rig.StartHub(t, old.binary)
		p := rig.NewPair(t, old.binary, hub.Token)
		acme, globex := p.Acme.Agent, p.Globex.Agent
		acme.Start()
		globex.Start()
		acme.Write("pact.yaml", rig.PairPact+"  cost: {type: text, readers: [acme]}\n")
		awaitOutput(t, acme, "", "sync", "list")
		awaitOutput(t, globex, "", "sync", "list")
		globex.Entente("sync", "accept", rig.InvitationCode(acme.Entente("sync", "invite", "globex", "--pact", "pact.yaml")), "--yes")
		awaitOutput(t, hub, "globex", "hub", "pacts", "--json")
		rig.Until(t, "the pact", func() bool {
			return len(findInData(acme, "pacts/*.json")) > 0 && strings.Contains(acme.Log(), "took effect")
		})
		hub.Entente("hub", "backup", "save", plainBackup, "--plain")
		for _, s := range []*rig.Server{acme, globex, hub} {
			must(t, s.Stop(rig.Timeout))
		}
		for _, c := range []struct {
			server  *rig.Server
			command string
		}{{acme, "agent run"}, {hub, "hub run"}, {hub, "hub backup verify " + plainBackup}} {
			install(present, c.server)
			checkUnchanged := rig.WatchFiles(t, c.server.Dir)
			out, err := c.server.Try(strings.Fields(c.command)...)
			if err == nil {
				t.Errorf("entente %s accepts the data", c.command)
			}
			wantText(t, out, "data.older", "readers")
			checkUnchanged()
		}
	}, "0.2.0")
}
