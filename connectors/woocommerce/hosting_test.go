package woocommerce

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestHostDropsAuthorization(t *testing.T) {
	s := newStore(t)
	host := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Authorization")
		if r.Method == http.MethodDelete { // an error that quotes the URL
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"message": %q}`, r.URL)
			return
		}
		s.sim.ServeHTTP(w, r)
	}))
	defer host.Close()
	s.env.URL = host.URL
	if err := s.open(typeOrder).Check(t.Context()); connectors.ClassOf(err) != connectors.ClassUnauthenticated || !strings.Contains(err.Error(), "credentials_in_url") {
		t.Errorf("got %v, want an error that names the option", err)
	}

	s.env.Options = Options{CredentialsInURL: true}
	o := s.open(typeOrder)
	remove := connectors.Write{Kind: connectors.WriteDelete, Key: s.mustWrite(o, "", values{"note": value.Text("Ring twice")})}
	quoted := connectors.WriteOne(t.Context(), o, remove).Err
	host.Close()
	for _, err := range []error{quoted, connectors.WriteOne(t.Context(), o, connectors.Write{Kind: connectors.WriteCreate}).Err} {
		if err == nil || strings.Contains(err.Error(), s.env.Auth.Secret.Reveal()) {
			t.Errorf("got %v, want an error without the secret", err)
		}
	}
}

func TestWebhookPing(t *testing.T) {
	var pings connectors.WebhookPingRecognizer = &connection{}
	for body, want := range map[string]bool{"webhook_id=12": true, `{"id": 12}`: false, "webhook_id=12&id=3": false, "": false} {
		if got := pings.IsWebhookPing([]byte(body)); got != want {
			t.Errorf("IsWebhookPing(%q) = %v", body, got)
		}
	}
}
