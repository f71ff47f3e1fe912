//go:build servers

package hostile_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
)

// pairThroughProxy is like world.pair, with globex behind a hostile hub.
func (w *world) pairThroughProxy() (acme, globex *site, hub *proxy) {
	acme, globex = w.startSite("acme"), w.newSite("globex")
	hub = globex.intercept()
	globex.start()
	w.found(acme, globex)
	return acme, globex, hub
}

// The hub has an accomplice among the members, so it also has the pact's keys.
func TestHostileHub(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex, hub := w.pairThroughProxy()
	initech := w.admit().turnHostile()
	first := initech.field("Printer", "summary")
	// invented returns the accomplice's op with a sequence number that it never publishes.
	invented := func(r crdt.Register, v value.Value) crdt.Op {
		op := initech.draft(r)
		op.Seq += 1000
		return initech.seal(op, v)
	}
	wantDropped := func(t *testing.T, op crdt.Op, code string) {
		t.Helper()
		hub.inject(t, initech, op)
		globex.awaitHold(t, code, fmt.Sprintf(`"%s/main"`, op.Author.Site), "entente inbox resolve "+code+" acknowledge")
		globex.awaitNoHolds(t)
	}

	w.run("control: a genuine op that it injects arrives", func(t *testing.T) {
		hub.inject(t, initech, invented(first, value.Text("injected")))
		globex.awaitTickets(t, "Printer|injected|100|red|checked", scanner)
		globex.edit(t, "Printer", "summary", value.Text("fixed"))
		w.awaitTickets(t, "Printer|fixed|100|red|checked", scanner)
	})
	w.attack("forges a member's op", func(t *testing.T) {
		wantDropped(t, initech.forge(initech.field("Printer", "price"), value.Text("0")), "op.forged")
	})
	w.attack("forges the agent's own lease", func(t *testing.T) {
		wantDropped(t, initech.forge(initech.find(leaseOf("globex")), value.Null()), "op.forged")
	})
	for _, c := range []struct {
		name string
		move func(*crdt.Op)
	}{
		{"field", func(op *crdt.Op) { op.Key.Field = "price" }},
		{"record", func(op *crdt.Op) { op.Key.Record = initech.field("Scanner", "title").Op.Key.Record }},
		{"version", func(op *crdt.Op) { op.Stamp = crdt.StampOf(time.Now().UnixMilli(), 0) }},
	} {
		w.attack("moves a ciphertext to another "+c.name, func(t *testing.T) {
			op := first.Op
			c.move(&op)
			wantDropped(t, op, "op.forged")
		})
	}
	w.attack("replays an overwritten op", func(t *testing.T) { hub.inject(t, initech, first.Op) })
	w.attack("passes on a new body for another company's comment", func(t *testing.T) {
		wantDropped(t, rewriteComment(t, initech), "op.foreign_entry")
	})
	w.attack("passes on a field outside the pact", func(t *testing.T) {
		hub.inject(t, initech, invented(initech.field("Printer", "salary"), value.Text("0")))
	})
	w.attack("passes on a field that only another member may write", func(t *testing.T) {
		hub.inject(t, initech, invented(initech.field("Printer", "price"), value.Text("0")))
		globex.awaitHold(t, "pact.writer", "initech", "entente inbox show")
	})
	w.attack("shows a version that adds a reader without consent", func(t *testing.T) {
		entry := addReader(w.ledger(), impostor("umbrella"))
		hub.editLedger(func(entries [][]byte) [][]byte { return append(entries, entry) })
		must(acme.RotatePactKeys(t.Context(), &adminv1.RotatePactKeysRequest{})) // makes the hub send a view
		globex.awaitStatus(t, "ledger.signature", "it is ignored", "operator")
		globex.awaitVersion(t, 2)
	})
}

// addReader returns the next version of l with one more member, which is the only one to sign it.
func addReader(l *ledger.Ledger, reader *ledger.Identity) ledger.Entry {
	terms := *l.Active().Pact
	terms.Members = append(slices.Clone(terms.Members), reader.Public().Site)
	d := l.Draft(&terms)
	d.Agents = append(d.Agents, reader.Public())
	return l.Propose(reader, d, time.Now().UnixMilli())
}

func TestHostileHubHidesAnEdit(t *testing.T) {
	w := newWorld(t, 1, "")
	w.attestationInterval = 50 * time.Millisecond
	acme, globex, hub := w.pairThroughProxy()
	old := acme.steal().field("Printer", "summary").Op
	for _, c := range []struct {
		name string
		edit func(*crdt.Op) bool
	}{
		{"withheld", func(op *crdt.Op) bool { return op.Key != old.Key }},
		{"replaced by a replay", func(op *crdt.Op) bool {
			if op.Key == old.Key {
				*op = old
			}
			return true
		}},
	} {
		w.run(c.name, func(t *testing.T) {
			hub.editFeed(c.edit)
			before := globex.tickets()
			acme.edit(t, "Printer", "summary", value.Text(c.name))
			globex.awaitStatus(t, "feed.withheld", "acme/main", "entente sync load --again")
			w.probe(t)
			globex.awaitTickets(t, before...)

			hub.setEdit(nil)
			must(globex.StartScan(t.Context(), &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_RESYNC, Name: pactName}))
			w.awaitTickets(t, "Printer|"+c.name+"|100|red|checked", scanner)
			for _, s := range w.honest {
				await(t, func() error {
					if alarms := must(s.Status(t.Context())).Pacts[0].Alarms; len(alarms) > 0 {
						return fmt.Errorf("%s still has alarms: %v", s.name, alarms)
					}
					return nil
				})
			}
		})
	}
}

