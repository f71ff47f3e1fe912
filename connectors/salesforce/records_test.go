package salesforce

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/crdt/value"
)

func attaching(key connectors.Key, name, content string) connectors.Write {
	return connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: connectors.EntryInput{
		Name: name, Bytes: int64(len(content)), Content: strings.NewReader(content),
	}}
}

func decimal(s string) value.Value {
	v, _ := value.ParseDecimal(s)
	return v
}

func TestFieldTypes(t *testing.T) {
	org := newTestOrg(t, -1)
	at := time.Date(2026, 5, 17, 23, 30, 5, 0, time.UTC)
	for sobject, want := range map[string]values{
		"Shipment__c": {
			"Tags__c": connectors.SetOf([]string{"two", "one"}), "Quantity__c": value.Int(15_000_000), "Weight__c": decimal("12.25"),
			"Sent_At__c": value.Time(at), "Due__c": value.Date(at), "Confidential__c": value.Bool(true), "Driver__r": value.Text("bob@example.com"),
			"Position__c": value.Map(values{"latitude": decimal("52.52"), "longitude": decimal("-13.4")}),
		},
		"Contact": {
			"FirstName": value.Text("Ada"), "LastName": value.Text("Byron"),
			"AccountId":      value.Text(string(org.insert("Account", fields{"Name": "Acme"}))),
			"MailingAddress": value.Map(values{"street": value.Text("1 Main St\nFloor 2"), "postalCode": value.Text("01234")}),
		},
	} {
		o := org.open(Scope{SObject: sobject})
		key := write(t, o, creating(want))
		got, cleared := read(t, o, key).Fields, values{}
		for name, v := range want {
			if cleared[name] = value.Null(); !got[name].Equal(v) {
				t.Errorf("%s is %s, want %s", name, got[name], v)
			}
		}
		if sobject == "Contact" && (got["Name"].AsText() != "Ada Byron" || got["MailingPostalCode"].AsText() != "01234") {
			t.Errorf("Name is %s and MailingPostalCode is %s", got["Name"], got["MailingPostalCode"])
		}
		delete(cleared, "LastName")
		write(t, o, updating(key, cleared))
		for name, v := range read(t, o, key).Fields {
			if _, ok := cleared[name]; ok && !v.IsNull() && !v.Equal(value.Bool(false)) {
				t.Errorf("%s is %s after it was cleared", name, v)
			}
		}
	}
}

func TestPartlyFailedBatch(t *testing.T) {
	org := newTestOrg(t, -1)
	o := org.open(Scope{SObject: "Shipment__c"})
	var ws []connectors.Write
	for _, v := range []values{
		{"Name": value.Text("good")},
		{"Quantity__c": value.Int(-1234)},
		{"Name": value.Text("in approval")},
		{"Stage__c": value.Text("Stolen")},
		{"Driver__r": value.Text("nobody@example.com")},
		{"Driver__r": value.Text("005Dn9999999999IAA")},
		{"Due__c": value.Text("tomorrow")},
	} {
		ws = append(ws, updating(org.insert("Shipment__c", nil), v))
	}
	org.do(func(o *salesforcesim.Org) error { return o.Lock(ws[2].Key) })
	results := o.Write(t.Context(), ws)
	check(t, results[0].Err)
	wantError(t, results[1].Err, connectors.ClassInvalid, "Quantity__c", "The quantity must not be negative.")
	wantError(t, results[2].Err, connectors.ClassDenied, "", "This record is locked")
	wantError(t, results[3].Err, connectors.ClassInvalid, "Stage__c", "picklist")
	wantError(t, results[4].Err, connectors.ClassInvalid, "Driver__r", "no active user")
	wantError(t, results[5].Err, connectors.ClassInvalid, "Driver__r", "INVALID_CROSS_REFERENCE_KEY")
	wantError(t, results[6].Err, connectors.ClassInvalid, "Due__c", "wrong type")
	if n := org.Counts().ByPattern["PATCH /services/data/{version}/composite/sobjects"]; n != 1 {
		t.Errorf("the batch took %d requests", n)
	}

	leads := org.open(Scope{SObject: "Lead"})
	lead := values{"LastName": value.Text("Byron")}
	wantError(t, connectors.WriteOne(t.Context(), leads, creating(lead)).Err, connectors.ClassInvalid, "Company", "Required fields are missing")
	lead["Company"], lead["Email"] = value.Text("Acme"), value.Text("private-text")
	e := wantError(t, connectors.WriteOne(t.Context(), leads, creating(lead)).Err, connectors.ClassInvalid, "Email", "invalid email address")
	if strings.Contains(e.Error(), "private-text") {
		t.Errorf("the error contains a field value: %v", &e)
	}
}

func TestUpsertMakesNoDuplicate(t *testing.T) {
	org := newTestOrg(t, -1)
	o := org.open(Scope{ExternalIDField: "Entente_Id__c"})
	w := creating(values{"Subject": value.Text("once")})
	w.Correlation = strings.Repeat("ab", 16)
	if first, second := write(t, o, w), write(t, o, w); first != second {
		t.Errorf("two creates made %s and %s", first, second)
	}
}

