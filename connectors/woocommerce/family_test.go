package woocommerce

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
)

func (s *store) setMember(key connectors.Key, member, text string) {
	s.use(func(e *woocommercesim.Store) error { return e.SetMember(key, member, text) })
}

func TestHiddenProductsRestrictTheirVariantsAndStock(t *testing.T) {
	for name, c := range map[string]struct {
		ofVariation          bool
		member, text         string
		restricted, inactive bool
	}{
		"draft":              {member: "status", text: "draft"},
		"private":            {member: "status", text: "private", restricted: true, inactive: true},
		"password":           {member: "post_password", text: "0", restricted: true},
		"disabled variation": {ofVariation: true, member: "status", text: "private", restricted: true, inactive: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			variant := s.stocked(3)
			keys := map[string]connectors.Key{typeVariant: variant, typeStock: variant}
			edited := variant
			if !c.ofVariation {
				edited = productOf(parseKey(variant))
				keys[typeProduct] = edited
			}
			objects := map[string]*object{}
			for name, key := range keys {
				objects[name] = s.open(name)
				s.wantFields(objects[name], key, nil) // fills the caches
			}
			s.setMember(edited, c.member, c.text)
			for name, key := range keys {
				rec, err := connectors.ReadOne(t.Context(), objects[name], key, connectors.Selection{})
				if err != nil || rec.Restricted != c.restricted || rec.Inactive != c.inactive {
					t.Errorf("%s: Restricted is %t and Inactive %t, %v", name, rec.Restricted, rec.Inactive, err)
				}
			}
		})
	}
}

func TestPublishingAProductListsItsVariations(t *testing.T) {
	s := newStore(t)
	variant, o, q := s.stocked(3), s.open(typeStock), connectors.Query{Limit: 1}
	product := productOf(parseKey(variant))
	poll := func() (keys []connectors.Key) {
		s.advance(time.Minute)
		for more := true; more; {
			page, err := o.Changes(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}
			for _, item := range page.Items {
				keys = append(keys, item.Key)
			}
			q.Cursor, more = page.Next, page.More
		}
		return keys
	}
	s.setMember(product, "post_password", "secret")
	poll()
	s.setMember(product, "name", "Renamed")
	if keys := poll(); keys != nil {
		t.Errorf("a new name listed %v", keys)
	}
	s.setMember(product, "post_password", "")
	if keys := poll(); !slices.Equal(keys, []connectors.Key{variant}) {
		t.Errorf("removing the password listed %v, want %s", keys, variant)
	}
}
