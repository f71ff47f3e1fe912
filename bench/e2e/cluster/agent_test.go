//go:build integration

package cluster_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/testbin"
)

// TestOperateAgent types docs/operate-agent.md.
func TestOperateAgent(t *testing.T) {
	t.Parallel()
	typePage(t, "operate-agent.md", []string{"7801", "7802"},
		`title of record \w+ has the lost value again`, `nothing more was done`, `title +resolved`, `acme: 1 fields are put back`, `in force as version 2`, `in force as version 3`, `tracker +title +edited `, `acme: title of record \w+ \(tracker:2\) is "Export is slow \(Acme\)"`, `value\.unmapped +priority +out +2 +2`,
		`2 holds fit; nothing was done`, `2 holds are tried again`, `1 hold is skipped`, `a dry run of the backfill of tracker begins`,
		`the job of tracker is paused`, `the job of tracker is cancelled`, `the resync of tracker begins`, `paused: tracker`, `acme: tracker is paused since .*: new fields in the tracker`,
		`acme +tracker +tickets +runs +0\.0 +0\.0 `, `3 of 3 sockets respond`, `selected context acme`,
		`ENTENTE (OK|WARNING|CRITICAL) - `, `\d+ would have gone otherwise`, `draft.yaml is stopped`, `tracker is paused: this is all`,
		`acme +tracker +resync +done +1/1 `,
	)
}

// TestWriteABinding types docs/write-a-binding.md.
func TestWriteABinding(t *testing.T) {
	t.Parallel()
	typePageWith(t, "write-a-binding.md", []string{"7811", "7812"}, map[string]string{
		"--new-pact":   "until grep -qs http system.log; do sleep 0.1; done",
		"--system ops": "until grep -qs Ctrl-C jira.log; do sleep 0.1; done",
	},
		`acme-tracker\.yaml binds 7 of 7 fields`, `2 documents: 0 errors`, `priority +Urgent +urgent +unchanged`, `comments \S+ is not sent: it is internal`, `status +- +- +Closed`, `: 0 failed`,
		`wrote the ready binding to acme-ops\.yaml`, `wrote the ready binding to acme-support\.yaml\nthe system differs`, `"status" has no value "To Do"`,
	)
}

// TestQuickstart runs docs/quickstart.md against the simulators, with their rate
// limits, and does on their web pages what the page asks the reader to try.
func TestQuickstart(t *testing.T) {
	t.Parallel()
	const helpers = `
		await() { for _ in $(seq 1200); do "$@" && return; sleep 0.1; done; echo "timeout: $*"; tail *.log; return 1; }
		ready() { entente status --json --socket data/$1/admin.sock 2>/dev/null | grep -q '"ready": true'; }
		shows() { curl -sf $1/_sim/tickets.json | grep -q "$2"; }
	`
	typePageWith(t, "quickstart.md", []string{"7801", "7802", "7443"}, map[string]string{
		"entente dev system":  helpers,
		"entente pact init":   "await grep -qs Ctrl-C jira.log; await grep -qs Ctrl-C github.log; cat jira.log",
		"entente agent check": "await entente agent check -f acme.yaml > /dev/null",
		// The agent polls every 5 seconds, so this ticket arrives sooner in the initial sync.
		"entente agent run": "curl -sf -d 'title=Export is slow' $JIRA_URL/_sim/",
		"entente status":    "await ready acme; await ready globex",
		"entente holds": `
			await shows $GITHUB_URL 'Export is slow'
			curl -sf -d key=1 -d status=closed -d 'comment=Fixed in 2.1' $GITHUB_URL/_sim/
			await shows $JIRA_URL '"status":"Done".*globex.*Fixed in 2.1'
		`,
	},
		`auth: \{method: basic, secret_file: jira.token, username: "sync@example.com"\}`, `echo sync-token > jira.token`,
		`wrote the ready binding to acme-jira.yaml\nnext: entente agent check -f acme.yaml`,
		`not synced with this system: assignee, attachments, priority`,
		`acme +main +yes`, `globex +main +yes`,
	)
}

// typePage types a page of the documentation line by line; only the ports are this
// test's own. What it prints must match every one of wants.
func typePage(t *testing.T, name string, ports []string, wants ...string) {
	t.Helper()
	typePageWith(t, name, ports, nil, wants...)
}

// typePageWith is like typePage, but runs each value of before ahead of the block
// that contains its key. That keeps a test's waiting out of the page.
func typePageWith(t *testing.T, name string, ports []string, before map[string]string, wants ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	must(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", name))
	must(t, err)
	work := t.TempDir()
	must(t, testbin.Install(ctx, root, filepath.Join(work, "entente")))
	sockets, err := os.MkdirTemp("", "e-*") // their paths must be short
	must(t, err)
	defer os.RemoveAll(sockets)
	blocks := shellBlocks(string(page))
	for text, commands := range before {
		i := slices.IndexFunc(shellBlocks(string(page)), func(block string) bool { return strings.Contains(block, text) })
		if i < 0 {
			t.Fatalf("%s has no block with %q", name, text)
		}
		blocks[i] = commands + "\n" + blocks[i]
	}
	script := "set -eu\ntrap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT\n" + strings.Join(blocks, "\n")
	for i, address := range freeAddresses(t, len(ports)) {
		_, port, _ := strings.Cut(address, ":")
		script = strings.ReplaceAll(script, ports[i], port)
	}
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir = work
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = append(os.Environ(), "PATH="+work+":"+os.Getenv("PATH"), "XDG_RUNTIME_DIR="+sockets, "XDG_CONFIG_HOME="+sockets, "TMPDIR="+work)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range wants {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}
