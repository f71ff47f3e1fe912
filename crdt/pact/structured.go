package pact

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/crdt/value"
)

// The values of a consent field. An empty field means that the person was never asked.
const (
	Subscribed   = "subscribed"
	Unsubscribed = "unsubscribed"
	Pending      = "pending" // an opt-in that the person has not confirmed yet
)

// ConsentValues returns the values of a consent field.
func ConsentValues() []string { return []string{Subscribed, Unsubscribed, Pending} }

// Choices returns the values of an enum or consent field, and nil for other types.
func (f *Field) Choices() []string {
	if f.Type == TypeConsent {
		return ConsentValues()
	}
	return f.Values
}

// HasParts reports whether the values of t consist of parts that are edited, mapped and merged
// separately. The amount and the currency of money are not such parts.
func (t FieldType) HasParts() bool { return t == TypeAddress || t == TypeItems }

// The parts of a money value.
const (
	PartAmount   = "amount"
	PartCurrency = "currency"
)

// AddressParts returns the parts of a postal address, in the order in which they are displayed.
func AddressParts() []string {
	return []string{"name", "company", "line1", "line2", "city", "region", "postal_code", "country", "phone"}
}

// IsCurrency reports whether code has the form of an ISO 4217 code: three capital letters. The list
// of codes changes, so agents of different releases could not agree on a stricter test.
func IsCurrency(code string) bool {
	return len(code) == 3 && !strings.ContainsFunc(code, func(r rune) bool { return r < 'A' || r > 'Z' })
}

// emailBytesMax is the limit of RFC 5321, section 4.5.3.1.3, without the angle brackets.
const emailBytesMax = 254

// isEmail reports whether text is a lower-case address of dot-separated atoms (RFC 5322, section
// 3.4.1, with UTF-8 as in RFC 6532) whose domain has a dot. Quoted local parts are not accepted.
func isEmail(text string) bool {
	local, domain, _ := strings.Cut(text, "@")
	special := func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || strings.ContainsRune(`()<>[]:;@\,"`, r)
	}
	return len(text) <= emailBytesMax && text == strings.ToLower(text) && strings.Contains(domain, ".") &&
		!strings.ContainsFunc(local+domain, special) && !slices.Contains(strings.Split(local+"."+domain, "."), "")
}

func checkMoney(v value.Value) string {
	amount, _ := v.Get(PartAmount)
	currency, _ := v.Get(PartCurrency)
	switch {
	case !IsCurrency(currency.AsText()):
		return "has no ISO 4217 currency code, such as USD"
	case amount.Kind() != value.KindDecimal || v.Len() != 2:
		return "is not a decimal amount with a currency"
	}
	return ""
}

func checkAddress(v value.Value) string {
	for _, name := range v.Keys() {
		if part, _ := v.Get(name); part.AsText() == "" || !slices.Contains(AddressParts(), name) {
			return fmt.Sprintf("has a malformed part %q", clip(name))
		}
	}
	return checkNotEmpty(v)
}

func checkTextList(v value.Value) string {
	for i := range v.Len() {
		if v.At(i).AsText() == "" {
			return fmt.Sprintf("has no text at position %d", i+1)
		}
	}
	return checkNotEmpty(v)
}

// checkNotEmpty rejects an empty list or map, so that an empty field has only one form.
func checkNotEmpty(v value.Value) string {
	if v.Len() == 0 {
		return "is empty, but not null"
	}
	return ""
}
