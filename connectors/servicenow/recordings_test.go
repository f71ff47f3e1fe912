//go:build contract

package servicenow

import (
	"encoding/json"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

func recording(t *testing.T, dir, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(contract.SharedPath(t, "fixtures", dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestRecordedQueries(t *testing.T) {
	var exchanges []struct {
		Status   int
		Headers  row
		Response json.RawMessage
	}
	if err := json.Unmarshal(recording(t, "servicenow-microsoft-ess", "table-reads.json"), &exchanges); err != nil {
		t.Fatal(err)
	}
	get := func(i int) (result, error) {
		e := exchanges[i]
		return replay(t, e.Status, e.Headers, e.Response).get(t.Context(), query{table: "recorded", limit: 1})
	}
	_, err := get(0) // its request did not ask for sys_id
	wantError(t, err, connectors.ClassMalformed, "", "no valid id")
	if res, err := get(2); err != nil || !res.more || !res.hidden() || res.total != 710 || res.date.IsZero() {
		t.Errorf("a page that ACLs emptied is read as %+v, %v", res, err)
	}
	_, err = get(3)
	wantError(t, err, connectors.ClassUnauthenticated, "", "User is not authenticated: Required to provide Auth information")
}

func TestRecordedRows(t *testing.T) {
	send := func(status int, name string) (row, error) {
		return replay(t, status, nil, recording(t, "servicenow-rapid7", name)).send(t.Context(), httpx.Request{Method: http.MethodPatch, Path: "recorded"})
	}
	r, err := send(http.StatusOK, "get_security_incident_success.json")
	if err != nil || r["assigned_to"] != "1234" || r["business_criticality"] != "3" || !r.time(fieldUpdated).Equal(time.Date(2023, 8, 1, 8, 3, 32, 0, time.UTC)) {
		t.Errorf("got %v, %v", r, err)
	}
	r, err = send(http.StatusCreated, "create_change_request.json")
	if err != nil || r[fieldNumber] != "CHG0030003" || r[fieldState] != "-5" || r["active"] != "true" || r[fieldUpdated] != "2020-11-11 17:54:57" {
		t.Errorf("got %v, %v", r, err)
	}
	_, err = send(http.StatusNotFound, "get_security_incident_invalid_sys_id.json")
	wantError(t, err, connectors.ClassNotFound, "", "ACL restricts")
}

func TestRecordedAttachment(t *testing.T) {
	o := replay(t, http.StatusOK, row{"X-Total-Count": "1"}, recording(t, "servicenow-rapid7", "get_attachment_by_table_sys_id.json"))
	rows, err := o.getRows(t.Context(), query{table: tableAttachments})
	if err != nil {
		t.Fatal(err)
	}
	got := o.attachmentsOf(&stored{attachments: rows}, directory{self: "integrations"})[0]
	if got.Name != "testtattatxt" || got.Media != "text/plain" || got.Bytes != 38 || !got.Author.Self || got.At.IsZero() {
		t.Errorf("got %+v", got)
	}
}
