//go:build servers && long

package up_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
)

// inviteCompany starts the installation of a partner with a simulated Jira, and creates a sync that has the partner's name.
func (e *escalation) inviteCompany(name, template string) *day.Company {
	c := day.Simulate(e.T, "jira", false)
	code := rig.InvitationCode(e.desk.Pact("invite", name, "--pact", "ticket", "--name", name, "--system", name, "--template", template))
	partner := start(e.T, e.in.binary, rig.Dir(e), code)
	partner.addSystem(c.Connector, c)
	c.Agent, c.ShareLabel = partner.Server, ""
	c.Pact("accept", code)
	return c
}

// flush waits until comments on a shared ticket have reached a partner, so that earlier changes have too.
func (e *escalation) flush(key connectors.Key, partner *day.Company, marker string) {
	for _, text := range []string{marker + " one", marker + " two"} {
		must(e, e.desk.System.Comment(e.Context(), key, text, false))
		e.await(partner, 1, text)
	}
}

func TestFormerPartnersTicketReachesNoOtherPartner(t *testing.T) {
	t.Parallel()
	e := &escalation{T: t, desk: day.Simulate(t, "jira", false)}
	e.in = start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	e.in.addSystem("jira", e.desk)
	e.desk.Agent, e.desk.ShareLabel = e.in.Server, ""
	initech, globex := e.inviteCompany("initech", "mirror"), e.inviteCompany("globex", "provider")
	own, err := e.desk.System.Create(t.Context(), map[string]string{"title": "Outage"})
	must(t, err)
	e.await(initech, 1, "Outage")
	must(t, e.desk.System.Edit(t.Context(), own, map[string]string{"labels": "globex"}))
	e.await(globex, 1, "Outage")
	must(t, globex.System.Edit(t.Context(), e.tickets(globex)[0].Key, map[string]string{"description": "Rewritten by Globex"}))
	_, err = globex.System.Create(t.Context(), map[string]string{"title": "Merger", "description": "The code is tulip", "labels": "acme"})
	must(t, err)
	e.await(e.desk, 1, "tulip", "Rewritten")
	theirs := e.tickets(e.desk)[1].Key

	wantText(t, e.in.Entente("sync", "remove", "globex", "--yes"), "1 record came from globex")
	must(t, e.desk.System.Edit(t.Context(), theirs, map[string]string{"status": "Done"}))
	rig.Eventually(t, "a hold that names the former partner", func() error {
		if out := e.in.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"); !strings.Contains(out, "it came from globex") {
			return errors.New(out)
		}
		return nil
	})
	e.flush(own, initech, "Closed")
	e.await(initech, 0, "Merger", "tulip", "Rewritten")

	e.in.Entente("record", "sync", string(theirs), "--system", "initech")
	e.await(initech, 1, "Merger", "tulip")
	e.in.awaitHolds(0)
}

// excludedPair returns a mirror of two tickets, of which a condition excludes the second, and the command that creates it without one.
func excludedPair(t *testing.T) (*escalation, pair) {
	desk, team := day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	l := startLinked(t, "mirror", desk, team)
	e := &escalation{T: t, in: l.instance, desk: desk, team: team, create: []string{"sync", "create", "desk:OPS", "team:OPS", "--template", "mirror"}}
	for _, title := range []string{"Kept", "Excluded"} {
		_, err := desk.System.Create(t.Context(), map[string]string{"title": title})
		must(t, err)
		e.await(team, 1, "title:"+title)
	}
	l.edit("--match", `desk:it.summary != "Excluded"`)
	excluded := pair{e.tickets(desk)[1].Key, e.tickets(team)[1].Key}
	must(t, desk.System.Comment(t.Context(), excluded.ticket, "Meanwhile", false))
	e.flush(e.tickets(desk)[0].Key, team, "Condition")
	l.Entente("sync", "remove", "bugs", "--yes")
	return e, excluded
}

func TestExcludedPairContinuesInTheNextSync(t *testing.T) {
	t.Parallel()
	e, excluded := excludedPair(t)
	wantText(t, e.in.Entente(e.create...), "2 pairs continue")
	must(t, e.team.System.Comment(t.Context(), excluded.issue, "From the copy", false))
	e.texts = []string{"From the copy", "Meanwhile"}
	e.settle()
	awaitTitles(t, e.team, "Kept, Excluded")
}

// The backup has neither link, and the copies have the keys of the removed sync.
func TestRestoreFindsThePairsOfAnEarlierSync(t *testing.T) {
	t.Parallel()
	e, excluded := excludedPair(t)
	must(t, e.in.Stop(time.Minute))
	e.in = start(t, e.in.binary, e.in.Dir, "--paused")
	e.in.Entente(e.create...)
	backups := filepath.Join(t.TempDir(), "backups")
	must(t, e.in.Stop(time.Minute))
	must(t, os.CopyFS(backups, os.DirFS(filepath.Join(e.in.Dir, "backups"))))
	must(t, e.desk.System.Comment(t.Context(), excluded.ticket, "Revived", false))
	e.startRestored(e.in.Dir, backups, "desk-team")
	must(t, e.desk.System.Comment(t.Context(), excluded.ticket, "Restored", false))
	e.texts = []string{"Revived", "Restored"}
	e.settle()
	if issues := e.tickets(e.team); len(issues) != 2 {
		t.Error("the team has a second copy:", fmt.Sprint(issues))
	}
}
