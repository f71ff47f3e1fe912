//go:build servers

package demo

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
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

func (p *crmPair) awaitNoHolds() {
	p.t.Helper()
	p.must(await(p.ctx, func() error { return errors.Join(p.checkNoHolds(p.ctx), p.checkIdle(p.ctx)) }))
}

// awaitRows waits until a side has Lee n times, each with the given consent.
func (p *crmPair) awaitRows(side, n int, consent string) (rows []simkit.Row) {
	p.t.Helper()
	p.must(await(p.ctx, func() error {
		p.sides[side].server.Edit(func(e simkit.Editor) { rows = p.find(e, typeContact, lee) })
		if len(rows) != n || slices.ContainsFunc(rows, func(r simkit.Row) bool { return r.Fields["consent"].AsText() != consent }) {
			return fmt.Errorf("got %v, want %d rows with the consent %q", rows, n, consent)
		}
		return p.checkIdle(p.ctx)
	}))
	return rows
}

// The two sides are partners.
func TestUnsubscribeReachesEveryLeadAndContact(t *testing.T) {
	t.Parallel()
	const salesforce, other = 0, 1
	for _, name := range []string{"mailchimp", "hubspot"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startCRMPair(t, "salesforce", name)
			do := func(f func(*salesforcesim.Org) error) {
				t.Helper()
				var err error
				p.sides[salesforce].server.Use(func(org simkit.Tracker) { err = f(org.(*salesforcesim.Org)) })
				p.must(err)
			}
			addLead := func(optOut bool) {
				do(func(org *salesforcesim.Org) error {
					_, err := org.Insert("Lead", map[string]any{"Email": lee, "LastName": "Other", "Company": "CUNY", "HasOptedOutOfEmail": optOut})
					return err
				})
			}
			p.enter(salesforce, typeContact, fieldMap{"last_name": "Lorch"})
			p.awaitLee(other, typeContact, fieldMap{"last_name": "Lorch"})
			addLead(true)
			p.awaitLee(other, typeContact, fieldMap{"last_name": "Lorch", "consent": "unsubscribed"})
			for n := 2; n < 6; n++ { // more often than a value is written back over an automation's
				p.awaitRows(salesforce, n, "unsubscribed")
				addLead(false)
			}
			contact := p.awaitRows(salesforce, 6, "unsubscribed")[0].Key
			p.must(p.convertLead(salesforce, lee, contact))

			// The opt-out of the converted lead does not undo a later opt-in.
			time.Sleep(6 * time.Second) // until the contact's edits no longer look like a part of the conversion
			p.enter(other, typeContact, fieldMap{"consent": "subscribed"})
			p.awaitRows(salesforce, 5, "")
			p.awaitLee(other, typeContact, fieldMap{"consent": "subscribed"})
			p.awaitNoHolds()

			// A lead takes the place of the deleted contact.
			do(func(org *salesforcesim.Org) error { return org.Delete(contact, false) })
			p.awaitLee(other, typeContact, fieldMap{"last_name": "Other", "consent": "subscribed"})
			p.enter(other, typeContact, fieldMap{"consent": "unsubscribed"})
			p.awaitRows(salesforce, 4, "unsubscribed")
			p.awaitNoHolds()

			// A lead that refuses the opt-out opens one hold.
			do(func(org *salesforcesim.Org) error {
				key, err := org.Insert("Lead", map[string]any{"Email": lee, "LastName": "Locked", "Company": "CUNY"})
				return errors.Join(err, org.Lock(key))
			})
			p.must(await(p.ctx, func() error {
				holds, err := p.api(salesforce).Holds(p.ctx, nil)
				if len(holds) != 1 || !strings.Contains(holds[0].Message, "same address") {
					return errors.Join(err, fmt.Errorf("got the holds %v, want one about the locked lead", holds))
				}
				return err
			}))
		})
	}
}
