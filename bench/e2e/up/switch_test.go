//go:build servers

package up_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// How the two tools begin the copy of a comment, and how Unito ends a description, in public issues on GitHub.
const (
	exalateByline = "Ann Lee commented: "
	unitoByline   = "➤ Ann Lee commented:\n\n"
	unitoFooter   = "\n\n┆Issue is synchronized with this Zendesk ticket (%s) by Unito (https://www.unito.io)"
)

// switchover is Zendesk and Jira after another tool has synced them.
type switchover struct {
	*testing.T
	desk, team      *day.Company
	tickets, issues []connectors.Key // of the pairs
	// answers has the action for each code that an inbox must have after the start.
	answers map[string]string
}

func newSwitchover(t *testing.T) *switchover {
	t.Parallel()
	return &switchover{T: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)}
}

func (s *switchover) create(c *day.Company, fields ...string) connectors.Key {
	values := map[string]string{}
	for pair := range slices.Chunk(fields, 2) {
		values[pair[0]] = pair[1]
	}
	key, err := c.System.Create(s.Context(), values)
	must(s, err)
	return key
}

func (s *switchover) ticketURL(key connectors.Key) string {
	return s.desk.Connect[1] + "/agent/tickets/" + string(key)
}

// addPair adds a ticket and its issue, which both have a comment from each side and a file.
func (s *switchover) addPair(title, labels, byline string) {
	ticket, description := s.create(s.desk, "title", title, "description", "It fails.", "labels", labels), "It fails."
	if byline == unitoByline {
		description += fmt.Sprintf(unitoFooter, s.ticketURL(ticket))
	}
	issue, file := s.create(s.team, "title", title, "description", description), simkit.File{Name: "old.txt", Content: []byte(title), Shown: true}
	must(s, errors.Join(
		s.desk.System.Comment(s.Context(), ticket, "Old question", false), s.team.System.Comment(s.Context(), issue, byline+"Old question", false),
		s.team.System.Comment(s.Context(), issue, "Old answer", false), s.desk.System.Comment(s.Context(), ticket, byline+"Old answer", false),
		s.desk.System.Attach(s.Context(), ticket, file), s.team.System.Attach(s.Context(), issue, file),
	))
	s.tickets, s.issues = append(s.tickets, ticket), append(s.issues, issue)
}

// prepare starts Entente with the two systems, and runs "sync create" with flags.
func (s *switchover) prepare(flags ...string) *instance {
	in := start(s.T, rig.Binary(s), rig.Dir(s))
	in.Entente(append([]string{"sync", "create", in.addSystem("desk", s.desk), in.addSystem("team", s.team)}, flags...)...)
	return in
}

func (s *switchover) contents(c *day.Company) []day.Ticket {
	all, err := c.System.Tickets(s.Context())
	must(s, err)
	return all
}

// wantSynced adds a comment to both records of each pair, and checks that nothing else is copied between those. The systems must
// end up with the given numbers of records.
func (s *switchover) wantSynced(tickets, issues int, agents ...*instance) {
	s.Helper()
	for i := range s.tickets {
		must(s, s.desk.System.Comment(s.Context(), s.tickets[i], "New question", false))
		must(s, s.team.System.Comment(s.Context(), s.issues[i], "New answer", false))
	}
	check := func() error {
		for c, want := range map[*day.Company]int{s.desk: tickets, s.team: issues} {
			all, paired := s.contents(c), map[*day.Company][]connectors.Key{s.desk: s.tickets, s.team: s.issues}[c]
			if len(all) != want {
				return fmt.Errorf("%s has %d records, want %d: %v", c.Name, len(all), want, all)
			}
			for _, one := range all {
				for _, text := range []string{"Old question", "Old answer", "New question", "New answer"} {
					if slices.Contains(paired, one.Key) && (strings.Count(fmt.Sprint(one.Comments), text) != 1 || len(one.Files) != 1) {
						return fmt.Errorf("%s must have one file, and %q once: %v", one.Number, text, one)
					}
				}
			}
		}
		return nil
	}
	rig.Within(s, 2*time.Minute, "the new comments", check)
	for _, in := range agents {
		in.answer(s.answers)
		in.Entente("verify")
		must(s, in.CheckInbox())
	}
	must(s, check())
	if len(s.answers) > 0 {
		s.Errorf("no inbox has asked for %v", s.answers)
	}
}

