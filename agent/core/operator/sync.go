package operator

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
)

func HandleSyncRequested(t *txn.Txn, e event.SyncRequested) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	if err := pipeline.Select(t, e.System, e.Key); err != nil {
		return err
	}
	return queue.EnqueueNamed(t, e.System, e.Key, "", queue.CauseOther)
}
