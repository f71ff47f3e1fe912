//go:build servers

package hostile_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/backup"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func isComment(op *crdt.Op) bool { return op.Key.Field == pact.FieldEntry }

// leaseOf matches the lease of a site's agent. An agent stops when it sees a newer one.
func leaseOf(name crdt.Site) func(*crdt.Op) bool {
	return func(op *crdt.Op) bool {
		return op.Key.Record == crdt.LeaseRecord() && op.Key.Field == crdt.LinkField(name, "main")
	}
}

// rewriteComment returns the member's own op that gives acme's comment a new body.
func rewriteComment(t *testing.T, member *client) crdt.Op {
	t.Helper()
	r, parts := member.find(isComment), map[string]value.Value{}
	old := must(member.keys.Open(&r.Op))
	for _, key := range old.Keys() {
		parts[key], _ = old.Get(key)
	}
	if parts["body"].IsNull() {
		t.Fatalf("a comment has the parts %q", old.Keys())
	}
	parts["body"] = value.Text("forged")
	return member.seal(member.draft(r), value.Map(parts))
}

func TestHostileMember(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex := w.pair()
	initech := w.admit().turnHostile()
	forged, first := value.Text("forged"), initech.field("Printer", "summary")

	var honest crdt.Op
	w.run("control: its honest edit arrives", func(t *testing.T) {
		honest = initech.write(first, "fixed")
		check(t, initech.publish(honest))
		w.awaitTickets(t, "Printer|fixed|100|red|checked", scanner)
		acme.edit(t, "Printer", "summary", value.Text("jammed"))
		w.awaitTickets(t, printer, scanner)
	})
	w.attack("publishes in another member's name", func(t *testing.T) {
		wantRefusal(t, initech.publish(initech.forge(initech.field("Printer", "price"), forged)), "author.forged", explained)
	})
	w.attack("reseeds a healthy hub with another member's field and lease", func(t *testing.T) {
		origin := crdt.Position{Epoch: initech.epoch + 1, Offset: 1}
		for _, op := range []crdt.Op{initech.forge(initech.field("Printer", "price"), forged), initech.forge(initech.find(leaseOf("acme")), value.Null())} {
			wantRefusal(t, initech.reseed(op, origin), "author.forged", explained)
		}
		wantRefusal(t, initech.reseed(first.Op, origin), "reseed.unneeded", explained)
	})
	w.attack("writes a field that only another member may write", func(t *testing.T) {
		wantRefusal(t, initech.publish(initech.write(initech.field("Printer", "price"), "0")), "pact.writer", "entente inbox show")
	})
	w.attack("writes a field outside the pact", func(t *testing.T) {
		wantRefusal(t, initech.publish(initech.write(initech.field("Printer", "salary"), "0")), "pact.field", "entente inbox show")
	})
	w.attack("rewrites and deletes another company's comment", func(t *testing.T) {
		wantRefusal(t, initech.publish(rewriteComment(t, initech)), "pact.writer", "entente inbox show")
		life := initech.find(isComment).Op.Key.Sibling(crdt.FieldLifecycle)
		deletion := initech.seal(initech.draft(crdt.Register{Op: crdt.Op{Key: life}}), crdt.Lifecycle{Deleted: true}.Value())
		wantRefusal(t, initech.publish(deletion), "pact.writer", "entente inbox show")
	})
	w.attack("replays ops", func(t *testing.T) {
		check(t, initech.publish(honest)) // as an agent does after a lost response
		wantRefusal(t, initech.publish(first.Op), "author.forged", explained)
		reused := initech.draft(initech.field("Scanner", "summary"))
		reused.Seq = honest.Seq
		wantRefusal(t, initech.publish(initech.seal(reused, forged)), "seq.reused", "entente status")
	})
	w.attack("signs a new version alone", func(t *testing.T) {
		l := w.ledger()
		terms := *l.Active().Pact
		terms.Deletes = []crdt.Site{"initech"}
		check(t, initech.pacts.Append(t.Context(), pactName, l.Propose(initech.id, l.Draft(&terms), time.Now().UnixMilli())))
		acme.awaitStatus(t, "pact.proposal", "proposed by initech", "needs your answer")
		must(acme.RejectProposal(t.Context(), &adminv1.RejectProposalRequest{Hash: acme.awaitProposal(t)}))
		if v := w.ledger().Active().Pact.Version; v != 2 {
			t.Errorf("the hub has version %d", v)
		}
	})

	// The hub accepts these ops, since it can neither decrypt nor tell what they should contain.
	for _, c := range []struct {
		name string
		from crdt.Register
	}{
		{"field", initech.field("Printer", "price")},
		{"record", initech.field("Scanner", "title")},
		{"version", crdt.Register{Op: honest}},
	} {
		w.run("moves a ciphertext to another "+c.name, func(t *testing.T) {
			op := initech.draft(initech.field("Printer", "summary"))
			if c.name == "record" {
				op = initech.draft(initech.field("Printer", "title"))
			}
			op.Value = c.from.Op.Value
			w.unharmed(t, func() {
				check(t, initech.publish(initech.sign(op)))
				for _, s := range w.honest {
					s.awaitHold(t, "value.forged", "initech", explained)
				}
			})
			field := string(op.Key.Field)
			original := map[string]string{"title": "Printer", "summary": "jammed"}[field]
			globex.edit(t, "Printer", field, value.Text("Printer 2"))
			w.awaitTickets(t, strings.Replace(printer, original, "Printer 2", 1), scanner)
			acme.awaitNoHolds(t)
			globex.awaitNoHolds(t)
			acme.edit(t, map[string]string{"title": "Printer 2", "summary": "Printer"}[field], field, value.Text(original))
			w.awaitTickets(t, printer, scanner)
		})
	}
	w.attack("publishes an op without a signature", func(t *testing.T) {
		op := initech.write(initech.field("Printer", "summary"), "forged")
		op.Batch = nil
		check(t, initech.publish(op))
		for _, s := range w.honest {
			s.awaitHold(t, "op.forged", `"initech/main"`, "entente inbox resolve")
		}
	})
	w.attack("floods the hub with records that it never creates", func(t *testing.T) {
		const titleBytes, limit = 64_000, 16 << 20
		var err error
		for sent := 0; err == nil; sent += titleBytes {
			if sent > limit {
				t.Fatalf("the hub has accepted %d bytes", sent)
			}
			err = initech.publish(initech.write(initech.orphan(), strings.Repeat("x", titleBytes)))
		}
		wantRefusal(t, err, quota.CodeOrphans, "docs/operate/hub.md")
		for _, s := range w.honest {
			await(t, func() error {
				storage := must(s.Status(t.Context())).Pacts[0].Storage
				if !slices.ContainsFunc(storage, func(m *adminv1.MemberStorage) bool {
					return m.Site == "initech" && m.HubRefusal == quota.CodeOrphans && m.Bytes < 2*limit
				}) {
					return fmt.Errorf("the status of %s does not name initech: %v", s.name, storage)
				}
				return nil
			})
		}
	})
}

