package salesforce

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const ann = "ann@example.com"

// peopleOrg is an org with a people object, whose changes it follows. A minute passes before each step of a user.
type peopleOrg struct {
	*testOrg
	*people
	next connectors.Cursor
}

func newPeopleOrg(t *testing.T, newPeople string) *peopleOrg {
	org := newTestOrg(t, -1)
	o := &peopleOrg{testOrg: org, people: org.open(Scope{}).newPeople(Scope{NewPeople: newPeople, NotProvided: []string{"LastName"}})}
	o.poll()
	return o
}

func (o *peopleOrg) add(sobject string, f fields) connectors.Key {
	o.t.Helper()
	all := fields{"LastName": "Lee", fieldEmail: ann}
	if sobject == "Lead" {
		all[fieldCompany] = "Acme"
	}
	maps.Copy(all, f)
	o.advance(time.Minute)
	return o.insert(sobject, all)
}

func (o *peopleOrg) convert(lead, into connectors.Key) (contact connectors.Key) {
	o.t.Helper()
	o.advance(time.Minute)
	o.do(func(org *salesforcesim.Org) (err error) {
		contact, err = org.ConvertLead(lead, into)
		return err
	})
	return contact
}

func (o *peopleOrg) remove(key connectors.Key) {
	o.t.Helper()
	o.advance(time.Minute)
	o.do(func(org *salesforcesim.Org) error { return org.Delete(key, false) })
}

func (o *peopleOrg) poll() map[connectors.Key]connectors.Item {
	o.t.Helper()
	items := map[connectors.Key]connectors.Item{}
	for more := true; more; {
		page, err := o.Changes(o.t.Context(), connectors.Query{Cursor: o.next})
		check(o.t, err)
		for _, item := range page.Items {
			items[item.Key] = item
		}
		o.next, more = page.Next, page.More
	}
	return items
}

func (o *peopleOrg) wantListed(want ...connectors.Key) map[connectors.Key]connectors.Item {
	o.t.Helper()
	items := o.poll()
	if got := lists.SortedKeys(items); !slices.Equal(got, lists.SortedSet(want)) {
		o.t.Fatalf("listed %v, want %v", got, want)
	}
	return items
}

func (o *peopleOrg) get(key connectors.Key) connectors.Record {
	o.t.Helper()
	rec, err := connectors.ReadOne(o.t.Context(), o.people, key, connectors.Selection{})
	check(o.t, err)
	return rec
}

func (o *peopleOrg) missing(key connectors.Key) *connectors.Error {
	o.t.Helper()
	_, err := connectors.ReadOne(o.t.Context(), o.people, key, connectors.Selection{})
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != connectors.ClassNotFound {
		o.t.Fatalf("got %v, want ClassNotFound", err)
	}
	return e
}

func (o *peopleOrg) put(w connectors.Write) connectors.Key {
	o.t.Helper()
	o.advance(time.Minute)
	result := connectors.WriteOne(o.t.Context(), o.people, w)
	check(o.t, result.Err)
	return result.Key
}

// wantStored checks a field of leads and contacts as Salesforce has it.
func (o *peopleOrg) wantStored(name string, want value.Value, keys ...connectors.Key) {
	o.t.Helper()
	for _, key := range keys {
		part := o.contacts
		if isID(string(key), leadPrefix) {
			part = o.leads
		}
		rec, err := connectors.ReadOne(o.t.Context(), part, key, connectors.Selection{})
		if check(o.t, err); !rec.Fields[name].Equal(want) {
			o.t.Errorf("%s of %s is %v, want %v", name, key, rec.Fields[name], want)
		}
	}
}

func TestNewPerson(t *testing.T) {
	for setting, prefix := range map[string]string{"": leadPrefix, newContacts: "003"} {
		o := newPeopleOrg(t, setting)
		account := value.Text(string(o.insert("Account", fields{"Name": "Globex"})))
		create := creating(values{fieldEmail: value.Text(ann), fieldAccount: account, fieldCompany: value.Null(), "MailingCity": value.Text("Oslo")})
		key := o.put(create)
		rec := o.get(key)
		if !isID(string(key), prefix) || rec.Fields["MailingCity"].AsText() != "Oslo" {
			t.Errorf("setting %q: got %+v", setting, rec)
		}
		has, want, lacks := fieldCompany, value.Text("Globex"), fieldAccount
		if setting == newContacts {
			has, want, lacks = fieldAccount, account, fieldCompany
		}
		if o.wantStored(has, want, key); !slices.Contains(rec.Inapplicable, lacks) {
			t.Errorf("setting %q: %s is not among %v", setting, lacks, rec.Inapplicable)
		}
		if e := wantError(t, connectors.WriteOne(t.Context(), o.people, create).Err, connectors.ClassInvalid, fieldEmail, "already"); !e.Taken {
			t.Error("a second create is not reported as taken")
		}
	}
}

func TestConversionKeepsTheKey(t *testing.T) {
	o := newPeopleOrg(t, "")
	lead := o.add("Lead", nil)
	members := o.open(Scope{SObject: "CampaignMember", WithLeads: true})
	join := func(name string) connectors.Key {
		campaign := o.insert("Campaign", fields{"Name": name})
		return write(t, members, creating(values{"CampaignId": value.Text(string(campaign)), fieldMemberContact: value.Text(string(lead))}))
	}
	before, created := join("Spring"), o.get(lead).Created
	contact := o.convert(lead, "")
	o.update(contact, fields{fieldEmail: "ann@example.net"})
	rec := o.wantListed(lead)[lead].Record
	if rec.Fields[fieldEmail].AsText() != "ann@example.net" || rec.Number != string(contact) || !rec.Created.Equal(created) {
		t.Errorf("got %+v, want the contact under the key of the lead", rec)
	}
	o.put(updating(lead, values{"Phone": value.Text("555")}))
	o.wantStored("Phone", value.Text("555"), contact)
	for _, member := range []connectors.Key{before, join("Fall")} {
		if got := read(t, members, member).Fields[fieldMemberContact].AsText(); got != string(lead) {
			t.Errorf("the member is %s, want %s", got, lead)
		}
	}
	if key, err := o.Resolve(t.Context(), string(contact)); key != lead {
		t.Errorf("the contact resolves to %q: %v", key, err)
	}
	o.remove(contact)
	if o.poll()[lead].Deleted == nil || !o.get(lead).Deleted {
		t.Error("the person was not deleted with the contact")
	}
}

