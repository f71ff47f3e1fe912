package shopifysim

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// onlineStore is the publication of the only sales channel.
const onlineStore = "gid://shopify/Publication/1"

// option is a product's option. Its values include those that no variant has.
type option struct {
	id, name string
	values   []string
}

func (s *Shop) newOptions(inputs []args) (options []*option) {
	for _, in := range inputs {
		o := &option{id: globalID("ProductOption", s.newID()), name: str(in, "name")}
		for _, v := range children(in, "values") {
			o.values = append(o.values, str(v, "name"))
		}
		options = append(options, o)
	}
	return options
}

func (s *Shop) defaultOptions() []*option {
	return s.newOptions([]args{{"name": defaultOption, "values": []any{args{"name": defaultTitle}}}})
}

func (p *product) optionIndex(name string) int {
	return slices.IndexFunc(p.options, func(o *option) bool { return o.name == name })
}

// listValues adds the values of a variant to the options of its product.
func (v *variant) listValues() {
	for i, o := range v.product.options {
		o.values = lists.Add(o.values, v.values[i])
	}
}

// createOptions implements the strategy LEAVE_AS_IS: each variant gets the first value. New options replace
// the default one.
func (s *Shop) createOptions(p *product, a args) (*product, *userError) {
	const maxOptions = 3
	options := s.newOptions(children(a, "options"))
	kept := p.options
	if len(p.variants) == 1 && p.variants[0].title() == defaultTitle {
		kept = nil
	}
	if len(kept)+len(options) > maxOptions || slices.ContainsFunc(options, func(o *option) bool { return o.values == nil || kept != nil && p.optionIndex(o.name) >= 0 }) {
		return nil, reject("A product can have up to three options, with different names and at least one value.", "options")
	}
	p.options = append(kept, options...)
	for _, v := range p.variants {
		v.values = v.values[:len(kept)]
		for _, o := range options {
			v.values = append(v.values, o.values[0])
		}
		s.touch(&v.record)
	}
	s.productChanged(p)
	return p, nil
}

// deleteOptions implements the strategy NON_DESTRUCTIVE.
func (s *Shop) deleteOptions(p *product, a args) (*product, *userError) {
	for _, id := range texts(a, "options") {
		i := slices.IndexFunc(p.options, func(o *option) bool { return o.id == id })
		if i < 0 {
			return nil, reject("Option does not exist", "options")
		}
		titles := map[string]bool{}
		for _, v := range p.variants {
			titles[fmt.Sprint(slices.Delete(slices.Clone(v.values), i, i+1))] = true
		}
		if len(titles) < len(p.variants) {
			return nil, reject("Cannot delete the option without deleting variants.", "options")
		}
		if p.options = slices.Delete(p.options, i, i+1); len(p.options) == 0 {
			p.options, p.variants[0].values = s.defaultOptions(), []string{"", defaultTitle}
		}
		for _, v := range p.variants {
			v.values = slices.Delete(v.values, i, i+1)
			s.touch(&v.record)
		}
	}
	s.productChanged(p)
	return p, nil
}

// image is a MediaImage. Unlike Shopify, the simulator has loaded it at once.
type image struct {
	record
	url string
}

func (i *image) render(*Shop) object {
	return i.object(object{"mediaContentType": "IMAGE", "image": object{"url": i.url}})
}

// imageList returns a connection in the order of images.
func imageList(images ...*image) resolver {
	return func(args) any {
		return object{"nodes": simkit.Map(simkit.Except(images, nil), func(i *image) any { return i })}
	}
}

func checkMedia(a args) *userError {
	for i, m := range children(a, "media") {
		if !strings.HasPrefix(str(m, "originalSource"), "http") {
			return reject("Image URL is invalid", "media", fmt.Sprint(i), "originalSource")
		}
	}
	return nil
}

// addMedia appends the media of a mutation to a product. Each source is loaded anew, under a new URL.
func (s *Shop) addMedia(p *product, a args) {
	for _, m := range children(a, "media") {
		i := &image{}
		s.add(i, "MediaImage")
		i.url = fmt.Sprintf("https://cdn.shopify.example/files/%d/%s?v=1", i.id, path.Base(str(m, "originalSource")))
		p.images = append(p.images, i)
		s.Uploads++
	}
}

