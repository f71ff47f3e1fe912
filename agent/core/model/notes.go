package model

import (
	"slices"

	"github.com/entente-sync/entente/agent/notemark"
	"github.com/entente-sync/entente/connectors"
)

// Package notes writes comments for a ticket's users. The core neither syncs them nor mistakes them
// for its own copies. They count only as writes that can have side effects.

// userNotes is the collection to which SeparateNotes moves them. No binding can name it.
const userNotes connectors.Collection = "$notes"

// SeparateNotes returns rec with the notes moved out of its comments. rec is not changed.
func SeparateNotes(rec *connectors.Record) *connectors.Record {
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
