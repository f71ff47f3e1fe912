package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	consentRule = "consent: consent"
	optOutRule  = "consent: {field: opted_out, opt_out: true}"
)

var subscribed, unsubscribed, pending = value.Text(pact.Subscribed), value.Text(pact.Unsubscribed), value.Text(pact.Pending)

// newConsentWorld returns three sites that share Ann with the given consent.
func newConsentWorld(t *testing.T, seed uint64, caps connectors.Capabilities, consent value.Value) (w *world, acme, globex, initech *site) {
	t.Helper()
	w = newContactWorld(t, seed, caps, consentRule, consentRule, consentRule)
	w.sites[0].createAnn("consent", consent)
	w.runUntilIdle()
	return w, w.sites[0], w.sites[1], w.sites[2]
}

func (w *world) wantConsent(want value.Value) {
	w.t.Helper()
	for _, s := range w.sites {
		s.wantAnn("consent", want)
		s.wantHoldCodes()
	}
}

func TestUnsubscribeBeatsLaterConcurrentEdits(t *testing.T) {
	t.Parallel()
	for _, later := range []value.Value{subscribed, value.Null()} {
		for first := range 2 {
			w, acme, globex, initech := newConsentWorld(t, 1, memory.All(), pending)
			acme.setAnn("consent", unsubscribed)
			globex.setAnn("consent", later)
			w.sites[first].readAndPublish(ann)
			w.sites[1-first].readAndPublish(ann)
			w.sites = w.sites[1:] // acme goes offline, so it cannot defend its edit
			w.runUntilIdle()
			w.wantConsent(unsubscribed)
			initech.wantWrites(connectors.WriteUpdate, 1)
			w.sites = append(w.sites, acme)
			acme.restart()
			w.runUntilIdle()
			acme.wantWrites(connectors.WriteUpdate, 0)

			initech.setAnn("consent", subscribed) // it has seen the unsubscribe
			w.runUntilIdle()
			w.wantConsent(subscribed)
		}
	}
}

// Users who have not seen the unsubscribe keep editing, while agents crash and calls are reordered.
func TestUnsubscribeWinsInAnyOrder(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		for seed := range seeds(t) {
			w, acme, _, _ := newConsentWorld(t, seed, caps, value.Null())
			shows := func(s *site) bool {
				rec, _ := s.sys.Get(ann)
				return rec.Fields["consent"].Equal(unsubscribed)
			}
			for step := range 150 {
				s := w.sites[w.rng.IntN(3)]
				showed := shows(s)
				switch n := w.rng.IntN(20); {
				case step == 30:
					acme.setAnn("consent", unsubscribed)
				case n < 2 && !showed && s != acme || n < 2 && step < 30:
					s.setAnn("consent", []value.Value{subscribed, pending, value.Null()}[w.rng.IntN(3)])
				case n == 2:
					s.restart()
				case n < 6:
					s.list()
				case n < 9:
					s.feed()
				case n < 12:
					s.publish()
				default:
					s.work()
				}
				if caps.Conditional && showed && !shows(s) { // otherwise a write in flight may replace it for a moment
					w.fatalf("seed %d: %s lost the unsubscribe", seed, s.name)
				}
			}
			w.runUntilIdle()
			if caps.Conditional || shows(acme) {
				w.wantConsent(unsubscribed)
			}
		}
	})
}

// An opt-in that has seen one unsubscribe does not lift another, whether that is older or newer.
func TestOptInMustHaveSeenEveryUnsubscribe(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), subscribed)
	acme.setAnn("consent", unsubscribed)
	acme.observe(ann) // acme cannot reach the hub
	for _, v := range []value.Value{unsubscribed, subscribed} {
		globex.setAnn("consent", v)
		globex.readAndPublish(ann)
	}
	w.runUntilIdle()
	w.wantConsent(unsubscribed)
	acme.wantWrites(connectors.WriteUpdate, 0)

	w, acme, globex, _ = newConsentWorld(t, 1, memory.All(), subscribed)
	globex.setAnn("consent", unsubscribed)
	globex.readAndPublish(ann)
	acme.setAnn("consent", unsubscribed)
	acme.applyFeedOnly()
	globex.setAnn("consent", subscribed)
	w.runUntilIdle()
	w.wantConsent(unsubscribed)
}

