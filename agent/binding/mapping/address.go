package mapping

import (
	"cmp"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/place"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// One system has the country "United States", and another "US". The pact keeps what the user has entered, and this file gives each
// system its own form.

// localAddress returns the address v with the country and the state as the system writes them. current is the address that the
// system has, or null. Other values than addresses are returned as they are.
func (r *Rule) localAddress(v, current value.Value) value.Value {
	if r.Field.Type != pact.TypeAddress || r.Field.Exact || v.IsNull() {
		return v
	}
	a, ok := connectors.AddressOf(v)
	if !ok {
		return v
	}
	if r.JoinsLines {
		a.Line1, a.Line2 = a.Street(), ""
	}
	old, _ := connectors.AddressOf(current)
	codes, oldCodes := place.WithCodes(a), place.WithCodes(old)
	switch {
	case r.localKind == connectors.FieldAddress:
		a = codes // a store's connector finds the store's own code for a state
	case r.needsPlaceNames:
		a = place.WithNames(a)
		a.Region = cmp.Or(place.StateName(a), a.Region)
	case place.IsName(old.Country):
		a = place.WithNames(a)
	case old.Country != "":
		a = codes
	}
	if codes.Country == oldCodes.Country { // the same place keeps its spelling
		if a.Country = old.Country; place.SameState(codes.Country, codes.Region, oldCodes.Region) {
			a.Region = old.Region
		}
	}
	return a.Value()
}
