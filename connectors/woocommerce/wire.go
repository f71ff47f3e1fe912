package woocommerce

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
)

type (
	document = map[string]any
	values   = map[string]value.Value
)

// resource is a product, variation, customer or order. Each has only some of the members.
type resource struct {
	ID        int64
	ParentID  int64 `json:"parent_id"`
	Type      string
	Status    string
	Permalink string
	Created   timestamp `json:"date_created_gmt"`
	Modified  timestamp `json:"date_modified_gmt"`
	Meta      metadata  `json:"meta_data"`

	Name         string
	Slug         string
	SKU          string
	RegularPrice string `json:"regular_price"`
	SalePrice    string `json:"sale_price"`
	Weight       string
	Virtual      bool
	Downloadable bool
	// ManageStock is a boolean, or sharedWithParent.
	ManageStock   any         `json:"manage_stock"`
	StockQuantity json.Number `json:"stock_quantity"`
	StockStatus   string      `json:"stock_status"`
	Backorders    string
	Attributes    []attribute
	Variations    []int64
	Password      string `json:"post_password"`
	Images        []image
	Image         *image // of a variation
	Categories    []term
	Parent        int64 // of a category

	// variations is nil until loadVariations has read those in Variations.
	variations []*resource

	Number        string
	Currency      string
	Total         string
	TotalTax      string `json:"total_tax"`
	TaxIncluded   bool   `json:"prices_include_tax"`
	PaymentMethod string `json:"payment_method"`
	CustomerID    int64  `json:"customer_id"`
	Billing       struct{ Email string }
	Paid          timestamp `json:"date_paid_gmt"`
	Completed     timestamp `json:"date_completed_gmt"`
	Lines         []line    `json:"line_items"`
	ShippingLines []charge  `json:"shipping_lines"`
	FeeLines      []charge  `json:"fee_lines"`
	Refunds       []charge
	// Amount is that of a refund, which is a resource too.
	Amount string

	doc      document
	readAt   time.Time    // on the store's clock
	listedAt catalog.Mark // the start of the request, if that was for a list
	// err is set if a member has an unexpected type, which plugins can cause. It concerns only this record.
	err error
}

// parseResource returns a resource whose ID is zero if raw is not one.
func parseResource(raw []byte, readAt time.Time) *resource {
	r := &resource{readAt: readAt}
	r.err = cmp.Or(httpx.DecodeJSON(raw, r), httpx.DecodeJSON(raw, &r.doc))
	return r
}

// isVariation does not rely on Type, which the API reference does not list for variations. An order
// may have a parent too.
func (r *resource) isVariation() bool {
	return r.ParentID != 0 && r.ManageStock != nil && (r.Type == "" || r.Type == "variation")
}

func (r *resource) address() address {
	if r.isVariation() {
		return address{r.ParentID, r.ID}
	}
	return address{id: r.ID}
}

// sharedWithParent is the value of ManageStock for a variation that draws on the stock of its product.
const sharedWithParent = "parent"

type image struct {
	ID  int64
	Src string
}

// attribute is a product's attribute with its Options, or a variation's with its Option.
type attribute struct {
	ID        int64    `json:"id"`
	Name      string   `json:"name"`
	Position  int      `json:"position"`
	Visible   bool     `json:"visible"`
	Variation bool     `json:"variation"`
	Options   []string `json:"options"`
	Option    string   `json:"option,omitempty"`
}

// line is a line item. Its member "price" is left out, because the store computes it as a float.
type line struct {
	ID          int64
	Name        string
	SKU         string
	ProductID   int64 `json:"product_id"`
	VariationID int64 `json:"variation_id"`
	Quantity    json.Number
	// Subtotal is before discounts and Total after them. Both are without Taxes.
	Subtotal, Total string
	Taxes           []struct{ Subtotal, Total string }
	Meta            metadata `json:"meta_data"`
}

// charge is a shipping line, a fee line, or the summary of a refund, whose Total is negative.
type charge struct {
	ID    int64
	Title string `json:"method_title"`
	Total string
	Tax   string `json:"total_tax"`
}

// variant returns the address of what was sold. It is zero if that product no longer exists.
func (l line) variant() address {
	if l.VariationID != 0 {
		return address{l.ProductID, l.VariationID}
	}
	return address{id: l.ProductID}
}

// address locates a resource. Only a variation has a parent, and the stock that a variable product shares
// among its variations, whose parent is its own id.
type address struct{ parent, id int64 }

// parseKey returns an address whose id is zero if key is malformed.
func parseKey(key connectors.Key) address {
	first, second, isVariation := strings.Cut(string(key), "-")
	var a address
	a.id, _ = strconv.ParseInt(first, 10, 64) // the comparison below rejects a failure
	if isVariation {
		a.parent = a.id
		a.id, _ = strconv.ParseInt(second, 10, 64)
	}
	if a.key() != key || a.id <= 0 {
		return address{}
	}
	return a
}

func (a address) key() connectors.Key {
	switch {
	case a.id == 0:
		return ""
	case a.parent != 0:
		return connectors.Key(fmt.Sprintf("%d-%d", a.parent, a.id))
	}
	return connectors.Key(formatID(a.id))
}

func (a address) path(collection string) string {
	if a.parent != 0 {
		return fmt.Sprintf("%s/%d/variations/%d", collection, a.parent, a.id)
	}
	return fmt.Sprintf("%s/%d", collection, a.id)
}

// metadata holds the custom values of a resource. A write changes only the keys that it names.
type metadata []metaEntry

type metaEntry struct {
	Key   string `json:"key"`
	Value any    `json:"value"`
	// DisplayKey and DisplayValue are what the store shows for an entry of a line, as HTML.
	DisplayKey   any `json:"display_key,omitempty"`
	DisplayValue any `json:"display_value,omitempty"`
}

// get returns the text or number under a key, or "".
func (m metadata) get(key string) string {
	for _, e := range m {
		if e.Key != key {
			continue
		}
		switch v := e.Value.(type) {
		case string:
			return v
		case json.Number:
			return v.String()
		}
	}
	return ""
}

// decode stores the JSON under a key in v, and reports whether it is valid.
func (m metadata) decode(key string, v any) bool { return json.Unmarshal([]byte(m.get(key)), v) == nil }

// setMeta adds a metadata entry to a request body.
func setMeta(body document, key, text string) {
	entries, _ := body["meta_data"].(metadata)
	body["meta_data"] = append(entries, metaEntry{Key: key, Value: text})
}

// setMetaJSON is like setMeta for a struct of texts and numbers.
func setMetaJSON(body document, key string, v any) {
	text, _ := json.Marshal(v) // cannot fail for such a struct
	setMeta(body, key, string(text))
}

// timeLayout has no zone. The members that end in "_gmt" are in UTC.
const timeLayout = "2006-01-02T15:04:05"

// timestamp is zero if the member is null or not a time.
type timestamp struct{ time.Time }

// UnmarshalJSON implements json.Unmarshaler.
func (t *timestamp) UnmarshalJSON(b []byte) error {
	t.Time, _ = time.Parse(timeLayout, strings.Trim(string(b), `"`)) // drafts have no valid date
	return nil
}

func formatTime(unix int64) string { return time.Unix(unix, 0).UTC().Format(timeLayout) }

func formatID(id int64) string { return strconv.FormatInt(id, 10) }
