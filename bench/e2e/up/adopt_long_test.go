//go:build servers && long

package up_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// escalation is a desk and the team behind it. Each text that it writes is unique, and must exist once in each system.
type escalation struct {
	*testing.T
	in         *instance
	desk, team *day.Company
	create     []string // the command
	texts      []string
}

// pair is a ticket and its issue.
type pair struct{ ticket, issue connectors.Key }

// Zendesk shares by a label. RT shares on request, and has no keys for comments.
func TestLinksOutliveTheirSync(t *testing.T) {
	t.Parallel()
	test := func(e *escalation) {
		e.install(rig.Binary(e))
		e.restore(e.recreate())
		e.move()
	}
	t.Run("zendesk-jira", func(t *testing.T) {
		t.Parallel()
		test(&escalation{T: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)})
	})
	t.Run("rt-redmine", func(t *testing.T) {
		t.Parallel()
		test(&escalation{T: t, desk: day.RealRT(t), team: day.RealRedmine(t)})
	})
}

// install starts a new installation with the sync.
func (e *escalation) install(binary string, flags ...string) {
	e.in = start(e.T, binary, rig.Dir(e), flags...)
	e.create = []string{"sync", "create", e.in.addSystem("desk", e.desk), e.in.addSystem("team", e.team)}
	e.in.Entente(e.create...)
}

func (e *escalation) tickets(c *day.Company) []day.Ticket {
	tickets, err := c.System.Tickets(e.Context())
	must(e, err)
	return tickets
}

// await waits until the tickets of a system have each text n times.
func (e *escalation) await(c *day.Company, n int, texts ...string) {
	e.Helper()
	rig.Within(e, 2*time.Minute, fmt.Sprintf("%q %d times in %s", texts, n, c.Name), func() error {
		if all := fmt.Sprint(e.tickets(c)); slices.ContainsFunc(texts, func(text string) bool { return strings.Count(all, text) != n }) {
			return errors.New(all)
		}
		return nil
	})
}

// awaitNotes waits until the help desk's tickets show a text of package wording n times.
func (e *escalation) awaitNotes(n int, text string) {
	e.Helper()
	rig.Eventually(e, fmt.Sprintf("%q %d times", text, n), func() error {
		if all := fmt.Sprint(e.tickets(e.desk)); rig.Count(all, text) != n {
			return errors.New(all)
		}
		return nil
	})
}

func (e *escalation) newTicket(title, command string) connectors.Key {
	key, err := e.desk.System.Create(e.Context(), map[string]string{"title": title, "description": "It *fails* on a_b & <c>.\n\n- first\n- second"})
	must(e, err)
	must(e, e.desk.System.Comment(e.Context(), key, command, true))
	return key
}

func (e *escalation) escalate(title string) pair {
	e.Helper()
	key := e.newTicket(title, "/escalate")
	e.await(e.team, 1, title)
	issues := e.tickets(e.team)
	return pair{key, issues[slices.IndexFunc(issues, func(issue day.Ticket) bool { return issue.Fields["title"] == title })].Key}
}

// follow links a further ticket to the issue of p.
func (e *escalation) follow(p pair) {
	issues := e.tickets(e.team)
	e.newTicket("Same", "/link "+issues[slices.IndexFunc(issues, func(issue day.Ticket) bool { return issue.Key == p.issue })].Number)
}

// talk adds a comment to each record of a pair, and a file to the ticket.
func (e *escalation) talk(p pair, when string) {
	must(e, e.desk.System.Comment(e.Context(), p.ticket, "Question "+when, false))
	must(e, e.team.System.Comment(e.Context(), p.issue, "Answer "+when, false))
	must(e, e.desk.System.Attach(e.Context(), p.ticket, simkit.File{Name: when + ".txt", Content: []byte(when), Shown: true}))
	e.texts = append(e.texts, "Question "+when, "Answer "+when, fmt.Sprint([]byte(when)))
}

// settle waits for all texts, and checks that nothing needs attention.
func (e *escalation) settle() {
	e.Helper()
	for range 2 {
		e.await(e.desk, 1, e.texts...)
		e.await(e.team, 1, e.texts...)
		e.in.Entente("verify")
	}
	must(e, e.in.CheckNoHolds())
	e.Log("settled")
}

// countNotes returns the number of the agent's notes, once it has had the time to write them.
func (e *escalation) countNotes() int {
	time.Sleep(15 * time.Second)
	return len(noteText.FindAllString(fmt.Sprint(e.tickets(e.desk), e.tickets(e.team)), -1))
}

