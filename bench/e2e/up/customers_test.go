//go:build servers

package up_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// providerDesk is Northwind's Zendesk, and the Jira of each other side. Globex runs Entente. Umbrella and Initech are customers that
// only give an account, and Hooli is a supplier that does the same. The system dev is Northwind's own.
type providerDesk struct {
	*instance
	desk   *day.Company
	others map[string]*day.Company
	agents rig.Agents
}

func startProviderDesk(t *testing.T) *providerDesk {
	t.Helper()
	p := &providerDesk{instance: start(t, rig.Binary(t), rig.Dir(t), "--site", "northwind"), desk: day.Simulate(t, "zendesk", false)}
	p.others = map[string]*day.Company{}
	for _, name := range []string{"globex", "umbrella", "initech", "hooli", "dev"} {
		if p.others[name] = day.Simulate(t, "jira", false); name != "globex" {
			p.addSystem(name, p.others[name])
		}
	}
	p.addSystem("desk", p.desk)
	code := rig.InvitationCode(p.Entente("sync", "invite", "globex", "--pact", "ticket", "--from", "desk", "--template", "provider", "--yes"))
	globex := start(t, p.binary, rig.Dir(t), code)
	globex.addSystem("jira", p.others["globex"])
	globex.Entente("sync", "accept", code, "--from", "jira:OPS", "--yes")
	p.agents.APIs = append(p.agents.APIs, p.API(), globex.API())

	for _, flags := range [][]string{nil, {"--template", "provider"}} { // nobody has said whose system it is
		p.wantFailure("--owner umbrella=COMPANY", append([]string{"sync", "create", "desk", "umbrella:OPS"}, flags...)...)
	}
	p.Entente("sync", "create", "desk", "umbrella:OPS", "--owner", "umbrella=Umbrella")
	p.Entente("sync", "connect", "initech", "--owner", "initech")
	p.Entente("sync", "create", "desk", "initech:OPS", "--template", "provider")
	p.Entente("sync", "create", "desk", "dev:OPS", "--owner", "dev=own")
	// An older setup has not asked, so the question stays until it is answered.
	p.Entente("sync", "create", "desk", "hooli:OPS", "--template", "escalate")
	asks := func() bool {
		out, _ := p.Try("inbox", "-o", "json") // it fails while something needs a person
		return strings.Contains(out, "system.owner_unknown")
	}
	rig.Until(t, "the question", asks)
	p.Entente("sync", "connect", "hooli", "--owner", "hooli")
	rig.Until(t, "the end of the question", func() bool { return !asks() })
	return p
}

func (p *providerDesk) tickets(c *day.Company) []day.Ticket {
	tickets, err := c.System.Tickets(p.t.Context())
	must(p.t, err)
	return tickets
}

// find waits for the ticket that has all of the texts.
func (p *providerDesk) find(c *day.Company, texts ...string) (key connectors.Key) {
	p.t.Helper()
	rig.Eventually(p.t, fmt.Sprint("a ticket with ", texts), func() error {
		for _, ticket := range p.tickets(c) {
			if all := fmt.Sprint(ticket); len(lists.Filter(texts, func(text string) bool { return strings.Contains(all, text) })) == len(texts) {
				key = ticket.Key
				return nil
			}
		}
		return errors.New(fmt.Sprint(p.tickets(c)))
	})
	return key
}

