package intents

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
)

// journalWrite adds journal lines about the progress of a write. The start of a write with fields gets one line per field.
// Anything else gets a single line, which for an entry is in the entry's own journal.
func journalWrite(t *txn.Txn, system string, in *plan.Intent, kind journal.Kind) {
	sys, ok := t.Config.Systems[system]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: system, Intent: uint64(in.ID), Binding: sys.Binding.Revision(), Note: in.Kind.String()}
	name := sys.Binding.Pact()
	if in.IsEntryWrite() {
		t.AddJournalLine(name, in.Child, l)
		return
	}
	if kind != journal.Writing || in.Fields.Len() == 0 {
		t.AddJournalLine(name, in.Record, l)
		return
	}
	for f, w := range in.Fields.All() {
		at := l
		at.Field, at.Op, at.Stamp = f, w.Version.ID, w.Version.Stamp
		t.AddJournalLine(name, in.Record, at)
	}
}
