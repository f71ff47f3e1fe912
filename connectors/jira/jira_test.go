package jira

import (
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestBadSettings(t *testing.T) {
	oauth := connectors.Auth{Method: connectors.AuthAuthorizationCode, ClientID: "id", Secret: connectors.NewSecret("secret"), OAuth: Spec().OAuth}
	for _, tc := range []struct {
		key     string
		options Options
		auth    connectors.Auth
		scope   Scope
	}{
		{key: "options.deployment", options: Options{Deployment: "server"}},
		{key: "options.search_lag", options: Options{SearchLag: -1}},
		{key: "options.cloud_id", options: Options{Deployment: DataCenter, CloudID: "x"}},
		{key: "options.gateway_url", options: Options{GatewayURL: "gateway.example"}},
		{key: "options.gateway_url", options: Options{Deployment: DataCenter, GatewayURL: "https://gateway.example"}},
		{key: "auth.token_url", options: Options{Deployment: DataCenter}, auth: oauth},
		{key: "scope.project"},
		{key: "scope.project", scope: Scope{Project: `A" OR project = "B`}},
		{key: "scope.internal_group", scope: Scope{Project: "A", InternalRole: "r", InternalGroup: "g"}},
		{key: "scope.jql", scope: Scope{Project: "A", JQL: "labels = a) OR (project = B"}},
		{key: "scope.jql", scope: Scope{Project: "A", JQL: `labels = "(" ) OR ( labels = ")"`}},
		{key: "scope.jql", scope: Scope{Project: "A", JQL: `labels = "a`}},
		{key: "scope.jql", scope: Scope{Project: "A", JQL: "labels = a order  by key"}},
	} {
		conn, err := open(connectors.Env{URL: "https://acme.example", Options: tc.options, Auth: tc.auth})
		if err == nil {
			_, err = conn.Object(connectors.ObjectConfig{Scope: tc.scope})
		}
		wantError(t, err, connectors.ClassInvalid, tc.key)
	}
	_, err := open(connectors.Env{URL: "https://api.atlassian.com/ex/jira/1a11d016", Auth: oauth})
	wantError(t, err, connectors.ClassInvalid, "url")
	check(t, validateCondition(`summary ~ "order by :) \" it's" AND (a = 'b(')`))
}

func TestCheck(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		check(s.T, s.sync.Check(s.Context()))
		for key, scope := range map[string]Scope{
			"scope.project":    {Project: "NONE"},
			"scope.issue_type": {Project: "OPS", IssueType: "Saga"},
			"scope.jql":        {Project: "OPS", JQL: "colour = red"},
		} {
			wantError(s.T, s.open(scope).Check(s.Context()), connectors.ClassInvalid, key)
		}
		// A wrong address must not look like missing issues.
		wrong := httptest.NewServer(http.NotFoundHandler())
		defer wrong.Close()
		s.env.URL = wrong.URL
		_, err := connectors.ReadOne(s.Context(), s.open(opsScope), "10101", connectors.Selection{})
		wantError(s.T, err, connectors.ClassUnavailable, "")
	})
}

// atlassian is a transport that serves the hosts of Atlassian's products from a simulator, each with only its own paths.
type atlassian struct{ sim http.Handler }

func (a atlassian) RoundTrip(r *http.Request) (*http.Response, error) {
	host := "acme.example"
	if strings.HasPrefix(r.URL.Path, "/oauth/") {
		host = "auth.atlassian.com"
	} else if strings.HasPrefix(r.URL.Path, "/ex/") {
		host = "api.atlassian.com"
	}
	if r = r.Clone(r.Context()); r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	if r.URL.Host == host {
		a.sim.ServeHTTP(w, r)
	} else {
		http.NotFound(w, r)
	}
	return w.Result(), nil
}

// useServiceAccount gives the site's connections the simulator's OAuth client, and the defaults of all other settings.
func (s *site) useServiceAccount() {
	s.env.URL, s.env.Transport = "https://acme.example", atlassian{s.sim}
	s.env.Auth = connectors.Auth{
		Method: connectors.AuthClientCredentials, ClientID: jirasim.ClientID, Secret: connectors.NewSecret(jirasim.ClientSecret), OAuth: Spec().OAuth,
	}
}

