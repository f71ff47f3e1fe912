package hubspot

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestBatchHoldsOnlyBadAddresses(t *testing.T) {
	s := newSite(t, simkit.Config{}, typeContact)
	taken := s.add(texts("email", "taken@example.com"))
	addresses := []string{"a@example.com", "Taken@example.com", "b@example.com", "c@example.com", "No Address@Example", "d@example.com"}
	check := func(ws []connectors.Write) {
		t.Helper()
		for i, result := range s.Write(t.Context(), ws) {
			switch i {
			case 1:
				wantError(t, result.Err, connectors.ClassInvalid, "email", "another record already has this value: "+string(taken))
			case 4:
				wantError(t, result.Err, connectors.ClassInvalid, "email", "does not accept")
			default:
				must(t, result.Err)
				s.want(result.Key, ws[i].Fields)
			}
		}
	}
	var creates, updates []connectors.Write
	for i, address := range addresses {
		creates = append(creates, s.creation(texts("email", address)))
		if i != 1 {
			address = "new-" + address
		}
		updates = append(updates, update(s.add(texts("lastname", "Doe")), texts("email", address)))
	}
	check(creates)
	check(updates)
}

func TestBatchCalls(t *testing.T) {
	s := newSite(t, simkit.Config{})
	s.add(texts("lastname", "First"))
	var ws []connectors.Write
	for i := range 150 {
		ws = append(ws, s.creation(texts("email", fmt.Sprintf("p%d@example.com", i))))
	}
	s.Write(t.Context(), ws[:1]) // loads the properties again
	s.sim.ResetCounts()
	var keys []connectors.Key
	for _, result := range s.Write(t.Context(), ws[1:]) {
		must(t, result.Err)
		keys = append(keys, result.Key)
	}
	if got := s.sim.Counts().ByKind; got[simkit.KindWrite] != 2 || got[simkit.KindRead] != 0 {
		t.Errorf("149 creates took the calls %v, want two writes", got)
	}
	// One call for the subscription types, and for each batch the records and their consent.
	for _, c := range []struct {
		enterprise bool
		calls      int
	}{{true, 1 + 3 + 3}, {false, 3 + 1 + 149}} {
		s.account.Enterprise = c.enterprise
		s.sim.ResetCounts()
		for _, result := range s.Read(t.Context(), keys, connectors.Selection{Fields: []string{fieldConsent}}) {
			must(t, result.Err)
			wantFields(t, result.Record.Fields, texts(fieldConsent, notSpecified))
		}
		if got := s.sim.Counts().ByKind[simkit.KindRead]; got != c.calls {
			t.Errorf("Enterprise %t: reading the consent took %d calls, want %d", c.enterprise, got, c.calls)
		}
	}
}

func TestLostCreateIsNotDuplicated(t *testing.T) {
	for _, pattern := range []string{"objects/2026-09/{type}", "batch/create", "properties"} {
		s := newSite(t, simkit.Config{SearchLag: time.Hour})
		ws := []connectors.Write{s.creation(texts("email", "ada@example.com")), s.creation(texts("lastname", "No address"))}
		if pattern == "objects/2026-09/{type}" {
			ws = ws[1:]
		}
		s.sim.SetFaults(simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Pattern: pattern, Times: 1})
		if err := s.Write(t.Context(), ws)[0].Err; pattern != "properties" {
			wantError(t, err, connectors.ClassAmbiguous, "", "")
		}
		for i, result := range s.Write(t.Context(), ws) {
			must(t, result.Err)
			if rec := s.want(result.Key, ws[i].Fields); rec.Correlation != ws[i].Correlation {
				t.Errorf("%s: the correlation key is %q", pattern, rec.Correlation)
			}
		}
		if got := len(s.account.Rows("contact", "contact")); got != len(ws) {
			t.Errorf("%s: %d creates made %d records", pattern, len(ws), got)
		}
	}
}

func TestChangesOutlastSearchLag(t *testing.T) {
	s := newSite(t, simkit.Config{SearchLag: 90 * time.Second})
	var c connectors.Cursor
	key := s.add(texts("lastname", "Doe"))
	for _, step := range []struct {
		after  time.Duration
		listed bool
	}{{0, false}, {80 * time.Second, false}, {80 * time.Second, true}, {time.Second, false}} {
		s.now = s.now.Add(step.after)
		if got := s.poll(&c)[key]; got != step.listed {
			t.Errorf("at %s the record is listed: %t", s.now, got)
		}
	}
}

