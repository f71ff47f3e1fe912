package erasure

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file removes a person's address from the rows that outlast the erasure of that person's records, such as the history of
// a colleague's ticket that the person has edited. It leaves what syncing depends on: keys, shadows and current values.

// Address recognizes a person's address.
type Address struct {
	// Redact returns a text without the address. It returns any other text unchanged.
	Redact func(string) string
	// IsIn reports whether a value contains the address.
	IsIn func(value.Value) bool
}

// Traces counts the places that have an address; adminv1.AddressTrace describes them. Only Rules stay after an erasure.
type Traces struct {
	History, Undos, Notes, Editors, OldValues, OldRules, Rules int
}

// addressPurge exists from the erasure of an address until the next [Purge]. It belongs to no pact.
var addressPurge = wait.OfPact("", wait.Purged).At(0, "address")

// erasedRules replaces the source of an earlier binding. Rules with only the address left out could share more than they did.
const erasedRules = "# These rules were deleted, because they contained an address that was erased.\n"

// EraseAddress removes an address from the rows of a pact, or from all rows if pact is empty, and requests a purge. With dryRun it
// only counts. It may run while the agent syncs. After an error it can be repeated.
func EraseAddress(db store.Store, pact crdt.Pact, a Address, dryRun bool) (Traces, error) {
	e := &addressErasure{Address: a, db: db, pact: pact, dryRun: dryRun}
	var err error
	if pact != "" {
		if e.systems, err = store.Read(db, func(tx store.Tx) ([]string, error) { return pactrows.SystemsOf(tx, pact) }); err != nil {
			return Traces{}, err
		}
	}
	if !dryRun {
		if err := db.Update(func(tx store.Tx) error { return addressPurge.Put(tx, nil) }); err != nil {
			return Traces{}, err
		}
	}
	if e.found.History, err = journal.RewriteLines(db, pact, dryRun, e.editLine); err != nil {
		return Traces{}, err
	}
	for _, erase := range []func() error{
		e.editHoldMessages,
		editRows(e, table.Undos, e.editUndo),
		editRows(e, table.Holds, e.editDecisions),
		editRows(e, table.OverwrittenValues, e.editOverwritten),
		editRows(e, table.DefendedEdits, e.editAncestors),
		editRows(e, table.BindingVersions, e.editBinding),
		editRows(e, table.Scans, e.editScan),
		editRows(e, table.Pauses, func(r *row, m *agentv1.Pause) { e.editNote(r, &m.By, &m.Reason, &m.Notice) }),
		editRows(e, table.NoteTasks, func(r *row, m *agentv1.NoteTask) { e.editNote(r, &m.Answer) }),
		editRows(e, table.Commands, func(r *row, m *agentv1.NoteTask) { e.editNote(r, &m.Answer) }),
		editRows(e, table.Work, func(r *row, m *agentv1.WorkState) { e.editNote(r, &m.Reason) }),
		editRows(e, table.Findings, func(r *row, m *agentv1.Finding) {
			for _, d := range m.Differences {
				e.editNote(r, &d.Message)
			}
		}),
	} {
		if err := erase(); err != nil {
			return Traces{}, err
		}
	}
	return e.found, nil
}

// addressErasure is one call of EraseAddress.
type addressErasure struct {
	Address
	db      store.Store
	pact    crdt.Pact
	systems []string // of pact
	dryRun  bool
	found   Traces
}

func (e *addressErasure) coversSystem(name string) bool {
	return e.pact == "" || slices.Contains(e.systems, name)
}

// redact removes the address from texts, and reports whether one had it.
func (e *addressErasure) redact(texts ...*string) (changed bool) {
	for _, text := range texts {
		redacted := e.Redact(*text)
		changed, *text = changed || redacted != *text, redacted
	}
	return changed
}

func (e *addressErasure) isInText(text string) bool { return e.Redact(text) != text }

// forgetEditor makes an editor unknown who has the address, and reports whether it did.
func (e *addressErasure) forgetEditor(name *string) bool {
	if !e.isInText(*name) {
		return false
	}
	*name = ""
	return true
}

// editLine removes the address from a line of the journal, and reports whether the line had it.
func (e *addressErasure) editLine(l *journal.Line) bool {
	wasEditor := e.forgetEditor(&l.By)
	return e.redact(&l.Note) || wasEditor
}

// row is the context and the outcome of editing one row.
type row struct {
	tx               store.Tx
	key              table.Key
	found            *Traces
	changed, deleted bool
	err              error
}

// count adds a place that was changed.
func (r *row) count(places *int) { *places, r.changed = *places+1, true }

