package records

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const entriesPerPage = 50

// entry is one item of a timeline: an edit together with its writes, a conflict, or another event.
type entry struct {
	Event *adminv1.TraceEvent
	At    *timestamppb.Timestamp
	Tone  web.Tone
	Text  string
	Note  string
	// IsEdit means that the event's version is a new value. Old is the value before, if it is known.
	IsEdit, CanUndo bool
	Old             *adminv1.FieldValue
	// Winner is the version against which the event's version lost a conflict.
	Winner, Loser *adminv1.FieldVersion
	// Unidentified means that the edit's person could not be sent.
	Unidentified bool
	// Lost means that the edit lost a conflict.
	Lost   bool
	Writes []*write
	// Timing describes the source and the precision of an edit's time.
	Timing string
}

// write is one attempt to write an edit to a system.
type write struct {
	System, Outcome, Calls string
	Tone                   web.Tone
	// Revision identifies the mapping that was applied.
	Revision string
}

func (p *pages) timeline(r *web.Request) (web.Response, error) {
	record, err := p.api.ExplainRecord(r.Ctx, &adminv1.ExplainRecordRequest{Pact: r.Get("pact"), Record: r.Get("record")})
	if err != nil {
		return nil, err
	}
	trace, err := p.api.TraceRecord(r.Ctx, &adminv1.TraceRecordRequest{Pact: record.Record.Pact, Record: record.Record.Record, Field: r.Get("field")})
	if err != nil {
		return nil, err
	}
	data := struct {
		*adminv1.ExplainRecordResponse
		Trace                 *adminv1.TraceRecordResponse
		Row                   *fieldRow
		Options               []web.Option
		Entries               []*entry
		Next                  string
		NeedsField, HubFailed bool
	}{
		ExplainRecordResponse: record, Trace: trace, Options: []web.Option{{Label: "All fields"}},
		NeedsField: trace.History == adminv1.TraceRecordResponse_HISTORY_NEEDS_FIELD, HubFailed: trace.History == adminv1.TraceRecordResponse_HISTORY_FAILED,
	}
	undoable := map[string]bool{}
	for _, f := range record.Fields {
		data.Options = append(data.Options, web.Option{Value: f.Field, Label: label(f.Field)})
		if f.Field == r.Get("field") {
			data.Row = new(explain(web.Names(r.Ctx), f))
		}
		for _, e := range slices.Concat(f.Parts, []*adminv1.TraceEvent{f.Current}) {
			undoable[e.GetVersion().GetOp()] = record.KeepsHistory && f.Shape != adminv1.ExplainFieldResponse_SHAPE_COLLECTION
		}
	}
	entries := buildTimeline(web.Names(r.Ctx), trace.Events)
	skip, _ := strconv.Atoi(r.Get("page")) // 0 for the first page
	skip = min(max(skip, 0), len(entries))
	if data.Entries = entries[skip:]; len(data.Entries) > entriesPerPage {
		data.Entries, data.Next = data.Entries[:entriesPerPage], strconv.Itoa(skip+entriesPerPage)
	}
	for _, e := range data.Entries {
		e.CanUndo = e.IsEdit && undoable[e.Event.Version.Op]
	}
	return p.views.Page("timeline.html", "Timeline of "+recordName(record.Record), data).WithForm(r.Form), nil
}

// timelineBuilder folds the events of a trace into entries.
type timelineBuilder struct {
	names    *names.Names
	entries  []*entry
	versions map[string]*adminv1.FieldVersion // by op
	edits    map[string]*entry                // by op
	latest   map[[2]string]*entry             // the latest edit, by field and part
	losers   map[string]bool                  // the ops that lost a conflict
	writes   map[uint64][]*write              // by the write's number
}

// buildTimeline returns the entries for events, newest first.
func buildTimeline(n *names.Names, events []*adminv1.TraceEvent) []*entry {
	b := &timelineBuilder{
		versions: map[string]*adminv1.FieldVersion{}, edits: map[string]*entry{}, latest: map[[2]string]*entry{},
		names: n, losers: map[string]bool{}, writes: map[uint64][]*write{},
	}
	for _, e := range events {
		if op := e.Version.GetOp(); op != "" && b.versions[op].GetValue() == nil {
			b.versions[op] = e.Version
		}
		if e.Kind == "conflict" {
			b.losers[e.Version.GetOp()] = true
		}
	}
	for _, e := range events {
		if v := b.versions[e.Version.GetOp()]; v != nil && e.Kind == "edited" {
			v.System = e.System
		}
	}
	for _, e := range events {
		b.add(e)
	}
	// Events are ordered by when the agent saw them, but an edit is shown at the time that it was made.
	slices.SortStableFunc(b.entries, func(a, b *entry) int { return a.At.AsTime().Compare(b.At.AsTime()) })
	slices.Reverse(b.entries)
	return b.entries
}

