package operator

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
)

func HandleSyncRequested(t *txn.Txn, e event.SyncRequested) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	if err := t.Tx.Set(pack.Key(pipeline.TableSelected, e.System, string(e.Key)), []byte{pipeline.SelectedVersion}); err != nil {
		return err
	}
	return queue.EnqueueNamed(t, e.System, e.Key, "", queue.CauseOther)
}