// noteText matches the words of the agent's notes about links, statuses and the end of a sync.
var noteText = regexp.MustCompile(`(Escalated|Copied|Linked) (to|from) |Following | is now |[Nn]o longer (synced|reach)|Synced with |[Uu]nlinked|Nothing was done`)

func (e *escalation) wantNotes(want int) {
	e.Helper()
	if got := e.countNotes(); got != want {
		e.Errorf("%d notes, want %d:\n%v\n%v", got, want, e.tickets(e.desk), e.tickets(e.team))
	}
}

// recreate removes the sync and creates it again, twice. It returns one of the adopted pairs.
func (e *escalation) recreate() pair {
	crash, quiet, ended := e.escalate("Crash"), e.escalate("Quiet"), e.escalate("Ended")
	e.talk(crash, "before")
	must(e, e.team.System.Edit(e.Context(), crash.issue, map[string]string{"status": "In Progress"}))
	must(e, e.desk.System.Comment(e.Context(), ended.ticket, "/unlink", true))
	e.follow(quiet)
	e.await(e.desk, 1, "Following ")
	e.awaitNotes(1, wording.UnlinkedFrom(rig.AnyTickets))
	e.settle()
	notes := e.countNotes()

	e.in.Entente("sync", "remove", "desk-team", "--yes")
	e.talk(crash, "between")
	e.in.Entente(e.create...)
	must(e, e.desk.System.Comment(e.Context(), ended.ticket, "Confidential", false))
	must(e, e.team.System.Comment(e.Context(), quiet.issue, "To both", false))
	e.await(e.desk, 2, "To both")
	e.settle()
	wantText(e.T, rig.Conflicts(e.T, e.in.API()), "no conflicts")

	e.in.Entente("sync", "remove", "desk-team-2", "--yes")
	must(e, e.team.System.Edit(e.Context(), crash.issue, map[string]string{"title": "Renamed"}))
	e.in.Entente(e.create...)
	e.talk(crash, "after")
	e.settle()
	wantText(e.T, rig.Conflicts(e.T, e.in.API()), "Renamed")
	e.wantNotes(notes)
	e.await(e.team, 0, "Confidential")
	e.await(e.team, 3, "title:")
	return crash
}

// backUp restarts the installation, and returns a copy of the backups that its stop has made.
func (e *escalation) backUp() string {
	backups := filepath.Join(e.TempDir(), "backups")
	must(e, e.in.Stop(time.Minute))
	must(e, os.CopyFS(backups, os.DirFS(filepath.Join(e.in.Dir, "backups"))))
	e.in = start(e.T, e.in.binary, e.in.Dir)
	return backups
}

// startRestored restores the installation that was in dir, and resumes a sync.
func (e *escalation) startRestored(dir, backups, sync string) {
	e.in = start(e.T, e.in.binary, rig.Dir(e), "restore", backups, "--recovery-key-file", only(e.T, dir, "entente-recovery-*"))
	e.in.awaitActive(sync)
	rig.Eventually(e, "the resumed sync", func() error {
		_, err := e.in.Try("sync", "resume", sync)
		return err
	})
}

// restore goes back to a backup that is older than three pairs and a follower.
func (e *escalation) restore(older pair) {
	dir, backups := e.in.Dir, e.backUp()
	freeze, ended := e.escalate("Freeze"), e.escalate("Dropped")
	e.newTicket("Private", "Not for the team")
	hang := e.escalate("Hang")
	e.follow(hang)
	must(e, e.team.System.Comment(e.Context(), hang.issue, "First news", false))
	e.await(e.desk, 2, "First news")
	e.talk(freeze, "unsaved")
	must(e, e.desk.System.Comment(e.Context(), ended.ticket, "/unlink", true))
	e.awaitNotes(2, wording.UnlinkedFrom(rig.AnyTickets))
	e.settle()
	notes := e.countNotes()

	must(e, e.in.Kill())
	e.talk(freeze, "offline")
	must(e, e.team.System.Comment(e.Context(), hang.issue, "Later news", false))
	must(e, e.desk.System.Comment(e.Context(), ended.ticket, "Confidential", false))
	e.startRestored(dir, backups, "desk-team-3")
	e.talk(older, "restored")
	e.await(e.desk, 2, "First news", "Later news")
	e.settle()
	wantText(e.T, rig.Conflicts(e.T, e.in.API()), "no conflicts")
	e.wantNotes(notes)
	e.await(e.team, 0, "Confidential")
	e.await(e.team, 6, "title:")
}

