package agent

import (
	"bytes"
	"maps"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func partsOf(v value.Value) map[string]value.Value {
	parts := map[string]value.Value{}
	for _, key := range v.Keys() {
		parts[key], _ = v.Get(key)
	}
	return parts
}

// summaryOp returns the op for which the summary in an attestation is sealed, as docs/develop/formats.md describes it.
func summaryOp(by crdt.Author, attestation map[string]value.Value) *crdt.Op {
	position := crdt.Position{Epoch: crdt.Epoch(attestation["epoch"].AsInt()), Offset: crdt.Offset(attestation["offset"].AsInt())}
	return &crdt.Op{
		Key: attestationKey(by.Site).Sibling(crdt.HeldField(by.Site, "main")), Author: by, Base: crdt.Base{Origin: position}, Value: attestation["summary"].AsBytes(),
	}
}

// ownSummary returns the parts of the agent's newest attestation and of its summary, as globex reads them.
func (s *signedPact) ownSummary(a *runningAgent) (attestation, summary map[string]value.Value) {
	var r crdt.Register
	s.view(a, func(tx store.Tx) (err error) { r, err = localfeed.Register(tx, attestationKey("acme")); return err })
	globex := keyring.New(s.keys("globex"))
	v, _ := globex.Open(&r.Op)
	attestation = partsOf(v)
	v, _ = globex.Open(summaryOp(r.Op.Author, attestation))
	return attestation, partsOf(v)
}

// attestationWith returns an attestation of globex whose summary was sealed by the site from.
func (s *signedPact) attestationWith(attestation, summary map[string]value.Value, from crdt.Site, changes ...func(*crdt.Op)) crdt.Op {
	s.t.Helper()
	sealed, err := keyring.New(s.keys(from)).Seal(summaryOp(crdt.Author{Site: from, Agent: "main", Incarnation: 1}, attestation), value.Map(summary))
	if err != nil {
		s.t.Fatal(err)
	}
	attestation = maps.Clone(attestation)
	attestation["summary"] = value.Bytes(sealed)
	return s.op(s.keys("globex"), "globex", attestationKey("globex"), value.Map(attestation), changes...)
}

func TestCheckResultIsPublishedEncrypted(t *testing.T) {
	s := newSignedPact(t)
	s.config.AttestationInterval = 10 * time.Millisecond
	a := start(t, s.config)
	a.waitUntilIdle(0)
	checked := time.Now().Add(-2 * time.Hour)
	var attestation, summary map[string]value.Value
	eventually(t, "the result in an attestation", func() bool {
		result := verified.Result{FinishedMillis: checked.UnixMilli(), Full: true, Counts: verified.Counts{Equal: 4209, Intended: 1, Differing: 2}}
		if err := a.agent.store.Update(func(tx store.Tx) error { return verified.PutLatest(tx, s.config.Systems[0].Name, result) }); err != nil {
			t.Fatal(err)
		}
		attestation, summary = s.ownSummary(a)
		return summary["matching"].AsInt() == 4209
	})
	if bytes.Contains(value.Map(attestation).Canonical(), []byte("matching")) {
		t.Error("the hub can read the summary")
	}

	s.deliver(a, s.attestationWith(attestation, summary, "globex"))
	partners := a.waitUntilIdle(0).Pacts[0].PartnerSummaries
	for i, want := range []string{"differences in 2 of 4,212 records, checked 2 hours ago", "not checked yet; no report has arrived"} {
		if got := admin.CheckText(partners[i], time.Now()); got != want {
			t.Errorf("%s: got %q, want %q", partners[i].Partner, got, want)
		}
	}
}

func TestHostileSummariesAreNotBelieved(t *testing.T) {
	t.Parallel()
	s := newSignedPact(t)
	s.config.AttestationInterval = 10 * time.Millisecond
	s.desk.Create("ana", map[string]value.Value{"title": value.Text("ours")}, time.Time{})
	a := start(t, s.config)
	var ours crdt.Op
	var attestation, summary map[string]value.Value
	eventually(t, "the agent's edit and summary", func() bool {
		s.view(a, func(tx store.Tx) error {
			return localfeed.Scan(tx, "tickets", nil, func(_ []byte, r crdt.Register) error {
				if r.Op.Key.Field == "title" {
					ours = r.Op
				}
				return nil
			})
		})
		attestation, summary = s.ownSummary(a)
		return ours.Stamp != 0 && len(summary) > 0
	})
	theirs := s.op(s.keys("initech"), "initech", crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}, value.Text("x"))
	s.deliver(a, theirs)
	attestation["offset"] = value.Int(1 << 40) // it claims to have received everything

	const refused, farFuture = 2, 1 << 62
	claim := func(op *crdt.Op, typ, field string, stamp crdt.Stamp) value.Value {
		return value.List(value.Text(typ), value.Bytes(op.Key.Record[:]), value.Text(field), value.Bytes(make([]byte, 16)),
			value.Int(int64(stamp)), value.Int(refused), value.Int(farFuture))
	}
	honest := claim(&ours, "ticket", "title", ours.Stamp)
	summary["checked"], summary["changes"] = value.Int(farFuture), value.List(honest, honest,
		claim(&theirs, "ticket", "title", theirs.Stamp), claim(&ours, "ticket", "title", ours.Stamp-1),
		claim(&ours, "ticket", "\x1b[2Jcall us", ours.Stamp), claim(&ours, "\x00", "title", ours.Stamp), claim(&ours, "ticket", "~link/acme/desk", ours.Stamp))
	globexAfter := func(op crdt.Op) *adminv1.PartnerSummary {
		s.deliver(a, op)
		return a.waitFor("the status", func(*adminv1.AgentStatus) bool { return true }).Pacts[0].PartnerSummaries[0]
	}
	old := s.attestationWith(attestation, map[string]value.Value{}, "globex")
	got := globexAfter(s.attestationWith(attestation, summary, "globex"))
	if len(got.Unapplied) != 1 || got.Unapplied[0].Changes != 1 || got.Unapplied[0].Oldest.AsTime().After(time.Now()) || got.Check.At.AsTime().After(time.Now()) {
		t.Errorf("want one change and no time in the future, got %v", got)
	}

	unsigned := s.op(s.keys("initech"), "globex", attestationKey("globex"), value.Map(attestation))
	for name, op := range map[string]crdt.Op{"an older attestation": old, "an attestation signed by another member": unsigned} {
		if got := globexAfter(op); len(got.Unapplied) != 1 {
			t.Errorf("%s has replaced the summary: %v", name, got)
		}
	}

	if got := globexAfter(s.attestationWith(attestation, summary, "initech")); got.Reported != nil || got.Check != nil {
		t.Errorf("the summary of another member is shown: %v", got)
	}
	if got := globexAfter(s.attestationWith(attestation, map[string]value.Value{"changes": value.Int(1)}, "globex")); got.Reported != nil {
		t.Errorf("a malformed summary is shown: %v", got)
	}
	nextYear := func(op *crdt.Op) { op.Stamp = crdt.StampOf(time.Now().AddDate(1, 0, 0).UnixMilli(), 0) }
	if got := globexAfter(s.attestationWith(attestation, summary, "globex", nextYear)); got.Reported != nil {
		t.Errorf("a summary from the future is shown: %v", got)
	}
}
