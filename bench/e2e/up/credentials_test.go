//go:build servers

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
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
)

// awaitComments waits until the first ticket of a company has each text in exactly one comment.
func awaitComments(t *testing.T, c *day.Company, texts ...string) {
	t.Helper()
	rig.Eventually(t, "the comments of "+c.Connector, func() error {
		got := fmt.Sprint(c.Sim.Tickets()[0].Comments)
		for _, text := range texts {
			if n := strings.Count(got, text); n != 1 {
				return fmt.Errorf("%q appears %d times in %s", text, n, got)
			}
		}
		return nil
	})
}

// The ticket begins in HubSpot, so that nothing in it but the source of a note shows what Entente has written.
func TestServiceAccountSyncsWithServiceKey(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "hubspot", false), day.Simulate(t, "jira", false)
	binary, dir := rig.Binary(t), rig.Dir(t)
	in := start(t, binary, dir)
	in.Write("key.txt", hubspotsim.ServiceKey)
	in.Write("secret.txt", jirasim.ClientSecret)
	hubspotURL, jiraURL := desk.Connect[1], team.Connect[1]
	in.Entente("sync", "connect", "hubspot", "--url", hubspotURL, "--secret-file", "key.txt", "--set", "poll=1s")
	in.Entente("sync", "connect", "jira", "--url", jiraURL, "--client-id", jirasim.ClientID, "--secret-file", "secret.txt", "--set", "poll=1s",
		// The simulator stands for Atlassian's hosts too.
		"--set", "auth.token_url="+jiraURL+"/oauth/token", "--set", "options.gateway_url="+jiraURL)
	in.Entente("sync", "create", "hubspot:0", "jira:"+jirasim.Project, "--template", "mirror", "--set", "hubspot.scope.public_notes=true")

	key, err := desk.System.Create(t.Context(), map[string]string{"title": "Printer"})
	must(t, err)
	awaitTitles(t, team, "Printer")
	issue := team.Sim.Tickets()[0].Key
	must(t, team.System.Comment(t.Context(), issue, "Which model?", false))
	awaitComments(t, desk, "Which model?")

	must(t, in.Kill())
	backups := filepath.Join(dir, "backups")
	must(t, os.RemoveAll(backups)) // so that the next backup is due at once
	in = start(t, binary, dir)
	must(t, desk.System.Comment(t.Context(), key, "The blue one.", false))
	must(t, team.System.Edit(t.Context(), issue, map[string]string{"title": "Blue printer"}))
	awaitTitles(t, desk, "Blue printer")
	awaitComments(t, team, "Which model?", "The blue one.")

	// The disk is lost.
	awaitBackup(t, dir)
	must(t, in.Stop(time.Minute))
	in = start(t, binary, rig.Dir(t), "restore", backups, "--recovery-key-file", only(t, dir, "entente-recovery-*"))
	rig.Eventually(t, "the restored systems", func() error {
		status, err := in.API().Status(t.Context())
		if err != nil || len(status.Systems) < 2 {
			return errors.Join(err, errors.New("systems are missing"))
		}
		return nil
	})
	in.Entente("sync", "resume", "--all")
	must(t, desk.System.Comment(t.Context(), key, "It works again.", false))
	must(t, team.System.Comment(t.Context(), issue, "Glad to hear it.", false))
	awaitComments(t, team, "It works again.")
	awaitComments(t, desk, "Glad to hear it.")
	in.CheckInSync()
	for _, c := range []*day.Company{desk, team} {
		awaitComments(t, c, "Which model?", "The blue one.", "It works again.", "Glad to hear it.")
	}
}
