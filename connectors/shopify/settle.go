package shopify

import (
	"context"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
)

// Some writes to a product or a variant take several mutations. The first stores the whole write, so that the
// fields read as written from then on. settleProduct makes the others, and a read repeats it after an interruption.

// offerFields selects what a write needs to know about each variant of a product.
const offerFields = `nodes { id sku price compareAtPrice inventoryPolicy inventoryQuantity selectedOptions { name value }
	inventoryItem { tracked requiresShipping measurement { weight { unit value } } } media(first: 1) { nodes { id } } ` +
	correlationField + ` ` + stateField + ` } ` + pageInfo

// lockProduct waits for the other writes to a product and its variants, which share its options, its
// media and its state.
func (c *connection) lockProduct(ctx context.Context, key string) (unlock func(), err error) {
	return c.locks.Lock(ctx, "the product "+key)
}

// fetchProduct reads a product with all its variants before a write.
func (o *object) fetchProduct(ctx context.Context, id any) (node, error) {
	resp, err := o.call(ctx, request{"read product", `query Product($id: ID!) { product(id: $id) { id handle status publishedAt
		` + kindFields + ` ` + correlationField + ` ` + stateField + `
		options { id name values } ` + galleryFields + ` collections(first: 50) { nodes { ` + collectionFields + ` } }
		variants(first: 100) { ` + offerFields + ` } } }`, node{"id": id}})
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	product, _ := resp.data["product"].(node)
	if product == nil {
		return nil, o.notFound()
	}
	return product, connectors.NotWritten(o.loadVariants(ctx, product, offerFields))
}

// isUnsettled reports whether settleProduct may have something to do.
func isUnsettled(product node) bool {
	s := productStateOf(product)
	return s.Arranging || s.Images.Pending != nil || s.Incomplete && isComplete(product) || isRelisted(product) ||
		slices.ContainsFunc(list(product, "variants", "nodes"), func(v any) bool {
			state := variantStateOf(v, product)
			return state.Any != nil || state.CloneOf != "" || at(v, "metafield") != nil && state.Literal == nil && slices.Contains(valuesOf(v), noValue)
		})
}

// isRelisted reports whether a person has made a product active that has a written restriction, which ends that.
func isRelisted(product node) bool {
	return product[fieldStatus] == statusActive && productStateOf(product).Visibility != ""
}

// isComplete reports whether a copy has its variants. Shopify would give away one that lacks a price.
func isComplete(product any) bool {
	var have []string
	for _, v := range variantsOf(product) {
		if isUnpriced(v) {
			return false
		}
		have = append(have, skuOf(v, product))
	}
	return catalog.IsComplete(productStateOf(product).SKUs.Texts, have, have != nil)
}

// repair is settleProduct for a caller that does not hold the lock.
func (p *products) repair(ctx context.Context, product node) error {
	unlock, err := p.lockProduct(ctx, idOf(product))
	if err != nil {
		return err
	}
	defer unlock()
	return p.settleProduct(ctx, product["id"])
}

// settleProduct arranges a product's images, offers each value of an option that a variant leaves to the
// buyer, and puts a copy on sale that has become complete. The caller holds the product's lock.
func (o *object) settleProduct(ctx context.Context, id any) error {
	product, err := o.fetchProduct(ctx, id)
	if err != nil || !isUnsettled(product) {
		return err
	}
	if err := o.settleOptions(ctx, product); err != nil {
		return err
	}
	s, input := productStateOf(product), node{"id": id}
	completed := s.Incomplete && isComplete(product)
	if !completed && !s.Arranging && s.Images.Pending == nil && !isRelisted(product) {
		return nil
	}
	if isRelisted(product) {
		s.Visibility = ""
	}
	if err := o.arrangeGallery(ctx, product, &s); err != nil {
		return err
	}
	if completed {
		if err := o.publish(ctx, id); err != nil {
			return err
		}
		if s.Status != "" && product[fieldStatus] == statusDraft {
			input[fieldStatus] = s.Status
		}
		s.Incomplete, s.Status = false, ""
	}
	return o.updateParent(ctx, input, s, nil)
}

