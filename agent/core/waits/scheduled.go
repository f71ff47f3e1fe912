package waits

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file schedules a read for a time that may be months away, such as the end of a sale. Until then the record is not in the
// work queue, where it would count as pending.

// maxScheduled limits the reads that one call of EnqueueScheduled queues.
const maxScheduled = 1000

// Schedule applies a [plan.ReadAt].
func Schedule(t *txn.Txn, system string, a plan.ReadAt) error {
	return wait.Until{Owner: system, Event: wait.Scheduled}.At(uint64(a.AtMillis), string(a.Key)).Put(t.Tx, &agentv1.Wait{})
}

// EnqueueScheduled queues the scheduled reads of a system that are due.
func EnqueueScheduled(t *txn.Txn, system string) error {
	until := wait.Until{Owner: system, Event: wait.Scheduled}
	for range maxScheduled {
		first, err := until.First(t.Tx, 1)
		if err != nil || len(first) == 0 || int64(first[0].Order) > t.Now {
			return err
		}
		if err := until.At(first[0].Order, first[0].Subject).Delete(t.Tx); err != nil {
			return err
		}
		if err := EnqueueKey(t, system, connectors.Key(first[0].Subject)); err != nil {
			return err
		}
	}
	return nil
}
