package setup

import (
	"bytes"
	"cmp"
	"context"
	"html/template"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer/html"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// directionNone is the value of the button that stops syncing a field.
const directionNone = "none"

// previewData is the third step.
type previewData struct {
	*adminv1.PreviewCopyResponse
	*startBar
	Sync *display.Sync
	// From and To are the sides of the original and of its copy. To has only a title if it is a partner's.
	From, To display.Side
	// EmptyRows are the fields that sync, but have no value in this example. They are not in Rows.
	EmptyRows []*adminv1.PreviewRow
	// Back is the address of the second step, or "" if that cannot show the choices.
	Back string
	// Example counts from 1.
	Example uint32
	// Failure says why no record can be shown, in the agent's words.
	Failure string
	// Warnings are about what may leave. They change with the directions of the fields.
	Warnings []string
	// Failed has the checks that have failed, and Notes whatever else the user should know before the start.
	Failed, Notes []checkLine
}

// preview is the third step. Its arrows change a field and show the result, and its last button starts the sync.
func (p *pages) preview(r *web.Request) (web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.Query("sync"))
	switch {
	case err != nil:
		return nil, err
	case len(s.Sides) == 0:
		return web.Redirect(web.URL("/setup/connect", "sync", s.Name), ""), nil
	case !s.Pending():
		return web.RedirectWith(s.Path(), web.ToneInfo, "This sync has already been started."), nil
	}
	form := r.Submitted()
	edit := readEdit(form, s.Name)
	if edit != nil {
		_, err := p.api.ApplyChange(r.Ctx, edit)
		form.SetError(err)
	}
	d := &previewData{Sync: s}
	if d.startBar, err = p.newStartBar(r, s); err != nil {
		return nil, err
	}
	choices := d.Proposal.Choices
	if partner := choices.GetPartner(); partner != "" && r.Query("partner") == "" && r.Header.Get("HX-Request") == "" && !r.Posted {
		return web.Redirect(s.FieldsPath(partner), ""), nil // the pages that follow take it from the address
	}
	if canGoBack(choices) && !wasStarted(s) {
		d.Back = web.URL("/setup/connect", "setup", s.Name)
	}
	if r.Posted && edit == nil {
		if next := p.start(r, s, d.startBar); next != nil {
			return next, nil
		}
	}
	example, _ := strconv.ParseUint(r.Query("example"), 10, 16) // anything else shows the first
	d.Example = uint32(max(example, 1))
	if d.PreviewCopyResponse, err = p.api.PreviewCopy(r.Ctx, &adminv1.PreviewCopyRequest{Pact: s.Name, Example: d.Example - 1}); err != nil {
		d.PreviewCopyResponse, d.Failure = &adminv1.PreviewCopyResponse{}, web.ErrorText(err)
	}
	d.From, d.To = d.sideOf(d.Original, r), d.sideOf(d.Copy, r)
	d.arrangeRows()
	d.Warnings = lists.Map(d.Proposal.Warnings, d.withNames)
	if r.Header.Get("HX-Request") == "" { // otherwise the page keeps the checks that it has
		if err := p.addChecks(r.Ctx, d); err != nil {
			return nil, err
		}
	}
	return p.views.Page("preview.html", d.title(), d).WithForm(form), nil
}

// readEdit returns the change that one of the preview's arrows or its list of types asks for, or nil.
func readEdit(form *web.Form, sync string) *adminv1.SyncChange {
	change, system := &adminv1.SyncChange{Pact: sync}, form.Get("system")
	field := &adminv1.FieldEdit{Record: form.Get("record"), Field: form.Get("field"), Choices: []*adminv1.FieldEdit_Choice{{System: system}}}
	switch direction := form.Get("direction"); {
	case form.Values.Has("type"):
		edit := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_CREATE_VALUE, Key: field.Field, Value: form.Get("type")}
		change.Bindings = []*adminv1.BindingEdit{{System: system, Edits: []*adminv1.DraftEdit{edit}}}
		return change
	case direction == "":
		return nil
	case direction == directionNone:
		field.Kind, field.Choices = adminv1.FieldEdit_KIND_REMOVE, nil
	default:
		field.Kind, field.Direction = adminv1.FieldEdit_KIND_DIRECTION, direction
	}
	change.Fields = []*adminv1.FieldEdit{field}
	return change
}

// sideOf returns the side that has a record, or else one that stands for the partners.
func (d *previewData) sideOf(record *adminv1.PreviewedRecord, r *web.Request) display.Side {
	for _, side := range d.Sync.Sides {
		if side.Has(record.GetSystem()) {
			return side
		}
	}
	return display.Side{Title: cmp.Or(display.Join(d.Sync.Partners), r.Query("partner"), "your partner")}
}

// maxEmptyRows is the most empty fields that are shown among the others.
const maxEmptyRows = 2

