package notes

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

// v02Note returns a note as version 0.2 wrote it.
func v02Note(t *testing.T, format markup.Format, mark notemark.Mark, markdown string) connectors.Entry {
	t.Helper()
	const footer = "\n\nAutomatic note from the ticket sync (Entente). It is not copied to other systems. Ref. syncnote"
	body, err := markup.Write(format, markdown+footer+string(mark), "")
	if err != nil {
		t.Fatal(err)
	}
	return connectors.Entry{Internal: true, Body: body, Format: connectors.TextFormat(format)}
}

func TestLinkNotesOfV02(t *testing.T) {
	const list = "\n\n- globex (jira): ` OPS-12 ` <https://globex.example/browse/OPS-12>\n- redmine: ` 34 `"
	both := []wording.Ticket{{Number: "OPS-12"}, {Number: "34"}}
	for _, format := range markup.Formats() {
		for _, c := range []struct {
			kind     notemark.Kind
			text     string
			tickets  []wording.Ticket
			relation wording.Relation
		}{
			{notemark.Links, "This ticket is kept in sync with:" + list, both, wording.LinkedTo},
			{notemark.Links, "This ticket receives the status and the developers' comments of:" + list, both, wording.Follows},
			{notemark.Answer, "This ticket is now linked to globex (jira) OPS-12.", both[:1], wording.LinkedTo},
			{notemark.Answer, "This ticket now follows redmine 34. It receives the status.", both[1:], wording.Follows},
		} {
			note := v02Note(t, format, notemark.New(c.kind), c.text)
			if r, _ := wording.RelationIn(format, note.Body, c.tickets[0]); !NamesAll(&note, c.tickets) || r != c.relation {
				t.Errorf("%s: %q does not announce the relation %d to %v", format, note.Body, c.relation, c.tickets)
			}
			if NamesAll(&note, []wording.Ticket{{Number: "OPS-1"}}) || NamesAll(&note, []wording.Ticket{{Number: "3"}}) {
				t.Errorf("%s: %q announces another ticket", format, note.Body)
			}
		}
	}
}

func TestStoppedNoteOfV02(t *testing.T) {
	note := v02Note(t, markup.Plain, notemark.New(notemark.Stopped, "one op", "another op"), "This ticket is no longer synced with a, b.")
	note.At = time.Unix(100, 0)
	rec := new(connectors.Record)
	rec.SetEntries(connectors.Comments, []connectors.Entry{note})
	if !hasV02StoppedNote(rec, 100_500) || hasV02StoppedNote(rec, 101_000) {
		t.Error("the note must count for the ends before it, and only for those")
	}
}

// The digest is that of a row in the ledger of version 0.2.
func TestLinkDigestOfV02(t *testing.T) {
	c := reports.Counterpart{Site: "globex", System: "jira", Ticket: wording.Ticket{Number: "12", URL: "https://globex.example/12"}}
	if got := fmt.Sprintf("%x", digestOf(connectors.Key("7"), v02Link("acme", c))); got != "d96f52b8b931845a" {
		t.Errorf("got %s", got)
	}
}
