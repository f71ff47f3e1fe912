package sim

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/bench/sim/trace"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// hostileWorld is a world without faults, in which a test changes what the hub sends.
type hostileWorld struct {
	*world
	t                     *testing.T
	acme, globex, initech *agent
	// tamper, if not nil, changes each feed batch before an agent receives it.
	tamper func(to *agent, batch *event.FeedBatch)
	// hubs, if not nil, has the hub of each agent.
	hubs map[*agent]*hub
}

// runHostile calls test with three agents that have synced one record of acme and matched attestations.
func runHostile(t *testing.T, test func(w *hostileWorld)) {
	t.Helper()
	runHonest(t, func(w *hostileWorld) {
		w.sync()
		w.wantMatch()
		w.hostileHub = true
		test(w)
	})
}

// runHonest calls test with three agents that have not connected yet, and one record at acme. Any
// alarm fails the test.
func runHonest(t *testing.T, test func(w *hostileWorld)) {
	t.Helper()
	s, err := New()
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if p := recover(); p != nil {
			t.Fatal(p)
		}
	}()
	w := &hostileWorld{t: t, world: &world{nowMillis: startMillis, truth: newGroundTruth(), trace: trace.New(startMillis, false)}}
	for len(w.plan.Systems) != 3 || w.plan.SharedAgent {
		w.seed++
		w.rng = scenario.Rand(w.seed, 0)
		w.plan = scenario.Draw(w.seed, w.rng)
	}
	w.config = s.configs.For(&w.plan)
	for _, disable := range w.plan.Disablers() {
		disable()
	}
	w.build(w.seed, false)
	w.acme, w.globex, w.initech = w.agents[0], w.agents[1], w.agents[2]
	w.heal()
	w.create(w.acme.systems[0])
	test(w)
}

// sync runs the agents for a minute.
func (w *hostileWorld) sync() {
	for range 12 {
		for _, a := range w.agents {
			if h := w.hubs[a]; h != nil {
				w.hub = h
			}
			w.drainAgent(a)
			a.step(event.Woken{NowMillis: a.clock()})
		}
		w.advance(roundMillis)
	}
}

func (w *hostileWorld) drainAgent(a *agent) {
	if a.session == nil {
		a.connect()
	}
	a.poll(a.systems[0], 0)
	for a.reseed() || a.publish() || a.deliverBatch() || a.deliverAck() || a.runTask() || w.sendFeed(a) {
		continue
	}
}

func (w *hostileWorld) sendFeed(a *agent) bool {
	if !a.queueFeed() || a.session == nil {
		return false
	}
	if w.tamper != nil {
		w.tamper(a, &a.session.feed[0])
	}
	return a.deliverFeed()
}

// withhold removes the versions for which hide returns true from the feeds.
func (w *hostileWorld) withhold(hide func(to *agent, op *crdt.Op) bool) {
	w.tamper = func(to *agent, batch *event.FeedBatch) {
		batch.Entries = slices.DeleteFunc(batch.Entries, func(r crdt.Register) bool { return hide(to, &r.Op) })
	}
}

// inject sends registers to an agent without moving its cursor.
func (w *hostileWorld) inject(to *agent, registers ...crdt.Register) {
	at := to.session.cursor
	to.step(event.FeedBatch{NowMillis: to.clock(), Pact: scenario.PactName, Entries: registers, Cursor: at, Head: at.Offset})
}

// reread makes the hub honest and the agents read the feed from its start.
func (w *hostileWorld) reread(agents ...*agent) {
	w.tamper = nil
	for _, a := range agents {
		a.disconnect()
		a.step(event.RereadFeed{NowMillis: a.clock(), Pact: scenario.PactName})
	}
	w.sync()
}

// editTitle changes the title of the first record in an agent's system.
func (w *hostileWorld) editTitle(a *agent) {
	w.editText(a, a.systems[0].profile.Title)
}

