package core_test

import (
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/identity"
)

// startAtVersion restarts acme with a version of the pact. Version 2 removes the key of initech.
func startAtVersion(acme *site, version uint32) {
	p := tickets()
	p.Version, p.Former = version, []crdt.Site{"initech"}
	self := identity.Agent{Site: "acme", Name: "main"}
	keys := keyringtest.Keys(p, self, []identity.Agent{{Site: "initech", Name: "main"}, self}, 0)
	if version > 1 {
		keys.Authors[0].Until = 2
	}
	acme.cfg.Pacts["ops"], acme.cfg.Keyring = p, keyring.New(keys)
	acme.restart()
}

func TestHostileOpsOfRemovedMember(t *testing.T) {
	t.Parallel()
	const epoch, earlierEpoch = 77, 76
	catchUp := func(s *site) { s.step(s.w.hub.feed("ops", crdt.Position{}, 1000, s.clock())) }
	witness := func(s *site) {
		startAtVersion(s, 1)
		catchUp(s)
		startAtVersion(s, 2)
	}
	joinLate := func(s *site) { startAtVersion(s, 2) }
	restoreHub := func(s *site) {
		s.w.hub = newHub()
		s.w.hub.epoch = epoch + 1
		s.handshake()
	}
	wait := func(s *site) { s.w.now += (8 * 24 * time.Hour).Milliseconds() }
	for name, tc := range map[string]struct {
		steps    []func(*site)
		origin   crdt.Epoch
		conflict bool
		dropped  bool
	}{
		"before catching up":          {steps: []func(*site){witness}, origin: epoch},
		"after catching up":           {steps: []func(*site){witness, catchUp}, origin: epoch, dropped: true},
		"disguised as reseeded":       {steps: []func(*site){witness, catchUp}, origin: earlierEpoch, dropped: true},
		"after a restore":             {steps: []func(*site){witness, catchUp, restoreHub}, origin: epoch, dropped: true},
		"loser of a conflict":         {steps: []func(*site){witness, catchUp}, origin: epoch, conflict: true},
		"restored before catching up": {steps: []func(*site){witness, restoreHub, catchUp}, origin: epoch},
		"late joiner, first read":     {steps: []func(*site){joinLate}, origin: epoch},
		"late joiner, caught up":      {steps: []func(*site){joinLate, catchUp}, origin: epoch, dropped: true},
		"late joiner, reseeded":       {steps: []func(*site){joinLate, catchUp, catchUp}, origin: earlierEpoch},
		"late joiner, a week later":   {steps: []func(*site){joinLate, catchUp, wait, catchUp}, origin: earlierEpoch, dropped: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, memory.All())
			acme := w.sites[0]
			acme.store = store.NewMemory()
			for _, step := range tc.steps {
				step(acme)
			}
			r := crdt.NewRegister(crdt.Op{
				Key: crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"}, Stamp: crdt.StampOf(startMillis, 0),
				Author: crdt.Author{Site: "initech", Agent: "main", Incarnation: 1}, Seq: 1, PactVersion: 1,
				Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("late")),
			}, crdt.Position{Epoch: tc.origin, Offset: 1})
			if tc.conflict {
				conflict := crdt.NewConflict(&r, &r)
				r = crdt.NewRegister(conflict.Op(), r.Origin)
			}
			for range 2 { // an op that the local feed has is never late
				acme.step(event.FeedBatch{NowMillis: w.now, Pact: "ops", Entries: []crdt.Register{r}, Cursor: crdt.Position{Epoch: w.hub.epoch, Offset: 1}, Head: 1})
			}
			acme.view(func(tx store.Tx) error {
				stored, err := localfeed.Register(tx, r.Op.Key)
				w.must(err)
				reports, err := waits.CountAlerting(tx, "desk", model.CodeOpRetiredKey)
				if stored.IsZero() != tc.dropped || (reports == 1) != tc.dropped {
					t.Errorf("stored: %v, reports: %d; want dropped: %v", !stored.IsZero(), reports, tc.dropped)
				}
				return err
			})
		})
	}
}

// The hub claims that a genuine edit of the preferred site lost, although globex had seen it.
func TestHostileInventedConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.Prefer("acme"))
	editTitle := func(s *site, key connectors.Key, text string) (current *crdt.Register) {
		s.edit(key, "title", text)
		w.runUntilIdle()
		for key, r := range w.hub.registers {
			if key.Field == "title" {
				current = r
			}
		}
		return current
	}
	w.hub.recordConflict(editTitle(acme, a, "old"), editTitle(globex, b, "seen and changed"))
	w.runUntilIdle()
	acme.wantField(a, "title", "seen and changed")
	globex.wantField(b, "title", "seen and changed")
}

// An op in the outbox keeps its signature when the pact gets a new version. If that version replaces the
// agent's key, the hub refuses the op, and the agent issues it again.
func TestOutboxAcrossPactVersions(t *testing.T) {
	t.Parallel()
	for _, replaced := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		acme.edit(a, "title", "waiting")
		for acme.list(); acme.work(); {
		}
		newKey := keyringtest.Signer(identity.Agent{Name: "new"})
		for _, s := range w.sites {
			p := tickets()
			p.Version++
			keys := testKeys(p, s.name, "main", 0)
			if replaced {
				keys.Authors[0].Until, w.hub.keySince = p.Version, map[crdt.Site]uint32{"acme": p.Version}
				keys.Authors = append(keys.Authors, keyring.Author{Site: "acme", Agent: "main", Key: newKey.Public().(ed25519.PublicKey), From: p.Version})
			}
			if replaced && s == acme {
				keys.Signer = newKey
			}
			s.cfg.Pacts["ops"], s.cfg.Keyring = p, keyring.New(keys)
			s.restart()
		}
		w.runUntilIdle()
		globex.wantField(b, "title", "waiting")
		for _, r := range w.hub.registers {
			w.must(globex.cfg.Keyring.Verify("ops", &r.Op))
			if reissued := r.Op.PactVersion > tickets().Version; r.Op.Key.Field == "title" && reissued != replaced {
				t.Errorf("key replaced: %v, but edit reissued: %v", replaced, reissued)
			}
		}
	}
}
