//go:build servers

package up_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
)

// awaitPauses waits until the given numbers of systems run, and are paused.
func (in *instance) awaitPauses(systems, paused int) {
	in.t.Helper()
	rig.Eventually(in.t, "the restored systems", func() error {
		status, err := in.API().Status(in.t.Context())
		if err != nil {
			return err
		}
		got := 0
		for _, s := range status.Systems {
			if s.Pause != nil {
				got++
			}
		}
		if len(status.Systems) != systems || got != paused {
			return fmt.Errorf("%d of %d are paused, want %d of %d", got, len(status.Systems), paused, systems)
		}
		return nil
	})
}

// lostMachine is what remains of an installation with one sync of two tables between the SQLite files in its subdirectory files.
type lostMachine struct {
	files string   // a copy of that subdirectory
	flags []string // for the restore
}

// loseMachine calls change before the last run of the installation.
func loseMachine(t *testing.T, binary string, change func(*instance)) lostMachine {
	t.Helper()
	dir, safe := rig.Dir(t), rig.Dir(t)
	openSQLite(t, filepath.Join(dir, "files", "shop.db")).run(shopSchema)
	in := start(t, binary, dir, "--site", "acme")
	in.Entente("sync", "create", "files/shop.db", "files/copy.db", "--yes")
	openSQLite(t, filepath.Join(dir, "files", "copy.db")).await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	awaitBackup(t, dir)
	must(t, in.Stop(time.Minute))
	change(in)
	in.Up()
	must(t, in.Stop(time.Minute))
	must(t, os.Rename(only(t, dir, "entente-recovery-*"), filepath.Join(safe, "recovery.txt")))
	for _, name := range []string{"backups", "files"} {
		must(t, os.CopyFS(filepath.Join(safe, name), os.DirFS(filepath.Join(dir, name))))
	}
	must(t, os.RemoveAll(dir))
	return lostMachine{filepath.Join(safe, "files"), []string{"restore", filepath.Join(safe, "backups"), "--recovery-key-file", filepath.Join(safe, "recovery.txt")}}
}

// publishConsole follows the manual. Any key pair will do, so it takes that of the hub's node.
func publishConsole(t *testing.T, in *instance, cert, key string) {
	t.Helper()
	for name, source := range map[string]string{cert: "node.crt", key: "node.key"} {
		if !filepath.IsAbs(name) {
			name = filepath.Join(in.Dir, name)
		}
		rig.WriteFile(t, name, in.Read("hub/data/"+source))
	}
	port := rig.FreePort(t)
	in.Write("agent.yaml", in.Read("agent.yaml")+fmt.Sprintf(
		"console: {listen: \"127.0.0.1:%s\", url: \"https://127.0.0.1:%[1]s\", tls: {cert: %q, key: %q}}\n", port, cert, key))
}

// newMachine returns a stopped instance in an empty directory.
func newMachine(t *testing.T, binary string) *instance {
	return &instance{Server: rig.NewServer(t, binary, "agent"), t: t, binary: binary}
}

func TestBackupHasWhatARestoreNeeds(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	lost := loseMachine(t, binary, func(in *instance) { publishConsole(t, in, "console.crt", filepath.Join(in.Dir, "tls", "console.key")) })

	in := newMachine(t, binary)
	must(t, os.CopyFS(filepath.Join(in.Dir, "files"), os.DirFS(lost.files)))
	wantText(t, in.Up(lost.flags...), "https://127.0.0.1", "entente sync resume --all")
	in.awaitPauses(4, 4)
	wantText(t, in.Entente("audit"), "configuration reloaded", " restored ")
	in.Entente("sync", "resume", "--all")
	openSQLite(t, filepath.Join(in.Dir, "files", "shop.db")).run("UPDATE customers SET name = 'Anna' WHERE id = 1")
	openSQLite(t, filepath.Join(in.Dir, "files", "copy.db")).await("1:Zoë:- 2:Anna:gift 3:Anna:late")
}

