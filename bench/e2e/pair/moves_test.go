//go:build servers && long

package pair_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestBackfillMovesAndMerges(t *testing.T) {
	p := newFixture(t, 30*time.Minute)
	t.Run("backfill", p.testBackfill) // it also starts the agents
	t.Run("live edits notify", p.testLiveEditsNotify)
	t.Run("merge", p.testMerge)
	t.Run("move", p.testMove)
}

// wantOutput runs a command against a site's agent and checks that it prints the texts.
func (p fixture) wantOutput(t *testing.T, site, command string, texts ...string) {
	t.Helper()
	cmd := exec.CommandContext(p.ctx, p.Binary, append(strings.Fields(command), "--socket", p.Socket(site))...)
	out, err := cmd.CombinedOutput()
	t.Logf("%s$ entente %s\n%s", site, command, out)
	for _, text := range texts {
		if !strings.Contains(string(out), text) {
			t.Errorf("the output lacks %q (%v)", text, err)
		}
	}
}

// await fails unless done becomes true well within the agent's longest backoff.
func (p fixture) await(t *testing.T, what string, done func() bool) {
	t.Helper()
	if !rig.Reaches(2*time.Minute, done) {
		t.Fatalf("timed out waiting for %s", what)
	}
}

func (p fixture) isHeld(site, key, code string) bool {
	holds, _ := p.Agent(site).Holds(p.ctx, nil) // an error counts as no hold
	return slices.ContainsFunc(holds, func(h *adminv1.Hold) bool { return h.Key == key && h.Code == code })
}

func (p fixture) wantRTMails(t *testing.T, ticket string, want int) {
	t.Helper()
	got, err := p.RT.MailsSent(p.ctx, ticket)
	must(t, err)
	if got != want {
		t.Errorf("RT sent %d e-mails about ticket %s, want %d", got, ticket, want)
	}
}

func (p fixture) testBackfill(t *testing.T) {
	old := p.createIssue(t, "old issue")
	for _, note := range []string{"one", "two", "three"} {
		must(t, p.Redmine.Comment(p.ctx, p.Redmine.Human, old, note, false))
	}
	for _, name := range []string{"a.bin", "b.bin"} {
		must(t, p.Redmine.Attach(p.ctx, p.Redmine.Human, old, name, []byte(name)))
	}
	oldTicket, err := p.RT.Create(p.ctx, p.RT.Human, map[string]any{"Subject": "old ticket"})
	must(t, err)
	must(t, p.RT.Comment(p.ctx, p.RT.Human, oldTicket, "an old reply", false))
	must(t, p.RT.Watch(p.ctx, p.RT.Human))
	must(t, p.Redmine.Watch(p.ctx, p.Redmine.Human))

	const poll = "    poll: 1s\n"
	onlyBackfills := poll + "    backfill_before: " + time.Now().AddDate(0, 0, 2).Format(time.DateOnly) + "\n"
	must(t, p.EditConfig("acme.yaml", poll, onlyBackfills))
	must(t, p.EditConfig("globex.yaml", poll, onlyBackfills))
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	waitIdle(p.ctx, t, p.Pair)

	const sixWrites = "each of about 6 writes (1 record, 3 comments, 2 files)"
	p.wantOutput(t, pair.Acme, "sync load redmine --dry-run --wait", "warning: globex/rt cannot suppress", sixWrites, "Scrips")
	p.wantOutput(t, pair.Globex, "sync load rt --dry-run --wait", "warning: acme/redmine cannot suppress", "each of about 2 writes", "Email notifications")
	p.wantOutput(t, pair.Globex, "sync load rt --wait", "done")
	p.synced(t, "old ticket")
	mails, err := p.Redmine.MailsSent()
	must(t, err)
	if mails != 3 {
		t.Errorf("Redmine sent %d e-mails, want 3: for the issue, its status and the note", mails)
	}

	p.wantOutput(t, pair.Globex, "sync pause rt")
	p.wantOutput(t, pair.Acme, "sync load redmine --wait", "done")
	p.await(t, "the whole issue in globex's plan", func() bool {
		out, _ := exec.CommandContext(p.ctx, p.Binary, "sync", "plan", "rt", "--socket", p.Socket(pair.Globex)).Output()
		return strings.Contains(string(out), sixWrites)
	})
	p.wantOutput(t, pair.Globex, "sync plan rt", "warning: globex/rt cannot suppress", sixWrites)
	p.wantOutput(t, pair.Globex, "sync resume rt")
	_, ticket := p.synced(t, "old issue")
	p.await(t, "the files", func() bool {
		files, _ := p.RT.Files(p.ctx, p.RT.Human, ticket.Key)
		return len(files) == 2
	})
	waitIdle(p.ctx, t, p.Pair)
	p.wantRTMails(t, ticket.Key, 6) // as the warning predicted

	for _, site := range []string{pair.Acme, pair.Globex} {
		must(t, p.Processes[site].Stop(15*time.Second))
		must(t, p.EditConfig(site+".yaml", onlyBackfills, poll))
		must(t, p.Run(site))
	}
}

