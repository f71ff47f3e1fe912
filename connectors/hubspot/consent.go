package hubspot

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// The field fieldConsent is the status of a contact's address for one subscription type. HubSpot
// keeps it by address and not by contact. Unless the user has chosen the type, an unsubscribe is written to all marketing types.
// https://developers.hubspot.com/docs/guides/api/marketing/subscriptions
const (
	fieldConsent = "consent"
	subscribed   = "subscribed"
	unsubscribed = "unsubscribed"
	notSpecified = "not_specified"

	preferencesPath = "communication-preferences/" + apiVersion + "/"
)

// consentValues are the API's statuses in lower case.
var consentValues = []string{notSpecified, subscribed, unsubscribed}

type status struct {
	SubscriptionID int64
	Status         string
}

func consentOf(statuses []status, subscription int64) string {
	for _, s := range statuses {
		if consent := strings.ToLower(s.Status); s.SubscriptionID == subscription && slices.Contains(consentValues, consent) {
			return consent
		}
	}
	return notSpecified
}

func emailChannel() url.Values { return url.Values{"channel": {"EMAIL"}} }

// usualSubscription is the name of the type that fieldConsent stands for by default.
const usualSubscription = "Marketing Information"

// subscriptions has the ids of subscription types.
type subscriptions struct {
	main int64
	// further are the other types that an unsubscribe covers.
	further []int64
}

func (c *connection) loadSubscriptions(ctx context.Context) (found subscriptions, err error) {
	const op = "list subscription types"
	type definition struct {
		ID                   json.Number
		Name, Purpose        string
		IsActive, IsInternal bool
	}
	l, err := fetch[definition](ctx, c, httpx.Get(op, preferencesPath+"definitions", nil))
	if err != nil {
		return found, err
	}
	var names []string
	wanted := cmp.Or(c.opts.Subscription, usualSubscription)
	for _, d := range l.Results {
		// HubSpot's own tools use the internal types, such as One to One. A type without a purpose may be for marketing.
		isMarketing := d.IsActive && !d.IsInternal && (d.Purpose == "" || strings.EqualFold(d.Purpose, "Marketing"))
		switch id, err := d.ID.Int64(); {
		case err != nil:
		case found.main == 0 && (d.ID.String() == wanted || strings.EqualFold(d.Name, wanted)):
			found.main = id
		case isMarketing && c.opts.Subscription == "":
			found.further = append(found.further, id)
		}
		names = append(names, d.Name)
	}
	if found.main == 0 {
		return found, c.Rejected(op, "options.subscription", "no subscription type has this name or id; the account has "+strings.Join(names, ", "))
	}
	return found, nil
}

// readConsent adds fieldConsent to contacts. It is left out if HubSpot rejects the address.
func (o *object) readConsent(ctx context.Context, found records, rows []row, sel connectors.Selection) error {
	if o.name != typeContact || !sel.HasField(fieldConsent) || len(found) == 0 {
		return nil
	}
	types, err := o.subscriptions.Get(ctx, o.loadSubscriptions)
	if err != nil {
		return err
	}
	var addresses []string
	byAddress := map[string]*connectors.Record{}
	for _, r := range rows {
		switch rec, address := found[r.key()], strings.ToLower(r.Properties[propertyEmail]); {
		case rec == nil || byAddress[address] != nil:
		case r.Properties[propertyOptOut] == "true":
			rec.Fields[fieldConsent] = schema.Text(unsubscribed)
		case address == "":
			rec.Fields[fieldConsent] = schema.Text(notSpecified)
		default:
			addresses, byAddress[address] = append(addresses, address), rec
		}
	}
	known, err := o.batchConsent(ctx, addresses, types.main)
	if err != nil {
		return err
	}
	for _, address := range addresses {
		consent, ok := known[address]
		if !ok {
			consent, err = o.consent(ctx, address)
			if httpx.IsInvalid(err) {
				continue
			}
			if err != nil {
				return err
			}
		}
		byAddress[address].Fields[fieldConsent] = schema.Text(consent)
	}
	return nil
}

// batchConsent returns the consent of those addresses that one call can provide.
func (c *connection) batchConsent(ctx context.Context, addresses []string, subscription int64) (map[string]string, error) {
	if len(addresses) < 2 || c.noStatusBatch.Load() {
		return nil, nil
	}
	type result struct {
		SubscriberIDString string
		Statuses           []status
	}
	l, err := fetch[result](ctx, c, httpx.SafePost("read consent", preferencesPath+"statuses/batch/read", body{"inputs": addresses}).WithQuery(emailChannel()))
	switch connectors.ClassOf(err) {
	case "", connectors.ClassInvalid:
	case connectors.ClassDenied:
		c.noStatusBatch.Store(true)
	default:
		return nil, err
	}
	known := map[string]string{}
	for _, r := range l.Results {
		known[strings.ToLower(r.SubscriberIDString)] = consentOf(r.Statuses, subscription)
	}
	return known, nil
}

