package agent

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// signedPact is the pact of acme's agent with a fake hub. The test writes as globex and initech.
type signedPact struct {
	t      *testing.T
	hub    *hub
	desk   *memory.System
	config Config
	seq    crdt.Seq
	log    bytes.Buffer // may be read once the agent has stopped
}

func newSignedPact(t *testing.T) *signedPact {
	s := &signedPact{t: t, hub: &hub{}, desk: newDesk()}
	s.config = newConfig(t, s.hub, s.desk)
	p := s.config.Pacts[0]
	p.Members = append(p.Members, "initech")
	p.Fields = append([]pact.Field{{Name: "comments", Type: pact.TypeComments, Since: 1, Withdraw: true}}, p.Fields...)
	s.hub.document = p.Encode()
	s.config.Keyring, s.config.Log = keyring.New(s.keys("acme")), slog.New(slog.NewTextHandler(&s.log, nil))
	return s
}

func (s *signedPact) keys(site crdt.Site) keyring.Pact {
	agents := []identity.Agent{{Site: "acme", Name: "main"}, {Site: "globex", Name: "main"}, {Site: "initech", Name: "main"}}
	return keyringtest.Keys(s.config.Pacts[0], identity.Agent{Site: site, Name: "main"}, agents, 0)
}

// op returns an op in the name of author that is newer than all before, sealed and signed with keys.
func (s *signedPact) op(keys keyring.Pact, author crdt.Site, key crdt.Key, v value.Value, changes ...func(*crdt.Op)) crdt.Op {
	s.t.Helper()
	s.seq++
	ops := []crdt.Op{{
		Key: key, Stamp: crdt.StampOf(time.Now().UnixMilli(), uint16(s.seq)), Author: crdt.Author{Site: author, Agent: "main", Incarnation: 1},
		Seq: s.seq, PactVersion: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll},
	}}
	for _, change := range changes {
		change(&ops[0])
	}
	k := keyring.New(keys)
	var err error
	if ops[0].Value, err = k.Seal(&ops[0], v); err == nil {
		err = k.Sign("tickets", crdt.Pointers(ops))
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return ops[0]
}

// deliver puts ops into the feed, without any check, and waits until the agent has read them.
func (s *signedPact) deliver(a *runningAgent, ops ...crdt.Op) {
	s.t.Helper()
	var last crdt.Offset
	for _, op := range ops {
		last = s.hub.append(op)
	}
	eventually(s.t, "the agent to read the feed", func() bool { return a.agent.hubs[0].Uplink.Status().Pacts["tickets"].Cursor >= last })
}

func (s *signedPact) view(a *runningAgent, fn func(store.Tx) error) {
	s.t.Helper()
	if err := a.agent.store.View(fn); err != nil {
		s.t.Fatal(err)
	}
}

func (s *signedPact) waitForTitle(want string) {
	s.t.Helper()
	eventually(s.t, "the title "+want, func() bool {
		keys := s.desk.Keys()
		if len(keys) != 1 {
			return false
		}
		rec, _ := s.desk.Get(keys[0])
		return rec.Fields["title"].AsText() == want
	})
}

