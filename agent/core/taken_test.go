package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/connectors"
)

// requireUniqueDescriptions makes the site's system reject a description that another record has.
func (s *site) requireUniqueDescriptions() {
	s.conn = interceptingClient{s.conn, func(write *connectors.Write) error {
		description, set := write.Fields["description"]
		for _, key := range s.sys.Keys() {
			if rec, _ := s.sys.Get(key); set && key != write.Key && rec.Fields["description"].Equal(description) {
				return &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: "description", Taken: true}
			}
		}
		return nil
	}}
}

// The change that frees a unique value may arrive after the one that takes it, as a delete usually does.
func TestWriteWaitsForTakenValue(t *testing.T) {
	for _, create := range []bool{true, false} {
		w, acme, globex, a, _ := newSharedTicket(t, nil)
		globex.requireUniqueDescriptions()
		acme.edit(a, "description", "token")
		w.runUntilIdle()
		if create {
			acme.sys.Create("jane", fields("title", "second", "status", "new", "description", "token"), time.Time{})
		} else {
			second := acme.createTicket("second")
			w.runUntilIdle()
			acme.edit(second, "description", "token")
		}
		w.runFor(20 * time.Second)
		if n := len(globex.sys.Keys()); create && n != 1 {
			t.Errorf("globex has %d tickets; the second must not be created without its description", n)
		}
		acme.edit(a, "description", "other")
		w.runUntilIdle()
		globex.wantField(globex.sys.Keys()[1], "description", "token")
		globex.wantHoldCodes()
	}
}

func TestValueThatStaysTakenIsHeld(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	globex.requireUniqueDescriptions()
	acme.edit(a, "description", "token")
	w.runUntilIdle()

	second := acme.sys.Create("jane", fields("title", "second", "status", "new", "description", "token"), time.Time{})
	w.runFor(90 * time.Second)
	globex.wantHoldCodes(holds.CodeCreateRefused)
	acme.edit(second, "description", "free")
	w.runUntilIdle()
	globex.wantHoldCodes()

	acme.edit(second, "description", "token")
	acme.edit(second, "title", "renamed")
	w.runFor(90 * time.Second)
	globex.wantHoldCodes("system.invalid")
	globex.wantField(globex.sys.Keys()[1], "title", "renamed")
}