func TestUnsubscribeThatOnlyTheHistoryShows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		start, remote value.Value // remote is a concurrent edit, unless it is null
		local         []value.Value
		want          value.Value
	}{
		"then an opt-in":                      {pending, value.Null(), []value.Value{unsubscribed, subscribed}, subscribed},
		"then cleared":                        {subscribed, value.Null(), []value.Value{unsubscribed, value.Null()}, unsubscribed},
		"then an opt-in, and another":         {subscribed, unsubscribed, []value.Value{unsubscribed, subscribed}, unsubscribed},
		"after an opt-in, and another opt-in": {unsubscribed, subscribed, []value.Value{subscribed, unsubscribed}, unsubscribed},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), c.start)
			for _, v := range c.local {
				acme.setAnn("consent", v)
			}
			if !c.remote.IsNull() {
				globex.setAnn("consent", c.remote)
				globex.readAndPublish(ann)
			}
			w.runUntilIdle()
			w.wantConsent(c.want)
		})
	}
}

// The user opts in between the agent's write of an unsubscribe and its read-back.
func TestOptInAfterAnUnconfirmedWrite(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex, _ := newConsentWorld(t, 1, caps, subscribed)
		acme.setAnn("consent", unsubscribed)
		acme.readAndPublish(ann)
		globex.runUntilWrite(ann)
		globex.runCallDroppingResult()
		globex.setAnn("consent", subscribed)
		globex.restart()
		w.runUntilIdle()
		if caps.History {
			w.wantConsent(subscribed)
		} else {
			w.wantConsent(unsubscribed) // nothing proves that the user saw it
		}
	})
}

func TestUnsubscribeWinsTheInitialSync(t *testing.T) {
	t.Parallel()
	for _, policy := range []model.InitialSyncPolicy{model.InitialSyncNewest, model.InitialSyncLocal, model.InitialSyncPact, model.InitialSyncHold, model.InitialSyncAsk} {
		for variant := range 4 {
			t.Run(fmt.Sprint(policy, variant), func(t *testing.T) {
				w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
				for _, s := range w.sites {
					s.configure(func(sys *model.System) { sys.OnInitialSync = policy })
				}
				w.sites[0].createAnn("consent", unsubscribed)
				w.sites[1].createAnn("consent", subscribed)
				w.sites[variant%2].readAndPublish(ann)
				if second := w.sites[1-variant%2]; variant < 2 {
					second.readAndPublish(ann) // both share the record
				} else {
					second.applyFeedOnly() // the second links it by its key
				}
				w.runUntilIdle()
				w.wantConsent(unsubscribed)
				w.sites[0].wantWrites(connectors.WriteUpdate, 0)
			})
		}
	}
}

func TestConsentAfterALostStore(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex, _ := newConsentWorld(t, 1, caps, pending)
		acme.setAnn("consent", unsubscribed)
		acme.readAndPublish(ann)
		globex.setAnn("consent", subscribed)
		globex.loseStore()
		w.runUntilIdle()
		w.wantConsent(unsubscribed)
	})
}

func TestRestoreAndUndoDoNotLiftAnUnsubscribe(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), pending)
	acme.setAnn("consent", unsubscribed)
	globex.setAnn("consent", subscribed)
	globex.observe(ann)
	w.runUntilIdle()
	current := acme.register(ann, "consent").Op
	for _, result := range []effect.CommandResult{
		globex.restore(&globex.openConflicts()[0]),
		acme.runCommand(event.UndoCommand{NowMillis: w.now, Pact: "ops", Record: current.Key.Record, Field: "consent", Op: current.ID(), Value: pending}),
	} {
		if result.Refusal.Code != effect.RefusedUnsubscribed {
			t.Errorf("result = %+v, want a refusal", result)
		}
	}
	w.runUntilIdle()
	w.wantConsent(unsubscribed)
}

