package wire_test

import (
	"testing"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// The codes of package pact are sent to agents, so package wire must describe each.
func TestReasonsOfPactsAreKnown(t *testing.T) {
	for _, r := range []string{
		pact.ReasonUnknown, pact.ReasonNotMember, pact.ReasonVersion, pact.ReasonType, pact.ReasonField,
		pact.ReasonWriter, pact.ReasonDelete, pact.ReasonValue, pact.ReasonForged, pact.ReasonMalformed, pact.ReasonNewer,
	} {
		if !wire.Reason(r).Known() {
			t.Errorf("%s is not among wire's reasons", r)
		}
	}
}
