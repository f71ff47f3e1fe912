package salesforce

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// wantCalls checks the number of calls that f makes.
func (org *testOrg) wantCalls(what string, want int, f func()) {
	org.t.Helper()
	before := org.calls()
	if f(); org.calls()-before != want {
		org.t.Errorf("%s took %d calls, want %d", what, org.calls()-before, want)
	}
}

func TestCallsForABatchOfPeopleAndCampaignMembers(t *testing.T) {
	o := newPeopleOrg(t, "")
	object, err := o.Object(connectors.ObjectConfig{Scope: Scope{SObject: "CampaignMember", WithLeads: true}})
	check(t, err)
	members := object.(interface {
		connectors.Source
		connectors.Sink
	})
	campaign := value.Text(string(o.insert("Campaign", fields{"Name": "Spring"})))
	join := func(person connectors.Key) connectors.Write {
		return creating(values{"CampaignId": campaign, fieldMemberContact: value.Text(string(person))})
	}
	// create sends a batch whose first write is refused, and returns the keys of the other records.
	create := func(sink connectors.Sink, ws []connectors.Write) (keys []connectors.Key) {
		results := sink.Write(t.Context(), ws)
		if class := connectors.ClassOf(results[0].Err); class != connectors.ClassInvalid {
			t.Fatalf("the first write has the result %v, want a refusal", results[0].Err)
		}
		for _, result := range results[1:] {
			check(t, result.Err)
			keys = append(keys, result.Key)
		}
		return keys
	}
	readAll := func(source connectors.Source, keys []connectors.Key) []connectors.Record {
		return lists.Map(source.Read(t.Context(), keys, connectors.Selection{}), func(r connectors.ReadResult) connectors.Record {
			check(t, r.Err)
			return r.Record
		})
	}
	// The first records load the descriptions of the objects, and the agent's user.
	first := o.put(creating(values{fieldEmail: value.Text(ann)}))
	readAll(members, []connectors.Key{connectors.WriteOne(t.Context(), members, join(first)).Key})
	o.get(first)

	newPeople := []connectors.Write{creating(values{fieldEmail: value.Text("no address")})}
	for i := range batchSize - 1 {
		newPeople = append(newPeople, creating(values{fieldEmail: value.Text(fmt.Sprintf("Reader%d@example.org", i))}))
	}
	var people, joined []connectors.Key
	o.wantCalls("creating people", 2, func() { people = create(o.people, newPeople) })
	o.wantCalls("reading new people", 1, func() { readAll(o.people, people) })
	o.wantCalls("creating members", 2, func() { joined = create(members, lists.Map(append([]connectors.Key{first}, people...), join)) })
	o.wantCalls("reading members", 3, func() {
		for i, rec := range readAll(members, joined) {
			if got := rec.Fields[fieldMemberContact].AsText(); got != string(people[i]) {
				t.Fatalf("member %d is %s, want %s", i, got, people[i])
			}
		}
	})
}

func TestCompaniesOfNewLeadsTakeOneCall(t *testing.T) {
	o := newPeopleOrg(t, "")
	o.put(creating(values{fieldEmail: value.Text(ann)}))
	var leads []connectors.Write
	for i := range 20 {
		account := o.insert("Account", fields{"Name": fmt.Sprint("Company ", i)})
		leads = append(leads, creating(values{fieldEmail: value.Text(fmt.Sprintf("reader%d@example.org", i)), fieldAccount: value.Text(string(account))}))
	}
	o.wantCalls("creating leads", 3, func() { check(t, o.people.Write(t.Context(), leads)[0].Err) })
}

func TestDiscoverReportsTheZoneOfTheUser(t *testing.T) {
	if got, err := newPeopleOrg(t, "").people.Discover(t.Context()); err != nil || got.Zone != "GMT" {
		t.Errorf("got the zone %q and the error %v", got.Zone, err)
	}
}

func TestRememberedAddressMayBeOutdated(t *testing.T) {
	o := newPeopleOrg(t, "")
	lead := o.put(creating(values{fieldEmail: value.Text(ann)}))
	o.add("Lead", fields{fieldEmail: "ann@example.net", fieldOptOut: true})
	o.update(lead, fields{fieldEmail: "ann@example.net"})
	if rec := o.get(lead); !rec.Fields[fieldOptOut].AsBool() {
		t.Errorf("got %+v, want the opt-out of the lead with the new address", rec)
	}
}
