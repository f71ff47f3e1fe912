package mailchimp

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
)

func (a *account) openWithLeads(object string) connectors.Source {
	scope := Scope{Audience: mailchimpsim.DefaultAudience, Leads: true}
	return openObject(a.t, a.env, connectors.ObjectConfig{Type: object, Scope: scope}).(connectors.Source)
}

func TestLeadStatus(t *testing.T) {
	tags := func(names ...string) values { return values{fieldTags: connectors.SetOf(names)} }
	a := newAccount(t)
	plain := a.members
	a.members = a.openWithLeads(objectMember).(*members)
	result := a.tryCreate(texts(fieldEmail, "ann@example.com", fieldLeadStatus, "working"))
	must(t, result.Err)
	must(t, a.tryUpdate(result.Key, tags("vip")))
	wantFields(t, a, result.Key, texts(fieldLeadStatus, "working"))
	must(t, a.tryUpdate(result.Key, texts(fieldLeadStatus, "new")))
	wantFields(t, a, result.Key, texts(fieldLeadStatus, "new"))
	wantFields(t, a, result.Key, tags("vip"))
	wantFields(t, plain, result.Key, tags("Lead: new", "vip"))
	wantError(t, a.tryUpdate(result.Key, tags("lead: NEW")), connectors.ClassInvalid, fieldTags, "lead_status")
}

func TestActivityOfALead(t *testing.T) {
	a := newAccount(t)
	ann := a.createRow("contact", texts("email", "ann@example.com", "consent", "subscribed"))
	campaign := string(a.createRow("campaign", texts("name", "Spring", "status", "completed")))
	key := a.createRow("membership", texts("campaign", campaign, "contact", string(ann), "status", "sent"))
	for tag, want := range map[string]values{
		"Lead: new":       texts("contact", "", fieldLead, string(ann)),
		"Lead: converted": texts("contact", string(ann), fieldLead, ""),
	} {
		must(t, a.tryUpdate(ann, values{fieldTags: connectors.SetOf([]string{tag})}))
		o := a.openWithLeads(objectActivity)
		wantFields(t, o, key, want)
		wantValues(t, poll(t, o, &connectors.Query{})[key].Record.Fields, want)
	}
}
