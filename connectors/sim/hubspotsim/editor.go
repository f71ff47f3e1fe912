package hubspotsim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const contactPact = "contact"

// view shows the records of an object type as one record type of the contact pact.
type view struct {
	record, objectType string
	texts              map[string]string // the property of each field that is plain text
	others             []string
}

var views = []view{
	{"company", Companies, map[string]string{"name": "name", "website": "website", "phone": "phone"}, []string{"address"}},
	{
		"contact", Contacts,
		map[string]string{
			"email": "email", "first_name": "firstname", "last_name": "lastname", "phone": "phone", "job_title": "jobtitle", "company_name": "company",
		},
		[]string{"address", "company", "consent"},
	},
}

func findView(t simkit.RecordType) view {
	return lists.Find(views, func(v view) bool { return v.record == t.Record })
}

func (v view) fields() []string { return append(lists.SortedKeys(v.texts), v.others...) }

// addressParts returns the parts of an address by property. Contacts have no second line.
func (v view) addressParts(a *connectors.Address) map[string]*string {
	members := simkit.AddressMembers{"address", "", "city", "state", "zip", "country"}
	if v.objectType == Companies {
		members[1] = "address2"
	}
	return members.Parts(a)
}

func recordTypes() (types []simkit.RecordType) {
	for _, v := range views {
		types = append(types, simkit.RecordType{Pact: contactPact, Record: v.record, Fields: v.fields()})
	}
	return types
}

// listRows is Records.List.
func (a *Account) listRows(t simkit.RecordType, add simkit.AddRow) {
	v := findView(t)
	for _, r := range lists.Filter(a.types[v.objectType].records, (*record).active) {
		fields := simkit.Values{}
		for _, name := range t.Fields {
			fields[name] = a.show(v, r, name)
		}
		add(r.key(), fields)
	}
}

func (a *Account) show(v view, r *record, field string) value.Value {
	switch field {
	case "address":
		var address connectors.Address
		for name, part := range v.addressParts(&address) {
			*part = r.get(name)
		}
		return address.Value()
	case "company":
		if r.primary != nil {
			return value.Text(text(r.primary.id))
		}
	case "consent":
		if status := a.subscriber(r.get("email")).status(Marketing); status != notSpecified {
			return value.Text(strings.ToLower(status))
		}
	}
	return schema.Text(r.get(v.texts[field]))
}

// properties converts the fields that are properties, and validates the others.
func (a *Account) properties(v view, fields simkit.Values) (map[string]string, error) {
	values := map[string]string{}
	for name, field := range fields {
		s, ok := field.AsText(), true
		switch {
		case name == "address":
			var address connectors.Address
			address, ok = connectors.AddressOf(field)
			for property, part := range v.addressParts(&address) {
				values[property] = *part
			}
		case name == "company":
			ok = s == "" || a.find(a.types[Companies], s) != nil
		case name == "consent":
			ok = slices.Contains([]string{"", "subscribed", "unsubscribed"}, s)
		default:
			values[v.texts[name]] = s
		}
		if !ok {
			return nil, fmt.Errorf("the value does not fit the field %s of a HubSpot %s", name, v.record)
		}
	}
	return values, nil
}

// saveRow is Records.Save.
func (a *Account) saveRow(t simkit.RecordType, key connectors.Key, fields simkit.Values) (connectors.Key, error) {
	v := findView(t)
	values, err := a.properties(v, fields)
	if err != nil {
		return "", err
	}
	if key != "" {
		r := a.find(a.types[v.objectType], string(key))
		if err := a.edit(r, values, alice); err != nil {
			return "", err
		}
		return key, a.setOthers(r, fields)
	}
	r, err := a.insert(a.types[v.objectType], input{Properties: values}, alice)
	if err != nil {
		return "", err
	}
	if fields["consent"].IsNull() { // the address keeps the status that it has
		fields = maps.Clone(fields)
		delete(fields, "consent")
	}
	return r.key(), a.setOthers(r, fields)
}

// setOthers sets the company and the consent. An opt-in is the contact's own, with a form. It undoes
// any unsubscribe and records a legal basis, which modifies the contact.
func (a *Account) setOthers(r *record, fields simkit.Values) error {
	if v, ok := fields["company"]; ok && !v.IsNull() {
		a.link(r, a.find(a.types[Companies], v.AsText()), true, alice)
	} else if ok {
		a.unlink(r, r.primary, alice)
	}
	v, ok := fields["consent"]
	if !ok {
		return nil
	}
	if r.get("email") == "" {
		return errors.New("a contact without an e-mail address cannot have a subscription")
	}
	status := strings.ToUpper(v.AsText())
	a.changePreferences(r.get("email"), func(s *subscriber) {
		s.statuses[Marketing], s.optOutAll = status, s.optOutAll && status != subscribed
	})
	if status != unsubscribed {
		basis := map[string]string{subscribed: "Freely given consent from contact"}[status]
		a.update(r, map[string]string{"hs_legal_basis": basis}, alice)
	}
	return nil
}
