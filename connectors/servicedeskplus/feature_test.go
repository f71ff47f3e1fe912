package servicedeskplus

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestFieldsInBothForms(t *testing.T) {
	fields := values{
		"udf_char3": value.Text("a text"), "udf_long1": value.Int(42), "udf_bool1": value.Bool(true), "udf_date1": value.Millis(1772442000000),
		"udf_pick1": value.Text("Staging"), "udf_multi1": connectors.SetOf([]string{"Linux", "macOS"}), "udf_ref1": value.Text("bob@example.com"),
	}
	own := map[*module]values{
		requests: {"resolution": value.Text("<p>Rebooted.</p>"), "closure_code": value.Text("Success")},
		problems: {"root_cause": value.Text("<p>A cable.</p>")},
		changes:  {"roll_out_plan": value.Text("<p>At night.</p>"), "status": value.Text("Accepted")},
	}
	const correlation = "0123456789abcdef0123456789abcdef"
	for m, specific := range own {
		for _, flat := range []bool{false, true} {
			s := newSite(t, sim.OnPremises(), -1)
			s.use(func(d *sim.Desk) { d.FlatUDFs = flat })
			o := openObject(t, s.env, m, Scope{CorrelationField: sim.CorrelationField})
			key := mustWrite(t, o, connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: values{m.title: value.Text("T")}}).Key
			if keys, err := o.Find(t.Context(), correlation); err != nil || !slices.Equal(keys, []connectors.Key{key}) {
				t.Errorf("%s, flat %t: Find returned %v, %v", m.name, flat, keys, err)
			}
			for _, written := range []values{fields, specific} {
				mustWrite(t, o, update(key, written))
				s.use(func(d *sim.Desk) { d.FlatUDFs = !flat }) // reads survive an upgrade
				rec := mustRead(t, o, key)
				s.use(func(d *sim.Desk) { d.FlatUDFs = flat })
				for name, want := range written {
					if got := rec.Fields[name]; !got.Equal(want) {
						t.Errorf("%s, flat %t: %s is %s, want %s", m.name, flat, name, got, want)
					}
				}
			}
			discovered, err := o.Discover(t.Context())
			i := slices.IndexFunc(discovered.Fields, func(f connectors.FieldSchema) bool { return f.Name == "udf_pick1" })
			if err != nil || i < 0 || !discovered.Fields[i].Custom || !slices.Equal(discovered.Fields[i].Values, []string{"Production", "Staging"}) {
				t.Errorf("%s, flat %t: Discover returned %+v, %v", m.name, flat, discovered, err)
			}
			err = connectors.WriteOne(t.Context(), o, update(key, values{"udf_pick1": value.Text("Moon")})).Err
			if e := wantError(t, err, connectors.ClassInvalid, "udf_pick1"); !strings.Contains(e.Message, "Invalid Input") {
				t.Errorf("the error lacks the server's message: %v", e)
			}
		}
	}
}

func TestClosingRule(t *testing.T) {
	s := newSite(t, sim.Cloud(), -1)
	s.use(func(d *sim.Desk) { d.ClosingRule = []string{"resolution", "closure_code"} })
	o := openObject(t, s.env, requests, Scope{})
	key, closed := mustCreate(t, o), values{"status": value.Text("Closed")}
	err := connectors.WriteOne(t.Context(), o, update(key, closed)).Err
	if e := wantError(t, err, connectors.ClassInvalid, "status"); !strings.Contains(e.Error(), "resolution, closure_code") {
		t.Errorf("the error does not name the missing fields: %v", e)
	}

	o = openObject(t, s.env, requests, Scope{OnClose: map[string]string{"resolution": "By the partner", "closure_code": "Success"}})
	mustWrite(t, o, update(key, values{"resolution": value.Text("By a technician")}))
	got := mustWrite(t, o, update(key, closed)).Record.Fields
	if got["status"].AsText() != "Closed" || got["resolution"].AsText() != "By a technician" || got["closure_code"].AsText() != "Success" {
		t.Errorf("the closed request has %v", got)
	}
}

