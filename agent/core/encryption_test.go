package core_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// receiveKeys gives the agent the keys of the given number of rotations, as Agent.SetKeyring does.
func (s *site) receiveKeys(rotations int) {
	s.setKeys(rotations)
	s.step(event.Woken{NowMillis: s.clock()})
}

func (s *site) keyWaits() (c *agentv1.KeyWaitCounts) {
	s.view(func(tx store.Tx) (err error) { c, err = localfeed.CountKeyWaits(tx, "ops"); return err })
	return c
}

func (s *site) wantNoKeyWaitsOrHolds() {
	s.w.t.Helper()
	if c, held := s.keyWaits(), s.countNotices(effect.NoticeHoldOpened); c.All+c.CatchUp+c.NaturalKeys+c.Entries != 0 || held != 0 {
		s.w.fatalf("%s: waits %+v; %d holds were opened", s.name, c, held)
	}
}

func TestValuesWaitForTheirKey(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart ", restart), func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.setLabels(a, "old", "kept")
			acme.setStock(a, 10)
			w.runUntilIdle()

			acme.receiveKeys(1)
			acme.edit(a, "description", "sealed")
			acme.setLabels(a, "kept", "new")
			acme.setStock(a, 15)
			acme.comment(a, "hello")
			acme.createTicket("second")
			w.runUntilIdle()
			globex.edit(b, "title", "still syncs")
			globex.setStock(b, 11)
			w.runFor(2 * feed.KeyGrace)
			acme.wantField(a, "title", "still syncs")
			acme.wantStock(a, 16)
			globex.wantField(b, "description", "smokes")
			globex.wantLabels(b, "kept", "old")
			globex.wantStock(b, 11)
			globex.wantCommentCount(b, 0)
			globex.wantWrites(connectors.WriteCreate, 0)

			if globex.setKeys(1); restart {
				globex.restart()
			}
			w.runUntilIdle()
			globex.wantField(b, "description", "sealed")
			globex.wantLabels(b, "kept", "new")
			globex.wantStock(b, 16)
			globex.wantCommentCount(b, 1)
			globex.wantWrites(connectors.WriteCreate, 1)
			globex.wantNoKeyWaitsOrHolds()
		})
	}
}

func TestCreateWaitsForTheKeyOfAnOptionalField(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	key := acme.createTicket("second")
	acme.readAndPublish(key)
	acme.receiveKeys(1)
	acme.edit(key, "description", "sealed")
	acme.readAndPublish(key)
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteCreate, 0)

	globex.receiveKeys(1)
	w.runUntilIdle()
	globex.wantField(globex.counterpart(acme, key), "description", "sealed")
	globex.wantWrites(connectors.WriteUpdate, 0)
	globex.wantNoKeyWaitsOrHolds()
}

func TestManyValuesAreProcessedInSeveralSteps(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.receiveKeys(1)
	labels := make([]string, 200)
	for i := range labels {
		labels[i] = fmt.Sprintf("l%03d", i)
	}
	acme.setLabels(a, labels...)
	w.runUntilIdle()
	globex.setKeys(1)
	effects := globex.stepEffects(event.Woken{NowMillis: globex.clock()})
	if n := globex.keyWaits().All; n == 0 || !slices.Contains(effects, effect.Effect(effect.Wake{AtMillis: globex.clock()})) {
		t.Errorf("%d waits are left after one step, which must request the next", n)
	}
	w.runUntilIdle()
	globex.wantLabels(b, labels...)
}

func TestNaturalKeyMatchesAcrossARotation(t *testing.T) {
	t.Parallel()
	for name, renamed := range map[string]bool{"the ID is derived from the key": false, "a new store, and the key was changed": true} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex := newKeyedWorld(t, 1, nil)
			w.runUntilIdle()
			acme.receiveKeys(1)
			sku := "AB-1"
			a := acme.createRecord(sku, "printer")
			acme.readAndPublish(a)
			if renamed {
				sku = "AB-2"
				acme.edit(a, "assignee", sku)
				acme.readAndPublish(a)
				globex.loseStore()
			}
			w.runUntilIdle()

			b := globex.createRecord(sku, "printer")
			w.runFor(2 * feed.KeyGrace)
			if _, linked := globex.linked(b); linked {
				t.Fatal("the record was shared although its natural key may be taken")
			}
			globex.receiveKeys(1)
			w.runFor(2 * time.Minute)
			globex.wantLinkedTo(b, acme.recordOf(a))
			w.wantAgentCreates(t, 0)
			globex.wantNoKeyWaitsOrHolds()
		})
	}
}

