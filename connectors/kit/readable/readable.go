// Package readable writes values and the names of fields as a person would, for a message in a chat or a preview. The
// texts leave out details, and cannot be parsed.
//
// Within connectors, it may import connectors.
package readable

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Label returns the name of a field in words: "Job title" for job_title.
func Label(name string) string {
	letters := []rune(strings.ReplaceAll(name, "_", " "))
	switch {
	case name == "sku" || name == "url":
		return strings.ToUpper(name)
	case len(letters) > 0:
		letters[0] = unicode.ToUpper(letters[0])
	}
	return string(letters)
}

// Text returns a value as a person would write it.
func Text(v value.Value) string {
	if kind, text := literal.Split(v); kind != "" {
		return text
	}
	switch v.Kind() {
	case value.KindNull:
		return ""
	case value.KindText:
		return v.AsText()
	case value.KindBool:
		return map[bool]string{true: "yes", false: "no"}[v.AsBool()]
	case value.KindTime:
		return v.AsTime().Format("2006-01-02 15:04 UTC")
	case value.KindList:
		return listText(v)
	case value.KindMap:
		return mapText(v)
	default:
		return v.String()
	}
}

// listText returns the elements of a set in order, or items such as the lines of an order.
func listText(v value.Value) string {
	texts := make([]string, v.Len())
	for i := range texts {
		texts[i] = Text(v.At(i))
	}
	if v.Len() > 0 && v.At(0).Kind() == value.KindMap {
		return strings.Join(texts, "; ")
	}
	slices.Sort(texts) // a set has no order
	return strings.Join(texts, ", ")
}

// mapText returns an amount of money, an address, the times of an event, the line of an order, or else all members.
func mapText(v value.Value) string {
	member := func(name string) string {
		m, _ := v.Get(name)
		return Text(m)
	}
	if amount, currency, ok := connectors.SplitMoney(v); ok {
		if _, fraction, _ := strings.Cut(amount, "."); len(fraction) == 1 {
			amount += "0"
		}
		return amount + " " + currency
	}
	if a, ok := connectors.AddressOf(v); ok {
		return JoinFilled(", ", a.Name, a.Company, a.Line1, a.Line2, JoinFilled(" ", a.PostalCode, a.City), a.Region, a.Country, a.Phone)
	}
	if member("start") != "" {
		return scheduleText(member("start"), member("end"), member("recurrence") != "")
	}
	if item := cmp.Or(member("title"), member("sku")); item != "" && member("quantity") != "" {
		if options := member("options"); !strings.Contains(item, options) {
			item += " (" + options + ")"
		}
		return JoinFilled(" at ", member("quantity")+" × "+item, member("price"))
	}
	if member("email") != "" { // an attendee
		return cmp.Or(member("name"), member("email"))
	}
	return strings.Join(lists.Map(v.Keys(), func(name string) string { return Label(name) + " " + member(name) }), ", ")
}

// scheduleText formats the times of an event, which are dates or look like 2027-01-04T09:00:00[Europe/Berlin].
func scheduleText(start, end string, repeats bool) string {
	parse := func(text string) (t time.Time, zone string, ok bool) {
		local, zone, _ := strings.Cut(strings.TrimSuffix(text, "]"), "[")
		if utc, isUTC := strings.CutSuffix(local, "Z"); isUTC {
			local, zone = utc, "UTC"
		}
		t, err := time.Parse("2006-01-02T15:04:05", local)
		return t, zone, err == nil
	}
	text := start
	if from, zone, ok := parse(start); ok {
		text = from.Format("2006-01-02 15:04")
		if to, endZone, ok := parse(end); ok && endZone == zone {
			text += " to " + strings.TrimPrefix(to.Format("2006-01-02 15:04"), from.Format("2006-01-02 "))
		}
		text = JoinFilled(" ", text, zone)
	}
	if repeats {
		text += ", repeats"
	}
	return text
}

// JoinFilled joins the texts that are not empty.
func JoinFilled(separator string, texts ...string) string {
	return strings.Join(lists.Without(texts, func(text string) bool { return text == "" }), separator)
}