func TestChangeThatIsIndexedAfterSearchLag(t *testing.T) {
	s := newSite(t, simkit.Config{SearchLag: 50 * time.Minute})
	var c connectors.Cursor
	s.poll(&c)
	key := s.add(texts("lastname", "Doe"))
	for range 70 {
		s.now = s.now.Add(time.Minute)
		if s.poll(&c)[key] {
			return
		}
	}
	t.Error("the contact was not listed within 20 minutes after it was indexed")
}

func TestChangesExceedSearchLimit(t *testing.T) {
	const n = 10_050
	s := newSite(t, simkit.Config{})
	for range n {
		_, err := s.account.CreateRow("contact", "company", texts("name", "Globex"))
		must(t, err)
	}
	if got := len(s.of(typeCompany).poll(new(connectors.Cursor))); got != n {
		t.Errorf("Changes listed %d of %d records", got, n)
	}
}

func TestMergedRecord(t *testing.T) {
	s := newSite(t, simkit.Config{}, typeContact)
	merged, survivor := s.add(texts("lastname", "Merged")), s.add(texts("lastname", "Survivor"))
	var c connectors.Cursor
	s.now = s.now.Add(time.Hour)
	s.poll(&c)
	must(t, s.account.Merge(hubspotsim.Contacts, merged, survivor))
	if got := s.poll(&c); !got[merged] || !got[survivor] {
		t.Errorf("Changes listed %v, want both records", got)
	}
	results := s.Read(t.Context(), []connectors.Key{merged, survivor}, connectors.Selection{})
	must(t, results[1].Err)
	for _, err := range []error{
		results[0].Err, s.set(merged, texts("lastname", "Edit")), s.write(connectors.Write{Kind: connectors.WriteDelete, Key: merged}).Err,
	} {
		if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != connectors.ClassNotFound || e.MergedInto != survivor {
			t.Errorf("got %v, want a merge into %s", err, survivor)
		}
	}
	s.want(survivor, texts("lastname", "Survivor"))
}

func TestPropertyTypes(t *testing.T) {
	s := newSite(t, simkit.Config{}, typeDeal).of(typeDeal)
	amount, _ := value.ParseDecimal("90071992547409.93")
	at := time.Date(2027, 1, 2, 3, 4, 5, 6e6, time.UTC)
	fields := values{"amount": amount, "seats": value.Int(3), "vip": value.Bool(false), "renewal": value.Date(at), "closedate": value.Time(at)}
	key := s.add(fields)
	s.want(key, fields)
	s.want(key, texts("pipeline", "default", "dealstage", "appointmentscheduled"))
	for name := range fields {
		fields[name] = value.Null()
	}
	must(t, s.set(key, fields))
	s.want(key, fields)
	wantError(t, s.set(key, values{"interests": connectors.SetOf([]string{"one;two"})}), connectors.ClassInvalid, "interests", "semicolon")
}

func TestHistory(t *testing.T) {
	s := newSite(t, simkit.Config{})
	key := s.add(texts("email", "ada@example.com"))
	for i := range 50 {
		must(t, s.account.SetProperties(hubspotsim.Contacts, key, map[string]string{"email": fmt.Sprintf("ada%d@example.com", i)}))
	}
	h := s.want(key, texts("email", "ada49@example.com")).History
	h = slices.DeleteFunc(h, func(c connectors.Change) bool { return c.Field != "email" })
	// HubSpot keeps 45 values, and what preceded the oldest is unknown.
	if len(h) != 44 || h[0].Old.AsText() != "ada5@example.com" || h[0].Actor.Email != "alice@example.com" || h[0].Actor.Self {
		t.Errorf("got %d changes, starting with %+v", len(h), h[0])
	}
}

