//go:build servers && long

package compat_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// The test follows "Move to a newer format" in docs/compatibility.md.
func TestMoveFromRefusedData(t *testing.T) {
	forVersions(t, func(t *testing.T, old release, present string) {
		w := newTickets(t, old.binary, rig.Dir(t), rig.Dir(t))
		setUp := func(flags ...string) {
			w.acme.Up(append(flags, "--site", "acme", "--hub-port", w.hubPort)...)
			w.connect(w.acme, "jira")
			w.connect(w.acme, "snow")
			w.createSync("own", "jira", "snow")
		}
		setUp()
		w.own.left.Comment(w.own.left.Create(talk), "question-1")
		awaitComment(t, w.own.right, "question-1")
		w.own.right.Comment(key(w.own.right, talk), "answer-1")
		awaitComment(t, w.own.left, "answer-1")
		awaitInSync(t, w.acme)

		script := "entente record link --export --system jira > links.csv"
		if !old.isV02() {
			script = strings.Replace(scriptOf(t, "0.1", "docs", "compatibility.md"), "5000", "3", 1)
		}
		rig.Run(t, w.acme.Dir, "env", "PATH="+filepath.Dir(old.binary)+":"+os.Getenv("PATH"), "sh", "-c", script)
		links, since := filepath.Join(w.acme.Dir, "links.csv"), time.Now().Add(time.Second).Truncate(time.Second)
		must(t, w.acme.Stop(rig.Timeout))
		install(present, w.acme)
		if !old.isV02() {
			out, _ := w.acme.Try("up")
			wantText(t, out, "data.older")
		}

		before := w.contents()
		time.Sleep(time.Until(since.Add(time.Second))) // the systems' times have whole seconds
		w.own.left.Comment(key(w.own.left, talk), "meanwhile-2")
		w.own.left.Create("ticket-2")
		w.acme.Dir = rig.Dir(t)
		setUp("--paused")
		link := []string{"record", "link", "--system", "jira", "--pairs", links, "--since", since.UTC().Format(time.RFC3339)}
		preview, _ := w.acme.Try(link...)
		hash := regexp.MustCompile(`--confirm (\S+)`).FindStringSubmatch(preview)
		if hash == nil {
			t.Fatalf("the preview has no command:\n%s", preview)
		}
		w.acme.Entente(append(link, "--confirm", hash[1])...)
		w.acme.Entente("sync", "resume", "--all")
		w.acme.Entente("sync", "load", "jira", "--since", since.UTC().Format(time.RFC3339), "--wait")
		awaitComment(t, w.own.right, "meanwhile-2")
		awaitLine(t, w.own.right, "ticket-2 has")
		awaitInSync(t, w.acme)
		w.checkOnlyAdded(before, "-2")
	}, "0.1.0", "0.2.0")
}
