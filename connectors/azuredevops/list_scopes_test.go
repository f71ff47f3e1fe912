package azuredevops

import (
	"maps"
	"net/http"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestListScopes(t *testing.T) {
	f := startFixture(t, simkit.Config{Quota: -1})
	got, err := openObject(t, f.env, defaultScope).ListScopes(t.Context())
	if want := map[string]string{azuredevopssim.Project: "", azuredevopssim.AgileProject: "", azuredevopssim.ScrumProject: ""}; err != nil || !maps.Equal(got, want) {
		t.Errorf("ListScopes = %v, %v; want %v", got, err, want)
	}

	f.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/_apis/projects" {
			w.WriteHeader(http.StatusUnauthorized) // as for a token without the scope
			return
		}
		f.sim.ServeHTTP(w, r)
	})}
	c := openObject(t, f.env, defaultScope).connection
	if _, err := c.ListScopes(t.Context()); connectors.ClassOf(err) != connectors.ClassDenied {
		t.Errorf("ListScopes without the scope: got %v", err)
	}
	f.must(c.Check(t.Context()))

	f.env.Auth.Secret = connectors.NewSecret("wrong")
	if err := openObject(t, f.env, defaultScope).connection.Check(t.Context()); connectors.ClassOf(err) != connectors.ClassUnauthenticated {
		t.Errorf("Check with a wrong token: got %v", err)
	}
}
