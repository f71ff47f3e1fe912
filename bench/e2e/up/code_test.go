//go:build servers

package up_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
)

// invite offers a new pact to a site, and returns the code.
func (in *instance) invite(site, name string, flags ...string) string {
	in.t.Helper()
	return rig.InvitationCode(in.Entente(append([]string{"sync", "invite", site, "--name", name}, flags...)...))
}

func (in *instance) awaitActive(name string) {
	in.t.Helper()
	rig.Eventually(in.t, "pact "+name, func() error {
		resp, err := in.API().GetPact(in.t.Context(), &adminv1.GetPactRequest{Pact: name})
		if state := resp.GetPact().GetState(); err == nil && state != adminv1.PactState_PACT_STATE_ACTIVE {
			return fmt.Errorf("it is in %v", state)
		}
		return err
	})
}

// wantSecret fails the test if a log has a part of the code.
func (in *instance) wantSecret(code string) {
	in.t.Helper()
	for _, name := range []string{"agent.log", "data/audit.jsonl", "agent.yaml"} {
		invitation, token, _ := strings.Cut(code, ".")
		if text := in.Read(name); strings.Contains(text, invitation) || strings.Contains(text, token) {
			in.t.Errorf("%s has the code", name)
		}
	}
}

func TestPartnerNeedsOneCommand(t *testing.T) {
	t.Parallel()
	binary, dir := rig.Binary(t), rig.Dir(t)
	acme, globex := day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	inviter := start(t, binary, rig.Dir(t))
	inviter.connect(acme)
	key, err := acme.System.Create(t.Context(), map[string]string{"title": "first"})
	must(t, err)
	code := rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket"))

	wantRefusal(t, binary, dir, "token.malformed", code[:len(code)-2])
	wantRefusal(t, binary, dir, "leave out --site", code, "--site", "initech")
	partner := start(t, binary, dir, code[:80], code[80:]) // as wrapped in an e-mail
	wantText(t, partner.output, "local has invited you as globex")
	if _, err := os.Stat(filepath.Join(dir, "hub")); err == nil || inviter.console.FirstPage != "/setup" || partner.console.FirstPage != "/setup/invitation" {
		t.Errorf("the links open %s and %s, and the partner's hub: %v", inviter.console.FirstPage, partner.console.FirstPage, err)
	}
	wantRefusal(t, binary, rig.Dir(t), explain("token.used").Message, code)

	must(t, partner.Kill())
	if partner = start(t, binary, dir); partner.console.FirstPage != "/setup/invitation" {
		t.Errorf("after a crash, the link opens %s", partner.console.FirstPage)
	}
	_, err = partner.API().AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{})
	must(t, err)
	if _, err := partner.API().PreviewInvitation(t.Context(), &adminv1.PreviewInvitationRequest{}); adminrpc.CodeOf(err) != adminrpc.CodeNotFound {
		t.Errorf("the preview of an accepted code: %v", err)
	}
	partner.awaitActive("ticket")
	partner.connect(globex)
	partner.Entente("config", "init", "--pact", "ticket", "--from", "jira", "--scope", "project="+globex.Scope["project"], "--existing", "copy")
	awaitTitles(t, globex, "first")
	inviter.wantSecret(code)
	partner.wantSecret(code)

	// A further code must not let its holder take the place of a site that has joined.
	wantRefusal(t, binary, rig.Dir(t), "entente agent init TOKEN", inviter.invite("globex", "second"))

	// The partner's backup is enough to replace its disk, without a word to the inviter.
	must(t, partner.Stop(time.Minute))
	must(t, acme.System.Edit(t.Context(), key, map[string]string{"title": "second"}))
	partner = start(t, binary, rig.Dir(t), "restore", filepath.Join(dir, "backups"), "--recovery-key-file", only(t, dir, "entente-recovery-*"))
	rig.Eventually(t, "the resumed system", func() error {
		_, err := partner.Try("sync", "resume", "jira")
		return err
	})
	awaitTitles(t, globex, "second")
	awaitTitles(t, acme, "second")

	must(t, partner.Stop(time.Minute))
	if log := start(t, binary, partner.Dir, code).output; strings.Contains(log, "not opened") {
		t.Errorf("the first command, run again, complains:\n%s", log)
	}
}

// explain returns the words with which an invited site is told of an error code.
func explain(code string) *adminrpc.Error {
	err := daemon.ExplainJoin(&adminrpc.Error{Code: code}, agenttoken.Token{Addresses: []string{"hub.invalid:1"}})
	explained, _ := errors.AsType[*adminrpc.Error](err)
	return explained
}

