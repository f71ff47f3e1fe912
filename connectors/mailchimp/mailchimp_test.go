package mailchimp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestChangedAddressKeepsKey(t *testing.T) {
	a := newAccount(t)
	key := a.createRow("contact", texts("email", "ann@example.com", "consent", "subscribed"))
	a.editRow("contact", key, texts("email", "ann@example.org"))
	wantFields(t, a, key, texts(fieldEmail, "ann@example.org"))
	changed := values{fieldEmail: value.Text("ann@example.net"), fieldTags: connectors.SetOf([]string{"new"})}
	must(t, a.tryUpdate(key, changed)) // the tag needs the new address
	items := poll(t, a, &connectors.Query{})
	if len(items) != 1 {
		t.Fatalf("got %d members, want 1", len(items))
	}
	wantValues(t, items[key].Record.Fields, changed)
}

func TestNoConsentIsNotSubscribed(t *testing.T) {
	a := newAccount(t)
	for i, fields := range []values{{}, texts(fieldStatus, "")} {
		fields[fieldEmail] = value.Text(fmt.Sprintf("p%d@example.com", i))
		result := a.tryCreate(fields)
		must(t, result.Err)
		wantFields(t, a, result.Key, texts(fieldStatus, ""))
		must(t, a.tryUpdate(result.Key, texts(fieldStatus, "subscribed")))
		must(t, a.tryUpdate(result.Key, texts(fieldStatus, "")))
		doc, err := a.getMember(t.Context(), string(result.Key))
		if must(t, err); doc["status"] != "transactional" {
			t.Errorf("the status is %v, want transactional", doc["status"])
		}
	}
}

func TestArchivedMemberShowsItsUnsubscribe(t *testing.T) {
	a := newAccount(t)
	for i, c := range []struct {
		statuses []string
		want     string
	}{{[]string{"subscribed", "unsubscribed"}, "unsubscribed"}, {[]string{"unsubscribed", "subscribed"}, ""}, {nil, ""}} {
		key := a.tryCreate(texts(fieldEmail, fmt.Sprintf("p%d@example.com", i))).Key
		for _, status := range c.statuses {
			must(t, a.tryUpdate(key, texts(fieldStatus, status)))
		}
		a.do(func(account *mailchimpsim.Account) error { return account.Archive(key) })
		wantFields(t, a, key, texts(fieldStatus, c.want))
	}
}

func TestRejections(t *testing.T) {
	const invalid = connectors.ClassInvalid
	a := newAccount(t)
	left := a.createRow("contact", texts("email", "left@example.com", "consent", "unsubscribed"))
	wantError(t, a.tryUpdate(left, texts(fieldStatus, "subscribed")), invalid, fieldStatus, "compliance state")
	wantError(t, a.tryUpdate(left, texts(fieldStatus, "")), invalid, fieldStatus, "does not erase")
	wantError(t, a.tryCreate(texts(fieldEmail, "left@example.com", fieldStatus, "subscribed")).Err, invalid, fieldEmail, "another member")
	wantFields(t, a, left, texts(fieldStatus, "unsubscribed"))

	bounced := a.createRow("contact", texts("email", "bounced@example.com", "consent", "subscribed"))
	a.do(func(e *mailchimpsim.Account) error { return e.Clean(bounced) })
	wantFields(t, a, bounced, texts(fieldStatus, "cleaned"))
	wantError(t, a.tryUpdate(bounced, texts(fieldStatus, "subscribed")), invalid, fieldStatus, "bounce")
	wantError(t, a.tryUpdate(bounced, texts(fieldEmail, "new@example.com")), invalid, fieldEmail, "cleaned")

	a.do(func(e *mailchimpsim.Account) error { return e.DeletePermanently(left) })
	wantError(t, a.Read(t.Context(), []connectors.Key{left}, connectors.Selection{})[0].Err, connectors.ClassNotFound, "", "permanently deleted")
	wantError(t, a.tryCreate(texts(fieldEmail, "left@example.com")).Err, invalid, fieldEmail, "permanently deleted")

	var ws []connectors.Write
	for _, address := range []string{"no-domain", "ann@host.invalid", "ann@example.com"} {
		ws = append(ws, connectors.Write{Kind: connectors.WriteCreate, Fields: texts(fieldEmail, address)})
	}
	results := a.Write(t.Context(), ws)
	wantError(t, results[0].Err, invalid, fieldEmail, "valid email address")
	wantError(t, results[1].Err, invalid, fieldEmail, "looks fake")
	must(t, results[2].Err)

	_, err := a.open(objectMember, "0000000000").Scan(t.Context(), connectors.Query{})
	wantError(t, err, connectors.ClassDenied, "scope.audience", "no audience")
}