func TestServiceAccount(t *testing.T) {
	for _, def := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter(), jirasim.ServiceCloud()} {
		t.Run(def.Name, func(t *testing.T) {
			s := newSite(t, def, simkit.Config{Quota: -1})
			s.useServiceAccount()
			var scope any = opsScope
			if def.Connector == "jsm" {
				scope = ServiceScope{Project: def.Scope["project"]}
			}
			o := s.open(scope)
			check(t, o.Check(t.Context()))
			key := s.create(o, nil)
			s.write(o, s.comment(key, "Hello", false))
			rec := s.read(o, key)
			if !strings.HasPrefix(rec.URL, "https://acme.example/browse/") || !rec.CreatedBy.Self || !rec.Comments()[0].Author.Self {
				t.Errorf("got the URL %s, the creator %+v and the comments %+v", rec.URL, rec.CreatedBy, rec.Comments())
			}
			_, err := o.RegisterWebhook(t.Context(), connectors.Webhook{URL: "https://agent.example", Secret: webhookSecret})
			wantError(t, err, connectors.ClassDenied, "")

			s.env.Auth.Secret = connectors.NewSecret("wrong")
			wantError(t, s.open(scope).Check(t.Context()), connectors.ClassUnauthenticated, "")
		})
	}
}

func TestServiceAccountKeepsChosenScope(t *testing.T) {
	s := newSite(t, jirasim.DataCenter(), simkit.Config{Quota: -1})
	key := s.create(s.sync, nil)
	s.useServiceAccount()
	s.env.Auth.OAuth.Scopes = []string{"READ"}
	o := s.open(opsScope)
	s.read(o, key)
	wantError(t, s.try(o, s.comment(key, "Hello", false)), connectors.ClassDenied, "")

	s.env.Auth.OAuth.Scopes = []string{"ADMIN"}
	if err := s.open(opsScope).Check(t.Context()); err == nil || !strings.Contains(err.Error(), "invalid_scope") {
		t.Errorf("got %v, want Jira's reason", err)
	}
}

func TestConfiguredCloudIDIsNotLookedUp(t *testing.T) {
	s := newSite(t, jirasim.Cloud(), simkit.Config{Quota: -1})
	s.useServiceAccount()
	id, err := s.open(opsScope).loadCloudID(t.Context())
	check(t, err)
	s.env.URL, s.env.Options = "https://unreachable.example", Options{CloudID: id}
	o := s.open(opsScope)
	if rec := s.read(o, s.create(o, nil)); rec.URL != "https://unreachable.example/browse/OPS-1" {
		t.Errorf("URL = %s", rec.URL)
	}
}

func TestTenantIsTheCloudSite(t *testing.T) {
	for name, def := range map[string]simkit.Definition{"cloud": jirasim.Cloud(), "datacenter": jirasim.DataCenter()} {
		conn, err := Spec().Open(newSite(t, def, simkit.Config{Quota: -1}).env)
		if err != nil {
			t.Fatal(err)
		}
		got, err := conn.(connectors.TenantReader).Tenant(t.Context())
		if isKnown := got.ID != "" && got.Name != ""; err != nil || isKnown != (name == "cloud") {
			t.Errorf("%s: got the tenant %v, %v", name, got, err)
		}
	}
}

func TestGatewayIsFound(t *testing.T) {
	s := newSite(t, jirasim.Cloud(), simkit.Config{Quota: -1})
	account := s.env.Auth
	var siteCalls atomic.Int64
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/_edge/tenant_info" {
			simkit.WriteJSON(w, http.StatusOK, map[string]string{"cloudId": "cloud-1"})
			return
		}
		siteCalls.Add(1)
		s.sim.ServeHTTP(w, r)
	}))
	defer site.Close()
	mux := http.NewServeMux()
	mux.HandleFunc("POST /oauth/token", func(w http.ResponseWriter, _ *http.Request) {
		simkit.WriteJSON(w, http.StatusOK, map[string]any{"access_token": "access", "token_type": "Bearer", "expires_in": 3600})
	})
	mux.Handle("/ex/jira/cloud-1/", http.StripPrefix("/ex/jira/cloud-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "webhook") {
			simkit.WriteJSON(w, http.StatusUnauthorized, map[string]any{"code": 401, "message": "Unauthorized; scope does not match"})
			return
		}
		if _, token, _ := r.BasicAuth(); token == "scoped" || r.Header.Get("Authorization") == "Bearer access" {
			r.SetBasicAuth(account.Username, account.Secret.Reveal())
		}
		s.sim.ServeHTTP(w, r)
	})))
	gateway := httptest.NewServer(mux)
	defer gateway.Close()
	s.env.URL, s.env.Options = site.URL, Options{GatewayURL: gateway.URL}

	s.env.Auth.Secret = connectors.NewSecret("wrong")
	wantError(t, s.open(opsScope).Check(t.Context()), connectors.ClassUnauthenticated, "")

	scoped := connectors.Auth{Method: connectors.AuthBasic, Username: account.Username, Secret: connectors.NewSecret("scoped")}
	oauth := connectors.Auth{Method: connectors.AuthClientCredentials, ClientID: "id", Secret: scoped.Secret}
	oauth.OAuth.TokenURL = gateway.URL + "/oauth/token"
	for wantSiteCalls, auth := range map[int]connectors.Auth{0: oauth, 2: scoped} { // the first call and its probe
		siteCalls.Store(0)
		s.env.Auth = auth
		o := s.open(opsScope)
		rec := s.read(o, s.create(o, nil))
		if !strings.HasPrefix(rec.URL, site.URL+"/browse/") || siteCalls.Load() != int64(wantSiteCalls) {
			t.Errorf("%s: URL = %s after %d calls of the site, want %d", auth.Method, rec.URL, siteCalls.Load(), wantSiteCalls)
		}
		// A missing scope must not pause the connection.
		_, err := o.RegisterWebhook(t.Context(), connectors.Webhook{URL: "https://agent.example", Secret: webhookSecret})
		wantError(t, err, connectors.ClassDenied, "")
	}
}

