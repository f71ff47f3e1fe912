package binding

import (
	"cmp"
	"regexp/syntax"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file generates example values for the fields of a pact. Lint and the round-trip tests use them to check that a rule reads
// back the value that it has written.

// samples returns example values of a pact field, for testing expressions. They match the field's
// pattern, if it has one.
func samples(f *pact.Field) []value.Value {
	var out []value.Value
	switch f.Type {
	case pact.TypeEnum, pact.TypeConsent:
		return lists.Map(f.Choices(), value.Text)
	case pact.TypeText, pact.TypeRichText:
		if f.Pattern != "" {
			return patternSamples(f.Pattern)
		}
		return lists.Map([]string{"a", "Alpha beta", "0", "12", "Größe 日本", "a, b; c", `"quoted"`}, value.Text)
	case pact.TypeTextList:
		out = append(out, value.List(value.Text("b"), value.Text("a"), value.Text("b")))
	case pact.TypePerson, pact.TypeEmail:
		out = append(out, value.Text("ann@example.com"))
	case pact.TypeRef:
		out = append(out, value.Text("1"), value.Text("4711"))
	case pact.TypeRefSet:
		out = append(out, mapping.SetOf([]string{"1"}), mapping.SetOf([]string{"2", "4711"}))
	case pact.TypeTextSet:
		out = append(out, mapping.SetOf([]string{"a"}), mapping.SetOf([]string{"Alpha beta", "b"}))
	case pact.TypeJSON:
		out = append(out, value.Int(1), value.Map(map[string]value.Value{"a": value.List(value.Bool(true), value.Null())}))
	case pact.TypeNumber, pact.TypeCounter:
		return lists.Map([]int64{0, 1, -1, 42, 1_000_000}, value.Int)
	case pact.TypeDecimal:
		for _, s := range []string{"0", "1", "-2.25", "0.5", "1000000"} {
			d, _ := value.ParseDecimal(s)
			out = append(out, d)
		}
	case pact.TypeBool:
		out = append(out, value.Bool(false), value.Bool(true))
	case pact.TypeDate:
		for _, day := range []int64{0, 19782, 20454} {
			out = append(out, value.Date(time.Unix(day*86400, 0).UTC()))
		}
	case pact.TypeDateTime:
		out = append(out, value.Millis(0), value.Millis(1_700_000_000_123))
	}
	return out
}

// ruleSamples is like samples, but builds structured values from the parts that r maps.
func ruleSamples(r *mapping.Rule) (out []value.Value) {
	switch {
	case r.Table != nil && r.IsPart:
		for _, row := range r.Table.Rows {
			if row.IsRead() {
				out = append(out, row.Value)
			}
		}
		return out
	case r.Field.Type == pact.TypeMoney:
		currency := cmp.Or(r.Currency, "USD")
		if r.Parts != nil && r.Parts[1].Table != nil && len(ruleSamples(r.Parts[1])) > 0 {
			currency = ruleSamples(r.Parts[1])[0].AsText()
		}
		v, _ := connectors.Money("12.5", currency)
		return []value.Value{v}
	case r.Field.Type == pact.TypeAddress && r.Parts == nil:
		return []value.Value{connectors.Address{Line1: "1 Main St", City: "Springfield"}.Value()}
	case r.Parts == nil:
		return samples(r.Field)
	}
	for i := range 2 {
		parts := map[string]value.Value{}
		for _, part := range r.Parts {
			if all := ruleSamples(part); len(all) > 0 {
				parts[string(part.Field.Name)] = all[i%len(all)]
			}
		}
		out = append(out, value.Map(parts))
	}
	if r.Field.Type == pact.TypeItems {
		return []value.Value{r.Field.SortItems(out)}
	}
	return out
}

// patternSamples generates up to eight different texts that match pattern.
func patternSamples(pattern string) []value.Value {
	re, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil
	}
	var texts []string
	for choice := range 8 {
		var b strings.Builder
		generateMatch(&b, re, choice)
		if s := b.String(); s != "" && b.Len() < expr.MaxBytes {
			texts = lists.Add(texts, s)
		}
	}
	return lists.Map(texts, value.Text)
}

const maxSampleBytes = 1 << 10

// generateMatch appends to b a text that matches re. choice selects among alternatives, characters and numbers of repetitions.
func generateMatch(b *strings.Builder, re *syntax.Regexp, choice int) {
	if b.Len() > maxSampleBytes {
		return
	}
	repeat := func(least, most int) {
		n := least + choice%3
		if most >= 0 {
			n = min(n, most)
		}
		for i := range n {
			generateMatch(b, re.Sub[0], choice+i)
		}
	}
	switch re.Op {
	case syntax.OpLiteral:
		b.WriteString(string(re.Rune))
	case syntax.OpCharClass:
		if ranges := len(re.Rune) / 2; ranges > 0 {
			low, high := re.Rune[2*(choice%ranges)], re.Rune[2*(choice%ranges)+1]
			b.WriteRune(low + rune(choice*7)%(high-low+1))
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		b.WriteRune('a' + rune(choice))
	case syntax.OpCapture:
		generateMatch(b, re.Sub[0], choice)
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			generateMatch(b, sub, choice)
		}
	case syntax.OpAlternate:
		generateMatch(b, re.Sub[choice%len(re.Sub)], choice)
	case syntax.OpStar:
		repeat(0, -1)
	case syntax.OpPlus:
		repeat(1, -1)
	case syntax.OpQuest:
		repeat(0, 1)
	case syntax.OpRepeat:
		repeat(re.Min, re.Max)
	}
}