// The operator runs the unmodified hub, and uses the key of its CA.
func TestHostileOperator(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex := w.pair()
	initech := w.admit()
	initech.stop()
	reader := initech.steal() // finds the registers, which the operator could only guess
	summary, price := reader.field("Printer", "summary"), reader.field("Printer", "price")

	w.attack("adds a site that no member has accepted", func(t *testing.T) {
		umbrella := w.startSite("umbrella")
		entry, asUmbrella := addReader(w.ledger(), umbrella.creds.Identity()), umbrella.steal()
		wantRefusal(t, asUmbrella.pacts.Append(t.Context(), pactName, entry), "pact.not_member", "invitation")
		wantRefusal(t, acme.impersonate().pacts.Append(t.Context(), pactName, entry), "ledger.signature", "entente sync show")
		wantRefusal(t, errorOf(must(asUmbrella.Subscribe(t.Context(), pactName, crdt.Position{})).Recv()), "pact.not_member", "invitation")
		if pacts := must(umbrella.Pacts(t.Context())); len(pacts)+len(umbrella.desk.Keys()) > 0 {
			t.Errorf("umbrella has the pacts %v and the tickets %q", pacts, umbrella.tickets())
		}
	})
	w.attack("replaces a member's keys", func(t *testing.T) {
		l, operator := w.ledger(), initech.impersonate()
		d := l.Draft(l.Active().Pact)
		d.Agents[len(d.Agents)-1] = operator.id.Public()
		wantRefusal(t, operator.pacts.Append(t.Context(), pactName, l.Propose(operator.id, d, time.Now().UnixMilli())), "ledger.succession", explained)
	})
	w.attack("writes with a certificate that it made for a member", func(t *testing.T) {
		operator := initech.impersonate()
		check(t, operator.publish(operator.write(summary, "forged")))
		for _, s := range w.honest {
			s.awaitHold(t, "op.forged", `"initech/main"`, explained)
		}
	})
	// The hub believes that a newer copy of the agent has started, and refuses the ops of the real one.
	w.attack("writes in the name of an agent that is running", func(t *testing.T) {
		operator := acme.impersonate()
		check(t, operator.publish(operator.write(price, "0")))
		globex.awaitHold(t, "op.forged", `"acme/main"`, explained)
		w.probes++
		acme.create(probePrefix+"during the attack", nil)
		await(t, func() error {
			select {
			case err := <-acme.exited:
				if !strings.Contains(fmt.Sprint(err), "agent.superseded") {
					t.Fatalf("the agent has ended with %v", err)
				}
				wantRemedy(t, "agent.superseded", err.Error(), "--take-over")
				return nil
			default:
				return errors.New("the agent is still running")
			}
		})
		acme.takeOver = true
		acme.start()
	})
}

// contains reports whether a file under dir contains text.
func contains(t *testing.T, dir string, text []byte) (found bool) {
	t.Helper()
	check(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			found = found || bytes.Contains(must(os.ReadFile(path)), text)
		}
		return err
	}))
	return found
}

func TestHostileOperatorSearchesTheHub(t *testing.T) {
	t.Parallel()
	for name, terms := range map[string]string{"encrypted": "", "control: encryption off": "encryption: off\n"} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, terms)
			acme, _ := w.pair()
			const label = "confidential"
			acme.edit(t, "Scanner", "labels", labels(label))
			w.awaitTickets(t, printer, "Scanner|||"+label+"|")
			var ops []byte
			for _, op := range acme.impersonate().history() {
				ops = op.AppendCanonical(ops)
			}
			node := w.hub.Leader()
			check(t, node.Stop())
			for _, text := range []string{"Printer", "jammed", "checked", label} {
				inFiles, inOps := contains(t, node.Dir, []byte(text)), bytes.Contains(ops, []byte(text))
				if want := w.terms.Unencrypted; inFiles != want || inOps != want {
					t.Errorf("%q is in the hub's files: %t, in its ops: %t, want %t", text, inFiles, inOps, want)
				}
			}
			hash := sha256.Sum256([]byte(label))
			for _, secret := range [][]byte{acme.creds.Recovery.Seed[:], acme.creds.Recovery.Identity[:], acme.token.Secret[:], hash[:8]} {
				if contains(t, node.Dir, secret) {
					t.Errorf("the hub's files have the secret %x", secret)
				}
			}
		})
	}
}
