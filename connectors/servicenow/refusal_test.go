package servicenow

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// An instance drops a condition that a query ACL denies, and answers the rest of the query.
func TestIgnoredRangeConditionNamesItsACL(t *testing.T) {
	f := newFixture(t)
	for range 3 {
		f.insert("incident", row{"short_description": "Printer"})
	}
	f.env.Transport = direct{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		query.Set("sysparm_query", regexp.MustCompile(`sys_id>\w+\^`).ReplaceAllString(query.Get("sysparm_query"), ""))
		r.URL.RawQuery = query.Encode()
		f.sim.ServeHTTP(w, r)
	})}
	o := f.incidents()
	page, err := o.Changes(t.Context(), connectors.Query{Limit: 2})
	f.must(err)
	_, err = o.Changes(t.Context(), connectors.Query{Limit: 2, Cursor: page.Next})
	wantError(t, err, connectors.ClassDenied, "", "query_range for incident")
}

func TestRestrictedOAuthClientIsExplained(t *testing.T) {
	f := newFixture(t)
	f.env.Transport = direct{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		simkit.WriteJSON(w, http.StatusForbidden, map[string]row{"error": {"message": "User Not Authorized", "detail": "Access to unscoped api is not allowed"}})
	})}
	_, err := f.incidents().selfName(t.Context())
	wantError(t, err, connectors.ClassDenied, "", "the scope useraccount")
}