func TestMergeOfRecordsKeepsAnUnsubscribe(t *testing.T) {
	t.Parallel()
	for _, keys := range [][2]connectors.Key{{"1", "2"}, {"2", "1"}} {
		w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
		acme := w.sites[0]
		acme.createAnn("consent", unsubscribed)
		acme.sys.Create("jane", textFields("email", "ann@example.org", "consent", pact.Unsubscribed), time.Time{})
		w.runUntilIdle()
		acme.edit(keys[0], "consent", pact.Subscribed)
		w.runUntilIdle()
		if got := acme.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf("1"), Second: acme.recordOf("2")}); got.Refusal.Code != "" {
			t.Fatal(got)
		}
		w.runUntilIdle()
		for _, key := range keys {
			if _, linked := acme.linked(key); linked {
				acme.wantField(key, "consent", pact.Unsubscribed)
			}
		}
	}
}

func TestOptOutBoolean(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w := newContactWorld(t, 1, caps, consentRule, optOutRule)
		mailer, crm := w.sites[0], w.sites[1]
		crm.createAnn("opted_out", value.Bool(false))
		want := func(consent value.Value, optedOut bool) {
			t.Helper()
			w.runUntilIdle()
			mailer.wantAnn("consent", consent)
			crm.wantAnn("opted_out", value.Bool(optedOut))
			crm.wantHoldCodes()
		}
		want(value.Null(), false)
		mailer.setAnn("consent", subscribed)
		want(subscribed, false)
		crm.setAnn("opted_out", value.Bool(true))
		want(unsubscribed, true)
		mailer.setAnn("consent", pending)
		want(pending, true)
		mailer.setAnn("consent", subscribed)
		want(subscribed, false)
		mailer.setAnn("consent", unsubscribed)
		want(unsubscribed, true)
		crm.setAnn("opted_out", value.Bool(false)) // as by an import, or to correct a mistake
		want(unsubscribed, true)
	})
}

// The agent receives another consent before it reads that a user has cleared the opt-out.
func TestClearedOptOutAfterAConcurrentEdit(t *testing.T) {
	t.Parallel()
	for _, edits := range [][]value.Value{{subscribed}, {subscribed, unsubscribed}} {
		w := newContactWorld(t, 1, memory.All(), consentRule, optOutRule)
		mailer, crm := w.sites[0], w.sites[1]
		crm.createAnn("opted_out", value.Bool(true))
		w.runUntilIdle()
		for _, consent := range edits {
			mailer.setAnn("consent", consent)
			mailer.readAndPublish(ann)
		}
		crm.setAnn("opted_out", value.Bool(false))
		crm.applyFeedOnly()
		w.runUntilIdle()
		last := edits[len(edits)-1]
		mailer.wantAnn("consent", last)
		crm.wantAnn("opted_out", value.Bool(last.Equal(unsubscribed)))
	}
}

// The systems of one agent sync with each other while the hub is unreachable.
func TestConsentInTwoSystemsOfOneAgent(t *testing.T) {
	t.Parallel()
	for _, order := range [][]string{{"desk", "mailer"}, {"mailer", "desk"}} {
		w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
		acme, mailer := w.sites[0], w.newContactSystem(memory.All())
		acme.cfg.Systems["mailer"], acme.related = acme.cfg.Systems["desk"], map[string]memory.Client{"mailer": mailer.Connector()}
		acme.restart()
		acme.createAnn("consent", pending)
		w.runUntilIdle()
		acme.setAnn("consent", unsubscribed)
		w.now += 1000
		w.must(mailer.Edit("jane", ann, textFields("consent", pact.Subscribed), time.Time{}))
		for _, system := range order {
			acme.step(event.Hinted{NowMillis: w.now, System: system, Keys: []connectors.Key{ann}})
			for acme.work() {
			}
		}
		if rec, _ := mailer.Get(ann); !rec.Fields["consent"].Equal(unsubscribed) {
			w.fatalf("the mailer has %s", rec.Fields["consent"])
		}
		w.runUntilIdle()
		w.wantConsent(unsubscribed)
		acme.wantWrites(connectors.WriteUpdate, 0)
	}
}

