package woocommerce

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// defaultAttribute is the attribute of variations that have only a title. It is not shared as an option.
const defaultAttribute = "Variant"

// options returns the attributes that the variations of a product differ in, or those that a variation has
// a value for. A variation lacks the attributes of which a buyer may choose any value.
func (r *resource) options() (options []catalog.Option) {
	for _, a := range r.Attributes {
		o := catalog.Option{Name: unescape(a.Name)}
		switch {
		case r.isVariation() && a.Option != "":
			o.Values = []string{unescape(a.Option)}
		case r.hasVariations() && a.Variation:
			o.Values = lists.Map(a.Options, unescape)
		}
		if o.Values = slices.DeleteFunc(o.Values, func(v string) bool { return v == "" }); len(o.Values) > 0 {
			options = append(options, o)
		}
	}
	return options
}

// namedOptions is options without defaultAttribute.
func (r *resource) namedOptions() []catalog.Option {
	return slices.DeleteFunc(r.options(), func(o catalog.Option) bool { return o.Name == defaultAttribute })
}

// usedOptions returns the values that the loaded variations of a product have.
func (r *resource) usedOptions() (options []catalog.Option) {
	for _, v := range r.variations {
		options = catalog.Union(options, v.options())
	}
	return options
}

// optionsState returns the attributes in a form that is the same in a request and in its response. The
// store itself orders the terms of a global attribute.
func optionsState(attributes []attribute) []string {
	options := (&resource{Type: productVariable, Attributes: attributes}).options()
	for _, a := range attributes {
		if i := catalog.Index(options, unescape(a.Name)); i >= 0 && a.ID != 0 {
			for j, v := range options[i].Values {
				options[i].Values[j] = strings.ToLower(v)
			}
			slices.Sort(options[i].Values)
		}
	}
	return catalog.Format(options)
}

// attributesFor returns the attributes with which a product offers exactly the given options. A new option
// becomes the store's global attribute of that name, if it has one.
func (c *connection) attributesFor(ctx context.Context, product *resource, options []catalog.Option) ([]attribute, error) {
	attributes := []attribute{}
	for _, o := range options {
		named := func(a attribute) bool { return catalog.Same(unescape(a.Name), o.Name) }
		known := product.Attributes
		if !slices.ContainsFunc(known, named) {
			var err error
			if known, err = c.attributes.Get(ctx, c.loadAttributes); err != nil {
				return nil, err
			}
		}
		a := attribute{Name: o.Name, Visible: true}
		if i := slices.IndexFunc(known, named); i >= 0 {
			a = known[i]
		}
		a.Variation, a.Options = true, lists.Map(o.Values, a.spelling)
		attributes = append(attributes, a)
	}
	for _, a := range product.Attributes {
		if (!a.Variation || !product.hasVariations()) && catalog.Index(options, unescape(a.Name)) < 0 {
			a.Variation = false
			attributes = append(attributes, a)
		}
	}
	for i := range attributes {
		attributes[i].Position = i
	}
	return attributes, nil
}

// spelling returns a value as the attribute lists it. A variation is offered only if it has that spelling.
func (a attribute) spelling(v string) string {
	if i := slices.IndexFunc(a.Options, func(listed string) bool { return catalog.Same(unescape(listed), v) }); i >= 0 {
		return a.Options[i]
	}
	return v
}

// loadAttributes lists the global attributes.
func (c *connection) loadAttributes(ctx context.Context) (global []attribute, err error) {
	err = c.Get(ctx, "list attributes", apiPath+"products/attributes", nil, &global)
	for i := range global {
		global[i].Visible = true
	}
	return global, err
}

// encodeChoices returns the attributes of a variation, for a product that offers them.
func encodeChoices(attributes []attribute, choices []catalog.Option) []document {
	encoded := []document{}
	for _, a := range attributes {
		if i := catalog.Index(choices, unescape(a.Name)); i >= 0 && a.Variation {
			encoded = append(encoded, document{"id": a.ID, "name": a.Name, "option": a.spelling(choices[i].Values[0])})
		}
	}
	return encoded
}

// offer makes a variable product list exactly the given options, because the store sells only the
// variations whose values it lists. The caller holds the product's lock, since the request replaces all
// attributes.
func (c *connection) offer(ctx context.Context, product *resource, options []catalog.Option) (*resource, error) {
	if slices.Equal(catalog.Format(options), catalog.Format(product.options())) {
		return product, nil
	}
	body, s := document{}, productStateOf(product)
	if err := c.encodeOffer(ctx, product, options, &s, body); err != nil {
		return nil, err
	}
	setMetaJSON(body, metaProduct, s)
	saved, err := c.putProduct(ctx, product, body)
	return saved, connectors.NotWritten(err) // an option without a variation is not offered
}

// encodeOffer adds the attributes for options to a request, without making them an edit of a copy.
func (c *connection) encodeOffer(ctx context.Context, product *resource, options []catalog.Option, s *productState, body document) error {
	attributes, err := c.attributesFor(ctx, product, options)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if body["attributes"] = attributes; s.Options.IsCurrent(optionsState(product.Attributes)) {
		s.Options = catalog.Remember(s.Options.Texts, optionsState(attributes))
	}
	return nil
}

// wantedOptions returns the options that were written to a product, or else those that it has.
func (r *resource) wantedOptions() []catalog.Option {
	written := productStateOf(r).Options.Or(optionsState(r.Attributes), nil)
	if options, err := catalog.Parse(written, false); err == nil && options != nil {
		return options
	}
	return r.options()
}

// isUnlisted reports whether a variation that the agent created cannot be bought, because its product does
// not list one of its values. Two agents that write to one store can cause that.
func isUnlisted(variation, product *resource) bool {
	offered := product.options()
	return variation.isVariation() && variation.isCopy() && variation.Status == statusPublish && product.Type == productVariable &&
		!slices.Equal(catalog.Format(catalog.Union(offered, variation.options())), catalog.Format(offered))
}
