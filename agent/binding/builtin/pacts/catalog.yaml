record: product
key: [handle]
merge: {grant: [$MEMBERS]}  # links products that have the same variants under different handles
limits: {history_days: 30}  # replaced values are kept for entente record trace and entente record undo
fields:
  handle: {type: text, required: true}  # the product's name in URLs
  title: {type: text, required: true}
  description: {type: richtext, conflict: merge}  # concurrent edits are merged
  summary: {type: richtext, conflict: merge}
  status: {type: enum, values: [draft, active, archived]}
  visibility: {type: enum, values: [catalog, search, hidden]}  # the only place that lists it, or none; empty: everywhere
  kind: {type: enum, values: [goods, download, bundle, external, other]}  # a store puts only copies of goods on sale
  sku: {type: text}  # of a product with options as a whole
  options: {type: list<text>}  # what a buyer chooses: "Size: S | M | L"
  skus: {type: list<text>, identifies: true}  # of its variants; a copy goes on sale once it has them all
  images: {type: list<text>}  # URLs, the main image first
  categories: {type: list<text>}  # "Clothing > Hoodies"
  tags: {type: set<text>}
related:
  variant:  # an item that can be sold
    key: [sku]
    fields:
      sku: {type: text, required: true}  # generated, as in "~SOCK/M", for an item that has none
      product: {type: ref, to: product}
      title: {type: text}
      options: {type: list<text>}  # "Size: M"; for an option that is left out, the buyer chooses any value
      price: {type: money}  # the regular price
      sale_price: {type: money}
      sale_starts: {type: datetime}
      sale_ends: {type: datetime}
      barcode: {type: text}
      weight: {type: decimal}  # in grams
      virtual: {type: bool}  # it is not shipped
      image: {type: text}  # a URL
      availability: {type: enum, values: [available, backorder, unavailable]}  # backorder: it also sells without stock
      tracked: {type: bool}  # it has a stock record, and is sold out until that arrives
  stock:  # of one variant at one location
    key: [sku, location]
    fields:
      sku: {type: text, required: true}
      location: {type: text, required: true}
      variant: {type: ref, to: variant, required: true}
      product: {type: ref, to: product}  # only for stock that the variants of a product share; sku is then the product's
      available: {type: counter, non_negative: true}  # sales and restocks at all sites add up; overselling raises an alert
