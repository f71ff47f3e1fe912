package woocommerce

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	apiPath     = "wp-json/wc/v3/"
	maxPageSize = 100
)

// classify reads WordPress's error format. Error.Field is the name in the API.
func classify(resp *httpx.Response, e *connectors.Error) {
	var body struct {
		Code string
		Data struct {
			ResourceID int64 `json:"resource_id"`
			Params     any
		}
	}
	if resp.Decode(&body) != nil {
		return
	}
	params, _ := body.Data.Params.(document)
	switch code := body.Code; {
	case code == "product_invalid_sku":
		e.Field, e.Message = "sku", "another product or variation has this SKU; change one of the two SKUs"
		if id := body.Data.ResourceID; id != 0 {
			e.Message = fmt.Sprintf("the product or variation with id %d already has this SKU; change one of the two SKUs", id)
		}
	case strings.HasSuffix(code, "_image_upload_error"), strings.HasSuffix(code, "_invalid_image_id"):
		e.Field = "images"
		if strings.Contains(code, "variation") {
			e.Field = "image"
		}
		e.Message = "the store cannot load an image; its URL must be public, and end in the extension of an image"
	case code == "product_invalid_global_unique_id":
		e.Field, e.Message = "global_unique_id", "the barcode is invalid, or another product or variation has it"
	case strings.HasPrefix(code, "registration-error-") && strings.Contains(code, "email"), strings.HasSuffix(code, "customer_invalid_email"):
		e.Field, e.Message = "email", "the e-mail address is invalid, or another user of the store has it"
	case code == "woocommerce_rest_invalid_product_id", code == "woocommerce_rest_required_product_reference":
		e.Message = "a line names a product that the store lacks; add a product with the line's SKU"
	case resp.Status == http.StatusUnauthorized && strings.HasPrefix(code, "woocommerce_rest_cannot_"): // a wrong secret has another code
		e.Message = "the store does not know the consumer key, or its host drops the Authorization header; see options.credentials_in_url"
		e.Hint = "Check the key, and that the url starts with https. If both are right, have the host pass the header to PHP, " +
			"or set options.credentials_in_url: true."
	case code == "rest_no_route":
		e.Class, e.Message = connectors.ClassInvalid, "the store lacks this endpoint; check the url, and that it runs WooCommerce 10.3 or later"
	case strings.HasSuffix(code, "_invalid_id"):
		e.Class = connectors.ClassNotFound
	case len(params) > 0:
		e.Field = lists.SortedKeys(params)[0]
	}
}

// source is one list of the API.
type source struct {
	path string
	// status is the filter of that name. "any" leaves out the trash. Customers have none.
	status string
}

// rawQuery returns the parameters that make the API respond with stored values. Without them,
// descriptions have their shortcodes expanded, and amounts are rounded.
func rawQuery(path string) url.Values {
	if strings.HasPrefix(path, "orders") {
		return url.Values{"context": {"edit"}, "dp": {strconv.Itoa(decimals)}}
	}
	return url.Values{"context": {"edit"}}
}

// list returns one page of a source, by default in the order of ids, and the store's time.
func (c *connection) list(ctx context.Context, s source, filter url.Values) ([]*resource, time.Time, error) {
	op, query := "list "+s.path, rawQuery(s.path)
	maps.Copy(query, url.Values{"orderby": {"id"}, "order": {"asc"}, "per_page": {strconv.Itoa(maxPageSize)}})
	maps.Copy(query, filter)
	if s.status != "" {
		query.Set("status", s.status)
	}
	var page []json.RawMessage
	mark := c.locks.Mark()
	request := httpx.Get(op, apiPath+s.path, query)
	resp, err := c.JSON(ctx, request, &page)
	if err != nil {
		return nil, time.Time{}, err
	}
	now := resp.Date
	if now.IsZero() || page == nil {
		return nil, now, c.Unexpected(request, "it lacks the list or the Date header")
	}
	list := make([]*resource, len(page))
	for i, raw := range page {
		if list[i] = parseResource(raw, now); list[i].ID == 0 {
			return nil, now, c.Unexpected(request, fmt.Sprintf("it lacks a valid $[%d].id", i))
		}
		list[i].listedAt = mark
	}
	return list, now, nil
}

// bookmark is a position in a list that is ordered by id.
type bookmark struct {
	// Offset counts the resources up to and including the one with the id Last.
	Offset int   `json:"offset,omitempty"`
	Last   int64 `json:"last,omitempty"`
}