func TestOwner(t *testing.T) {
	org := newTestOrg(t, -1)
	o := org.open(Scope{HistoryFields: []string{"Owner"}})
	queue := read(t, o, write(t, o, creating(nil))).Fields["OwnerId"].AsText()
	quiet := creating(nil)
	quiet.Quiet = true
	key := write(t, o, quiet)
	if owner := read(t, o, key).Fields["OwnerId"].AsText(); !isID(queue, queuePrefix) || !isID(owner, userPrefix) {
		t.Fatalf("the owners are %s and %s; the assignment rule must run for the first create only", queue, owner)
	}
	o.scope.Queue = queue
	bob := value.Text("bob@example.com")
	for _, v := range []values{{"Owner": bob}, {"Subject": value.Text("must not reassign")}, {"Owner": value.Null()}} {
		write(t, o, updating(key, v))
	}
	rec := read(t, o, key)
	if h := rec.History; len(h) != 2 || !h[0].Old.IsNull() || !h[0].New.Equal(bob) || !h[1].New.IsNull() || rec.Fields["OwnerId"].AsText() != queue {
		t.Errorf("the owner is %s after the history %+v", rec.Fields["OwnerId"], h)
	}
}

func TestFeedWithoutVisibilityIsInternal(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Case", nil)
	org.insert("FeedItem", fields{"ParentId": string(key), "Body": "<p>post</p>", "IsRichText": true, "Visibility": allUsers})
	org.insert("FeedItem", fields{"ParentId": string(key), "Body": "status changed", "Type": "TrackedChange"})
	if got := read(t, org.open(Scope{Comments: "feed"}), key).Comments(); len(got) != 1 || got[0].Internal || got[0].Format != connectors.FormatHTML {
		t.Errorf("got %+v, want one public post in HTML", got)
	}
	org.set(func(o *salesforcesim.Org) { o.HideField("CaseFeed", "Visibility") })
	if got := read(t, org.open(Scope{Comments: "feed"}), key).Comments(); len(got) != 1 || !got[0].Internal {
		t.Errorf("got %+v, want one internal post", got)
	}
}

func TestPrivateCommentOfACustomerIsInbound(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Case", fields{"Subject": "Printer jams"})
	org.do(func(o *salesforcesim.Org) error { return o.Note(key, "/unlink") })
	note := read(t, org.open(Scope{SObject: "Case"}), key).Comments()[0]
	org.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		org.ServeHTTP(response, r)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(response.Code)
		_, _ = strings.NewReplacer(`"UserType":"Standard"`, `"UserType":"CspLitePortal"`).WriteString(w, response.Body.String())
	})}
	if customers := read(t, org.open(Scope{SObject: "Case"}), key).Comments()[0]; note.Inbound || !customers.Inbound {
		t.Errorf("Inbound is %t for staff and %t for a customer", note.Inbound, customers.Inbound)
	}
}

func TestHiddenField(t *testing.T) {
	org := newTestOrg(t, -1)
	key, o := org.insert("Case", nil), org.open(Scope{RestrictedField: "Confidential__c"})
	read(t, o, key)
	org.set(func(o *salesforcesim.Org) { o.HideField("Case", "Origin") })
	if v, ok := read(t, o, key).Fields["Origin"]; ok {
		t.Errorf("a hidden field is read as %s", v)
	}
	org.set(func(o *salesforcesim.Org) { o.HideField("Case", "Confidential__c") })
	_, err := connectors.ReadOne(t.Context(), o, key, connectors.Selection{})
	wantError(t, err, connectors.ClassDenied, "scope.restricted_field", "checkbox")
}

func TestOrgWithoutPersonAccountsNeedsNoSuchField(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Account", fields{"Name": "Initech"})
	if read(t, org.open(Scope{SObject: "Account", RestrictedField: personAccountField}), key).Restricted {
		t.Error("a company is restricted")
	}
}

func TestCheck(t *testing.T) {
	org := newTestOrg(t, -1)
	for _, c := range []struct {
		scope          Scope
		class          connectors.Class
		field, message string
	}{
		{Scope{SObject: "Missing__c"}, connectors.ClassDenied, "scope.sobject", "does not exist"},
		{Scope{ExternalIDField: "Subject"}, connectors.ClassDenied, "scope.external_id_field", "unique"},
		{Scope{HistoryFields: []string{"Origin"}}, connectors.ClassInvalid, "scope.history_fields", "tracking is off"},
		{Scope{HistoryFields: []string{"Description"}}, connectors.ClassInvalid, "scope.history_fields", "does not record"},
		{Scope{Where: "Color = 'red'"}, connectors.ClassInvalid, "", "No such column 'Color'"},
	} {
		wantError(t, org.open(c.scope).Check(t.Context()), c.class, c.field, c.message)
	}
	o := org.open(Scope{})
	_, errWrites := o.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"Subject", "Owner"}, Deletes: true})
	check(t, errWrites)
	_, errWrites = o.CheckWrites(t.Context(), connectors.Needs{Fields: []string{"CaseNumber"}})
	wantError(t, errWrites, connectors.ClassDenied, "", "CaseNumber")
	for _, where := range []string{"Id = null) OR (Id != null", "Subject = 'a", `Subject = 'a\') OR (Id != null`} {
		_, err := o.Object(connectors.ObjectConfig{Scope: Scope{Where: where}})
		wantError(t, err, connectors.ClassInvalid, "scope.where", "unbalanced")
	}
}