func TestAnonymousResponseIsUnauthenticated(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Seraph-LoginReason", "AUTHENTICATED_FAILED")
		_, _ = io.WriteString(w, `{"issues":[],"isLast":true}`)
	}))
	defer server.Close()
	_, err := openObject(t, connectors.Env{URL: server.URL}, opsScope).Changes(t.Context(), connectors.Query{})
	wantError(t, err, connectors.ClassUnauthenticated, "")
}

func TestQuota(t *testing.T) {
	for _, def := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter()} {
		s := newSite(t, def, simkit.Config{Quota: 3})
		search := func(o *object) {
			_, err := o.Scan(t.Context(), connectors.Query{})
			check(t, err)
		}
		search(s.sync)
		if q, ok := s.sync.Quota(); !ok || q.Limit != 3 || q.Remaining != 2 {
			t.Errorf("%s: quota = %+v, %t", def.Name, q, ok)
		}
		search(s.open(opsScope))
		search(s.open(opsScope))
		_, err := s.sync.Changes(t.Context(), connectors.Query{})
		wantError(t, err, connectors.ClassThrottled, "")
	}
}

func TestParseWebhook(t *testing.T) {
	o := openObject(t, connectors.Env{URL: "https://acme.example"}, opsScope)
	for body, want := range map[string][]connectors.Hint{
		`{"webhookEvent":"comment_created","issue":{"id":"7","key":"OPS-1"}}`:                                                                     {{Partition: "OPS", Key: "7"}},
		`{"webhookEvent":"comment_created","comment":{"self":"https://j/rest/api/2/issue/7/comment/9","updated":"1970-01-01T00:00:01.500+0000"}}`: {{Key: "7", Revision: "1500"}},
		`{"webhookEvent":"comment_deleted","comment":{"self":"https://j/rest/api/2/issue/7/comment/9","updated":"1970-01-01T00:00:01.500+0000"}}`: {{Key: "7"}},
		`{"webhookEvent":"jira:issue_updated","issue":{"id":"7","key":"OPS-1","fields":{"updated":"1970-01-01T00:00:01.500+0000"}}}`:              {{Partition: "OPS", Key: "7", Revision: "1500"}},
		`{"webhookEvent":"jira:issue_updated","issue":{"id":"7","key":"OPS-1","fields":{"updated":"1970-01-01T00:00:01.000+0000"}}}`:              {{Partition: "OPS", Key: "7"}},

		`{"webhookEvent":"worklog_updated","worklog":{"issueId":"7"}}`:                                {{Key: "7"}},
		`{"webhookEvent":"issuelink_created","issueLink":{"sourceIssueId":7,"destinationIssueId":8}}`: {{Key: "7"}, {Key: "8"}},
		`{"webhookEvent":"project_created"}`:                                                          nil,
	} {
		if got, err := o.ParseWebhook(signed(body)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v, want %v", body, got, err, want)
		}
	}
	_, err := o.ParseWebhook(signed(`{"issue":{"id":"../myself"}}`))
	wantError(t, err, connectors.ClassMalformed, "")
}

func TestRegisterWebhook(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		s.sim.Admin = true
		for range 2 {
			_, err := s.open(opsScope).RegisterWebhook(s.Context(), connectors.Webhook{URL: "https://agent.example/hook", Secret: webhookSecret})
			check(s.T, err)
		}
		var hooks []any
		check(s.T, s.sync.get(s.Context(), "test", s.sync.webhookPath(), nil, &hooks))
		if len(hooks) != 1 {
			s.Errorf("registered %d webhooks, want 1", len(hooks))
		}
		s.sim.Admin = false
		_, err := s.sync.RegisterWebhook(s.Context(), connectors.Webhook{URL: "https://agent.example/hook", Secret: webhookSecret})
		wantError(s.T, err, connectors.ClassDenied, "")
	})
}