func TestMergeFields(t *testing.T) {
	a := newAccount(t)
	a.members = a.open(objectMember, mailchimpsim.OtherAudience).(*members)
	fields := values{
		fieldEmail: value.Text("ann@example.com"), "SCORE": value.Int(7), "TIER": value.Text("Gold"), "RENEWAL": value.Date(a.now),
		"ADDRESS": connectors.Address{Line1: "1 Main St", Line2: "Floor 2", City: "Toronto", Region: "ON", PostalCode: "M5V", Country: "CA"}.Value(),
	}
	result := a.tryCreate(fields)
	must(t, result.Err)
	wantFields(t, a, result.Key, fields)
	wantError(t, a.tryUpdate(result.Key, texts("TIER", "Lead")), connectors.ClassInvalid, "TIER", "not one of")

	// The required TIER must not block an unsubscribe.
	cleared := texts("SCORE", "", "TIER", "", "RENEWAL", "", "ADDRESS", "", fieldStatus, "unsubscribed")
	must(t, a.tryUpdate(result.Key, cleared))
	wantFields(t, a, result.Key, cleared)
}

func TestTags(t *testing.T) {
	a := newAccount(t)
	var tags []string
	for i := range 60 { // more than a member embeds
		tags = append(tags, fmt.Sprint("tag ", i))
	}
	fields := texts(fieldEmail, "ann@example.com")
	fields[fieldTags] = connectors.SetOf(tags)
	result := a.tryCreate(fields)
	must(t, result.Err)
	if result.Record != nil || poll(t, a, &connectors.Query{})[result.Key].Record != nil {
		t.Error("a record with incomplete tags was returned")
	}
	wantFields(t, a, result.Key, fields)

	one := values{fieldTags: connectors.SetOf([]string{"tag 59"})}
	must(t, a.tryUpdate(result.Key, one))
	wantFields(t, a, result.Key, one)

	a.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Pattern: "/tags"})
	wantError(t, a.tryUpdate(result.Key, values{"FNAME": value.Text("Ann"), fieldTags: connectors.SetOf([]string{"new"})}), connectors.ClassAmbiguous, "", "")
}

// An edit of a listed member shifts the offsets of the others that have the same timestamp.
func TestEditBetweenPagesSkipsNobody(t *testing.T) {
	a := newAccount(t)
	var keys []connectors.Key
	for i := range 9 {
		keys = append(keys, a.createRow("contact", texts("email", fmt.Sprintf("p%d@example.com", i))))
	}
	a.now = a.now.Add(time.Hour)
	q, found := connectors.Query{Limit: 2}, map[connectors.Key]bool{}
	for n, more := 0, true; more; n++ {
		page, err := a.Changes(t.Context(), q)
		must(t, err)
		for _, item := range page.Items {
			found[item.Key] = true
		}
		if q.Cursor, more = page.Next, page.More; n == 2 {
			a.editRow("contact", keys[0], texts("first_name", "Ann"))
		}
	}
	if len(found) != len(keys) {
		t.Errorf("listed %d of %d members", len(found), len(keys))
	}
	a.now = a.now.Add(time.Hour)
	poll(t, a, &q)
	if items := poll(t, a, &q); len(items) != 0 {
		t.Errorf("an idle poll listed %d members", len(items))
	}
}

