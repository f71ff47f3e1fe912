// Package woocommercesim simulates the REST API v3 of a WooCommerce store. It is not the real system:
// it follows the API reference, and the behavior of WooCommerce's source for stock and e-mail.
//
// The store sells in US dollars, and has no rate limits. It has one tax rate for each country, and coupons for a
// percentage.
//
// Within connectors, it may import connectors, kit/... and simkit.
package woocommercesim

import (
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	storeCurrency  = "USD"
	consumerSecret = "cs_simulated"
	syncKey        = "ck_entente"
	userKey        = "ck_alice"
)

// Definition describes the simulator.
func Definition() simkit.Definition {
	return simkit.Definition{
		Name: "woocommerce", Connector: "woocommerce",
		Options:  map[string]string{"overlap": "2s", "customer_interval": "1ns"},
		SyncAuth: simkit.BasicAuth(syncKey, consumerSecret), UserAuth: simkit.BasicAuth(userKey, consumerSecret),
		New: func(server *simkit.Server) simkit.Tracker {
			s := &Store{server: server, byID: map[int64]*entity{}, media: map[int64]string{}}
			s.routes()
			s.Records = simkit.Records{Schema: recordTypes(), List: s.listRows, Save: s.saveRow}
			server.SetEditor(s)
			return nil
		},
	}
}

// Store is the state of the simulator and its simkit.Editor.
type Store struct {
	simkit.Records

	server *simkit.Server
	// Mails has the recipient of each e-mail about an order or an account. The store's own is "owner".
	Mails []string
	// Uploads counts the images that the store has loaded from a URL.
	Uploads int

	settings map[string]string
	taxRates map[string]*big.Rat // by country
	coupons  map[string]*big.Rat // percentages by code

	lastID   int64
	entities []*entity // by id
	byID     map[int64]*entity
	media    map[int64]string // the URL of each image
}

// Kinds of entities. Each is also the path of its list.
const (
	products   = "products"
	variations = "variations"
	customers  = "customers"
	orders     = "orders"
	webhooks   = "webhooks"

	categories       = "products/categories"
	globalAttributes = "products/attributes"
)

type document = map[string]any

// entity is a product, variation, customer, order or webhook.
type entity struct {
	kind              string
	id, parent        int64
	created, modified time.Time
	// members holds the values that the API returns as they were written.
	members document
	meta    metadata

	tracksStock bool
	quantity    int64
	sale        [2]time.Time // its start and end
	categories  []*entity

	lines                     []*line
	shipping, fees            []*charge
	refunds                   []*refund
	customer                  int64
	paid, completed           time.Time
	stockReduced, ownerMailed bool
}

func (e *entity) text(member string) string { return text(e.members[member]) }

func (e *entity) object(member string) document {
	doc, _ := e.members[member].(document)
	return doc
}

func (e *entity) attributes() []document { return documents(e.members["attributes"]) }

func (e *entity) isVariant() bool { return e.kind == variations || e.text("type") == "simple" }

// find returns the entity of a kind that has an id, or nil.
func (s *Store) find(kind string, id any) *entity {
	if e := s.byID[number(id)]; e != nil && e.kind == kind {
		return e
	}
	return nil
}

func (s *Store) now() time.Time { return s.server.Now().UTC().Truncate(time.Second) }

func (s *Store) newID() int64 {
	s.lastID++
	return s.lastID
}

// commit stores a new or changed entity and sends its webhooks.
func (s *Store) commit(e *entity) {
	event := "updated"
	if e.modified = s.now(); e.id == 0 {
		e.id, e.created, event = s.newID(), e.modified, "created"
		s.entities, s.byID[e.id] = append(s.entities, e), e
	}
	if e.text("status") == "trash" {
		event = "deleted"
	}
	s.deliver(e, event)
}

// metadata holds custom values in the order in which they were added.
type metadata []document

func (m metadata) get(key string) string {
	for _, entry := range m {
		if entry["key"] == key {
			return text(entry["value"])
		}
	}
	return ""
}

// setMeta replaces the value of a key. Nil removes it.
func (s *Store) setMeta(m *metadata, key string, v any) {
	*m = slices.DeleteFunc(*m, func(entry document) bool { return entry["key"] == key })
	if v != nil {
		*m = append(*m, document{"id": s.newID(), "key": key, "value": v})
	}
}

// failure returns an error response. details are further members of its data.
func failure(status int, code, message string, details document) error {
	data := document{"status": status}
	maps.Copy(data, details)
	return simkit.Reject(status, message, document{"code": code, "message": message, "data": data})
}

func reject(code, message string) error {
	return failure(http.StatusBadRequest, code, message, nil)
}

func invalidParameter(name string) error {
	return failure(http.StatusBadRequest, "rest_invalid_param", "Invalid parameter(s): "+name, document{"params": document{name: name + " is not valid."}})
}

var text = simkit.Text

// number returns zero if v is not a whole number.
func number(v any) (n int64) {
	_, _ = fmt.Sscan(text(v), &n) // leaves n alone
	return n
}

// documents returns the objects in a JSON array.
func documents(v any) (docs []document) {
	list, _ := v.([]any)
	for _, element := range list {
		if doc, ok := element.(document); ok {
			docs = append(docs, doc)
		}
	}
	return docs
}

func isEmail(address string) bool {
	local, domain, _ := strings.Cut(address, "@")
	return local != "" && strings.Contains(domain, ".") && !strings.Contains(address, " ")
}
