package erasure

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file removes a person's address from the rows that outlast the erasure of that person's records, such as the history of
// a colleague's ticket that the person has edited. It leaves what syncing depends on: keys, shadows and current values.

// Address recognizes a person's address.
type Address = table.Address

// addressPurge exists from the erasure of an address until the next [Purge]. It belongs to no pact.
var addressPurge = wait.OfPact("", wait.Purged).At(0, "address")

// EraseAddress removes an address from the rows of a pact, or from all rows if pact is empty, and requests a purge. With dryRun it
// only counts. It may run while the agent syncs. After an error it can be repeated.
func EraseAddress(db store.Store, pact crdt.Pact, a Address, dryRun bool) (none table.Traces, err error) {
	s := &table.AddressSearch{Address: a, Pact: string(pact)}
	err = db.View(func(tx store.Tx) (err error) {
		if s.Systems, err = pactrows.SystemsOf(tx, pact); err != nil {
			return err
		}
		if err := searchHoldMessages(tx, s); err != nil {
			return err
		}
		return s.Run(tx)
	})
	if err != nil {
		return none, err
	}
	if !dryRun {
		if err := db.Update(func(tx store.Tx) error { return addressPurge.Put(tx, nil) }); err != nil {
			return none, err
		}
		if err := updateEach(db, s.Edits, func(tx store.Tx, edit func(store.Tx) error) error { return edit(tx) }); err != nil {
			return none, err
		}
	}
	s.Found.History, err = journal.RewriteLines(db, pact, dryRun, func(l *journal.Line) bool { return redactLine(a, l) })
	return s.Found, err
}

// redactLine removes an address from a line of the journal, and reports whether the line had it.
func redactLine(a Address, l *journal.Line) bool {
	wasEditor := a.ForgetEditor(&l.By)
	hasValue := isInOldValue(a, l)
	if hasValue { // an undo must not write a text with a gap
		l.Old = ""
	}
	return a.RedactAll(&l.Note) || wasEditor || hasValue
}

func isInOldValue(a Address, l *journal.Line) bool {
	if l.Kind == journal.ReplacedLocal {
		return slices.ContainsFunc(shadow.Values(l.Old).Tuple(), func(local shadow.Local) bool { return a.IsIn(local.Value) })
	}
	old, invalid := value.Decode([]byte(l.Old))
	return invalid == nil && a.IsIn(old)
}

// searchHoldMessages adds the errors of systems that have the address. Holds are counted by their messages, so package waits edits them.
func searchHoldMessages(tx store.Tx, s *table.AddressSearch) error {
	return waits.EachHold(tx, "", nil, func(h model.Hold) error {
		if s.Covers(h.System) && s.IsInText(h.Message) {
			s.Found.Notes++
			s.Edits = append(s.Edits, func(tx store.Tx) error {
				return waits.EditHoldMessage(txn.New(tx, &model.Config{}, 0), h.System, h.Record, h.Field, s.Redact)
			})
		}
		return nil
	})
}

// pruneLogs removes the replaced values of all pacts, which no search finds, and which may contain an erased address.
func pruneLogs(db store.Store) error {
	names, err := store.Read(db, localfeed.Pacts)
	for i := 0; err == nil && i < len(names); i++ {
		err = pruneLog(db, names[i])
	}
	return err
}