func (w *hostileWorld) editText(a *agent, field string) {
	sys := a.systems[0]
	key := sys.mem.Keys()[0]
	rec, _ := sys.mem.Get(key)
	w.editTexts(place{sys, key}, &rec, field)
}

// register returns the first register with the given name in an agent's local feed.
func (w *hostileWorld) register(a *agent, field crdt.Field) (found crdt.Register) {
	a.view(func(tx store.Tx) error {
		return localfeed.Scan(tx, scenario.PactName, nil, func(_ []byte, r crdt.Register) error {
			if found.IsZero() && r.Op.Key.Field == field {
				found = r
			}
			return nil
		})
	})
	return found
}

// wantAlarms checks the alarms of an agent, each given as "CODE" or "CODE PARTNER".
func (w *hostileWorld) wantAlarms(a *agent, want ...string) {
	w.t.Helper()
	var got []string
	for _, alarm := range a.attestationStatus().Alarms {
		if got = append(got, alarm.Code); alarm.Partner != "" {
			got[len(got)-1] += " " + alarm.Partner
		}
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("%s has the alarms %q, want %q", a.site(), got, want)
	}
}

func (w *hostileWorld) wantMatch() {
	for _, a := range w.agents {
		w.checkAttestationsMatch(a)
	}
}

func TestHostileHubWithholdsOp(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.withhold(func(to *agent, op *crdt.Op) bool { return to == w.globex && op.Key.Field == crdt.FieldLifecycle })
		w.create(w.acme.systems[0])
		w.sync()
		w.globex.crash("after the alarm")
		w.wantAlarms(w.globex, "feed.withheld acme/main", "feed.withheld initech/main")
		w.wantAlarms(w.acme, "feed.diverged globex/main")

		w.reread(w.globex)
		w.wantMatch()
		if n := len(w.globex.systems[0].mem.Keys()); n != 2 {
			t.Errorf("globex has %d records after it reread the feed, want 2", n)
		}
	})
}

func TestHostileHubWithholdsUpdate(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.withhold(func(to *agent, op *crdt.Op) bool { return to == w.globex && op.Key.Field == "title" })
		w.editTitle(w.acme)
		w.sync()
		w.wantAlarms(w.globex, "feed.withheld acme/main", "feed.withheld initech/main")

		w.editText(w.acme, w.acme.systems[0].profile.Description) // later changes do not hide the omission
		w.sync()
		w.wantAlarms(w.globex, "feed.withheld acme/main", "feed.withheld initech/main")

		w.tamper = nil
		w.editTitle(w.acme) // overwrites the withheld version
		w.sync()
		w.wantMatch()
	})
}

// An agent that has lost its store cannot tell an old version by itself.
func TestHostileHubReplaysOldVersion(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		old := w.register(w.acme, "title")
		w.editTitle(w.acme)
		w.sync()
		w.inject(w.initech, old)
		w.wantMatch()

		w.tamper = func(to *agent, batch *event.FeedBatch) {
			for i, r := range batch.Entries {
				if to == w.globex && r.Op.Key == old.Op.Key && r.Op.Author.Site == "acme" {
					batch.Entries[i] = old
				}
			}
		}
		w.globex.loseStore()
		w.globex.connect()
		for w.sendFeed(w.globex) {
			continue
		}
		w.wantAlarms(w.globex, "feed.withheld acme/main", "feed.withheld initech/main")
	})
}

// All members have the same state, so only the author can notice.
func TestHostileHubAcknowledgesAndDropsOp(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.withhold(func(_ *agent, op *crdt.Op) bool { return op.Key.Field == "title" })
		w.editTitle(w.acme)
		w.sync()
		w.acme.crash("after the alarm")
		w.wantAlarms(w.acme, "feed.op_lost")
		w.wantAlarms(w.globex)

		w.tamper = nil
		w.editTitle(w.acme)
		w.sync()
		w.wantMatch()
	})
}

