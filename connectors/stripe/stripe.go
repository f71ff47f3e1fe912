// Package stripe syncs the customers of a Stripe account and its products with their default
// prices, and reads its payments and refunds.
//
// Changes, field history and deletions come from the account's events, which Stripe keeps for 30
// days. Records have no revision. See docs/connectors/stripe.md for fields and limits.
//
// API reference: https://docs.stripe.com/api
//
// Rare cases and quirks:
//   - Stripe keeps events for 30 days. After a longer pause, the agent lists all records again. A record that was
//     deleted in between is then record.not_found, unless it is a customer.
//   - If a user chooses another default price between a crash and the next poll, the oldest price stays active.
//   - Stripe has no event for a change of a payment's amount, customer or metadata. The next sweep finds it.
//   - Stripe documents both zero and two decimal places for UGX.
//   - The change of a legacy price with a trial period is held.
//
// No recording confirms these assumptions:
//   - that an event is listed within 30 seconds (if not, the next sweep finds the change)
//   - that an account with an old default API version gets refund.created for every refund (if not, a sweep finds
//     it)
//   - the shape of previous_attributes for addresses and metadata
//   - the names of the key's permissions, and the monthly limit on reads
//   - the wording of errors, which is from public bug reports
//
// Within connectors, it may import connectors and kit/...
package stripe

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// Options are the settings of a connection.
type Options struct {
	SKUKey         string   `yaml:"sku_key" doc:"metadata key of a product's SKU; default sku"`
	OrderNumberKey string   `yaml:"order_number_key" doc:"metadata key of a payment's order number; default order_id"`
	Metadata       []string `yaml:"metadata" doc:"further metadata keys, each of which becomes the text field metadata.KEY of all objects"`
}

// Object types.
const (
	typeCustomer = "customer"
	typeProduct  = "product"
	typePayment  = "payment"
	typeRefund   = "refund"
)

const (
	// apiVersion fixes the shape of responses, whatever the account's default is.
	// https://docs.stripe.com/api/versioning
	apiVersion = "2026-08-26.dahlia"
	// defaultRate stays below the 25 calls per second of a sandbox.
	// https://docs.stripe.com/rate-limits
	defaultRate = 20
	// ownMetadata starts the metadata keys that the connector keeps for itself.
	ownMetadata = "entente_"
)

// https://docs.stripe.com/metadata#data
var metadataKeySyntax = regexp.MustCompile(`^[^\[\]]{1,40}$`)

// Spec describes the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "stripe",
		Title:         "Stripe",
		Summary:       "Customers and products with their prices, and payments and refunds (read-only).",
		Group:         connectors.GroupStores,
		Address:       "https://api.stripe.com",
		Setup:         connectors.Setup{Logo: connectors.Logo{Color: "#635bff", Icon: "stripe"}},
		Tier:          connectors.TierSimulator,
		TestedAgainst: "a simulator, the official OpenAPI description, and stripe-mock; not a real Stripe account",
		Preparation: []string{
			"Create a restricted API key that may read events and payments, and write customers, products and prices.",
			"Give each existing product that should sync the metadata key sku.",
		},
		Options:  Options{},
		Objects:  []string{typeCustomer, typeProduct, typePayment, typeRefund},
		Auth:     []connectors.AuthMethod{connectors.AuthToken},
		Bindings: bindings,
		TaxField: fieldIncludesTax,
		Open:     open,
	}
}

// connection is one Stripe account.
type connection struct {
	env connectors.Env
	*httpx.Client
	// tag starts the connection's idempotency keys. Events repeat the key, which is the only sign
	// of who made a change.
	tag string
	// objects are shared by all bindings, so that they have one event log and one price lock.
	objects   map[string]connectors.Object
	webhookMu sync.Mutex
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	o := connectors.Settings[Options](env.Options)
	o.SKUKey, o.OrderNumberKey = cmp.Or(o.SKUKey, "sku"), cmp.Or(o.OrderNumberKey, "order_id")
	for setting, keys := range map[string][]string{"sku_key": {o.SKUKey}, "order_number_key": {o.OrderNumberKey}, "metadata": o.Metadata} {
		if slices.ContainsFunc(keys, func(key string) bool {
			return !metadataKeySyntax.MatchString(key) || strings.HasPrefix(key, ownMetadata)
		}) {
			return nil, env.BadSetting("options."+setting, "want a key of 1 to 40 characters without square brackets that does not start with %s", ownMetadata)
		}
	}
	env.URL = strings.TrimSuffix(env.BaseURL(), "/v1")
	client, err := httpx.New(httpx.Config{
		Env: env, Classify: classify, RatePerSecond: defaultRate, Header: http.Header{"Stripe-Version": {apiVersion}},
	})
	if err != nil {
		return nil, err
	}
	c := &connection{env: env, Client: client, tag: "entente-" + digest(env.Name)[:8] + "-"}
	c.objects = map[string]connectors.Object{
		typeCustomer: newCustomers(c, o), typeProduct: newProducts(c, o), typePayment: newPayments(c, o), typeRefund: newRefunds(c, o),
	}
	return c, nil
}

// digest returns 32 hex digits that identify a text.
func digest(text string) string {
	return schema.Digest([]byte(text), 16)
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if o, ok := c.objects[cmp.Or(cfg.Type, typeCustomer)]; ok {
		return o, nil
	}
	return nil, c.env.BadSetting("object", "want customer, product, payment or refund, got %q", cfg.Type)
}

// Tenant implements connectors.TenantReader. The test mode of an account has the account's ID, but other records.
// https://docs.stripe.com/api/accounts/retrieve
func (c *connection) Tenant(ctx context.Context) (connectors.Tenant, error) {
	var account struct {
		ID      string
		Profile struct{ Name string } `json:"business_profile"`
	}
	if err := c.Get(ctx, "read the account", "v1/account", nil, &account); err != nil {
		return connectors.Tenant{}, err
	}
	if strings.Contains(c.env.Auth.Secret.Reveal(), "_test_") {
		account.ID += "-test"
	}
	return connectors.Tenant{ID: account.ID, Name: account.Profile.Name}, nil
}

// Check implements connectors.Checker. Every object needs the permission to read events.
func (c *connection) Check(ctx context.Context) error {
	_, err := c.list(ctx, "events", url.Values{}, "", 1)
	return err
}
