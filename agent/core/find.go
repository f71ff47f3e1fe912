package core

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
)

// handleFound handles the result of a lookup by correlation key, which shows whether a create took
// effect. It links the record that was found, repeats the lookup, or retries the create.
func handleFound(t *txn.Txn, e event.Found) error {
	system := e.System
	in, err := intents.LoadByRef(t, system, e.Intent)
	// Ignore the result if the intent has been closed or has changed its state meanwhile.
	if err != nil || in == nil || in.State != plan.IntentLookingUp {
		return err
	}
	// The lookup is over. The create is in doubt again until pipeline.Found has judged the result.
	in.State = plan.IntentInDoubt
	if err := waits.AddInFlight(t, system, model.CallFind, -1); err != nil {
		return err
	}
	if err := intents.Save(t, system, in); err != nil {
		return err
	}
	if t.PactOf(system) == nil {
		return waits.RetryLater(t, system, model.RecordItem(in.Record), in.Attempts, 0, "the system has no running binding")
	}
	if err := clampRestartTime(t, t.PactOf(system).Name); err != nil {
		return err
	}
	return pipeline.Found(t, &e, in)
}