func TestHostileOpsInTheFeed(t *testing.T) {
	s := newSignedPact(t)
	a := start(t, s.config)
	globex, initech, sameName := s.keys("globex"), s.keys("initech"), s.keys("globex")
	sameName.ID[0]++
	title := crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}
	comment := crdt.Key{Pact: "tickets", Type: "ticket.comments", Record: crdt.EntryID("globex", crdt.RecordID{2}), Field: pact.FieldEntry}
	lease := crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.LeaseRecord(), Field: crdt.LinkField("acme", "main")}
	old := s.op(globex, "globex", title, value.Text("old"))
	s.deliver(a, old, s.op(globex, "globex", title, value.Text("genuine")), s.op(globex, "globex", title.Sibling(crdt.FieldLifecycle), crdt.Lifecycle{}.Value()))
	s.waitForTitle("genuine")
	a.waitUntilIdle(1)
	s.deliver(a, old) // a replay changes nothing, and an honest hub may send one after a restore

	var self crdt.Author
	s.view(a, func(tx store.Tx) error {
		st, err := outbox.GetState(tx, "tickets")
		self = st.Author
		return err
	})
	forged := value.Text("forged")
	unsigned, raised := s.op(globex, "globex", title, forged), old
	unsigned.Batch, raised.Stamp = nil, unsigned.Stamp+100
	loser := crdt.NewRegister(s.op(initech, "globex", title, forged), crdt.Position{})
	conflict := crdt.NewConflict(&loser, &loser)
	hostile := []crdt.Op{
		unsigned, raised, conflict.Op(),
		s.op(initech, "globex", title, forged),
		s.op(sameName, "globex", title, forged),
		s.op(initech, "umbrella", title, forged),
		s.op(initech, "acme", lease, value.Null(), func(op *crdt.Op) { op.Author.Incarnation = self.Incarnation + 1<<20 }),
		s.op(initech, "acme", title, forged, func(op *crdt.Op) { op.Author, op.Seq = self, 1000 }), // as if from a clone
		s.op(initech, "acme", title, forged), // as if the store were stale
		s.op(initech, "initech", comment, forged),
		s.op(initech, "initech", comment.Sibling(crdt.FieldLifecycle), crdt.Lifecycle{Deleted: true}.Value()),
	}
	s.deliver(a, hostile...)
	reports := map[string]int{}
	s.view(a, func(tx store.Tx) error {
		for i := range hostile {
			if r, err := localfeed.Register(tx, hostile[i].Key); err != nil || r.Digest == hostile[i].Digest() {
				t.Errorf("op %d was stored; error %v", i, err)
			}
		}
		return waits.EachHold(tx, "", nil, func(h model.Hold) error { reports[h.Code]++; return nil })
	})
	if want := map[string]int{"op.forged": 3, "op.foreign_entry": 1}; !maps.Equal(reports, want) { // for acme, globex and strangers
		t.Errorf("holds %v, want %v", reports, want)
	}
	s.waitForTitle("genuine")
	s.deliver(a, s.op(globex, "globex", title, value.Text("still syncing")))
	s.waitForTitle("still syncing")
	a.wantMetrics(fmt.Sprintf(`entente_agent_events_total{kind="dropped",pact="tickets",system=""} %d`, len(hostile)))

	alerting := func() (n int) {
		s.view(a, func(tx store.Tx) (err error) { n, err = waits.CountAlerting(tx, "desk"); return err })
		return n
	}
	resolve := func(action adminv1.InboxAction) {
		if _, err := a.ResolveItems(t.Context(), "op.forged", &adminv1.ResolveInboxItemRequest{Action: action}); err != nil {
			t.Fatal(err)
		}
	}
	counts := []int{alerting()}
	resolve(admin.Acknowledge)
	counts = append(counts, alerting())
	s.deliver(a, s.op(initech, "globex", title, forged))
	counts = append(counts, alerting())
	resolve(admin.Acknowledge)
	if counts = append(counts, alerting()); !slices.Equal(counts, []int{4, 1, 2, 1}) {
		t.Errorf("alerting holds at first, after an ack, after another forgery and after another ack: %v", counts)
	}
	a.stop()
	if log := s.log.String(); !strings.Contains(log, "code=op.forged claimed_author=globex/main/1") || strings.Contains(log, "stale_store") {
		t.Errorf("log:\n%s", log)
	}
}

func TestFeedWaitsForNewerPactVersion(t *testing.T) {
	s := newSignedPact(t)
	a := start(t, s.config)
	a.waitUntilIdle(0)
	title := crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}
	s.hub.append(s.op(s.keys("globex"), "globex", title, value.Text("first")))
	s.hub.append(s.op(s.keys("globex"), "globex", title.Sibling(crdt.FieldLifecycle), crdt.Lifecycle{}.Value()))
	s.hub.append(s.op(s.keys("globex"), "globex", title, value.Text("second"), func(op *crdt.Op) { op.PactVersion = 2 }))
	a.waitFor("a problem that names the version", func(status *adminv1.AgentStatus) bool {
		return slices.ContainsFunc(status.Problems, func(p *adminv1.Problem) bool { return strings.Contains(p.Message, "version 2") })
	})
	s.waitForTitle("first")
	a.stop()
	s.config.Pacts[0].Version = 2
	s.hub.document, s.config.Keyring, s.config.Metrics = s.config.Pacts[0].Encode(), keyring.New(s.keys("acme")), nil
	start(t, s.config)
	s.waitForTitle("second")
}

func TestOpsAreSignedBeforeTheyAreStored(t *testing.T) {
	s := newSignedPact(t)
	s.config = copyingExisting(t, s.config)
	s.hub.deferOps.Store(true)
	s.desk.Create("jane", titled("Printer on fire"), time.Time{})
	a := start(t, s.config)
	a.waitFor("a shared record", func(status *adminv1.AgentStatus) bool { return status.Systems[0].Linked == 1 })
	var stored []outbox.Entry
	s.view(a, func(tx store.Tx) (err error) { stored, err = outbox.List(tx, "tickets"); return err })
	a.stop()
	s.hub.deferOps.Store(false)
	s.config.Metrics = nil
	start(t, s.config).waitUntilIdle(1)
	published, _ := s.hub.entriesAfter(0)
	if len(stored) < 3 || len(published) < len(stored) {
		t.Fatalf("%d ops stored, %d published", len(stored), len(published))
	}
	globex := keyring.New(s.keys("globex"))
	for i := range published {
		r := &published[i].Register
		if err := globex.Verify("tickets", &r.Op); err != nil {
			t.Errorf("op %s: %v", r.Op.ID(), err)
		}
		if i < len(stored) && r.Digest != stored[i].Op.Digest() {
			t.Errorf("op %s has changed since it was stored", r.Op.ID())
		}
	}
}
