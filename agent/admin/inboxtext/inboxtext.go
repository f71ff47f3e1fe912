// Package inboxtext turns the facts of an inbox item into the words that the console, the command line and
// notifications share. The sentences are in words.txt, and the labels of actions in actions.go.
//
// The texts quote values and names from systems and partners, so the caller must escape them. They never contain the
// agent's own message or an error code, which belong under "Technical details".
//
// Within agent, it may import admin and core/....
package inboxtext

import (
	"cmp"
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/dustin/go-humanize/english"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

//go:embed words.txt
var wordsFile string

// Text is the wording of an item.
type Text struct {
	// Headline says what happened. It has no final period.
	Headline string
	// Effect says what that affects, and Advice what to do. Each has whole sentences, or is empty.
	Effect, Advice string
	// First is the action to offer first, or 0 if the item has none to recommend.
	First adminv1.InboxAction
	// Button labels a link to the item, as in "Choose a title".
	Button string
}

// line is a line of words.txt.
type line struct {
	headline, effect, advice string
	first                    adminv1.InboxAction
}

var lines = sync.OnceValue(func() map[string]line {
	all := map[string]line{}
	for text := range strings.Lines(wordsFile) {
		cells := append(lists.Map(strings.Split(text, "|"), strings.TrimSpace), "", "", "", "")
		if cells[0] != "" && !strings.HasPrefix(cells[0], "#") {
			all[cells[0]] = line{cells[1], cells[2], cells[3], admin.ParseAction(cells[4])}
		}
	}
	return all
})

// Of returns the wording of an item.
func Of(item *adminv1.InboxItem) Text {
	l, _ := lineFor(item)
	text := Text{Headline: fill(l.headline, item), Effect: fill(cmp.Or(l.effect, defaultEffect(item)), item), Advice: fill(l.advice, item)}
	switch {
	case l.effect != "" && item.Severity == adminv1.InboxItem_SEVERITY_STOPPED:
		text.Effect = defaultEffect(item)
	case item.Severity == adminv1.InboxItem_SEVERITY_NONE && item.Kind != adminv1.InboxItem_KIND_PROBLEM:
		text.Advice = "Nothing needs to be done."
	}
	if slices.Contains(item.Actions, l.first) {
		text.First = l.first
	} else if len(item.Actions) > 0 && item.Actions[0] != admin.Acknowledge && item.Actions[0] != admin.Dismiss &&
		item.Kind != adminv1.InboxItem_KIND_APPROVAL { // neither answer is the safe one
		text.First = item.Actions[0]
	}
	text.Button = buttonFor(item)
	return text
}

func buttonFor(item *adminv1.InboxItem) string {
	switch {
	case item.Kind == adminv1.InboxItem_KIND_CREDENTIALS:
		return "Sign in again"
	case item.Kind == adminv1.InboxItem_KIND_PROPOSAL:
		return "Review the change"
	case item.Kind == adminv1.InboxItem_KIND_APPROVAL:
		return "Decide"
	case item.Kind == adminv1.InboxItem_KIND_CONFLICT, slices.Contains(item.Actions, admin.Pair):
		return "Choose " + some(1, FieldNoun(item.Field))
	case pact.FieldType(item.Field.GetType()).IsCollection() && item.Changes == 1:
		return "See the " + FieldNoun(item.Field)
	}
	return "See what to do"
}

// OfProblem returns the wording of a problem, for a caller that cannot get its item.
func OfProblem(p *adminv1.Problem) Text { return Of(admin.ProblemItem(p)) }

// OfHold returns the wording of one hold. system is the display name of its system.
func OfHold(h *adminv1.Hold, system string) Text {
	item := &adminv1.InboxItem{
		Kind: adminv1.InboxItem_KIND_CHANGE, Code: h.Code, System: &adminv1.InboxSystem{Title: system}, Outgoing: h.Outgoing, Records: 1, Changes: 1,
	}
	if name, _, _ := strings.Cut(h.Field, "/"); name != "" && !strings.HasPrefix(name, "~") {
		item.Field = &adminv1.InboxField{Label: strings.ReplaceAll(name, "_", " ")}
	}
	return Of(item)
}

// Delays reports whether a hold keeps a change from arriving, as opposed to one that a setting or a person has chosen.
func Delays(h *adminv1.Hold) bool {
	return h.Resolution == nil && !(&model.Hold{Code: h.Code, Quiet: h.Quiet}).IsIntended()
}

// WithoutValues returns a copy of item whose wording quotes nothing from a record.
func WithoutValues(item *adminv1.InboxItem) *adminv1.InboxItem {
	item = proto.CloneOf(item)
	item.Values, item.Example, item.Reason = nil, nil, ""
	return item
}

// lineFor returns the line of an item, and whether that is one for its code.
func lineFor(item *adminv1.InboxItem) (line, bool) {
	code := item.Code
	switch {
	case quota.IsLimit(code):
		code = "quota.*"
	case strings.HasPrefix(code, "overwritten") && item.Kind == adminv1.InboxItem_KIND_CONFLICT:
		code = "overwritten.*"
	case slices.Contains(item.Command, "--follow"):
		return lines()["*/drifted"], true
	}
	for _, variant := range variantsOf(item) {
		if l, ok := lines()[code+variant]; ok {
			return l, true
		}
	}
	switch {
	case item.Kind == adminv1.InboxItem_KIND_CHANGE && item.Outgoing:
		return lines()["*/out"], false
	case item.Kind == adminv1.InboxItem_KIND_CHANGE:
		return line{headline: "A change could not be written to {system}", advice: "Remove the cause that Technical details names, then retry."}, false
	case item.Severity == adminv1.InboxItem_SEVERITY_NONE:
		return line{headline: "A note about {system}"}, false
	}
	return line{headline: "{system} needs your attention", advice: "Technical details has the cause."}, false
}

// variantsOf returns the suffixes of the lines that fit an item, the best first.
func variantsOf(item *adminv1.InboxItem) (all []string) {
	fieldType := pact.FieldType(item.Field.GetType())
	if missing(item) != "" {
		all = append(all, "/missing")
	}
	if fieldType == pact.TypePerson && (item.Outgoing || item.Code == model.CodeInvalid) {
		all = append(all, "/person")
	}
	if fieldType.IsCollection() {
		all = append(all, "/entry")
	}
	if item.Grant != "" {
		all = append(all, "/grant")
	}
	if item.ForeignKey != "" {
		all = append(all, "/key")
	}
	if item.ReusedIds {
		all = append(all, "/reused")
	}
	if item.File {
		all = append(all, "/file")
	}
	if item.SentDeletes > 0 {
		all = append(all, "/sent")
	}
	if item.Statement {
		all = append(all, "/statement")
	}
	if item.Outgoing {
		all = append(all, "/out")
	}
	if item.Cause != "" {
		all = append(all, "/cause")
	}
	if item.Step.GetEnds() {
		all = append(all, "/ends")
	}
	if item.Step != nil {
		all = append(all, "/step")
	}
	return append(all, "")
}

func defaultEffect(item *adminv1.InboxItem) string {
	switch stopped := item.Severity == adminv1.InboxItem_SEVERITY_STOPPED; {
	case stopped && len(item.Pacts) == 1:
		return "This sync has stopped."
	case stopped && len(item.Pacts) == 0:
		return "All syncs have stopped."
	case stopped:
		return admin.Count(len(item.Pacts), "sync") + " have stopped."
	case item.Kind != adminv1.InboxItem_KIND_CHANGE:
		return ""
	case item.Severity == adminv1.InboxItem_SEVERITY_NONE:
		return "This affects {count}."
	}
	return "{count} {is/are} waiting."
}

var placeholder = regexp.MustCompile(`\{[^{}]*\}`)

// fill replaces the placeholders that words.txt describes. A sentence that begins with one is capitalized, unless that is a name.
func fill(template string, item *adminv1.InboxItem) string {
	var out strings.Builder
	done := 0
	for _, at := range placeholder.FindAllStringIndex(template, -1) {
		before, name := template[:at[0]], template[at[0]+1:at[1]-1]
		text, isName := expand(name, item)
		if !isName && (before == "" || strings.HasSuffix(before, ". ")) {
			text = Capitalize(text)
		}
		out.WriteString(template[done:at[0]] + text)
		done = at[1]
	}
	return strings.TrimSpace(out.String() + template[done:])
}

// expand returns the text for a placeholder, and whether that is a name whose case must stay.
func expand(name string, item *adminv1.InboxItem) (text string, isName bool) {
	noun := cmp.Or(item.Noun, "record")
	if fallback, ok := strings.CutPrefix(name, "value:"); ok {
		return cmp.Or(quoteAll(lists.Map(item.Values, (*adminv1.InboxValue).GetText)), fallback), false
	}
	if one, several, ok := strings.Cut(name, "/"); ok {
		return pick(item.Records, one, several), false
	}
	switch name {
	case "system":
		return cmp.Or(item.System.GetTitle(), item.Subject, "Entente"), true
	case "other":
		return cmp.Or(item.Other.GetTitle(), "the other side"), item.Other != nil
	case "partner":
		if item.Step != nil {
			return item.Step.Site, true
		}
		site, _, _ := strings.Cut(item.Instance, "/")
		return cmp.Or(item.Other.GetTitle(), site, "a partner"), item.Other != nil || site != ""
	case "when":
		return onDay(item.Step), true
	case "why":
		return quoteReason(item.Step), true
	case "proposal":
		return describeProposal(item.Step), false
	case "cause":
		return Excerpt(item.Cause, maxCause), true
	case "target", "from":
		if name == "from" && len(item.Values) > 0 { // it only completes the fallback of a value
			return "", false
		}
		if item.Outgoing == (name == "target") {
			return expand("other", item)
		}
		return expand("system", item)
	case "instance":
		return item.Instance, true
	case "field":
		return FieldNoun(item.Field), false
	case "noun":
		return noun, false
	case "nouns":
		return english.PluralWord(0, noun, ""), false
	case "some":
		return some(item.Records, noun), false
	case "count":
		return admin.Count(item.Records, noun), false
	case "entries":
		return some(item.Changes, FieldNoun(item.Field)), false
	case "changes":
		return admin.Count(item.Changes, "change"), false
	case "sent":
		return admin.Count(item.SentDeletes, noun), false
	case "key":
		if item.ForeignKey == "*" {
			return "any foreign key", false
		}
		return cmp.Or(item.ForeignKey, "a foreign key"), true
	case "grant":
		return item.Grant, true
	case "missing":
		return missing(item), true
	}
	return "{" + name + "}", true // a test finds it
}

func pick(n uint32, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// FieldNoun returns the label of a field, or the word for one entry of a collection.
func FieldNoun(f *adminv1.InboxField) string {
	switch pact.FieldType(f.GetType()) {
	case pact.TypeComments:
		return "comment"
	case pact.TypeWorklogs:
		return "worklog"
	case pact.TypeAttachments:
		return "file"
	}
	if endsInPreposition.MatchString(f.GetLabel()) {
		return "value of “" + f.Label + "”"
	}
	return cmp.Or(f.GetLabel(), "content")
}

// endsInPreposition matches labels such as "created at", which cannot stand in a sentence as a noun.
var endsInPreposition = regexp.MustCompile(`(?i) (at|by|for|from|in|of|on|to)$`)

func missing(item *adminv1.InboxItem) string {
	return quoteAll(lists.Map(item.Values, (*adminv1.InboxValue).GetMissing))
}

// quoteAll quotes the first two different texts that are not empty.
func quoteAll(texts []string) string {
	var quoted []string
	for _, text := range texts {
		if text != "" {
			quoted = lists.Add(quoted, "“"+Excerpt(text, maxQuoted)+"”")
		}
	}
	if len(quoted) > 2 {
		return quoted[0] + ", " + quoted[1] + " and others"
	}
	return strings.Join(quoted, " and ")
}

// These limit the characters of a value and of a cause in a headline.
const (
	maxQuoted = 60
	maxCause  = 160
)

// Excerpt returns text on one line. It shortens that to at most limit characters, if possible between two words.
func Excerpt(text string, limit int) string {
	runes := []rune(strings.Join(strings.Fields(text), " "))
	if len(runes) <= limit {
		return string(runes)
	}
	short := string(runes[:limit-1])
	if i := strings.LastIndex(short, " "); i > len(short)/2 {
		short = short[:i]
	}
	return short + "…"
}

// Capitalize returns text with its first letter in upper case.
func Capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// some is like Count, but has an article for one.
func some(n uint32, noun string) string {
	switch {
	case n == 0: // a problem that does not count its records
		return "some " + english.PluralWord(0, noun, "")
	case n > 1:
		return admin.Count(n, noun)
	case strings.ContainsAny(noun[:1], "aeio"):
		return "an " + noun
	}
	return "a " + noun
}
