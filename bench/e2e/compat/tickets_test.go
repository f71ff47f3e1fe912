package compat_test

import (
	"fmt"
	"io"
	"log"
	"maps"
	"net/http/httptest"
	"net/http/httputil"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The titles of the two tickets of each sync, and the comments that only some syncs have.
const (
	talk           = "talk"
	disputed       = "disputed"
	lateComment    = "late-1"
	pendingComment = "pending-1"
)

// hostSuffix follows a system's name in its URL. That is the same in every run, because former links belong to it. A proxy leads
// to the simulator's present port.
const hostSuffix = ".localhost"

// usedSystems are in the archive. One more, called spare, stays empty.
var usedSystems = []string{"jira", "snow", "oldjira", "oldsnow", "desk", "client"}

// The comments and files that every sync has.
var (
	firstComments = []string{"question-1", "with-file-1", "answer-1"}
	firstFiles    = []string{"log.txt", "fix.txt"}
)

// tickets is two companies that run entente up. Acme has the hub, and Globex is its guest.
type tickets struct {
	t            *testing.T
	acme, globex *rig.Server
	hubPort      string
	systems      map[string]*rig.Tracker
	// own is within Acme, and has an open conflict. former was within Acme, and has been removed. partner is with Globex.
	own, former, partner sync
}

// sync is a mirror between a simulated Jira on the left and a simulated ServiceNow on the right.
type sync struct{ left, right *rig.Tracker }

// newTickets starts only the systems, which are empty.
func newTickets(t *testing.T, binary, acmeDir, globexDir string) *tickets {
	w := &tickets{t: t, hubPort: rig.FreePort(t), systems: map[string]*rig.Tracker{}}
	w.acme, w.globex = rig.NewServer(t, binary, "agent"), rig.NewServer(t, binary, "agent")
	w.acme.Dir, w.globex.Dir = acmeDir, globexDir
	newSync := func(left, right string) sync {
		w.systems[left], w.systems[right] = rig.StartTrackerOf(t, jirasim.DataCenter()), rig.StartTrackerOf(t, servicenowsim.Definition())
		return sync{w.systems[left], w.systems[right]}
	}
	w.own, w.former, w.partner = newSync("jira", "snow"), newSync("oldjira", "oldsnow"), newSync("desk", "client")
	w.systems["spare"] = rig.StartTracker(t)
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Host = w.systems[strings.TrimSuffix(r.In.Host, hostSuffix)].Address
	}, ErrorLog: log.New(io.Discard, "", 0)})
	t.Cleanup(proxy.Close)
	w.acme.Env = []string{"HTTP_PROXY=" + proxy.URL, "NO_PROXY=", "no_proxy="}
	w.globex.Env = w.acme.Env
	return w
}

// openTickets unpacks the companies, and moves them to free ports. It starts only the systems.
func openTickets(t *testing.T, r release) *tickets {
	dir := r.unpack(t, "tickets")
	w := newTickets(t, r.binary, filepath.Join(dir, "acme"), filepath.Join(dir, "globex"))
	for _, name := range usedSystems {
		replayWrites(t, w.systems[name], filepath.Join(dir, "systems", name+".json"))
	}
	oldPort := regexp.MustCompile(`agents: .*:(\d+)`).FindStringSubmatch(w.acme.Read("hub/hub.yaml"))[1]
	replaceText(t, filepath.Join(w.globex.Dir, "agent.yaml"), `[^\s"'\[,]+:`+oldPort+`\b`, "127.0.0.1:"+w.hubPort)
	return w
}

func (w *tickets) syncs() []sync { return []sync{w.own, w.former, w.partner} }

func (w *tickets) start() {
	w.acme.Up("--hub-port", w.hubPort)
	w.globex.Up()
}

func (w *tickets) stop() {
	must(w.t, w.globex.Stop(rig.Timeout))
	must(w.t, w.acme.Stop(rig.Timeout))
}

