package waits

import (
	"bytes"
	"cmp"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file opens, closes and lists holds. See [model.Hold] for what a hold contains.
//
// A hold alerts unless it is quiet, or an operator has acknowledged it or skipped its change. The hold of a whole record has the
// field "". A local record without a link has its holds under the ID that it would get if it were shared.

// maxList limits the result of ListHolds.
const maxList = 1000

// ListHolds returns up to maxList holds of a system, or of all systems if system is "".
func ListHolds(tx store.Tx, system string) (out []model.Hold, err error) {
	err = EachHold(tx, system, nil, store.Collect(&out, maxList))
	return out, err
}

// EachHold calls fn for each hold of a system, or of all systems if system is "", ordered by record
// and field. It starts after the given [Cursor], if not nil, and stops when fn returns store.ErrStop.
func EachHold(tx store.Tx, system string, after []byte, fn func(model.Hold) error) error {
	return EachDecided(tx, system, after, func(h model.Hold, _ model.Decision) error { return fn(h) })
}

// HoldsOfRecord returns the holds of a record and its fields, ordered by field.
func HoldsOfRecord(tx store.Tx, system string, record crdt.RecordID) ([]model.Hold, error) {
	s, err := LoadHolds(tx, system, record)
	return lists.Map(s.Open, func(h *model.Hold) model.Hold { return *h }), err
}

// LinkHolds updates the holds when a shared record is linked to a local key. It closes the whole-record holds that the shared
// record and the local record had while they were unlinked. It adds the local key to the shared record's remaining holds.
func LinkHolds(t *txn.Txn, system string, record crdt.RecordID, key connectors.Key) error {
	if holdRows.IsKnownEmpty(t.Tx) {
		return nil
	}
	for _, held := range []crdt.RecordID{record, t.RecordID(system, key)} {
		if err := CloseHold(t, system, held, ""); err != nil {
			return err
		}
	}
	all, err := HoldsOfRecord(t.Tx, system, record)
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.Key != "" {
			continue
		}
		h.Key = key
		if err := OpenHold(t, h); err != nil {
			return err
		}
	}
	return nil
}

// LoadHold is [GetHold] within a step.
func LoadHold(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) (model.Hold, bool, error) {
	return GetHold(t.Tx, system, record, field)
}

// GetHold returns the hold of a field, or of the whole record if field is "". ok is false if there is no such hold.
func GetHold(tx store.Tx, system string, record crdt.RecordID, field crdt.Field) (h model.Hold, ok bool, err error) {
	s, err := LoadHolds(tx, system, record)
	h, ok = s.Hold(field)
	return h, ok, err
}

// OpenHold opens a hold, which replaces any hold on the same field; see [model.Holds.With]. Only a change produces a journal
// line or a notice, so callers may open the same hold at every read.
func OpenHold(t *txn.Txn, h model.Hold) error {
	s, err := LoadHolds(t.Tx, h.System, h.Record)
	if err != nil {
		return err
	}
	old, ok := s.Hold(h.Field)
	// The opening time is copied so that it does not count in the comparison.
	if h.SinceMillis = old.SinceMillis; ok && h == old {
		return nil // skip the write: every read finds the hold again, and a record may have thousands
	}
	t.SpendRow()
	same := ok && old.Code == h.Code
	// The hold counts as new if its code has changed, or if an operator's acknowledgment or skip was for another version.
	renewed := !same || old.Version != h.Version && s.Decision(h.Field).Resolves(&old)
	if renewed {
		journalHold(t, journal.Held, &h)
	}
	notice := effect.Notice{System: h.System, Record: h.Record, Field: h.Field, Code: h.Code}
	// Alert if the hold is new or was quiet until now.
	if (renewed || old.Quiet) && !h.Quiet {
		opened := notice
		opened.Kind = effect.NoticeHoldOpened
		_, opened.Repeated = h.Brake()                                                                                   // NoticeBraked stands for all holds of a brake
		opened.Repeated = opened.Repeated || h.Code == model.CodeMigrationWaiting || h.Code == model.CodeMigrationReview // any number of rows
		t.AddEffect(opened)
	}
	// Report once for each received version that the system or the binding cannot accept it.
	if h.IsUnapplied() && (!old.IsUnapplied() || old.Version != h.Version) {
		notice.Kind = effect.NoticeUnapplied
		t.AddEffect(notice)
	}
	if !same && h.Outgoing && (h.Code == model.CodeFileSize || h.Code == model.CodeFileLoose) {
		notice.Kind = effect.NoticeOversize
		t.AddEffect(notice)
	}
	return changeHolds(t, h.System, h.Record, h.Field, func(s model.Holds) model.Holds { return s.With(h, t.Now) })
}

