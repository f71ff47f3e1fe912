package compat_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
)

// Files in the hub's directory.
const (
	plainBackup     = "plain.backup"
	encryptedBackup = "encrypted.backup"
	backupKeyFile   = "test-only-backup.key"
	tokenFile       = "test-only-token.txt"
	invitationFile  = "test-only-invitation.txt"
)

// systemFile is in each agent's directory, and has the writes that rebuild its simulated ticket system.
const systemFile = "system.json"

// The tickets, as "TITLE/DESCRIPTION/PRIORITY/COMMENTS". The data of a release has reached syncedTickets at Globex,
// while the rest of finalTickets waits in Acme's outbox. The priority of "held" has no mapping, and stays at Acme.
var (
	syncedTickets = []string{"conflict/by globex/Medium/", "from globex//Medium/", "held//Medium/", "talk//Medium/question,answer"}
	finalTickets  = []string{"conflict/by globex/Medium/", "from globex//Medium/", "held//Medium/", "offline//Medium/", "talk/edited offline/Medium/question,answer,offline"}
)

type pair struct {
	hub          *rig.Server
	acme, globex rig.Site
}

// openPair unpacks the hub and the agents, and moves them to free ports. It starts only the ticket systems.
func openPair(t *testing.T, r release) pair {
	dir, agents := r.unpack(t, "pair"), rig.FreeAddress(t)
	server := func(role, name string) (*rig.Server, string) {
		s := rig.NewServer(t, r.binary, role)
		s.Dir = filepath.Join(dir, name)
		file := filepath.Join(s.Dir, role+".yaml")
		replaceText(t, file, `(?m)^metrics: .*`, "metrics: "+s.Metrics)
		return s, file
	}
	site := func(name string) rig.Site {
		agent, file := server("agent", name)
		system := rig.StartTracker(t)
		replayWrites(t, system, filepath.Join(agent.Dir, systemFile))
		replaceText(t, file, `"127.0.0.1:\d+"`, `"`+agents+`"`)
		replaceText(t, file, `http://127.0.0.1:\d+`, "http://"+system.Address)
		return rig.Site{System: system, Agent: agent}
	}
	hub, file := server("hub", "hub")
	replaceText(t, file, `agents: "[^"]+"`, `agents: "`+agents+`"`)
	replaceText(t, file, `nodes: "[^"]+"`, `nodes: "`+rig.FreeAddress(t)+`"`)
	return pair{hub, site("acme"), site("globex")}
}

// replayWrites rebuilds a simulated system from a file.
func replayWrites(t *testing.T, system *rig.Tracker, path string) {
	var writes []rig.Write
	must(t, json.Unmarshal(read(t, path), &writes))
	system.Replay(writes)
	system.Jira.ResetCounts()
}

func testPairContinues(t *testing.T, r release) { openPair(t, r).checkContinues(t) }