func TestAssociations(t *testing.T) {
	s := newSite(t, simkit.Config{}, typeContact, typeCompany)
	const primary, all = "primary_company", "associated_companies"
	companies := s.of(typeCompany)
	a, b := string(companies.add(texts("name", "A"))), string(companies.add(texts("name", "B")))
	key := s.add(texts(primary, a))
	want := func(first string, ids ...string) {
		t.Helper()
		s.want(key, values{primary: texts("", first)[""], all: connectors.SetOf(ids)})
	}
	want(a, a)
	must(t, s.set(key, texts(primary, b)))
	want(b, a, b)
	companies.want(connectors.Key(b), values{"associated_contacts": connectors.SetOf([]string{string(key)})})
	must(t, s.set(key, values{all: connectors.SetOf([]string{b})}))
	want(b, b)
	wantError(t, s.set(key, texts(primary, "404", "lastname", "Doe")), connectors.ClassInvalid, primary, "invalid")
	must(t, s.set(key, texts(primary, "")))
	want("")

	var contacts []string // more than one page
	for i := range 510 {
		id, err := s.account.CreateRow("contact", "contact", texts("last_name", strconv.Itoa(i), "company", a))
		must(t, err)
		contacts = append(contacts, string(id))
	}
	companies.want(connectors.Key(a), values{"associated_contacts": connectors.SetOf(contacts)})
}

func TestConsent(t *testing.T) {
	s := newSite(t, simkit.Config{})
	is := func(consent string) values { return texts(fieldConsent, consent) }
	key := s.add(texts("email", "ada@example.com", fieldConsent, subscribed))
	s.want(key, is(subscribed))
	wantError(t, s.set(key, values{propertyOptOut: value.Bool(true)}), connectors.ClassInvalid, propertyOptOut, "read-only")

	// An unsubscribe is overridden only after it was read, and only by an opt-in.
	must(t, s.account.EditRow("contact", "contact", key, is(unsubscribed)))
	wantError(t, s.set(key, texts(fieldConsent, subscribed, "lastname", "Doe")), connectors.ClassConflict, fieldConsent, "since it was read")
	s.want(key, texts(fieldConsent, unsubscribed, "lastname", ""))
	wantError(t, s.set(key, is(notSpecified)), connectors.ClassInvalid, fieldConsent, "only an opt-in")
	must(t, s.set(key, is(subscribed)))
	s.want(key, is(subscribed))

	// The consent moves to a new address.
	must(t, s.set(key, texts("email", "Ada@Example.net")))
	s.want(key, texts("email", "ada@example.net", fieldConsent, subscribed))
	s.account.UnsubscribeFromAll("ada@example.net")
	s.want(key, is(unsubscribed))
	wantError(t, s.set(key, is(subscribed)), connectors.ClassInvalid, fieldConsent, "only the contact can undo")
	must(t, s.set(key, texts("email", "ada@example.org")))
	s.want(key, is(unsubscribed))

	// An address that has unsubscribed stays so for a new contact.
	s.want(s.add(texts("email", "ada@example.net", fieldConsent, subscribed)), is(unsubscribed))
	wantError(t, s.write(s.creation(texts("email", "bad@", fieldConsent, unsubscribed))).Err, connectors.ClassInvalid, "email", "does not accept")
	wantError(t, s.write(s.creation(is(unsubscribed))).Err, connectors.ClassInvalid, fieldConsent, "without an e-mail address")
}

func TestUnsubscribeCoversAllMarketingTypes(t *testing.T) {
	s := newSite(t, simkit.Config{})
	newsletter := s.account.AddNewsletter()
	key := s.add(texts("email", "ada@example.com", fieldConsent, subscribed))
	must(t, s.set(key, texts(fieldConsent, unsubscribed)))
	if !s.account.IsUnsubscribed("ada@example.com", newsletter) {
		t.Error("the contact still gets the newsletter")
	}
	s.want(key, texts(fieldConsent, unsubscribed))
	must(t, s.set(key, texts(fieldConsent, subscribed)))
	if !s.account.IsUnsubscribed("ada@example.com", newsletter) {
		t.Error("an opt-in was taken for consent to the newsletter too")
	}
}

func TestConsentFailureAfterUpdate(t *testing.T) {
	s := newSite(t, simkit.Config{})
	key := s.add(texts("email", "ada@example.com"))
	s.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Kind: simkit.KindWrite, Pattern: "statuses"})
	wantError(t, s.set(key, texts(fieldConsent, unsubscribed)), connectors.ClassUnauthenticated, "", "")
	wantError(t, s.set(key, texts(fieldConsent, unsubscribed, "lastname", "Doe")), connectors.ClassAmbiguous, "", "")
}

