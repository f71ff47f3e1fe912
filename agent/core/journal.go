package core

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// journalPruneMax limits the journal rows that one Woken deletes.
const journalPruneMax = 2048

// recordLines holds the journal lines of one record, in order.
type recordLines struct {
	pact   crdt.Pact
	record crdt.RecordID
	lines  []journal.Line
}

// addJournalLine buffers a journal line until flushJournal. A failed step or a dry run stores no
// lines.
func (t *step) addJournalLine(name crdt.Pact, record crdt.RecordID, l journal.Line) {
	if name == "" || record.IsZero() {
		return
	}
	for i := range t.lines {
		if at := &t.lines[i]; at.record == record && at.pact == name {
			at.lines = append(at.lines, l)
			return
		}
	}
	t.lines = append(t.lines, recordLines{name, record, []journal.Line{l}})
}

// journalField adds a journal line about one field of the record.
func (rc *recordCtx) journalField(t *step, f crdt.Field, kind journal.Kind, op crdt.OpID, code string) {
	t.addJournalLine(rc.pact.Name, rc.shadow.ID, journal.Line{
		Kind: kind, System: rc.system, Field: f, Op: op, Binding: rc.sys.Binding.Revision(), Code: code,
	})
}

// journalWrite adds journal lines about the progress of a write.
func (t *step) journalWrite(system string, in *intent, kind journal.Kind, fault *Fault) {
	sys, ok := t.cfg.Systems[system]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: system, Intent: uint64(in.ID), Binding: sys.Binding.Revision(), Note: in.Kind.String()}
	if fault != nil {
		l.Code, l.Note = "system."+string(fault.Class), fault.Message
		l.Field = t.pactFieldOfLocal(in, fault.Field)
	}
	name := sys.Binding.Pact()
	if in.isEntryWrite() {
		t.addJournalLine(name, in.Child, l)
		return
	}
	if kind != journal.Writing || len(in.Fields) == 0 {
		t.addJournalLine(name, in.Record, l)
		return
	}
	for _, f := range sortedFields(in.Fields) {
		at := l
		at.Field, at.Op, at.Stamp = f, in.Fields[f].Version.ID, in.Fields[f].Version.Stamp
		t.addJournalLine(name, in.Record, at)
	}
}

// journalCalls adds a journal line with the API requests of a write, if the driver reported them.
func (t *step) journalCalls(e *Written, in *intent) {
	if e.Calls == "" {
		return
	}
	record := in.Record
	if in.isEntryWrite() {
		record = in.Child
	}
	t.addJournalLine(t.pactOf(e.System).Name, record, journal.Line{Kind: journal.Called, System: e.System, Intent: uint64(in.ID), Note: e.Calls})
}

// pactFieldOfLocal returns the pact's field for which a write sets the given local field, or "".
func (t *step) pactFieldOfLocal(in *intent, local string) crdt.Field {
	for _, f := range sortedFields(in.Fields) {
		if _, ok := in.Fields[f].Writes[local]; ok && local != "" {
			return f
		}
	}
	return ""
}

// journalReceived adds a journal line for a new version in the feed. It is not called before the
// feed has first caught up; the hub's history covers those versions.
func (t *step) journalReceived(r *crdt.Register) {
	key, system := r.Op.Key, ""
	if _, of, ok := key.Field.LinkOf(); ok {
		system = of
	}
	if of, lost := key.Field.ConflictOf(); lost {
		l, err := crdt.DecodeConflict(&r.Op)
		if err != nil {
			return
		}
		line := journal.Line{Kind: journal.Conflicted, Field: of, Op: l.Loser.ID(), Base: l.Winner.ID, Stamp: l.Loser.Stamp, Evidence: l.Loser.Evidence}
		if l.State == crdt.ConflictResolved {
			line.Kind, line.Base = journal.Resolved, l.Resolver.ID
		}
		t.addJournalLine(key.Pact, key.Record, line)
		return
	}
	if r.Op.Author.Site == t.cfg.Site && r.Op.Author.Agent == t.cfg.Agent {
		return // journaled when it was emitted
	}
	if site, of, link := key.Field.LinkOf(); link && isNullLink(r) {
		t.addJournalLine(key.Pact, key.Record, journal.Line{
			Kind: journal.LeftScope, Code: "record.out_of_scope", Note: "at " + string(site) + ", in " + of + ": edits made there stay there, and ours are not shown there",
		})
		return
	}
	if isCheckpoint(&r.Op) {
		return
	}
	t.addJournalLine(key.Pact, key.Record, journal.Line{
		Kind: journal.Received, System: system, Field: key.Field, Op: r.Op.ID(), Base: r.Op.Base.Pred, Stamp: r.Op.Stamp,
		Evidence: r.Op.Evidence, Binding: r.Op.Binding,
	})
}

// journalHold adds a journal line for the opening or closing of a hold.
func (t *step) journalHold(kind journal.Kind, h *Hold) {
	sys, ok := t.cfg.Systems[h.System]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: h.System, Field: h.Field, Op: h.Version, Code: h.Code, Binding: sys.Binding.Revision()}
	if kind == journal.Held {
		l.Note = h.Message
	}
	t.addJournalLine(sys.Binding.Pact(), h.Record, l)
}

// flushJournal stores the lines of this step.
func (t *step) flushJournal() error {
	for i := range t.lines {
		at := &t.lines[i]
		if err := journal.Add(t.tx, at.pact, at.record, t.now, at.lines); err != nil {
			return err
		}
	}
	return nil
}

// handleWoken does the periodic work.
func (t *step) handleWoken() error {
	for _, system := range slices.Sorted(maps.Keys(t.cfg.Systems)) {
		if err := t.advanceSweep(system); err != nil {
			return err
		}
	}
	if err := t.trimOutboxes(); err != nil {
		return err
	}
	if err := t.advanceRefRewrite(); err != nil {
		return err
	}
	return journal.Prune(t.tx, t.now-t.cfg.JournalRetentionOrDefault().Milliseconds(), journalPruneMax)
}
