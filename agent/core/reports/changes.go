package reports

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file finds the changes of this agent that a partner has not applied, so that the users who made them can be told. There
// are two sources. The partner's summary lists the changes that it has received and not applied; OwnChanges checks those
// untrusted claims. NotReceived finds the changes that the partner has not even read.
//
// The argument whole is a pact with all its record types, and a view of it is the pact as seen from one type, p.Record.

// These limit the work of NotReceived.
const (
	maxPagesRead = 2_000
	maxEditsRead = 2_000
)

// OwnChange is a change of this agent that a partner has not applied, with its op.
type OwnChange struct {
	Change
	Op crdt.Op
}

// ChangeOf returns the change that op is part of, without a reason or time. ok is false if op is not an edit of a record or an
// entry, or if the entry's parent is unknown.
func ChangeOf(t *txn.Txn, op *crdt.Op) (c Change, ok bool, err error) {
	key := op.Key
	p := t.Config.View(key.Pact, key.Type)
	c = Change{Type: p.Record, Record: key.Record, Stamp: op.Stamp}
	if key.Type == p.Record && key.Field == crdt.FieldLifecycle {
		return c, true, nil
	}
	field, ok := p.FieldForKey(key)
	if !ok || key.Field.Reserved() && key.Field != crdt.FieldLifecycle {
		return c, false, nil
	}
	if c.Field = field.Name; key.Type == p.Record {
		return c, true, nil
	}
	content, err := t.DesiredRegister(key.Sibling(pact.FieldEntry))
	c.Entry = key.Record
	c.Record, ok = entries.EntryParent(txn.Keys(t), p, &content)
	return c, ok, err
}

// IsSameSubject reports whether two changes are about the same subject: one field, one entry, or the create or delete of one
// record.
func IsSameSubject(a, b *Change) bool {
	return a.Record == b.Record && a.Entry == b.Entry && a.Field == b.Field && a.Type == b.Type
}

// OwnChanges returns the changes that a partner claims not to have applied, but only those changes that this agent wrote and that
// are still current. Only the reason and the time of each result come from the partner. The time is limited to the span between
// the edit and now.
func OwnChanges(t *txn.Txn, whole *pact.Pact, claims []Change) (all []OwnChange, err error) {
	for _, claim := range claims {
		p, known := whole.View(claim.Type)
		if !known {
			continue
		}
		key := plan.RegisterKey(p, claim.Record, "")
		if !claim.Entry.IsZero() {
			if f, known := p.Field(claim.Field); !known || !f.Type.IsCollection() {
				continue
			}
			key.Type, key.Record = p.EntriesType(claim.Field), claim.Entry
		}
		own, ok, err := findOwn(t, key, &claim)
		if err != nil {
			return nil, err
		}
		if ok && !slices.ContainsFunc(all, func(other OwnChange) bool { return IsSameSubject(&other.Change, &own.Change) }) {
			own.Reason, own.SinceMillis = claim.Reason, min(max(claim.SinceMillis, own.Stamp.Millis(), 1), t.Now)
			all = append(all, own)
		}
	}
	return all, nil
}

// findOwn looks for the op of this agent that a claim refers to, among the registers of the record or entry that key names. It
// reports whether it has found the op.
func findOwn(t *txn.Txn, key crdt.Key, claim *Change) (OwnChange, bool, error) {
	registers, err := localfeed.OfRecord(t.Tx, key)
	if err != nil {
		return OwnChange{}, false, err
	}
	for i := range registers {
		op := &registers[i].Op
		if op.Stamp != claim.Stamp || !t.IsOwnAuthor(op.Author) {
			continue
		}
		c, ok, err := ChangeOf(t, op)
		if err != nil {
			return OwnChange{}, false, err
		}
		if ok && c.Field == claim.Field {
			return OwnChange{c, *op}, true, nil
		}
	}
	return OwnChange{}, false, nil
}

// NotReceived returns this agent's changes that the hub has, but that the partner had not read when it made the attestation r.
// The changes have no reason. NotReceived finds them in the journal, going back from the newest edit. more is true if it stopped
// at a limit before it reached the oldest such change.
func NotReceived(t *txn.Txn, p *pact.Pact, r *Report) (all []OwnChange, more bool, err error) {
	feed, err := localfeed.GetFeed(t.Tx, p.Name)
	if err != nil {
		return nil, false, err
	}
	edits, reached := 0, false
	complete, err := journal.ScanBack(t.Tx, p.Name, maxPagesRead, func(l journal.RecordLine) error {
		if l.Kind != journal.Edited {
			return nil
		}
		if edits++; edits > maxEditsRead {
			return store.ErrStop
		}
		edit, current, err := currentVersion(t, p, &l)
		if err != nil || !current {
			return err
		}
		if reached = r.HasReceived(edit.Origin, feed.Epoch); reached {
			return store.ErrStop // the hub applies an agent's ops in order, so the partner has all earlier edits too
		}
		c, ok, err := ChangeOf(t, &edit.Op)
		if ok {
			c.SinceMillis = l.AtMillis
			all = append(all, OwnChange{c, edit.Op})
		}
		return err
	})
	// Changes may be missing if the scan reached neither an edit that the partner has, nor the start of the journal.
	return combine(all), len(all) > 0 && !reached && !complete, err
}

// currentVersion returns the register that the journal line l has edited, and reports whether that edit is still the register's
// version in the local feed. The line does not name the register's type, so each possible type is tried.
func currentVersion(t *txn.Txn, whole *pact.Pact, l *journal.RecordLine) (crdt.Register, bool, error) {
	var types []crdt.Type
	if sys, running := t.Config.Systems[l.System]; running {
		p := t.PactOf(l.System)
		types = append(types, p.Record)
		for _, rule := range sys.Binding.Collections() {
			types = append(types, p.EntriesType(rule.Field()))
		}
	} else { // an operator's edit, such as an undo
		for _, p := range whole.Views() {
			types = append(types, p.Record)
		}
	}
	for _, typ := range types {
		r, err := localfeed.Register(t.Tx, crdt.Key{Pact: whole.Name, Type: typ, Record: l.Record, Field: l.Field})
		if err != nil || !r.IsZero() {
			return r, r.Op.ID() == l.Op, err
		}
	}
	return crdt.Register{}, false, nil
}

// combine keeps one change for each field or entry. If the create or delete of a record is among the changes, combine drops all
// other changes of that record.
func combine(all []OwnChange) []OwnChange {
	type subject struct {
		record, entry crdt.RecordID
		field         crdt.Field
	}
	// A create or delete has the field "", so it sorts before the other changes of its record.
	slices.SortStableFunc(all, func(a, b OwnChange) int { return cmp.Compare(a.Field, b.Field) })
	seen := map[subject]bool{}
	return slices.DeleteFunc(all, func(c OwnChange) bool {
		s := subject{c.Record, c.Entry, c.Field}
		covered := seen[s] || seen[subject{record: c.Record}]
		seen[s] = true
		return covered
	})
}
