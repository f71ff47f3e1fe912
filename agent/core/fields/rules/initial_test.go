package rules

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
)

const (
	preferPact  = model.InitialSyncPact
	preferLocal = model.InitialSyncLocal
	askOperator = model.InitialSyncHold
)

func TestInitialScalar(t *testing.T) {
	type facts = InitialScalar
	table[facts, InitialAction]{
		{"neither side has a value", facts{}, InitialNothing},
		{"only the system has one", facts{Policy: preferPact, Local: true}, InitialEmitUnbased},
		{"only the pact has one", facts{Policy: preferLocal, Pact: PactSet}, InitialUsePact},

		{"by default a newer local value wins", facts{Pact: PactSet, Local: true, Newer: true}, InitialUseLocal},
		{"an older one loses", facts{Pact: PactSet, Local: true}, InitialUsePact},
		{"so does a newer empty field", facts{Pact: PactSet, Newer: true}, InitialUsePact},
		{"and the agent's own write", facts{Pact: PactSet, Local: true, Newer: true, ByAgent: true}, InitialUsePact},

		{"the policy prefers the pact", facts{Policy: preferPact, Pact: PactSet, Local: true, Newer: true}, InitialUsePact},
		{"except for the record's number", facts{Policy: preferPact, Pact: PactSet, Local: true, OwnID: true}, InitialUseLocal},
		{"the policy prefers the system", facts{Policy: preferLocal, Pact: PactSet, Local: true}, InitialUseLocal},
		{"the policy holds two values", facts{Policy: askOperator, Pact: PactSet, Local: true}, InitialHold},
		{"but not a local value alone", facts{Policy: askOperator, Pact: PactNull, Local: true}, InitialUseLocal},
		{"or the pact's value alone", facts{Policy: askOperator, Pact: PactSet}, InitialUsePact},
		{"an unreadable value is not replaced", facts{Policy: askOperator, Pact: PactUnreadable, Local: true}, InitialUsePact},

		{"after a lost store, an edit ignores the policy", facts{Policy: preferPact, Pact: PactSet, Rebuilt: true, Unpublished: true}, InitialEmitUnbased},
		{"so does the agent's own write", facts{Policy: preferLocal, Pact: PactSet, Local: true, Rebuilt: true, ByAgent: true}, InitialUsePact},
		{"an intact store has published all edits", facts{Pact: PactSet, Local: true, Unpublished: true}, InitialUsePact},
	}.run(t)
}

func TestInitialElement(t *testing.T) {
	type facts = InitialElement
	table[facts, InitialAction]{
		{"neither side has the element", facts{Policy: askOperator, BothFilled: true}, InitialNothing},
		{"the union has local elements", facts{Local: true, BothFilled: true}, InitialUseLocal},
		{"and the pact's elements", facts{Registered: true, BothFilled: true}, InitialUsePact},
		{"but not one that was removed elsewhere", facts{Local: true, Registered: true}, InitialUsePact},
		{"unless a user added it later", facts{Local: true, Registered: true, Newer: true}, InitialUseLocal},

		{"the policy prefers the system", facts{Policy: preferLocal, Registered: true, BothFilled: true}, InitialUseLocal},
		{"but not an empty local set", facts{Policy: preferLocal, Registered: true}, InitialUsePact},
		{"the policy prefers the pact", facts{Policy: preferPact, Local: true, BothFilled: true}, InitialRemove},
		{"also over a newer edit", facts{Policy: preferPact, Registered: true, Newer: true, BothFilled: true}, InitialUsePact},
		{"but not an empty set there", facts{Policy: preferPact, Local: true}, InitialUseLocal},
		{"the policy holds two sets", facts{Policy: askOperator, Local: true, BothFilled: true}, InitialHold},

		{"a later element is an edit", facts{Policy: askOperator, Local: true, BothFilled: true, SetSynced: true}, InitialUseLocal},
		{"a lost store removes nothing", facts{Policy: preferPact, Local: true, BothFilled: true, Rebuilt: true}, InitialUseLocal},
		{"but opens its holds again", facts{Policy: askOperator, Local: true, BothFilled: true, Rebuilt: true}, InitialHold},
	}.run(t)
}

func TestInitialCounter(t *testing.T) {
	type facts = InitialCounter
	table[facts, InitialAction]{
		{"the first number is the baseline", facts{Policy: preferPact, Sends: true}, InitialUseLocal},
		{"equal numbers", facts{Policy: askOperator, Sends: true, HasSum: true, Equal: true}, InitialUsePact},
		{"different numbers", facts{Sends: true, HasSum: true}, InitialHold},
		{"a receive-only number", facts{Policy: preferLocal, HasSum: true, Stale: true}, InitialUsePact},
		{"the policy prefers the pact", facts{Policy: preferPact, Sends: true, HasSum: true}, InitialUsePact},
		{"the policy prefers the system", facts{Policy: preferLocal, Sends: true, HasSum: true}, InitialUseLocal},
		{"a release overrides the policy", facts{Policy: preferPact, Sends: true, HasSum: true, Released: true}, InitialUseLocal},

		{"a stale store ignores the policy", facts{Policy: preferLocal, Sends: true, HasSum: true, Stale: true}, InitialHold},
		{"and an earlier release", facts{Sends: true, HasSum: true, Stale: true, Released: true}, InitialHold},
		{"it accepts equal numbers", facts{Sends: true, HasSum: true, Equal: true, Stale: true}, InitialUsePact},
		{"unless deltas may cancel out", facts{Sends: true, HasSum: true, Equal: true, Stale: true, Unaccounted: true}, InitialHold},
	}.run(t)
}
