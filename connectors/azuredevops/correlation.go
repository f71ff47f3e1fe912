package azuredevops

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Work items have no external ID, and a default process has no spare field. The
// correlation key is therefore the fragment of a hyperlink that the create itself adds.
const correlationPrefix = "/_workitems#entente-"

func (o *object) correlationOperation(correlation string) operation {
	return addRelation(relHyperlink, o.webURL()+"#entente-"+correlation, "Created by Entente. This link prevents duplicates.")
}

func correlationOf(w *workItem) string {
	for _, r := range w.Relations {
		// The comment distinguishes it from a partner's URL that SetLink added.
		if _, key, _ := strings.Cut(r.URL, correlationPrefix); r.Rel == relHyperlink && schema.IsCorrelation(key) &&
			!strings.Contains(r.Attributes.Comment, "[entente:") {
			return key
		}
	}
	return ""
}

// pairKeyOf returns the pair key of a work item and the index of the hyperlink that has it, or -1.
func pairKeyOf(w *workItem) (index int, pairKey string) {
	for i, r := range w.Relations {
		_, fragment, _ := strings.Cut(r.URL, "/_workitems#")
		if text, err := url.QueryUnescape(fragment); err == nil && r.Rel == relHyperlink && connectors.HasPairKey(text) {
			return i, text
		}
	}
	return -1, ""
}

// SetPairKey implements connectors.PairKeyWriter with a hyperlink like that of a correlation key.
func (o *object) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	_, err := o.modify(ctx, connectors.Write{Key: key, Quiet: true}, func(item *workItem) (ops []operation, _ error) {
		switch i, current := pairKeyOf(item); {
		case current == pairKey:
			return nil, nil
		case i >= 0:
			ops = append(ops, removeRelation(i))
		}
		return append(ops, addRelation(relHyperlink, o.webURL()+"#"+url.QueryEscape(pairKey), "Added by Entente. This link prevents duplicates.")), nil
	})
	return err
}

// Find implements connectors.Finder. WIQL cannot search hyperlinks, so it lists the work
// items that the account created, and reads those that it has not seen since it started.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	const limit = 10_000 // a query fails above 20,000 results
	if !schema.IsCorrelation(correlation) {
		return nil, nil
	}
	var keys []connectors.Key
	for after := 0; ; {
		ids, err := o.queryIDs(ctx, o.scope.projectCondition()+" AND [System.CreatedBy] = @Me AND [System.HyperLinkCount] > 0", after, limit)
		if err != nil {
			return nil, err
		}
		if err := o.indexCorrelations(ctx, ids); err != nil {
			return nil, err
		}
		for _, id := range ids {
			if found, _ := o.correlations.Load(id); found == correlation {
				keys = append(keys, keyOf(id))
			}
		}
		if len(ids) < limit {
			return keys, nil
		}
		after = ids[len(ids)-1]
	}
}

func (o *object) indexCorrelations(ctx context.Context, ids []int) error {
	unknown := lists.Without(ids, func(id int) bool {
		_, known := o.correlations.Load(id)
		return known
	})
	for chunk := range slices.Chunk(unknown, pageSize) {
		items, err := o.fetch(ctx, chunk)
		if err != nil {
			return err
		}
		for _, w := range items {
			o.correlations.Store(w.ID, correlationOf(w))
		}
	}
	return nil
}
