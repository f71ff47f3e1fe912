package woocommercesim

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

func newEntity(kind string, parent int64) *entity {
	blank := func(members ...string) document {
		doc := document{}
		for _, name := range members {
			doc[name] = ""
		}
		return doc
	}
	address := []string{"first_name", "last_name", "company", "address_1", "address_2", "city", "state", "postcode", "country", "phone"}
	e := &entity{kind: kind, parent: parent}
	switch kind {
	case products:
		e.members = blank("name", "slug", "description", "short_description", "post_password")
		maps.Copy(e.members, document{"type": "simple", "catalog_visibility": "visible", "tags": []any{}, "images": []any{}})
	case variations:
		e.members = document{"type": "variation", "image": nil}
	case categories:
		e.members = document{"name": "", "parent": 0}
	case globalAttributes:
		e.members = blank("name")
	case customers:
		e.members = blank("email", "first_name", "last_name")
		maps.Copy(e.members, document{"role": "customer", "billing": blank(append(address, "email")...), "shipping": blank(address...)})
	case orders:
		e.members = document{
			"status": "pending", "currency": storeCurrency, "customer_note": "", "payment_method": "", "payment_method_title": "",
			"billing": blank(append(address, "email")...), "shipping": blank(address...),
		}
	case webhooks:
		e.members = blank("name", "topic", "delivery_url", "secret", "status")
	}
	if kind == products || kind == variations {
		maps.Copy(e.members, blank("sku", "global_unique_id", "regular_price", "sale_price", "weight"))
		maps.Copy(e.members, document{
			"status": "publish", "attributes": []any{}, "virtual": false, "downloadable": false, "stock_status": "instock", "backorders": "no",
		})
	}
	return e
}

// save validates a request body and applies it to a new or existing entity.
func (s *Store) save(e *entity, body document) error {
	if err := s.validate(e, body); err != nil {
		return err
	}
	for name, old := range e.members {
		switch _, isText := old.(string); {
		case body[name] == nil, e.kind == orders && name == "status":
		case isText:
			e.members[name] = strings.TrimSpace(text(body[name]))
		case name == "billing" || name == "shipping":
			parts, _ := body[name].(document)
			for part := range e.object(name) {
				if v, ok := parts[part]; ok {
					e.object(name)[part] = text(v)
				}
			}
		}
	}
	for _, entry := range documents(body["meta_data"]) {
		switch key := text(entry["key"]); {
		case e.kind == customers && strings.HasPrefix(key, "_"):
		case e.kind == orders && e.setProperty(key, entry["value"]):
		default:
			s.setMeta(&e.meta, key, entry["value"])
		}
	}
	switch e.kind {
	case products, variations:
		s.saveProduct(e, body)
	case orders:
		s.saveOrder(e, body)
	case categories:
		e.members["name"], e.members["parent"] = escapeName.Replace(e.text("name")), number(body["parent"])
	case customers:
		for _, name := range []string{"first_name", "last_name"} {
			e.members[name] = escapeName.Replace(e.text(name))
		}
		if e.id == 0 {
			s.Mails = append(s.Mails, e.text("email"))
		}
	}
	s.commit(e)
	return nil
}

// escapeName stands for the HTML filter that the API applies to the name of a product.
var escapeName = strings.NewReplacer("&amp;", "&amp;", "&lt;", "&lt;", "&gt;", "&gt;", "&#", "&#", `\`, "", "&", "&amp;", "<", "", ">", "")

// checkRequest does what the API does to a request and the store's own pages do not. The store lets
// customers choose their user names and passwords, which makes both required.
func checkRequest(e *entity, body document) error {
	if name, ok := body["name"].(string); ok && e.kind == products {
		body["name"] = escapeName.Replace(name)
	}
	for _, name := range []string{"description", "short_description"} {
		if description, ok := body[name].(string); ok {
			body[name] = strings.ReplaceAll(unsafeTag.ReplaceAllString(description, ""), `\`, "")
		}
	}
	if e.kind == customers && e.id == 0 && (body["username"] == nil || body["password"] == nil) {
		return reject("rest_missing_callback_param", "Missing parameter(s): username, password")
	}
	return nil
}

// holder returns another entity of e's sort that has the value that body gives a member.
func (s *Store) holder(e *entity, body document, member string) *entity {
	wanted := strings.TrimSpace(text(body[member]))
	if wanted == "" {
		return nil
	}
	return lists.Find(s.entities, func(other *entity) bool {
		return other != e && other.text("status") != "trash" && strings.EqualFold(other.text(member), wanted)
	})
}

func (s *Store) validate(e *entity, body document) error {
	statuses := map[string][]string{
		products: {"draft", "pending", "private", "publish", "future"},
		orders:   {"pending", "processing", "on-hold", "completed", statusCanceled, "refunded", "failed"},
	}[e.kind]
	if statuses != nil && body["status"] != nil && !slices.Contains(statuses, text(body["status"])) {
		return invalidParameter("status")
	}
	if v := body["catalog_visibility"]; v != nil && !slices.Contains([]string{"visible", "catalog", "search", "hidden"}, text(v)) {
		return invalidParameter("catalog_visibility")
	}
	if billing, _ := body["billing"].(document); billing["email"] != nil && !isEmail(text(billing["email"])) {
		return invalidParameter("billing")
	}
	switch e.kind {
	case products, variations:
		if other := s.holder(e, body, "sku"); other != nil {
			return failure(http.StatusBadRequest, "product_invalid_sku", "Invalid or duplicated SKU.", document{"resource_id": other.id})
		}
		if s.holder(e, body, "global_unique_id") != nil {
			return reject("product_invalid_global_unique_id", "Invalid or duplicated GTIN, UPC, EAN or ISBN.")
		}
		return s.validateImages(e, body)
	case categories:
		if lists.Find(s.entities, func(other *entity) bool {
			return other.kind == categories && number(other.members["parent"]) == number(body["parent"]) && strings.EqualFold(other.text("name"), text(body["name"]))
		}) != nil {
			return reject("term_exists", "A term with the name provided already exists with this parent.")
		}
	case customers:
		if (e.id == 0 || body["email"] != nil) && !isEmail(text(body["email"])) {
			return invalidParameter("email")
		}
		switch taken := s.holder(e, body, "email") != nil; {
		case taken && e.id == 0:
			return reject("registration-error-email-exists", "An account is already registered with this email address.")
		case taken:
			return reject("woocommerce_rest_customer_invalid_email", "Email address is invalid.")
		}
	case orders:
		return s.validateOrder(e, body)
	}
	return nil
}
