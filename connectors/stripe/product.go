package stripe

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	fieldPrice       = "price"
	fieldIncludesTax = "includes_tax"
	// untitledKey is the metadata key of the name that the agent gave to a product without one.
	untitledKey = ownMetadata + "untitled"
	// defaultNameKey is the metadata key of the field default_name.
	defaultNameKey = ownMetadata + "default_name"
	// newPriceParam holds the price of a new product.
	newPriceParam = "default_price_data"
	taxParam      = newPriceParam + "[tax_behavior]"
)

// products is the object type product. https://docs.stripe.com/api/products
type products struct {
	writable
	skuKey string
	// priceMu keeps a poll from undoing a price replacement that is still in progress.
	priceMu sync.Mutex
}

func newProducts(c *connection, o Options) *products {
	const maxName = 250
	name := paramField("name", "name", maxName, func(n node) string {
		if n.text("name") == n.metadata(untitledKey) {
			return ""
		}
		return n.text("name")
	})
	defaultName := metadataField("default_name", defaultNameKey)
	defaultName.MaxLength = maxName
	sku := metadataField("sku", o.SKUKey)
	sku.MaxLength = 0 // a key must be rejected and not shortened
	price := field{
		FieldSchema: connectors.FieldSchema{Name: fieldPrice, Kind: connectors.FieldMoney}, param: newPriceParam,
		read: func(n node) value.Value { return moneyOrReason(amountOf(n.child("default_price"))) },
		write: func(_ url.Values, v value.Value) error {
			if _, _, err := toMinorUnits(v); err != nil && !v.IsNull() {
				return fmt.Errorf("the connector cannot write %w", err)
			}
			return nil
		},
	}
	interval := readOnlyField("interval", connectors.FieldText, func(n node) value.Value {
		return schema.Text(n.child("default_price").child("recurring").text("interval"))
	})
	includesTax := boolField(fieldIncludesTax)
	includesTax.param, includesTax.NoUpdate = taxParam, true
	includesTax.read = func(n node) value.Value {
		return map[string]value.Value{"inclusive": value.Bool(true), "exclusive": value.Bool(false)}[n.child("default_price").text("tax_behavior")]
	}
	includesTax.write = func(form url.Values, v value.Value) error {
		if !v.IsNull() {
			form.Set(taxParam, map[bool]string{true: "inclusive", false: "exclusive"}[v.AsBool()])
		}
		return nil
	}
	return &products{skuKey: o.SKUKey, writable: newWritable(resource{
		connection: c, name: typeProduct, kind: "product", collection: "products", expand: "default_price",
		events: []string{"product.created", "product.updated", "product.deleted", "price.created", "price.updated"},
		fields: allFields(o, name, defaultName, sku, price, interval, includesTax, textField("description", 0), textField("url", 0), boolField("active")),
	})}
}

// Write implements connectors.Sink. It does not delete, since Stripe refuses that for a product that
// ever had a price.
func (p *products) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		n, err := p.save(ctx, w)
		return p.result(ctx, w, n, err)
	})
}

func (p *products) save(ctx context.Context, w connectors.Write) (node, error) {
	form, err := p.encode(w)
	if err != nil {
		return nil, err
	}
	if sku := form.Get(metadataParam(p.skuKey)); sku != "" && w.Kind == connectors.WriteUpdate {
		if err := p.checkSKUFree(ctx, w.Key, sku); err != nil {
			return nil, err
		}
	}
	if err := p.followDefaultName(ctx, w, form); err != nil {
		return nil, err
	}
	if err := p.completeName(ctx, w, form); err != nil {
		return nil, err
	}
	price, setsPrice := w.Fields[fieldPrice]
	if w.Kind != connectors.WriteCreate || price.IsNull() {
		form.Del(taxParam) // a later price keeps the behavior of the price that it replaces
	}
	switch {
	case w.Kind == connectors.WriteCreate:
		if !price.IsNull() {
			setAmount(form, newPriceParam, price)
		}
		return p.create(ctx, w.Correlation, form)
	case setsPrice:
		return p.replacePrice(ctx, w.Key, price, form)
	}
	return p.update(ctx, w.Key, form)
}

// checkSKUFree rejects giving a product the SKU of another one. It lists the products, because
// Stripe's search lags behind writes and is not available to every account.
func (p *products) checkSKUFree(ctx context.Context, key connectors.Key, sku string) error {
	holders, err := p.listAll(ctx, p.collection, nil, func(n node) bool { return n.metadata(p.skuKey) == sku })
	if err != nil {
		return connectors.NotWritten(err)
	}
	if len(holders) == 0 || slices.ContainsFunc(holders, func(n node) bool { return n.id() == string(key) }) {
		return nil
	}
	return p.Rejected("update product", "sku", "product "+holders[0].id()+" already has this SKU; change one of the two SKUs")
}

// followDefaultName gives a product its new default name, if the agent has created the product and nobody has renamed it since.
func (p *products) followDefaultName(ctx context.Context, w connectors.Write, form url.Values) error {
	name := form.Get(metadataParam(defaultNameKey))
	if name == "" || form.Has("name") {
		return nil
	}
	if w.Kind == connectors.WriteUpdate {
		current, err := p.fetch(ctx, w.Key, nil)
		if err != nil {
			return connectors.NotWritten(err)
		}
		// Without a former default, the name is the SKU, or comes from rules that wrote a variant's title.
		former := current.metadata(defaultNameKey)
		if current.metadata(correlationKey) == "" || former != "" && former != current.text("name") {
			return nil
		}
	}
	form.Set("name", name)
	return nil
}

// completeName names a product without a name after its SKU, because Stripe requires a name. Such a
// name is read as empty.
func (p *products) completeName(ctx context.Context, w connectors.Write, form url.Values) error {
	if form.Get("name") != "" {
		form.Set(metadataParam(untitledKey), "")
		return nil
	}
	if w.Kind == connectors.WriteUpdate && !form.Has("name") {
		return nil
	}
	sku := form.Get(metadataParam(p.skuKey))
	if w.Kind == connectors.WriteUpdate && sku == "" {
		current, err := p.fetch(ctx, w.Key, nil)
		if err != nil {
			return connectors.NotWritten(err)
		}
		sku = current.metadata(p.skuKey)
	}
	if sku == "" {
		return p.Rejected("write product", "name", "a product needs a name or a SKU")
	}
	form.Set("name", sku)
	form.Set(metadataParam(untitledKey), sku)
	return nil
}
