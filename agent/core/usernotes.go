package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/notemark"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Package notes writes comments for a ticket's users. The core neither syncs them nor mistakes them
// for its own copies. They count only as writes that can have side effects.

// userNotes is the collection to which separateNotes moves them. No binding can name it.
const userNotes connectors.Collection = "$notes"

// separateNotes returns rec with the notes moved out of its comments. rec is not changed.
func separateNotes(rec *connectors.Record) *connectors.Record {
	isNote := func(c connectors.Entry) bool { return notemark.Of(&c) != "" }
	all := rec.Comments()
	if !slices.ContainsFunc(all, isNote) {
		return rec
	}
	out := *rec
	out.SetEntries(connectors.Comments, slices.DeleteFunc(slices.Clone(all), isNote))
	out.SetEntries(userNotes, slices.DeleteFunc(slices.Clone(all), func(c connectors.Entry) bool { return !isNote(c) }))
	return &out
}

// WriteOpen reports whether a write to a record is planned, in progress or not yet verified.
func WriteOpen(tx store.Tx, system string, record crdt.RecordID) (bool, error) {
	_, open, err := tx.Get(pack.Key(tableIntent, system, string(record[:])))
	return open, err
}

// HeldEntry returns the index in entries of the entry that the hold h is about, or -1. entries is a
// collection of the local record h.Key, which is linked to parent.
func HeldEntry(tx store.Tx, h *Hold, parent crdt.RecordID, collection connectors.Collection, entries []connectors.Entry) (int, error) {
	t := &step{tx: tx}
	if _, err := t.loadIdentity(); err != nil {
		return -1, err
	}
	link, linked, err := shadow.EntryLinkOf(tx, h.System, parent, h.Record)
	if err != nil {
		return -1, err
	}
	return slices.IndexFunc(entries, func(c connectors.Entry) bool {
		return linked && link.Key == c.Key || t.entryID(h.System, h.Key, collection, c.Key) == h.Record
	}), nil
}

// NumbersOf returns the numbers that systems have published for the record that key names,
// ordered by site and system.
func NumbersOf(tx store.Tx, key crdt.Key) ([]Number, error) {
	registers, err := inbox.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	var all []Number
	for i := range registers {
		if n, ok := numberIn(&registers[i]); ok {
			all = append(all, n)
		}
	}
	return all, nil
}

func numberIn(r *crdt.Register) (Number, bool) {
	site, system, ok := r.Op.Key.Field.NumberOf()
	if !ok {
		return Number{}, false
	}
	list, ok := plainList(r)
	if !ok || list.Len() != 2 {
		return Number{}, false
	}
	return Number{Record: r.Op.Key.Record, Site: site, System: system, Number: list.At(0).AsText(), URL: list.At(1).AsText()}, true
}
