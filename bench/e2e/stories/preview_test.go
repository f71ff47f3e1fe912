package stories

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yuin/goldmark"
	"google.golang.org/protobuf/encoding/prototext"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The tests of the preview set up a sync as the console does, take the preview, start the sync, and compare the preview
// with what the other system then has. They read that system without Entente's code.

// waiting is a sync that has not been started.
type waiting struct {
	*story
	api  *admin.API
	pact string
}

// side returns a system as a side of a new sync.
func (at *site) side(template string) *adminv1.SetupSide {
	side := &adminv1.SetupSide{Connection: at.Connector, Template: template}
	if _, scope, ok := strings.Cut(at.nameAndScope(), ":"); ok {
		side.Scope = map[string]string{"": scope}
	}
	return side
}

// setUp creates a sync, and runs the statements that a database needs.
func (s *story) setUp(api *admin.API, change *adminv1.SyncChange, sides ...*adminv1.SetupSide) waiting {
	s.t.Helper()
	change.Sides, change.Prepare = sides, adminv1.SyncChange_PREPARE_RUN
	created, err := api.ApplyChange(s.t.Context(), change)
	rig.Must(s.t, err)
	return waiting{s, api, created.Pact}
}

func (w waiting) preview(example uint32) *adminv1.PreviewCopyResponse {
	w.t.Helper()
	began := time.Now()
	p, err := w.api.PreviewCopy(w.t.Context(), &adminv1.PreviewCopyRequest{Pact: w.pact, Example: example})
	rig.Must(w.t, err)
	w.t.Logf("after %v:\n%s", time.Since(began), describePreview(p))
	return p
}

func describePreview(p *adminv1.PreviewCopyResponse) string {
	text := prototext.MarshalOptions{}.Format(&adminv1.PreviewCopyResponse{
		Examples: p.Examples, NotSelected: p.NotSelected, Original: p.Original, Copy: p.Copy, UnsyncedFields: p.UnsyncedFields,
		MoreCopied: p.MoreCopied, MoreStaying: p.MoreStaying, RepliesAreInternal: p.RepliesAreInternal,
	})
	for _, row := range p.Rows {
		text += "\n" + prototext.MarshalOptions{}.Format(row)
	}
	return text
}

func (w waiting) propose() *adminv1.Proposal {
	w.t.Helper()
	proposal, err := w.api.ProposeChange(w.t.Context(), &adminv1.SyncChange{Pact: w.pact, Sample: true})
	rig.Must(w.t, err)
	return proposal
}

// start starts the sync with its existing records.
func (w waiting) start() {
	w.t.Helper()
	_, err := w.api.ApplyChange(w.t.Context(), &adminv1.SyncChange{Pact: w.pact, Revision: w.propose().Revision, Start: &adminv1.Start{Existing: true, Distinct: true}})
	rig.Must(w.t, err)
}

// edit returns the change that the page sends for a row. An empty direction removes the field.
func (w waiting) edit(p *adminv1.PreviewCopyResponse, row *adminv1.PreviewRow, direction string) *adminv1.SyncChange {
	e := &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_DIRECTION, Record: row.RecordType, Field: row.Field, Direction: direction}
	if e.Choices = []*adminv1.FieldEdit_Choice{{System: p.Original.System}}; direction == "" {
		e.Kind = adminv1.FieldEdit_KIND_REMOVE
	}
	return &adminv1.SyncChange{Pact: w.pact, Fields: []*adminv1.FieldEdit{e}}
}

func (w waiting) save(change *adminv1.SyncChange) {
	w.t.Helper()
	_, err := w.api.ApplyChange(w.t.Context(), change)
	rig.Must(w.t, err)
}

// checkOffers checks that Entente accepts each edit that a preview offers.
func (w waiting) checkOffers(p *adminv1.PreviewCopyResponse) {
	w.t.Helper()
	for _, row := range p.Rows {
		directions := lists.Without(row.Directions, func(d string) bool { return d == row.Direction })
		if row.Removable {
			directions = append(directions, "")
		}
		for _, direction := range directions {
			if proposal, err := w.api.ProposeChange(w.t.Context(), w.edit(p, row, direction)); err != nil || len(proposal.Problems) > 0 {
				w.t.Errorf("%s offers the direction %q, which is refused: %v %v", row.Field, direction, err, proposal.GetProblems())
			}
		}
	}
}

