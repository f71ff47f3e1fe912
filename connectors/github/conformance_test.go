package github_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// undescribed lists the operations that our copy of GitHub's REST description
// lacks.
var undescribed = []string{
	"POST /graphql", "POST /api/graphql",
	"GET /app", "GET /app/installations", "POST /app/installations/{id}/access_tokens",
	"GET /repos/{owner}/{repo}/issue-types", "GET /orgs/{org}/issue-types",
	"GET /user/repos", "GET /installation/repositories",
	"GET /repos/{owner}/{repo}/releases/tags/{tag}", "GET /repos/{owner}/{repo}/releases/assets/{id}",
	"DELETE /repos/{owner}/{repo}/releases/assets/{id}", "POST /api/uploads/repos/{owner}/{repo}/releases/{id}/assets",
}

func validated(t *testing.T, h http.Handler) http.Handler {
	t.Helper()
	return contract.Wrap(t, "github-rest.json", contract.Options{Prefix: "/api/v3", Undescribed: undescribed}, h)
}

var conformanceFields = conformance.Fields{
	Text: "title", Long: "body", Enum: "state", EnumValues: [2]string{"open", "closed"}, Set: "labels", Person: "assignee",
}

func TestConformance(t *testing.T) {
	for _, tc := range []struct {
		name, api, path string
		labels          []string
		except          map[string]string
	}{
		{name: "graphql", api: "graphql"},
		{name: "rest-enterprise-labels", api: "rest", path: "/api/v3", labels: []string{"synced"}, except: map[string]string{
			"budget-edit": "REST needs a call each for the issue, its timeline and its comments",
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			d, sim := conformance.Simulated(t, github.Spec(), githubsim.Definition(), simkit.Config{Quota: -1, Admin: true},
				func(h http.Handler) http.Handler { return validated(t, h) })
			sim.Use(func(tr simkit.Tracker) { tr.(*githubsim.GitHub).AddRepository("globex/other") })
			s := &d.Scope
			d.Fields, d.Except = conformanceFields, tc.except
			s.Env.URL += tc.path
			s.Env.Options = github.Options{API: tc.api, AttachmentRelease: githubsim.ReleaseTag, MaxStaleness: time.Millisecond}
			s.Object.Scope = github.Scope{Repository: githubsim.Repository, Labels: tc.labels}
			s.Other = &connectors.ObjectConfig{Name: "other", Scope: github.Scope{Repository: "globex/other"}}

			userEnv := s.Env
			userEnv.Auth, userEnv.Options = githubsim.Definition().UserAuth, nil
			s.Users = conformance.UsersOf(openObject(t, userEnv, s.Object.Scope))
			s.Users.DeleteEntry = func(ctx context.Context, _ connectors.Key, _ connectors.Collection, entry string) error {
				return asUser(ctx, s.Env.URL, http.MethodDelete, "issues/comments/"+entry, nil)
			}
			s.Users.MoveOut = func(_ context.Context, key connectors.Key) (err error) {
				sim.Use(func(tr simkit.Tracker) { err = tr.(*githubsim.GitHub).Transfer(key, "globex/other") })
				return err
			}
			s.Outside = func(context.Context) (key connectors.Key, err error) {
				sim.Use(func(tr simkit.Tracker) {
					if tc.labels == nil {
						key = tr.(*githubsim.GitHub).AddPullRequest("a pull request")
					} else {
						key, err = tr.Create(map[string]string{"title": "an issue without the label"})
					}
				})
				return key, err
			}
			conformance.Run(t, d)
		})
	}
}
