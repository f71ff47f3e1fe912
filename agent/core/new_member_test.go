package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/seal"
)

// joinVersions has the version in which each site joins. Every version rotates the keys.
var joinVersions = map[crdt.Site]uint32{"acme": 1, "globex": 1, "initech": 2, "umbrella": 3}

// adopt gives the agent a version of the pact, and the keys since its site joined.
func (s *site) adopt(p *pact.Pact) {
	keys := testKeys(p, s.name, s.cfg.Agent, int(p.Version)-1)
	keys.Joined, keys.KeyVersions, keys.Authors = map[crdt.Site]uint32{}, map[string]uint32{}, nil
	for _, member := range p.Members {
		keys.Joined[member] = joinVersions[member]
	}
	for _, member := range slices.Concat(p.Members, p.Former) {
		keys.Authors = append(keys.Authors, keyring.Author{Site: member, Agent: s.cfg.Agent, From: joinVersions[member]})
	}
	for i, k := range keys.Keys {
		keys.KeyVersions[k.ID], keys.Unexposed = uint32(i)+1, append(keys.Unexposed, k.ID)
	}
	keys.Keys = slices.DeleteFunc(keys.Keys, func(k seal.Key) bool { return keys.KeyVersions[k.ID] < joinVersions[s.name] })
	s.cfg.Pacts["ops"], s.cfg.Keyring = p, keyring.New(keys)
	s.w.now += 1000
	s.restart()
}

// admit adds a site in a new version of the pact, which the running agents adopt.
func (w *world) admit(name crdt.Site, changes ...func(*pact.Pact)) *site {
	old := w.sites[0].cfg.Pacts["ops"]
	p := *old
	p.Version, p.Previous, p.Members, p.Fields = joinVersions[name], old, append(slices.Clone(old.Members), name), slices.Clone(old.Fields)
	for _, change := range changes {
		change(&p)
	}
	s := w.addSite(name, 9, memory.All())
	for _, s := range w.sites {
		s.adopt(&p)
	}
	return s
}

// decryptable returns the values that the site can open among the given earlier states of the hub and the
// current one, if it ignores the terms of the pact.
func (s *site) decryptable(earlier ...*modelHub) string {
	keys := []seal.Key{}
	p := s.cfg.Pacts["ops"]
	for _, k := range testKeys(p, s.name, s.cfg.Agent, int(p.Version)-1).Keys {
		if slices.Contains(s.cfg.Keyring.KeyIDs("ops"), k.ID) {
			keys = append(keys, k)
		}
	}
	var ops []crdt.Op
	for _, h := range append(earlier, s.w.hub) {
		for _, r := range h.registers {
			ops = append(ops, r.Op)
		}
	}
	return keyringtest.DecryptAll(keys, ops)
}

func (s *site) wantNoSecret(earlier ...*modelHub) {
	s.w.t.Helper()
	if text := s.decryptable(earlier...); strings.Contains(text, "secret") || !strings.Contains(text, "printer") {
		s.w.fatalf("%s can decrypt:\n%s", s.name, text)
	}
}

