package shopify

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A variant in Shopify has a value for each option of its product. One that leaves an option to the buyer, as
// WooCommerce allows, is therefore stored once for each value. The first of these variants is the record, and
// has the names of such options in variantState.Any. The others are its clones, which settleOptions maintains.

const (
	// A product without options has the option defaultOption with the value defaultTitle, which Shopify hides.
	defaultOption, defaultTitle = "Title", "Default Title"
	// noValue is the value of a variant that has none yet for a new option, or no longer has one.
	noValue = "Any"

	maxOptions = 3
	// maxInputs is Shopify's limit for the length of a list in a request.
	maxInputs = 250
)

// valuesOf returns the values of a variant's options as Shopify has them.
func valuesOf(variant any) (values []string) {
	for _, o := range list(variant, "selectedOptions") {
		values = append(values, text(o, "value"))
	}
	return values
}

// choicesOf returns the options of a variant, without those that it leaves to the buyer.
func choicesOf(variant any) (choices []catalog.Option) {
	s := parseVariantState(variant)
	for _, o := range list(variant, "selectedOptions") {
		name, v := text(o, "name"), text(o, "value")
		isPlaceholder := v == defaultTitle || v == s.Untitled || v == noValue && !slices.Contains(s.Literal, name) && (at(variant, "state") != nil || at(variant, "metafield") != nil)
		if !isPlaceholder && !slices.Contains(s.Any, name) {
			choices = append(choices, catalog.Option{Name: name, Values: []string{v}})
		}
	}
	return choices
}

func optionInputs(options []catalog.Option) (inputs []any) {
	for _, o := range options {
		var values []any
		for _, v := range o.Values {
			values = append(values, node{"name": v})
		}
		inputs = append(inputs, node{"name": o.Name, "values": values})
	}
	return inputs
}

// optionsOf returns the options of a product with all their values.
func optionsOf(product any) (options []catalog.Option) {
	for _, o := range list(product, "options") {
		option := catalog.Option{Name: text(o, "name")}
		for _, v := range list(o, "values") {
			option.Values = append(option.Values, text(v))
		}
		options = append(options, option)
	}
	return options
}

func valueInputs(product any, values []string) (inputs []any) {
	for i, o := range list(product, "options") {
		inputs = append(inputs, node{"optionName": text(o, "name"), "name": values[i]})
	}
	return inputs
}

// combinations returns the values of each variant that stands for the given choices, and the options that
// these leave to the buyer.
func combinations(product any, choices []catalog.Option) (all [][]string, open []string) {
	offered, _ := catalog.Parse(productStateOf(product).Options.Texts, false) // checked when they were written
	all = [][]string{nil}
	for _, o := range optionsOf(product) {
		values := []string{noValue}
		if i := catalog.Index(choices, o.Name); i >= 0 {
			values = choices[i].Values
		} else if i := catalog.Index(offered, o.Name); i >= 0 {
			values, open = offered[i].Values, append(open, o.Name)
		} else if o.Name == defaultOption {
			values = []string{defaultTitle}
		}
		var longer [][]string
		for _, start := range all {
			for _, v := range values {
				if j := slices.IndexFunc(o.Values, func(have string) bool { return catalog.Same(have, v) }); j >= 0 {
					v = o.Values[j]
				}
				longer = append(longer, append(slices.Clip(start), v))
			}
		}
		all = longer[:min(len(longer), maxInputs)]
	}
	return all, open
}

// encodeOptions adds the values of a variant's options to its input, after it has given the product the options
// that it lacks. current is nil for a new variant. It returns the product as it is then.
func (v *variants) encodeOptions(ctx context.Context, product node, current any, w connectors.Write, s *variantState, input node) (node, error) {
	choices, changes, err := v.writtenChoices(product, current, w, s)
	if err != nil || !changes {
		return product, err
	}
	if product, err = v.addOptions(ctx, product, current, choices); err != nil {
		return nil, connectors.NotWritten(err)
	}
	all, open := combinations(product, choices)
	values := all[0]
	for _, candidate := range all {
		if holder := variantWith(product, candidate); holder == nil || idOf(holder) == idOf(current) || !isRecord(holder, product) {
			values = candidate
			break
		}
	}
	if holder := variantWith(product, values); variantStateOf(holder, product).CloneOf != "" {
		if err := v.deleteVariants(ctx, product, []any{text(holder, "id")}); err != nil {
			return nil, connectors.NotWritten(err)
		}
	}
	s.Any, s.Literal, input["optionValues"] = open, nil, valueInputs(product, values)
	for _, c := range choices {
		if c.Values[0] == noValue {
			s.Literal = append(s.Literal, c.Name)
		}
	}
	return product, nil
}

