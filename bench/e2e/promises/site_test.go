//go:build servers

package promises

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a company's "entente up".
type site struct {
	*rig.Server
	t       *testing.T
	name    string
	index   int        // in the order of their start
	api     *admin.API // nil until it runs
	systems []*system
}

func (r *run) newSite(name string) *site {
	s := &site{Server: rig.NewServer(r.T, r.binary, "agent"), t: r.T, name: name, index: len(r.sites)}
	r.sites = append(r.sites, s)
	return s
}

// up starts the site with a hub of its own, or with a partner's code.
func (s *site) up(code string) {
	s.t.Helper()
	if code == "" {
		s.Up("--site", s.name)
	} else {
		s.Up(code)
	}
	s.api = s.API()
}

func (s *site) try(args ...string) (string, error) {
	out, err := s.Try(args...)
	if err != nil {
		err = fmt.Errorf("%s$ entente %s: %w\n%s", s.name, strings.Join(args, " "), err, out)
	} else if *transcript {
		s.t.Logf("%s$ entente %s\n%s", s.name, strings.Join(args, " "), out)
	}
	return out, err
}

// entente runs a command that must succeed, and returns all that it prints.
func (s *site) entente(args ...string) string {
	s.t.Helper()
	out, err := s.try(args...)
	must(s.t, err)
	return out
}

// connect starts a system of a kind in kinds, and connects it.
func (s *site) connect(kind string) *system {
	s.t.Helper()
	sys := kinds[kind].start(s)
	sys.traits, sys.site, sys.name = kinds[kind].traits, s, sys.connector
	if slices.ContainsFunc(s.systems, func(other *system) bool { return other.name == sys.name }) {
		sys.name += "2"
	}
	s.systems = append(s.systems, sys)
	rig.WriteFile(s.t, filepath.Join(s.Dir, sys.name+".token"), sys.secret)
	switch {
	case sys.connection != "":
		path := filepath.Join(s.Dir, "agent.yaml")
		text, err := os.ReadFile(path)
		must(s.t, err)
		emptied := strings.Replace(string(text), "\nconnections: {}", "\nconnections:", 1)
		rig.WriteFile(s.t, path, strings.Replace(emptied, "\nconnections:\n", "\nconnections:\n"+sys.connection, 1))
		s.entente("agent", "reload")
	case sys.file != "":
		sys.name = strings.TrimSuffix(sys.file, ".db")
		s.entente("sync", "connect", sys.file)
	default:
		args := []string{"sync", "connect", sys.name, "--connector", sys.connector}
		for key, value := range sys.settings {
			args = append(args, "--set", key+"="+value)
		}
		if sys.secret != "" {
			args = append(args, "--secret-file", sys.name+".token")
		}
		s.entente(args...)
	}
	return sys
}

// template has the names under which the commands know a template and its two sides.
type template struct {
	name          string
	sides         [2]string
	forward, back direction
}

var (
	escalate = template{"escalate", [2]string{"escalate-from", "escalate-to"}, deskToDevelopers, developersToDesk}
	mirrored = template{"mirror", [2]string{"mirror", "mirror"}, mirror, mirror}
	provider = template{"provider", [2]string{"provider", "customer"}, providerToCustomer, customerToProvider}
	copied   = template{"copy", [2]string{"copy-from", "copy-to"}, sourceToCopy, copyToSource}
	tracked  = template{"track", [2]string{"track-from", "track-to"}, upstreamToTracker, trackerToUpstream}
)

// consent returns the flag with which an administrator lets the agent write to a public place.
func consent(systems ...*system) []string {
	if slices.ContainsFunc(systems, func(s *system) bool { return s.has(consented) }) {
		return []string{"--public"}
	}
	return nil
}

// syncOwn syncs a with a new system of the same company.
func (r *run) syncOwn(t template, a *system, kind string) *system {
	r.Helper()
	b := a.site.connect(kind)
	r.addLinks(t, a, b)
	args := append([]string{"sync", "create", a.name, b.name, "--template", t.name, "--owner", b.name + "=own", "--yes"}, consent(a, b)...)
	if a.has(contacts) || b.has(sink) || a.connection != "" { // it has several pacts, or no ready binding
		args = append(args, "--kind", a.pact())
	}
	for _, s := range []*system{a, b} {
		for key, value := range s.scope {
			args = append(args, "--set", s.name+".scope."+key+"="+value)
		}
	}
	b.setup = a.site.entente(args...)
	a.setup += b.setup
	return b
}

// syncPartner invites a new company, and syncs a with its system.
func (r *run) syncPartner(t template, a *system, partner, kind string) *system {
	r.Helper()
	a.guard(t.forward)
	invitation := a.invite(partner, t.sides[0])
	code, other := rig.InvitationCode(invitation), r.newSite(partner)
	other.up(code)
	b := other.connect(kind)
	r.addLinks(t, a, b)
	b.accept(code, t.sides[1])
	return b
}

// from returns the flags that bind s with one side of a template.
func (s *system) from(side string) []string {
	args := append([]string{"--from", s.name, "--template", side, "--yes"}, consent(s)...)
	for key, value := range s.scope {
		args = append(args, "--scope", key+"="+value)
	}
	return args
}

// invite returns what "entente sync invite" prints. A table has no built-in pact, and gets one of its own.
func (s *system) invite(partner, side string) (out string) {
	if s.has(rows) || s.connector == "csv" {
		s.site.entente(append([]string{"config", "init", "--new-pact", "items.yaml", "--partner", partner}, s.from(side)...)...)
		s.prepare("items.yaml", side)
		return s.site.entente("sync", "invite", partner, "--pact", "items.yaml")
	}
	out = s.site.entente(append([]string{"sync", "invite", partner, "--pact", s.pact()}, s.from(side)...)...)
	s.setup += out
	return out
}

func (s *system) accept(code, side string) {
	if !s.has(rows) {
		s.setup = s.site.entente(append([]string{"sync", "accept", code}, s.from(side)...)...)
		return
	}
	s.site.entente("sync", "accept", code, "--yes")
	s.prepare("items", side)
	s.setup = s.site.entente(append([]string{"config", "init", "--pact", "items"}, s.from(side)...)...)
}

// prepare runs the statements that a database needs for a pact.
func (s *system) prepare(pact, side string) {
	if !s.has(rows) {
		return
	}
	args := []string{"config", "prepare", "--from", s.name, "--pact", pact, "--apply"}
	if side != mirrored.name {
		args = append(args, "--template", side)
	}
	s.site.entente(args...)
}
