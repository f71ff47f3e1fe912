package zendesk

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

func TestGroupsAndOrganizationsByName(t *testing.T) {
	s := newSite(t, -1)
	s.object = &object{connection: s.connection}
	key := s.mustCreate(texts(fieldGroup, "Billing", fieldRequester, simkit.PeopleOf(simkit.Example).Customer.Email, fieldOrganization, "Contoso"))
	must(t, s.set(key, texts(fieldOrganization, "Contoso Labs")).Err)
	_ = wantError(t, s.set(key, texts(fieldOrganization, "Fabrikam")).Err, connectors.ClassInvalid, fieldOrganization, "requester")
	_ = wantError(t, s.set(key, texts(fieldGroup, "New")).Err, connectors.ClassInvalid, fieldGroup, "create missing items")

	// The cached metadata is too young to be loaded again for an unknown field.
	must(t, s.write(connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: texts(fieldGroup, "New"), CreateMissing: []string{fieldGroup}}).Err)
	rec := s.read(key)
	wantFields(t, rec, texts(fieldGroup, "New", fieldOrganization, "Contoso Labs", "organization_id", formatID(zendesksim.ContosoLabs)))
	var history []string
	for _, c := range rec.History {
		if c.Field == fieldGroup || c.Field == fieldOrganization {
			history = append(history, c.Old.AsText()+">"+c.New.AsText())
		}
	}
	if want := []string{"Contoso>Contoso Labs", "Billing>New"}; !slices.Equal(history, want) {
		t.Errorf("the history is %q, want %q", history, want)
	}
	schema, err := s.Discover(t.Context())
	must(t, err)
	for name, want := range map[string]string{fieldGroup: "New", fieldOrganization: "Fabrikam"} {
		if f, _ := schema.Field(name); !slices.Contains(f.Values, want) {
			t.Errorf("the schema offers %q for %s", f.Values, name)
		}
	}
}
