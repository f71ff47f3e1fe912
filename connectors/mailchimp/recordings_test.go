//go:build contract

package mailchimp

import (
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
)

var webID = regexp.MustCompile(`"web_id": (\d+)`)

// replay returns an account that responds with one recorded exchange. The recordings have no merge
// field definitions, so those come from the simulator. They are also older than contact_id, which
// is added as a copy of web_id.
func replay(t *testing.T, file string, index int) *account {
	data, err := os.ReadFile(contract.SharedPath(t, "fixtures", "mailchimp-elixir", file))
	must(t, err)
	var exchanges []struct {
		Status   int
		Headers  map[string]string
		Response json.RawMessage
	}
	must(t, json.Unmarshal(webID.ReplaceAll(data, []byte(`$0, "contact_id": "$1"`)), &exchanges))
	a := newAccount(t)
	a.env = envOf(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/merge-fields") {
			a.sim.ServeHTTP(w, r)
			return
		}
		for name, text := range exchanges[index].Headers {
			w.Header().Set(name, text)
		}
		w.WriteHeader(exchanges[index].Status)
		_, _ = w.Write(exchanges[index].Response)
	}))
	a.members = a.open(objectMember, mailchimpsim.DefaultAudience).(*members)
	return a
}

func TestRecordedMembers(t *testing.T) {
	const key = "196256387"
	created := replay(t, "member.create.json", 0).tryCreate(texts(fieldEmail, "user10@example.com"))
	if created.Err != nil || created.Key != key || created.Record.URL != "https://us19.admin.mailchimp.com/lists/members/view?id="+key {
		t.Fatalf("got %+v", created)
	}
	wantValues(t, created.Record.Fields, texts(fieldStatus, "subscribed", "LNAME", "Example", "FNAME", "", "ADDRESS", "", fieldTags, ""))
	wantFields(t, replay(t, "member.create_or_update.json", 0), key, texts(fieldEmail, "user10@example.com"))
	wantFields(t, replay(t, "member.create_or_update.update_email.json", 0), key, texts(fieldEmail, "user12@example.com"))
	wantFields(t, replay(t, "member.update.json", 0), key, texts("language", "en"))
	wantFields(t, replay(t, "member.delete.json", 0), "196284459", values{fieldTags: connectors.SetOf([]string{"example_admin", "example_user"})})
}

func TestRecordedListings(t *testing.T) {
	page, err := replay(t, "member.create.json", 1).Scan(t.Context(), connectors.Query{})
	if err != nil || len(page.Items) == 0 || page.Items[0].Record == nil {
		t.Fatalf("got %+v, %v", page, err)
	}
	wantValues(t, page.Items[0].Record.Fields, texts("FNAME", "Alex", "ADDRESS", "")) // it has only the default country

	_, err = replay(t, "list.members.json", 0).Scan(t.Context(), connectors.Query{})
	wantError(t, err, connectors.ClassMalformed, "", "contact_id")
	wantError(t, replay(t, "account.error.json", 0).connection.Check(t.Context()), connectors.ClassNotFound, "", "Invalid path")
}
