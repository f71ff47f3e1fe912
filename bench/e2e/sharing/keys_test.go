//go:build servers

package sharing

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// mustRefuse runs a command that must fail with the given text.
func (s *site) mustRefuse(text string, args ...string) {
	s.w.Helper()
	if out, err := s.try(args...); err == nil || !strings.Contains(out, text) {
		s.w.Fatalf("%s: entente %s %s: got %v, want a refusal with %q:\n%s", s.name, args[0], args[1], err, text, out)
	}
}

// inviteNewKeys returns the code with which a partner replaces its keys in the pact support.
func (s *site) inviteNewKeys(partner *site) string {
	s.w.Helper()
	return rig.InvitationCode(s.Entente("sync", "invite", partner.name, "--pact", "support", "--replace", "--yes"))
}

func TestHostilePartnerCannotReplaceKeysButTheirOwnerCan(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support"))
	ticket := acme.create("Outage")
	theirs := globex.awaitTicket("Outage")
	acme.stop()

	// Globex runs the hub, and so has tokens for Acme.
	fake := &site{Server: rig.NewServer(w, binary, "agent"), w: w, name: "acme"}
	fake.Entente("agent", "init", w.hub.Token("acme"), "--replace-keys", "--metrics", fake.Metrics)
	fake.Start()
	w.await("the impostor's connection", func() bool {
		out, _ := fake.try("sync", "list")
		return strings.Contains(out, "support")
	})
	fake.mustRefuse("ledger.succession", "sync", "accept", globex.inviteNewKeys(fake), "--yes")
	fake.stop()

	// Nothing in Acme's directory makes new keys.
	token := w.hub.Token("acme")
	acme.mustRefuse("agent.recovery_key", "agent", "init", token, "--rekey")
	acme.mustRefuse("agent.recovery_key", "agent", "init", token, "--rekey", "--recovery-key-file", "data/credentials/identity.key")

	w.must(os.RemoveAll(filepath.Join(acme.Dir, "data")))
	acme.Entente("agent", "init", token, "--rekey", "--recovery-key-file", acme.recoveryKey)
	acme.start()
	acme.Entente("sync", "accept", globex.inviteNewKeys(acme), "--yes")
	globex.flush(theirs, acme)
	acme.flush(ticket, globex)
	if a, g := len(acme.tickets()), len(globex.tickets()); a != 1 || g != 1 {
		t.Errorf("acme has %d tickets and globex %d, want one each", a, g)
	}
}

// createOwnPact creates the pact "own", of which the site is the only member.
func (s *site) createOwnPact() {
	terms := pact.Pact{Name: "own", Version: 1, Members: []crdt.Site{crdt.Site(s.name)}, Record: "ticket", Fields: []pact.Field{{Name: "title", Type: pact.TypeText}}}
	_, err := s.api.CreatePact(s.w.Context(), &adminv1.CreatePactRequest{Document: terms.Encode()})
	s.w.must(err)
}

// The hub's operator joins in Acme's name, and signs a version alone, as "all other members" are none.
func TestHostileOperatorCannotTakeOverPactWithoutPartners(t *testing.T) {
	w := newWorld(t)
	acme := w.join("acme", "jira")
	acme.createOwnPact()
	acme.Entente("pact", "rotate", "own") // returns after the upload

	fake := &site{Server: rig.NewServer(w, binary, "agent"), w: w, name: "acme"}
	fake.Entente("agent", "init", w.hub.Token("acme"), "--replace-keys")
	creds, err := credentials.Load(filepath.Join(fake.Dir, "data"), nil)
	w.must(err)
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(hubSection.FindString(fake.read("agent.yaml")))
	conn, err := new(hubdial.Dialer).NewClient(address, creds.TLSConfig(), wire.DialOptions()...)
	w.must(err)
	defer conn.Close()
	hub := wire.NewPactClient(conn)
	stream, err := hub.Watch(t.Context())
	w.must(err)
	update, err := stream.Recv()
	w.must(err)
	l, err := ledger.Load("own", update.Views["own"])
	w.must(err)

	draft := l.Draft(l.Active().Pact)
	draft.Agents = []ledger.PublicKey{creds.Identity().Public()}
	err = hub.Append(t.Context(), "own", l.Propose(creds.Identity(), draft, time.Now().UnixMilli()))
	if err == nil || !strings.Contains(err.Error(), "ledger.succession") {
		t.Errorf("got %v, want ledger.succession", err)
	}
}

func TestHostileThiefLosesPactWithoutPartners(t *testing.T) {
	w := newWorld(t)
	acme := w.join("acme", "jira")
	acme.createOwnPact()
	rejoin := func(flags ...string) {
		acme.stop()
		w.must(os.RemoveAll(filepath.Join(acme.Dir, "data")))
		acme.Entente(append([]string{"agent", "init", w.hub.Token("acme")}, flags...)...)
		acme.start()
		w.await("the pact with the new keys", func() bool {
			all, _ := acme.api.Pacts(t.Context())
			return len(all) == 1 && all[0].State == adminv1.PactState_PACT_STATE_ACTIVE && len(all[0].Notices) == 0
		})
		acme.Entente("pact", "rotate", "own") // returns after the upload
	}
	w.hub.Entente("hub", "revoke", "acme/main", "--reason", "stolen")
	rejoin("--rekey", "--recovery-key-file", acme.recoveryKey, "--save", acme.recoveryKey+".new")
	rejoin("--recovery-key-file", acme.recoveryKey+".new")
}

// Globex runs the hub, and poses as Acme in pacts that Acme is not in.
func TestHostileNamesakeInAnotherPactIsPointedOut(t *testing.T) {
	w := newWorld(t)
	acme, globex, initech := w.join("acme", "jira"), w.join("globex", "jira"), w.join("initech", "jira")
	initech.accept(acme.invite(initech, "support"))
	initech.Entente("sync", "accept", globex.invite(initech, "hosting"), "--yes")
	acme.Entente("sync", "remove", "support", "--keep-files", "--yes")
	acme.stop()

	fake := rig.NewServer(w, binary, "agent")
	fake.Entente("agent", "init", w.hub.Token("acme"), "--replace-keys", "--metrics", fake.Metrics)
	fake.Start()
	fake.Await("/readyz")
	mustWarn := func(codeOrPact string) {
		t.Helper()
		if out := initech.Entente("sync", "accept", codeOrPact, "--dry-run"); !regexp.MustCompile(`keys .*acme/main .* acme .*sync support\b.*fingerprint`).MatchString(out) {
			t.Errorf("no warning about the keys:\n%s", out)
		}
	}
	mustWarn(rig.InvitationCode(fake.Entente("sync", "invite", "initech", "--pact", "ticket", "--name", "support2", "--yes")))
	fake.Entente("sync", "accept", rig.InvitationCode(globex.Entente("sync", "invite", "acme", "--pact", "hosting", "--add-member", "--yes")), "--yes")
	w.await("the proposal", func() bool {
		_, err := initech.try("sync", "accept", "hosting", "--dry-run")
		return err == nil
	})
	mustWarn("hosting")
}
