package shopify

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// An active product is ready to sell, but visitors see it only if it is published in the online store. A product for the till or
// for wholesale is not. The field offline tells the two apart.

// isOffline reports whether a product with the given status would be on sale, but not in the online store. It is false for a copy,
// which the app may not be allowed to publish, and in a store without that channel.
func (o *object) isOffline(ctx context.Context, product node, status string) (bool, error) {
	published, err := time.Parse(time.RFC3339, text(product, "publishedAt"))
	isCopy := at(product, "metafield") != nil || productStateOf(product).Incomplete
	if err == nil && !published.After(o.env.Now().Add(maxClockError)) || !isOnSale(status) || isCopy {
		return false, nil
	}
	publication, err := o.onlineStore.Get(ctx, o.loadOnlineStore)
	return publication != "", err
}

// maxClockError keeps a product that was just published from counting as scheduled.
const maxClockError = time.Minute

// publishIfWritten adds a product to the online store if an update puts it on sale, and the binding has the field offline.
func (p *products) publishIfWritten(ctx context.Context, current node, w connectors.Write, input node) error {
	_, writesStatus := w.Fields[fieldStatus]
	_, writesOffline := w.Fields[fieldOffline]
	if !writesOffline && (!writesStatus || !slices.Contains(w.Select.Fields, fieldOffline)) {
		return nil
	}
	offline, err := p.isOffline(ctx, current, cmp.Or(text(input, fieldStatus), text(current, fieldStatus)))
	if err != nil || !offline {
		return connectors.NotWritten(err)
	}
	return p.publish(ctx, current["id"])
}

// publish adds a product or a collection to the online store. It does nothing if the app may not; see Warnings.
func (o *object) publish(ctx context.Context, id any) error {
	publication, err := o.onlineStore.Get(ctx, o.loadOnlineStore)
	if err != nil || publication == "" {
		return err
	}
	_, err = o.execute(ctx, "publish to the online store", `mutation Publish($id: ID!, $publication: ID!) {
		publishablePublish(id: $id, input: [{publicationId: $publication}]) { `+userErrors+` } }`, node{"id": id, "publication": publication})
	if httpx.IsDenied(err) {
		o.env.Log.Warn("a copy is not in the online store; give the app the scope write_publications", "id", id)
		return nil
	}
	return err
}

// loadOnlineStore returns the publication of the online store, which is the only channel that can schedule
// publishing. It returns "" if the store has none, or the app may not list publications.
// https://shopify.dev/docs/api/admin-graphql/2026-07/mutations/publishablePublish
func (c *connection) loadOnlineStore(ctx context.Context) (string, error) {
	resp, err := c.call(ctx, request{op: "list sales channels", query: `query Publications { publications(first: 100, catalogType: APP) { nodes { id supportsFuturePublishing } } }`})
	if httpx.IsDenied(err) {
		return "", nil
	}
	for _, p := range list(resp.data, "publications", "nodes") {
		if at(p, "supportsFuturePublishing") == true {
			return text(p, "id"), nil
		}
	}
	return "", err
}