func TestRebuiltStoreWaitsForKeys(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.receiveKeys(1)
	globex.receiveKeys(1)
	acme.edit(a, "title", "second")
	acme.comment(a, "hello")
	w.runUntilIdle()
	globex.setKeys(0)
	globex.loseStore()
	w.runFor(2 * feed.KeyGrace)
	globex.receiveKeys(1)
	w.runFor(2 * time.Minute)
	w.wantEverywhere(a, b, "title", "second")
	acme.wantCommentCount(a, 1)
	globex.wantCommentCount(b, 1)
	globex.wantNoKeyWaitsOrHolds()
}

func TestNothingSyncsWithoutACurrentKey(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	keys := testKeys(acme.cfg.Pacts["ops"], acme.name, acme.cfg.Agent, 0)
	keys.Current = ""
	acme.cfg.Keyring = keyring.New(keys)
	acme.restart()
	acme.edit(a, "title", "second")
	w.runFor(time.Minute)
	globex.wantField(b, "title", "printer")
	acme.receiveKeys(0)
	w.runUntilIdle()
	globex.wantField(b, "title", "second")
	acme.wantNoKeyWaitsOrHolds()
}

// replaceAtHub makes the hub deliver a new version of a register by the same site, whose envelope
// comes from forge.
func (w *world) replaceAtHub(key crdt.Key, forge func(op *crdt.Op) []byte) {
	current := w.hub.registers[key]
	op := current.Op
	op.Author.Agent, op.Stamp, op.Base = "other", op.Stamp+1, crdt.Base{Pred: op.ID(), Origin: current.Origin}
	op.Value = forge(&op)
	w.hub.put(crdt.NewRegister(op, crdt.Position{}))
}

func TestHostileEnvelopesAreHeld(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		code  string
		forge func(w *world, op *crdt.Op) []byte
	}{
		"from an older version": {"value.forged", func(_ *world, op *crdt.Op) []byte { return op.Value }},
		"from another field": {"value.forged", func(w *world, op *crdt.Op) []byte {
			other := *op
			other.Key.Field = "status"
			w.sealOp(&other, value.Text("evil"))
			return other.Value
		}},
		"from another record": {"value.forged", func(w *world, op *crdt.Op) []byte {
			other := *op
			other.Key.Record[0]++
			w.sealOp(&other, value.Text("evil"))
			return other.Value
		}},
		"plain":   {"value.forged", func(*world, *crdt.Op) []byte { return crdt.Plain(value.Text("evil")) }},
		"garbage": {"value.unreadable", func(*world, *crdt.Op) []byte { return []byte{1, 99} }},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.comment(a, "hello")
			w.runUntilIdle()
			forge := func(op *crdt.Op) []byte { return c.forge(w, op) }
			w.replaceAtHub(acme.register(a, "title").Op.Key, forge)
			for key := range w.hub.registers {
				if key.Field == pact.FieldEntry {
					w.replaceAtHub(key, forge)
					break
				}
			}
			w.runUntilIdle()
			globex.wantField(b, "title", "printer")
			globex.wantCommentCount(b, 1)
			globex.wantHoldCodes(c.code, c.code)
			for field, h := range globex.holds() {
				if !strings.Contains(h.Message, "installation other of acme") {
					t.Errorf("the hold of %q does not name the author: %s", field, h.Message)
				}
			}
		})
	}
}

func TestHostileKeyIDsStallNothingElse(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for i := range 3 {
		w.replaceAtHub(acme.register(a, "description").Op.Key, func(*crdt.Op) []byte {
			return append(fmt.Appendf([]byte{crdt.EnvelopeFormat, 7}, "madeup%d", i), bytes.Repeat([]byte{1}, 92)...)
		})
		w.runUntilIdle()
	}
	acme.edit(a, "title", "second")
	acme.createTicket("another")
	w.runUntilIdle()
	globex.wantField(b, "title", "second")
	globex.wantField(b, "description", "smokes")
	globex.wantWrites(connectors.WriteCreate, 1)
	if n := globex.keyWaits().All; n != 1 {
		t.Errorf("%d waits for one register", n)
	}

	globex.edit(b, "description", "repaired")
	w.runUntilIdle()
	acme.wantField(a, "description", "repaired")
	globex.wantField(b, "description", "repaired")
	globex.wantNoKeyWaitsOrHolds()
}

func TestLargestValueSyncs(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	largest := strings.Repeat("x", keyring.ValueBytesMax-4)
	acme.edit(a, "description", largest)
	w.runUntilIdle()
	globex.wantField(b, "description", largest)
	acme.edit(a, "description", largest+"x")
	w.runUntilIdle()
	acme.wantHoldCodes("op.oversize")
}
