package simkit

import (
	"fmt"

	"github.com/entente-sync/entente/connectors"
)

// Text returns a JSON value as text, or "" for null.
func Text(v any) string {
	if v == nil {
		return ""
	}
	return fmt.Sprint(v)
}

// Texts returns the text of each field that is in both fields and members, under the name that members gives it.
func Texts(fields Values, members map[string]string) map[string]any {
	doc := map[string]any{}
	for field, member := range members {
		if v, ok := fields[field]; ok {
			doc[member] = v.AsText()
		}
	}
	return doc
}

// AddressMembers has a vendor's names for the parts of an address: its two lines, city, region, postal code and country.
// The name of a part that the vendor lacks is "".
type AddressMembers [6]string

// Parts returns the parts of a by the vendor's names.
func (m AddressMembers) Parts(a *connectors.Address) map[string]*string {
	parts := map[string]*string{}
	for i, part := range []*string{&a.Line1, &a.Line2, &a.City, &a.Region, &a.PostalCode, &a.Country} {
		parts[m[i]] = part
	}
	delete(parts, "")
	return parts
}

// Read returns the address in a JSON object.
func (m AddressMembers) Read(doc map[string]any) (a connectors.Address) {
	for name, part := range m.Parts(&a) {
		*part = Text(doc[name])
	}
	return a
}

// Write sets all parts of an address in a JSON object, and returns the object.
func (m AddressMembers) Write(doc map[string]any, a connectors.Address) map[string]any {
	for name, part := range m.Parts(&a) {
		doc[name] = *part
	}
	return doc
}