// CloseHold closes a hold, if there is one.
func CloseHold(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) error {
	found, ok, err := LoadHold(t, system, record, field)
	if err != nil || !ok {
		return err
	}
	h := found // the copy escapes to the heap, so that found does not and the early return allocates nothing
	t.SpendRow()
	journalHold(t, journal.HoldClosed, &h)
	if !h.Quiet {
		t.AddEffect(effect.Notice{Kind: effect.NoticeHoldClosed, System: system, Record: record, Field: field, Code: h.Code})
	}
	// The hold closes during the retry of a refused write, so the retry has worked. Similar writes are now retried too.
	if h.Refusal.Due {
		if err := noteSuccess(t, &h); err != nil {
			return err
		}
	}
	return changeHolds(t, system, record, field, func(s model.Holds) model.Holds { return s.Without(field) })
}

// CloseHoldWithCode closes the hold of a whole record if it has the given code.
func CloseHoldWithCode(t *txn.Txn, system string, record crdt.RecordID, code string) error {
	h, ok, err := LoadHold(t, system, record, "")
	if err != nil || !ok || h.Code != code {
		return err
	}
	return CloseHold(t, system, record, "")
}

// CloseHoldOfKey closes the holds of a local record, including those of its comments and files. It reads all holds of the system.
func CloseHoldOfKey(t *txn.Txn, system string, key connectors.Key) error {
	var found []model.Hold
	err := EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if h.Key == key {
			found = append(found, h)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, h := range found {
		if err := CloseHold(t, system, h.Record, h.Field); err != nil {
			return err
		}
	}
	return nil
}

// journalHold adds a journal line for the opening or closing of a hold.
func journalHold(t *txn.Txn, kind journal.Kind, h *model.Hold) {
	sys, ok := t.Config.Systems[h.System]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: h.System, Field: h.Field, Op: h.Version, Code: h.Code, Binding: sys.Binding.Revision()}
	if kind == journal.Held {
		l.Note = h.Message
	}
	t.AddJournalLine(sys.Binding.Pact(), h.Record, l)
}

// LocalNumber returns the number that users see, such as "OPS-12", for the local record of h. It is the number from the last
// read. LocalNumber returns "" if the record has no number or was never read.
func LocalNumber(tx store.Tx, h *model.Hold) (string, error) {
	sh, err := txn.New(tx, nil, 0).ShadowByKey(h.System, h.Key) // h.Record may be a comment or a file
	if err != nil {
		return "", err
	}
	if sh == nil {
		return h.Number, nil
	}
	return cmp.Or(sh.Number, h.Number), nil
}

// EachDecided is like [EachHold], and also passes the last decision on each hold's field.
func EachDecided(tx store.Tx, system string, after table.Key, fn func(model.Hold, model.Decision) error) error {
	rows := holdRows.Range()
	if system != "" {
		rows = holdRows.Range(system)
	}
	var first table.Key
	if after != nil {
		first = holdRows.At(after.Text(0), after.Text(1)).Key()
	}
	return rows.From(first).Scan(tx, func(key table.Key, s model.Holds) error {
		nameHolds(s, key.Text(0), key.ID(1))
		for _, h := range s.Open {
			if bytes.Equal(key, first) && string(h.Field) <= after.Text(2) {
				continue
			}
			if err := fn(*h, s.Decision(h.Field)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Cursor returns the value for EachHold to continue after h.
func Cursor(h *model.Hold) []byte {
	return table.Join(0, h.System, table.ID(h.Record), string(h.Field))
}
