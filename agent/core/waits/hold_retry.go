package waits

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const (
	// retryWindowMillis is how long after a retry the same hold counts as having stayed open.
	retryWindowMillis = 60 * 60 * 1000
	// maxRetryPrune limits the rows that one PruneRetried deletes.
	maxRetryPrune = 256
)

// CloseForRetry closes h so that its change is tried again. If the same hold opens within an hour,
// it keeps its opening time. That does not apply to the holds whose time decides something: those
// of brakes, and CodeMaybeMoved.
func CloseForRetry(t *txn.Txn, h *Hold) error {
	if _, braked := BrakeKindOf(h); !braked && h.Code != CodeMaybeMoved {
		row := &agentv1.RetriedHold{Code: h.Code, Version: table.EncodeOpID(h.incomingVersion()), SinceMillis: h.SinceMillis, RetriedMillis: t.Now}
		if err := retriedRow(h).Put(t.Tx, row); err != nil {
			return err
		}
	}
	return CloseHold(t, h.System, h.Record, h.Field)
}

// openingTime returns the opening time of a new hold, and deletes the note of its retry.
func openingTime(t *txn.Txn, h *Hold) (int64, error) {
	since, err := peekOpeningTime(t, h)
	if err != nil {
		return 0, err
	}
	_, err = retriedRow(h).Remove(t.Tx)
	return since, err
}

// peekOpeningTime is openingTime without the deletion.
func peekOpeningTime(t *txn.Txn, h *Hold) (int64, error) {
	retried, ok, err := retriedRow(h).Get(t.Tx)
	if err != nil || !ok || retried.Code != h.Code || new(table.Decoder).OpID(retried.Version) != h.incomingVersion() || isExpired(t, retried) {
		return t.Now, err
	}
	return retried.SinceMillis, nil
}

// PruneRetried deletes expired notes of [CloseForRetry]. To bound its cost it stops at the first
// note that has not expired, which delays the others by at most an hour.
func PruneRetried(t *txn.Txn) error {
	deleted := 0
	return table.RetriedHolds.Range().Scan(t.Tx, func(key table.Key, retried *agentv1.RetriedHold) error {
		if deleted++; deleted > maxRetryPrune || !isExpired(t, retried) {
			return store.ErrStop
		}
		return t.Tx.Delete(key)
	})
}

func isExpired(t *txn.Txn, retried *agentv1.RetriedHold) bool {
	return t.Now-retried.RetriedMillis > retryWindowMillis
}

// incomingVersion returns zero for an outgoing hold, whose edit a retry may give a new version.
func (h *Hold) incomingVersion() crdt.OpID {
	if h.Outgoing {
		return crdt.OpID{}
	}
	return h.Version
}

func retriedRow(h *Hold) table.Row[*agentv1.RetriedHold] {
	return table.RetriedHolds.At(h.System, table.ID(h.Record), string(h.Field))
}