func rowOf(t *testing.T, p *adminv1.PreviewCopyResponse, field string) *adminv1.PreviewRow {
	t.Helper()
	row := lists.FindBy(p.Rows, (*adminv1.PreviewRow).GetField, field)
	if row == nil {
		t.Fatalf("the preview has no row for %s", field)
	}
	return row
}

// textOf returns a value as a browser shows it, in the form of toMarkdown.
func textOf(t *testing.T, v *adminv1.PreviewValue) string {
	t.Helper()
	if v.GetForm() != adminv1.PreviewValue_FORM_MARKDOWN {
		return v.GetText() + strings.Join(slices.Sorted(slices.Values(v.GetChoices())), ",")
	}
	var html bytes.Buffer
	rig.Must(t, goldmark.Convert([]byte(v.Text), &html))
	return toMarkdown(html.String(), func(name string) []byte { return picture(strings.TrimPrefix(name, "attachment:")).content })
}

// copyIn returns what the rows of a preview promise. The key of a field is its name in the sync, or else its label.
func copyIn(t *testing.T, p *adminv1.PreviewCopyResponse) map[string]string {
	t.Helper()
	promised := map[string]string{}
	for _, row := range p.Rows {
		switch text := textOf(t, row.Copy); {
		case text == "":
		case row.Stays != adminv1.PreviewRow_STAYS_UNSPECIFIED && row.Stays != adminv1.PreviewRow_STAYS_DIRECTION:
			t.Errorf("%s stays, but its copy has %q", row.Field, text)
		case row.Kind == adminv1.PreviewRow_KIND_FILE:
			promised["file "+text] = "attached"
		case row.Kind == adminv1.PreviewRow_KIND_COMMENT:
			promised["comment "+text] = fmt.Sprint("internal: ", row.Copy.Internal)
		case row.Field == "":
			promised[row.Copy.Label] = text
		default:
			promised[row.Field] = text
		}
	}
	if p.MoreCopied > 0 {
		t.Errorf("%d copied entries have no row", p.MoreCopied)
	}
	return promised
}

// arrivedTicket returns all that people see in the only ticket of a system, with the keys of copyIn.
func arrivedTicket(t *testing.T, at *site) map[string]string {
	t.Helper()
	tickets, err := at.System.Tickets(t.Context())
	rig.Must(t, err)
	if len(tickets) != 1 {
		t.Fatalf("%s has %d tickets, want the copy", at.Name, len(tickets))
	}
	arrived, err := at.System.Fields(t.Context(), tickets[0].Key)
	rig.Must(t, err)
	p := at.system.show(tickets[0])
	arrived["description"] = toMarkdown(p.description.html, p.load)
	for _, detail := range p.details {
		if name, text, _ := strings.Cut(detail, ": "); name == "Type" || name == "Tracker" {
			arrived["type"] = text
		}
	}
	for _, c := range p.comments {
		arrived["comment "+toMarkdown(c.html, p.load)] = fmt.Sprint("internal: ", c.internal)
	}
	for _, name := range p.files {
		arrived["file "+name] = "attached"
	}
	return arrived
}

// wantSame compares a promise with what has arrived. An empty value counts as none.
func wantSame(t *testing.T, promised, arrived map[string]string) {
	t.Helper()
	if len(promised) == 0 {
		t.Error("the preview promises nothing")
	}
	for _, key := range lists.SortedSet(slices.AppendSeq(lists.SortedKeys(promised), maps.Keys(arrived))) {
		if promised[key] != arrived[key] {
			t.Errorf("%s: the preview has %q, and the copy %q", key, promised[key], arrived[key])
		}
	}
}

// wantTicket waits for the copy, and compares it with a preview. own has the values that the system fills in by itself.
func (w waiting) wantTicket(p *adminv1.PreviewCopyResponse, at *site, own values) {
	w.t.Helper()
	w.settle()
	promised := copyIn(w.t, p)
	promised["type"] = p.Copy.Type
	maps.Copy(promised, own)
	wantSame(w.t, promised, arrivedTicket(w.t, at))
}

