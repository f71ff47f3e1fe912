package wording_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/proto/platform/goldentest"
)

// Slow tests take the notes that they expect from this package, so this test is the one that pins the words.
func TestNotesAndAnswers(t *testing.T) {
	ticket := wording.NewTicket(globex, "OPS-1", "https://globex.example/OPS-1")
	others := []wording.Ticket{ticket}
	edit := wording.Change{By: "Ana", Field: "Title", Text: "Printer"}
	texts := []string{
		wording.NotLinked, wording.NoNumber, wording.AlreadyLinked, wording.AlreadyFollower, wording.OtherIsDeleted, wording.OtherIsMerged,
		wording.LinkRefused, wording.EditedCommand, wording.Replaceable, wording.UnlinkedByOperator,
		wording.StatusChanged, wording.StatusNamed, wording.StatusDone, wording.StatusInProgress, wording.NotPlanned, wording.Duplicate,
		wording.Mistyped("/escalte", "escalate"), wording.Mistyped("/escalate", "escalate"), wording.ExtraWords("link"),
		wording.UnknownSide("escalate", "hooli"), wording.ChooseSide("escalate", []string{"globex", "jira"}),
		wording.UnknownNumber("OPS-9"), wording.AmbiguousNumber("12"), wording.NotMatching(globex), wording.NotTagged(globex, "escalate", "forbidden"),
		wording.Held(globex), wording.Slow(globex), wording.NotCreatedYet(globex), wording.AlreadyShared(others),
		wording.UpToDate(others, wording.Unsent{}), wording.UpToDate(others, wording.Unsent{Held: 2, NewFile: true, LooseFiles: true}),
		wording.UnlinkedFrom(others), wording.NowLinked(ticket), wording.WithKeptRemarks(""), wording.Resumed(others), wording.Restricted(globex),
		wording.RuleFailed("status", "no such key"), wording.Ended(ticket, wording.Unshared, false),
	}
	notes := []wording.Note{
		wording.Replaced(edit, globex, "Scanner"), wording.Disputed(edit, jira, "Scanner"),
		wording.NotSent(wording.Change{By: "Ana", File: "dump.zip"}, globex, wording.TooLarge),
		wording.Required("Title", globex, false), wording.Required("Title", globex, true),
		wording.Refused(edit, globex), wording.Refused(wording.Change{}, jira), wording.Unsupported("Parent", jira, "in Jira, an epic has no parent"),
		wording.Unheard("Ana", globex), wording.Stopped(others, ""), wording.Stopped(others, "escalate"), wording.StoppedWithParent(others, "escalate"),
	}
	for r := wording.LinkedTo; r <= wording.Follows; r++ {
		texts = append(texts, wording.Linked(r, others))
	}
	for e := wording.Closed; e <= wording.Left; e++ {
		texts, notes = append(texts, wording.Ended(ticket, e, true)), append(notes, wording.LateComment("Ana", ticket, e))
	}
	for _, o := range []wording.Obstacle{
		wording.Unmapped, wording.Invalid, wording.NotInComment, wording.NotNamed, wording.Misconfigured, wording.ReadOnly, wording.Braked, wording.Differs,
	} {
		notes = append(notes, wording.NotSent(edit, globex, o))
	}
	for _, r := range []wording.Rejection{wording.Rejected, wording.NoMatch, wording.NoPath, wording.NotKept, wording.Unprocessed} {
		notes = append(notes, wording.NotApplied("Status", "Parked", globex, r, "HTTP 400"))
	}
	for _, n := range notes {
		text, err := n.Render(connectors.CollectionCapabilities{Format: connectors.TextFormat(markup.Markdown)}, func(text string) string { return text })
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, text)
	}
	var got strings.Builder
	for _, text := range texts {
		fmt.Fprintln(&got, strings.Join(strings.Fields(text), " "))
	}
	goldentest.Check(t, "testdata/notes.txt", got.String())
}
