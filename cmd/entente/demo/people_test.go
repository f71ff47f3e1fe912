//go:build servers

package demo

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

const lee = "lee@example.com"

// enter creates or edits Lee as a user of one side.
func (p *crmPair) enter(side int, typ string, fields fieldMap) {
	p.t.Helper()
	rt, _ := p.recordType(side, typ)
	fields["email"] = lee
	var err error
	p.sides[side].server.Edit(func(e simkit.Editor) { err = p.put(e, rt, lee, fields) })
	p.must(err)
}

// awaitLee waits until a side shows Lee once, with the given fields, and the agents are idle.
func (p *crmPair) awaitLee(side int, typ string, fields fieldMap) {
	p.t.Helper()
	rt, _ := p.recordType(side, typ)
	p.must(await(p.ctx, func() (err error) {
		p.sides[side].server.Edit(func(e simkit.Editor) {
			err = compareRecord(&userRecord{typ: typ, fields: fields}, rt, p.find(e, typ, lee))
		})
		return errors.Join(err, p.checkIdle(p.ctx))
	}))
}

// awaitHold waits until a side has one hold, which names its local record and contains phrase.
func (p *crmPair) awaitHold(side int, phrase string) {
	p.t.Helper()
	p.must(await(p.ctx, func() error {
		holds, err := p.api(side).Holds(p.ctx, nil)
		if len(holds) != 1 || holds[0].Key == "" || !strings.Contains(holds[0].Message, phrase) {
			return errors.Join(err, fmt.Errorf("got the holds %v, want one with %q", holds, phrase))
		}
		return nil
	}))
}

func (p *crmPair) awaitNoHolds() {
	p.t.Helper()
	p.must(await(p.ctx, func() error { return errors.Join(p.checkNoHolds(p.ctx), p.checkIdle(p.ctx)) }))
}

// A new person in HubSpot has the stage Lead, but is a contact until they get a Lead Status.
func TestHubSpotPersonIsLinkedToMember(t *testing.T) {
	t.Parallel()
	const hubspot, mailchimp = 0, 1
	p := startCRMPair(t, "hubspot", "mailchimp")
	p.stop(hubspot, mailchimp)
	p.enter(hubspot, typeContact, fieldMap{"last_name": "Lorch", "consent": "subscribed"})
	p.enter(mailchimp, typeContact, fieldMap{"consent": "subscribed"})
	p.start(hubspot, mailchimp)
	p.awaitLee(mailchimp, typeContact, fieldMap{"last_name": "Lorch"})
	p.awaitNoHolds()

	lead, _ := p.recordType(hubspot, typeLead)
	var err error
	p.sides[hubspot].server.Edit(func(e simkit.Editor) {
		key := p.find(e, typeContact, lee)[0].Key

		err = e.EditRow(lead.Pact, lead.Record, key, map[string]value.Value{"status": value.Text("working")})
	})
	p.must(err)
	p.awaitHold(mailchimp, "is a contact here")
	p.enter(mailchimp, typeContact, fieldMap{"consent": "unsubscribed"})
	p.awaitLee(hubspot, typeLead, fieldMap{"consent": "unsubscribed"})

	p.enter(hubspot, typeLead, fieldMap{"status": "converted"})
	p.awaitNoHolds()
}

func TestUnsubscribeOfLeadReachesContact(t *testing.T) {
	t.Parallel()
	const salesforce, other = 0, 1
	for _, name := range []string{"mailchimp", "hubspot"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startCRMPair(t, "salesforce", name)
			p.enter(other, typeContact, fieldMap{"last_name": "Lorch", "consent": "subscribed"})
			p.awaitLee(salesforce, typeContact, fieldMap{"last_name": "Lorch"})
			p.enter(salesforce, typeLead, fieldMap{"last_name": "Other", "company_name": "CUNY"})
			p.awaitHold(other, "is a contact here")

			p.enter(salesforce, typeLead, fieldMap{"consent": "unsubscribed"})
			p.awaitLee(other, typeContact, fieldMap{"last_name": "Lorch", "consent": "unsubscribed"})
			p.awaitLee(salesforce, typeContact, fieldMap{"consent": "unsubscribed"})
			p.awaitHold(other, "unsubscribe was applied")

			// The same unsubscribe does not undo a later opt-in.
			p.enter(other, typeContact, fieldMap{"consent": "subscribed"})
			p.awaitLee(salesforce, typeContact, fieldMap{"consent": ""})
			p.enter(salesforce, typeLead, fieldMap{"status": "converted"})
			p.must(await(p.ctx, func() error { // Salesforce holds the second contact that this creates
				holds, err := p.api(other).Holds(p.ctx, nil)
				if len(holds) > 0 {
					return fmt.Errorf("got the holds %v, want none", holds)
				}
				return err
			}))
			p.awaitLee(other, typeContact, fieldMap{"consent": "subscribed"})
		})
	}
}