// move takes the links to another installation.
func (e *escalation) move() {
	leak := e.escalate("Leak")
	e.talk(leak, "exported")
	stall := e.escalate("Stall")
	e.follow(stall)
	must(e, e.team.System.Comment(e.Context(), stall.issue, "Old report", false))
	e.await(e.desk, 2, "Old report")
	e.settle()
	links := e.in.Entente("record", "link", "--export", "--system", "desk")
	wantText(e.T, e.in.read(e.in.console.Get(e.in.console.URL+"/records/links.csv?system=desk")), links)
	must(e, e.in.Stop(time.Minute))

	e.talk(leak, "moving")
	e.install(e.in.binary, "--paused")
	const match = "/setup/match?sync=desk-team"
	wantText(e.T, e.in.upload(match, links+"999,999\n"), "Link 9 pairs", "Line 11")
	wantText(e.T, e.in.submit(match, e.in.upload(match, links)), "/syncs/desk-team")
	e.in.Entente("sync", "resume", "--all")
	must(e, e.team.System.Comment(e.Context(), stall.issue, "New report", false))
	e.await(e.desk, 2, "Old report", "New report")
	e.settle()
	e.await(e.team, 8, "title:")
	rig.WriteFile(e, filepath.Join(e.in.Dir, "links.csv"), links)
	wantText(e.T, e.in.Entente("record", "link", "--system", "desk", "--pairs", "links.csv"), "9 already linked")
}

func TestRecreatedSyncWithAPartnerAdoptsItsPairs(t *testing.T) {
	t.Parallel()
	e := &escalation{T: t, desk: day.Simulate(t, "jira", false), team: day.Simulate(t, "jira", false)}
	e.in = start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	e.in.connect(e.desk)
	code := rig.InvitationCode(e.desk.Pact("invite", "globex", "--pact", "ticket"))
	partner := start(t, e.in.binary, rig.Dir(t), code)
	partner.connect(e.team)
	e.team.Pact("accept", code)
	key, err := e.desk.System.Create(t.Context(), map[string]string{"title": "Crash"})
	must(t, err)
	e.await(e.team, 1, "Crash")
	crash := pair{key, e.tickets(e.team)[0].Key}
	e.talk(crash, "before")
	e.settle()

	// The wizard starts the sync before the partner is invited, who has not removed the old one.
	e.in.Entente("sync", "remove", "ticket", "--yes")
	e.talk(crash, "between")
	const sync = "acme-jira-globex"
	wantText(t, e.in.post("/setup/connect?job=partner", "a", "use:jira", "partner", "globex", "template", "mirror", "a.project", "OPS"), sync)
	wantText(t, e.in.post("/setup/preview?partner=globex&sync="+sync, "revision", e.in.revision(sync)), "/invite?partner=globex")
	e.talk(crash, "invited")
	time.Sleep(10 * time.Second)
	code, _, _ = strings.Cut(rig.InvitationCode(e.in.post("/syncs/"+sync+"/invite", "partner", "globex")), "<")
	e.team.Pact("accept", code, "--system", "tracker")
	e.settle()
	must(t, partner.CheckNoHolds())
	wantText(t, rig.Conflicts(t, partner.API()), "no conflicts")
	awaitTitles(t, e.desk, "Crash")
	awaitTitles(t, e.team, "Crash")
}

func TestRestoreRepeatsNewerUnlinks(t *testing.T) {
	t.Parallel()
	e := &escalation{T: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)}
	e.install(rig.Binary(t))
	kept, byOperator, byStaff := e.escalate("Kept"), e.escalate("Crash"), e.escalate("Hang")
	e.settle()
	dir, backups := e.in.Dir, e.backUp()
	newer := e.escalate("Freeze")
	e.settle()
	for _, p := range []pair{byOperator, newer} {
		e.confirm("record", "unlink", string(p.ticket), "--system", "desk")
	}
	must(t, e.desk.System.Comment(t.Context(), byStaff.ticket, "/unlink", true))
	e.awaitNotes(2, wording.UnlinkedByOperator)
	e.awaitNotes(1, wording.UnlinkedFrom(rig.AnyTickets))
	must(t, e.in.Kill())
	for _, p := range []pair{byOperator, byStaff, newer} {
		must(t, e.desk.System.Comment(t.Context(), p.ticket, "Confidential", false))
	}
	e.startRestored(dir, backups, "desk-team")
	e.talk(kept, "restored")
	e.settle()
	e.await(e.team, 0, "Confidential")
	e.await(e.desk, 4, "title:")
}

