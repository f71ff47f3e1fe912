package stages_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// byline precedes the copy of a comment.
const byline = "Ann (Globex): "

func TestWithdrawal(t *testing.T) {
	const withdrawn = "emit entry=; emit ticket.comments deleted"
	const denied = "emit ~unshared/acme/desk=true; hold comments entry.delete_denied outgoing"
	smokes := comment("smokes")
	two, gone := together(helpDesk, sent(smokes), sent(comment("burns"))), missing(smokes, ago(60))
	partial := func(s *facts) { s.Rec.Partial = []connectors.Collection{connectors.Comments} }
	noGrant := declared("comments", func(f *pact.Field) { f.Withdraw = false })
	sixFiles := func(s *facts) {
		for name := range strings.FieldsSeq("a b c d e f") {
			together(sent(attachment(name)), missing(attachment(name), ago(60)))(s)
		}
	}
	scenarios{
		{"nothing has changed", given{two}, ""},
		{"one read lacks a comment", given{two, missing(smokes, time.Time{})}, "wait"},
		{"two reads at the same time do", given{two, missing(smokes, now)}, "wait"},
		{"a later one does", given{two, gone}, withdrawn},
		{"the account may not see all comments", given{two, gone, partial}, ""},
		{"it sees all public ones", given{helpDesk, sent(smokes), gone, partial, func(s *facts) { s.Rec.PublicOnly = s.Rec.Partial }}, withdrawn},
		{"a delete that the pact does not allow", given{two, gone, noGrant}, denied},
		{"the same for a comment that became internal", given{two, firstComment(func(e *connectors.Entry) { e.Body, e.Internal = "secret", true }), noGrant}, denied},
		{
			"files that are deleted together count once for the brake",
			given{helpDesk, sixFiles, func(s *facts) { s.Allowed.DeleteOut = 1 }},
			strings.Join(slices.Repeat([]string{"emit entry=withdrawn; emit ticket.attachments deleted"}, 6), "; "),
		},
	}.runInDetail(t)
}

func TestVisibility(t *testing.T) {
	class := func(terms string) func(*facts) {
		return ticket("comments: {type: collection<comment>"+terms+"}", "comments: {field: comments, send_internal: true}")
	}
	both, public, internal := class(""), class(", visibility: public"), class(", visibility: internal")
	reply, note := comment("hello"), internalNote("hello")
	const emitted, copies = "emit entry=hello", "add entry " + byline + "hello"
	const live = "; emit ticket.comments live"
	scenarios{
		{"by default, a reply is sent", given{both, added(reply)}, emitted + live},
		{"so is a note", given{both, added(note)}, emitted + " internal" + live},
		{"a reply stays public", given{both, receivedEntry(reply)}, copies},
		{"a note stays internal", given{both, receivedEntry(note)}, copies + " internal"},

		{"a public collection sends a reply", given{public, added(reply)}, emitted + live},
		{"it sends no note", given{public, added(note)}, ""},
		{"its copies are public", given{public, receivedEntry(reply)}, copies},

		{"an internal collection sends a reply", given{internal, added(reply)}, emitted + live},
		{"it sends a note", given{internal, added(note)}, emitted + " internal" + live},
		{"its copy of a reply is internal", given{internal, receivedEntry(reply)}, copies + " internal"},
		{"so is that of a note", given{internal, receivedEntry(note)}, copies + " internal"},
		{"a system without notes sends replies", given{internal, supports(connectors.CollectionCapabilities{Add: true}), added(reply)}, emitted + live},
		{"it gets no copy", given{internal, supports(connectors.CollectionCapabilities{Add: true}), receivedEntry(reply)}, "hold " + model.CodeEntryInternal},

		{"a correction has the audience of its copy", given{
			helpDesk, supports(connectors.CollectionCapabilities{Add: true, Internal: true, Complete: true}),
			copied(comment("Restart db1")), firstComment(func(e *connectors.Entry) { e.Internal = true }), receivedEntry(comment("Restart db2")),
		}, "add entry " + byline + "Correction of an earlier comment: Restart db2 internal"},
	}.runInDetail(t)
}

