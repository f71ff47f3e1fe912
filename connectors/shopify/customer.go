package shopify

import (
	"context"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/place"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

var customerSelections = map[string]string{
	"email": emailSelection, fieldConsent: emailSelection, "first_name": "firstName", "last_name": "lastName", "note": "note", fieldTags: "tags",
	"phone": "defaultPhoneNumber { phoneNumber }", fieldAddress: addressSelection(fieldAddress, "defaultAddress"),
}

const (
	emailSelection = "defaultEmailAddress { emailAddress marketingState }"

	// maxNote is the limit for the note of a customer or an order, in characters.
	maxNote = 5000
)

// https://shopify.dev/docs/api/admin-graphql/2026-07/objects/Customer
type customers struct{ resource }

func newCustomers(conn *connection) *customers {
	c := &customers{}
	c.resource = resource{
		object: object{conn, typeCustomer, schema.Table{
			textField("email", "defaultEmailAddress.emailAddress", "email", 0),
			textField("first_name", "firstName", "", maxName),
			textField("last_name", "lastName", "", maxName),
			textField("phone", "defaultPhoneNumber.phoneNumber", "phone", 0),
			textField("note", "", "", maxNote),
			addressField(fieldAddress, "defaultAddress", "addresses"),
			enumField(fieldConsent, "defaultEmailAddress.marketingState", "emailMarketingConsent",
				[]string{"subscribed", "unsubscribed", "pending"}, "NOT_SUBSCRIBED", "INVALID"),
			tagsField(),
		}, []string{"CUSTOMERS_CREATE", "CUSTOMERS_UPDATE", "CUSTOMERS_EMAIL_MARKETING_CONSENT_UPDATE"}},
		typeName: "Customer", root: "customer", selections: customerSelections, pageSize: 250, readBatch: 100, sortKey: "UPDATED_AT",
		normalizes:  []string{"email", "first_name", "last_name", "phone"},
		quietAdvice: "Turn off the marketing automations that welcome new subscribers, and the double opt-in for customers whose consent is pending.",
		create:      c.createCustomer, update: c.updateCustomer, remove: c.deleteCustomer,
	}
	return c
}

// consentInput returns a CustomerEmailMarketingConsentInput. Shopify requires an opt-in level, and
// accepts a pending consent only with a confirmed opt-in.
func consentInput(state any) node {
	level := "UNKNOWN"
	if state == "PENDING" {
		level = "CONFIRMED_OPT_IN"
	}
	return node{"marketingState": state, "marketingOptInLevel": level}
}

func (c *customers) createCustomer(ctx context.Context, w connectors.Write, input node) (node, error) {
	if state, ok := input["emailMarketingConsent"]; ok {
		input["emailMarketingConsent"] = consentInput(state)
	}
	if address, ok := input["addresses"]; ok {
		input["addresses"] = []any{address}
	}
	payload, err := c.execute(ctx, "create customer", `mutation CreateCustomer($input: CustomerInput!) {
		customerCreate(input: $input) { customer { ...fields } `+userErrors+` } } `+c.fragment(w.Select), node{"input": input})
	return c.nodeIn(payload), err
}

func (c *customers) updateCustomer(ctx context.Context, w connectors.Write, input node) ([]mutation, error) {
	const op = "update customer"
	id := globalID(c.typeName, w.Key)
	address, setsAddress := take(input, "addresses")
	state, setsConsent := take(input, "emailMarketingConsent")
	var current node
	if setsAddress || setsConsent && state == nil {
		var err error
		if current, err = c.current(ctx, w.Key, slices.Collect(maps.Keys(w.Fields))...); err != nil {
			return nil, err
		}
	}
	if old := text(current, "defaultEmailAddress", "marketingState"); setsConsent && state == nil && old != "" && old != "NOT_SUBSCRIBED" && old != "INVALID" {
		return nil, c.invalid(fieldConsent, "Shopify cannot remove a consent; unsubscribe the customer instead")
	}
	lateNotes := node{}
	if notes, ok := takeRegionNotes(input)[fieldAddress]; ok {
		stored := regionNotesOf(current, fieldAddress)
		// The mutation of the address comes later and may fail, so an address that moves keeps its note.
		a, _ := connectors.AddressOf(w.Fields[fieldAddress])
		if old, ok := currentNote(current["defaultAddress"], stored); ok && old.Locality != localityOf(a.Country, a.City, a.PostalCode) {
			notes = append(notes, old)
		}
		switch {
		case slices.Equal(notes, stored):
		case a.Region != "" && hasProvinces(a.Country) && place.StateCode(a) == "": // Shopify may reject the state
			addRegionNotes(lateNotes, fieldAddress, notes)
		default:
			addRegionNotes(input, fieldAddress, notes)
		}
	}
	update := func(input node) mutation {
		input["id"] = id
		return mutation{byKey: true, request: request{op, `mutation UpdateCustomer($input: CustomerInput!) {
			customerUpdate(input: $input) { customer { ...fields } ` + userErrors + ` } } ` + c.fragment(w.Select), node{"input": input}}}
	}
	var mutations []mutation
	if len(input) > 0 { // first, because a consent needs the e-mail address
		mutations = append(mutations, update(input))
	}
	if state != nil {
		mutations = append(mutations, mutation{byKey: true, field: fieldConsent, request: request{
			op, `mutation UpdateConsent($input: CustomerEmailMarketingConsentUpdateInput!) {
			customerEmailMarketingConsentUpdate(input: $input) { customer { ...fields } ` + userErrors + ` } } ` + c.fragment(w.Select),
			node{"input": node{"customerId": id, "emailMarketingConsent": consentInput(state)}},
		}})
	}
	if addressID := text(current, "defaultAddress", "id"); setsAddress && (address != nil || addressID != "") {
		mutations = append(mutations, mutation{field: fieldAddress, request: addressRequest(op, id, addressID, address)})
	}
	if len(lateNotes) > 0 {
		mutations = append(mutations, update(lateNotes))
	}
	return mutations, nil
}

// addressRequest creates, changes or deletes a customer's default address, and keeps the others.
func addressRequest(op, customerID, addressID string, address any) request {
	switch {
	case addressID == "":
		return request{
			op, `mutation CreateAddress($customer: ID!, $address: MailingAddressInput!) {
			customerAddressCreate(customerId: $customer, address: $address, setAsDefault: true) { ` + userErrors + ` } }`,
			node{"customer": customerID, "address": address},
		}
	case address == nil:
		return request{
			op, `mutation DeleteAddress($customer: ID!, $id: ID!) {
			customerAddressDelete(customerId: $customer, addressId: $id) { ` + userErrors + ` } }`,
			node{"customer": customerID, "id": addressID},
		}
	}
	return request{
		op, `mutation UpdateAddress($customer: ID!, $id: ID!, $address: MailingAddressInput!) {
		customerAddressUpdate(customerId: $customer, addressId: $id, address: $address) { ` + userErrors + ` } }`,
		node{"customer": customerID, "id": addressID, "address": address},
	}
}

func (c *customers) deleteCustomer(_ context.Context, key connectors.Key) (mutation, error) {
	return mutation{byKey: true, request: request{"delete customer", `mutation DeleteCustomer($id: ID!) {
		customerDelete(input: {id: $id}) { ` + userErrors + ` } }`, node{"id": globalID(c.typeName, key)}}}, nil
}
