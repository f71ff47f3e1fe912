package salesforce

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestNotProvided(t *testing.T) {
	org := newTestOrg(t, -1)
	leads, raw := org.open(Scope{SObject: "Lead", NotProvided: []string{"LastName", "Company"}}), org.open(Scope{SObject: "Lead"})
	key := write(t, leads, creating(values{"Email": value.Text("ann@example.com"), "LastName": value.Null()}))
	want := func(company string) {
		t.Helper()
		got, stored := read(t, leads, key).Fields, read(t, raw, key).Fields
		if !got["LastName"].IsNull() || stored["LastName"].AsText() != notProvidedText || got["Company"].AsText() != company {
			t.Errorf("read %v from the stored %v, want no last name and the company %q", got, stored, company)
		}
	}
	want("")
	write(t, leads, updating(key, values{"Company": value.Text("Acme")}))
	want("Acme")
	write(t, leads, updating(key, values{"Company": value.Null()}))
	want("")

	org.do(func(o *salesforcesim.Org) error {
		_, err := o.ConvertLead(key, "")
		return err
	})
	err := connectors.WriteOne(t.Context(), leads, updating(key, values{"Company": value.Text("Acme")})).Err
	_ = wantError(t, err, connectors.ClassInvalid, "", "edit its contact")

	err = org.open(Scope{SObject: "Lead", NotProvided: []string{"Status"}}).Check(t.Context())
	_ = wantError(t, err, connectors.ClassDenied, "scope.not_provided", "Status")
}

// A campaign member has none of the child objects that other records have.
func TestCampaignMember(t *testing.T) {
	org := newTestOrg(t, -1)
	members := org.open(Scope{SObject: "CampaignMember"})
	check(t, members.Check(t.Context()))
	create := creating(values{
		"CampaignId": value.Text(string(org.insert("Campaign", fields{"Name": "Spring"}))),
		"ContactId":  value.Text(string(org.insert("Contact", fields{"LastName": "Lee"}))),
	})
	key := write(t, members, create)
	if item := (&poller{t: t, o: members}).poll()[key]; item.Record == nil || item.Record.Fields["Status"].AsText() != "Sent" {
		t.Errorf("got %+v, want a member with the status Sent", item)
	}
	_ = wantError(t, connectors.WriteOne(t.Context(), members, create).Err, connectors.ClassInvalid, "", "DUPLICATE_VALUE")
}

func TestDuplicateRules(t *testing.T) {
	for _, tc := range []struct {
		name, setting string
		block         bool
		hint          string // empty if the record is saved
	}{
		{name: "alert", hint: "set scope.duplicate_alerts to save"},
		{name: "alert with save", setting: saveDuplicates},
		{name: "alert with hold", setting: "hold", hint: "set scope.duplicate_alerts to save"},
		{name: "block", setting: saveDuplicates, block: true, hint: "exempt the agent's user"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			org := newTestOrg(t, -1)
			org.insert("Contact", fields{"LastName": "Lee", "Email": "office@example.com"})
			org.set(func(o *salesforcesim.Org) { o.BlockDuplicates = tc.block })
			contacts := org.open(Scope{SObject: "Contact", DuplicateAlerts: tc.setting})
			err := connectors.WriteOne(t.Context(), contacts, creating(values{"LastName": value.Text("Li"), "Email": value.Text("office@example.com")})).Err
			if tc.hint == "" {
				check(t, err)
			} else if e := wantError(t, err, connectors.ClassInvalid, "", "DUPLICATES_DETECTED"); !strings.Contains(e.Hint, tc.hint) {
				t.Errorf("the hint is %q, want %q", e.Hint, tc.hint)
			}
		})
	}
}