func TestEditor(t *testing.T) {
	s := newSite(t, simkit.Config{})
	company, err := s.account.CreateRow("contact", "company", texts("name", "Globex"))
	must(t, err)
	key, err := s.account.CreateRow("contact", "contact", texts("email", "ada@example.com", "company_name", "Initech", "consent", subscribed))
	must(t, err)
	s.want(key, texts("lifecyclestage", "lead", "company", "Initech", fieldConsent, subscribed))
	fields := values{"company": value.Text(string(company)), "address": connectors.Address{City: "Oslo"}.Value()}
	must(t, s.account.EditRow("contact", "contact", key, fields))
	s.want(key, texts("primary_company", string(company), "city", "Oslo"))
	wantFields(t, s.account.Rows("contact", "contact")[0].Fields, fields)
}

func TestDailyLimit(t *testing.T) {
	s := newSite(t, simkit.Config{Quota: 1})
	var err error
	for i := 0; err == nil && i < 25; i++ {
		_, err = s.Scan(t.Context(), connectors.Query{})
	}
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != connectors.ClassThrottled || e.RetryAfter < time.Minute {
		t.Errorf("got %v, want a long wait", err)
	}
	if q, ok := s.Quota(); !ok || q.Limit != 24 || q.Remaining != 0 {
		t.Errorf("the quota is %+v", q)
	}
}

func TestOAuth(t *testing.T) {
	s := newSite(t, simkit.Config{})
	env := connectors.Env{
		Name: "hubspot", URL: "http://api.hubspot.test", Transport: inProcess{s.sim}, State: &connectors.MemoryState{},
		Auth: connectors.Auth{
			Method: connectors.AuthAuthorizationCode, ClientID: hubspotsim.ClientID, Secret: connectors.NewSecret(hubspotsim.ClientSecret), OAuth: Spec().OAuth,
		},
	}
	paste, browser := io.Pipe()
	must(t, auth.Login(t.Context(), env, auth.LoginOptions{Paste: paste, Show: func(address string) {
		u, err := url.Parse(address)
		must(t, err)
		go fmt.Fprintf(browser, "%s?code=granted&state=%s\n", auth.DefaultRedirectURL, u.Query().Get("state"))
	}}))
	s.object = openObject(t, env, typeContact)
	if rec := s.want(s.add(nil), nil); !rec.CreatedBy.Self {
		t.Errorf("the creator is %+v, want the app", rec.CreatedBy)
	}
}

func TestWebhook(t *testing.T) {
	now := time.UnixMilli(1752613922216)
	o := openObject(t, connectors.Env{Options: Options{WebhookURL: "https://agent.example/a%40b"}, Now: func() time.Time { return now }}, typeContact)
	const payload = `[{"subscriptionType":"object.merge","objectTypeId":"0-2","objectId":1,"newObjectId":3,"mergedObjectIds":[1,2]},` +
		`{"subscriptionType":"contact.associationChange","fromObjectId":4,"toObjectId":3},{"subscriptionType":"product.creation","objectId":5}]`
	header := http.Header{}
	header.Set("X-HubSpot-Request-Timestamp", "1752613922216")
	header.Set("X-HubSpot-Signature-v3", "s5IakJPrt4KPde0R5WqWBR8tEHanoo+rT2p+TcF+Hb4=") // computed with OpenSSL
	hints, err := o.ParseWebhook(header, []byte(payload), connectors.NewSecret("secret"))
	must(t, err)
	if got, want := fmt.Sprint(hints), "[{company 1 } {company 2 } {company 3 } {contact 4 }]"; got != want {
		t.Errorf("got the hints %s, want %s", got, want)
	}
	now = now.Add(6 * time.Minute)
	_, err = o.ParseWebhook(header, []byte(payload), connectors.NewSecret("secret"))
	wantError(t, err, connectors.ClassUnauthenticated, "", "five minutes")
}

func TestRequiredPropertyIsNamed(t *testing.T) {
	s := replay(t, typeTicket, map[string]recording{"POST " + objectsPath + "tickets": {Status: http.StatusBadRequest, Response: []byte(`{
		"category": "VALIDATION_ERROR", "message": "Invalid input",
		"errors": [{"code": "MISSING_REQUIRED_PROPERTY", "message": "A value is required", "context": {"propertyName": ["hs_ticket_category"]}}]}`)}})
	err := s.write(s.creation(texts("subject", "Printer"))).Err
	wantError(t, err, connectors.ClassInvalid, "hs_ticket_category", "required")
	if e, ok := errors.AsType[*connectors.Error](err); !ok || !strings.Contains(e.Hint, "on_create") {
		t.Errorf("got %#v, want a hint that names on_create", err)
	}
}