// connect adds a system to a running agent, with short cycles.
func (w *tickets) connect(agent *rig.Server, name string) {
	d := w.systems[name].Jira.Definition
	agent.Write("password", d.SyncAuth.Secret.Reveal())
	args := []string{"sync", "connect", name, "--connector", d.Connector, "--url", "http://" + name + hostSuffix, "--secret-file", "password"}
	if d.Connector == "jira" {
		agent.Entente(append(args, "--set", "options.deployment=datacenter")...)
		w.setConfig(agent, "1s", "connections", name, "options", "search_lag")
	} else {
		agent.Entente(append(args, "--username", d.SyncAuth.Username)...)
	}
	for key, value := range map[string]string{"poll": "250ms", "idle_poll": "250ms", "rate": "1000", "ambiguous_wait": "5s"} {
		w.setConfig(agent, value, "connections", name, key)
	}
	agent.Entente("agent", "reload")
}

func (w *tickets) setConfig(agent *rig.Server, value string, path ...string) {
	text, err := yamlfile.Set(agent.Read("agent.yaml"), value, path...)
	must(w.t, err)
	must(w.t, atomicfile.WriteFile(filepath.Join(agent.Dir, "agent.yaml"), []byte(text)))
}

func (w *tickets) createSync(name, left, right string) {
	w.acme.Entente("sync", "create", left+":OPS", right+":incident", "--name", name, "--template", "mirror", "--yes")
}

func testTicketsContinue(t *testing.T, r release) {
	w := openTickets(t, r)
	before := w.contents()
	w.start()
	awaitComment(t, w.own.left, pendingComment)
	awaitOutput(t, w.acme, "by jira", "inbox", "--json")
	w.work("2", w.own, w.partner)
	w.checkOnlyAdded(before, pendingComment, "-2")

	before = w.contents()
	w.createSync("again", "oldjira", "oldsnow")
	w.work("3", w.former)
	w.checkOnlyAdded(before, "-3")
	checkStoreKept(t, filepath.Join(w.acme.Dir, "data"))
	checkStoreKept(t, filepath.Join(w.globex.Dir, "data"))
}

// The backup lacks the late and the pending comment.
func testTicketsRestore(t *testing.T, r release) {
	w := openTickets(t, r)
	before, lost := w.contents(), w.acme.Dir
	w.acme.Dir = rig.Dir(t)
	w.acme.Up("restore", filepath.Join(lost, "backups"), "--recovery-key-file", filepath.Join(lost, recoveryFile), "--hub-port", w.hubPort)
	w.globex.Up()
	awaitOutput(t, w.acme, "", "sync", "resume", "--all")
	awaitComment(t, w.own.left, pendingComment)
	w.work("2", w.own, w.partner)
	w.checkOnlyAdded(before, pendingComment, "-2")
}

// The tickets in oldsnow are the copies of an ended sync, and must not pass on to another company by themselves.
func testFormerCopiesStay(t *testing.T, r release) {
	w := openTickets(t, r)
	w.start()
	w.connect(w.globex, "spare")
	code := rig.InvitationCode(w.acme.Entente("sync", "invite", "globex", "--name", "new", "--from", "oldsnow:incident", "--template", "mirror", "--yes"))
	w.globex.Entente("sync", "accept", code, "--from", "spare:OPS", "--yes")
	spare := sync{left: w.systems["spare"], right: w.former.right}
	for _, title := range []string{"first", "second"} { // the edits between the two reach Globex before the second, if at all
		spare.right.Create(title)
		rig.Until(t, "the copy of "+title, func() bool { return len(spare.left.Tickets()[title]) > 0 })
		spare.right.Edit(key(spare.right, talk), "description", "after the "+title)
		w.acme.Entente("sync", "load", "oldsnow", "--wait")
	}
	w.globex.Verify()
	if got := slices.Sorted(maps.Keys(spare.left.Tickets())); !slices.Equal(got, []string{"first", "second"}) {
		t.Errorf("Globex has got %q, want only the new tickets", got)
	}
}

