//go:build contract

package salesforce

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/crdt/value"
)

// recording returns a recorded body. "NAME#N" is response N of a list of exchanges.
func recording(t *testing.T, name string) []byte {
	t.Helper()
	file, index, ok := strings.Cut(name, "#")
	body, err := os.ReadFile(contract.SharedPath(t, "fixtures", "salesforce-"+file+".json"))
	check(t, err)
	if !ok {
		return body
	}
	var exchanges []struct{ Response json.RawMessage }
	check(t, json.Unmarshal(body, &exchanges))
	return exchanges[index[0]-'0'].Response
}

// replaying returns an object whose requests get the recordings in turn.
func replaying(t *testing.T, status int, names ...string) *object {
	var bodies [][]byte
	for _, name := range names {
		bodies = append(bodies, recording(t, name))
	}
	return openObject(t, connectors.Env{URL: "https://acme.example", Transport: handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write(bodies[0])
		bodies = bodies[1:]
	})}}, Scope{})
}

const restforce = "restforce/sobject/"

func TestRecordedDescription(t *testing.T) {
	o := replaying(t, http.StatusOK, restforce+"sobject_describe_success_response")
	m, err := o.metadata(t.Context())
	check(t, err)
	for name, kind := range map[string]connectors.FieldKind{
		"Owner": connectors.FieldPerson, "Checkbox_Field": connectors.FieldBool, "Currency_Field": connectors.FieldNumber,
		"Date_Field": connectors.FieldDate, "DateTime_Field": connectors.FieldTime, "Picklist_Field": connectors.FieldEnum,
		"Picklist_Multiselect_Field": connectors.FieldSet, "TextAreaRich_Field": connectors.FieldRichText,
		"URL_Field": connectors.FieldText, "ParentWhizbang__c": connectors.FieldRef,
	} {
		if f := m.fields[name]; f == nil || f.Kind != kind {
			t.Fatalf("%s is %+v, want the kind %s", name, f, kind)
		}
	}
	if m.KeyPrefix != "a01" || !m.fields["Auto_Number"].ReadOnly || m.fields["TextAreaRich_Field"].Format != connectors.FormatHTML ||
		len(m.fields["Picklist_Field"].Values) == 0 {
		t.Errorf("the key prefix, a read-only field, a format or picklist values were not read")
	}

	rows, err := replaying(t, http.StatusOK, restforce+"query_success_response").queryRows(t.Context(), "query", "")
	check(t, err)
	for prefix, want := range (values{
		"Checkbox": value.Bool(false), "Text": value.Text("Hi there!"), "Picklist_Multiselect": connectors.SetOf([]string{"four", "six"}),
		"Date": value.Date(time.Date(2010, 1, 1, 0, 0, 0, 0, time.UTC)), "DateTime": value.Time(time.Date(2011, 7, 7, 0, 37, 0, 0, time.UTC)),
	}) {
		if got, err := m.fields[prefix+"_Field"].decode(rows[0][prefix+"_Label"]); err != nil || !got.Equal(want) {
			t.Errorf("%s is %s, %v; want %s", prefix, got, err, want)
		}
	}
	if children, err := o.childRows(t.Context(), rows[0], "Whizbangs__r"); err != nil || len(children) != 1 {
		t.Errorf("the subquery has the rows %v, %v", children, err)
	}
}

func TestRecordedQueries(t *testing.T) {
	o := replaying(t, http.StatusOK, restforce+"query_paginated_first_page_response", restforce+"query_paginated_last_page_response",
		"cumulusci/test_composite_parallel_salesforce#1", "cumulusci/test_errors#0")
	if rows, err := o.queryRows(t.Context(), "query", ""); err != nil || len(rows) != 2 {
		t.Errorf("two pages have the rows %v, %v", rows, err)
	}
	results, _, err := o.queryAll(t.Context(), "query", "", "", "", "")
	if check(t, err); results[1].Records[0].text("Name") != "Smith Corp." {
		t.Errorf("a composite response has the results %v", results)
	}
	_, err = o.composite(t.Context(), "query", []string{""}, results)
	wantError(t, err, connectors.ClassNotFound, "", "does not exist")

	var log deleteLog
	check(t, json.Unmarshal(recording(t, restforce+"get_deleted_success_response"), &log))
	if at, err := parseTime(log.DeletedRecords[0].DeletedDate); err != nil || at.Year() != 2013 || !isID(log.DeletedRecords[0].ID, "a00") {
		t.Errorf("the delete log is %+v, %v", log, err)
	}
}