// answer resolves the inbox's items that have one of the codes, and removes those codes from answers.
func (in *instance) answer(answers map[string]string) {
	items, err := in.API().Inbox(in.t.Context())
	must(in.t, err)
	var codes []string
	for _, item := range items {
		if action := answers[item.Code]; action != "" {
			in.Entente("inbox", "resolve", item.Id, action)
			codes = append(codes, item.Code)
		}
	}
	for _, code := range codes {
		delete(answers, code)
	}
}

// upload posts a file to a page, and returns the answer.
func (in *instance) upload(path, content string) string {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("file", "pairs.csv")
	must(in.t, err)
	_, err = io.WriteString(file, content)
	must(in.t, errors.Join(err, form.Close()))
	return in.read(in.console.Post(in.console.URL+path, form.FormDataContentType(), &body))
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)">`)

// submit posts the hidden fields of a page, after the given names and values.
func (in *instance) submit(path, page string, fields ...string) string {
	for _, match := range hiddenField.FindAllStringSubmatch(page, -1) {
		fields = append(fields, match[1], match[2])
	}
	return in.post(path, fields...)
}

func (in *instance) get(path string) string { return in.read(in.console.Get(in.console.URL + path)) }

const matchPage = "/setup/match?sync=desk-team"

func TestSwitchByTheLinkInADescription(t *testing.T) {
	const unescalated = 80
	s := newSwitchover(t)
	s.addPair("Tagged", "escalate", unitoByline)
	for range unescalated {
		s.create(s.desk, "title", "Private")
	}
	s.addPair("Not tagged", "", unitoByline)
	s.create(s.desk, "title", "New escalation", "labels", "escalate")
	s.create(s.team, "title", "Refactor", "description", "Not for ticket #1 or https://example.com/agent/tickets/1")
	in := s.prepare("--no-start")
	before := fmt.Sprint(s.contents(s.desk), s.contents(s.team))

	wantText(t, in.get(matchPage), `<option value="team:description" selected>`)
	s.desk.Sim.ResetCounts()
	page := in.post(matchPage, "field", "team:description")
	for pattern, calls := range s.desk.Sim.Counts().ByPattern {
		if calls >= unescalated {
			t.Errorf("the count has read the tickets that are not escalated: %d times %s", calls, pattern)
		}
	}
	wantText(t, page, "2 of 3 tickets are already in Jira OPS", "1 is not, ", "Not tagged")
	if after := fmt.Sprint(s.contents(s.desk), s.contents(s.team)); after != before {
		t.Errorf("the preview has changed\n%s to\n%s", before, after)
	}
	wantText(t, in.submit(matchPage, page), "/syncs/desk-team")
	s.wantSynced(3+unescalated, 4, in)
	if replaced := rig.Conflicts(t, in.API()); strings.Count(replaced, "description") != 2 {
		t.Errorf("the two descriptions with a footer were not kept:\n%s", replaced)
	}
}