func TestHostileHubAcknowledgesBeyondItsFeed(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		a := w.acme
		w.editTitle(a)
		a.poll(a.systems[0], 0)
		for a.runTask() || a.publish() || a.deliverBatch() {
			continue
		}
		a.session.acks[0].result.Results[0].Offset += 1000
		w.sync()
		w.inject(a) // a heartbeat
		w.wantAlarms(a)
		w.advance(reports.MaxFeedLag.Milliseconds())
		w.inject(a)
		w.wantAlarms(a, "feed.truncated")
	})
}

func TestHostileHubRollsBackWithoutNewEpoch(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.hub.backup = len(w.hub.log)
		w.editTitle(w.acme)
		w.sync()
		w.hub.boot(w.hub.replay(nil, w.hub.backup))
		w.globex.connect()
		w.wantAlarms(w.globex) // a node that lags looks the same at first
		w.advance(reports.MaxFeedLag.Milliseconds())
		w.globex.connect()
		w.wantAlarms(w.globex, "feed.truncated")

		w.restoreHub()
		w.sync()
		w.wantMatch()
	})
}

func TestHostileHubShowsDifferentHistories(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.withhold(func(to *agent, op *crdt.Op) bool {
			return to == w.globex && op.Key.Field == "title" || to == w.acme && op.Key.Field == "description"
		})
		w.editTitle(w.acme)
		w.editText(w.globex, w.globex.systems[0].profile.Description)
		w.sync()
		for _, pair := range [][2]*agent{{w.acme, w.globex}, {w.globex, w.acme}} {
			if alarms := pair[0].attestationStatus().Alarms; !slices.ContainsFunc(alarms, func(a reports.Alarm) bool { return a.Partner == pair[1].name() }) {
				t.Errorf("%s does not report %s: %v", pair[0].site(), pair[1].site(), alarms)
			}
		}
		w.reread(w.acme, w.globex)
		w.wantMatch()
	})
}

func TestHostileHubShowsDifferentPactVersions(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		var all []identity.Agent
		for _, a := range w.agents {
			all = append(all, identity.Agent{Site: a.site(), Name: agentName})
		}
		for i, a := range w.agents {
			keys := keyringtest.FromLedger(w.config.Ledger, all[i], 0)
			if a == w.globex {
				keys.Versions[w.config.Pact.Version] = [32]byte{1}
			}
			a.cfg.Keyring = keyring.New(keys)
			a.open()
		}
		w.sync()
		w.wantAlarms(w.acme, "feed.pact_fork globex/main")
		w.wantAlarms(w.globex, "feed.pact_fork acme/main", "feed.pact_fork initech/main")
	})
}

// The hub pretends to globex that it was restored, and relays the attestations so that everybody seems to
// be online.
func TestHostileHubKeepsMembersInDifferentEpochs(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		original, second := w.hub, *w.hub
		second.log, second.backup = slices.Clone(second.log), len(second.log)
		second.restore()
		w.hubs = map[*agent]*hub{w.acme: original, w.globex: &second, w.initech: original}
		w.globex.disconnect()
		w.sync()
		w.wantAlarms(w.globex) // so far, the others may be offline

		w.inject(w.acme, w.register(w.globex, crdt.AttestationField("globex", agentName)))
		w.wantAlarms(w.acme, "feed.epoch_split globex/main")
		w.editTitle(w.acme)
		w.sync()
		w.inject(w.globex, w.register(w.acme, crdt.AttestationField("acme", agentName)))
		w.wantAlarms(w.globex, "feed.epoch_split acme/main")
	})
}

// This looks like a partner that is offline. Only the digests show it.
func TestHostileHubWithholdsOpsAndAttestations(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		before := w.globex.attestationStatus()
		w.withhold(func(to *agent, op *crdt.Op) bool { return (to == w.globex) != (op.Author.Site == "globex") })
		w.editTitle(w.acme)
		w.sync()
		if after := w.globex.attestationStatus(); after.Digest == w.acme.attestationStatus().Digest || !slices.Equal(after.Partners, before.Partners) {
			t.Errorf("globex has the status %v, and had %v", after, before)
		}
	})
}