func TestNewMemberGetsOnlyCurrentValues(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "description", "secret draft")
	acme.setLabels(a, "kept", "secret")
	acme.setStock(a, 10)
	mistake, file := acme.comment(a, "secret remark"), acme.attach(a, "secret.txt", "x")
	acme.attach(a, "log.txt", "lines")
	globex.comment(b, "hello")
	history := []*modelHub{w.hub.clone()}
	acme.deleteEntry(a, comments, mistake)
	w.must(acme.sys.DeleteEntry(a, connectors.Attachments, file))
	acme.setLabels(a, "kept")
	globex.setStock(b, 12)
	globex.edit(b, "description", "secret loser")
	acme.edit(a, "description", "final")
	w.runUntilIdle()

	writes := acme.writes + globex.writes
	for _, name := range []crdt.Site{"initech", "umbrella"} {
		s := w.admit(name)
		for range 2 {
			w.runUntilIdle()
			key := s.counterpart(acme, a)
			s.wantField(key, "description", "final")
			s.wantLabels(key, "kept")
			s.wantStock(key, 12)
			s.wantEntries(key, comments, "hello")
			s.wantFiles(key, "log.txt=lines")
			s.wantWrites(connectors.WriteCreate, 1)
			s.wantNoKeyWaitsOrHolds()
			s.wantNoSecret(history...)
			if len(s.openConflicts()) != 0 || len(acme.openConflicts()) != 1 || acme.writes+globex.writes != writes {
				t.Fatalf("conflicts %v and %v; %d new writes", s.openConflicts(), acme.openConflicts(), acme.writes+globex.writes-writes)
			}
			s.loseStore()
		}
		w.runUntilIdle()
		s.edit(s.counterpart(acme, a), "title", "printer of "+string(name))
		acme.edit(a, "description", "secret for now")
		w.runUntilIdle()
		history = append(history, w.hub.clone())
		acme.edit(a, "description", "final")
		w.runUntilIdle()
		acme.wantField(a, "title", "printer of "+string(name))
		writes = acme.writes + globex.writes
	}
}

func TestNewMemberGetsARecordOnlyWhenItIsSharedAgain(t *testing.T) {
	t.Parallel()
	for name, setShared := range sharingSwitches {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, _ := newScopedWorld(t)
			key := acme.createTicket("secret plan")
			acme.setInScope(key, true)
			acme.comment(key, "secret remark")
			copied := globex.counterpart(acme, key)
			setShared(acme, key, false)
			w.runUntilIdle()
			initech := w.admit("initech")
			globex.edit(copied, "title", "secret plan B")
			globex.comment(copied, "secret reply")
			initech.wantWrites(connectors.WriteCreate, 1)
			initech.wantNoKeyWaitsOrHolds()
			initech.wantNoSecret()

			setShared(acme, key, true)
			w.runUntilIdle()
			initech.wantField(initech.counterpart(acme, key), "title", "secret plan B")
			initech.wantEntries(initech.counterpart(acme, key), comments, "secret remark", "secret reply")
			initech.wantNoKeyWaitsOrHolds()
		})
	}
}

func TestNewMemberGetsNoRecordWhoseLossWasNotListed(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	key := acme.createTicket("secret plan")
	w.runUntilIdle()
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1, Key: key})
	initech := w.admit("initech")
	w.runFor(time.Minute)
	initech.wantWrites(connectors.WriteCreate, 1)
	initech.wantNoKeyWaitsOrHolds()
	initech.wantNoSecret()
}

func TestHostileNewMemberGainsNothingByUndeleting(t *testing.T) {
	t.Parallel()
	for name, setShared := range sharingSwitches {
		t.Run(name, func(t *testing.T) {
			w, acme, _, _, _ := newScopedWorld(t)
			key := acme.createTicket("secret plan")
			acme.setInScope(key, true)
			acme.comment(key, "secret remark")
			life := acme.register(key, crdt.FieldLifecycle).Op.Key
			setShared(acme, key, false)
			w.runUntilIdle()
			initech := w.admit("initech")
			w.replaceAtHub(life, func(op *crdt.Op) []byte {
				op.Author.Site, op.PactVersion = "initech", 2
				return crdt.Lifecycle{}.Envelope()
			})
			w.runUntilIdle()
			initech.wantNoSecret()
		})
	}
}

// withoutDescription is testBinding for a pact that has no descriptions and comments.
type withoutDescription struct{ testBinding }

func (withoutDescription) Revision() uint32                    { return 2 }
func (withoutDescription) Fields() []crdt.Field                { return []crdt.Field{"status", "title"} }
func (withoutDescription) Collections() []model.CollectionRule { return nil }