func TestSwitchByFileSurvivesACrash(t *testing.T) {
	s := newSwitchover(t)
	for _, title := range []string{"By number", "By ID", "By address"} {
		s.addPair(title, "", exalateByline)
	}
	twice, mistyped := s.create(s.desk, "title", "Named twice"), s.create(s.desk, "title", "Mistyped")
	for _, title := range []string{"First rival", "Second rival", "Ticket is gone", "Only in Jira"} {
		s.create(s.team, "title", title)
	}
	file := fmt.Sprintf("Issue key;Votes;Zendesk\nOPS-1;1;#%s\n%s;1;%s\n%s/browse/OPS-3?focused=1;1;%s\nOPS-4;1;%s\nOPS-5;1;%[6]s\nOPS-6;1;9999\nOPS-99;1;%s\nOPS-7;1;\n",
		s.tickets[0], s.issues[1], s.tickets[1], s.team.Connect[1], s.ticketURL(s.tickets[2]), twice, mistyped)
	in := s.prepare("--no-start", "--template", "mirror")
	page := in.upload(matchPage, file)
	wantText(t, page, "3 of 5 tickets are already in Jira OPS", "1 issue in Jira OPS has no match", "4 pairs cannot be linked",
		"Line 5: ", "another pair", "Line 7: Not found in Zendesk", "Line 8: Not found in Jira OPS")

	// A wrong revision stops the request between the links and the start.
	wantText(t, in.submit(matchPage, page, "revision", "wrong"), "data-form-error")
	must(t, in.Kill())
	in = start(t, in.binary, in.Dir)
	awaitTitles(t, s.desk, "By number, By ID, By address, Named twice, Mistyped")
	rig.Eventually(t, "the counts after the restart", func() error {
		if page = in.upload(matchPage, file); !strings.Contains(page, "Link 3 pairs and start") {
			return errors.New(page)
		}
		return nil
	})
	wantText(t, in.submit(matchPage, page), "/syncs/desk-team")
	s.answers = map[string]string{"link.pair_failed": "acknowledge"}
	s.wantSynced(6, 7, in)

	// The running sync links a corrected pair.
	wantText(t, in.get("/records/links?pact=desk-team"), matchPage)
	wantText(t, in.submit(matchPage, in.upload(matchPage, fmt.Sprintf("%s,OPS-6\n", mistyped))), "/syncs/desk-team")
	rig.Eventually(t, "the corrected pair", func() error {
		if links := in.get("/records/links.csv?system=desk"); !strings.Contains(links, s.ticketURL(mistyped)+",OPS-6") {
			return errors.New(links)
		}
		return nil
	})
}

func TestSwitchLeavesTheOthersUntilTheyChange(t *testing.T) {
	s := newSwitchover(t)
	s.addPair("Crash", "", exalateByline)
	s.create(s.team, "title", "Old and closed")
	s.create(s.desk, "title", "Hang", "description", "Tracked in "+s.team.Connect[1]+"/browse/OPS-3.")
	s.create(s.team, "title", "Hang")
	in := s.prepare("--no-start", "--template", "mirror")
	wantText(t, in.post(matchPage, "field", "desk:description"), "1 of 2 tickets is already in Jira OPS", "OPS-3")
	page := in.upload(matchPage, fmt.Sprintf("%s,OPS-1", s.tickets[0]))
	wantText(t, in.submit(matchPage, page, "later", "true"), "/syncs/desk-team")
	s.wantSynced(2, 3, in)
}

func TestSwitchWithOneCommand(t *testing.T) {
	s := newSwitchover(t)
	s.addPair("Crash", "", exalateByline)
	must(t, s.desk.System.Edit(t.Context(), s.tickets[0], map[string]string{"title": "[OPS-1] Crash"}))
	in := s.prepare("--no-start")
	create := []string{"sync", "create", "desk", "team:OPS", "--yes", "--pairs"}
	rig.WriteFile(t, filepath.Join(in.Dir, "pairs.csv"), "77,OPS-77\n")
	in.wantFailure("names no pair", append(create, "pairs.csv")...)
	in.Entente(append(create, "desk:subject")...)
	s.wantSynced(1, 1, in)
}

func TestSwitchLosesNoCommentAndDoublesNoTicket(t *testing.T) {
	s := newSwitchover(t)
	s.addPair("Crash", "", exalateByline)
	in := s.prepare("--no-start", "--template", "mirror")
	list := fmt.Sprintf("%s,OPS-1\n", s.tickets[0])
	counted := in.upload(matchPage, list)

	s.addPair("Hang", "", exalateByline) // the old tool is still running
	wantText(t, in.submit(matchPage, counted), "data-form-error")
	time.Sleep(3 * time.Second) // it stops, and Zendesk's times have whole seconds
	late := []string{"Any news?", "Fixed."}
	must(t, errors.Join(s.desk.System.Comment(t.Context(), s.tickets[0], late[0], false), s.team.System.Comment(t.Context(), s.issues[0], late[1], false)))
	wantText(t, in.submit(matchPage, in.upload(matchPage, list+fmt.Sprintf("%s,OPS-2\n", s.tickets[1]))), "/syncs/desk-team")
	s.wantSynced(2, 2, in)
	for _, c := range []*day.Company{s.desk, s.team} {
		for _, text := range late {
			if all := fmt.Sprint(s.contents(c)); strings.Count(all, text) != 1 {
				t.Errorf("%s must have %q once: %s", c.Name, text, all)
			}
		}
	}
}