// An op that an agent drops itself is not the hub's fault, for that agent or for its partners.
func TestDroppedOpRaisesNoAlarm(t *testing.T) {
	runHostile(t, func(w *hostileWorld) {
		w.hostileHub = false
		w.tamper = func(to *agent, batch *event.FeedBatch) {
			if i := slices.IndexFunc(batch.Entries, func(r crdt.Register) bool { return r.Op.Key.Field == "title" }); i >= 0 && to == w.globex {
				batch.Unverified = append(batch.Unverified, event.UnverifiedOp{Op: batch.Entries[i].Op, Err: keyring.ErrForged})
				batch.Entries = slices.Delete(batch.Entries, i, i+1)
			}
		}
		w.editTitle(w.acme)
		w.sync()
		if w.globex.attestationStatus().Digest == w.acme.attestationStatus().Digest {
			t.Error("the digests hide the dropped op")
		}
		w.reread(w.globex)
		w.wantMatch()

		w.hostileHub = true // the excuse has ended
		w.withhold(func(to *agent, op *crdt.Op) bool { return to == w.globex && op.Key.Field == "title" })
		w.editTitle(w.acme)
		w.sync()
		w.wantAlarms(w.globex, "feed.withheld acme/main", "feed.withheld initech/main")
	})
}

func TestLateJoinRaisesNoAlarm(t *testing.T) {
	runHonest(t, func(w *hostileWorld) {
		all := w.agents
		w.agents = all[:2]
		for round := range 4 {
			w.sync()
			w.editTitle(w.acme)
			w.editTitle(w.globex)
			if round == 0 {
				w.hub.backup = len(w.hub.log)
			}
		}
		w.restoreHub()
		w.agents = all[2:] // it joins before the others have reseeded the hub
		w.sync()
		w.agents = all
		w.sync()
		w.wantMatch()
	})
}

// An agent reads a part of the leader's feed, which omits a version that was overwritten, and then
// catches up with a node that does not have the overwrite yet.
func TestLaggingNodeRaisesNoAlarm(t *testing.T) {
	runHonest(t, func(w *hostileWorld) {
		all, late := w.agents, w.initech
		w.agents = all[:2]
		w.sync()
		follower, _ := w.hub.handshake(late)
		w.editTitle(w.acme)
		w.drainAgent(w.acme)
		late.connect()
		batch, entries, err := w.hub.feed(crdt.Position{}, 1000)
		if err != nil {
			t.Fatal(err)
		}
		at := crdt.Position{Epoch: follower.Epoch, Offset: follower.Head}
		part := event.FeedBatch{NowMillis: late.clock(), Pact: scenario.PactName, Cursor: at, Head: batch.Head}
		for _, e := range entries {
			if e.Offset <= at.Offset {
				part.Entries = append(part.Entries, e.Register)
			}
		}
		late.step(part)
		late.session.cursor = at
		w.inject(late) // the follower's heartbeat
		w.agents = all
		w.sync()
		w.wantMatch()
	})
}

// A restored hub may refuse registers that it had before, for example of a field that was removed.
func TestRefusedReseedRaisesNoAlarm(t *testing.T) {
	runHonest(t, func(w *hostileWorld) {
		w.hub.backup = len(w.hub.log)
		w.agents = w.agents[:1]
		w.sync()
		w.restoreHub()
		a := w.acme
		a.connect()
		var part feed.ReseedPart
		a.view(func(tx store.Tx) (err error) {
			part, _, err = feed.NextReseedPart(tx, scenario.PactName, 3, 1<<20, wire.OpBytes) // more than the lease and the attestation
			return err
		})
		a.step(event.ReseedAcked{NowMillis: a.clock(), Pact: scenario.PactName, Epoch: a.session.epoch, Next: part.Next, Refused: len(part.Registers)})
		w.agents = append(w.agents, w.globex)
		w.sync()
		if a.attestationStatus().Digest == w.globex.attestationStatus().Digest {
			t.Error("the digests hide the refused registers")
		}
	})
}