// nextPage returns up to limit resources after b, and advances b. The API pages only by offset,
// which skips resources if earlier ones leave the list. Each page therefore starts with the last
// resource of the previous one, and b steps back if that is not so.
func (c *connection) nextPage(ctx context.Context, s source, filter url.Values, limit int, b *bookmark) (page []*resource, now time.Time, more bool, err error) {
	repeated := min(b.Offset, 1)
	offset, size := b.Offset-repeated, min(limit+repeated, maxPageSize)
	query := url.Values{"offset": {strconv.Itoa(offset)}, "per_page": {strconv.Itoa(size)}}
	maps.Copy(query, filter)
	if page, now, err = c.list(ctx, s, query); err != nil {
		return nil, now, false, err
	}
	if offset > 0 && (len(page) == 0 || page[0].ID > b.Last) {
		b.Offset = max(0, offset-size)
		return nil, now, true, nil
	}
	more, b.Offset = len(page) >= size, offset+len(page)
	page = slices.DeleteFunc(page, func(r *resource) bool { return r.ID <= b.Last })
	if extra := len(page) - limit; extra > 0 {
		page, b.Offset = page[:limit], b.Offset-extra
	}
	if len(page) > 0 {
		b.Last = page[len(page)-1].ID
	}
	return page, now, more, nil
}

// each visits a whole list, and returns the store's time at its start.
func (c *connection) each(ctx context.Context, s source, filter url.Values, visit func(*resource)) (start time.Time, err error) {
	var b bookmark
	for more := true; more; {
		var page []*resource
		var now time.Time
		if page, now, more, err = c.nextPage(ctx, s, filter, maxPageSize, &b); err != nil {
			return start, err
		}
		start = cmp.Or(start, now)
		for _, r := range page {
			visit(r)
		}
	}
	return start, nil
}

// modifiedAfter returns the filter for the resources that changed after a Unix time, or for all of
// them if it is zero. A sale sets the time of its product or variation (wc_update_product_stock), and
// a refund that of its order (wc_create_refund).
func modifiedAfter(unix int64) url.Values {
	if unix == 0 {
		return url.Values{}
	}
	return url.Values{"modified_after": {formatTime(unix)}, "dates_are_gmt": {"true"}}
}

// call sends a request whose response is one resource.
func (c *connection) call(ctx context.Context, method, path string, body any) (*resource, error) {
	op := "write " + path
	if method == http.MethodGet {
		op = "read " + path
	}
	var raw json.RawMessage
	request := httpx.Request{Op: op, Method: method, Path: apiPath + path, Query: rawQuery(path), Body: body}
	resp, err := c.JSON(ctx, request, &raw)
	if err != nil {
		return nil, err
	}
	r := parseResource(raw, resp.Date)
	if resp.Date.IsZero() || r.ID == 0 {
		return nil, c.Unexpected(request, "it lacks the id or the Date header")
	}
	return r, nil
}

// put updates current, or adds a resource to the collection if current is nil.
func (c *connection) put(ctx context.Context, collection string, current *resource, body document) (*resource, error) {
	if current == nil {
		return c.call(ctx, http.MethodPost, collection, body)
	}
	return c.call(ctx, http.MethodPut, current.address().path(collection), body)
}

func currencyRequest() httpx.Request {
	return httpx.Get("read the store's currency", apiPath+"data/currencies/current", nil)
}

func (c *connection) loadCurrency(ctx context.Context) (string, error) {
	r := currencyRequest()
	var currency struct{ Code string }
	if _, err := c.JSON(ctx, r, &currency); err != nil {
		return "", err
	}
	if _, ok := connectors.Money("0", currency.Code); !ok {
		return "", c.Unexpected(r, "it lacks a currency code")
	}
	return currency.Code, nil
}

// ReadTaxation implements connectors.TaxReader.
func (c *connection) ReadTaxation(ctx context.Context) (connectors.Taxation, error) {
	const op = "read the store's tax settings"
	var calculates, includes struct{ Value string }
	if err := c.Get(ctx, op, apiPath+"settings/general/woocommerce_calc_taxes", nil, &calculates); err != nil || calculates.Value != "yes" {
		return connectors.Untaxed, err
	}
	if err := c.Get(ctx, op, apiPath+"settings/tax/woocommerce_prices_include_tax", nil, &includes); err != nil || includes.Value != "yes" {
		return connectors.NetPrices, err
	}
	return connectors.GrossPrices, nil
}

// loadWeightUnit returns "kg", "g", "lbs" or "oz".
func (c *connection) loadWeightUnit(ctx context.Context) (string, error) {
	var setting struct{ Value string }
	err := c.Get(ctx, "read the store's unit of weight", apiPath+"settings/products/woocommerce_weight_unit", nil, &setting)
	return setting.Value, err
}
