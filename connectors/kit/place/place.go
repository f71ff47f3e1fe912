// Package place converts the country and the state of an address between names and ISO 3166 codes. A text that it does not
// recognize stays as it is.
//
// Within connectors, it may import connectors.
package place

import (
	"slices"
	"strings"
	"sync"

	"github.com/biter777/countries"

	"github.com/entente-sync/entente/connectors"
)

// withStateCodes lists the countries for which stores and payment systems use the ISO codes of states. Elsewhere their codes differ.
var withStateCodes = []countries.CountryCode{countries.USA, countries.CAN, countries.AUS}

// WithCodes returns a with codes, such as "US" and "MA".
func WithCodes(a connectors.Address) connectors.Address {
	country, state := find(a)
	if country != countries.Unknown {
		a.Country = country.Alpha2()
	}
	if state != "" {
		a.Region = codeOf(state)
	}
	return a
}

// WithNames returns a with English names in place of codes, such as "United States" and "Massachusetts". A name keeps its spelling.
func WithNames(a connectors.Address) connectors.Address {
	country, state := find(a)
	if country != countries.Unknown && !IsName(a.Country) {
		a.Country = country.String()
	}
	if state != "" {
		a.Region = state.String()
	}
	return a
}

// IsName reports whether a country is written as a name, and not as a code of two or three letters.
func IsName(country string) bool { return len(country) > len("USA") }

// find returns the country of a, or countries.Unknown, and its state, or "".
func find(a connectors.Address) (country countries.CountryCode, state countries.SubdivisionCode) {
	// The library ignores a part in parentheses, which tells the two Congos apart. It also knows former codes that are in use again.
	country = countries.ByName(a.Country)
	isOtherCode := len(a.Country) == 2 && !strings.EqualFold(a.Country, country.Alpha2()) && !strings.EqualFold(a.Country, "UK")
	if len(country.Alpha2()) != 2 || isOtherCode || strings.Contains(a.Country, "(") {
		return countries.Unknown, ""
	}
	if !slices.Contains(withStateCodes, country) {
		return country, ""
	}
	for _, s := range states()[country] {
		if strings.EqualFold(a.Region, s.String()) || strings.EqualFold(a.Region, codeOf(s)) {
			return country, s
		}
	}
	return country, ""
}

var states = sync.OnceValue(countries.AllSubdivisionsByCountryCode)

// codeOf returns "MA" for US-MA.
func codeOf(s countries.SubdivisionCode) string {
	_, code, _ := strings.Cut(string(s), "-")
	return code
}