func variantWith(product any, values []string) any {
	return lists.Find(list(product, "variants", "nodes"), func(v any) bool { return slices.Equal(valuesOf(v), values) })
}

// writtenChoices returns the options of a variant after a write, and whether the write changes them. A variant
// without options has its title as their values.
func (v *variants) writtenChoices(product node, current any, w connectors.Write, s *variantState) (choices []catalog.Option, changes bool, err error) {
	written, hasOptions := w.Fields[fieldOptions]
	title, hasTitle := w.Fields[fieldTitle]
	if choices, err = catalog.Parse(catalog.Texts(written), true); err != nil {
		return nil, false, v.invalid(fieldOptions, err.Error())
	}
	hasSiblings := slices.ContainsFunc(variantsOf(product), func(other any) bool { return idOf(other) != idOf(current) })
	switch {
	case choices == nil && current != nil && !hasTitle && !hasOptions:
		return nil, false, nil
	case choices != nil, title.IsNull() && len(productStateOf(product).Options.Texts) > 0:
		s.Untitled = ""
		return choices, true, nil
	case current != nil && !hasTitle:
		return nil, false, nil
	case !hasSiblings && len(list(product, "options")) == 1 && text(first(product, "options"), "name") == defaultOption:
		s.Title, s.Untitled = title.AsText(), "" // a buyer has nothing to choose
		return nil, true, nil
	}
	if s.Title, s.Untitled = "", ""; title.IsNull() {
		s.Untitled = cmp.Or(w.Fields[fieldSKU].AsText(), skuOf(current, product))
	}
	named := choicesOf(current)
	if named == nil {
		named = optionsOf(product)
	}
	if choices, err = catalog.SplitTitle(cmp.Or(title.AsText(), s.Untitled), named); err != nil {
		return nil, false, v.invalid(fieldTitle, err.Error())
	}
	return choices, true, nil
}

// addOptions gives a product the options of a variant, and names its only other variant if that had no need for
// a name so far. It returns the product as it is then.
func (v *variants) addOptions(ctx context.Context, product node, current any, choices []catalog.Option) (node, error) {
	var missing []catalog.Option
	options := optionsOf(product)
	for _, c := range choices {
		if catalog.Index(options, c.Name) < 0 {
			missing = append(missing, catalog.Option{Name: c.Name, Values: []string{noValue}})
		}
	}
	only, changed := first(product, "variants", "nodes"), missing != nil
	if choices != nil && slices.Equal(valuesOf(only), []string{defaultTitle}) {
		options = nil // new options replace the default one
		if s := variantStateOf(only, product); missing == nil && isRecord(only, product) && idOf(only) != idOf(current) {
			if s.Title == "" {
				s.Untitled = skuOf(only, product)
			}
			input := node{"id": text(only, "id"), "optionValues": valueInputs(product, []string{cmp.Or(s.Title, s.Untitled)})}
			s.Title, changed = "", true
			addState(input, s)
			if err := v.saveVariants(ctx, product, []any{input}); err != nil {
				return nil, err
			}
		}
	}
	if len(options)+len(missing) > maxOptions {
		return nil, v.invalid("", fmt.Sprintf("a product in Shopify can have at most %d options", maxOptions))
	}
	if missing != nil {
		_, err := v.execute(ctx, "add options", `mutation AddOptions($product: ID!, $options: [OptionCreateInput!]!) {
			productOptionsCreate(productId: $product, options: $options, variantStrategy: LEAVE_AS_IS) { `+userErrors+` } }`,
			node{"product": product["id"], "options": optionInputs(missing)})
		if err != nil {
			return nil, err
		}
	}
	if !changed {
		return product, nil
	}
	return v.fetchProduct(ctx, product["id"])
}