func TestRowsWithOneAddress(t *testing.T) {
	o := newPeopleOrg(t, "")
	first, second := o.add("Lead", nil), o.add("Lead", fields{fieldOptOut: true})
	if rec := o.wantListed(first)[first].Record; !rec.Fields[fieldOptOut].AsBool() || !slices.Equal(rec.Uneven, []string{fieldOptOut}) {
		t.Errorf("got %+v, want an uneven opt-out", rec)
	}
	contact := o.add("Contact", nil)
	if o.wantListed(first, contact); !o.missing(first).Moved {
		t.Error("the lead has not made way for the contact")
	}
	o.put(updating(contact, values{fieldOptOut: value.Bool(true), fieldEmail: value.Text("ann@example.net"), "Phone": value.Text("555")}))
	o.wantStored(fieldOptOut, value.Bool(true), first, second, contact)
	o.wantStored(fieldEmail, value.Text("ann@example.net"), first, second, contact)
	o.wantStored("Phone", value.Null(), first, second)
	if rec := o.get(contact); rec.Uneven != nil {
		t.Errorf("%v is still uneven", rec.Uneven)
	}

	// The leads become a person of their own, although they have not changed.
	for range 2 {
		o.advance(time.Hour)
		o.poll()
	}
	o.update(contact, fields{fieldEmail: ann})
	o.wantListed(contact, first)

	o.remove(first)
	if o.poll()[second].Key == "" || !o.missing(first).Moved {
		t.Error("the second lead has not taken the place of the first")
	}
	third := o.add("Lead", fields{fieldEmail: "ann@example.net"})
	o.put(connectors.Write{Kind: connectors.WriteDelete, Key: second})
	o.wantStored("IsDeleted", value.Bool(true), second, third)
}

func TestColleaguesWithOneAddressShareOnlyTheOptOut(t *testing.T) {
	o := newPeopleOrg(t, "")
	first, initial := o.add("Contact", fields{fieldFirstName: "Ann"}), o.add("Lead", fields{fieldFirstName: "A."})
	brother, colleague := o.add("Contact", fields{fieldFirstName: "Al"}), o.add("Contact", fields{fieldFirstName: "Ann", fieldLastName: "Berg"})
	o.put(updating(first, values{fieldOptOut: value.Bool(true)}))
	o.wantStored(fieldOptOut, value.Bool(true), first, initial, brother, colleague)
	o.put(updating(first, values{fieldEmail: value.Text("ann@example.net")}))
	o.wantStored(fieldEmail, value.Text("ann@example.net"), first, initial)
	o.wantStored(fieldEmail, value.Text(ann), brother, colleague)
	o.put(connectors.Write{Kind: connectors.WriteDelete, Key: brother})
	o.wantStored(fieldEmail, value.Text(ann), colleague)
	if o.get(colleague).Deleted {
		t.Error("the colleague was deleted too")
	}
}

func TestOptOutOfConvertedLeadIsNoOptIn(t *testing.T) {
	o := newPeopleOrg(t, "")
	lead, contact := o.add("Lead", fields{fieldOptOut: true}), o.add("Contact", nil)
	o.convert(lead, contact)
	if rec := o.wantListed(contact)[contact].Record; !rec.Fields[fieldOptOut].AsBool() || rec.Uneven == nil {
		t.Errorf("got %+v, want an uneven opt-out", rec)
	}
	o.put(updating(contact, values{"Phone": value.Text("555")}))
	if got := o.get(contact).Fields[fieldOptOut]; !got.IsNull() {
		t.Errorf("the opt-out is %v, want null", got)
	}
}

func TestConversionIntoContactWithAnotherAddress(t *testing.T) {
	o := newPeopleOrg(t, "")
	lead, contact := o.add("Lead", nil), o.add("Contact", fields{fieldEmail: "ann@example.net"})
	o.convert(lead, contact)
	if o.wantListed(lead, contact); o.missing(lead).MergedInto != contact {
		t.Error("the conversion is not reported as a merge")
	}
}

func TestOptOutThatOneRowRefuses(t *testing.T) {
	o := newPeopleOrg(t, "")
	lead, contact := o.add("Lead", nil), o.add("Contact", nil)
	o.do(func(org *salesforcesim.Org) error { return org.Lock(lead) })
	err := connectors.WriteOne(t.Context(), o.people, updating(contact, values{fieldOptOut: value.Bool(true)})).Err
	_ = wantError(t, err, connectors.ClassDenied, fieldOptOut, string(lead))
	o.wantStored(fieldOptOut, value.Bool(true), contact)
}

func TestOptOutMustBeVisibleOnBothObjects(t *testing.T) {
	org := newTestOrg(t, -1)
	org.set(func(o *salesforcesim.Org) { o.HideField("Lead", fieldOptOut) })
	_ = wantError(t, org.open(Scope{}).newPeople(Scope{}).Check(t.Context()), connectors.ClassDenied, "", fieldOptOut)
}