// wantStays checks the reason why the comment or file that contains a text is not copied.
func wantStays(t *testing.T, p *adminv1.PreviewCopyResponse, text string, want adminv1.PreviewRow_Stays) {
	t.Helper()
	if row := lists.Find(p.Rows, func(row *adminv1.PreviewRow) bool { return strings.Contains(row.Original.GetText(), text) }); row.GetStays() != want {
		t.Errorf("%q: got the row %v, want %v", text, row, want)
	}
}

const (
	exportTitle = "Invoice export times out for accounts with more than 10,000 line items"
	privateNote = "Globex renews in March and has hinted at leaving."
)

// fillDesk gives Zendesk a ticket without comments, and then one with all that a ticket can have.
func (s *story) fillDesk(desk *site) (export *topic) {
	s.t.Helper()
	s.request(desk, "Where is my parcel?", "It was due on Monday.")
	export = s.request(desk, exportTitle, "Since Tuesday, the export fails with 504 Gateway Timeout.", textFile("export.log"))
	key, api := export.keys[desk], desk.system.(zendesk).api
	desk.edit(key, "priority", "urgent")
	desk.edit(key, "status", "open")
	reply := object{"html_body": `<p>I get the same error in <strong>Billing</strong>, see <a href="https://status.example/42">the status</a>.</p><ul><li>with <code>csv</code></li><li>with PDF</li></ul>`}
	api.call("PUT", "/api/v2/tickets/"+string(key), object{"ticket": object{"comment": reply}}, nil)
	desk.system.post(key, message{text: "This is what I see:", files: []file{picture("export-error.png")}})
	desk.system.post(key, message{text: privateNote, files: []file{textFile("contract.txt")}, internal: true})
	return export
}

func TestPreviewOfAnEscalation(t *testing.T) {
	s, desk, team := newStory(t, ""), newZendesk(t), newJira(t).site
	export := s.fillDesk(desk)
	s.startHub("acme", desk, team)
	w := s.setUp(desk.API, &adminv1.SyncChange{Builtin: "ticket"}, desk.side("escalate-from"), team.side("escalate-to"))
	w.propose()
	desk.Sim.ResetCounts()
	p := w.preview(0)
	if p.Examples != 2 || !p.NotSelected || p.Original.Number != "#"+string(export.keys[desk]) || p.Rows[0].Original.Text != exportTitle || !p.RepliesAreInternal {
		t.Error("want the ticket with comments, which is not selected yet, and internal replies")
	}
	if status := rowOf(t, p, "status"); !status.ReturnsAsNote || status.Stays != adminv1.PreviewRow_STAYS_DIRECTION || textOf(t, status.Original) != "open" {
		t.Error("want the status to stay, and to come back as a note")
	}
	if title := rowOf(t, p, "title"); title.Removable || title.Original.Label != "Subject" || title.Copy.Label != "Summary" {
		t.Error("want the systems' own labels for the title, which an issue needs")
	}
	wantStays(t, p, privateNote, adminv1.PreviewRow_STAYS_INTERNAL)
	wantStays(t, p, "contract.txt", adminv1.PreviewRow_STAYS_INTERNAL)
	w.checkOffers(p)
	if other := w.preview(1); other.Rows[0].Copy.Text != "Where is my parcel?" {
		t.Error("want the other ticket as the second example")
	}

	// The user removes the priority, adds it again, and chooses another type.
	w.save(w.edit(p, rowOf(t, p, "priority"), ""))
	w.propose()
	if without := w.preview(0); lists.ContainsBy(without.Rows, (*adminv1.PreviewRow).GetField, "priority") || !slices.Contains(without.UnsyncedFields, "Priority") {
		t.Error("want the priority among the fields that do not sync")
	}
	w.save(&adminv1.SyncChange{Pact: w.pact, Fields: []*adminv1.FieldEdit{{Kind: adminv1.FieldEdit_KIND_USE, Field: "priority", Choices: []*adminv1.FieldEdit_Choice{
		{System: p.Original.System, Value: "priority"}, {System: p.Copy.System, Value: "priority"},
	}}}})
	if p.Copy.Type != "Task" || !lists.ContainsBy(p.Copy.Types, (*adminv1.ValueChoice).GetValue, "Bug") {
		t.Fatal("want a Task, and the choice of a Bug")
	}
	w.save(&adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{
		System: p.Copy.System, Edits: []*adminv1.DraftEdit{{Kind: adminv1.DraftEdit_KIND_CREATE_VALUE, Key: p.Copy.TypeField, Value: "Bug"}},
	}}})
	w.propose()
	p = w.preview(0)
	for pattern, n := range desk.Sim.Counts().ByPattern {
		if strings.Contains(pattern, "incremental") || !strings.HasPrefix(pattern, "GET") && !strings.Contains(pattern, "oauth") {
			t.Errorf("the previews and edits have made %d calls of %s", n, pattern)
		}
	}
	events, err := w.api.AuditEvents(t.Context(), &adminv1.ListAuditEventsRequest{})
	rig.Must(t, err)
	if !slices.ContainsFunc(events, func(e *adminv1.AuditEvent) bool { return strings.Contains(e.String(), "setup preview") }) {
		t.Error("the audit log lacks the read")
	}
	if tickets, _ := team.System.Tickets(t.Context()); len(tickets) > 0 {
		t.Error("the preview has created an issue")
	}

	w.start()
	desk.setLabel(export.keys[desk], "escalate", true)
	w.wantTicket(p, team, nil)
}

