package shopify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/place"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Shopify has a list of provinces for about 40 countries. There, it rejects an address with another province. Elsewhere it
// ignores the province. The API has no query for these lists, but converts the name of a province to its code. A write
// therefore tries the spellings of a state in turn, and is rejected if none fits.
// https://shopify.dev/docs/api/admin-graphql/2026-07/input-objects/MailingAddressInput

// The countries that have provinces, by the form of Shopify's codes. https://github.com/Shopify/worldwide
const (
	withShortCodes = "AE AR AU BR CA CL CN CO EG ES ID IE IN IT NG NZ RO RU US ZA" // MI for the ISO code IT-MI
	withWholeCodes = "CR JP KR KW PA PE PH PT SV TH UY VE"                         // JP-13
	withOwnCodes   = "GT HK MX MY"

	// irregularCodes has the ISO codes in other countries than withOwnCodes for which Shopify has another code.
	irregularCodes = "CN-XZ IN-CT IN-TG IN-UT ZA-GT"
)

func isAmong(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

func hasProvinces(country string) bool {
	return isAmong(withShortCodes, country) || isAmong(withWholeCodes, country) || isAmong(withOwnCodes, country)
}

// errProvince is the cause of a ClassInvalid error for an address whose province Shopify does not know.
var errProvince = errors.New("the province is unknown")

var codePattern = regexp.MustCompile(`^[A-Z0-9 -]{1,6}$`)

// provinceInputs returns the members of a MailingAddressInput that may express the state of a, the most likely first.
func provinceInputs(a connectors.Address) []node {
	code, name := place.StateCode(a), place.StateName(a)
	iso := a.Country + "-" + code
	if isAmong(withWholeCodes, a.Country) {
		code = iso
	}
	byCode, byName, asWritten := node{"provinceCode": code}, node{"province": name}, node{"province": a.Region}
	switch {
	case a.Region == "":
		return nil
	case !hasProvinces(a.Country):
		return []node{{"province": place.WithNames(a).Region}}
	case name == "" && codePattern.MatchString(a.Region):
		return []node{{"provinceCode": a.Region}, asWritten}
	case name == "":
		return []node{asWritten}
	}
	inputs := []node{byCode, byName}
	if isAmong(withOwnCodes, a.Country) || isAmong(irregularCodes, iso) {
		slices.Reverse(inputs)
	}
	if a.Region != name && a.Region != code {
		inputs = append(inputs, asWritten)
	}
	return inputs
}

// regionNote keeps the state of an address as the agent wrote it. Without the note, the agent would take Shopify's
// spelling, or the lack of a province, for an edit, and change the address in the other systems.
//
// An address field has a metafield with a list of notes. It holds a second note if the first may precede its address.
type regionNote struct {
	// Locality is the result of localityOf. The note does not apply to an address elsewhere.
	Locality string `json:"locality"`
	Region   string `json:"region"`
	// Refused means that an earlier version has written the address without a province.
	Refused bool `json:"refused,omitempty"`
}

// notesMember is the member of a write's input that has the regionNotes of its address fields; see takeRegionNotes.
const notesMember = "$notes"

// notesKey returns the key of the metafield with the notes of an address field, which is also its alias in a query.
func notesKey(field string) string { return field + "_region" }

// addressSelection selects the address field, which is the given member of its record, and its notes.
func addressSelection(field, member string) string {
	key := notesKey(field)
	return member + ` { id ` + addressFields + ` } ` + key + `: metafield(namespace: "` + metafieldNamespace + `", key: "` + key + `") { value }`
}

func regionNotesOf(record node, field string) (notes []regionNote) {
	if json.Unmarshal([]byte(text(record, notesKey(field), "value")), &notes) != nil {
		return nil
	}
	return notes
}

// localityOf ignores case and separators, because Shopify formats postal codes.
func localityOf(country, city, postalCode string) string {
	plain := strings.NewReplacer(" ", "", "-", "").Replace(strings.ToLower(country + "\n" + city + "\n" + postalCode))
	return schema.Digest([]byte(plain), 12)
}

// currentNote returns the note that applies to an address, if any.
func currentNote(address any, notes []regionNote) (regionNote, bool) {
	locality := localityOf(text(address, "countryCodeV2"), text(address, "city"), text(address, "zip"))
	i := slices.IndexFunc(notes, func(n regionNote) bool { return n.Locality == locality })
	if i < 0 {
		return regionNote{}, false
	}
	return notes[i], true
}

// regionOf returns the state of a MailingAddress.
func regionOf(address any) string {
	return cmp.Or(text(address, "$region"), place.PortableState(text(address, "countryCodeV2"), text(address, "provinceCode"), text(address, "province")))
}

// restoreRegions gives the addresses of a record the states that the agent wrote, unless a person has chosen another province.
func (r *resource) restoreRegions(record node) {
	for _, f := range r.fields {
		address, _ := record[f.Path].(node)
		if f.Kind != connectors.FieldAddress || address == nil {
			continue
		}
		note, ok := currentNote(address, regionNotesOf(record, f.Name))
		if !ok {
			continue
		}
		country := text(address, "countryCodeV2")
		convertedByShopify := !note.Refused && place.StateCode(connectors.Address{Country: country, Region: note.Region}) == ""
		if text(address, "provinceCode") == "" || !hasProvinces(country) || convertedByShopify || place.SameState(country, note.Region, regionOf(address)) {
			address["$region"] = note.Region
		}
	}
}

// encodeProvinces adds the provinces and their notes to the addresses of an input. rejections counts, by field, the
// provinceInputs that Shopify has rejected.
func (r *resource) encodeProvinces(fields map[string]value.Value, input node, rejections map[string]int) {
	notes := map[string][]regionNote{}
	for _, f := range r.fields {
		v, written := fields[f.Name]
		if f.Kind != connectors.FieldAddress || !written {
			continue
		}
		a, _ := connectors.AddressOf(v) // the table has checked it
		inputs, n := provinceInputs(a), rejections[f.Name]
		if address, ok := input[cmp.Or(f.WritePath, f.Path)].(node); ok && n < len(inputs) {
			delete(address, "provinceCode")
			maps.Copy(address, inputs[n])
		}
		readsAsWritten := a.Region == "" || place.UsesStateCodes(a.Country) && n == 0 && inputs[0]["provinceCode"] == a.Region
		if notes[f.Name] = []regionNote{}; !readsAsWritten {
			notes[f.Name] = []regionNote{{Locality: localityOf(a.Country, a.City, a.PostalCode), Region: a.Region}}
		}
	}
	if len(notes) > 0 {
		input[notesMember] = notes
	}
}

// takeRegionNotes removes the result of encodeProvinces from an input. It has an entry for each written address field.
func takeRegionNotes(input node) map[string][]regionNote {
	member, _ := take(input, notesMember)
	notes, _ := member.(map[string][]regionNote)
	return notes
}

func addRegionNotes(input node, field string, notes []regionNote) {
	input["metafields"] = append(list(input, "metafields"), jsonMetafield(notesKey(field), notes))
}

// write repeats a write whose province Shopify has rejected with the next of its provinceInputs.
func (r *resource) write(ctx context.Context, w connectors.Write) connectors.WriteResult {
	for rejections := map[string]int{}; ; {
		result := r.tryWrite(ctx, w, rejections)
		e, ok := errors.AsType[*connectors.Error](result.Err)
		if !ok || e.Class != connectors.ClassInvalid || !errors.Is(e, errProvince) {
			return result
		}
		a, _ := connectors.AddressOf(w.Fields[e.Field])
		if rejections[e.Field]++; rejections[e.Field] >= len(provinceInputs(a)) {
			e.Hint = "enter one of the provinces that Shopify lists for this country in the system that the address comes from"
			return result
		}
	}
}
