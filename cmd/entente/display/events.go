package display

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The most characters of a value within a sentence, and of a quote below one.
const (
	maxValueRunes = 80
	maxQuoteRunes = 200
)

// Sentence is something that happened to a record, in the words of its systems.
type Sentence struct {
	At *timestamppb.Timestamp
	// Text is a whole sentence. Quote is the beginning of the comment or the value that it is about, or "".
	Text, Quote string
	// From is the copy in which it happened, and To the copy that it concerns besides. To may be nil.
	From, To *adminv1.SystemCopy
	// Stuck means that the change has not reached To, or was replaced.
	Stuck bool
	// Op identifies the edit, if it was one.
	Op string

	// subject is the label of the field.
	subject string
}

// eventWords has the wording of the events that are no ordinary edits, by their code or else by their kind.
var eventWords = map[string]string{
	"conflict":          "Both sides changed the {field} at once. The edit in {place} was replaced.",
	"conflict.restored": "The {field} that had been replaced was restored.",
	"conflict.merged":   "Two edits of the {field} were combined.",
	"undone":            "An edit of the {field} was undone.",
	"unsent":            "The {field} of {from} changed, which does not sync back.",
	"kept_local":        "An automation changed the {field} of {from}, which was not sent.",
	"overruled":         "The {field} of {from} changed, but the unsubscribe stays.",
	"overwritten":       "The {field} of {from} was overwritten.",
	"refused":           "An edit of the {field} was not accepted.",
	"left_scope":        "{from} no longer meets the conditions, so it does not sync.",
	"reentered_scope":   "{from} meets the conditions and syncs again.",
	"deleted_elsewhere": "The deletion was applied to {from}.",
	"linked":            "{from} was linked.",
	"unlinked":          "{from} was unlinked.",

	"person.unidentified": "The {field} of {from} changed to a person whom Entente cannot identify.",
}

// story has what is known about one record.
type story struct {
	names  *names.Names
	record *adminv1.SharedRecord
	*adminv1.TraceRecordResponse
	// copies are those of the record at the time of the event that is being described.
	copies []*adminv1.SystemCopy
	// byOp has the events that concern each version, in order.
	byOp map[string][]*adminv1.TraceEvent
}

// History returns the sentences for a record's trace, newest first. The trace must have the fields of the copies.
// The journal has no values, so only the latest edit of a field names its value.
func History(n *names.Names, record *adminv1.SharedRecord, trace *adminv1.TraceRecordResponse) (all []Sentence) {
	s := &story{names: n, record: record, TraceRecordResponse: trace, byOp: map[string][]*adminv1.TraceEvent{}}
	var begun *timestamppb.Timestamp
	for _, e := range trace.GetEvents() {
		s.byOp[e.Version.GetOp()] = append(s.byOp[e.Version.GetOp()], e)
		if begun == nil || e.Kind == "shared" || e.Kind == "created" {
			begun = e.At
		}
	}
	copies := copiesAtEvents(record.GetCopies(), trace.GetEvents())
	for i, e := range trace.GetEvents() {
		s.copies = copies[i]
		isFirstValue := e.Kind != "version" && e.Base == "" && !s.isEntry(e) && !e.At.AsTime().After(begun.AsTime())
		one := s.describe(e, isFirstValue)
		// The elements of a set are edited together, and so are the fields that a system keeps in one.
		last := len(all) - 1
		isRepeated := last >= 0 && one.Op != "" && all[last].subject == one.subject && all[last].From == one.From && all[last].At.AsTime().Equal(e.At.AsTime())
		if one.Text != "" && !isRepeated {
			all = append(all, one)
		}
	}
	slices.Reverse(all)
	return all
}

// copiesAtEvents returns the copies that a record had at each of its events, which are in the order of time. A copy that has
// been unlinked since has the number that it had, or none if that is unknown.
func copiesAtEvents(present []*adminv1.SystemCopy, events []*adminv1.TraceEvent) [][]*adminv1.SystemCopy {
	all, copies := make([][]*adminv1.SystemCopy, len(events)), present
	for i, e := range slices.Backward(events) {
		// A partner reports only its present number, and a later report replaces it.
		site, system, isNumber := crdt.Field(e.Field).NumberOf()
		at := slices.IndexFunc(copies, func(c *adminv1.SystemCopy) bool {
			if IsLocal(c) {
				return e.Kind == "unlinked" && c.System == e.System
			}
			return e.Kind == "received" && e.Base != "" && isNumber && c.Site == string(site) && c.System == system
		})
		if at >= 0 {
			copies = slices.Clone(copies)
			copies[at] = &adminv1.SystemCopy{Site: copies[at].Site, System: copies[at].System, State: copies[at].State, Number: e.Number}
		}
		all[i] = copies
	}
	return all
}