func TestPreviewOfAMirror(t *testing.T) {
	s, first, second := newStory(t, ""), newServiceNow(t), newJira(t).site
	// The first side has no ticket, so the example comes from the second.
	disk := s.open(second, "The build server is running out of disk space", "Builds fail about once a day.\nThe reason is that /var is full.")
	second.edit(disk.keys[second], "status", second.Start)
	second.edit(disk.keys[second], "priority", "High")
	second.setLabel(disk.keys[second], "infra", true)
	second.system.post(disk.keys[second], message{text: "Here is the usage.", files: []file{textFile("usage.txt")}, typing: func() {}})
	second.system.post(disk.keys[second], message{text: privateNote, internal: true})
	s.startHub("acme", first, second)
	w := s.setUp(first.API, &adminv1.SyncChange{Builtin: "ticket"}, first.side("mirror"), second.side("mirror"))
	p := w.preview(0)
	if p.Examples != 1 || p.NotSelected || p.Original.Number != "OPS-1" {
		t.Error("want Jira's issue")
	}
	wantStays(t, p, privateNote, adminv1.PreviewRow_STAYS_INTERNAL)
	w.checkOffers(p)
	w.start()
	if priority := rowOf(t, p, "priority").Copy; priority.Label != "Impact, Urgency" || !slices.Equal(priority.Choices, []string{"2 - Medium", "1 - High"}) {
		t.Error("want the impact and the urgency from which ServiceNow computes a high priority")
	}
	w.wantTicket(p, first, values{"priority": "2 - High"})
}

