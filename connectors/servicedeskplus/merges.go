package servicedeskplus

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/merges"
)

// newMergeLog returns the log that finds the notes and files that a merge has moved to a request, because the API does not mark
// them. It returns nil for the other modules, whose records cannot be merged.
func (c *connection) newMergeLog(m *module) *merges.Log {
	if m != requests {
		return nil
	}
	return &merges.Log{State: c.env.State, Name: func(key connectors.Key) string { return "notes-" + string(key) }}
}

// markMerged marks the entries of a request that a merge may have brought.
func (o *object) markMerged(rec *connectors.Record) error {
	var entries []*connectors.Entry
	for i := range rec.Comments() {
		entries = append(entries, &rec.Comments()[i])
	}
	slices.SortStableFunc(entries, func(a, b *connectors.Entry) int { return a.At.Compare(b.At) })
	err := o.merges.Mark(rec, entries, func(_ int, late bool) connectors.Key {
		if late {
			return connectors.UnknownRecord
		}
		return ""
	})
	for i, file := range rec.Attachments() {
		if at := slices.IndexFunc(entries, func(note *connectors.Entry) bool { return note.Key == file.Comment }); at >= 0 {
			rec.Attachments()[i].MergedFrom = entries[at].MergedFrom
		}
	}
	return err
}
