package service

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

// The caller, acme, reseeds ops in the name of globex.
func TestHostileReseedOfForgedOps(t *testing.T) {
	signed := func(by crdt.Site, pactID [32]byte, version uint32) crdt.Op {
		ops := []crdt.Op{{
			Key: crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}, Stamp: 5, Seq: 1, PactVersion: version,
			Author: crdt.Author{Site: "globex", Agent: "main", Incarnation: 1}, Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Null()),
		}}
		if err := crdt.Sign(ledgertest.Identity(by, "main").SigningKey(), pactID, crdt.Pointers(ops)); err != nil {
			t.Fatal(err)
		}
		return ops[0]
	}
	lost := func(op crdt.Op) crdt.Op {
		r := crdt.NewRegister(op, crdt.Position{})
		conflict := crdt.NewConflict(&r, &r)
		return conflict.Op()
	}
	id := tickets.Versions[0].Hash
	genuine, forged := signed("globex", id, 1), signed("acme", id, 1)
	unsigned, lease, malformed := genuine, genuine, lost(genuine)
	unsigned.Batch, lease.Key.Record = nil, crdt.LeaseRecord()
	malformed.Stamp += 2
	const refused = wire.ReasonAuthorForged
	for name, tc := range map[string]struct {
		ops  []crdt.Op
		want []wire.Reason
	}{
		"genuine":    {[]crdt.Op{genuine, lost(genuine)}, []wire.Reason{"", ""}},
		"all forged": {[]crdt.Op{forged, lost(forged)}, []wire.Reason{refused, refused}},
		"mixed": {
			[]crdt.Op{unsigned, genuine, lease, signed("globex", [32]byte{1}, 1), lost(genuine), malformed, signed("globex", id, 2)},
			[]wire.Reason{refused, "", refused, refused, "", wire.ReasonOpMalformed, wire.ReasonPactVersion},
		},
	} {
		log := &reseedLog{result: applyAll}
		a, completions := newReseedAdmission(log)
		batch := reseedOf(0, 0)
		for _, op := range tc.ops {
			batch.Registers = append(batch.Registers, wire.ReseedRegister{Op: op, Origin: crdt.Position{Epoch: 6, Offset: 1}})
		}
		var got []wire.Reason
		applied := 0
		for _, r := range a.AdmitReseed(caller, batch).Wait(t.Context()).Results {
			if got = append(got, r.Reason); r.Outcome == wire.OutcomeApplied {
				applied++
			} else if r.Outcome != wire.OutcomeRefused {
				t.Errorf("%s: outcome %s", name, r.Outcome)
			}
		}
		if !slices.Equal(got, append(tc.want, "")) || !slices.Equal(*completions, []bool{true}) { // the last result is for the end
			t.Fatalf("%s: reasons %q, want %q; completions %v", name, got, tc.want, *completions)
		}
		c := log.proposed[0].(*command.Reseed)
		if len(c.Registers) != applied-1 || (len(c.End.Cursors) > 0) != (len(c.Registers) == len(tc.ops)) {
			t.Errorf("%s: the log has %d registers and the cursors %v", name, len(c.Registers), c.End.Cursors)
		}
		for i := range c.Registers {
			if op, err := crdt.Authored(&c.Registers[i].Op); err != nil || op.Digest() != genuine.Digest() {
				t.Errorf("%s: register %d in the log is not genuine; error %v", name, i, err)
			}
		}
	}
}

func TestHostileTombstoneWithoutSignature(t *testing.T) {
	for signer, want := range map[crdt.Site]int{"acme": 1, "globex": 0} {
		b := batchOf(1)
		op := &b.Ops[0]
		op.Key.Field, op.PactVersion, op.Value = crdt.TombstoneField("acme", "main"), 1, crdt.Plain(value.Bool(false))
		if err := crdt.Sign(ledgertest.Identity(signer, "main").SigningKey(), tickets.Versions[0].Hash, crdt.Pointers(b.Ops)); err != nil {
			t.Fatal(err)
		}
		log := &fakeLog{maxProposed: 9}
		if result := admit(log, b); len(log.proposed) != want {
			t.Errorf("signed by %s: %d commands reached the log, want %d: %+v", signer, len(log.proposed), want, result)
		}
	}
}