func TestNoCustomerGetsTheTextOfAnother(t *testing.T) {
	t.Parallel()
	p, ctx := startProviderDesk(t), t.Context()
	customers := []string{"globex", "umbrella", "initech"}
	var keys []connectors.Key
	for _, name := range customers {
		for n := range 2 {
			title := fmt.Sprintf("secret-of-%s-%d", name, n)
			key, err := p.others[name].System.Create(ctx, map[string]string{"title": title, "labels": "northwind"})
			must(t, err)
			must(t, p.others[name].System.Comment(ctx, key, "comment with "+title, false))
		}
	}
	for _, name := range customers {
		for n := range 2 {
			keys = append(keys, p.find(p.desk, fmt.Sprintf("comment with secret-of-%s-%d", name, n)))
		}
	}

	// What is meant to work: the companies' names, an escalation to the own team, and an own ticket for the supplier.
	p.find(p.desk, "secret-of-umbrella-0", "(Umbrella)")
	must(t, p.desk.System.Comment(ctx, keys[2], "We are on it.", false))
	p.find(p.others["umbrella"], "We are on it.", "(Northwind)")
	must(t, p.desk.System.Comment(ctx, keys[2], "/escalate dev", true))
	p.find(p.others["dev"], "secret-of-umbrella-0")
	own, err := p.desk.System.Create(ctx, map[string]string{"title": "Our router", "description": "It hums."})
	must(t, err)
	must(t, p.desk.System.Comment(ctx, own, "/escalate hooli", true))
	p.find(p.others["hooli"], "Our router")

	random, words := rand.New(rand.NewPCG(1, 2)), append(lists.SortedKeys(p.others), "jira", "")
	for step := range 60 {
		key, word := keys[random.IntN(len(keys))], words[random.IntN(len(words))]
		switch random.IntN(3) {
		case 0:
			must(t, p.desk.System.Comment(ctx, key, "/escalate "+word, true))
		case 1:
			must(t, p.desk.System.Edit(ctx, key, map[string]string{"labels": "escalate, escalate-desk-hooli, x" + word + ", " + word}))
		case 2:
			must(t, p.desk.System.Comment(ctx, key, fmt.Sprint("/link OPS-", 1+random.IntN(2)), true))
		}
		if step%20 == 19 {
			p.agents.AwaitIdle(t)
			p.desk.Sim.Use(func(desk simkit.Tracker) { must(t, desk.(*zendesksim.Account).Merge(keys[0], keys[len(keys)-1])) })
			keys = keys[1:]
		}
	}
	p.agents.AwaitIdle(t)
	for name, c := range p.others {
		for _, customer := range customers {
			if all := fmt.Sprint(p.tickets(c)); name != customer && name != "dev" && strings.Contains(all, "secret-of-"+customer) {
				t.Errorf("%s has a text of %s: %s", name, customer, all)
			}
		}
	}
}

func TestCloneOfTheDirectoryHasNoSecretAndCanBeLinted(t *testing.T) {
	t.Parallel()
	in, clone := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme"), t.TempDir()
	desk := day.Simulate(t, "zendesk", false)
	in.addSystem("desk", desk)
	in.addSystem("dev", day.Simulate(t, "jira", false))
	in.Entente("sync", "create", "desk", "dev:OPS")
	git := func(args ...string) string {
		out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", in.Dir}, args...)...).CombinedOutput()
		must(t, err)
		return string(out)
	}
	git("init")
	git("add", "-A")
	git("checkout-index", "-a", "--prefix", clone+"/")

	const want = ".gitignore agent.yaml bindings/acme-desk.yaml bindings/acme-dev.yaml hub/hub.yaml terms/acme-desk-dev.yaml"
	if got := strings.Join(strings.Fields(git("ls-files")), " "); got != want {
		t.Errorf("Git has %s, want %s", got, want)
	}
	in.Entente("config", "lint", filepath.Join(clone, "bindings"))
}

func TestInvitationMustKeepPartnersApart(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	in.addSystem("salesforce", day.Simulate(t, "salesforce", false))
	in.Entente("sync", "invite", "globex", "--pact", "contact", "--from", "salesforce", "--name", "acme-globex", "--yes")
	in.Entente("sync", "create", "salesforce:Contact", "crm.db", "--kind", "tables", "--name", "copy", "--yes")
	in.wantFailure("in acme-globex", "sync", "invite", "initech", "--pact", "copy", "--add-member", "--yes")
}