func TestFailedRestoreIsRepeatedAndStaysPaused(t *testing.T) {
	t.Parallel()
	binary, outside := rig.Binary(t), rig.Dir(t)
	cert, key := filepath.Join(outside, "console.crt"), filepath.Join(outside, "console.key")
	var hubAddress string
	lost := loseMachine(t, binary, func(in *instance) {
		publishConsole(t, in, cert, key)
		_, rest, _ := strings.Cut(in.Read("hub/hub.yaml"), `listen: {agents: "`)
		hubAddress, _, _ = strings.Cut(rest, `"`)
	})
	must(t, os.Rename(cert, cert+".moved"))
	in := newMachine(t, binary)

	// The first attempt fails before the hub runs. A start without the flags must not set up a new installation.
	occupied, err := net.Listen("tcp", hubAddress)
	must(t, err)
	wantRefusal(t, binary, in.Dir, "start.listen", lost.flags...)
	must(t, occupied.Close())
	wantRefusal(t, binary, in.Dir, "entente restore")

	// The next two fail when the agent starts. The last keeps the correction.
	wantRefusal(t, binary, in.Dir, "console.crt", lost.flags...)
	wantRefusal(t, binary, in.Dir, "same command", lost.flags...)
	in.Write("agent.yaml", strings.Replace(in.Read("agent.yaml"), cert, cert+".moved", 1))
	wantText(t, in.Up(lost.flags...), "entente sync resume --all", filepath.Join(in.Dir, "files", "shop.db")+" is missing")

	// The databases come back only now, so their systems first run in a process without the flags.
	must(t, in.Kill())
	must(t, os.CopyFS(filepath.Join(in.Dir, "files"), os.DirFS(lost.files)))
	wantText(t, in.Up(), "entente sync resume --all")
	in.awaitPauses(4, 4)

	// A system that was resumed is not paused again, also not by the first command.
	status, err := in.API().Status(t.Context())
	must(t, err)
	in.Entente("sync", "resume", status.Systems[0].System)
	must(t, in.Stop(time.Minute))
	in.Up(lost.flags...)
	in.awaitPauses(4, 3)
	in.Entente("sync", "resume", "--all")
	must(t, in.Stop(time.Minute))
	if output := in.Up(); strings.Contains(output, "paused") {
		t.Errorf("after all systems were resumed:\n%s", output)
	}
	in.awaitPauses(4, 0)
}

// The lost machine may have created the partner's ticket in Jira, whose search can lag by five minutes.
func TestStatusExplainsTheWaitAfterARestore(t *testing.T) {
	t.Parallel()
	binary, dir := rig.Binary(t), rig.Dir(t)
	in := start(t, binary, dir, "--site", "acme")
	acme, globex := day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false)
	in.connect(acme)
	hub := rig.NewServer(t, binary, "hub")
	hub.Dir = filepath.Join(dir, "hub")
	globex.Join(t, hub, "globex")
	_, err := acme.System.Create(t.Context(), map[string]string{"title": "first"})
	must(t, err)
	globex.Pact("accept", rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket")))
	awaitTitles(t, globex, "first")
	in.Entente("sync", "pause", "jira")
	_, err = globex.System.Create(t.Context(), map[string]string{"title": "second"})
	must(t, err)
	rig.Eventually(t, "the partner's ticket", func() error {
		status, err := globex.Agent.API().Status(t.Context())
		if err == nil && (status.Systems[0].Linked < 2 || status.Pacts[0].Outbox > 0) {
			return errors.New("it has not reached the hub")
		}
		return err
	})
	awaitBackup(t, dir)
	must(t, in.Stop(time.Minute))

	in = start(t, binary, rig.Dir(t), "restore", filepath.Join(dir, "backups"), "--recovery-key-file", only(t, dir, "entente-recovery-*"))
	in.awaitPauses(1, 1)
	in.Entente("sync", "resume", "--all")
	rig.Eventually(t, "the explanation", func() error {
		if status, _ := in.Try("status", "--details"); !strings.Contains(status, "1 record will be created after") || strings.Contains(status, "check the load") {
			return errors.New(status)
		}
		return nil
	})
}
