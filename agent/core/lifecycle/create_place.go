package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// CodeDeclined is the code, in the journal and in a comparison, of a record that the binding does not accept.
const CodeDeclined = "record.declined"

// DeferOrDecline reports whether a shared record must not be created in rc's system, for now or as long as its values stay
// the same. Every change of them enqueues it again. life is its lifecycle register.
func DeferOrDecline(t *txn.Txn, rc *record.Context, life *crdt.Register, attempts uint64) (bool, error) {
	if rc.Sys.Intake == nil {
		return false, nil
	}
	system, id := rc.System, life.Op.Key.Record
	// A feed that lags has a field that was edited since after the lifecycle register, so that it would look empty.
	if len(rc.Sys.Intake.Fields())+len(rc.Sys.Peers) > 0 && !txn.IsDryRun(t) {
		if caughtUp, err := t.FeedCaughtUp(rc.Pact.Name); err != nil {
			return true, err
		} else if !caughtUp {
			return true, waits.EnqueueSoon(t, system, model.RecordItem(id))
		}
	}
	p, err := record.Place(t, system, id)
	if err != nil {
		return true, err
	}
	if p.Problem != nil {
		return true, waits.OpenHold(t, model.Hold{
			System: system, Record: id, Code: model.CodeAcceptFailed, Version: life.Op.ID(), Message: "the record is not created: " + p.Problem.Message,
		})
	}
	if err := waits.CloseHoldWithCode(t, system, id, model.CodeAcceptFailed); err != nil {
		return true, err
	}
	if p.Contested {
		return true, waits.RetryLater(t, system, model.RecordItem(id), attempts, 0)
	}
	if !p.IsLeftOut() {
		return false, nil
	}
	if p.Interest == model.Declined && !txn.IsDryRun(t) {
		t.AddJournalLine(rc.Pact.Name, id, journal.Line{
			Kind: journal.LeftScope, System: system, Code: CodeDeclined, Note: "the binding's accept is false: the record is not created here until it is true",
		})
	}
	if err := closeFieldHolds(t, system, id); err != nil {
		return true, err
	}
	return true, cancelCreate(t, system, id)
}

// closeFieldHolds closes the holds that an earlier attempt to create a record has left on its fields.
func closeFieldHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	all, err := waits.HoldsOfRecord(t.Tx, system, id)
	for i := 0; err == nil && i < len(all); i++ {
		if all[i].Field != "" {
			err = waits.CloseHold(t, system, id, all[i].Field)
		}
	}
	return err
}
