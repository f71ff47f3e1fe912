package table

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file lists the rows that can name a person, for the erasure of an address. A new field with a user's name, a reason or an
// old value belongs here. The journal's lines and the messages of holds are edited by their owners.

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

// erasedRules replaces the source of an earlier binding. Rules with only the address left out could share more than they did.
const erasedRules = "# These rules were deleted, because they contained an address that was erased.\n"

// IsInText reports whether a text contains the address.
func (a Address) IsInText(text string) bool { return a.Redact(text) != text }

// RedactAll removes the address from texts, and reports whether one had it.
func (a Address) RedactAll(texts ...*string) (changed bool) {
	for _, text := range texts {
		redacted := a.Redact(*text)
		changed, *text = changed || redacted != *text, redacted
	}
	return changed
}

// ForgetEditor empties the name of an editor if it has the address, and reports whether it did.
func (a Address) ForgetEditor(name *string) bool {
	if !a.IsInText(*name) {
		return false
	}
	*name = ""
	return true
}

// AddressSearch finds the rows that have an address.
type AddressSearch struct {
	Address
	// Pact and Systems select the rows. An empty Pact selects all.
	Pact    string
	Systems []string

	// Run adds to Found, and to Edits a function for each row that removes the address, also in a later transaction.
	Found Traces
	Edits []func(store.Tx) error
}

// Covers reports whether the search includes the rows of a system.
func (s *AddressSearch) Covers(system string) bool {
	return s.Pact == "" || slices.Contains(s.Systems, system)
}

// Run reads all rows that can name a person.
func (s *AddressSearch) Run(tx store.Tx) error {
	editAnswer := func(r *rowEdit, m *agentv1.NoteTask) { s.editNote(r, &m.Answer) }
	for _, search := range []func(store.Tx) error{
		searchRows(s, Undos, s.editUndo),
		searchRows(s, Holds, s.editDecisions),
		searchRows(s, OverwrittenValues, s.editOverwritten),
		searchRows(s, DefendedEdits, s.editAncestors),
		searchRows(s, BindingVersions, s.editBinding),
		searchRows(s, Scans, s.editScan),
		searchRows(s, NoteTasks, editAnswer),
		searchRows(s, Commands, editAnswer),
		searchRows(s, Pauses, func(r *rowEdit, m *agentv1.Pause) { s.editNote(r, &m.By, &m.Reason, &m.Notice) }),
		searchRows(s, Work, func(r *rowEdit, m *agentv1.WorkState) { s.editNote(r, &m.Reason) }),
		searchRows(s, Findings, func(r *rowEdit, m *agentv1.Finding) {
			for _, d := range m.Differences {
				s.editNote(r, &d.Message)
			}
		}),
	} {
		if err := search(tx); err != nil {
			return err
		}
	}
	return nil
}

// rowEdit is the context and the outcome of editing one row.
type rowEdit struct {
	tx               store.Tx
	key              Key
	found            *Traces
	changed, deleted bool
	err              error
}

// count adds a place that was changed.
func (r *rowEdit) count(places *int) { *places, r.changed = *places+1, true }

// searchRows returns a function that tries edit on each row of a table. Except for undos, a row's key must begin with its system.
func searchRows[M proto.Message](s *AddressSearch, t *Table[M], edit func(*rowEdit, M)) func(store.Tx) error {
	return func(tx store.Tx) error {
		return t.Range().Scan(tx, func(key Key, m M) error {
			if undo, ok := any(m).(*agentv1.Undo); ok && s.Pact != "" && undo.Pact != s.Pact || !ok && !s.Covers(key.Text(0)) {
				return nil
			}
			r := &rowEdit{tx: tx, key: key, found: &s.Found}
			if edit(r, m); r.changed {
				key := bytes.Clone(key)
				s.Edits = append(s.Edits, func(tx store.Tx) error { return editRow(tx, t, key, edit) })
			}
			return r.err
		})
	}
}

// editRow reads a row again, because it may have changed since the search, and stores the result of edit.
func editRow[M proto.Message](tx store.Tx, t *Table[M], key Key, edit func(*rowEdit, M)) error {
	m, size, err := t.decodeStored(tx.Get(key))
	if err != nil {
		return err
	}
	r := &rowEdit{tx: tx, key: key, found: &Traces{}}
	switch edit(r, m); {
	case r.err != nil, size == 0:
		return r.err
	case r.deleted:
		return tx.Delete(key)
	}
	encoded, err := t.Encode(m)
	if err != nil {
		return err
	}
	return tx.Set(key, encoded)
}

func (a Address) editNote(r *rowEdit, texts ...*string) {
	if a.RedactAll(texts...) {
		r.count(&r.found.Notes)
	}
}

func (a Address) editUndo(r *rowEdit, m *agentv1.Undo) {
	if a.RedactAll(&m.By, &m.Reason, &m.Selection) {
		r.count(&r.found.Undos)
	}
}

func (a Address) editDecisions(r *rowEdit, m *agentv1.Holds) {
	for _, d := range m.Decisions {
		a.editNote(r, &d.By, &d.Reason)
	}
	if m.Search != nil {
		a.editNote(r, &m.Search.Message)
	}
}

// isInValue reports whether an encoded value, which may be missing, contains the address.
func (a Address) isInValue(encoded []byte) bool {
	var d Decoder
	return len(encoded) > 0 && a.IsIn(d.Value(encoded))
}

// editOverwritten deletes a value that contains the address, because a restore must not write a text with a gap.
func (a Address) editOverwritten(r *rowEdit, m *agentv1.OverwrittenValue) {
	switch {
	case a.isInValue(m.Value) || slices.ContainsFunc(m.Locals, func(v *agentv1.LocalValue) bool { return a.isInValue(v.Value) }):
		r.count(&r.found.OldValues)
		r.deleted = true
	case a.ForgetEditor(&m.User):
		r.count(&r.found.Editors)
	}
}

// editAncestors drops the ancestors up to the last one with the address. A merge that needs one of them becomes a hold.
func (a Address) editAncestors(r *rowEdit, m *agentv1.DefendedEdit) {
	for i, ancestor := range slices.Backward(m.Ancestors) {
		if a.isInValue(ancestor.Value) {
			m.Ancestors = m.Ancestors[i+1:]
			r.count(&r.found.OldValues)
			return
		}
	}
}

func (a Address) editBinding(r *rowEdit, m *agentv1.BindingVersion) {
	a.editNote(r, &m.By, &m.Reason)
	if !a.IsInText(string(m.Source)) {
		return
	}
	active, err := ActiveBindings.At(r.key.Text(0)).Load(r.tx)
	if r.err = err; active.GetNumber() == m.Number {
		r.found.Rules++
		return
	}
	m.Source = []byte(erasedRules)
	r.count(&r.found.OldRules)
}

// editScan leaves the filter and the request of a scan that still needs them.
func (a Address) editScan(r *rowEdit, m *agentv1.Scan) {
	a.editNote(r, &m.By, &m.ErrorMessage)
	switch isOpen := m.State == agentv1.Scan_STATE_RUNNING || m.State == agentv1.Scan_STATE_PAUSED; {
	case !a.IsInText(m.Filter) && !a.IsInText(m.Key) && !a.IsInText(string(m.Request)):
	case isOpen:
		r.found.Rules++
	default:
		a.RedactAll(&m.Filter, &m.Key)
		m.Request = nil
		r.count(&r.found.Notes)
	}
}