func (p fixture) testLiveEditsNotify(t *testing.T) {
	waitIdle(p.ctx, t, p.Pair)
	must(t, p.Redmine.Comment(p.ctx, p.Redmine.Human, p.createIssue(t, "live issue"), "a live note", false))
	_, ticket := p.synced(t, "live issue")
	p.wantRTMails(t, ticket.Key, 2)
}

func (p fixture) testMerge(t *testing.T) {
	p.createIssue(t, "survivor")
	must(t, p.Redmine.Comment(p.ctx, p.Redmine.Human, p.createIssue(t, "duplicate"), "early note", false))
	issue, ticket := p.synced(t, "duplicate")
	must(t, p.RT.Comment(p.ctx, p.RT.Human, ticket.Key, "early reply", false))
	must(t, p.RT.Attach(p.ctx, p.RT.Human, ticket.Key, "early.bin", []byte("early"), false))
	_, survivor := p.synced(t, "survivor")

	must(t, p.RT.Edit(p.ctx, p.RT.Human, ticket.Key, map[string]any{"MergeInto": survivor.Key}))
	p.await(t, "holds at both sites", func() bool {
		return p.isHeld(pair.Globex, ticket.Key, "record.merged_here") && p.isHeld(pair.Acme, issue.Key, "record.merged_elsewhere")
	})
	p.wantOutput(t, pair.Acme, "inbox --all -o wide", "record.merged_elsewhere")
	p.wantOutput(t, pair.Acme, "status", "An issue was merged into another in globex")
	p.wantOutput(t, pair.Acme, "record trace "+issue.Key, "was merged into")
	p.wantOutput(t, pair.Globex, "inbox --all -o wide", "record.merged_here")

	must(t, p.Redmine.Comment(p.ctx, p.Redmine.Human, issue.Key, "late note", false))
	survivingIssue, survivor := p.synced(t, "survivor")
	for _, text := range []string{"early note", "early reply", "late note"} {
		if n := strings.Count(strings.Join(survivor.Comments, "\n"), text); n != 1 {
			t.Errorf("the surviving ticket has %q %d times, want once", text, n)
		}
	}
	files, err := p.Redmine.Files(p.ctx, p.Redmine.Human, survivingIssue.Key)
	must(t, err)
	if len(survivingIssue.Comments)+len(files) > 0 {
		t.Errorf("the merge exported the comments %q and %d files again", survivingIssue.Comments, len(files))
	}
}

func (p fixture) testMove(t *testing.T) {
	must(t, p.Redmine.NewProject(p.ctx, "other"))
	p.createIssue(t, "moving")
	issue, ticket := p.synced(t, "moving")
	must(t, p.Redmine.Edit(p.ctx, p.Redmine.Human, issue.Key, map[string]any{"project_id": "other"}))
	must(t, p.RT.Comment(p.ctx, p.RT.Human, ticket.Key, "written meanwhile", false))
	held := func() bool { return p.isHeld(pair.Globex, ticket.Key, "record.missing_elsewhere") }
	p.await(t, "holds at both sites", func() bool { return held() && p.isHeld(pair.Acme, issue.Key, "record.not_found") })
	p.wantOutput(t, pair.Globex, "inbox resolve record.missing_elsewhere retry --record "+ticket.Key)
	p.wantOutput(t, pair.Globex, "inbox --all -o wide", "record.missing_elsewhere")

	must(t, p.Redmine.Edit(p.ctx, p.Redmine.Human, issue.Key, map[string]any{"project_id": p.Redmine.Project}))
	p.await(t, "the end of the partner's hold", func() bool { return !held() })
	if issue, _ = p.synced(t, "moving"); !strings.Contains(strings.Join(issue.Comments, "\n"), "written meanwhile") {
		t.Errorf("the issue has the comments %q", issue.Comments)
	}
}
