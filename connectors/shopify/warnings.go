package shopify

import (
	"context"
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
)

// surveyTime limits the listing for Warnings, so that the check of a large store ends in time.
const surveyTime = 15 * time.Second

// Warnings lists the products that a partner's store will not sell, and reports whether copies reach the
// online store.
func (p *products) Warnings(ctx context.Context) ([]string, error) {
	warnings, err := p.survey(ctx, "these products are gift cards, bundles or copies of such, which other stores keep as drafts: ", fieldKind, func(rec *connectors.Record) string {
		if rec.Fields[fieldKind].AsText() == catalog.Goods {
			return ""
		}
		return string(rec.Key)
	})
	if err != nil {
		return nil, err
	}
	publication, err := p.loadOnlineStore(ctx)
	if err == nil && publication == "" {
		warnings = append(warnings, "copied products are not added to the online store; give the app the scope write_publications")
	}
	return warnings, err
}

// Warnings lists the products that have variants without a SKU.
func (v *variants) Warnings(ctx context.Context) ([]string, error) {
	const message = `these products have a variant without a SKU, which syncs under a generated one such as "~sock/M": `
	return v.survey(ctx, message, fieldSKU, func(rec *connectors.Record) string {
		if !catalog.IsGenerated(rec.Fields[fieldSKU].AsText()) {
			return ""
		}
		return rec.Fields[fieldProduct].AsText()
	})
}

// survey returns a message followed by the ids that idOf finds in the records, unless there are none.
func (r *resource) survey(ctx context.Context, message, field string, idOf func(*connectors.Record) string) (warnings []string, err error) {
	var ids []string
	found, seen, start := map[string]bool{"": true}, 0, r.env.Now()
	page := connectors.Page{More: true}
	for page.More && r.env.Now().Sub(start) < surveyTime {
		if page, err = r.Scan(ctx, connectors.Query{Cursor: page.Next, Select: only(field)}); err != nil {
			return nil, err
		}
		for _, item := range page.Items {
			if seen++; item.Record != nil && !found[idOf(item.Record)] {
				found[idOf(item.Record)], ids = true, append(ids, idOf(item.Record))
			}
		}
	}
	if ids != nil {
		warnings = append(warnings, message+catalog.Enumerate(ids))
	}
	if page.More {
		warnings = append(warnings, fmt.Sprintf("only the first %d %ss were examined", seen, r.name))
	}
	return warnings, nil
}