// describe returns a sentence without a text for an event that is only a technical detail. The first values of a record are
// part of its creation.
func (s *story) describe(e *adminv1.TraceEvent, isFirstValue bool) Sentence {
	one := Sentence{At: e.At, From: s.copyOf(e.System, e.Version.GetSite())}
	text, value := eventWords[e.Kind], e.Version.GetValue()
	switch e.Kind {
	case "shared", "created":
		text = s.describeCreation(e, &one)
	case "conflict":
		one.From, one.Stuck, one.Quote = s.copyOf(s.find(e, "edited").GetSystem(), e.Version.GetSite()), true, PlainText(value.GetText(), maxQuoteRunes)
	case "left_scope", "linked", "unlinked":
		if e.System == "" { // a merge, or the report of a partner; the record's state has both
			text = ""
		}
	case "edited", "received", "version":
		switch {
		case value.GetKind() == adminv1.FieldValue_KIND_DELETED && !s.isEntry(e):
			text = "{from} was deleted."
		case value.GetKind() == adminv1.FieldValue_KIND_DELETED:
			text = "A {field} on {from} was deleted."
		case e.Lifecycle, strings.HasPrefix(e.Field, "~"), isFirstValue, s.find(e, "undone") != nil:
		case s.isEntry(e):
			text = s.describeEntry(e, &one)
		default:
			one.Op = e.Version.GetOp()
			text = cmp.Or(eventWords[e.Code], s.describeEdit(e, &one))
		}
	case "undone":
		one.Op = e.Version.GetOp()
	}
	one.subject = s.label(e, one.From)
	// Values and names are replaced in one pass, so that their own braces mean nothing.
	one.Text = strings.NewReplacer(
		"{from}", s.refer(one.From), "{to}", s.refer(one.To), "{place}", Place(s.names, one.From),
		"{field}", one.subject, "{who}", person(e), "{value}", s.valueIn(one.From, e), "{result}", s.valueIn(one.To, e),
	).Replace(text)
	if strings.HasPrefix(text, "{from}") && Number(one.From) == "" { // a number keeps its case
		one.Text = inboxtext.Capitalize(one.Text)
	}
	return one
}

func (s *story) describeCreation(e *adminv1.TraceEvent, one *Sentence) string {
	shared := lists.FindBy(s.Events, (*adminv1.TraceEvent).GetKind, "shared")
	switch {
	case e.Kind == "created":
		one.From, one.To = s.copyOf(shared.GetSystem(), lists.FindBy(s.Events, (*adminv1.TraceEvent).GetKind, "received").GetVersion().GetSite()), one.From
	case lists.ContainsBy(s.Events, (*adminv1.TraceEvent).GetKind, "created"):
		return ""
	default:
		if one.To = s.other(one.From); one.To.GetNumber() == "" {
			return "{from} was shared."
		}
	}
	if IsLocal(one.From) && s.names.Side(one.From.System).Mappings[0].Template == "escalate-from" {
		return "{from} was escalated as {to}."
	}
	return "{from} was copied as {to}."
}

func (s *story) describeEntry(e *adminv1.TraceEvent, one *Sentence) string {
	text := "A {field} on {from}"
	if person(e) != "" {
		text = "{who}’s {field} on {from}"
	}
	if s.field("", e.Field).GetType() != string(pact.TypeAttachments) {
		one.Quote = PlainText(e.Version.GetValue().GetText(), maxQuoteRunes)
	} else if e.Version.GetValue() != nil {
		text = "The file {value} on {from}"
	}
	one.To = s.other(one.From)
	target := s.field(one.To.GetSystem(), e.Field)
	switch arrived := IsLocal(one.To) && slices.Contains(target.GetEntries(), e.Part); {
	case e.Base != "":
		return text + " was edited."
	case arrived && target.Hides && target.Type == string(pact.TypeComments):
		return text + " was added to {to} as an internal note."
	case arrived:
		return text + " was added to {to}."
	case slices.ContainsFunc(s.record.Holds, func(h *adminv1.Hold) bool { return strings.HasPrefix(h.Record, e.Part) }):
		one.Stuck = true
		return text + " has not reached {to}."
	}
	return text + " was shared."
}

