package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func (s *site) setRestricted(key connectors.Key, on bool) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.SetRestricted(key, on))
}

// wantHolds fails unless the site has exactly the holds given as "field:code".
func (s *site) wantHolds(want ...string) {
	s.w.t.Helper()
	var got []string
	for field, h := range s.holds() {
		got = append(got, field+":"+h.Code)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		s.w.fatalf("%s holds %q, want %q", s.name, got, want)
	}
}

// wantNoSecretAtHub fails if the word "secret" is in any value at the hub.
func (w *world) wantNoSecretAtHub() {
	w.t.Helper()
	for key, r := range w.hub.registers {
		if v, err := openOp(r.Op); err == nil && strings.Contains(v.String(), "secret") {
			w.fatalf("the hub has %s = %s", key, v)
		}
	}
}

func TestRestrictedRecordIsNotShared(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	a := acme.sys.Create("jane", textFields("title", "secret"), time.Time{})
	acme.setRestricted(a, true)
	acme.comment(a, "secret note")
	acme.attach(a, "secret.txt", "plan")
	for key := range w.hub.registers {
		if !key.Field.Reserved() || key.Field == crdt.FieldLifecycle { // not the agents' leases
			t.Errorf("the hub has %s", key)
		}
	}
	if h := acme.holds()[wholeRecord]; h.Code != "record.restricted" || !h.Quiet || h.Key != a {
		t.Errorf("hold %+v", h)
	}

	acme.setRestricted(a, false)
	w.runUntilIdle()
	b := globex.counterpart(acme, a)
	globex.wantEntries(b, comments, "secret note")
	globex.wantFiles(b, "secret.txt=plan")
	acme.wantHolds()
}

func TestRestrictionPausesALinkedRecord(t *testing.T) {
	t.Parallel()
	for name, during := range map[string]func(acme *site){
		"default": func(*site) {},
		"on_out_of_scope keep": func(acme *site) {
			sys := acme.cfg.Systems["desk"]
			sys.KeepOutOfScope = true
			acme.cfg.Systems["desk"] = sys
		},
		"restart":    func(acme *site) { acme.restart() },
		"lost store": func(acme *site) { acme.store = newStore(); acme.restart() },
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.edit(a, "title", "secret")
			_, err := acme.sys.AddComment("jane", a, "secret note", false, time.Time{})
			w.must(err)
			acme.setRestricted(a, true)
			during(acme)
			acme.attach(a, "secret.txt", "plan")
			globex.edit(b, "description", "burns")
			globex.comment(b, "any news?")
			w.runUntilIdle()
			w.wantNoSecretAtHub()
			acme.wantHolds(":record.restricted")
			acme.wantField(a, "description", "smokes")

			acme.setRestricted(a, false)
			w.runUntilIdle()
			acme.wantField(a, "description", "burns")
			acme.wantEntries(a, comments, "secret note", "any news?")
			globex.wantField(b, "title", "secret")
			globex.wantEntries(b, comments, "any news?", "secret note")
			globex.wantFiles(b, "secret.txt=plan")
			acme.wantHolds()
			if len(acme.sys.Keys()) != 1 || len(globex.sys.Keys()) != 1 {
				t.Error("the record was duplicated")
			}
		})
	}
}

// A user edits and restricts a record while the agent writes to it. The read-back of that write
// must not emit the edit.
func TestRestrictionDuringAWrite(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.Conditional = false })
	acme.edit(a, "title", "scanner")
	acme.observe(a)
	for acme.publish() {
		continue
	}
	globex.runUntilWrite(b)
	globex.edit(b, "title", "secret")
	globex.setRestricted(b, true)
	w.runUntilIdle()
	w.wantNoSecretAtHub()

	globex.setRestricted(b, false)
	w.runUntilIdle()
	acme.wantField(a, "title", "secret")
	globex.wantField(b, "title", "secret")
}

func TestFileOfARestrictedRecordIsNotServed(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.attach(a, "plan.txt", "the plan")
	var entry crdt.Key
	for key := range w.hub.registers {
		if key.Type == "ticket.uploads" && key.Field == pact.FieldEntry {
			entry = key
		}
	}
	for _, restricted := range []bool{true, false} {
		acme.setRestricted(a, restricted)
		w.runUntilIdle()
		acme.view(func(tx store.Tx) error {
			_, served, err := transfers.LocateAttachment(tx, acme.cfg, entry, "globex")
			if served == restricted {
				t.Errorf("restricted: %t, served: %t", restricted, served)
			}
			return err
		})
	}
}

func TestRefsToRestrictedRecordsWait(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	acme.setBlocks(keys[0], keys[1])
	w.runUntilIdle()
	hidden := acme.sys.Create("jane", textFields("title", "secret"), time.Time{})
	acme.setRestricted(hidden, true)
	acme.setRestricted(keys[1], true)
	w.runUntilIdle()
	acme.edit(keys[0], "parent", string(hidden))
	acme.edit(keys[2], "parent", string(keys[1]))
	acme.setBlocks(keys[2], keys[1], hidden)
	w.runUntilIdle()
	globex.wantField(copies[0], "parent", "")
	globex.wantField(copies[2], "parent", "")
	if got := globex.blocks(copies[2]); len(got) > 0 {
		t.Errorf("new links to restricted records were sent: %v", got)
	}
	if got := globex.blocks(copies[0]); !slices.Equal(got, []string{string(copies[1])}) {
		t.Errorf("the link from before the restriction is now %v", got)
	}

	acme.setRestricted(hidden, false)
	acme.setRestricted(keys[1], false)
	w.runUntilIdle()
	globex.wantField(copies[0], "parent", string(globex.counterpart(acme, hidden)))
	globex.wantField(copies[2], "parent", string(copies[1]))
	if got := globex.blocks(copies[2]); len(got) != 2 {
		t.Errorf("after the restriction, globex has the links %v", got)
	}
	acme.wantHolds()
}
