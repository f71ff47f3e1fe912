package redmine

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestValidationErrorNamesField(t *testing.T) {
	for message, field := range map[string]string{
		"Subject cannot be blank": "subject", "Region is not included in the list": "Region", "Parent task is invalid": "parent",
		"Due date must be greater than start date": "due_date", "Something else": "",
	} {
		f, p := newFake(t, Options{})
		f.status, f.bodies["POST issues.json"] = http.StatusUnprocessableEntity, `{"errors":["`+message+`"]}`
		wantError(t, create(t, p, nil).Err, connectors.ClassInvalid, field)
	}
}

// The response is that of a real server after the account's membership was removed.
func TestCreateWithoutTheProjectIsDenied(t *testing.T) {
	f, p := newFake(t, Options{})
	f.status, f.bodies["POST issues.json"] = http.StatusUnprocessableEntity, `{"errors":["Project cannot be blank","Tracker cannot be blank","Status cannot be blank"]}`
	wantError(t, create(t, p, nil).Err, connectors.ClassDenied, "")
}

func TestUpdateReturnsRecordOrIgnoredField(t *testing.T) {
	f, p := newFake(t, Options{})
	read(t, p, "12")
	f.calls = nil
	if result := update(t, p, "12", fields{fieldDoneRatio: value.Int(10)}); result.Err != nil || result.Record == nil || len(f.calls) != 3 {
		t.Errorf("result %+v after the calls %v, want a record after three", result, f.calls)
	}
	wantError(t, update(t, p, "12", fields{fieldDoneRatio: value.Int(20)}).Err, connectors.ClassInvalid, fieldDoneRatio)
}

func TestNewFieldReloadsMetadata(t *testing.T) {
	f, p := newFake(t, Options{})
	f.bodies["GET issues.json"] = `{"issues":[{"id":1,"custom_fields":[{"id":9,"name":"Labels","multiple":true,"value":[]}]}]}`
	if err := create(t, p, fields{"Labels": connectors.SetOf([]string{"a"})}).Err; err != nil {
		t.Error(err)
	}
	wantError(t, create(t, p, fields{"Unknown": value.Text("x")}).Err, connectors.ClassInvalid, "Unknown")
}

func TestCorruptedUploadIsNotAttached(t *testing.T) {
	f, p := newFake(t, Options{})
	f.bodies["POST uploads.json"] = `{"upload":{"id":3,"token":"3.` + strings.Repeat("ab", 32) + `"}}`
	result := connectors.WriteOne(t.Context(), p, connectors.Write{
		Kind: connectors.WriteAddEntry, Key: "12", Collection: connectors.Attachments,
		Entry: connectors.EntryInput{Name: "a", Bytes: 1, Sum: [32]byte{1}, Content: strings.NewReader("a")},
	})
	if wantError(t, result.Err, connectors.ClassUnavailable, "token"); f.count("PUT") > 0 {
		t.Errorf("calls %v", f.calls)
	}
}

// Entries have global ids, so the issue's key alone does not keep a write in scope.
func TestEntriesOfOtherIssuesAreNotFound(t *testing.T) {
	f, p := newFake(t, Options{Activity: "Development"})
	f.bodies["GET 99.json"] = `{"time_entry":{"id":99,"issue":{"id":13}}}`
	for _, c := range connectors.StandardCollections() {
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: "12", Collection: c, Entry: connectors.EntryInput{Key: "99"}}
		wantError(t, connectors.WriteOne(t.Context(), p, w).Err, connectors.ClassNotFound, "")
	}
	_, err := p.Download(t.Context(), "12", "99")
	if wantError(t, err, connectors.ClassNotFound, ""); f.count("PUT")+f.count("DELETE")+f.count("download") > 0 {
		t.Errorf("calls %v", f.calls)
	}
}

func TestMemberLookupRejectsMalformedListing(t *testing.T) {
	for body, class := range map[string]connectors.Class{
		`{}`: connectors.ClassMalformed, `null`: connectors.ClassMalformed, `{"memberships":null}`: connectors.ClassMalformed,
		`{"memberships":[{"user":{"id":3}}],"total_count":1}`: connectors.ClassMalformed, `{"memberships":[]}`: connectors.ClassInvalid,
	} {
		f, p := newFake(t, Options{})
		f.bodies["GET memberships.json"] = body
		if _, err := p.userID(t.Context(), "eve@acme.example"); connectors.ClassOf(err) != class {
			t.Errorf("%s: got %v, want class %s", body, err, class)
		}
	}
}

func TestMemberLookupIsBoundedAndResumes(t *testing.T) {
	const members = 300
	f, p := newFake(t, Options{})
	f.handle = func(r *http.Request) (string, bool) {
		if _, id, ok := strings.Cut(r.URL.Path, "/users/"); ok {
			return `{"user":{"mail":"u` + strings.TrimSuffix(id, ".json") + `@acme.example"}}`, true
		}
		offset, _ := strconv.Atoi(r.URL.Query().Get("offset"))
		var page []string
		for id := offset + 1; id <= min(offset+pageSize, members); id++ {
			page = append(page, fmt.Sprintf(`{"user":{"id":%d}}`, id))
		}
		return fmt.Sprintf(`{"memberships":[%s],"total_count":%d}`, strings.Join(page, ","), members), true
	}
	_, err := p.userID(t.Context(), "U250@acme.example")
	if wantError(t, err, connectors.ClassThrottled, fieldAssignee); len(f.calls) > maxMemberCalls {
		t.Errorf("%d calls", len(f.calls))
	}
	if id, err := p.userID(t.Context(), "U250@acme.example"); id != 250 || err != nil {
		t.Errorf("second attempt: %d, %v", id, err)
	}
	f.calls = nil
	if id, err := p.userID(t.Context(), "u250@acme.example"); id != 250 || err != nil || f.calls != nil {
		t.Errorf("third attempt: %d, %v after %v", id, err, f.calls)
	}
}
