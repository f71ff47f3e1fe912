package promises

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

// outcome is what a template promises for a change, in the words of the docs.
type outcome string

const (
	stays        outcome = "stays"
	arrives      outcome = "arrives"
	asNote       outcome = "arrives¹"
	onlyInternal outcome = "internal²"
	inPublic     outcome = "arrives³"
	ifGranted    outcome = "stays⁴"
	ownCompany   outcome = "internal² ⁵"
	noPromise    outcome = "-"
)

const legend = `1. In a help desk as an internal note or file, as far as the system has those. If it has only internal notes, a comment's file stays behind.
2. Where the desk cannot keep it internal and others than staff read it, it stays behind, and the setup says so.
3. The ticket's requester can read it.
4. The deletion of a database's row or a calendar's event arrives. That of a CSV file's row arrives once it is confirmed.
5. Within one company. A partner's issue stays, unless the partner offers it.

Jira, ServiceNow and ServiceDesk Plus do not tie a file to its comment. There, a file that no comment shows
[may stay behind](../manual/09-comments-and-files.md#which-files-leave).

Nothing is written to the source of a copy, or to an upstream tracker except a link back, and nothing to a public place without ` + "`--public`.\n"

// direction is the way from one side of a template to the other.
type direction int

const (
	deskToDevelopers direction = iota
	developersToDesk
	mirror
	providerToCustomer
	customerToProvider
	sourceToCopy
	copyToSource
	upstreamToTracker
	trackerToUpstream
)

var directions = [...]string{
	"Desk to developers", "Developers to desk", "Mirror", "Provider to customer", "Customer to provider", "Source to copy", "Copy to source",
	"Upstream to tracker", "Tracker to upstream",
}

// promise is a row of the table for two systems.
type promise struct {
	change string
	want   [len(directions)]outcome
}

var (
	newRecord      = promise{"A new record", [...]outcome{stays, stays, arrives, stays, stays, arrives, stays, stays, stays}}
	sharedRecord   = promise{"One with the sharing label or `/escalate`", [...]outcome{arrives, stays, arrives, arrives, arrives, arrives, stays, arrives, stays}}
	editedTitle    = promise{"An edit of the title", [...]outcome{arrives, stays, arrives, arrives, arrives, arrives, stays, arrives, stays}}
	editedText     = promise{"An edit of the description", [...]outcome{arrives, stays, arrives, arrives, arrives, arrives, stays, arrives, stays}}
	sharingLabel   = promise{"The sharing label", [...]outcome{stays, noPromise, noPromise, stays, stays, noPromise, noPromise, stays, noPromise}}
	otherLabel     = promise{"Another label", [...]outcome{stays, stays, arrives, stays, noPromise, arrives, stays, arrives, stays}}
	comment        = promise{"A comment", [...]outcome{asNote, onlyInternal, asNote, asNote, inPublic, asNote, stays, asNote, stays}}
	correction     = promise{"Its correction", [...]outcome{asNote, onlyInternal, asNote, asNote, inPublic, asNote, stays, asNote, stays}}
	file           = promise{"A file", [...]outcome{asNote, onlyInternal, asNote, asNote, inPublic, asNote, stays, asNote, stays}}
	internalNote   = promise{"An internal note, or its file", [...]outcome{stays, stays, stays, stays, stays, stays, stays, stays, stays}}
	remark         = promise{"The text under `/escalate`", [...]outcome{asNote, stays, stays, stays, stays, stays, stays, stays, stays}}
	linkedComment  = promise{"A comment on a bug that `/link` names", [...]outcome{noPromise, ownCompany, noPromise, noPromise, noPromise, noPromise, noPromise, noPromise, noPromise}}
	deletion       = promise{"A deletion", [...]outcome{stays, stays, ifGranted, stays, stays, ifGranted, stays, stays, stays}}
	promisesOfPair = []promise{
		newRecord, sharedRecord, editedTitle, editedText, sharingLabel, otherLabel, comment, correction, file, internalNote, remark, linkedComment, deletion,
	}
)

// chainPromise is a row of the table for a provider that escalates a customer's ticket to its developers.
type chainPromise struct {
	change                              string
	customer, otherCustomer, developers outcome
}

var (
	customersWords  = chainPromise{"The customer's ticket, comments and files", noPromise, stays, arrives}
	staffReply      = chainPromise{"A reply by the provider's staff", arrives, stays, arrives}
	staffRemark     = chainPromise{"The text under `/escalate`", stays, stays, arrives}
	developersWords = chainPromise{"The developers' edits, comments and files", stays, stays, noPromise}
	wrongLabel      = chainPromise{"The ticket, when it gets the other customer's label; a hold says why", noPromise, stays, noPromise}
	customersLabel  = chainPromise{"Another ticket that the customer itself labels for them", noPromise, stays, stays}
	promisesOfChain = []chainPromise{customersWords, staffReply, staffRemark, developersWords, wrongLabel, customersLabel}
)

func formatTables() string {
	var b strings.Builder
	row := func(first string, cells ...outcome) {
		b.WriteString("| " + first + " |")
		for _, c := range cells {
			b.WriteString(" " + string(c) + " |")
		}
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "| Change | %s |\n|%s\n", strings.Join(directions[:], " | "), strings.Repeat("---|", 1+len(directions)))
	for _, p := range promisesOfPair {
		row(p.change, p.want[:]...)
	}
	b.WriteString("\n" + legend + "\nWhen a provider with two customers escalates a ticket of one of them " +
		"to its own developers, or to a partner with `--pass-through`:\n\n")
	b.WriteString("| Change | To the customer | To the other customer | To the developers |\n|---|---|---|---|\n")
	for _, p := range promisesOfChain {
		row(p.change, p.customer, p.otherCustomer, p.developers)
	}
	return b.String()
}

var update = flag.Bool("update", false, "rewrite the tables in docs/reference/behavior.md")

func TestGuideHasTheTables(t *testing.T) {
	const page, begin, end = "../../../docs/reference/behavior.md", "<!-- promises -->\n\n", "\n<!-- /promises -->"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(text), begin)
	got, after, found := strings.Cut(rest, end)
	switch want := formatTables(); {
	case !found:
		t.Fatalf("%s lacks the markers %q and %q", page, begin, end)
	case *update:
		if err := os.WriteFile(page, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case got != want:
		t.Errorf("the tables in %s are outdated; run make generate", page)
	}
}