func (s *Shop) updateFiles(a args) ([]any, *userError) {
	for _, in := range children(a, "files") {
		removed := lookup[*image](s, str(in, "id"))
		for _, id := range texts(in, "referencesToRemove") {
			p := lookup[*product](s, id)
			if p == nil || removed == nil {
				return nil, reject("File or product does not exist.", "files")
			}
			p.images = simkit.Except(p.images, removed)
			for _, v := range p.variants {
				if v.image == removed {
					v.image = nil
				}
			}
			s.productChanged(p)
		}
	}
	return []any{}, nil
}

func (s *Shop) reorderMedia(p *product, a args) (object, *userError) {
	for _, move := range children(a, "moves") {
		moved := lookup[*image](s, str(move, "id"))
		if from := slices.Index(p.images, moved); from >= 0 {
			p.images = slices.Delete(p.images, from, from+1)
			p.images = slices.Insert(p.images, min(int(integer(move, "newPosition")), len(p.images)), moved)
		}
	}
	s.productChanged(p)
	return object{"id": globalID("Job", s.newID()), "done": false}, nil
}

// collection is a manual collection.
type collection struct {
	record
	title string
}

func (c *collection) render(*Shop) object {
	return c.object(object{"title": c.title, "handle": handleOf(c.title), "ruleSet": nil})
}

func (s *Shop) createCollection(in args) (*collection, *userError) {
	c := &collection{title: strings.TrimSpace(str(in, "title"))}
	if c.title == "" {
		return nil, reject("Title can't be blank", "title")
	}
	s.add(c, "Collection")
	s.collections = append(s.collections, c)
	s.storeMetafields(c, in)
	return c, nil
}

func (s *Shop) editCollections(p *product, in args) *userError {
	p.collections = lists.Without(p.collections, func(c *collection) bool { return slices.Contains(texts(in, "collectionsToLeave"), c.globalID()) })
	for _, id := range texts(in, "collectionsToJoin") {
		c := lookup[*collection](s, id)
		if c == nil {
			return reject("Collection does not exist", "collectionsToJoin")
		}
		p.collections = lists.Add(p.collections, c)
	}
	return nil
}

func (s *Shop) publish(a args) (any, *userError) {
	if in := children(a, "input"); len(in) != 1 || in[0]["publicationId"] != onlineStore || s.byID[str(a, "id")] == nil {
		return nil, reject("Publication or resource does not exist", "id")
	}
	if p := lookup[*product](s, str(a, "id")); p != nil {
		p.published = true
	}
	return s.byID[str(a, "id")], nil
}

func (i *item) available() (sum int64) {
	for _, l := range i.levels {
		sum += l.available
	}
	return sum
}

// Offer is something that a buyer can put into the cart.
type Offer struct {
	Variant connectors.Key
	// Name is that of the product, followed by the buyer's choices: "Sock, Size: M".
	Name  string
	Price string
}

// Offers returns everything that is on sale: active, in the online store, and in stock or sold without it.
func (s *Shop) Offers() (offers []Offer) {
	for _, v := range s.variants {
		p := v.product
		if !p.published || p.status != "ACTIVE" && p.status != "UNLISTED" || v.item.tracked && v.item.available() <= 0 && v.policy != "CONTINUE" {
			continue
		}
		name := p.title
		for i, o := range p.options {
			if v.title() != defaultTitle || len(p.variants) > 1 {
				name += ", " + o.name + ": " + v.values[i]
			}
		}
		offers = append(offers, Offer{v.key(), name, v.price})
	}
	return offers
}

// SetChannels chooses whether a product is in the online store, and whether it can be bought only as a subscription.
func (s *Shop) SetChannels(key connectors.Key, published, subscriptionOnly bool) {
	if p, _ := s.updateProduct(args{"id": globalID("Product", key)}); p != nil {
		p.published, p.subscriptionOnly = published, subscriptionOnly
	}
}

// ProductStatus returns the status of a product as the API has it, such as "UNLISTED", or "" if there is none.
func (s *Shop) ProductStatus(key connectors.Key) string {
	if p := lists.FindBy(s.products, (*product).key, key); p != nil {
		return p.status
	}
	return ""
}