// work lets people on both sides of syncs add comments, a file and a ticket, whose texts end with a hyphen and round. It waits
// until those have arrived, and the agents find nothing to do.
func (w *tickets) work(round string, syncs ...sync) {
	w.t.Helper()
	question, answer, file, title := "question-"+round, "answer-"+round, "file-"+round+".txt", "ticket-"+round
	for _, s := range syncs {
		s.left.Comment(key(s.left, talk), question)
		s.right.Attach(key(s.right, talk), file, "content of "+file, answer+" is in "+file)
		s.left.Create(title)
	}
	for _, s := range syncs {
		s.await(w.t, append([]string{question, answer}, firstComments...), append([]string{file}, firstFiles...))
		rig.Until(w.t, "the copy of "+title, func() bool { return len(s.right.Tickets()[title]) > 0 })
	}
	awaitInSync(w.t, w.acme)
	awaitInSync(w.t, w.globex)
}

// await waits until the ticket talk has each of the comments and files on both sides.
func (s sync) await(t *testing.T, comments, files []string) {
	t.Helper()
	for _, system := range []*rig.Tracker{s.left, s.right} {
		for _, text := range comments {
			awaitComment(t, system, text)
		}
		for _, name := range files {
			awaitLine(t, system, talk+" has the file "+name)
		}
	}
}

func awaitComment(t *testing.T, system *rig.Tracker, text string) {
	t.Helper()
	awaitLine(t, system, " has the comment ", text)
}

// awaitLine waits until a line of a system's content has all the parts.
func awaitLine(t *testing.T, system *rig.Tracker, parts ...string) {
	t.Helper()
	rig.Eventually(t, strings.Join(parts, ""), func() error {
		lines := content(system)
		for _, line := range lines {
			if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
				return nil
			}
		}
		return fmt.Errorf("the system has only:\n%s", strings.Join(lines, "\n"))
	})
}

// content returns a line for each ticket, comment and file of a system, as its users see them.
func content(system *rig.Tracker) (lines []string) {
	system.Jira.Use(func(tracker simkit.Tracker) {
		for _, ticket := range tracker.Tickets() {
			title := ticket.Fields["title"]
			lines = append(lines, fmt.Sprint(title, " has the fields ", ticket.Fields))
			for _, c := range ticket.Comments {
				lines = append(lines, fmt.Sprintf("%s has the comment %q by %s, internal %v", title, c.Text, c.Author, c.Internal))
			}
			for _, f := range tracker.(simkit.FileKeeper).Files(ticket.Key) {
				lines = append(lines, fmt.Sprintf("%s has the file %s with %q", title, f.Name, f.Content))
			}
		}
	})
	return lines
}

func (w *tickets) contents() map[string][]string {
	all := map[string][]string{}
	for name, system := range w.systems {
		all[name] = content(system)
	}
	return all
}

// mark matches the word that identifies a comment, a file or a new ticket.
var mark = regexp.MustCompile(`[a-z]+-\d\b`)

// checkOnlyAdded fails unless each system still has its earlier content, and each further line has a mark with one of the
// given endings, and is no second copy.
func (w *tickets) checkOnlyAdded(before map[string][]string, endings ...string) {
	w.t.Helper()
	after := w.contents()
	for _, name := range slices.Sorted(maps.Keys(after)) {
		lines := after[name]
		for _, line := range before[name] {
			if i := slices.Index(lines, line); i >= 0 {
				lines = slices.Delete(lines, i, i+1)
			} else {
				w.t.Errorf("%s has lost: %s", name, line)
			}
		}
		seen := map[string]bool{}
		for _, line := range lines {
			marks := mark.FindAllString(line, -1)
			isExpected := func(ending string) bool { return strings.Contains(strings.Join(marks, " ")+" ", ending+" ") }
			identity := fmt.Sprint(strings.Fields(line)[:4], marks)
			if seen[identity] || !slices.ContainsFunc(endings, isExpected) {
				w.t.Errorf("%s has gained: %s", name, line)
			}
			seen[identity] = true
		}
	}
}

func key(system *rig.Tracker, title string) string { return string(system.Tickets()[title][0].Key) }
