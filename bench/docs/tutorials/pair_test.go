//go:build servers

package tutorials_test

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TestPairWithAPartner continues with changes of the members, and checks that each party gets only invitation codes from the others.
func TestPairWithAPartner(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/manual/04-partner.md")
	jira, serviceNow := p.System("7801"), p.System("7802")
	acme, globex, initech := p.Terminal("acme"), p.Terminal("globex"), p.Terminal("initech")
	oldKeys := map[string]bool{}
	p.Run(page.Hooks{
		"the code is short": func() {
			for part := range strings.SplitSeq(p.Find(`entente-invite-\S+`), ".entente-") { // the invitation, and the hub's token
				if len(part) > 152-len("entente-") {
					t.Errorf("%s is too long", part)
				}
			}
		},
		"first sync": func() {
			jira.Create(page.Fields{"title": "Export is slow"})
			serviceNow.Edit(serviceNow.Await("Export is slow"), page.Fields{"status": "Resolved", "comment": "Fixed in 2.1"})
			jira.Await(`"status":"Done"`, "Fixed in 2.1")
			checkSetup(t, acme)
			checkSetup(t, globex)
		},
	})
	p.Next("bench/docs/tutorials/testdata/members.md")
	salesforce := p.System("7803")
	p.Run(page.Hooks{
		"version 1 syncs": func() {
			serviceNow.Create(page.Fields{"title": "Login fails"})
			jira.Await("Login fails")
			globex.Await("entente status --details", `ticket@1 (?s:.*)pact\.proposal`)
		},
		"due date syncs": func() {
			acme.Await("entente audit", `reloaded +files=\S*acme-jira.yaml`)
			jira.Request(http.MethodPut, "/rest/api/3/issue/OPS-1", "alice@example.com", "alice-token", `{"fields":{"duedate":"2027-01-15"}}`)
			p.Await(func() error {
				if incidents := serviceNow.Request(http.MethodGet, "/api/now/table/incident", simkit.PeopleOf("globex").User().Login, "user-password", ""); !strings.Contains(incidents, "2027-01-15") {
					return fmt.Errorf("no due date in %s", incidents)
				}
				return nil
			})
		},
		"initech has nothing": func() {
			checkSetup(t, initech)
			jira.Create(page.Fields{"title": "Report is empty"})
			serviceNow.Await("Report is empty")
			globex.Await("entente sync list", "version 3 waits for globex")
			initech.Await("entente sync list", "ticket +pending")
			if tickets, keys := salesforce.Tickets(), keys(initech); len(tickets)+len(keys) > 0 {
				t.Errorf("before all have accepted, initech has the tickets %v and the keys %v", tickets, keys)
			}
		},
		"initech catches up": func() {
			for _, want := range []string{"Export is slow.*Fixed in 2.1", "Login fails", "Report is empty"} {
				salesforce.Await(want)
			}
			if log := initech.Process("entente up").Output(); strings.Contains(log, "in_doubt") {
				t.Errorf("a new agent treats the earlier tickets as if it had lost its store:\n%s", log)
			}
			awaitNewKeys(p, oldKeys) // records the keys that initech has
		},
		"the keys rotate": func() {
			initech.Await("entente status --details", "agent.revoked")
			awaitNewKeys(p, oldKeys)
		},
		"the removal is proposed": func() { globex.Await("entente sync list", "version 4 waits for globex") },
		"initech gets nothing newer": func() {
			acme.Await("entente status --details", "ticket@4")
			awaitNewKeys(p, oldKeys)
			jira.Create(page.Fields{"title": "Newer: from Acme"})
			serviceNow.Edit(serviceNow.Await("Export is slow"), page.Fields{"comment": "Newer: from Globex"})
			serviceNow.Await("Newer: from Acme")
			jira.Await("Newer: from Globex")
			checkTickets(t, salesforce, 3, "Newer")
		},
	})
	outsidePath := regexp.MustCompile(`\.\.|[ =<>]/|[~$]|\bcd\b`)
	for _, name := range []string{"acme", "globex", "initech"} {
		terminal := p.Terminal(name)
		if len(terminal.Processes) != 1 || !terminal.Processes[0].Running() {
			t.Fatalf("%s must start one process, and keep it running", name)
		}
		if strings.Count(terminal.Processes[0].Output(), `msg="agent started"`) != 1 {
			t.Errorf("the agent of %s did not log exactly one start", name)
		}
		if slices.ContainsFunc(terminal.Commands, outsidePath.MatchString) {
			t.Errorf("%s may reach outside its directory: %q", name, terminal.Commands)
		}
	}
	checkNoSharedFiles(t, p)
}

// keys returns the IDs of the keys with which a site encrypts.
func keys(site *page.Terminal) (ids []string) {
	for _, m := range regexp.MustCompile(`encrypts .*key (\S+),`).FindAllStringSubmatch(site.Run("entente sync show -o wide"), -1) {
		ids = append(ids, m[1])
	}
	return ids
}

// awaitNewKeys waits until acme and globex encrypt with keys that are not in seen, and adds those.
func awaitNewKeys(p *page.Page, seen map[string]bool) {
	for _, site := range []string{"acme", "globex"} {
		p.Await(func() error {
			ids := keys(p.Terminal(site))
			if len(ids) != 1 || seen[ids[0]] {
				return fmt.Errorf("%s has no new key: %v", site, ids)
			}
			seen[ids[0]] = true
			return nil
		})
	}
}

// checkSetup checks that a site has run at most three commands, one of which reads its credential from a pipe.
func checkSetup(t *testing.T, site *page.Terminal) {
	t.Helper()
	text := strings.Join(site.Commands, "\n")
	if len(site.Commands) > 3 || strings.ContainsAny(text, ";&") || strings.Count(text, "|") != 1 {
		t.Errorf("a site needs more than three commands and a credential: %q", site.Commands)
	}
}

// checkNoSharedFiles checks that no two parties have the same file, except for what is equal by design: the hub's
// public root certificate, the terms that all members signed, and the fixed list of files that Git must ignore.
// It skips the databases, whose empty files are equal.
func checkNoSharedFiles(t *testing.T, p *page.Page) {
	owners := map[[sha256.Size]byte]string{}
	for name, terminal := range p.Terminals {
		must(t, filepath.WalkDir(terminal.Dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && slices.Contains([]string{"store", "state", "log", "snapshots"}, d.Name()):
				return fs.SkipDir
			case !d.Type().IsRegular() || d.Name() == "ca.crt" || d.Name() == "ballast" || filepath.Base(filepath.Dir(path)) == "secrets":
				return nil
			case d.Name() == ".gitignore" || filepath.Base(filepath.Dir(path)) == "terms":
				return nil
			}
			content, err := os.ReadFile(path)
			if os.IsNotExist(err) || err == nil && len(content) == 0 { // a temporary file may be gone
				return nil
			}
			sum := sha256.Sum256(content)
			if owner := owners[sum]; owner != "" && owner != name {
				t.Errorf("%s of %s is also a file of %s", path, name, owner)
			}
			owners[sum] = name
			return err
		}))
	}
}
