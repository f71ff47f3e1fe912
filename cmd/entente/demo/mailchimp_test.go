package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// TestMailchimpRules follows people through the cases in which Mailchimp and Salesforce differ.
func TestMailchimpRules(t *testing.T) {
	t.Parallel()
	const salesforce, mailchimp = 0, 1
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	p, err := openRecordPair(ctx, Config{Sockets: socketDir(t)}, [2]string{"salesforce", "mailchimp"})
	done := make(chan error, 1)
	defer stop()
	must(err)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() { must(<-done, p.Close()) })

	edit := func(side int, typ, email string, fields fieldMap) (err error) {
		rt, _ := p.recordType(side, typ)
		p.sides[side].server.Edit(func(e simkit.Editor) { err = p.put(e, rt, email, fields) })
		return err
	}
	shows := func(side int, typ string, fields fieldMap) error {
		rt, _ := p.recordType(side, typ)
		return await(ctx, func() (err error) {
			p.sides[side].server.Edit(func(e simkit.Editor) {
				err = compareRecord(&userRecord{typ: typ, fields: fields}, rt, p.find(e, typ, fields["email"]))
			})
			return errors.Join(err, p.checkIdle(ctx))
		})
	}
	holds := func(texts ...string) error {
		return await(ctx, func() error {
			open, err := admin.NewClient(p.sides[mailchimp].Socket).Holds(ctx, nil)
			var messages []string
			for _, h := range open {
				messages = append(messages, h.Message)
			}
			if len(open) != len(texts) || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(fmt.Sprint(messages), text) }) {
				return errors.Join(err, fmt.Errorf("got the holds %q, want %q", messages, texts))
			}
			return err
		})
	}

	// A lead without the fields that Salesforce requires is converted there, and stays one member.
	must(edit(mailchimp, typeContact, "kay@example.com", fieldMap{"email": "kay@example.com", "consent": "subscribed"}))
	must(shows(salesforce, typeContact, fieldMap{"email": "kay@example.com", "last_name": "", "company_name": ""}))
	must(p.convertLead(salesforce, "kay@example.com", ""))
	must(edit(salesforce, typeContact, "kay@example.com", fieldMap{"first_name": "Kay"}))
	must(shows(mailchimp, typeContact, fieldMap{"email": "kay@example.com", "first_name": "Kay", "last_name": "", "consent": "subscribed"}), holds())
	must(edit(mailchimp, typeContact, "kay@example.com", fieldMap{"consent": "unsubscribed", "phone": "555 0100"}))
	must(shows(salesforce, typeContact, fieldMap{"email": "kay@example.com", "consent": "unsubscribed", "phone": "555 0100"}), p.checkNoHolds(ctx))

	// A cleared opt-out is no opt-in, and a rejection holds only its person.
	must(edit(salesforce, typeContact, "kay@example.com", fieldMap{"consent": "subscribed", "last_name": "McNulty"}))
	must(edit(salesforce, typeContact, "bad@host.invalid", fieldMap{"email": "bad@host.invalid"}))
	must(edit(salesforce, typeContact, "jean@example.com", fieldMap{"email": "jean@example.com"}))
	must(shows(mailchimp, typeContact, fieldMap{"email": "kay@example.com", "consent": "unsubscribed", "last_name": "McNulty"}))
	must(shows(mailchimp, typeContact, fieldMap{"email": "jean@example.com", "consent": ""}), holds("looks fake"))
	must(shows(salesforce, typeContact, fieldMap{"email": "kay@example.com", "consent": "unsubscribed"}))

	p.sides[mailchimp].server.Edit(func(e simkit.Editor) {
		err = e.(*mailchimpsim.Account).Clean(p.find(e, typeContact, "jean@example.com")[0].Key)
	})
	must(err, holds("looks fake", "cleaned"))
	must(shows(salesforce, typeContact, fieldMap{"email": "jean@example.com", "consent": ""}))
}

// convertLead converts the first lead with an address in Salesforce, into a contact or else into a new one.
func (h *Demo) convertLead(side int, email string, into connectors.Key) (err error) {
	var lead simkit.Row
	h.sides[side].server.Edit(func(e simkit.Editor) {
		lead = lists.Find(h.find(e, typeContact, email), func(r simkit.Row) bool { return strings.HasPrefix(string(r.Key), "00Q") })
	})
	h.sides[side].server.Use(func(org simkit.Tracker) { _, err = org.(*salesforcesim.Org).ConvertLead(lead.Key, into) })
	return err
}