func TestRunningAgentJoinsByPasting(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	inviter := start(t, binary, rig.Dir(t), "--site", "acme")
	partner := start(t, binary, rig.Dir(t))
	paste := func(code string) string { return partner.post("/setup/code", "code", code) }

	wantText(t, paste(inviter.invite("globex", "other")), "for a company named globex, but yours is named local", "empty directory")
	wantText(t, paste(inviter.Entente("hub", "token", "create", "--site", "initech", "-f", "hub/hub.yaml")), "token", "operator")
	expired := inviter.invite("hooli", "expired", "--ttl", "1s")
	expiry := time.Now().Add(time.Second)
	canceled := inviter.invite("local", "canceled")
	inviter.Entente("sync", "invite", "--cancel", "canceled")
	wantText(t, strings.ToLower(paste(canceled)), explain("token.invalid").Message, explain("token.invalid").Hint)
	if text := partner.Read("agent.yaml"); strings.Contains(text, "hubs:") {
		t.Errorf("a refused code has changed the agent's file:\n%s", text)
	}
	time.Sleep(time.Until(expiry))
	wantRefusal(t, binary, rig.Dir(t), explain("token.invalid").Message, expired)

	code := inviter.invite("local", "first")
	for range 2 {
		if got := paste(code); got != "/setup/invitation" {
			t.Fatalf("pasting leads to %s", got)
		}
	}
	preview := partner.Entente("sync", "accept", code, "--yes")
	words := regexp.MustCompile(`read aloud: (.*)`).FindStringSubmatch(inviter.Entente("sync", "list", "-o", "wide"))[1]
	wantText(t, preview, "acme/main: "+words)
	partner.awaitActive("first")
	wantText(t, paste(code), "already joined sync first")
	partner.wantSecret(code)

	// The inviter's hub is a further one, to which the partner cannot admit anybody.
	page := partner.post("/syncs/first/invite", "partner", "umbrella")
	if wantText(t, page, "token", "operator"); strings.Contains(page, "entente-agent-") {
		t.Error("the code has a token")
	}

	awaitBackup(t, partner.Dir)
	must(t, partner.Stop(time.Minute))
	restored := start(t, binary, rig.Dir(t), "restore", filepath.Join(partner.Dir, "backups"), "--recovery-key-file", only(t, partner.Dir, "entente-recovery-*"))
	restored.awaitActive("first")
}

func TestHubAddress(t *testing.T) {
	t.Parallel()
	binary, dir, port := rig.Binary(t), rig.Dir(t), rig.FreePort(t)
	in := start(t, binary, dir, "--hub-port", port)
	in.invite("globex", "first")
	check := func(address string) string {
		return in.post("/syncs/first/invite", "partner", "globex", "address", address, "action", "check")
	}
	wantOpen := func(want bool) {
		t.Helper()
		conn, err := net.Dial("tcp", "127.0.0.2:"+port) // another address of this machine
		if err == nil {
			must(t, conn.Close())
		}
		if open := err == nil; open != want && runtime.GOOS == "linux" {
			t.Errorf("the hub accepts other addresses: %v, want %v", open, want)
		}
	}
	wantOpen(false)
	for _, address := range []string{"https://acme.example", "acme.example:0", "0.0.0.0", "a b"} {
		wantText(t, check(address), "sync.example.com:443", "IP address")
	}
	if other, err := net.Listen("tcp", "127.0.0.2:"+port); err == nil {
		wantText(t, check("hub.invalid"), "nothing was changed", "port "+port)
		must(t, other.Close())
	}
	wantText(t, check("localhost"), display.DescribeReach("localhost:"+port))
	wantOpen(false)
	wantText(t, check("hub.invalid"), "does not answer at hub.invalid:"+port)
	wantOpen(true)
	wantRefusal(t, binary, rig.Dir(t), explain("hub.unreachable").Message, in.invite("initech", "second"))

	must(t, in.Kill())
	taken, err := net.Listen("tcp", ":"+port)
	must(t, err)
	defer taken.Close()
	wantRefusal(t, binary, dir, "start.listen")
	port = rig.FreePort(t)
	in = start(t, binary, dir, "--hub-port", port)
	wantOpen(true)
	wantText(t, in.Entente("sync", "invite", "hooli", "--name", "third"), strings.TrimSuffix(display.DescribeReach("hub.invalid:"), "."))
	wantText(t, check(""), display.RateReach("", 0, false, nil).Message)
	wantOpen(false)
}