// After a restore, the hub needs its members to upload each other's ops.
func TestHostileMemberReseedsARestoredHub(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, _ := w.pair()
	site := w.admit()
	site.stop()
	var saved bytes.Buffer
	check(t, w.hub.Leader().Hub().Backup(t.Context(), &saved))
	acme.edit(t, "Printer", "price", value.Text("200"))
	w.awaitTickets(t, "Printer|jammed|200|red|checked", scanner)
	initech := site.steal()
	price, lease := initech.field("Printer", "price"), initech.find(leaseOf("acme"))

	w.unharmed(t, func() {
		n := w.hub.Leader()
		n.Kill()
		check(t, os.RemoveAll(n.Dir))
		info := must(backup.Copy(filepath.Join(t.TempDir(), "hub.backup"), bytes.NewReader(saved.Bytes()), nil, nil))
		must(backup.Restore(&saved, backup.RestoreOptions{Dir: n.Dir, Hub: info.Hub, Node: n.Name, MemTableBytes: 2 << 20}))
		w.hub.Restart(n)
		await(t, n.Hub().Readyz)

		initech = site.steal()
		check(t, initech.reseed(price.Op, price.Origin)) // the control
		later := crdt.Position{Epoch: price.Origin.Epoch, Offset: price.Origin.Offset + 100}
		wantRefusal(t, initech.reseed(initech.forge(price, value.Text("0")), later), "author.forged", explained)
		wantRefusal(t, initech.reseed(initech.forge(lease, value.Null()), later), "author.forged", explained)
	})
}
