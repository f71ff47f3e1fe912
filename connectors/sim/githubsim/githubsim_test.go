package githubsim_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The connector's tests cover the REST endpoints. These queries are unlike its own.
func TestGraphQL(t *testing.T) {
	sim := simkit.New(githubsim.Definition(), simkit.Config{Company: simkit.Example})
	defer sim.Close()
	sim.Use(func(tr simkit.Tracker) {
		if _, err := tr.Create(map[string]string{"title": "one", "labels": "a, b"}); err != nil {
			t.Fatal(err)
		}
	})
	issue := func(fields string) string {
		return `{ repository(owner: "Globex", name: "app") { issue(number: 1) { ` + fields + ` } } }`
	}
	for _, tc := range []struct{ query, want string }{
		{issue(`name: title state`), `"issue":{"name":"one","state":"OPEN"}`},
		{issue(`author { login } author { ... on User { name } ... on Bot { __typename } }`), `{"login":"alice","name":"Alice Archer"}`},
		{issue(`labels(first: 1) { pageInfo { hasNextPage } }`), `{"hasNextPage":true}`},
		{issue(`labels(first: 1, after: "MQ==") { nodes { name } }`), `{"errors":[`},
		{issue(`number @skip(if: true)`), `{"errors":[`},
		{issue(`timelineItems(first: 9, itemTypes: [CLOSED_EVENT]) { nodes { __typename } }`), `"nodes":[]`},
		{issue(`labels { __typename }`), `"type":"MISSING_PAGINATION_BOUNDARIES","path":["repository","issue","labels"]`},
		{issue(`comments(first: 101) { __typename }`), `{"issue":null}},"errors":[{"type":"EXCESSIVE_PAGINATION"`},
		{issue(`priority`), `{"errors":[`},
		{`{ repository(owner: "globex", name: "none") { id } }`, `{"repository":null},"errors":[{"type":"NOT_FOUND"`},
	} {
		body, err := json.Marshal(map[string]string{"query": tc.query})
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/graphql", strings.NewReader(string(body)))
		r.Header.Set("Authorization", "Bearer "+githubsim.UserToken)
		w := httptest.NewRecorder()
		sim.ServeHTTP(w, r)
		if !strings.Contains(w.Body.String(), tc.want) {
			t.Errorf("%s\ngot %swant it to contain %s", tc.query, w.Body, tc.want)
		}
	}
}