// engageChangeBrake engages a brake of s with edits of Ann's title at editor.
func (s *site) engageChangeBrake(kind model.BrakeKind, editor *site) {
	s.setBrakeLimit(kind, 1)
	for _, title := range []string{"Dr.", "Prof."} {
		editor.setAnn("title", value.Text(title))
		s.w.runUntilIdle()
	}
}

func TestBrakeHoldsAnUnsubscribeButDoesNotDiscardIt(t *testing.T) {
	t.Parallel()
	for i, kind := range []model.BrakeKind{model.BrakeChangeOut, model.BrakeChangeIn} {
		t.Run(string(kind), func(t *testing.T) {
			w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), subscribed)
			braked := w.sites[i]
			braked.engageChangeBrake(kind, acme)
			acme.setAnn("consent", unsubscribed)
			w.runUntilIdle()
			globex.wantAnn("consent", subscribed)
			if h := braked.holds()["consent"]; h.Code != kind.Code() || h.Quiet {
				t.Fatalf("hold = %+v, want one of the brake that alerts", h)
			}
			braked.discardBrake(kind)
			w.runUntilIdle()
			globex.wantAnn("title", value.Text("Dr."))
			for _, s := range w.sites {
				s.wantAnn("consent", unsubscribed)
			}
		})
	}
}

func TestUnsubscribeThatLeavesTheScopeIsSent(t *testing.T) {
	t.Parallel()
	for _, braked := range []bool{false, true} {
		w, acme, globex, _ := newConsentWorld(t, 1, memory.All(), subscribed)
		acme.loadBinding("email: email, title: title, " + consentRule + "}\nmatch: it.consent == 'subscribed'\nbrakes: {")
		acme.setAnn("title", value.Text("Ms."))
		w.runUntilIdle()
		if braked {
			acme.engageChangeBrake(model.BrakeChangeOut, acme)
		}
		acme.setAnn("consent", unsubscribed)
		acme.setAnn("title", value.Text("private"))
		w.runUntilIdle()
		if braked {
			globex.wantAnn("consent", subscribed)
			acme.discardBrake(model.BrakeChangeOut)
			w.runUntilIdle()
		}
		w.wantConsent(unsubscribed)
		if rec, _ := globex.sys.Get(ann); rec.Fields["title"].AsText() == "private" {
			t.Error("another edit of the record that left the scope was sent")
		}
	}
}

// A brake on new records does not apply to the link between two existing ones.
func TestBrakeOnCreatesDoesNotDelayAnUnsubscribe(t *testing.T) {
	t.Parallel()
	for i, kind := range []model.BrakeKind{model.BrakeCreateOut, model.BrakeCreateIn} {
		w := newContactWorld(t, 1, memory.All(), consentRule, consentRule)
		acme, globex := w.sites[0], w.sites[1]
		w.sites[i].setBrakeLimit(kind, 1)
		for _, email := range []string{"bob@example.com", "cy@example.com"} {
			acme.sys.Create("jane", textFields("email", email), time.Time{})
		}
		w.runUntilIdle()
		w.sites[i].wantHoldCodes(kind.Code())
		acme.sys.Create("jane", textFields("email", "ann@example.com", "consent", pact.Unsubscribed), time.Time{})
		key := globex.sys.Create("jane", textFields("email", "ann@example.com", "consent", pact.Subscribed), time.Time{})
		w.runUntilIdle()
		globex.wantField(key, "consent", pact.Unsubscribed)
	}
}

func TestDiscardOfARestoredStateKeepsAUsersUnsubscribe(t *testing.T) {
	t.Parallel()
	w, acme, _, _ := newConsentWorld(t, 1, memory.All(), subscribed)
	backup := acme.sys.Snapshot()
	for _, title := range []string{"Ms.", "Dr.", "Prof."} {
		acme.setAnn("title", value.Text(title))
		w.runUntilIdle()
	}
	acme.sys.Restore(backup)
	acme.observe(ann)
	acme.wantHoldCodes(model.BrakeRestored.Code())
	acme.setAnn("consent", unsubscribed)
	acme.discardBrake(model.BrakeRestored)
	w.runUntilIdle()
	w.wantConsent(unsubscribed)
	acme.wantAnn("title", value.Text("Prof."))
}