// The pairs that a sync adopts have the keys of the earlier one, so only the hub's backup can restore them.
func TestBackupFollowsAdoption(t *testing.T) {
	t.Parallel()
	e := &escalation{T: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)}
	e.install(rig.Binary(t))
	crash := e.escalate("Crash")
	e.settle()
	e.in.Entente("sync", "remove", "desk-team", "--yes")
	must(t, e.in.Stop(time.Minute))
	e.in = start(t, e.in.binary, e.in.Dir, "--paused")
	e.in.Entente(e.create...)
	e.backUp() // the settings do not change any more
	e.in.Entente("sync", "resume", "--all")
	e.talk(crash, "adopted")
	e.settle()
	dir, backups := e.in.Dir, e.backUp()
	must(t, e.in.Kill())
	e.startRestored(dir, backups, "desk-team-2")
	e.talk(crash, "restored")
	e.settle()
}

func TestRecreatedSyncWithAPartnerKeepsItsStatuses(t *testing.T) {
	t.Parallel()
	for _, systems := range [][2]string{{"zendesk", "jira"}, {"jira", "zendesk"}, {"jira", "servicenow"}} {
		t.Run(systems[0]+"-"+systems[1], func(t *testing.T) {
			t.Parallel()
			e := &escalation{T: t, desk: day.Simulate(t, systems[0], false), team: day.Simulate(t, systems[1], false)}
			connect := func(c *day.Company, flags ...string) *instance {
				in := start(t, rig.Binary(t), rig.Dir(t), flags...)
				in.addSystem(c.Connector, c)
				c.Agent, c.ShareLabel = in.Server, ""
				return in
			}
			e.in = connect(e.desk, "--site", "acme")
			code := rig.InvitationCode(e.desk.Pact("invite", "globex"))
			partner := connect(e.team, code)
			e.team.Pact("accept", code)
			pairs := []pair{e.escalate("Untouched"), e.escalate("Discussed"), e.escalate("Ours"), e.escalate("Theirs")}
			must(t, e.desk.System.Edit(t.Context(), pairs[2].ticket, map[string]string{"status": e.desk.System.Choices()["status"][2]}))
			must(t, e.team.System.Edit(t.Context(), pairs[3].issue, map[string]string{"status": e.team.System.Choices()["status"][2]}))
			e.talk(pairs[1], "before")
			statuses := func() (all []string) {
				e.settle()
				partner.Entente("verify")
				wantText(t, rig.Conflicts(t, e.in.API()), "no conflicts")
				wantText(t, rig.Conflicts(t, partner.API()), "no conflicts")
				for _, ticket := range append(e.tickets(e.desk), e.tickets(e.team)...) {
					all = append(all, ticket.Fields["status"])
				}
				return all
			}
			before := statuses()
			e.in.Entente("sync", "remove", "ticket", "--yes")
			partner.Entente("sync", "remove", "ticket", "--yes")
			e.team.Pact("accept", rig.InvitationCode(e.desk.Pact("invite", "globex", "--name", "again", "--system", "desk")), "--system", "team")
			e.talk(pairs[1], "after")
			if after := statuses(); !slices.Equal(before, after) {
				t.Errorf("%q became %q", before, after)
			}
		})
	}
}

