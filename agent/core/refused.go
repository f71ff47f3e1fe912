package core

import (
	"math"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
)

// retryAfterChanges retries refused writes after the step has changed other records, because such a change may have removed the
// cause. For example, a system may refuse to close a parent until its subtask is closed. The step's notices show which records
// were edited or updated.
func retryAfterChanges(t *txn.Txn) error {
	for _, e := range t.Effects() {
		n, ok := e.(effect.Notice)
		isChange := ok && (n.Kind == effect.NoticeEdit || n.Kind == effect.NoticeUpdated)
		if !isChange || t.PactOf(n.System) == nil {
			continue
		}
		if found, err := waits.HasRefusals(t, n.System); err != nil {
			return err
		} else if !found {
			continue
		}
		// Retry the refused writes of the records that the changed record refers to.
		if err := refs.ReleaseTargets(t, n.System, n.Record); err != nil {
			return err
		}
		if n.Kind != effect.NoticeEdit {
			continue
		}
		// A user has just edited this field successfully, so try one of the refused writes of the same field in other records.
		if err := waits.HintRefusals(t, n.System, false, string((&model.Hold{Field: n.Field}).PactField())); err != nil {
			return err
		}
	}
	return nil
}

// retryEverything ends the backoffs of a system, and retries a few refused writes of each kind to see whether they work now. It
// runs after a start, a reload or an outage.
func retryEverything(t *txn.Txn, system string) error {
	for _, name := range []string{system, table.TransferQueue(system)} {
		if err := waits.EndBackoffs(t, name, math.MaxInt); err != nil {
			return err
		}
	}
	return waits.ProbeAll(t, system)
}
