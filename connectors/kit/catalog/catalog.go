// Package catalog has what the connectors of stores share for the built-in pact catalog: the notation of
// options, generated SKUs, weights, and the state that a store keeps about a copied product.
//
// Within connectors, it may import connectors, sale and schema.
package catalog

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Kinds of products. Only Goods can be sold from a copy: the files of a download, the parts of a bundle and
// the address of an external product do not sync.
const (
	Goods    = "goods"
	Download = "download"
	Bundle   = "bundle"
	External = "external"
	Other    = "other"
)

// Kinds returns the kinds of products.
func Kinds() []string { return []string{Goods, Download, Bundle, External, Other} }

// CheckKind returns an error unless a copy of a product of this kind can be sold. "" stands for Goods.
func CheckKind(kind string) error {
	if kind == "" || kind == Goods {
		return nil
	}
	return fmt.Errorf("the original is of the kind %q, whose files, parts or link are not synced; complete the product here and publish it, or skip this hold", kind)
}

// Availabilities of a variant.
const (
	Available   = "available" // as long as there is stock, if that is tracked
	Backorder   = "backorder" // also without stock
	Unavailable = "unavailable"
)

// Availabilities returns the availabilities of a variant.
func Availabilities() []string { return []string{Available, Backorder, Unavailable} }

// TitleSeparator joins the values of a variant's options to its title.
const TitleSeparator = " / "

// CategorySeparator joins a category to its parent: "Clothing > Hoodies".
const CategorySeparator = " > "

const generatedPrefix = "~"

// GenerateSKU returns the SKU of a variant that has none of its own, such as "~SOCK/M". product is the SKU
// of its product, or else the handle. Two stores that have the same variant generate the same SKU.
func GenerateSKU(product string, choices []Option) string {
	parts := []string{generatedPrefix + product}
	for _, c := range choices {
		parts = append(parts, c.Values...)
	}
	return strings.Join(parts, "/")
}

// IsGenerated reports whether a SKU is a result of GenerateSKU. A store does not show it as a SKU.
func IsGenerated(sku string) bool { return strings.HasPrefix(sku, generatedPrefix) }

// List returns texts as the value of a connectors.FieldList.
func List(texts []string) value.Value {
	if len(texts) == 0 {
		return value.Null()
	}
	return value.List(lists.Map(texts, value.Text)...)
}

// Texts reverses List.
func Texts(v value.Value) (texts []string) {
	if v.Kind() == value.KindList {
		for i := range v.Len() {
			texts = append(texts, v.At(i).AsText())
		}
	}
	return texts
}

// ListCodec returns the codec of a connectors.FieldList that a connector keeps as a []string.
func ListCodec() schema.Codec {
	return schema.Codec{
		Decode: func(raw any) (value.Value, error) {
			texts, _ := raw.([]string)
			return List(texts), nil
		},
		Encode: func(v value.Value) (any, error) {
			texts := Texts(v)
			if !v.IsNull() && v.Kind() != value.KindList || slices.Contains(texts, "") {
				return nil, errors.New("want a list of texts that are not empty")
			}
			return texts, nil
		},
	}
}

// Option is a property that a buyer chooses, with the values that a product offers, or with the one value
// of a variant.
type Option struct {
	Name   string
	Values []string
}

// Format returns each option as one text: "Size: S | M | L". A separator inside a name or value is replaced.
func Format(options []Option) (texts []string) {
	for _, o := range options {
		texts = append(texts, plainName(o.Name)+": "+strings.Join(lists.Map(o.Values, plainValue), " | "))
	}
	return texts
}

func plainName(name string) string { return strings.ReplaceAll(name, ": ", " - ") }
func plainValue(v string) string   { return strings.ReplaceAll(v, "|", "¦") }

// Same reports whether two names or two values of options are the same for a buyer.
func Same(a, b string) bool {
	return strings.EqualFold(plainName(plainValue(a)), plainName(plainValue(b)))
}

// Parse reverses Format. With single, each option must have one value.
func Parse(texts []string, single bool) (options []Option, err error) {
	for _, text := range texts {
		name, list, _ := strings.Cut(text, ": ")
		o := Option{Name: strings.TrimSpace(name)}
		for v := range strings.SplitSeq(list, "|") {
			o.Values = append(o.Values, strings.TrimSpace(v))
		}
		if o.Name == "" || slices.Contains(o.Values, "") || single && len(o.Values) > 1 || Index(options, o.Name) >= 0 {
			return nil, errors.New(`want options with different names, as in "Size: M" for a variant and "Size: S | M | L" for a product`)
		}
		options = append(options, o)
	}
	return options, nil
}

// Index returns the position of the option with a name, or -1.
func Index(options []Option, name string) int {
	return slices.IndexFunc(options, func(o Option) bool { return Same(o.Name, name) })
}