func (p pair) checkContinues(t *testing.T) {
	_, err := agenttoken.Parse(string(read(t, p.hub.Dir, tokenFile)))
	must(t, err)
	_, err = pacts.ParseCode(string(read(t, p.hub.Dir, invitationFile)))
	must(t, err)

	// Acme's agent cannot read its system yet, so only its outbox has these edits.
	p.acme.System.Stop()
	p.start()
	awaitTickets(t, p.globex.System, finalTickets...)
	p.acme.System.Start()
	wantText(t, p.acme.Agent.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"), "value.unmapped")
	wantText(t, p.acme.Agent.Entente("audit"), "join")
	p.checkSyncs(t)
	wantText(t, p.acme.Agent.Entente("sync", "list"), "tickets")
}

// The plain backup lacks later edits, which the agents must upload again.
func testBackupRestores(t *testing.T, r release, backup string, flags ...string) {
	p := openPair(t, r)
	must(t, os.RemoveAll(filepath.Join(p.hub.Dir, "data", "data")))
	p.hub.Entente(append([]string{"hub", "backup", "verify", backup}, flags...)...)
	p.hub.Entente(append([]string{"hub", "backup", "restore", backup}, flags...)...)
	p.start()
	awaitTickets(t, p.globex.System, finalTickets...)
	p.checkSyncs(t)
}

func (p pair) start() {
	p.hub.Start()
	p.hub.Await("/readyz")
	p.acme.Agent.Start()
	p.globex.Agent.Start()
}

// checkSyncs makes new edits on both sides, and checks that the agents have written nothing else.
func (p pair) checkSyncs(t *testing.T) {
	awaitOutput(t, p.acme.Agent, "by acme", "inbox", "--json")
	p.acme.System.Edit(keyOf(p.acme, "held"), "priority", "High")
	p.globex.System.Comment(keyOf(p.globex, "from globex"), "new")
	want := slices.Clone(finalTickets)
	want[1], want[2] = "from globex//Medium/new", "held//High/"
	for _, site := range []rig.Site{p.acme, p.globex} {
		awaitTickets(t, site.System, want...)
		awaitInSync(t, site.Agent)
	}
	// Globex got a ticket, a comment and an edit from the outbox, and the priority. Acme got the comment.
	for site, want := range map[rig.Site]int{p.acme: 1, p.globex: 4} {
		if counts := site.System.Jira.Counts(); counts.ByKind[simkit.KindWrite] != want {
			t.Errorf("%s: the agent wrote %v, want %d writes", filepath.Base(site.Agent.Dir), counts.ByPattern, want)
		}
		checkStoreKept(t, filepath.Join(site.Agent.Dir, "data"))
	}
}

// checkStoreKept fails if an agent has put its store or a pact aside as damaged. It would then have rebuilt it from the
// hub, and passed the other checks.
func checkStoreKept(t *testing.T, dataDir string) {
	for _, pattern := range []string{"store?*", "pacts/*.damaged"} {
		if paths, _ := filepath.Glob(filepath.Join(dataDir, pattern)); len(paths) > 0 {
			t.Errorf("the agent could not read %v", paths)
		}
	}
}

// awaitInSync waits until entente verify finds no change under way, and checks its result.
func awaitInSync(t *testing.T, agent *rig.Server) {
	t.Helper()
	const underWay = 4
	rig.Eventually(t, "entente verify", func() error {
		v := agent.Verify()
		if v.ExitCode == underWay {
			return fmt.Errorf("%s", v.Summary)
		}
		if v.ExitCode != 0 || v.Checked == 0 || len(v.Differences) > 0 {
			t.Errorf("entente verify compared %d records, and exited with %d: %v", v.Checked, v.ExitCode, v.Differences)
		}
		return nil
	})
}

func atAcme(tickets []string) []string {
	return strings.Split(strings.Replace(strings.Join(tickets, "\n"), "held//Medium", "held//Highest", 1), "\n")
}

func keyOf(site rig.Site, title string) string { return key(site.System, title) }

// awaitTickets waits until a system has exactly the given tickets, which are sorted.
func awaitTickets(t *testing.T, system *rig.Tracker, want ...string) {
	t.Helper()
	rig.Eventually(t, "the tickets", func() error {
		var got []string
		for _, tickets := range system.Tickets() {
			for _, ticket := range tickets {
				var comments []string
				for _, c := range ticket.Comments {
					comments = append(comments, rig.WithoutByline(strings.TrimSpace(c.Text)))
				}
				f := ticket.Fields
				got = append(got, strings.Join([]string{f["title"], f["description"], f["priority"], strings.Join(comments, ",")}, "/"))
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

// awaitOutput runs a command until it succeeds and prints want.
func awaitOutput(t *testing.T, s *rig.Server, want string, args ...string) {
	t.Helper()
	rig.Eventually(t, "entente "+strings.Join(args, " "), func() error {
		if out, err := s.Try(args...); err != nil || !strings.Contains(out, want) {
			return fmt.Errorf("error %v, want %q in:\n%s", err, want, out)
		}
		return nil
	})
}

// replaceText replaces all matches of a pattern in a file, which must have one.
func replaceText(t *testing.T, path, pattern, text string) {
	t.Helper()
	content, re := read(t, path), regexp.MustCompile(pattern)
	if !re.Match(content) {
		t.Fatalf("%s does not match %q", path, pattern)
	}
	must(t, os.WriteFile(path, re.ReplaceAllLiteral(content, []byte(text)), 0o600))
}