func TestActivity(t *testing.T) {
	a := newAccount(t)
	o := a.open(objectActivity, mailchimpsim.DefaultAudience)
	ann := a.createRow("contact", texts("email", "ann@example.com", "consent", "subscribed"))
	bob := a.createRow("contact", texts("email", "bob@example.com", "consent", "subscribed"))
	campaign := string(a.createRow("campaign", texts("name", "Spring", "status", "completed")))
	want := map[connectors.Key]values{}
	for _, fields := range []values{
		texts("campaign", campaign, "contact", string(ann), "status", "sent"),
		texts("campaign", campaign, "contact", string(bob), "status", "bounced"),
	} {
		want[a.createRow("membership", fields)] = fields
	}
	q := &connectors.Query{Limit: 1}
	check := func() {
		t.Helper()
		items := poll(t, o, q)
		for key, fields := range want {
			if items[key].Record == nil {
				t.Fatalf("%s is not listed", key)
			}
			wantValues(t, items[key].Record.Fields, fields)
			wantFields(t, o, key, fields)
		}
	}
	check()
	a.sim.ResetCounts()
	if items := poll(t, o, q); len(items) != 0 || a.sim.Counts().ByKind[simkit.KindList] != 1 {
		t.Errorf("an idle poll listed %d records with the calls %v", len(items), a.sim.Counts().ByPattern)
	}

	key := connectors.Key(campaign) + "/" + ann
	a.now = a.now.Add(time.Hour)
	a.editRow("contact", ann, texts("email", "ann@example.org"))
	for _, status := range []string{"opened", "clicked"} {
		a.editRow("membership", key, texts("status", status))
		want[key]["status"] = value.Text(status)
		check()
	}

	other := a.open(objectActivity, mailchimpsim.OtherAudience)
	if items := poll(t, other, &connectors.Query{}); len(items) != 0 {
		t.Errorf("another audience lists %d records", len(items))
	}
	wantError(t, other.Read(t.Context(), []connectors.Key{key}, connectors.Selection{})[0].Err, connectors.ClassNotFound, "", "")
	otherCampaigns := a.open(objectCampaign, mailchimpsim.OtherAudience)
	wantError(t, otherCampaigns.Read(t.Context(), []connectors.Key{connectors.Key(campaign)}, connectors.Selection{})[0].Err, connectors.ClassNotFound, "", "")
}

func TestWebhookIsReplacedOnlyIfItsSecretIsLost(t *testing.T) {
	a := newAccount(t)
	register := func(o connectors.Source, wantWrites int) {
		t.Helper()
		a.sim.ResetCounts()
		_, err := o.(connectors.WebhookRegistrar).RegisterWebhook(t.Context(), connectors.Webhook{URL: "https://agent.example/webhooks/mailchimp", Secret: connectors.NewSecret("s3cret")})
		if must(t, err); a.sim.Counts().ByKind[simkit.KindWrite] != wantWrites {
			t.Errorf("got the calls %v, want %d writes", a.sim.Counts().ByPattern, wantWrites)
		}
	}
	register(a, 1)
	register(a.open(objectCampaign, mailchimpsim.DefaultAudience), 0)
	a.env.State = &connectors.MemoryState{}
	register(a.open(objectMember, mailchimpsim.DefaultAudience), 2)
}

func TestTenSimultaneousRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var arrived atomic.Int32
		release := make(chan struct{})
		conn, err := open(envOf(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			arrived.Add(1)
			<-release
			simkit.WriteJSON(w, http.StatusOK, struct{}{})
		})))
		must(t, err)
		var calls sync.WaitGroup
		for range 25 {
			calls.Go(func() {
				if err := conn.(connectors.Checker).Check(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(time.Second)
		if n := arrived.Load(); n != maxConnections {
			t.Errorf("%d requests are in progress, want %d", n, maxConnections)
		}
		close(release)
		calls.Wait()
	})
}

func TestDataCenterOfKey(t *testing.T) {
	env := envOf(nil)
	env.Auth.Secret = connectors.NewSecret(strings.Repeat("0", 32) + "-us6")
	_, err := open(env)
	wantError(t, err, connectors.ClassInvalid, "url", "https://us6.api.mailchimp.com")
	env.URL = "https://us6.api.mailchimp.com/3.0/"
	_, err = open(env)
	must(t, err)
}

// Mailchimp's access tokens do not expire and come without a refresh token.
func TestOAuth(t *testing.T) {
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.Redirect(w, r, r.FormValue("redirect_uri")+"?code=abc&state="+r.FormValue("state"), http.StatusFound)
			return
		}
		simkit.WriteJSON(w, http.StatusOK, map[string]any{"access_token": "sync-token", "expires_in": 0, "scope": nil})
	}))
	defer login.Close()
	a := newAccount(t)
	a.env.Auth = connectors.Auth{
		Method: connectors.AuthAuthorizationCode, ClientID: "app", Secret: connectors.NewSecret("app-secret"),
		OAuth: connectors.OAuthEndpoint{AuthURL: login.URL, TokenURL: login.URL},
	}
	direct := a.env
	direct.Transport = http.DefaultTransport
	must(t, auth.Login(t.Context(), direct, auth.LoginOptions{RedirectURL: "http://127.0.0.1:0/callback", Show: func(address string) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
		must(t, err)
		resp, err := http.DefaultClient.Do(req)
		must(t, err)
		must(t, resp.Body.Close())
	}}))
	must(t, a.open(objectMember, mailchimpsim.DefaultAudience).(connectors.Checker).Check(t.Context()))
}
