package connectors

import "context"

// Tenant is one customer's part of a product that serves many, such as a HubSpot account or a Slack workspace.
type Tenant struct {
	// ID never changes. It is "" if the tenant is unknown.
	ID string `json:"id"`
	// Name is what users call the tenant, or "".
	Name string `json:"name,omitempty"`
}

// String returns the name and the ID, as in "Acme (T0123)".
func (t Tenant) String() string {
	if t.Name == "" {
		return t.ID
	}
	return t.Name + " (" + t.ID + ")"
}

// TenantReader is a Connection whose credentials select a tenant. The agent makes no other call with credentials that lead to
// another tenant than before; see package kit/tenant.
type TenantReader interface {
	// Tenant returns the tenant of the present credentials. It uses no cache, and makes its requests with ctx.
	Tenant(ctx context.Context) (Tenant, error)
}
