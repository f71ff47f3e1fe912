//go:build servers

package hostile_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// drain receives from a stream until it fails.
func drain[T any](recv func() (T, error)) {
	for errorOf(recv()) == nil {
		continue
	}
}

func TestHostileRevokedAgentIsCutOffWithinFiveSeconds(t *testing.T) {
	w := newWorld(t, 3, "")
	acme, _ := w.pair()
	initech := w.admit()
	thief := initech.steal()
	op := thief.write(thief.field("Printer", "summary"), "forged")

	const limit = 5 * time.Second
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var streams sync.WaitGroup
	for _, n := range w.hub.Nodes() {
		conn := w.dial(n.Address(), config.Dialer(initech.creds.TLSConfig()))
		await(t, func() error { return errorOf(n.Hub().State().Pact(pactName)) })
		publish := must(wire.NewClient(conn).Publish(ctx))
		feed, ledgers := must(wire.NewClient(conn).Subscribe(ctx, pactName, crdt.Position{})), must(wire.NewPactClient(conn).Watch(ctx))
		must(feed.Recv())
		must(ledgers.Recv())
		streams.Go(func() { drain(publish.Recv) })
		streams.Go(func() { drain(feed.Recv) })
		streams.Go(func() { drain(ledgers.Recv) })
	}
	w.unharmed(t, func() {
		began := time.Now()
		w.revoke("initech")
		defer time.AfterFunc(2*limit, cancel).Stop()
		streams.Wait()
		took := time.Since(began)
		if t.Logf("9 open streams on 3 nodes ended after %s", took.Round(time.Millisecond)); took > limit {
			t.Errorf("the limit is %s", limit)
		}
		for _, n := range w.hub.Nodes() {
			again := wire.NewClient(w.dial(n.Address(), config.Dialer(initech.creds.TLSConfig())))
			wantRefusal(t, errorOf(again.Handshake(t.Context(), wire.HandshakeRequest{})), "agent.revoked", "--rekey")
		}
		wantRefusal(t, initech.creds.Renew(t.Context(), joinOptions(initech.token).Hub), "agent.revoked", "--rekey")
		wantRefusal(t, w.publishOnNewConnection(thief, initech.creds, op), "agent.revoked", "--rekey")
		initech.edit(t, "Printer", "summary", value.Text("after the revocation"))
		initech.awaitStatus(t, "agent.revoked", "initech/main", "entente agent init TOKEN --rekey")
		acme.awaitStatus(t, "pact.revoked", "initech/main", "entente sync remove --partner")
	})
	if got := initech.tickets(); len(initech.desk.Keys()) != 2 || got[0] != "Printer|after the revocation|100|red|checked" {
		t.Errorf("the revoked site has %d tickets: %q", len(initech.desk.Keys()), got)
	}
}

// publishOnNewConnection is client.publish after the hub has closed the client's connection.
func (w *world) publishOnNewConnection(c *client, creds *credentials.Credentials, op crdt.Op) error {
	c.Client = wire.NewClient(w.dial(w.hub.Leader().Address(), config.Dialer(creds.TLSConfig())))
	return c.publish(op)
}

// wantOnlyOlderOps gives an outsider every ledger entry and op of the hub, and tries each secret that
// it has or can unwrap on each op. It must decrypt the tickets in older, and no op that is not there.
func wantOnlyOlderOps(t *testing.T, member *site, outsider *credentials.Credentials, older []crdt.Op) {
	t.Helper()
	l := must(ledger.Load(pactName, member.w.ledger().Entries()))
	secrets := [][32]byte{outsider.Recovery.Seed, outsider.Recovery.Identity}
	for _, key := range l.Keys {
		if secret, ok := l.Unwrap(outsider.Identity(), key); ok {
			secrets = append(secrets, secret)
		}
	}
	var opened, closed int
	for _, op := range member.impersonate().history() {
		id := string(must(seal.KeyID(op.Value)))
		if l.Key(id) == nil {
			continue // a lifecycle, which is plain, or a link, which is not for partners
		}
		opens := slices.ContainsFunc(secrets, func(secret [32]byte) bool {
			return errorOf(must(seal.NewCipher(seal.Key{ID: id, Secret: secret})).Open(&op)) == nil
		})
		if isOlder := slices.ContainsFunc(older, func(o crdt.Op) bool { return o.ID() == op.ID() }); opens && !isOlder {
			t.Errorf("the outsider decrypts the newer op %s of field %s", op.ID(), op.Key.Field)
		} else if opens {
			opened++
		} else if !isOlder {
			closed++
		}
	}
	if opened == 0 || closed == 0 {
		t.Errorf("the outsider decrypts %d older ops, and fails on %d newer ones; want some of each", opened, closed)
	}
}

