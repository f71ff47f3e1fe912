//go:build servers && long

package check

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/redmine"
)

func TestRealRedmine(t *testing.T) {
	s := realtest.Redmine(t)
	as := func(a realtest.Account) *spec.Config {
		env := connectors.Env{Name: "redmine", URL: s.URL, Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(a.Token)}, Options: redmine.Options{}}
		return readyConfig(t, "redmine", env, map[string]string{"project": s.Project}, builtin.Ticket)
	}
	_, err := s.Create(t.Context(), s.Human, map[string]any{"subject": "Printer jams"})
	must(t, err)
	want(t, preflight(t, as(s.Service)), "!^critical", "!^warning", "has the permissions", "all values of 1 sampled")
	want(t, preflight(t, as(s.Human)), "^warning: a person")

	_, err = s.RunScript(`role = Role.create!(name: 'Reader', permissions: [:view_issues], issues_visibility: 'all')
Member.find_by!(user_id: User.find_by!(login: 'cy').id).roles = [role]`, nil)
	must(t, err)
	want(t, preflight(t, as(s.Colleague)), "^critical: .*Add issues, Edit issues, .*Add notes, Edit own notes", "all values of 1 sampled")
}
