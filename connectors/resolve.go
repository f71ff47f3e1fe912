package connectors

import "context"

// Resolver is a Source whose record numbers (Record.Number) differ from its keys, and that can look
// up a record by number.
type Resolver interface {
	// Resolve returns the key of the record with a number, such as "OPS-12", or ClassNotFound. The
	// number is user input and must not be interpreted as part of a query. The record may be
	// outside the scope; Read then fails.
	Resolve(ctx context.Context, number string) (Key, error)
}