func TestLinkInURLField(t *testing.T) {
	org := newTestOrg(t, -1)
	key, o := org.insert("Shipment__c", nil), org.open(Scope{SObject: "Shipment__c", LinkField: "Partner_URL__c"})
	link := connectors.Link{ID: "globex/jira", Label: "globex (jira)", Number: "OPS-1", URL: "https://globex.example/OPS-1"}
	check(t, o.SetLink(t.Context(), key, link))
	err := o.SetLink(t.Context(), key, connectors.Link{ID: "initech/jira", Label: "initech (jira)", URL: "https://initech.example/1"})
	if got := read(t, o, key).Fields["Partner_URL__c"].AsText(); got != link.URL || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("the field is %q, and a second link returned %v", got, err)
	}
}

func TestJWTBearer(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	check(t, err)
	org := newTestOrg(t, -1)
	org.env.Auth = connectors.Auth{
		Method: connectors.AuthJWTBearer, ClientID: "sync", Username: "sync@example.com", OAuth: Spec().OAuth,
		Secret: connectors.NewSecret(string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))),
	}
	o := org.open(Scope{})
	wantError(t, o.Check(t.Context()), connectors.ClassUnauthenticated, "", "invalid_client")
	org.set(func(o *salesforcesim.Org) { o.Certificate = &key.PublicKey })
	created := write(t, o, creating(nil))
	org.set((*salesforcesim.Org).ExpireSessions)
	_, err = o.identity(t.Context()) // its endpoint rejects the old token with 403
	check(t, err)
	org.set((*salesforcesim.Org).ExpireSessions)
	if !read(t, o, created).CreatedBy.Self {
		t.Error("the record was not created by the subject of the JWT")
	}
}

// FuzzSOQL passes a text wherever a partner's text can reach a query. The simulator's
// parser must see the same queries as for a harmless text, and the text as one literal.
func FuzzSOQL(f *testing.F) {
	for _, seed := range []string{
		"' OR Id != '", `\`, `\'`, `x\\' OR 'a'='a`, "a\nb\r\t\b\f", `"%_`, "') OR (Id != null", "@{query0.records[0].Id}",
		"500Dn0000000001' OR", "\x00", `\u0027`, "ʼ＇", strings.Repeat("'", 3000),
	} {
		f.Add(seed)
	}
	org := newTestOrg(f, -1)
	key, o := org.insert("Case", nil), org.open(Scope{ExternalIDField: "Entente_Id__c", Where: "Status = 'New'"})
	check(f, o.Check(f.Context()))
	run := func(t testing.TB, text string) (shapes, literals []string) {
		org.set(func(sim *salesforcesim.Org) {
			sim.OnQuery = func(soql string) {
				shape, found, err := salesforcesim.Shape(soql)
				if err != nil {
					t.Errorf("the query %q does not parse: %v", soql, err)
				}
				shapes, literals = append(shapes, shape), append(literals, found...)
			}
		})
		keys, err := o.Find(t.Context(), text)
		if err != nil || len(keys) > 0 {
			t.Errorf("Find returned %v, %v", keys, err)
		}
		o.Read(t.Context(), []connectors.Key{key, connectors.Key(text)}, connectors.Selection{})
		o.Write(t.Context(), []connectors.Write{updating(key, values{"Owner": value.Text(text)}), updating(connectors.Key(text), nil)})
		return shapes, literals
	}
	run(f, "fills the caches")
	want, _ := run(f, "harmless")
	f.Fuzz(func(t *testing.T, text string) {
		if text == "" || len(text) > 10_000 || !utf8.ValidString(text) || idSyntax.MatchString(text) || strings.HasSuffix(strings.ToLower(text), "@example.com") {
			text = "harmless" // the others are valid input, or cannot be in a value
		}
		if shapes, literals := run(t, text); !slices.Equal(shapes, want) || !slices.Contains(literals, text) {
			t.Errorf("the queries are %q with the literals %q, want %q", shapes, literals, want)
		}
	})
}

func TestCheckboxesThatRestrictWithoutASetting(t *testing.T) {
	d := description{Fields: []column{
		{Name: "IsPrivate", Type: "boolean"},
		{Name: "Confidential__c", Type: "boolean"},
		{Name: "hr__Is_Confidential__c", Type: "boolean"},
		{Name: "Not_Confidential__c", Type: "boolean"},
		{Name: "IsConfidential__c", Type: "string"},
	}}
	if got, want := newMetadata(d, Scope{}).restricting, []string{"IsPrivate", "Confidential__c", "hr__Is_Confidential__c"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	org := newTestOrg(t, -1)
	if key := org.insert("Case", map[string]any{"Confidential__c": true}); !read(t, org.open(Scope{}), key).Restricted {
		t.Error("a confidential case is not restricted")
	}
}