// settleOptions makes the clones of a product's variants match their records. It removes a replaced variant, and
// the options that no variant has a value for.
func (o *object) settleOptions(ctx context.Context, product node) error {
	wanted := map[string]any{} // the record of each clone, by its values
	var created, updated, deleted []any
	for _, record := range variantsOf(product) {
		if variantStateOf(record, product).Any == nil {
			continue
		}
		all, _ := combinations(product, choicesOf(record))
		for _, values := range all {
			holder, key := variantWith(product, values), fmt.Sprintf("%q", values)
			if wanted[key] != nil || holder != nil && variantStateOf(holder, product).CloneOf == "" {
				continue
			}
			input := cloneInput(record, idOf(record), product)
			if wanted[key] = record; holder == nil {
				input["optionValues"] = valueInputs(product, values)
				dropNulls(input)
				created = append(created, input)
			} else if fmt.Sprint(input) != fmt.Sprint(cloneInput(holder, variantStateOf(holder, product).CloneOf, product)) {
				input["id"], updated = text(holder, "id"), append(updated, input)
			}
		}
	}
	for _, v := range list(product, "variants", "nodes") {
		if variantStateOf(v, product).CloneOf != "" && wanted[fmt.Sprintf("%q", valuesOf(v))] == nil || isReplaced(v, product) {
			deleted = append(deleted, text(v, "id"))
		}
	}
	if err := o.deleteVariants(ctx, product, deleted); err != nil {
		return err
	}
	if err := o.saveVariants(ctx, product, updated); err != nil {
		return err
	}
	if err := o.saveVariants(ctx, product, created); err != nil {
		return err
	}
	return o.removeUnusedOptions(ctx, product)
}

// isReplaced reports whether a variant was the only one of a copy, and the original has replaced it with variants
// that have all arrived. It would remain as a choice without a name.
func isReplaced(variant, product any) bool {
	wanted := productStateOf(product).SKUs.Texts
	return at(variant, "metafield") != nil && len(wanted) > 0 && !slices.Contains(wanted, skuOf(variant, product)) && choicesOf(variant) == nil &&
		slices.Contains(valuesOf(variant), noValue) && isComplete(product)
}

// cloneInput returns what a clone of the record with a key has in common with it.
func cloneInput(variant any, key string, product node) node {
	item := node{"sku": text(variant, "sku"), "tracked": at(variant, "inventoryItem", "tracked"), "requiresShipping": at(variant, "inventoryItem", "requiresShipping")}
	if weight := at(variant, "inventoryItem", "measurement", "weight"); weight != nil {
		item["measurement"] = node{"weight": weight}
	}
	input := node{"inventoryItem": item, "mediaId": at(first(variant, "media", "nodes"), "id")}
	for _, member := range []string{fieldPrice, "compareAtPrice", "inventoryPolicy"} {
		input[member] = at(variant, member)
	}
	addState(input, variantState{Product: idOf(product), CloneOf: key, SKU: skuOf(variant, product)})
	return input
}

func (o *object) removeUnusedOptions(ctx context.Context, product node) error {
	offered, _ := catalog.Parse(productStateOf(product).Options.Texts, false) // checked when they were written
	records := variantsOf(product)
	for _, v := range records {
		offered = catalog.Union(offered, choicesOf(v))
	}
	var unused []any
	for _, option := range list(product, "options") {
		if name := text(option, "name"); name != defaultOption && catalog.Index(offered, name) < 0 && records != nil {
			unused = append(unused, text(option, "id"))
		}
	}
	if unused == nil {
		return nil
	}
	_, err := o.execute(ctx, "remove options", `mutation RemoveOptions($product: ID!, $options: [ID!]!) {
		productOptionsDelete(productId: $product, options: $options, strategy: NON_DESTRUCTIVE) { `+userErrors+` } }`, node{"product": product["id"], "options": unused})
	return err
}

// saveVariants updates variants if the inputs have ids, and otherwise creates them.
func (o *object) saveVariants(ctx context.Context, product node, inputs []any) error {
	for chunk := range slices.Chunk(inputs, maxInputs) {
		root := `productVariantsBulkUpdate(productId: $product, variants: $variants)`
		if at(chunk[0], "id") == nil {
			root = `productVariantsBulkCreate(productId: $product, variants: $variants, strategy: PRESERVE_STANDALONE_VARIANT)`
		}
		_, err := o.execute(ctx, "save variants", `mutation SaveVariants($product: ID!, $variants: [ProductVariantsBulkInput!]!) {
			`+root+` { `+userErrors+` } }`, node{"product": product["id"], "variants": chunk})
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *object) deleteVariants(ctx context.Context, product node, ids []any) error {
	for chunk := range slices.Chunk(ids, maxInputs) {
		_, err := o.execute(ctx, "delete variants", `mutation DeleteVariants($product: ID!, $ids: [ID!]!) {
			productVariantsBulkDelete(productId: $product, variantsIds: $ids) { `+userErrors+` } }`, node{"product": product["id"], "ids": chunk})
		if err != nil {
			return err
		}
	}
	return nil
}
