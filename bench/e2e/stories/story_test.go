package stories

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// story is a week that is being played, and the account of it.
type story struct {
	t         *testing.T
	golden    string // the path of the file
	sites     []*site
	companies []*site // the first site of each
	agents    rig.Agents
	account   strings.Builder

	// changed has the topics on which people have acted since the agents were last idle. sharing means that one of
	// these actions may create a copy. The next such action waits, so that copies always get the same numbers.
	changed []*topic
	sharing bool
}

// topic is a ticket and its copies.
type topic struct {
	title string // the first one
	keys  map[*site]connectors.Key
	// numbers has what users call the ticket in each system.
	numbers map[*site]string
}

// newStory returns a story that is compared with a file in testdata. It runs in parallel with the others.
func newStory(t *testing.T, file string) *story {
	t.Parallel()
	rig.DependOnProgram(t)
	return &story{t: t, golden: filepath.Join("testdata", file)}
}

func (s *story) begin(job, format string, args ...any) {
	fmt.Fprintf(&s.account, "# %s\n\n%s\n\n## What people did\n", job, fmt.Sprintf(format, args...))
}

func (s *story) day(name string) { fmt.Fprintf(&s.account, "\n**%s**\n\n", name) }

// tell adds a line to the account.
func (s *story) tell(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	s.t.Log(time.Now().Format(time.TimeOnly), line)
	fmt.Fprintf(&s.account, "- %s\n", line)
}

// startHub runs "entente up" for the first company, and connects its systems.
func (s *story) startHub(company string, sites ...*site) {
	s.connect(rig.Up(s.t, binary, "--site", company), company, sites...)
}

func (s *story) connect(agent *rig.Server, company string, sites ...*site) {
	for _, at := range sites {
		at.company = company
		at.ConnectTo(s.t, agent)
	}
	s.sites, s.companies = append(s.sites, sites...), append(s.companies, sites[0])
	s.agents.APIs = append(s.agents.APIs, sites[0].API)
}

// syncOwn syncs two systems of Acme.
func (s *story) syncOwn(template string, first, second *site) {
	s.startHub("acme", first, second)
	first.sharesAll, second.sharesAll = template == "mirror", template == "mirror"
	first.Agent.Entente("sync", "create", first.nameAndScope(), second.nameAndScope(), "--template", template, "--yes")
	s.settle()
}

// invite syncs a system with that of a new partner, which joins with the invitation and takes the matching template.
func (s *story) invite(from *site, template, partner string, to *site, flags ...string) {
	from.sharesAll = template == "copy-from"
	args := []string{"sync", "invite", partner, "--pact", "ticket", "--from", from.nameAndScope(), "--template", template, "--yes"}
	code := rig.InvitationCode(from.Agent.Entente(append(args, flags...)...))
	s.connect(rig.Up(s.t, binary, code), partner, to)
	to.Agent.Entente("sync", "accept", code, "--from", to.nameAndScope(), "--yes")
	s.settle()
}

func (s *story) status(at *site) *adminv1.AgentStatus {
	s.t.Helper()
	status, err := at.API.Status(s.t.Context())
	rig.Must(s.t, err)
	return status
}

// settle waits until the agents are idle, and have given up on each write that a system has refused.
func (s *story) settle() {
	s.t.Helper()
	s.agents.AwaitIdle(s.t)
	if s.isRetrying() {
		rig.Until(s.t, "the last retry of a refused write", func() bool { return !s.isRetrying() })
		s.agents.AwaitIdle(s.t)
	}
	s.changed, s.sharing = nil, false
}

// isRetrying reports whether the hold of a refused write may still begin to alert. It is quiet for its first minute.
func (s *story) isRetrying() bool {
	s.t.Helper()
	for _, at := range s.companies {
		holds, err := at.API.Holds(s.t.Context(), nil)
		rig.Must(s.t, err)
		for _, h := range holds {
			if h.Quiet && strings.HasPrefix(h.Code, "system.") && time.Since(h.Since.AsTime()) < 2*time.Minute {
				return true
			}
		}
	}
	return false
}

