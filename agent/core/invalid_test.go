package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// failRead answers the next read of a record with a fault.
func (s *site) failRead(key connectors.Key, fault model.Fault) {
	s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
	s.tasks = nil
	s.step(event.ReadFailed{NowMillis: s.clock(), System: "desk", Key: key, Fault: fault})
}

func TestMalformedRecordIsHeldUntilCorrected(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"new", "linked"} {
		t.Run(how, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			if how == "new" {
				a, b = acme.createRecord("", "second"), "2"
			}
			acme.failRead(a, model.Fault{Class: connectors.ClassInvalid, Field: "title", Message: "it is damaged"})
			acme.wantHoldCodes("record.invalid")
			acme.edit(a, "title", "corrected")
			w.runUntilIdle()
			globex.wantField(b, "title", "corrected")
			acme.wantHoldCodes()
		})
	}
}

func TestRejectedReadHoldsNothing(t *testing.T) {
	t.Parallel()
	_, acme, _, a, _ := newSharedTicket(t, nil)
	acme.failRead(a, model.Fault{Class: connectors.ClassInvalid, Message: "the redirect was not followed"})
	acme.wantHoldCodes()
}
