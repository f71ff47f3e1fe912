package plan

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
		{"only the system has a value", facts{Policy: preferPact, Local: true}, InitialEmitUnbased},
		{"only the pact has a value", facts{Policy: preferLocal, Pact: PactSet}, InitialUsePact},

		{"by default a newer local value wins", facts{Pact: PactSet, Local: true, Newer: true}, InitialUseLocal},
		{"an older local value loses", facts{Pact: PactSet, Local: true}, InitialUsePact},
		{"a newer empty field loses", facts{Pact: PactSet, Newer: true}, InitialUsePact},
		{"the agent's own newer write loses", facts{Pact: PactSet, Local: true, Newer: true, ByAgent: true}, InitialUsePact},

		{"the policy prefers the pact", facts{Policy: preferPact, Pact: PactSet, Local: true, Newer: true}, InitialUsePact},
		{"the record's number wins despite the policy", facts{Policy: preferPact, Pact: PactSet, Local: true, NumberOrURL: true}, InitialUseLocal},
		{"the policy prefers the system", facts{Policy: preferLocal, Pact: PactSet, Local: true}, InitialUseLocal},
		{"the hold policy holds different values", facts{Policy: askOperator, Pact: PactSet, Local: true}, InitialHold},
		{"the hold policy uses the local value if the pact's is null", facts{Policy: askOperator, Pact: PactNull, Local: true}, InitialUseLocal},
		{"the hold policy uses the pact's value if the local one is null", facts{Policy: askOperator, Pact: PactSet}, InitialUsePact},
		{"an unreadable value is not replaced", facts{Policy: askOperator, Pact: PactUnreadable, Local: true}, InitialUsePact},

		{"after a lost store, an edit ignores the policy", facts{Policy: preferPact, Pact: PactSet, Rebuilt: true, Unpublished: true}, InitialEmitUnbased},
		{"after a lost store, the agent's own write loses despite the policy", facts{Policy: preferLocal, Pact: PactSet, Local: true, Rebuilt: true, ByAgent: true}, InitialUsePact},
		{"an intact store has published all edits", facts{Pact: PactSet, Local: true, Unpublished: true}, InitialUsePact},
	}.run(t)
}

func TestInitialElement(t *testing.T) {
	type facts = InitialElement
	table[facts, InitialAction]{
		{"neither side has the element", facts{Policy: askOperator, BothFilled: true}, InitialNothing},
		{"the union has local elements", facts{Local: true, BothFilled: true}, InitialUseLocal},
		{"the union has the pact's elements", facts{Registered: true, BothFilled: true}, InitialUsePact},
		{"an element that was removed elsewhere stays removed", facts{Local: true, Registered: true}, InitialUsePact},
		{"a user added the element after its removal", facts{Local: true, Registered: true, Newer: true}, InitialUseLocal},

		{"the policy prefers the system", facts{Policy: preferLocal, Registered: true, BothFilled: true}, InitialUseLocal},
		{"an empty local set removes nothing despite the policy", facts{Policy: preferLocal, Registered: true}, InitialUsePact},
		{"the policy prefers the pact", facts{Policy: preferPact, Local: true, BothFilled: true}, InitialRemove},
		{"the policy prefers the pact to a newer edit", facts{Policy: preferPact, Registered: true, Newer: true, BothFilled: true}, InitialUsePact},
		{"an empty set in the pact removes nothing despite the policy", facts{Policy: preferPact, Local: true}, InitialUseLocal},
		{"the hold policy holds different sets", facts{Policy: askOperator, Local: true, BothFilled: true}, InitialHold},

		{"a later element is an edit", facts{Policy: askOperator, Local: true, BothFilled: true, SetSynced: true}, InitialUseLocal},
		{"a lost store removes nothing", facts{Policy: preferPact, Local: true, BothFilled: true, Rebuilt: true}, InitialUseLocal},
		{"a lost store opens its holds again", facts{Policy: askOperator, Local: true, BothFilled: true, Rebuilt: true}, InitialHold},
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
		{"a stale store ignores an earlier release", facts{Sends: true, HasSum: true, Stale: true, Released: true}, InitialHold},
		{"a stale store accepts equal numbers", facts{Sends: true, HasSum: true, Equal: true, Stale: true}, InitialUsePact},
		{"a stale store holds equal numbers if deltas may cancel out", facts{Sends: true, HasSum: true, Equal: true, Stale: true, Unaccounted: true}, InitialHold},
	}.run(t)
}
