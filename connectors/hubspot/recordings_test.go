//go:build contract

package hubspot

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
)

func fixture(t *testing.T, name string) []byte {
	b, err := os.ReadFile(contract.SharedPath(t, "fixtures", name+".json"))
	must(t, err)
	return b
}

// recordedBody returns a recording that lacks its status.
func recordedBody(t *testing.T, status int, name string) recording {
	return recording{Status: status, Response: fixture(t, "hubspot-ampersand/"+name)}
}

func cassette(t *testing.T, name string) (list []recording) {
	must(t, json.Unmarshal(fixture(t, "hubspot-api-ruby/"+name), &list))
	return list
}

func TestRecordedListings(t *testing.T) {
	for _, c := range []struct {
		call   string
		rec    recording
		first  connectors.Key
		cursor string
	}{
		{"GET objects/2026-09/contacts", recordedBody(t, 200, "read-objects-api-contacts-response"), "1", `"after":"394"`},
		{"GET objects/2026-09/contacts", cassette(t, "Hubspot_Contact_all_with_a_limit_respects_the_limit")[0], "51", `"after":"52"`},
		{"POST search", recordedBody(t, 200, "search-contacts-1-first-page"), "501", `"after":"501"`},
		{"POST search", recordedBody(t, 200, "search-contacts-2-second-page"), "103107104018", `"archive":true`},
		{"POST search", cassette(t, "task_search")[0], "65090432307", `"since":"2024-12-10T10:56:44Z"`}, // two minutes before the Date header
	} {
		s := replay(t, typeContact, map[string]recording{c.call: c.rec})
		list := s.Scan
		if c.call == "POST search" {
			list = s.Changes
		}
		page, err := list(t.Context(), connectors.Query{})
		must(t, err)
		if page.Items[0].Key != c.first || !strings.Contains(string(page.Next), c.cursor) {
			t.Errorf("got %+v with the cursor %s, want %s and %s", page.Items, page.Next, c.first, c.cursor)
		}
	}
}

func TestRecordedRead(t *testing.T) {
	s := replay(t, typeContact, map[string]recording{"POST objects/2026-09/contacts/batch/read": recordedBody(t, 200, "read-objects-api-contacts-batch")})
	if rec := s.want("110323586992", texts("email", "user7@example.com")); rec.Revision != "1779403502231" || !strings.HasPrefix(rec.URL, "https://app-eu1.") {
		t.Errorf("got the revision %s and the URL %s", rec.Revision, rec.URL)
	}

	s = replay(t, typeContact, map[string]recording{"POST companies/batch/read": recordedBody(t, 207, "search-contacts-contacts-to-companies")})
	found := records{"501": {Fields: values{}}, "103107104018": {Fields: values{}}}
	must(t, s.readAssociations(t.Context(), found, connectors.Selection{Fields: []string{"primary_company"}}))
	wantFields(t, found["501"].Fields, texts("primary_company", "29022297485"))
	wantFields(t, found["103107104018"].Fields, texts("primary_company", ""))
}

func TestRecordedProperties(t *testing.T) {
	s := replay(t, typeContact, map[string]recording{"GET properties/2026-09/contacts": recordedBody(t, 200, "metadata-contacts-properties-sampled")})
	m, err := s.metadata(t.Context())
	must(t, err)
	for name, kind := range map[string]connectors.FieldKind{"mobilephone": connectors.FieldText, "associatedcompanyid": connectors.FieldNumber} {
		if f, _ := m.table.Lookup(name); f.Kind != kind || f.Custom {
			t.Errorf("%s is %+v, want the kind %s", name, f.FieldSchema, kind)
		}
	}
}

func TestRecordedTicket(t *testing.T) {
	find := cassette(t, "ticket_find")
	var page string
	must(t, json.Unmarshal(find[1].Response, &page))
	find[1].Response = []byte(page)
	recordings := map[string]recording{
		"POST objects/2026-09/tickets":            cassette(t, "ticket")[0],
		"PATCH 16174569112":                       cassette(t, "ticket_update")[0],
		"POST objects/2026-09/tickets/batch/read": {Status: 200, Response: []byte(`{"results": [` + string(find[0].Response) + `]}`)},
	}
	s := replay(t, typeTicket, recordings)
	key := s.add(texts("subject", "test ticket"))
	if q, ok := s.Quota(); !ok || q.Limit != 1_000_000 || q.Remaining != 999_901 {
		t.Errorf("the quota is %+v", q)
	}
	s.want(key, texts("hs_ticket_priority", "HIGH", "hs_pipeline_stage", "1", "content", "", propertyOwner, ""))
	must(t, s.set(key, texts("subject", "New name")))

	// The ticket is deleted after the read, and HubSpot answers with an HTML page.
	recordings["PATCH 16174569112"] = find[1]
	delete(recordings, "POST objects/2026-09/tickets/batch/read")
	wantError(t, s.set(key, texts("subject", "Too late")), connectors.ClassNotFound, "", "does not exist")
}

func TestRecordedBatches(t *testing.T) {
	for file, want := range map[string][]connectors.Key{
		"batch-update-contacts-success": nil, "batch-update-contacts-err-partial-success": {"171591000198"},
	} {
		s := replay(t, typeContact, map[string]recording{"POST batch/update": recordedBody(t, 207, file)})
		var changes []*change
		for _, key := range []connectors.Key{"171591000198", "171591000199"} {
			changes = append(changes, &change{Write: update(key, nil), result: &connectors.WriteResult{}})
		}
		var repeated []connectors.Key
		s.send(t.Context(), "update", changes, func(_ context.Context, c *change) { repeated = append(repeated, c.Key) })
		if !slices.Equal(repeated, want) || !changes[1].applied {
			t.Errorf("%s: repeated %v, want %v", file, repeated, want)
		}
	}
	// These results belong to other creates, so each create is repeated alone.
	for _, file := range []string{"batch-create-contacts-success", "batch-create-contacts-err-partial-success"} {
		s := replay(t, typeContact, map[string]recording{"POST batch/create": recordedBody(t, 207, file)})
		for _, result := range s.Write(t.Context(), []connectors.Write{s.creation(texts("lastname", "Doe")), s.creation(texts("lastname", "Doe"))}) {
			s.want(result.Key, texts("lastname", "Doe"))
		}
	}
}

func TestRecordedErrors(t *testing.T) {
	for _, c := range []struct {
		file           string
		status         int
		field, message string
	}{
		{"batch-create-contacts-err-conflict", 409, "email", ""}, // the body names no field, so only a recognized duplicate has one
		{"batch-create-contacts-err-many-invalid-properties", 400, "first000name", "does not exist"},
		{"batch-update-contacts-err-many-invalid-properties", 400, "first000name", "does not exist"},
		{"batch-update-contacts-err-duplicate-ids", 400, "", "Duplicate IDs"},
		{"search-error-invalid-object", 400, "", "Unable to infer"},
	} {
		s := replay(t, typeContact, map[string]recording{"POST objects/2026-09/contacts": recordedBody(t, c.status, c.file)})
		wantError(t, s.write(s.creation(nil)).Err, connectors.ClassInvalid, c.field, c.message)
	}
}