// Union returns options with the options and values of more that it lacks at the end.
func Union(options, more []Option) []Option {
	options = slices.Clone(options)
	for _, o := range more {
		i := Index(options, o.Name)
		if i < 0 {
			i, options = len(options), append(options, Option{Name: o.Name})
		}
		for _, v := range o.Values {
			if !slices.ContainsFunc(options[i].Values, func(have string) bool { return Same(have, v) }) {
				options[i].Values = append(slices.Clip(options[i].Values), v)
			}
		}
	}
	return options
}

// Title returns the title of a variant with the given choices: "Red / L".
func Title(choices []Option) string {
	var values []string
	for _, c := range choices {
		values = append(values, c.Values...)
	}
	return strings.Join(values, TitleSeparator)
}

// SplitTitle reverses Title for the names of options, of which there is at least one.
func SplitTitle(title string, options []Option) (choices []Option, err error) {
	values := strings.SplitN(title, TitleSeparator, len(options))
	if len(values) != len(options) || slices.Contains(values, "") {
		return nil, fmt.Errorf("the product has %d options, so the title needs as many parts, separated by %q", len(options), TitleSeparator)
	}
	for i, o := range options {
		choices = append(choices, Option{o.Name, []string{plainValue(values[i])}})
	}
	return choices, nil
}

// gramsPer returns the grams of a unit, or nil if it is unknown.
func gramsPer(unit string) *big.Rat {
	grams, _ := new(big.Rat).SetString(map[string]string{"g": "1", "kg": "1000", "lbs": "453.59237", "oz": "28.349523125"}[unit])
	return grams
}

// Grams converts a decimal weight in "g", "kg", "lbs" or "oz" to grams, rounded to two decimal places. The
// result is null for no weight, a weight of zero, and an unknown unit.
func Grams(weight, unit string) value.Value {
	if strings.HasPrefix(weight, ".") {
		weight = "0" + weight
	}
	decimal, ok := value.ParseDecimal(weight)
	factor := gramsPer(unit)
	if !ok || factor == nil {
		return value.Null()
	}
	amount := sale.Number(decimal)
	grams, err := schema.CodecOf(connectors.FieldNumber).Decode(trimZeros(amount.Mul(amount, factor).FloatString(2)))
	if err != nil || sale.Number(grams).Sign() <= 0 {
		return value.Null()
	}
	return grams
}

// Weight returns the shortest decimal in a unit for which Grams returns grams, or "" for null.
func Weight(grams value.Value, unit string) (string, error) {
	const maxDigits = 6 // 0.01 g in kilograms, with one to spare
	amount, factor := sale.Number(grams), gramsPer(unit)
	switch {
	case grams.IsNull():
		return "", nil
	case factor == nil:
		return "", errors.New("the store's unit of weight is not g, kg, lbs or oz")
	case amount.Sign() < 0:
		return "", errors.New("want grams, not below zero")
	}
	converted := new(big.Rat).Quo(amount, factor)
	for digits := range maxDigits {
		if weight := converted.FloatString(digits); sale.Number(Grams(weight, unit)).FloatString(2) == amount.FloatString(2) {
			return weight, nil
		}
	}
	return converted.FloatString(maxDigits), nil
}

func trimZeros(decimal string) string {
	return strings.TrimSuffix(strings.TrimRight(decimal, "0"), ".")
}

// Written is a list that the agent wrote and that the store holds in another form, or not yet in full. It
// is read in place of the store's own list until a person changes that, so that the agent's own progress
// is not taken for an edit. The zero value means that nothing was written.
type Written struct {
	Texts []string `json:"texts,omitempty"`
	// Digest is that of the state which a person's edit would change.
	Digest string `json:"digest,omitempty"`
}

// Remember returns the Written for texts, which is valid while the store has the given state.
func Remember(texts, state []string) Written {
	return Written{texts, schema.Digest(List(state).Canonical(), 8)}
}

// IsCurrent reports whether the store still has the state that Remember was given.
func (w Written) IsCurrent(state []string) bool { return w.Digest == Remember(nil, state).Digest }

// Or returns the written texts if w is current, and otherwise own.
func (w Written) Or(state, own []string) []string {
	if w.IsCurrent(state) {
		return w.Texts
	}
	return own
}

// IsComplete reports whether a copied product can go on sale. wanted has the SKUs of the original's
// variants, and is empty if the original does not list them. have has those of the copy, and priced reports
// whether one of them has a price.
func IsComplete(wanted, have []string, priced bool) bool {
	if len(wanted) == 0 {
		return priced
	}
	return !slices.ContainsFunc(wanted, func(sku string) bool { return !slices.Contains(have, sku) })
}

// Enumerate lists the first ids of records for a message: "12, 15 and 3 more".
func Enumerate(ids []string) string {
	const shown = 20
	if len(ids) <= shown {
		return strings.Join(ids, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(ids[:shown], ", "), len(ids)-shown)
}
