package woocommerce

import (
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/entente-sync/entente/connectors/kit/catalog"
)

// surveyTime limits the listing for Warnings, so that the check of a large store ends in time.
const surveyTime = 15 * time.Second

// Warnings lists the products that a partner's store will not sell, and the variants without a SKU.
func (o *object) Warnings(ctx context.Context) ([]string, error) {
	if o.name != typeProduct && o.name != typeVariant {
		return nil, nil
	}
	var ids []string
	var b bookmark
	seen, more, start := 0, true, o.env.Now()
	for more && o.env.Now().Sub(start) < surveyTime {
		var page []*resource
		var err error
		filter := url.Values{"_fields": {"id,type,status,sku,regular_price,downloadable,variations,meta_data"}}
		if page, _, more, err = o.nextPage(ctx, source{"products", "any"}, filter, maxPageSize, &b); err != nil {
			return nil, err
		}
		if err := o.loadVariations(ctx, page...); err != nil {
			return nil, err
		}
		for _, r := range page {
			if seen++; o.name == typeProduct && r.ownKind() != catalog.Goods || o.name == typeVariant && r.lacksSKU() {
				ids = append(ids, formatID(r.ID))
			}
		}
	}
	var warnings []string
	switch {
	case ids != nil && o.name == typeProduct:
		warnings = []string{"these products are grouped, external, downloadable or of a plugin's type, so a partner's store keeps their copies as drafts: " + catalog.Enumerate(ids)}
	case ids != nil:
		warnings = []string{`these products have a variant without a SKU of its own, which syncs under a generated one such as "~SOCK/M": ` + catalog.Enumerate(ids)}
	}
	if more {
		warnings = append(warnings, fmt.Sprintf("only the first %d products were examined", seen))
	}
	return warnings, nil
}

func (r *resource) lacksSKU() bool {
	for _, v := range r.variants() {
		if ownSKU(v, r) == "" {
			return true
		}
	}
	return false
}