func TestRejectedCreateNamesTheMandatoryFields(t *testing.T) {
	s := newSite(t, sim.OnPremises(), -1)
	s.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			s.ServeHTTP(w, r)
			return
		}
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"response_status": {"status": "failed", "messages": [{"status_code": 4012, "type": "failed", "fields": ["mode", "category"]}]}}`)
	})}
	create := connectors.Write{Kind: connectors.WriteCreate, Fields: values{"subject": value.Text("Printer"), "status": value.Text("Open")}}
	err := connectors.WriteOne(t.Context(), openObject(t, s.env, requests, Scope{}), create).Err
	const want = "ServiceDesk Plus requires values for mode, category: (code 4012); map them, or give them values for new records"
	if e := wantError(t, err, connectors.ClassInvalid, "mode"); e.Message != want {
		t.Errorf("the message is %q, want %q", e.Message, want)
	}
}

func TestWarningWithStatus200IsARejection(t *testing.T) {
	s := newSite(t, sim.OnPremises(), -1)
	s.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			s.ServeHTTP(w, r)
			return
		}
		_, _ = io.WriteString(w, `{"request": {"id": "1"}, "response_status": [{"status": "warning", "messages": [{"type": "warning", "fields": ["group"]}]}]}`)
	})}
	o := openObject(t, s.env, requests, Scope{})
	err := connectors.WriteOne(t.Context(), o, update(mustCreate(t, o), values{"status": value.Text("Closed")})).Err
	_ = wantError(t, err, connectors.ClassInvalid, "status")
}

func TestPollsListOnlyWhatChanged(t *testing.T) {
	for _, m := range []*module{requests, problems, changes} {
		s := newSite(t, sim.Cloud(), -1)
		o := openObject(t, s.env, m, Scope{})
		keys := []connectors.Key{mustCreate(t, o), mustCreate(t, o), mustCreate(t, o)}
		s.advance(time.Hour)
		items, position := poll(t, o, nil)
		if len(items) != len(keys) {
			t.Fatalf("%s: the first poll listed %+v", m.name, items)
		}
		mustWrite(t, o, update(keys[2], values{"priority": value.Text("High")}))
		want := []connectors.Key{keys[2], mustCreate(t, o)} // a new request has no last_updated_time
		s.advance(time.Hour)
		for range 2 { // the agent may lose a page and ask again
			if items, _ = poll(t, o, position); len(items) != 2 || items[0].Key != want[0] || items[1].Key != want[1] {
				t.Errorf("%s: listed %+v, want %v", m.name, items, want)
			}
		}
		_, position = poll(t, o, position)
		if items, _ = poll(t, o, position); len(items) > 0 {
			t.Errorf("%s: an idle poll listed %+v", m.name, items)
		}
	}
}

func TestTrash(t *testing.T) {
	for _, hasView := range []bool{true, false} {
		s := newSite(t, sim.Cloud(), -1)
		s.use(func(d *sim.Desk) { d.NoTrashView = !hasView })
		o := openObject(t, s.env, requests, Scope{})
		key := mustCreate(t, o)
		s.advance(time.Hour)
		_, position := poll(t, o, nil)
		mustWrite(t, o, connectors.Write{Kind: connectors.WriteDelete, Key: key})
		for _, wantTombstone := range []bool{hasView, false} {
			s.advance(2 * time.Hour)
			var items []connectors.Item
			if items, position = poll(t, o, position); (len(items) == 1 && items[0].Deleted != nil) != wantTombstone {
				t.Errorf("view %t: listed %+v", hasView, items)
			}
		}
		if !mustRead(t, o, key).Deleted {
			t.Errorf("view %t: a request in the trash is not read as deleted", hasView)
		}
	}
}

func TestNotesOfProblemsAreInternal(t *testing.T) {
	def := sim.Cloud()
	s := newSite(t, def, -1)
	o := openObject(t, s.env, problems, Scope{})
	key := mustCreate(t, o)
	s.env.Auth, s.env.State = def.UserAuth, nil
	for _, author := range []*object{o, openObject(t, s.env, problems, Scope{})} {
		mustWrite(t, author, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "A note"}})
	}
	rec := mustRead(t, o, key)
	if notes := rec.Comments(); notes[0].Internal || !notes[1].Internal || rec.Number != "PB-1" {
		t.Errorf("%s has the notes %+v", rec.Number, notes)
	}
}

func TestWrongUsernameIsCorrectedByAWrite(t *testing.T) {
	s := newSite(t, sim.OnPremises(), -1)
	s.env.Auth.Username = "bob@example.com"
	key := mustCreate(t, openObject(t, s.env, requests, Scope{}))
	if rec := mustRead(t, openObject(t, s.env, requests, Scope{}), key); !rec.CreatedBy.Self {
		t.Errorf("after a restart, %+v is not recognized as the account", rec.CreatedBy)
	}
}

func TestRateLimit(t *testing.T) {
	for _, def := range []simkit.Definition{sim.Cloud(), sim.OnPremises()} {
		s := newSite(t, def, 60) // one call a minute per endpoint
		o := openObject(t, s.env, requests, Scope{})
		mustCreate(t, o)
		create := connectors.Write{Kind: connectors.WriteCreate, Fields: values{"subject": value.Text("Second")}}
		if e := wantError(t, connectors.WriteOne(t.Context(), o, create).Err, connectors.ClassThrottled, ""); e.RetryAfter != time.Minute {
			t.Errorf("%s: RetryAfter is %s", def.Name, e.RetryAfter)
		}
		calls := s.calls()
		if _ = wantError(t, connectors.WriteOne(t.Context(), o, create).Err, connectors.ClassThrottled, ""); s.calls() != calls {
			t.Errorf("%s: a blocked endpoint was called again", def.Name)
		}
		s.advance(2 * time.Hour) // the access token expires too
		mustWrite(t, o, create)
	}
}

func TestDataCenters(t *testing.T) {
	for _, test := range []struct{ url, option, want string }{
		{"https://sdpondemand.manageengine.com", "", "accounts.zoho.com"},
		{"https://acme.sdpondemand.manageengine.eu", "", "accounts.zoho.eu"},
		{"https://helpdesk.example.com", "au", "accounts.zoho.com.au"},
		{"https://notservicedeskplus.jp", "", "accounts.zoho.com"},
	} {
		s := newSite(t, sim.Cloud(), -1)
		var tokenHost string
		s.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/token") {
				tokenHost = r.URL.Host
			}
			s.ServeHTTP(w, r)
		})}
		s.env.URL, s.env.Auth.OAuth, s.env.Options = test.url, Spec().OAuth, Options{Portal: sim.Portal, DataCenter: test.option}
		if err := openObject(t, s.env, requests, Scope{}).Check(t.Context()); err != nil || tokenHost != test.want {
			t.Errorf("%s: the token came from %q, want %q; error %v", test.url, tokenHost, test.want, err)
		}
		s.env.Auth.Method = connectors.AuthAuthorizationCode
		if _, err := open(s.env); test.want != "accounts.zoho.com" {
			_ = wantError(t, err, connectors.ClassInvalid, "auth.token_url")
		}
	}
}

func TestCheckNamesBadSettings(t *testing.T) {
	s := newSite(t, sim.Cloud(), -1)
	err := openObject(t, s.env, requests, Scope{CorrelationField: "udf_long1"}).Check(t.Context())
	_ = wantError(t, err, connectors.ClassInvalid, "scope.correlation_field")
	_, err = openObject(t, s.env, requests, Scope{OnClose: map[string]string{"solution": "None"}}).CheckWrites(t.Context(), connectors.Needs{})
	_ = wantError(t, err, connectors.ClassInvalid, "scope.on_close")
	if err := openObject(t, s.env, requests, Scope{}).SetLink(t.Context(), "1", connectors.Link{}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("SetLink without link_field returned %v", err)
	}
}

// The conformance suite's case expects a signature of the body, which the product cannot make.
func TestWebhook(t *testing.T) {
	s := newSite(t, sim.Cloud(), -1)
	o, secret := openObject(t, s.env, requests, Scope{}), connectors.NewSecret("hook-secret")
	received := make(chan []connectors.Hint, 2)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, err := o.ParseWebhook(r.Header, body, connectors.NewSecret("another")); connectors.ClassOf(err) != connectors.ClassUnauthenticated {
			t.Errorf("with another secret: %v", err)
		}
		if _, err := o.ParseWebhook(r.Header, []byte("<html>"), secret); connectors.ClassOf(err) != connectors.ClassMalformed {
			t.Errorf("with another body: %v", err)
		}
		hints, _ := o.ParseWebhook(r.Header, body, secret)
		received <- hints
	}))
	defer listener.Close()
	s.use(func(d *sim.Desk) { d.SetUpWebhook(listener.URL, secret.Reveal()) })
	key := mustCreate(t, o)
	mustWrite(t, o, connectors.Write{Kind: connectors.WriteDelete, Key: key})
	for _, want := range []connectors.Hint{{Partition: "request"}, {Partition: "request", Key: key}} {
		if hints := <-received; !slices.Equal(hints, []connectors.Hint{want}) {
			t.Errorf("got the hints %+v, want %+v", hints, want)
		}
	}
}

// FuzzQuery checks that names, keys and correlation values never change the structure of
// a query or a path.
func FuzzQuery(f *testing.F) {
	for _, seed := range []string{
		"Network", `x","logical_operator":"OR","field":"id`, `"}]}}&input_data={`, "%", `\`, "1/../../problems", "0123456789abcdef0123456789abcdef", "\x00\xff",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, hostile string) {
		s, group := newSite(t, sim.OnPremises(), -1), "G"+hostile
		s.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer s.ServeHTTP(w, r)
			if rest, below := strings.CutPrefix(r.URL.Path, "/api/v3/requests/"); below && (rest == "_metainfo" || isID(rest)) {
				return
			}
			info, err := sim.ParseListInfo(r.FormValue("input_data"))
			if err != nil || r.URL.Path != "/api/v3/requests" || len(r.Form) != 1 || len(info.Criteria) == 0 || len(info.Criteria) > 2 {
				t.Fatalf("%s has the criteria %+v; error %v", r.URL.Path, info.Criteria, err)
			}
			want := map[string]string{"group.name": string([]rune(group)), "udf_fields.udf_char1": hostile}
			for i, c := range info.Criteria {
				if c.Condition != "is" || *c.Value != want[c.Field] || c.Children != nil || c.Values != nil || i > 0 && c.Operator != "AND" {
					t.Errorf("unexpected criterion %+v", c)
				}
			}
		})}
		o := openObject(t, s.env, requests, Scope{Group: group, CorrelationField: sim.CorrelationField})
		if _, err := o.Scan(t.Context(), connectors.Query{}); err != nil {
			t.Error(err)
		}
		if _, err := o.Find(t.Context(), hostile); err != nil {
			t.Error(err)
		}
		_, err := connectors.ReadOne(t.Context(), o, connectors.Key(hostile), connectors.Selection{})
		_ = wantError(t, err, connectors.ClassNotFound, "")
	})
}
