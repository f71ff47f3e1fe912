apiVersion: entente/v1
kind: Binding
metadata: {name: warehouse-orders}
pact: order@1
record: order
system:
  name: orders
  connection: postgres
  scope: {table: orders, children: {lines: {table: order_lines, parent: order_id}}}
fields:
  number: number
  customer: customer_id
  email: buyer_email
  status: status
  payment: payment
  cash_on_delivery: cash_on_delivery
  fulfillment: fulfillment
  on_hold: {field: on_hold, direction: receive}
  total: {field: total, currency: USD}
  refunded: {field: refunded, currency: USD}
  note: note
  shipping_method: ship_method
  shipping_address:
    parts: {name: ship_name, company: ship_company, line1: ship_street, line2: ship_street2, city: ship_city,
            region: ship_region, postal_code: ship_zip, country: ship_country}
  billing_address:
    parts: {phone: buyer_phone}
  lines:
    field: lines
    items:
      sku: sku
      product: variant_id
      title: title
      options: options
      quantity: quantity
      refunded_quantity: refunded_quantity
      price: {field: price, currency: USD}
---
apiVersion: entente/v1
kind: Binding
metadata: {name: warehouse-customers}
pact: order@1
record: customer
system: {name: customers, connection: postgres, scope: {table: customers}}
fields:
  email: email
  first_name: first_name
  last_name: last_name
---
apiVersion: entente/v1
kind: Binding
metadata: {name: warehouse-ordered-variants}
pact: order@1
record: product
system: {name: ordered-variants, connection: postgres, scope: {table: variants}}
create: false                 # only link by SKU; the catalog pact creates variants
fields:
  sku: sku