// editRows returns a function that calls edit for each row of a table, and then edits the rows with the address again, each in
// the transaction that stores it. Except for undos, a row's key must begin with its system.
func editRows[M proto.Message](e *addressErasure, t *table.Table[M], edit func(*row, M)) func() error {
	rewrite := func(tx store.Tx, due table.Key) error {
		return t.Range().From(due).Scan(tx, func(key table.Key, m M) error {
			if !bytes.Equal(key, due) {
				return store.ErrStop // it was deleted meanwhile
			}
			r := &row{tx: tx, key: due, found: &Traces{}}
			if edit(r, m); r.err != nil {
				return r.err
			}
			if r.deleted {
				return tx.Delete(due)
			}
			encoded, err := t.Encode(m)
			if err != nil {
				return err
			}
			return tx.Set(due, encoded)
		})
	}
	return func() error {
		var due []table.Key
		err := e.db.View(func(tx store.Tx) error {
			return t.Range().Scan(tx, func(key table.Key, m M) error {
				if undo, ok := any(m).(*agentv1.Undo); ok && e.pact != "" && undo.Pact != string(e.pact) || !ok && !e.coversSystem(key.Text(0)) {
					return nil
				}
				r := &row{tx: tx, key: key, found: &e.found}
				if edit(r, m); r.changed && !e.dryRun {
					due = append(due, bytes.Clone(key))
				}
				return r.err
			})
		})
		if err != nil {
			return err
		}
		return updateEach(e.db, due, rewrite)
	}
}

func (e *addressErasure) editNote(r *row, texts ...*string) {
	if e.redact(texts...) {
		r.count(&r.found.Notes)
	}
}

func (e *addressErasure) editUndo(r *row, m *agentv1.Undo) {
	if e.redact(&m.By, &m.Reason, &m.Selection) {
		r.count(&r.found.Undos)
	}
}

func (e *addressErasure) editDecisions(r *row, m *agentv1.Holds) {
	for _, d := range m.Decisions {
		e.editNote(r, &d.By, &d.Reason)
	}
	if m.Search != nil {
		e.editNote(r, &m.Search.Message)
	}
}

// editHoldMessages removes the address from the errors of systems. Holds are counted by their messages, so package waits must do that.
func (e *addressErasure) editHoldMessages() error {
	var due []model.Hold
	err := e.db.View(func(tx store.Tx) error {
		return waits.EachHold(tx, "", nil, func(h model.Hold) error {
			if e.coversSystem(h.System) && e.isInText(h.Message) {
				due = append(due, h)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	if e.found.Notes += len(due); e.dryRun {
		return nil
	}
	return updateEach(e.db, due, func(tx store.Tx, h model.Hold) error {
		return waits.EditHoldMessage(txn.New(tx, &model.Config{}, 0), h.System, h.Record, h.Field, e.Redact)
	})
}

// isInValue reports whether an encoded value, which may be missing, contains the address.
func (e *addressErasure) isInValue(encoded []byte) bool {
	var d table.Decoder
	return len(encoded) > 0 && e.IsIn(d.Value(encoded))
}

// editOverwritten deletes a value that contains the address, because a restore must not write a text with a gap.
func (e *addressErasure) editOverwritten(r *row, m *agentv1.OverwrittenValue) {
	switch {
	case e.isInValue(m.Value) || slices.ContainsFunc(m.Locals, func(v *agentv1.LocalValue) bool { return e.isInValue(v.Value) }):
		r.count(&r.found.OldValues)
		r.deleted = true
	case e.forgetEditor(&m.User):
		r.count(&r.found.Editors)
	}
}

// editAncestors drops the ancestors up to the last one with the address. A merge that needs one of them becomes a hold.
func (e *addressErasure) editAncestors(r *row, m *agentv1.DefendedEdit) {
	for i, ancestor := range slices.Backward(m.Ancestors) {
		if e.isInValue(ancestor.Value) {
			m.Ancestors = m.Ancestors[i+1:]
			r.count(&r.found.OldValues)
			return
		}
	}
}

func (e *addressErasure) editBinding(r *row, m *agentv1.BindingVersion) {
	e.editNote(r, &m.By, &m.Reason)
	if !e.isInText(string(m.Source)) {
		return
	}
	active, err := journal.BindingStateOf(r.tx, r.key.Text(0))
	if r.err = err; active.GetNumber() == m.Number {
		r.found.Rules++
		return
	}
	m.Source = []byte(erasedRules)
	r.count(&r.found.OldRules)
}

// editScan leaves the filter and the request of a scan that still needs them.
func (e *addressErasure) editScan(r *row, m *agentv1.Scan) {
	e.editNote(r, &m.By, &m.ErrorMessage)
	switch isOpen := m.State == model.ScanRunning || m.State == model.ScanPaused; {
	case !e.isInText(m.Filter) && !e.isInText(m.Key) && !e.isInText(string(m.Request)):
	case isOpen:
		r.found.Rules++
	default:
		e.redact(&m.Filter, &m.Key)
		m.Request = nil
		r.count(&r.found.Notes)
	}
}

// pruneLogs removes the replaced values of all pacts, which no search finds, and which may contain an erased address.
func pruneLogs(db store.Store) error {
	names, err := store.Read(db, localfeed.Pacts)
	for i := 0; err == nil && i < len(names); i++ {
		err = pruneLog(db, names[i])
	}
	return err
}