func TestHostileRemovedMember(t *testing.T) {
	w := newWorld(t, 1, "key: [title]\n")
	acme, globex, hub := w.pairThroughProxy()
	removed := w.admit()
	initech := removed.turnHostile()
	summary, older := initech.field("Printer", "summary"), initech.history()
	must(acme.RemoveFromPact(t.Context(), &adminv1.RemoveFromPactRequest{Sites: []string{"initech"}}))
	globex.acceptProposal(t)
	acme.awaitVersion(t, 3)
	globex.awaitVersion(t, 3)

	w.attack("publishes and reads", func(t *testing.T) {
		wantRefusal(t, initech.publish(initech.write(summary, "forged")), "pact.not_member", "invitation")
		wantRefusal(t, errorOf(must(initech.Subscribe(t.Context(), pactName, crdt.Position{})).Recv()), "pact.not_member", "invitation")
	})
	w.run("has a hostile hub deliver its op", func(t *testing.T) {
		forged := initech.write(summary, "forged")
		hub.editFeed(func(op *crdt.Op) bool {
			if op.Key == forged.Key {
				*op = forged
			}
			return true
		})
		acme.edit(t, "Printer", "summary", value.Text("replaced by the hub"))
		globex.awaitHold(t, "op.retired_key", `"initech/main"`, "entente inbox resolve")
		w.probe(t)
		globex.awaitTickets(t, printer, scanner)
		hub.setEdit(nil)
		acme.edit(t, "Printer", "summary", value.Text("fixed"))
		w.awaitTickets(t, "Printer|fixed|100|red|checked", scanner)
	})
	w.run("the others can remove a set element from before the rotation", func(t *testing.T) {
		globex.edit(t, "Printer", "labels", labels("blue"))
		w.awaitTickets(t, "Printer|fixed|100|blue|checked", scanner)
	})
	w.run("natural keys from before the rotation still match", func(t *testing.T) {
		// A new member has a ticket with the key already.
		umbrella := w.startSite("umbrella")
		umbrella.create("Scanner", nil)
		check(t, umbrella.accept(acme.invite(&adminv1.CreateInvitationRequest{Site: "umbrella", Pact: pactName})))
		globex.acceptProposal(t)
		w.honest = append(w.honest, umbrella)
		w.awaitTickets(t, "Printer|fixed|100|blue|checked", scanner)
		umbrella.edit(t, "Scanner", "summary", value.Text("matched"))
		w.awaitTickets(t, "Printer|fixed|100|blue|checked", "Scanner|matched|||")
		w.probe(t)
	})
	w.run("decrypts nothing newer", func(t *testing.T) { wantOnlyOlderOps(t, acme, removed.creds, older) })
}

// editBoth edits one ticket at each site, and returns the tickets that both must end up with.
func editBoth(t *testing.T, acme, globex *site) []string {
	t.Helper()
	acme.edit(t, "Copier", "summary", value.Text("by acme"))
	globex.edit(t, "Printer", "summary", value.Text("by globex"))
	return []string{"Copier|by acme|||", "Printer|by globex|100|red|checked", scanner}
}

// pairWithTicketsOfBoth is like pair, and globex also shares a ticket.
func (w *world) pairWithTicketsOfBoth() (acme, globex *site) {
	acme, globex = w.pair()
	globex.create("Copier", nil)
	w.awaitTickets(w.t, "Copier||||", printer, scanner)
	return acme, globex
}