// arrangeRows puts a chat's message first, and folds the empty fields away if there are many.
func (d *previewData) arrangeRows() {
	if isMessage := func(row *adminv1.PreviewRow) bool {
		return row.Field == "" && row.Kind == adminv1.PreviewRow_KIND_FIELD
	}; d.isChat {
		d.Rows = slices.Concat(lists.Filter(d.Rows, isMessage), lists.Without(d.Rows, isMessage))
	}
	isEmpty := func(row *adminv1.PreviewRow) bool {
		return row.Kind == adminv1.PreviewRow_KIND_FIELD && !row.ReturnsAsNote && row.Original.GetText()+row.Copy.GetText() == "" &&
			len(row.Original.GetChoices())+len(row.Copy.GetChoices()) == 0
	}
	if empty := lists.Filter(d.Rows, isEmpty); d.Examples > 0 && len(empty) > maxEmptyRows && len(empty) < len(d.Rows) {
		d.Rows, d.EmptyRows = lists.Without(d.Rows, isEmpty), empty
	}
}

func (d *previewData) title() string {
	switch {
	case d.Examples == 0:
		return "Here’s what will sync"
	case d.To.Connection == nil:
		return "Here’s exactly what " + d.To.Title + " will get"
	}
	return "Here’s how your " + english.PluralWord(0, d.Original.Noun, "") + " will look in " + d.To.Title
}

// addChecks runs the checks of the sync's systems, and sets d.Failed and d.Notes.
func (p *pages) addChecks(ctx context.Context, d *previewData) error {
	resp, err := p.api.CheckSetup(ctx, &adminv1.CheckSetupRequest{Pact: d.Sync.Name})
	if err != nil {
		return err
	}
	notes := d.Proposal.SetupNotes
	for _, note := range slices.Concat(notes, display.Except(d.Proposal.Notes, notes)) {
		d.Notes = append(d.Notes, checkLine{Tone: web.ToneInfo, Text: web.Sentence(d.withNames(note))})
	}
	for _, c := range resp.Checks {
		if line := newCheckLine(d.Sync.Names, c); c.Severity == problem.Critical {
			d.Failed = append(d.Failed, line)
		} else if c.Severity == problem.Warning {
			d.Notes = append(d.Notes, line)
		}
	}
	return nil
}

// withNames returns a note or a warning of the proposal with the names of its systems and syncs.
func (d *previewData) withNames(text string) string {
	return cmp.Or(d.Sync.Names.Phrase(d.Proposal.Phrases[text]), text)
}

// checkLine is the result of a check. Next is what to do about it, and Detail has the agent's own words. Both may be empty.
type checkLine struct {
	Tone               web.Tone
	Text, Next, Detail string
}

// newCheckLine describes a check, after the name of its subject.
func newCheckLine(n *names.Names, c *adminv1.Problem) checkLine {
	line := checkLine{Text: web.Sentence(n.Message(c)), Next: web.Sentence(c.Remedy), Detail: display.CheckDetail(c), Tone: map[adminv1.Problem_Severity]web.Tone{
		problem.Passed: web.ToneOK, problem.Info: web.ToneInfo, problem.Skipped: web.ToneWait,
		problem.Warning: web.ToneWarn, problem.Critical: web.ToneBad,
	}[c.Severity]}
	if c.Subject != "" {
		line.Text = strings.TrimSuffix(n.Labeled(c), ".") + "."
	}
	return line
}

// Previous returns the number of the example before this one, or 0.
func (d *previewData) Previous() uint32 { return d.Example - 1 }

// Next returns the number of the example after this one, or 0.
func (d *previewData) Next() uint32 { return (d.Example + 1) % (max(d.Examples, d.Example) + 1) }

var markdown = goldmark.New(goldmark.WithExtensions(extension.Strikethrough, extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignNone))),
	goldmark.WithRendererOptions(html.WithHardWraps()))

// inertTags has the tags that must not act in a record's text, with their replacements. Anybody may have written that
// text, so its links lead nowhere, its pictures are not loaded, and its headings are not those of the page.
var inertTags = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`<(/?)a\b[^>]*>`), "<${1}u>"},
	{regexp.MustCompile(`<img src="[^"]*" alt="([^"]*)"[^>]*>`), `<span class="tag">Picture $1</span>`},
	{regexp.MustCompile(`<(/?)h\d>`), "<${1}header>"},
	{regexp.MustCompile(`<table>`), `<table><caption class="sr-only">Table</caption>`},
}

// renderMarkdown shows the formatted text of a record. It omits raw HTML.
func renderMarkdown(text string) (template.HTML, error) {
	var out bytes.Buffer
	if err := markdown.Convert([]byte(text), &out); err != nil {
		return "", err
	}
	page := out.String()
	for _, tag := range inertTags {
		page = tag.pattern.ReplaceAllString(page, tag.replacement)
	}
	return template.HTML(page), nil
}
