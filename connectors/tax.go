package connectors

import "context"

// Taxation tells how a store's prices relate to the tax.
type Taxation int

// The kinds of prices.
const (
	Untaxed     Taxation = iota // the store calculates no tax
	NetPrices                   // the tax is added at checkout
	GrossPrices                 // the price includes the tax
)

// TaxReader is an Object of a store.
type TaxReader interface {
	// ReadTaxation returns the store's setting.
	ReadTaxation(ctx context.Context) (Taxation, error)
}