func TestLooseFile(t *testing.T) {
	person := func(id string) connectors.Actor { return connectors.Actor{Person: connectors.Person{ID: id}} }
	attachedAt := func(at time.Time) func(*facts) {
		file := attachment("a")
		file.Loose, file.At, file.Author = true, at, person("dev")
		return added(file)
	}
	fresh, old := attachedAt(ago(60)), attachedAt(ago(120))
	allFiles := ticket("attachments: {type: collection<attachment>}", "attachments: {field: attachments, all_files: true}")
	reporter := func(s *facts) { s.Rec.Requester = person("dev") }
	requester := together(reporter, func(s *facts) { s.Rec.Requester.Customer = true })
	createdBy := func(id string, at time.Time) func(*facts) {
		return func(s *facts) { s.Rec.Created, s.Shadow.Created, s.Rec.CreatedBy = at, model.Millis(at), person(id) }
	}
	const emitted, stays = "emit entry=a; emit ticket.attachments live", "hold attachments " + model.CodeFileLoose + " outgoing"
	scenarios{
		{"the comment may still come", given{helpDesk, fresh}, "wait"},
		{"none has come", given{helpDesk, old}, stays},
		{"the system's clock is ahead", given{helpDesk, fresh, func(s *facts) { s.ClockAhead = time.Minute }}, stays},
		{"it waits even if all files are sent", given{allFiles, fresh}, "wait"},
		{"and then goes alone", given{allFiles, old}, emitted},
		{"the requester's file waits too", given{helpDesk, fresh, requester}, "wait"},
		{"and is then sent", given{helpDesk, old, requester}, emitted},
		{"unless the requester is on the staff", given{helpDesk, old, reporter}, stays},
		{"a note tells the uploader", given{helpDesk, old, func(s *facts) { s.Sys.NotesEdits = true }}, stays + " quiet"},
		{"it came with the record", given{helpDesk, fresh, createdBy("dev", ago(61))}, emitted},
		{"another person was quick", given{helpDesk, old, createdBy("ann", ago(121))}, stays},
		{"another sync has passed the file on", given{helpDesk, fresh, func(s *facts) {
			s.Entries.Copies = map[connectors.Collection]map[string]bool{connectors.Attachments: {"a": true}}
		}}, emitted},
	}.runInDetail(t)
}

// supports sets what the system can do with comments.
func supports(c connectors.CollectionCapabilities) func(*facts) {
	return func(s *facts) { s.Sys.Capabilities.Collections[connectors.Comments] = c }
}

func TestCopiesOfComments(t *testing.T) {
	markdown := ticket("comments: {type: collection<comment>}", "comments: {field: comments, format: markdown}")
	// storedAs leaves the write of a comment unanswered, of which the system has stored another form.
	storedAs := func(e connectors.Entry, form func(string) string) func(*facts) {
		return together(receivedEntry(e), func(s *facts) {
			own, in := s.copyOf(e), s.openWrite(connectors.WriteAddEntry)
			in.Child, in.Collection, in.ContentDigest = partnerEntry, connectors.Comments, linkOf(partnerEntry, &e).SharedDigest
			in.Entry, own.At, own.Body = connectors.EntryInput{At: e.At, Body: own.Body}, now, form(own.Body)
			added(own)(s)
		}, unanswered)
	}
	password, overwritten := comment("the password is x"), firstComment(func(e *connectors.Entry) { e.Body = "(removed)" })
	const copyChanged = "hold comments entry.copy_changed outgoing quiet"
	scenarios{
		{"a comment precedes the status", given{helpDesk, received("status", text("done")), receivedEntry(comment("Fixed."))}, "add entry " + byline + "Fixed."},
		{"the status replaces a reaction to it", given{
			helpDesk, received("status", text("done")), copied(comment("Fixed.")), changed(automation, 2, "status", text("open")),
		}, "keep open overwritten.reaction; update status=done"},

		{"a respelled copy is recognized", given{markdown, storedAs(comment("it **smokes**"), strings.NewReplacer("**", "__").Replace)}, "settled"},
		{"so is a truncated one", given{helpDesk, storedAs(comment(numbered(40)), func(body string) string { return body[:100] })}, "settled"},

		{"an edit of a copy is not sent", given{helpDesk, copied(password), overwritten}, copyChanged},
		{"it is not overwritten", given{helpDesk, copied(password), overwritten, receivedEntry(comment("the password is y"))}, copyChanged},
		{"a deleted copy stays deleted", given{helpDesk, copied(password), receivedEntry(comment("the password is y")), missing(password, ago(60))}, copyChanged},
	}.runInDetail(t)
}

func TestCommentWithFailingFilterIsHeldAlone(t *testing.T) {
	changes := given{
		ticket("comments: {type: collection<comment>}", `comments: {field: comments, send: "it.body != '?' || int(it.body) > 0"}`),
		added(comment("?")), added(comment("still smokes")), edited("title", scanner),
	}
	scenarios{
		{"the others are sent", changes, "emit title=scanner; hold comments value.expression outgoing; emit entry=still smokes; emit ticket.comments live"},
	}.runInDetail(t)
	if h := firstAction[plan.OpenHold](t, syncedRecord(changes), sync); h.Key != "1" {
		t.Errorf("the hold has the key %q, want that of the record", h.Key)
	}
}