func TestPreviewWithAPartner(t *testing.T) {
	s, desk, team := newStory(t, ""), newZendesk(t), newJira(t).site
	export := s.fillDesk(desk)
	desk.setLabel(export.keys[desk], "escalate", true)
	s.startHub("acme", desk)
	acme := s.setUp(desk.API, &adminv1.SyncChange{Builtin: "ticket", Partner: "globex"}, desk.side("escalate-from"))
	p := acme.preview(0)
	if p.Examples != 1 || p.NotSelected || p.Copy.System != "" {
		t.Error("want the escalated ticket, and no system of the partner")
	}
	wantStays(t, p, privateNote, adminv1.PreviewRow_STAYS_INTERNAL)
	acme.checkOffers(p)
	acme.start()

	invitation, err := desk.API.CreateInvitation(t.Context(), &adminv1.CreateInvitationRequest{Site: "globex", Pact: acme.pact})
	rig.Must(t, err)
	s.connect(rig.Up(t, binary, invitation.Code), "globex", team)
	_, err = team.API.AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{Code: invitation.Code})
	rig.Must(t, err)
	globex := s.setUp(team.API, &adminv1.SyncChange{Pact: acme.pact}, team.side("escalate-to"))
	theirs := globex.preview(0)
	if title := rowOf(t, theirs, "title"); theirs.Examples != 0 || title.Direction != "receive" || title.Original.Label != "Summary" || rowOf(t, theirs, "comments").Direction != "both" {
		t.Error("want the invited side to get labels and directions")
	}
	globex.checkOffers(theirs)
	globex.start()
	s.settle()

	// The partner's copy is what its own rules make of the values that have left.
	left := copyIn(t, p)
	promised := map[string]string{
		"title": left["title"], "priority": map[string]string{"Urgent": "Highest"}[left["priority"]], "status": "To Do", "type": "Task",
		"description": fmt.Sprintf("Reported by %s (customer) in Acme [#%s](%s).\n\n%s", left["Requester"], left["Number"], left["Link"], left["description"]),
	}
	for _, row := range p.Rows {
		if text := textOf(t, row.Copy); text != "" && row.Kind == adminv1.PreviewRow_KIND_COMMENT {
			promised["comment "+row.Copy.Author+" (Acme): "+text] = "internal: false"
		} else if text != "" && row.Kind == adminv1.PreviewRow_KIND_FILE {
			promised["file "+text] = "attached"
		}
	}
	wantSame(t, promised, arrivedTicket(t, team))
}

func TestPreviewOfALongTicketInALargeDesk(t *testing.T) {
	s, desk, team := newStory(t, ""), newZendesk(t), newJira(t).site
	for i := range 120 { // more than the first sample
		desk.system.create(fmt.Sprint("Question ", i), message{text: "Hello", byCustomer: true})
	}
	export := s.fillDesk(desk)
	desk.setLabel(export.keys[desk], "escalate", true)
	for i := range 4 {
		desk.system.post(export.keys[desk], message{text: fmt.Sprint("Reply ", i)})
		desk.system.post(export.keys[desk], message{text: fmt.Sprint("Note ", i), internal: true})
	}
	s.startHub("acme", desk, team)
	w := s.setUp(desk.API, &adminv1.SyncChange{Builtin: "ticket"}, desk.side("escalate-from"), team.side("escalate-to"))
	w.save(&adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{
		System: "zendesk", Edits: []*adminv1.DraftEdit{{Kind: adminv1.DraftEdit_KIND_SEND_VALUE, Field: "priority", Key: "urgent"}},
	}}})
	if count := lists.FindBy(w.propose().Previews, (*adminv1.SetupPreview).GetSystem, "zendesk").Count; count.Checked != 122 || count.Unmatched != 121 || count.More {
		t.Errorf("got the count %v, want 1 of 122 tickets", count)
	}
	p := w.preview(7)
	if p.Examples != 1 || p.NotSelected || p.MoreCopied != 3 || p.MoreStaying != 2 {
		t.Error("want the only escalated ticket, with three of its six replies and three of its five notes")
	}
	wantStays(t, p, "Note 0", adminv1.PreviewRow_STAYS_INTERNAL)
	if priority := rowOf(t, p, "priority"); priority.Stays != adminv1.PreviewRow_STAYS_NO_MATCH || len(priority.Copy.Choices) > 0 {
		t.Error("want no counterpart for the priority")
	}
}

func TestPreviewSkipsRestrictedRecords(t *testing.T) {
	s, first, second := newStory(t, ""), newJira(t), newSiteOf(t, day.Simulate(t, "servicenow", false))
	issue := s.open(first.site, "The CEO's laptop has malware", "Keep this quiet.")
	first.api.call("PUT", jiraIssue+string(issue.keys[first.site]), object{"fields": object{"security": object{"id": "10000"}}}, nil)
	s.startHub("acme", first.site, second)
	p := s.setUp(first.API, &adminv1.SyncChange{Builtin: "ticket"}, first.side("mirror"), second.side("mirror")).preview(0)
	if title := rowOf(t, p, "title"); p.Examples != 0 || title.Original.Text != "" || title.Original.Label != "Summary" || title.Copy.Label != "Short description" || title.Direction != "both" {
		t.Error("want rows with labels and directions, but no values")
	}
}
