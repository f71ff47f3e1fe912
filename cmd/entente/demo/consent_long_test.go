//go:build long

package demo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUnsubscribeBeatsLaterSubscribeInAllPairs(t *testing.T) {
	systems := []string{"hubspot", "mailchimp", "salesforce"}
	for _, unsubscribeIn := range systems {
		for _, subscribeIn := range systems {
			if unsubscribeIn == subscribeIn {
				continue
			}
			for _, order := range []raceOrder{bothUp, unsubscriberDown, subscriberDown} {
				t.Run(strings.Join([]string{unsubscribeIn, subscribeIn, string(order)}, ","), func(t *testing.T) {
					t.Parallel()
					testConsentRace(t, unsubscribeIn, subscribeIn, order)
				})
			}
		}
	}
}

// Both agents lose their stores. Records of all types stay linked, and edits made meanwhile arrive.
func TestLostStoresWithSeveralRecordTypes(t *testing.T) {
	for _, names := range [][2]string{{"salesforce", "mailchimp"}, {"hubspot", "salesforce"}} {
		t.Run(fmt.Sprint(names), func(t *testing.T) {
			t.Parallel()
			p := startCRMPair(t, names[0], names[1])
			_, err := p.createLeads(p.ctx)
			p.must(err, p.convergeAfter(p.ctx,
				p.create(1, typeCampaign, fieldMap{"name": "Spring"}),
				p.create(1, typeMembership, fieldMap{"campaign": "Spring", "contact": ada, "status": "sent"})))
			p.stop(0, 1)
			for _, m := range p.sides {
				store := filepath.Join(m.dir, "store")
				_, err := os.Stat(store)
				p.must(err, os.RemoveAll(store))
			}
			err = errors.Join(
				p.editBoth(p.lookup(typeContact, ada), [2]fieldMap{{"consent": "unsubscribed"}, {"phone": "555 0100"}}),
				p.editBoth(p.lookup(typeContact, "kay@example.com"), [2]fieldMap{{"first_name": "Kay"}, {"consent": "unsubscribed"}}),
			)
			p.start(0, 1)
			p.must(p.convergeAfter(p.ctx, err))
		})
	}
}