// A text that cannot be converted is held by the site that has to convert it.
func TestTooComplexText(t *testing.T) {
	dense := strings.Repeat("*a* ", 15_000) + "b"
	textile := together(ticket("description: {type: richtext}, comments: {type: collection<comment>}",
		"description: {field: description, format: textile}, comments: {field: comments, format: textile}"), synced("description", text("smokes")))
	heldVersion := func(s *facts) {
		held(model.Hold{Field: "description", Code: model.CodeTooComplex, Version: versionOf(s.receive(s.Key("description"), text(dense))).ID})(s)
	}
	next := func(s *facts) {
		e := comment("hello")
		e.At = ago(1)
		s.shareEntry(globex, crdt.EntryID(globex.Site, crdt.RecordID{9, 9, 9, 9, 9, 9, 9, 9, 9, 9}), &e)
	}
	scenarios{
		{"a local field", given{textile, edited("description", text(dense)), edited("title", scanner)}, "hold description value.too_complex outgoing; emit title=scanner"},
		{"it is simplified", given{textile, heldEdit("description", model.CodeTooComplex), edited("description", text("simple"))}, "emit description=simple; close description"},
		{"a local comment", given{textile, added(comment(dense)), added(comment("hello"))}, "hold comments value.too_complex outgoing; emit entry=hello; emit ticket.comments live"},

		{"a partner's field", given{textile, received("description", text(dense)), received("title", scanner)}, "hold description value.too_complex; update title=scanner"},
		{"a simpler version", given{textile, heldVersion, received("description", text("simple"))}, "update description=simple"},
		{"its read-back", given{textile, heldVersion, updating("description", text("simple")), changed(agent, 0, "description", text("simple"))}, "close description; settled"},
		{"a partner's comment", given{textile, receivedEntry(comment(dense)), next}, "hold value.too_complex; add entry " + byline + "hello"},
	}.runInDetail(t)
}

// An author's name is not parsed as markup, so it cannot hide the byline or add a link to it.
func TestAuthorNameInBylineIsEscaped(t *testing.T) {
	plain := ticket("comments: {type: collection<comment>}", "comments: {field: comments, format: plain}")
	for _, name := range []string{"<!--", "```", "_jo_", "Jo <jo@a.example>", "[Jo](a.example)", "[x] y"} {
		e := comment("pay")
		e.Author.Name = name
		got := firstAction[plan.StartWrite](t, syncedRecord(given{plain, receivedEntry(e)}), sync).Write.Entry.Body
		if got != name+" (Globex): pay" {
			t.Errorf("%s wrote %q", name, got)
		}
	}
}

func TestRecordThatIsClosedForGood(t *testing.T) {
	closed := func(s *facts) { s.Rec.Final = true }
	const reports = "emit ~absent/acme/desk={at: 1767225000000, closed: true}"
	scenarios{
		{"it gets no comment", given{helpDesk, closed, receivedEntry(comment("Still broken?"))}, reports},
		{"it gets no status", given{helpDesk, closed, received("status", text("done"))}, reports},
		{"its last comment is sent", given{helpDesk, closed, added(comment("Bye"))}, reports + "; emit entry=Bye; emit ticket.comments live"},
	}.run(t, sync)
}

func TestCommentMarkup(t *testing.T) {
	wiki := ticket("comments: {type: collection<comment>}", `comments: {field: comments, format: wiki, byline: '""'}`)
	html := ticket("comments: {type: collection<comment>}", `comments: {field: comments, format: html, byline: '"**" + it.site + "**"'}`)
	scenarios{
		{"from HTML", given{html, added(comment("<p>turn it <b>off</b><script>alert(1)</script></p>"))}, "emit entry=turn it **off**; emit ticket.comments live"},
		{"to wiki markup", given{wiki, receivedEntry(comment("turn it **off**"))}, "add entry turn it *off*"},
		{"an edit in wiki markup", given{wiki, sent(comment("it smokes")), firstComment(func(e *connectors.Entry) { e.Body = "it _burns_" })}, "emit entry=it *burns*"},
		{"its copy in HTML", given{html, copied(comment("it *smokes*")), receivedEntry(comment("it *burns*"))}, "update entry <p><strong>Globex</strong></p> <p>it <em>burns</em></p>"},
	}.runInDetail(t)
}

func TestLocalImageURLIsSentAsAName(t *testing.T) {
	const want = "See ![shot](attachment:shot.png) here"
	shot := attachment("shot.png")
	shot.URL = "https://acme.example/files/7"
	for _, format := range []string{"markdown", "html", "adf"} {
		local, err := markup.Write(markup.Format(format), "See ![shot]("+shot.URL+") here", "")
		if err != nil {
			t.Fatal(err)
		}
		scenarios{{format, given{
			ticket("description: {type: richtext}, comments: {type: collection<comment>}, attachments: {type: collection<attachment>}",
				"description: {field: description, format: "+format+"}, comments: {field: comments, format: "+format+"}, attachments: attachments"),
			synced("description", value.Null()), sent(shot), edited("description", text(local)), added(comment(local)),
		}, "emit description=" + want + "; emit entry=" + want + "; emit ticket.comments live"}}.runInDetail(t)
	}
}
