//go:build servers && long

package rest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TestOwnProfile follows docs/connectors/profiles.md with its profile for Redmine, and syncs that with the built-in one of Gitea.
func TestOwnProfile(t *testing.T) {
	redmine, gitea, agent := day.RealRedmine(t), day.RealGitea(t), rig.NewServer(t, rig.Binary(t), "agent")
	page, err := os.ReadFile(rig.Root(t, "docs", "connectors", "profiles.md"))
	must(t, err)
	_, profile, _ := strings.Cut(string(page), "```yaml\n")
	profile, _, _ = strings.Cut(profile, "```")
	file := filepath.Join(agent.Dir, "profiles", "tracker.yaml")
	agent.Up()
	must(t, os.MkdirAll(filepath.Dir(file), 0o700))
	rig.WriteFile(t, file, profile)
	run := func(want string, args ...string) {
		t.Helper()
		if out, err := agent.Try(args...); !strings.Contains(fmt.Sprint(out, err), want) {
			t.Fatalf("entente %s does not print %q: %v\n%s", strings.Join(args, " "), want, err, out)
		}
	}
	run("experimental", "connector", "list", "tracker")
	for name, c := range map[string]*day.Company{"tracker": redmine, "gitea": gitea} {
		rig.WriteFile(t, filepath.Join(agent.Dir, "token"), c.Secret)
		run("connected "+name, "sync", "connect", name, "--url", c.Connect[1], "--secret-file", "token")
	}
	run("Our tracker", "sync", "create", "tracker:"+redmine.Redmine.Project, "gitea:entente/app", "--template", "mirror", "--yes")

	both := []*day.Company{redmine, gitea}
	for _, c := range both {
		key, err := c.System.Create(t.Context(), map[string]string{"title": c.Name + ` "B" ${secret}`})
		must(t, err)
		must(t, c.System.Comment(t.Context(), key, "Please hurry", false))
		must(t, c.System.Attach(t.Context(), key, simkit.File{Name: "log.txt", Content: []byte("x")}))
	}
	for _, c := range both {
		rig.Eventually(t, "the copy in "+c.Name, func() error {
			tickets, err := c.System.Tickets(t.Context())
			for _, want := range []string{`"B" ${secret}`, "Please hurry", "{log.txt [120]"} {
				if err == nil && strings.Count(fmt.Sprint(tickets), want) != len(both) {
					err = fmt.Errorf("want %q once in each of two tickets: %v", want, tickets)
				}
			}
			return err
		})
	}
	agent.Entente("config", "lint", "profiles", "bindings")
	must(t, redmine.Redmine.NewProject(t.Context(), "entente-certify"))
	run(" passed, 0 failed", "connector", "certify", "tracker:entente-certify")

	rig.WriteFile(t, file, strings.Replace(profile, "created: created_on", "created: made_on", 1))
	run(`options.resources.issues.created: no member "made_on" in {`, "doctor")
	rig.WriteFile(t, file, strings.Replace(profile, "by: offset", "by: offsets", 1))
	run(`unknown value "offsets"`, "connector", "list")
	run(`unknown value "offsets"`, "agent", "reload")

	rig.WriteFile(t, file, strings.Replace(profile, "text: notes", `text: "${it.notes} by the new profile"`, 1))
	rig.Eventually(t, "the effect of an edited profile", func() error {
		issues, err := redmine.System.Tickets(t.Context())
		must(t, err)
		must(t, redmine.System.Comment(t.Context(), issues[0].Key, "Read", false))
		time.Sleep(5 * time.Second)
		if tickets, _ := gitea.System.Tickets(t.Context()); !strings.Contains(fmt.Sprint(tickets), "Read by the new profile") {
			return fmt.Errorf("got %v", tickets)
		}
		return nil
	})
}
