package intents

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// JournalWrite adds journal lines about the progress of a write.
func JournalWrite(t *txn.Txn, system string, in *plan.Intent, kind journal.Kind, fault *model.Fault) {
	sys, ok := t.Config.Systems[system]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: system, Intent: uint64(in.ID), Binding: sys.Binding.Revision(), Note: in.Kind.String()}
	if fault != nil {
		l.Code, l.Note = "system."+string(fault.Class), fault.Message
		l.Field = pactFieldOfLocal(in, fault.Field)
	}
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

// JournalCalls adds a journal line with the API requests of a write, if the driver reported them.
func JournalCalls(t *txn.Txn, e *event.Written, in *plan.Intent) {
	if e.Calls == "" {
		return
	}
	record := in.Record
	if in.IsEntryWrite() {
		record = in.Child
	}
	t.AddJournalLine(t.PactOf(e.System).Name, record, journal.Line{Kind: journal.Called, System: e.System, Intent: uint64(in.ID), Note: e.Calls})
}

// pactFieldOfLocal returns the pact's field for which a write sets the given local field, or "".
func pactFieldOfLocal(in *plan.Intent, local string) crdt.Field {
	for f, w := range in.Fields.All() {
		if _, ok := w.Writes[local]; ok && local != "" {
			return f
		}
	}
	return ""
}
