//go:build servers && long

package up_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestFileThatCannotBeDownloadedBecomesAProblem(t *testing.T) {
	t.Parallel()
	team := day.SimulateWith(t, "jira", false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "/attachment/content/") {
				http.Error(w, "the storage is offline", http.StatusInternalServerError)
				return
			}
			sim.ServeHTTP(w, r)
		})
	})
	in := start(t, rig.Binary(t), rig.Dir(t))
	in.Entente("sync", "create", in.addSystem("team", team), in.addSystem("desk", day.Simulate(t, "zendesk", false)), "--template", "mirror")
	key, err := team.System.Create(t.Context(), map[string]string{"title": "Crash"})
	must(t, err)
	must(t, team.System.Attach(t.Context(), key, simkit.File{Name: "dump.txt", Content: []byte("stack"), Shown: true}))
	for began := time.Now(); ; time.Sleep(10 * time.Second) {
		out, err := in.Try("status", "--exit-code")
		if err != nil {
			wantText(t, out, inboxtext.OfHold(&adminv1.Hold{Code: "attachment.unavailable", Outgoing: true}, "Jira OPS").Headline, "Jira OPS")
			details, _ := in.Try("status", "--details")
			wantText(t, details, "1 change waiting", "attachment.unavailable", "HTTP 500")
			return
		}
		if time.Since(began) > 11*time.Minute {
			t.Fatalf("the wait is no problem:\n%s", out)
		}
	}
}
