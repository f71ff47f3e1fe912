package shopify

import (
	"context"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

var orderSelections = map[string]string{
	"processed_at": "processedAt", fieldStatus: "cancelledAt", "note": "note", fieldTags: "tags", fieldCustomer: "customer { id }",
	fieldFinancial: "displayFinancialStatus", fieldFulfillment: "displayFulfillmentStatus", fieldTotal: "totalPriceSet " + moneyFields,
	"shipping_address": "shippingAddress { " + addressFields + " }", fieldLines: "lineItems(first: 25) { " + lineFields + " }",
}

// https://shopify.dev/docs/api/admin-graphql/2026-07/objects/Order
type orders struct{ resource }

func newOrders(c *connection) *orders {
	o := &orders{}
	o.resource = resource{
		object: object{c, typeOrder, schema.Table{
			field("name", connectors.FieldText, "", ""),
			field("processed_at", connectors.FieldTime, "processedAt", ""),
			refField(fieldCustomer, typeCustomer, "Customer", ""),
			enumField(fieldStatus, "", "", []string{"open", "canceled"}),
			enumField(fieldFinancial, "displayFinancialStatus", "financialStatus",
				[]string{"pending", "authorized", "partially_paid", "paid", "partially_refunded", "refunded", "voided", "expired"}),
			enumField(fieldFulfillment, "displayFulfillmentStatus", "fulfillmentStatus", []string{
				"unfulfilled", "open", "scheduled", "on_hold", "pending_fulfillment", "in_progress", "request_declined", "restocked",
				"partially_fulfilled", "fulfilled",
			}),
			moneyField(fieldTotal, "totalPriceSet.shopMoney", fieldTotal),
			addressField("shipping_address", "shippingAddress", ""),
			textField("note", "", "", maxNote),
			tagsField(),
			linesField(c.env.Name),
		}, []string{"ORDERS_CREATE", "ORDERS_UPDATED"}},
		typeName: "Order", root: "order", always: "name", selections: orderSelections, pageSize: 100, readBatch: 10, sortKey: "UPDATED_AT",
		quietAdvice: "Customers get no mail. Turn off the staff notification for new orders in the store's settings.",
		complete:    o.completeOrder, create: o.createOrder, update: o.updateOrder,
	}
	return o
}

func (o *orders) completeOrder(ctx context.Context, order node) error {
	if canceledAt, ok := order["cancelledAt"]; ok {
		order[fieldStatus] = "OPEN"
		if canceledAt != nil {
			order[fieldStatus] = "CANCELED"
		}
	}
	return o.loadLines(ctx, order)
}

// createOrder records an order that was placed elsewhere. It claims no inventory, has no
// transactions and sends no mail.
// https://shopify.dev/docs/api/admin-graphql/2026-07/mutations/orderCreate
func (o *orders) createOrder(ctx context.Context, w connectors.Write, input node) (node, error) {
	if err := o.setTotal(input); err != nil {
		return nil, err
	}
	if id, ok := input[fieldCustomer]; ok {
		input[fieldCustomer] = node{"toAssociate": node{"id": id}}
	}
	if _, ok := input["financialStatus"]; !ok {
		input["financialStatus"] = "PENDING"
	}
	switch state, _ := take(input, "fulfillmentStatus"); state {
	case nil, "UNFULFILLED":
	case "FULFILLED":
		input["fulfillmentStatus"] = state
	case "PARTIALLY_FULFILLED":
		input["fulfillmentStatus"] = "PARTIAL"
	default:
		return nil, o.invalid(fieldFulfillment, "a new order can only be unfulfilled, partially_fulfilled or fulfilled")
	}
	status, _ := take(input, fieldStatus)
	payload, err := o.mutate(ctx, mutation{request: request{"create order", `mutation CreateOrder($order: OrderCreateOrderInput!) {
		orderCreate(order: $order, options: {inventoryBehaviour: BYPASS, sendReceipt: false, sendFulfillmentReceipt: false}) {
			order { ...fields } ` + userErrors + ` } } ` + o.fragment(w.Select), node{"order": input}}})
	created := o.nodeIn(payload)
	if err != nil || status != "CANCELED" || created == nil {
		return created, err
	}
	if _, err := o.mutateAll(ctx, []mutation{cancelMutation(created["id"], false)}); err != nil {
		return nil, ambiguous(err)
	}
	return node{"id": created["id"]}, nil
}

// cancelMutation cancels an order without a refund.
func cancelMutation(id any, restock bool) mutation {
	return mutation{field: fieldStatus, request: request{"cancel order", `mutation Cancel($id: ID!, $restock: Boolean!) {
		orderCancel(orderId: $id, reason: OTHER, restock: $restock, notifyCustomer: false) {
			job { id done } userErrors: orderCancelUserErrors { field message } } }`, node{"id": id, "restock": restock}}}
}

func (o *orders) updateOrder(ctx context.Context, w connectors.Write, input node) ([]mutation, error) {
	plain := node{}
	for _, name := range []string{"note", "shippingAddress", fieldTags} {
		if v, ok := take(input, name); ok {
			plain[name] = v
		}
	}
	var mutations []mutation
	if len(plain) > 0 {
		plain["id"] = globalID(o.typeName, w.Key)
		mutations = append(mutations, mutation{byKey: true, request: request{"update order", `mutation UpdateOrder($input: OrderInput!) {
			orderUpdate(input: $input) { order { ...fields } ` + userErrors + ` } } ` + o.fragment(w.Select), node{"input": plain}}})
	}
	if len(input) == 0 {
		return mutations, nil
	}
	current, err := o.current(ctx, w.Key, slices.Collect(maps.Keys(w.Fields))...)
	if err != nil {
		return nil, err
	}
	read := o.decode(ctx, current)
	if read.Err != nil {
		return nil, connectors.NotWritten(read.Err)
	}
	// In alphabetical order, the status comes last. A canceled order takes no other changes.
	for _, name := range slices.Sorted(maps.Keys(w.Fields)) {
		v, old := w.Fields[name], read.Record.Fields[name]
		if name == "note" || name == "shipping_address" || name == fieldTags || v.Equal(old) || name == fieldLines && sameLines(v, old) {
			continue
		}
		more, err := o.transition(ctx, read.Record, name, v)
		if err != nil {
			return nil, err
		}
		mutations = append(mutations, more...)
	}
	return mutations, nil
}

// transition returns the mutations that change a field that orderUpdate does not cover.
func (o *orders) transition(ctx context.Context, order connectors.Record, name string, v value.Value) ([]mutation, error) {
	id := globalID(o.typeName, order.Key)
	placedHere := order.Correlation == ""
	one := func(query string, vars node) ([]mutation, error) {
		return []mutation{{field: name, request: request{"update order", query, vars}}}, nil
	}
	switch name {
	case fieldCustomer:
		if v.IsNull() {
			return one(`mutation RemoveCustomer($id: ID!) { orderCustomerRemove(orderId: $id) { `+userErrors+` } }`, node{"id": id})
		}
		return one(`mutation SetCustomer($id: ID!, $customer: ID!) { orderCustomerSet(orderId: $id, customerId: $customer) { `+userErrors+` } }`,
			node{"id": id, "customer": globalID("Customer", v.AsText())})
	case fieldFinancial:
		if v.AsText() != "paid" {
			return nil, o.invalid(name, "an existing order can only be marked as paid; refund or void it in Shopify")
		}
		if placedHere && order.Fields[name].AsText() == "authorized" {
			return nil, o.invalid(name, "marking the order as paid would charge the customer; capture the payment in Shopify")
		}
		return one(`mutation MarkAsPaid($id: ID!) { orderMarkAsPaid(input: {id: $id}) { `+userErrors+` } }`, node{"id": id})
	case fieldFulfillment:
		if v.AsText() != "fulfilled" {
			return nil, o.invalid(name, "an existing order can only be fulfilled completely; make other changes in Shopify")
		}
		return o.fulfillments(ctx, id)
	case fieldStatus:
		if v.AsText() != "canceled" {
			return nil, o.invalid(name, "Shopify cannot reopen a canceled order")
		}
		return []mutation{cancelMutation(id, placedHere)}, nil // only a sale in this store has claimed inventory
	}
	return nil, o.invalid(name, "the field can be set only when the order is created")
}

// fulfillments returns a mutation for each open fulfillment order, because they may be at different locations.
// https://shopify.dev/docs/api/admin-graphql/2026-07/mutations/fulfillmentCreate
func (o *orders) fulfillments(ctx context.Context, id string) ([]mutation, error) {
	const op = "fulfill order"
	resp, err := o.call(ctx, request{op, `query FulfillmentOrders($id: ID!) {
		order(id: $id) { fulfillmentOrders(first: 250) { nodes { id status } } } }`, node{"id": id}})
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	var mutations []mutation
	for _, part := range list(resp.data, "order", "fulfillmentOrders", "nodes") {
		switch text(part, "status") {
		case "CLOSED", "CANCELLED":
		case "OPEN", "IN_PROGRESS":
			mutations = append(mutations, mutation{field: fieldFulfillment, request: request{
				op, `mutation Fulfill($id: ID!) {
				fulfillmentCreate(fulfillment: {lineItemsByFulfillmentOrder: [{fulfillmentOrderId: $id}], notifyCustomer: false}) { ` + userErrors + ` } }`,
				node{"id": text(part, "id")},
			}})
		default:
			return nil, o.invalid(fieldFulfillment, "a part of the order is on hold, scheduled or incomplete; release it in Shopify")
		}
	}
	if mutations == nil {
		return nil, o.invalid(fieldFulfillment, "the order has no open fulfillment order that the app may see")
	}
	return mutations, nil
}
