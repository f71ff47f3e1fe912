package rt

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestListScopesReadsPastHiddenQueues(t *testing.T) {
	pages := map[string]string{"1": `{"id":"3","Name":"sync"}`, "3": `{"id":"250","Name":"IT/Network"}`}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"pages":null,"items":[`+pages[r.FormValue("page")]+`]}`)
	}))
	defer server.Close()
	q := openQueue(t, connectors.Env{
		Name: "rt", URL: server.URL, RatePerSecond: 1e6,
		Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("1-27-abcdef")},
	}, "sync")
	got, err := q.connection.ListScopes(t.Context())
	if want := map[string]string{"sync": "", "250": "IT/Network"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("ListScopes = %v, %v; want %v", got, err, want)
	}
}