// The numbers of the lines are also those of other customers' tickets.
func TestSwitchByAListWithNumberedLines(t *testing.T) {
	s := newSwitchover(t)
	var others []connectors.Key
	for _, title := range []string{"Invoice", "Password"} {
		others = append(others, s.create(s.desk, "title", title))
	}
	var lines string
	for i, title := range []string{"Crash", "Hang"} {
		s.addPair(title, "", exalateByline)
		must(t, s.desk.System.Edit(t.Context(), s.tickets[i], map[string]string{"title": fmt.Sprint("Complaint ", i)}))
		lines += fmt.Sprintf("%s\t%s\tOPS-%d\t24\" Büro\r\n", others[i], s.tickets[i], i+1)
	}
	unicodeText, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("Our pairs\r\nNo\tZendesk\tJira\tNote\r\n" + lines)
	must(t, err)
	in := s.prepare("--no-start", "--template", "mirror")
	wantText(t, in.upload(matchPage, unicodeText), "column 2 (Zendesk)", "column 3 (Jira)", "Complaint 0", "Crash", "24\" Büro")

	create := []string{"sync", "create", "desk", "team:OPS", "--template", "mirror", "--yes", "--pairs", "pairs.csv"}
	in.Write("pairs.csv", lines)
	in.wantFailure("link.columns", create...)
	in.Write("pairs.csv", unicodeText)
	wantText(t, in.Entente("record", "link", "--system", "team", "--pairs", "pairs.csv"), "column 3 (Jira) for team", "column 2 (Zendesk) for desk", `"Complaint 1"`, `"Hang"`)
	in.Entente(create...)
	s.answers = map[string]string{"initial_sync.mismatch": "mine"} // the titles
	s.wantSynced(4, 4, in)
	for i, title := range []string{"Invoice", "Password"} {
		if fields, err := s.desk.System.Fields(t.Context(), others[i]); err != nil || fields["title"] != title {
			t.Errorf("ticket %s has %v; error %v", others[i], fields, err)
		}
	}
}

func TestSwitchWithAPartner(t *testing.T) {
	s := newSwitchover(t)
	s.addPair("Crash", "", unitoByline)
	s.addPair("Hang", "", unitoByline)
	s.create(s.desk, "title", "Only in Zendesk")
	const sync, page = "tickets", "/setup/match?sync=tickets"
	acme := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	acme.addSystem("desk", s.desk)
	_, err := acme.API().ApplyChange(t.Context(), &adminv1.SyncChange{
		Name: sync, Builtin: "ticket", Partner: "globex", Sides: []*adminv1.SetupSide{{Connection: "desk", Template: "mirror"}},
	})
	must(t, err)
	first := acme.get(page + "&partner=globex")
	wantText(t, first, "Start, and let globex match")
	wantText(t, acme.submit(page+"&partner=globex", first, "unmatched", "true"), "/invite?partner=globex")
	code, _, _ := strings.Cut(rig.InvitationCode(acme.post("/syncs/"+sync+"/invite", "partner", "globex")), "<")

	globex := start(t, acme.binary, rig.Dir(t), code)
	globex.addSystem("team", s.team)
	_, err = globex.API().AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{})
	must(t, err)
	globex.awaitActive(sync)
	_, err = globex.API().ApplyChange(t.Context(), &adminv1.SyncChange{
		Pact: sync, Sides: []*adminv1.SetupSide{{Connection: "team", Template: "mirror", Scope: map[string]string{"project": "OPS"}}},
	})
	must(t, err)
	var counts string
	rig.Eventually(t, "the partner's tickets", func() error {
		if counts = globex.post(page, "field", "team:description"); !strings.Contains(counts, "1 ticket in acme has no match") || !strings.Contains(counts, "2 of 2 issues") {
			return errors.New(counts)
		}
		return nil
	})
	wantText(t, globex.submit(page, counts), "/syncs/"+sync)
	s.answers = map[string]string{"initial_sync.mismatch": "theirs"} // the footers
	s.wantSynced(3, 3, globex, acme)
}