func TestRowDeletedBetweenTwoSyncsStaysDeleted(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, rig.Binary(t), dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	copied.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	in.Entente("sync", "remove", "shop-copy", "--yes")
	shop.run("DELETE FROM orders WHERE id = 3")
	copied.run("DELETE FROM orders WHERE id = 2; INSERT INTO orders VALUES (9, 1, 'new')")
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	in.awaitHolds(2)
	t.Log(in.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"))
	shop.await("1:Zoë:- 2:Ana:gift 9:Ana:new")
	copied.await("1:Zoë:- 3:Ana:late 9:Ana:new")

	copied.run("DELETE FROM orders WHERE id = 3")
	in.awaitHolds(1)
	in.Entente("inbox", "resolve", "record.deleted_here", "skip")
	shop.run("INSERT INTO orders VALUES (3, 7, 'again')")
	copied.await("1:Zoë:- 2:Ana:gift 3:Zoë:again 9:Ana:new")
	in.awaitHolds(0)
}

func (in *instance) awaitHolds(want uint32) {
	in.t.Helper()
	rig.Eventually(in.t, fmt.Sprint(want, " holds"), func() error {
		if status, err := in.API().Status(in.t.Context()); err != nil || status.Holds != want {
			return errors.Join(err, errors.New(in.Entente("inbox", "--all", "--kind=change,approval", "-o=wide")))
		}
		return nil
	})
}

func TestCommentDeletedBetweenTwoSyncsLosesItsCopy(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	e := &escalation{T: t, in: l.instance, desk: desk, team: team}
	key, err := desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	jira := func(method, path, body string) string {
		req, err := http.NewRequestWithContext(t.Context(), method, desk.Connect[1]+"/rest/api/3/issue/"+string(key)+"/comment"+path, strings.NewReader(body))
		must(t, err)
		req.SetBasicAuth(desk.Connect[5], desk.Secret)
		return callJSON(t, req)
	}
	crash := pair{key, l.await(team, "")}
	var comment struct{ ID string }
	must(t, json.Unmarshal([]byte(jira(http.MethodPost, "",
		`{"body":{"type":"doc","version":1,"content":[{"type":"paragraph","content":[{"type":"text","text":"Regretted"}]}]}}`)), &comment))
	e.talk(crash, "before")
	e.await(team, 1, "Regretted")
	e.settle()
	l.Entente("sync", "remove", "bugs", "--yes")
	jira(http.MethodDelete, "/"+comment.ID, "")
	l.Entente("sync", "create", "desk:OPS", "team:OPS", "--template", "mirror")
	e.await(team, 0, "Regretted")
	e.settle()
}

func TestKilledRemovalIsFinished(t *testing.T) {
	t.Parallel()
	l := startLinked(t, "mirror", day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false))
	marker, done := filepath.Join(l.Dir, "data", "removal.json"), make(chan error, 1)
	go func() {
		_, err := l.Try("sync", "remove", "bugs", "--yes")
		done <- err
	}()
	for _, err := os.Stat(marker); err != nil && len(done) == 0; _, err = os.Stat(marker) {
		time.Sleep(time.Millisecond)
	}
	must(t, l.Kill())
	if <-done == nil {
		t.Fatal("the removal has ended before the kill")
	}
	in := start(t, l.binary, l.Dir)
	rig.Eventually(t, "the end of the removal", func() error {
		files, _ := filepath.Glob(filepath.Join(l.Dir, "bindings", "*.yaml"))
		if _, err := os.Stat(marker); err == nil || len(files) > 0 {
			return fmt.Errorf("it has left %q", files)
		}
		return nil
	})
	if out := in.Entente("sync", "list"); strings.Contains(out, "bugs") {
		t.Error(out)
	}
}

func TestKeptCopyOfAnErasedTicketStaysOutOfTheNextSync(t *testing.T) {
	t.Parallel()
	l := startLinked(t, "mirror", day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false))
	key, err := l.desk.System.Create(t.Context(), map[string]string{"title": linkedTitle})
	must(t, err)
	l.await(l.team, "")
	l.Entente("record", "erase", "desk:"+string(key), "--yes")
	rig.Eventually(t, "a task for each copy", func() error {
		if out, _ := l.Try("inbox", "--all", "--kind=change,approval", "-o=wide"); strings.Count(out, "erased this record") != 2 {
			return errors.New(out)
		}
		return nil
	})
	teamItem := regexp.MustCompile(`(?m)^(\w+) .* team +record.erased`).FindStringSubmatch(l.Entente("inbox", "-o=wide"))[1]
	l.Entente("inbox", "resolve", teamItem, "skip") // the desk's task stays open
	wantText(t, l.Entente("sync", "remove", "bugs", "--yes"), "1 erasure")

	l.Entente("sync", "create", "desk:OPS", "team:incident", "--template", "mirror", "--existing", "copy", "--yes")
	_, err = l.desk.System.Create(t.Context(), map[string]string{"title": "Later"})
	must(t, err)
	awaitTitles(t, l.team, linkedTitle+", Later")
	l.Entente("verify")
	awaitTitles(t, l.desk, linkedTitle+", Later")
	awaitTitles(t, l.team, linkedTitle+", Later")
}
