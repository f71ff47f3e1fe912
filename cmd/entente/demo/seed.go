package demo

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/crdt/value"
)

// seedsPerSide is the initial number of tickets in each sandbox.
const seedsPerSide = 10

// seed is an initial ticket, with the values of its own system.
type seed struct {
	title, description, status, priority, assignee string
	comments                                       []seedComment
}

// seedComment is a comment on an initial ticket. Internal ones must not be synced.
type seedComment struct {
	text     string
	internal bool
}

func publicComment(text string) seedComment   { return seedComment{text: text} }
func internalComment(text string) seedComment { return seedComment{text: text, internal: true} }

// addSeeds creates the initial tickets as the company's users.
func addSeeds(s *sandbox.Server, who company, seeds []seed) error {
	for i, t := range seeds {
		person := who.users[i%len(who.users)]
		fields := map[string]value.Value{}
		for name, text := range map[string]string{
			"title": t.title, "description": t.description, "status": t.status, "priority": t.priority, "assignee": t.assignee,
		} {
			if text != "" {
				fields[who.translation.local(name)] = value.Text(text)
			}
		}
		key := s.Seed(person, fields)
		if err := addComments(s, key, person, t.comments); err != nil {
			return fmt.Errorf("ticket %s: %w", key, err)
		}
	}
	return nil
}

func addComments(s *sandbox.Server, key connectors.Key, person string, comments []seedComment) error {
	for _, r := range comments {
		if _, err := s.System().AddComment(person, key, r.text, r.internal, time.Time{}); err != nil {
			return err
		}
	}
	return nil
}

// acmeSeeds returns the initial tickets of Acme's issue tracker.
func acmeSeeds() []seed {
	return []seed{
		{
			"Checkout fails for cards with a 19-digit number", "The payment form cuts the number after 16 digits.\n\nSeen with two Globex customers.", "In Progress", "High", ana,
			[]seedComment{publicComment("Reproduced on staging with a test card."), internalComment("Root cause is our own regular expression. Do not mention it before the fix is out.")},
		},
		{
			"Export of invoices is slow for more than 5000 rows", "Takes about 4 minutes; a time-out follows at 5.", "New", "Normal", ben,
			[]seedComment{publicComment("An index on the date column is missing.")},
		},
		{"Dark mode: unreadable text in the report dialog", "White on light grey.", "New", "Low", "", nil},
		{
			"Webhook is delivered twice after a restart", "The queue is read again from the last checkpoint.", "On Hold", "High", ana,
			[]seedComment{publicComment("Waiting for Globex to tell us whether they see it, too.")},
		},
		{"Add an API for bulk assignment", "POST /v2/assignments with up to 500 ids.", "In Progress", "Normal", ben, nil},
		{
			"Wrong currency symbol in Swiss invoices", "Shows € instead of CHF.", "Resolved", "Normal", ben,
			[]seedComment{publicComment("Fixed in 4.2.1.")},
		},
		{"Login page: tab order skips the second factor", "", "New", "Low", "", nil},
		{
			"Nightly backup reports success without a file", "The exit code of the upload is dropped.", "In Progress", "High", ana,
			[]seedComment{internalComment("Last good backup is from Thursday.")},
		},
		{"Umlauts are lost in file names: Rechnung März.pdf", "Äpfel, naïve, 東京 and 🚀 all become question marks.", "New", "Normal", ana, nil},
		{"Remove the old search page", "Nobody has opened it for 90 days.", "Closed", "Low", "", nil},
	}
}

// globexSeeds returns the initial tickets of Globex's help desk.
func globexSeeds() []seed {
	return []seed{
		{
			"Customer cannot download the March invoice", "Error 502 after about a minute.", "open", "2", kim,
			[]seedComment{publicComment("Customer tries again on Monday."), internalComment("They are about to renew; treat with care.")},
		},
		{"Printer on floor 3 prints only blank pages", "Toner was changed this morning.", "pending", "4", gil, nil},
		{
			"Report e-mail arrives twice every night", "Since the maintenance on Sunday.", "open", "2", kim,
			[]seedComment{publicComment("Two copies, one minute apart.")},
		},
		{"Please reset the second factor of Mrs. Novák", "New phone.", "solved", "3", gil, []seedComment{publicComment("Done, she can log in again.")}},
		{
			"The status page says green while the shop is down", "Between 9:12 and 9:40.", "open", "1", kim,
			[]seedComment{publicComment("Three customers called."), internalComment("Ask Acme before we answer in public.")},
		},
		{"Need access to the archive of 2019", "", "on-hold", "4", "", nil},
		{"Shop shows prices without tax for Austria", "All products, since this morning.", "pending", "1", kim, nil},
		{
			"Mobile app closes when a photo is attached", "Version 7.3, only on older phones.", "open", "3", gil,
			[]seedComment{publicComment("Works with photos below 5 MB.")},
		},
		{"Question about the retention of chat logs", "The customer asks for 30 days instead of 90.", "closed", "4", gil, nil},
		{"Search finds nothing for words with a hyphen", "\"e-bike\" gives no result, \"ebike\" does.", "open", "3", "", nil},
	}
}