func (s *story) describeEdit(e *adminv1.TraceEvent, one *Sentence) string {
	text := "The {field} of {from} changed"
	if person(e) != "" {
		text = "{who} changed the {field} of {from}"
	}
	value := s.valueIn(one.From, e)
	if value != "" {
		text += " to {value}"
	}
	written, held := s.find(e, "confirmed"), s.find(e, "held")
	one.To = s.other(one.From)
	if at := cmp.Or(written, held); at != nil {
		one.To = s.copyOf(at.System, "")
	}
	switch result := s.valueIn(one.To, e); {
	case written == nil && held != nil:
		one.Stuck = true
		return text + ", which has not reached {to}."
	case written == nil && IsLocal(one.To) && s.field(one.To.System, e.Field) == nil && e.Field != "status_name":
		return "" // the other side does not sync this field, and gets no note about it
	case written == nil:
		return text + "."
	case result != "" && !strings.EqualFold(result, value):
		return text + ", so {to} now has {result}."
	}
	return text + ", and {to} was updated."
}

// find returns the event of a kind that concerns the same version as e, or nil.
func (s *story) find(e *adminv1.TraceEvent, kind string) *adminv1.TraceEvent {
	if e.Version == nil {
		return nil
	}
	return lists.FindBy(s.byOp[e.Version.Op], (*adminv1.TraceEvent).GetKind, kind)
}

// field returns a field in a system, or in any system if that is "". It returns nil if there is none.
func (s *story) field(system, name string) *adminv1.FieldInCopy {
	return lists.Find(s.CopyFields, func(f *adminv1.FieldInCopy) bool { return f.Field == name && (system == "" || f.System == system) })
}

func (s *story) isEntry(e *adminv1.TraceEvent) bool {
	return pact.FieldType(s.field("", e.Field).GetType()).IsCollection()
}

// copyOf returns the copy in one of the agent's systems or, if system is "", the copy at a site.
func (s *story) copyOf(system, site string) *adminv1.SystemCopy {
	found := lists.Find(s.copies, func(c *adminv1.SystemCopy) bool {
		return IsLocal(c) && c.System == system || system == "" && c.Site == site
	})
	if system != "" {
		return cmp.Or(found, &adminv1.SystemCopy{System: system, State: adminv1.SystemCopy_STATE_NOT_LINKED})
	}
	return cmp.Or(found, &adminv1.SystemCopy{Site: site})
}

// other returns the first copy besides c, or nil.
func (s *story) other(c *adminv1.SystemCopy) *adminv1.SystemCopy {
	return lists.Find(s.copies, func(other *adminv1.SystemCopy) bool { return other != c })
}

// refer names a copy by its number. It adds the place if that is a partner, or if the numbers of two sides look alike.
func (s *story) refer(c *adminv1.SystemCopy) string {
	switch number := Number(c); {
	case number == "":
		return "the copy in " + Place(s.names, c)
	case !IsLocal(c):
		return number + " at " + c.Site
	case number == Number(s.other(c)), number[0] == '#' && strings.HasPrefix(Number(s.other(c)), "#"):
		return number + " in " + Place(s.names, c)
	default:
		return number
	}
}

// label returns the name of an event's field within a sentence, as the system of c has it.
func (s *story) label(e *adminv1.TraceEvent, c *adminv1.SystemCopy) string {
	f := cmp.Or(s.field(c.System, e.Field), s.field("", e.Field))
	label := inboxtext.FieldNoun(&adminv1.InboxField{Type: f.GetType(), Label: f.GetLabel()})
	if lower := strings.ToLower(label); label == inboxtext.Capitalize(lower) { // otherwise it is a name, such as "External ID"
		return lower
	}
	return label
}

// valueIn returns the value of an edit as the system of c shows it, or "" if that is unknown or is no short text.
func (s *story) valueIn(c *adminv1.SystemCopy, e *adminv1.TraceEvent) string {
	value, fieldType := e.Version.GetValue(), pact.FieldType(s.field("", e.Field).GetType())
	if local := s.field(c.GetSystem(), e.Field); IsLocal(c) && local.GetValue() != nil && local.Op == e.Version.GetOp() {
		value = local.Value
	} else if IsLocal(c) && value.GetChoice() { // the system has another name for it
		return ""
	}
	text := inboxtext.Excerpt(ValueText(value), maxValueRunes)
	switch {
	case text == "", fieldType == pact.TypeRichText, e.Part != "" && fieldType != pact.TypeAttachments:
		return ""
	case fieldType == pact.TypeEnum, e.Field == "status_name":
		return text
	}
	return "“" + text + "”"
}

// person returns who made an edit, or "" if the system has given no name, or only the ID of an account.
// What a system changes during Entente's own write has no author either.
func person(e *adminv1.TraceEvent) string {
	name := cmp.Or(e.Author, e.By)
	if name == "a rule of the system" || e.Author == "" && strings.ContainsAny(name, "0123456789") && !strings.Contains(name, "@") {
		return ""
	}
	return inboxtext.Excerpt(name, maxValueRunes)
}
