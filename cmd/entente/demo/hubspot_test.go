//go:build servers

package demo

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// startWithHubSpot syncs HubSpot, as side 0, with another simulator until the test ends.
func startWithHubSpot(t *testing.T, other string) *recordPair {
	p, err := openRecordPair(t.Context(), Config{Sockets: socketDir(t)}, [2]string{"hubspot", other})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := errors.Join(<-done, p.Close()); err != nil {
			t.Error(err)
		}
	})
	return p
}

func TestConvertedLeadStaysOnePerson(t *testing.T) {
	t.Parallel()
	for origin := range 2 {
		t.Run(fmt.Sprintf("created on side %d", origin), func(t *testing.T) {
			t.Parallel()
			const email, salesforce = "kay@example.com", 1
			p := startWithHubSpot(t, "salesforce")
			lead := fieldMap{"email": email, "last_name": "McNulty", "company_name": "ENIAC"}
			if err := p.convergeAfter(t.Context(), p.create(origin, typeContact, lead)); err != nil {
				t.Fatal(err)
			}
			kay := p.lookup(typeContact, email)
			delete(kay.fields, "company_name")
			kay.fields["company"] = "ENIAC"
			p.records = append(p.records, &userRecord{typ: typeCompany, fields: fieldMap{"name": "ENIAC"}, origin: salesforce})
			if err := p.convergeAfter(t.Context(), p.convertLead(salesforce, email, "")); err != nil {
				t.Fatal(err)
			}
			if err := p.convergeAfter(t.Context(), p.editBoth(kay, [2]fieldMap{{"first_name": "Kay"}, {"job_title": "Programmer"}})); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// HubSpot remembers the unsubscribe of an address that has no contact.
func TestHubSpotUnsubscribeOutlivesContact(t *testing.T) {
	t.Parallel()
	const email = "kay@example.com"
	p := startWithHubSpot(t, "mailchimp")
	p.sides[0].server.Edit(func(e simkit.Editor) { e.(*hubspotsim.Account).UnsubscribeFromAll(email) })
	if err := p.create(1, typeContact, fieldMap{"email": email, "last_name": "McNulty", "consent": "subscribed"}); err != nil {
		t.Fatal(err)
	}
	p.lookup(typeContact, email).fields["consent"] = "unsubscribed"
	if err := p.converge(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// HubSpot keeps consent by address, so a user's change of the address drops the unsubscribe there.
func TestHubSpotUnsubscribeSurvivesNewAddress(t *testing.T) {
	t.Parallel()
	p := startWithHubSpot(t, "salesforce")
	for _, edit := range []fieldMap{nil, {"consent": "unsubscribed"}, {"email": "countess@example.com"}} {
		if err := p.convergeAfter(t.Context(), p.editBoth(p.lookup(typeContact, "ada@example.com"), [2]fieldMap{edit})); err != nil {
			t.Fatal(err)
		}
	}
}