// settleWithPartners also waits until each partner has reported what it could not apply, which takes half a minute.
func (s *story) settleWithPartners() {
	s.t.Helper()
	s.settle()
	if len(s.companies) == 1 {
		return
	}
	rig.Eventually(s.t, "the partners' reports", func() error {
		for _, at := range s.companies {
			for _, p := range s.status(at).Pacts {
				if slices.ContainsFunc(p.PartnerAttestations, func(h *adminv1.PartnerAttestation) bool { return h.Digest != p.Digest }) {
					return fmt.Errorf("%s has %v", at.company, p)
				}
			}
		}
		return nil
	})
	s.settle()
}

// find returns the key of a topic's ticket in a system. A copy is the newest ticket with the topic's first title.
func (s *story) find(at *site, c *topic) (key connectors.Key, ok bool) {
	s.t.Helper()
	if c.keys[at] == "" {
		tickets, err := at.System.Tickets(s.t.Context())
		rig.Must(s.t, err)
		for _, t := range tickets {
			if strings.Contains(t.Fields["title"], c.title) {
				c.keys[at], c.numbers[at] = t.Key, at.Name+" "+displayNumber(t.Number)
			}
		}
	}
	return c.keys[at], c.keys[at] != ""
}

// act waits until the earlier actions on a topic have had their effect, and adds the next one to the account. The
// ticket's number follows args. If the system lacks the ticket, the account says so, and ok is false.
func (s *story) act(at *site, c *topic, format string, args ...any) (key connectors.Key, ok bool) {
	s.t.Helper()
	if slices.Contains(s.changed, c) {
		s.settle()
	}
	if key, ok = s.find(at, c); !ok {
		s.tell("%s looks for %q in %s, and **DOES NOT FIND IT**.", at.staff, c.title, at.Name)
		return "", false
	}
	s.changed = append(s.changed, c)
	s.tell(format, append(args, c.numbers[at])...)
	return key, true
}

// beginSharing must be called before an action that may create a copy.
func (s *story) beginSharing(c *topic) {
	if s.sharing || slices.Contains(s.changed, c) {
		s.settle()
	}
	s.sharing = true
}

// end compares the account, the tickets and the administrators' view with the story's file.
func (s *story) end() {
	s.t.Helper()
	s.settleWithPartners()
	s.compare(s.account.String() + s.showTickets() + s.showAdministration())
}

// compare compares a whole story with its file.
func (s *story) compare(text string) {
	s.t.Helper()
	got := []byte(s.normalize(text))
	if *update {
		rig.Must(s.t, os.WriteFile(s.golden, got, 0o644))
		return
	}
	if d := diff.Diff(s.golden, []byte(rig.ReadFile(s.t, s.golden)), "this run", got); d != nil {
		s.t.Errorf("the story has changed; if it reads well, run the test with -update\n%s", d)
	}
}

// showAdministration returns the size of each company's inbox, as the console counts it, and the output of
// "entente verify".
func (s *story) showAdministration() string {
	var b strings.Builder
	for _, at := range s.companies {
		out, err := at.Agent.Exec(s.t.Context(), "verify")
		if out == "" {
			s.t.Fatal(err)
		}
		inbox, inboxErr := at.API.Inbox(s.t.Context())
		if inboxErr != nil {
			s.t.Fatal(inboxErr)
		}
		items := len(inbox)
		fmt.Fprintf(&b, "\n## What the administrator of %s sees\n\n```console\n$ entente verify\n%s```\n\n", capitalize(at.company), out)
		if err != nil {
			b.WriteString("The command **FAILS**.\n\n")
		}
		fmt.Fprintf(&b, "Inbox items that need action: %d\n", items)
	}
	return b.String()
}

func capitalize(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

// displayNumber returns a ticket's number as people write it: "OPS-1", or "#1".
func displayNumber(number string) string {
	if strings.Trim(number, "0123456789") == "" {
		return "#" + number
	}
	return number
}