func TestRecordedWrites(t *testing.T) {
	send := func(status, n int, name string) []connectors.WriteResult {
		results, ops := make([]connectors.WriteResult, n), make([]operation, n)
		for i := range ops {
			ops[i] = operation{endpoint: endpoint{method: http.MethodPost}, write: updating("key", nil), result: &results[i]}
		}
		replaying(t, status, name).send(t.Context(), &metadata{}, ops)
		return results
	}
	for _, result := range slices.Concat(send(200, 2, "ampersand/batch-create-contacts-success"), send(200, 16, "cumulusci/test_simple_upsert__rest#1")) {
		check(t, result.Err)
	}
	partial := send(200, 2, "ampersand/batch-create-contacts-partial-but-allOrNone")
	wantError(t, partial[0].Err, connectors.ClassInvalid, "LastName", "Required fields are missing")
	wantError(t, partial[1].Err, connectors.ClassUnavailable, "", "rolled back")
	wantError(t, send(200, 3, "ampersand/batch-update-contacts-success")[0].Err, connectors.ClassAmbiguous, "", "each record")
	wantError(t, send(400, 1, "ampersand/invalid-field-upsert")[0].Err, connectors.ClassInvalid, "MasterRecordId", "security settings")
	wantError(t, send(404, 1, "ampersand/crm-delete-not-found")[0].Err, connectors.ClassNotFound, "", "entity is deleted")
	wantError(t, send(401, 1, "restforce/expired_session_response")[0].Err, connectors.ClassUnauthenticated, "", "Session expired")
	if err := send(400, 1, "ampersand/unknown-field")[0].Err; !isUnknownField(err) {
		t.Errorf("%v is not recognized as an unknown field", err)
	}
}

// shape returns the path and type of each value in a JSON document, without nulls.
func shape(t *testing.T, body []byte) map[string]bool {
	t.Helper()
	var document any
	check(t, json.Unmarshal(body, &document))
	paths := map[string]bool{}
	var walk func(string, any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case nil:
		case map[string]any:
			for name, member := range v {
				walk(path+"."+name, member)
			}
		case []any:
			paths[path+" array"] = true
			for _, element := range v {
				walk(path+"[]", element)
			}
		default:
			paths[fmt.Sprintf("%s %T", path, v)] = true
		}
	}
	walk("", document)
	return paths
}

func TestSimulatorMatchesRecordings(t *testing.T) {
	org := newTestOrg(t, -1)
	account, deleted := org.insert("Account", fields{"Name": "Acme"}), org.insert("Account", fields{"Name": "Gone"})
	org.do(func(o *salesforcesim.Org) error { return o.Delete(deleted, false) })
	org.advance(time.Hour)
	call := func(request, body, token string) []byte {
		method, path, _ := strings.Cut(request, " ")
		r, w := httptest.NewRequest(method, "/"+apiPath+path, strings.NewReader(body)), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+token)
		org.ServeHTTP(w, r)
		response, _ := io.ReadAll(w.Body)
		return response
	}
	records := func(sobject, members string) string {
		return `{"records":[{"attributes":{"type":"` + sobject + `"},` + members + `}]}`
	}
	composite := func(path string) string {
		return `{"compositeRequest":[{"method":"GET","referenceId":"a","url":"/` + apiPath + path + `"}]}`
	}
	query := func(soql string) string { return "query?q=" + url.QueryEscape(soql) }
	for _, c := range [][3]string{
		{"cumulusci/test_simple_upsert__rest#0", "POST composite/sobjects", records("Contact", `"LastName":"A"`)},
		{"cumulusci/test_simple_upsert__rest#1", "PATCH composite/sobjects/Contact/Entente_Id__c", records("Contact", `"LastName":"B","Entente_Id__c":"b"`)},
		{"cumulusci/test_simple_upsert__rest#2", "GET " + query("SELECT Name FROM Account")},
		{"cumulusci/test_composite_parallel_salesforce#1", "POST composite", composite(query("SELECT Id,Name FROM Account"))},
		{"cumulusci/test_errors#0", "POST composite", composite("sobjects/Foo")},
		{"ampersand/batch-create-contacts-partial-but-allOrNone", "POST composite/sobjects", records("Contact", `"FirstName":"A"`)},
		{"ampersand/batch-create-contacts-err-bad-request", "POST composite/sobjects", `{"records":[]}`},
		{"ampersand/batch-update-contacts-success", "PATCH composite/sobjects", records("Account", `"Id":"`+string(account)+`"`)},
		{"ampersand/batch-update-contacts-err-each-no-ids", "PATCH composite/sobjects", records("Contact", `"FirstName":"A"`)},
		{restforce + "upsert_error_response", "PATCH composite/sobjects/Contact/Namez", "{}"},
		{restforce + "query_error_response", "GET " + query("SELECT Color FROM Account")},
		{restforce + "query_empty_response", "GET " + query("SELECT Id FROM Lead")},
		{restforce + "get_deleted_success_response", "GET sobjects/Account/deleted?start=2026-03-02T08:00:00Z&end=2026-03-02T10:00:00Z"},
	} {
		if got, want := shape(t, call(c[1], c[2], "sync-token")), shape(t, recording(t, c[0])); !maps.Equal(got, want) {
			t.Errorf("%s returns\n%v, but %s has\n%v", c[1], got, c[0], want)
		}
	}
	var got, want []apiError
	check(t, httpx.DecodeJSON(call("GET query", "", "expired"), &got))
	check(t, httpx.DecodeJSON(recording(t, "restforce/expired_session_response"), &want))
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("an expired session gets %v, want %v", got, want)
	}

	// The simulator describes less than Salesforce. The recording predates compound fields.
	recorded := shape(t, recording(t, restforce+"sobject_describe_success_response"))
	for path := range shape(t, call("GET sobjects/Shipment__c/describe", "", "sync-token")) {
		if !recorded[path] && path != ".fields[].compoundFieldName string" {
			t.Errorf("the description has %s, which the recording lacks", path)
		}
	}
}
