//go:build servers && long && linux

package up_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// BenchmarkReady measures the time from the command until the link has signed in. The target is 3 s.
func BenchmarkReady(b *testing.B) {
	binary := rig.Binary(b)
	var first, later time.Duration
	for b.Loop() {
		dir := rig.Dir(b)
		for _, sum := range []*time.Duration{&first, &later} {
			began := time.Now()
			in := start(b, binary, dir)
			*sum += time.Since(began)
			must(b, in.Kill())
		}
	}
	b.ReportMetric(first.Seconds()/float64(b.N), "s/first-run")
	b.ReportMetric(later.Seconds()/float64(b.N), "s/after-crash")
}

// pairUp starts two companies with one command each, and syncs a ticket.
func pairUp(t *testing.T, dir string) (inviter, partner *instance, acme, globex *day.Company, key connectors.Key) {
	t.Helper()
	binary := rig.Binary(t)
	acme, globex = day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	inviter = start(t, binary, dir, "--site", "acme")
	inviter.connect(acme)
	key, err := acme.System.Create(t.Context(), map[string]string{"title": "first"})
	must(t, err)
	code := rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket"))
	partner = start(t, binary, rig.Dir(t), code)
	partner.connect(globex)
	globex.Pact("accept", code)
	awaitTitles(t, globex, "first")
	return inviter, partner, acme, globex, key
}

func TestUpNeedsOneGigabyteAndReportsItsHub(t *testing.T) {
	dir := rig.Dir(t)
	rig.Run(t, dir, "mount", "-t", "tmpfs", "-o", "size=1000000000", "tmpfs", dir)
	t.Cleanup(func() { must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	in, _, _, _, _ := pairUp(t, dir)
	awaitBackup(t, dir)
	t.Log("in use:", rig.Run(t, dir, "du", "-sh", "."))
	if status := in.Entente("status", "--details"); strings.Contains(status, "disk") {
		t.Errorf("the status mentions the disk:\n%s", status)
	}

	const filling = "Entente’s disk is filling up"
	rig.Run(t, dir, "mount", "-o", "remount,size=400000000", dir)
	rig.Eventually(t, "the hub's problem in the agent's status", func() error {
		if status, _ := rig.Try(t, dir, in.binary, "status"); !strings.Contains(status, filling) {
			return errors.New(status)
		}
		return nil
	})
	resp, err := in.console.Get(in.console.URL)
	must(t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	must(t, err)
	wantText(t, string(page), filling)
	details, _ := rig.Try(t, dir, in.binary, "status", "--details")
	wantText(t, details, "(hub.disk_")
}

// TestUpMovesToACluster follows "Grow from one machine" in docs/operate/hub.md.
func TestUpMovesToACluster(t *testing.T) {
	in, partner, acme, globex, key := pairUp(t, rig.Dir(t))
	must(t, in.Stop(time.Minute))
	file := in.Read("hub/hub.yaml")
	agents := []string{regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(file), rig.FreeAddress(t), rig.FreeAddress(t)}
	nodes := []string{rig.FreeAddress(t), rig.FreeAddress(t), rig.FreeAddress(t)}
	var list string
	for i := range agents {
		list += fmt.Sprintf("    n%d: {agents: %q, nodes: %q}\n", i+1, agents[i], nodes[i])
	}
	fileOf := func(i int) string {
		return strings.NewReplacer(
			fmt.Sprintf("listen: {agents: %q}", agents[0]), fmt.Sprintf("listen: {agents: %q, nodes: %q}", agents[i], nodes[i]),
			fmt.Sprintf("    n1: {agents: %q}\n", agents[0]), list, "name: n1", fmt.Sprint("name: n", i+1), "../backups", filepath.Join(in.Dir, "backups"),
		).Replace(file)
	}
	rig.WriteFile(t, filepath.Join(in.Dir, "hub", "hub.yaml"), fileOf(0))
	in = start(t, in.binary, in.Dir)
	var node *rig.Server
	for i := 1; i < len(agents); i++ {
		node = rig.NewServer(t, in.binary, "hub")
		must(t, os.CopyFS(filepath.Join(node.Dir, "ca"), os.DirFS(filepath.Join(in.Dir, "hub", "ca"))))
		rig.WriteFile(t, filepath.Join(node.Dir, "hub.yaml"), fileOf(i)+"metrics: "+node.Metrics+"\n")
		node.Start()
	}
	rig.Eventually(t, "three voters", func() error {
		if out, _ := rig.Try(t, node.Dir, in.binary, "hub", "members"); !strings.Contains(out, "failure tolerance 1") {
			return errors.New(out)
		}
		return nil
	})
	for _, site := range []*instance{in, partner} {
		first := fmt.Sprintf("- %q", agents[0])
		rig.WriteFile(t, filepath.Join(site.Dir, "agent.yaml"), strings.Replace(site.Read("agent.yaml"), first, fmt.Sprintf("- %q\n    - %q", agents[1], agents[2]), 1))
		site.Entente("agent", "reload")
	}

	// The agent needs no hub beside it any more.
	must(t, in.Stop(time.Minute))
	must(t, os.RemoveAll(filepath.Join(in.Dir, "hub")))
	must(t, acme.System.Edit(t.Context(), key, map[string]string{"title": "second"}))
	start(t, in.binary, in.Dir)
	awaitTitles(t, globex, "second")
	awaitTitles(t, acme, "second")
}

// A command under sudo must leave no file that the directory's owner cannot use.
func TestSudoLeavesNoFilesOfRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	binary, dir := rig.Binary(t), rig.Dir(t)
	openSQLite(t, filepath.Join(dir, "shop.db")).run(shopSchema)
	in := start(t, binary, dir)
	rig.Run(t, dir, "chown", "nobody", "agent.yaml")
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	if files := rig.Run(t, dir, "find", "agent.yaml", "copy.db", "!", "-user", "nobody"); files != "" {
		t.Errorf("sync create has given these to root:\n%s", files)
	}
	must(t, in.Stop(time.Minute))

	rig.Run(t, dir, "chown", "-R", "nobody", ".")
	wantRefusal(t, binary, dir, "sudo -u")
	if files := rig.Run(t, dir, "find", ".", "!", "-user", "nobody"); files != "" {
		t.Errorf("the refused start has left:\n%s", files)
	}
}