// updateParent updates a product and its state on behalf of another write.
func (o *object) updateParent(ctx context.Context, input node, s productState, media []any) error {
	addState(input, s)
	_, err := o.execute(ctx, "update product", `mutation SettleProduct($product: ProductUpdateInput!, $media: [CreateMediaInput!]) {
		productUpdate(product: $product, media: $media) { `+userErrors+` } }`, node{"product": input, "media": media})
	return err
}

// gallery returns the media of a product. Only an image has a URL or a source.
func gallery(product any) []catalog.Image {
	var images []catalog.Image
	for _, m := range list(product, "media", "nodes") {
		images = append(images, catalog.Image{ID: text(m, "id"), URL: text(m, "image", "url")})
	}
	return productStateOf(product).Images.Resolve(images)
}

func sharedImages(product any) []string {
	s := productStateOf(product)
	if s.Arranging {
		return s.Gallery
	}
	return slices.DeleteFunc(catalog.URLs(gallery(product)), func(url string) bool { return slices.Contains(s.Extra, url) })
}

// addImages returns the media that a product needs to have an image for each URL, and notes their sources in s.
// Shopify appends them to the gallery.
func addImages(product any, s *productState, urls []string) (media []any) {
	images := gallery(product)
	for _, image := range catalog.Choose(urls, images) {
		if image.ID == "" && !slices.Contains(images, image) {
			images, media = append(images, image), append(media, node{"originalSource": image.Source, "mediaContentType": "IMAGE"})
		}
	}
	s.Images = catalog.SourcesOf(images)
	return media
}

// arrangeGallery removes the images that were not written, unless a variant shows them, and puts the others
// in order. It notes the result in s.
func (o *object) arrangeGallery(ctx context.Context, product node, s *productState) error {
	images := gallery(product)
	if s.Images = catalog.SourcesOf(images); !s.Arranging {
		return nil
	}
	wanted := catalog.Choose(s.Gallery, images)
	var removed, moves []any
	s.Extra = nil
	for _, image := range images {
		switch {
		case image.Shared() == "" || slices.ContainsFunc(wanted, func(w catalog.Image) bool { return w.ID == image.ID }):
		case slices.ContainsFunc(list(product, "variants", "nodes"), func(v any) bool { return text(first(v, "media", "nodes"), "id") == image.ID }):
			s.Extra = append(s.Extra, image.Shared())
		default:
			removed = append(removed, node{"id": image.ID, "referencesToRemove": []any{product["id"]}})
		}
	}
	var placed []string
	inOrder := true
	for _, image := range wanted {
		if image.ID != "" && !slices.Contains(placed, image.ID) {
			inOrder = inOrder && images[len(placed)].ID == image.ID
			moves, placed = append(moves, node{"id": image.ID, "newPosition": strconv.Itoa(len(placed))}), append(placed, image.ID)
		}
	}
	var mutations []mutation
	if removed != nil {
		mutations = append(mutations, mutation{field: fieldImages, request: request{"remove images", `mutation RemoveImages($files: [FileUpdateInput!]!) {
			fileUpdate(files: $files) { ` + userErrors + ` } }`, node{"files": removed}}})
	}
	if !inOrder {
		mutations = append(mutations, mutation{field: fieldImages, request: request{"order images", `mutation OrderImages($id: ID!, $moves: [MoveInput!]!) {
			productReorderMedia(id: $id, moves: $moves) { job { id done } userErrors: mediaUserErrors { field message } } }`, node{"id": product["id"], "moves": moves}}})
	}
	s.Gallery, s.Arranging = nil, false
	_, err := o.mutateAll(ctx, mutations)
	return err
}