func (b *timelineBuilder) add(e *adminv1.TraceEvent) {
	edit := b.edits[e.Version.GetOp()]
	switch {
	case e.Kind == "accepted":
	case e.Kind == "edited", e.Kind == "received", e.Kind == "version":
		b.addEdit(e)
	case e.Kind == "undone" && edit != nil:
		edit.Text, edit.Note = origin(b.names, 0, e), "By "+e.Note
	case e.Kind == "writing":
		b.addWrite(e, cmp.Or(edit, b.latest[[2]string{e.Field, e.Part}]))
	case e.Kind == "called":
		for _, w := range b.writes[e.Write] {
			w.Calls = e.Note
		}
	case e.Kind == "failed" && b.writes[e.Write] != nil, e.Kind == "in_doubt" && b.writes[e.Write] != nil:
		for _, w := range b.writes[e.Write] {
			w.Tone, w.Outcome = web.ToneBad, strings.TrimSuffix(display.Event(e.Kind)+": "+failure(e), ": ")
		}
	case e.Kind == "confirmed" && edit != nil:
		for _, w := range slices.Backward(edit.Writes) {
			if w.System == e.System {
				w.Tone, w.Outcome = web.ToneOK, "written and read back"
				break
			}
		}
	case e.Kind == "unchanged" && edit != nil:
		edit.Writes = append(edit.Writes, &write{System: e.System, Tone: web.ToneOK, Outcome: display.Event(e.Kind), Revision: e.Binding})
	case e.Kind == "conflict":
		winner := cmp.Or(b.versions[e.Base], &adminv1.FieldVersion{Op: e.Base})
		loser := cmp.Or(b.versions[e.Version.GetOp()], e.Version)
		b.entries = append(b.entries, &entry{Event: e, At: e.At, Tone: web.ToneWarn, Text: "Two sides changed the field at the same time", Winner: winner, Loser: loser})
	default:
		b.addEvent(e)
	}
}

// failure returns the system's message for a failed write, or "".
func failure(e *adminv1.TraceEvent) string {
	if e.Code == "" { // the note is the kind of write
		return ""
	}
	return e.Note
}

func (b *timelineBuilder) addEdit(e *adminv1.TraceEvent) {
	deleted := e.Version.GetValue().GetKind() == adminv1.FieldValue_KIND_DELETED
	if e.Version == nil || (strings.HasPrefix(e.Field, "~") || e.Lifecycle) && !deleted {
		return // Entente's own registers, such as links
	}
	edit := &entry{
		Event: e, At: cmp.Or(e.Version.At, e.At), Tone: web.ToneInfo, IsEdit: !deleted, Text: origin(b.names, adminv1.ExplainFieldResponse_SHAPE_SCALAR, e),
		Timing: strings.TrimSpace(display.TimeSource(e) + display.Uncertainty(e)), Lost: b.losers[e.Version.Op],
	}
	if e.Code == codeUnidentified {
		edit.Tone, edit.Unidentified = web.ToneWarn, true
	}
	if e.Part != "" && e.Code == "" { // a comment, or an element of a set
		edit.Text = "Changed " + author(b.names, e)
	}
	place := [2]string{e.Field, e.Part}
	if deleted {
		edit.Text = "Deleted " + author(b.names, e)
	} else if previous := b.latest[place]; e.Code == "conflict.restored" && previous != nil {
		edit.Old = b.versions[previous.Event.Version.Op].Value // its base is the restored value itself
	} else {
		edit.Old = b.versions[e.Base].GetValue()
	}
	b.entries, b.edits[e.Version.Op] = append(b.entries, edit), edit
	if !edit.Lost {
		b.latest[place] = edit
	}
}

// addWrite adds a write to the entry of its edit, which may be nil.
func (b *timelineBuilder) addWrite(e *adminv1.TraceEvent, edit *entry) {
	if edit == nil {
		edit = &entry{Event: e, At: e.At, Text: "Sent to " + b.names.System(e.System), IsEdit: e.Version.GetValue() != nil}
		b.entries = append(b.entries, edit)
		if op := e.Version.GetOp(); op != "" {
			b.edits[op] = edit
		}
	}
	w := &write{System: e.System, Tone: web.ToneInfo, Outcome: "write sent", Revision: e.Binding}
	edit.Writes, b.writes[e.Write] = append(edit.Writes, w), append(b.writes[e.Write], w)
}

func (b *timelineBuilder) addEvent(e *adminv1.TraceEvent) {
	item := &entry{Event: e, At: e.At, Text: web.Heading(display.Event(e.Kind)), Note: web.Sentence(e.Note)}
	switch e.Kind {
	case "linked", "unlinked":
		item.Text, item.Note = strings.TrimSuffix(item.Note, "."), ""
	case "held", "refused", "failed", "in_doubt":
		item.Tone, item.Note = web.ToneBad, cmp.Or(item.Note, meaning(e.Code))
	case "shared", "created", "hold_closed", "resolved":
		item.Tone = web.ToneOK
	default:
		item.Note = cmp.Or(item.Note, meaning(e.Code))
	}
	if e.System != "" {
		item.Text += " (" + b.names.System(e.System) + ")"
	}
	b.entries = append(b.entries, item)
}