func TestHostileLostDiskIsRebuiltWithTheRecoveryKey(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex := w.pairWithTicketsOfBoth()
	globex.stop()
	lost := globex.creds
	want := editBoth(t, acme, globex)
	globex.replaceDisk()
	_, err := credentials.Join(t.Context(), globex.dir, credentials.JoinOptions{Token: w.token("globex", time.Hour), Mode: credentials.JoinAgain})
	wantRefusal(t, err, "agent.not_enrolled", "--recovery-key-file")
	globex.join(credentials.JoinNew, &lost.Recovery)
	globex.start()
	w.awaitTickets(t, want...)
	w.unharmed(t, func() {
		finder := wire.NewClient(w.dial(w.hub.Leader().Address(), config.Dialer(lost.TLSConfig())))
		wantRefusal(t, errorOf(finder.Handshake(t.Context(), wire.HandshakeRequest{})), "agent.revoked", "new token")
	})
	for _, s := range w.honest {
		s.awaitNoHolds(t)
		s.awaitPact(t, "a pact without notices", func(p *adminv1.PactInfo) bool { return len(p.Notices) == 0 })
	}
}

func TestHostileLostDiskWithoutTheRecoveryKeyLosesTheName(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex := w.pairWithTicketsOfBoth()
	globex.stop()
	w.revoke("globex")
	globex.replaceDisk()
	o := joinOptions(w.token("globex", time.Hour))
	wantRefusal(t, errorOf(credentials.Join(t.Context(), globex.dir, o)), "enroll.other_keys", "--recovery-key-file")
	o.ReplaceKeys = true
	globex.creds = must(credentials.Join(t.Context(), globex.dir, o))
	globex.start()
	globex.awaitStatus(t, "pact.not_listed", globex.fingerprint(), "--recovery-key-file")
	if status := must(globex.Status(t.Context())); status.Ready || !strings.Contains(fmt.Sprint(status.Problems), "pact.not_listed") {
		t.Errorf("an agent with other keys than its pact lists: %v", status)
	}
	code := acme.invite(&adminv1.CreateInvitationRequest{Site: "globex", Pact: pactName, Replace: true})
	wantRefusal(t, globex.accept(code), "ledger.succession", explained)
}

// The partner is offline until the agent has joined again, so it never sees the name as revoked.
func TestHostileThiefIsLockedOutByNewKeys(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]bool{"stolen agent that is revoked": true, "stolen agent without a revocation": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, "")
			acme, globex := w.pairWithTicketsOfBoth()
			acme.stop()
			stolen, thief := globex.creds, globex.turnHostile()
			check(t, thief.publish(thief.write(thief.field("Scanner", "summary"), "stolen"))) // nothing can prevent this one
			op, older := thief.write(thief.field("Scanner", "summary"), "forged"), thief.history()
			if revoke {
				w.revoke("globex")
			}
			globex.join(credentials.JoinRekey, &stolen.Recovery)
			globex.start()
			globex.awaitStatus(t, "pact.not_listed", globex.fingerprint(), "entente sync invite globex --pact tickets --replace")
			wantRefusal(t, w.publishOnNewConnection(thief, stolen, op), "agent.revoked", "--rekey")

			want := editBoth(t, acme, globex)
			acme.create("Plotter", nil)
			acme.intercept().setEdit(func(m proto.Message) { // the revocation arrives later than the feed
				if update, ok := m.(*syncv1.WatchResponse); ok && len(update.End.GetRevoked()) > 0 {
					time.Sleep(200 * time.Millisecond)
				}
			})
			acme.start()
			acme.awaitStatus(t, "pact.revoked", "globex/main", "entente sync invite globex --pact tickets --replace")
			await(t, func() error {
				if n := must(acme.Status(t.Context())).Systems[0].Linked; n != 4 {
					return fmt.Errorf("acme has shared %d tickets", n)
				}
				return acme.checkIdle()
			})

			check(t, globex.accept(acme.invite(&adminv1.CreateInvitationRequest{Site: "globex", Pact: pactName, Replace: true, Fingerprint: globex.fingerprint()})))
			w.awaitTickets(t, want[0], want[1], "Plotter||||", "Scanner|stolen|||")
			w.unharmed(t, func() { wantOnlyOlderOps(t, acme, stolen, older) })
			for _, s := range w.honest {
				s.awaitNoHolds(t)
				s.awaitPact(t, "a pact without notices", func(p *adminv1.PactInfo) bool { return len(p.Notices) == 0 })
			}
		})
	}
}