func TestNewMemberGetsNoRemovedField(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.edit(a, "description", "secret")
	acme.comment(a, "secret")
	initech := w.admit("initech", func(p *pact.Pact) { p.Fields = p.Fields[2:] })
	for _, s := range w.sites {
		s.setBinding(withoutDescription{})
	}
	w.runUntilIdle()
	initech.wantField(initech.counterpart(acme, a), "title", "printer")
	initech.wantNoKeyWaitsOrHolds()
	initech.wantNoSecret()
}

func TestNewMemberGetsOpsThatArriveLateWithAnOldKey(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.sites = w.sites[:1]
	initech := w.admit("initech")
	w.runUntilIdle()
	globex.edit(b, "title", "late")
	globex.readAndPublish(b)
	key := globex.createTicket("second")
	globex.readAndPublish(key)
	w.runUntilIdle()
	initech.wantField(initech.counterpart(acme, a), "title", "late")
	w.sites = append(w.sites, globex)
	globex.adopt(acme.cfg.Pacts["ops"])
	w.runFor(time.Minute)
	initech.wantField(initech.counterpart(globex, key), "title", "second")
	initech.wantNoKeyWaitsOrHolds()
}

func TestLaterMemberPassesValuesOnAfterTheirAuthorsHaveLeft(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.comment(a, "hello")
	w.admit("initech")
	w.runUntilIdle()
	w.sites = w.sites[2:]
	umbrella := w.admit("umbrella", func(p *pact.Pact) { p.Former, p.Members = p.Members[:2], p.Members[2:] })
	w.runUntilIdle()
	umbrella.wantEntries(umbrella.counterpart(acme, a), comments, "hello")
	umbrella.wantNoKeyWaitsOrHolds()
}

func TestNewMemberMatchesNaturalKeysOnceTheyAreDisclosed(t *testing.T) {
	t.Parallel()
	w, acme, _ := newKeyedWorld(t, 1, nil)
	a := acme.createRecord("AB-1", "printer")
	w.runUntilIdle()
	acme.edit(a, "assignee", "AB-2")
	w.runUntilIdle()
	initech := w.admit("initech")
	initech.setBinding(acme.cfg.Systems["desk"].Binding)
	key, all := initech.createRecord("AB-2", "printer"), w.sites
	w.sites = all[2:]
	w.runFor(2 * feed.KeyGrace)
	if n := initech.keyWaits().All; n != 1 {
		t.Errorf("%d waits while the other members are offline", n)
	}
	w.sites = all
	w.runFor(2 * time.Minute)
	initech.wantLinkedTo(key, acme.recordOf(a))
	initech.wantNoKeyWaitsOrHolds()
}

// A sweep reads one record a second.
func TestNewMemberDoesNotWaitForUnsharedRecords(t *testing.T) {
	t.Parallel()
	for _, sweeping := range []bool{false, true} {
		w, acme, _, a, _ := newScopedWorld(t)
		acme.configure(func(sys *model.System) { sys.Capabilities.ReadBatch = 1 })
		for i := range 30 {
			acme.createTicket(fmt.Sprint("secret ", i))
		}
		w.runUntilIdle()
		if sweeping {
			w.now += model.DefaultSweepInterval.Milliseconds()
			acme.step(event.Woken{NowMillis: acme.clock()})
			w.runFor(10 * time.Second)
		}
		initech := w.admit("initech")
		acme.sys.ResetCounts()
		for i := 0; i < 200 && len(initech.sys.Keys()) == 0; i++ {
			w.runFor(time.Second)
		}
		if reads := acme.sys.Counts().Calls[memory.CallRead]; reads > 5 {
			t.Errorf("during a sweep: %t: the new member waited for %d reads", sweeping, reads)
		}
		initech.wantWrites(connectors.WriteCreate, 1)
		initech.wantField(initech.counterpart(acme, a), "title", "printer")
		initech.wantNoSecret()
	}
}
