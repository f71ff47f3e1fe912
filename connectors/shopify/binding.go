package shopify

import "github.com/entente-sync/entente/connectors"

const productBinding = `fields:
  handle: handle
  title: title
  description: description
  status:
    fields: [status, offline]  # offline: on sale, but not in the online store
    map:
      draft: [[draft, false], [active, true], [unlisted, true]]
      active: [[active, false], [unlisted, false]]
      archived: [[archived, false]]
  visibility: visibility  # any restriction makes an active product unlisted
  tags: tags
  kind: kind
  sku: sku                # only stored, because a product in Shopify has none
  options: options
  skus: skus
  images: images
  categories: categories  # collections
tests:
  - name: an unlisted product is on sale
    local: {status: unlisted, offline: false}
    expect: {sent: {status: active}}
  - name: a product for the till is not on sale elsewhere
    local: {status: active, offline: true}
    expect: {sent: {status: draft}}
`

const variantBinding = `fields:
  sku: sku
  product: product
  title: title      # the values of the options: "Blue / Large"
  options: options
  price: price      # the regular price: during a sale, the compare-at price
  sale_price: sale_price
  sale_starts: sale_starts
  sale_ends: sale_ends
  barcode: barcode
  weight: weight    # in grams
  virtual: virtual
  image: image
  availability: availability
  tracked: tracked
tests:
  - name: the SKU is shared
    local: {sku: MUG-1}
    expect: {sent: {sku: MUG-1}}
`

const stockBinding = `fields:
  sku: sku
  location: location    # the option default_location chooses the one that is called default
  variant: variant
  product: product      # set for stock that variants share, which Shopify holds
  available: available  # to keep a reserve: {field: available, safety_stock: 5}
tests:
  - name: the location is shared by name
    local: {sku: MUG-1, location: default}
    expect: {sent: {sku: MUG-1, location: default}}
`

const orderBinding = `fields:
  number: name
  placed_at: processed_at
  customer: customer
  email: email
  status: status
  payment:
    field: financial_status
    map:                      # all values of a list are read; the first is written
      pending: [pending, partially_paid]
      authorized: authorized
      paid: paid
      partially_refunded: partially_refunded
      refunded: refunded
      voided: [voided, expired]
  fulfillment:
    field: fulfillment_status
    map:
      unfulfilled: [unfulfilled, open, scheduled, on_hold, pending_fulfillment, in_progress, request_declined, restocked]
      partial: partially_fulfilled
      fulfilled: fulfilled
  on_hold: on_hold            # also if it is scheduled
  cash_on_delivery: cash_on_delivery
  total: total
  discount: discount
  shipping: shipping
  fees: fees
  tax: tax
  tax_included: tax_included
  refunded: refunded
  shipping_method: shipping_method
  shipping_address: shipping_address
  billing_address: billing_address
  note: note
  lines:
    field: line_items
    items:
      sku: sku
      product: variant
      title: title
      options: options
      quantity: quantity
      refunded_quantity: refunded_quantity
      price: price
tests:
  - name: an order is not paid until all of it is
    local: {financial_status: partially_paid, fulfillment_status: unfulfilled}
    expect: {sent: {payment: pending, fulfillment: unfulfilled}}
  - name: a hold is sent
    local: {fulfillment_status: on_hold, on_hold: true}
    expect: {sent: {fulfillment: unfulfilled, on_hold: true}}
  - name: a shipped order is fulfilled
    receive: {fulfillment: fulfilled}
    expect: {writes: {fulfillment_status: fulfilled}}
`

const buyerBinding = `fields:
  email: email
  first_name: first_name
  last_name: last_name
  phone: phone
tests:
  - name: the address is shared in lower case
    local: {email: Ada@example.com}
    expect: {sent: {email: ada@example.com}}
`

const orderedProductBinding = `create: false  # the catalog pact creates variants
fields:
  sku: sku
tests:
  - name: a variant is linked by its SKU
    local: {sku: MUG-1}
    expect: {sent: {sku: MUG-1}}
`

const contactBinding = `fields:
  email: email
  first_name: first_name
  last_name: last_name
  phone: phone
  address: address          # the default address
  consent: email_marketing  # empty if the customer was never asked
  tags: tags
tests:
  - name: an unsubscribe is sent
    local: {email_marketing: unsubscribed}
    expect: {sent: {consent: unsubscribed}}
  - name: an unsubscribe is written
    receive: {consent: unsubscribed}
    expect: {writes: {email_marketing: unsubscribed}}
`

func bindings(pact string, _ any) []connectors.ReadyBinding {
	switch pact {
	case "catalog":
		return []connectors.ReadyBinding{
			{Record: "product", Object: typeProduct, Body: productBinding},
			{Record: "variant", Object: typeVariant, Body: variantBinding},
			{Record: "stock", Object: typeInventory, Body: stockBinding},
		}
	case "order":
		return []connectors.ReadyBinding{
			{Record: "order", Object: typeOrder, Body: orderBinding},
			{Record: "customer", Object: typeCustomer, Body: buyerBinding},
			{Record: "product", Object: typeVariant, Body: orderedProductBinding},
		}
	case "contact":
		return []connectors.ReadyBinding{{Record: "contact", Object: typeCustomer, Body: contactBinding}}
	}
	return nil
}