// consent reads the consent of one address, which need not belong to a contact. For an address
// without any status, HubSpot responds with no results and the error OBJECT_NOT_FOUND.
func (c *connection) consent(ctx context.Context, address string) (string, error) {
	const op = "read consent"
	types, err := c.subscriptions.Get(ctx, c.loadSubscriptions)
	if err != nil {
		return "", err
	}
	l, err := fetch[status](ctx, c, httpx.Get(op, preferencesPath+httpx.Path("statuses", address), emailChannel()))
	if err != nil {
		return "", addressError(err)
	}
	for _, e := range l.Errors {
		if e.Category != "OBJECT_NOT_FOUND" {
			return "", c.Temporary(op, "HubSpot reported the error "+e.Category)
		}
	}
	return consentOf(l.Results, types.main), nil
}

// addressError removes the address, which is part of the path, from the error of a status call.
func addressError(err error) error {
	return httpx.Amend(err, func(e *connectors.Error) {
		if e.Class == connectors.ClassInvalid || e.Class == connectors.ClassNotFound {
			e.Class, e.Field, e.Message = connectors.ClassInvalid, propertyEmail, "HubSpot does not accept this e-mail address"
		}
	})
}

// consentWrite sets the consent of an address.
type consentWrite struct{ address, consent string }

// planConsent returns the consentWrite for a change of a contact, or nil if none is needed. stored
// is the contact before the change, and is zero for a create.
//
// HubSpot's API lets an app override an unsubscribe from a subscription type, and has no
// conditional write. So the connector overrides only an unsubscribe that a Read has reported.
func (o *object) planConsent(ctx context.Context, c *change, stored row) (*consentWrite, error) {
	refuse := func(class connectors.Class, message string) (*consentWrite, error) {
		return nil, o.Failure("write consent", class, fieldConsent, message)
	}
	old := strings.ToLower(stored.Properties[propertyEmail])
	address := old
	if text, ok := c.properties[propertyEmail]; ok {
		address = strings.ToLower(strings.TrimSpace(text))
	}
	v, explicit := c.Fields[fieldConsent]
	want, optedOut := cmp.Or(v.AsText(), notSpecified), stored.Properties[propertyOptOut] == "true"
	switch {
	case !explicit && (address == old || old == "" || address == ""), want == notSpecified && (address == "" || stored.ID == ""):
		return nil, nil
	case address == "":
		return refuse(connectors.ClassInvalid, "a contact without an e-mail address cannot have a subscription")
	}
	// previous is the consent of the person, and current that of the address after the change.
	current, err := o.consent(ctx, address)
	previous := current
	if err == nil && old != "" && old != address {
		previous, err = o.consent(ctx, old)
	}
	if err != nil {
		return nil, err
	}
	if optedOut {
		previous = unsubscribed
	}
	if !explicit { // the consent moves with the person
		want = previous
	}
	switch {
	case want == unsubscribed:
	case address != old && current == unsubscribed:
		return nil, nil // the new address stays unsubscribed, as the next read reports
	case previous != unsubscribed:
	case !o.seen.Peek(c.Key).unsubscribed:
		return refuse(connectors.ClassConflict, "the contact has unsubscribed since it was read")
	case want == notSpecified:
		return refuse(connectors.ClassInvalid, "only an opt-in can replace an unsubscribe")
	case optedOut && address == old:
		return refuse(connectors.ClassInvalid, "the contact has unsubscribed from all e-mail, which only the contact can undo, with a HubSpot form or the preference page")
	}
	if want == current || !explicit && want == notSpecified {
		return nil, nil
	}
	return &consentWrite{address, want}, nil
}

// setConsent writes the main type last, so that a write which fails halfway is planned again.
func (c *connection) setConsent(ctx context.Context, w consentWrite) error {
	types, err := c.subscriptions.Get(ctx, c.loadSubscriptions)
	if err != nil {
		return connectors.NotWritten(err)
	}
	for i := 0; i < len(types.further) && w.consent == unsubscribed; i++ {
		if err := c.setStatus(ctx, w, types.further[i]); err != nil {
			return err
		}
	}
	return c.setStatus(ctx, w, types.main)
}

func (c *connection) setStatus(ctx context.Context, w consentWrite, subscription int64) error {
	request := body{"subscriptionId": subscription, "channel": "EMAIL", "statusState": strings.ToUpper(w.consent)}
	if c.opts.LegalBasis != "" {
		request["legalBasis"], request["legalBasisExplanation"] = c.opts.LegalBasis, "Synced by Entente from another system."
	}
	r := httpx.Post("write consent", preferencesPath+httpx.Path("statuses", w.address), request)
	l, err := fetch[status](ctx, c, r)
	if err == nil && (len(l.Errors) > 0 || consentOf(l.Results, subscription) != w.consent) {
		err = c.Rejected(r.Op, fieldConsent, "HubSpot did not apply the subscription status")
	}
	return blame(httpx.Amend(err, func(e *connectors.Error) { e.Message = strings.ReplaceAll(e.Message, w.address, "…") }), fieldConsent)
}
