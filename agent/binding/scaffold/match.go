package scaffold

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file guesses which local field belongs to each field of a pact, such as Jira's summary to title. It starts at
// matchFields. compare scores each possible pairing by name, type and options. The pairings are then accepted from the highest
// score down. A match is certain only if its score is high and no competing pairing comes close.

// Match is the best local field for one pact field.
type Match struct {
	Field crdt.Field `json:"field"`
	Local string     `json:"local,omitempty"` // "" if there is no candidate
	// Certain is true if the generated rule is active. An uncertain rule is commented out.
	Certain      bool     `json:"certain"`
	Reason       string   `json:"reason"`
	Alternatives []string `json:"alternatives,omitempty"` // the next best local fields
	// Required is true if the pact's field is required or is part of the natural key.
	Required bool `json:"required,omitempty"`

	field *pact.Field
	local *connectors.FieldSchema // nil for a collection
	table *table                  // nil if the rule has no table
	// byKind is true if the match rests only on the types of the two fields.
	byKind bool
	// isPlain is true if the local field holds the pact's values as they are, without a table.
	isPlain bool
	parts   []Match // the nested rules of items, or of an address in several local fields
}

// IsUnsureConsent reports whether Local may say who has unsubscribed, but has no active rule.
func (m *Match) IsUnsureConsent() bool {
	return m.field != nil && m.field.Type == pact.TypeConsent && m.Local != "" && !m.Certain
}

// The scores and penalties of a candidate.
const (
	scoreSameName    = 100
	scoreSameLabel   = 95
	scoreSynonym     = 80
	minCertainScore  = 70
	scoreSameOptions = 60
	scoreSharedWord  = 50
	scoreOnlyOfKind  = 40 // the only field of its type on both sides

	penaltyCustom     = 10 // a built-in field is preferred
	penaltyManualRule = 40 // the user would have to write a table or expression
	minLead           = 10 // a certain match needs this lead over the next candidate
)

// candidate is a possible match of a pact field and a local field.
type candidate struct {
	Match
	score int
	// needsManualRule is true if the user would have to complete the rule, for example with a table or an expression.
	needsManualRule bool
}

// matcher assigns fields greedily, in order of descending score.
type matcher struct {
	candidates []candidate
	found      map[crdt.Field]Match
	bound      map[string]bool       // local fields with a certain match
	proposed   map[string]crdt.Field // local fields with an uncertain match
}

// matchFields returns a match for each pact field that is not a collection, in the pact's order.
func matchFields(p *pact.Pact, schema connectors.Schema) []Match {
	m := matcher{found: map[crdt.Field]Match{}, bound: map[string]bool{}, proposed: map[string]crdt.Field{}}
	for i := range p.Fields {
		for j := range schema.Fields {
			if one, ok := compare(p, &p.Fields[i], &schema, j); ok {
				m.candidates = append(m.candidates, one)
			}
		}
	}
	slices.SortStableFunc(m.candidates, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	for i := range m.candidates {
		m.decide(i)
	}
	var out []Match
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() {
			continue
		}
		one, ok := m.found[f.Name]
		if !ok {
			one = Match{field: f, Reason: "no similar local field"}
		}
		one.Field, one.Required = f.Name, f.Required || slices.Contains(p.Key, f.Name)
		one.matchParts(schema, m.bound)
		out = append(out, one)
	}
	return out
}

// decide accepts candidate i, unless its pact field is already matched or its local field is bound.
// The match is uncertain if a competing candidate has a similar score.
func (m *matcher) decide(i int) {
	best := m.candidates[i]
	if _, decided := m.found[best.field.Name]; decided || m.bound[best.Local] {
		return
	}
	out := best.Match
	ambiguity := ""
	if competitor, ok := m.proposed[best.Local]; ok {
		ambiguity = "it could also be " + string(competitor)
	}
	for _, other := range m.candidates[i+1:] {
		near := other.score > best.score-minLead
		_, decided := m.found[other.field.Name]
		switch {
		case other.field == best.field && !m.bound[other.Local]:
			if len(out.Alternatives) < maxAlternatives {
				out.Alternatives = append(out.Alternatives, other.Local)
			}
			if near {
				ambiguity = quote(other.Local) + " is equally likely"
			}
		case other.local == best.local && !decided && near:
			ambiguity = "it could also be " + string(other.field.Name)
		}
	}
	out.Certain = best.score >= minCertainScore && !best.needsManualRule && ambiguity == ""
	if ambiguity != "" {
		out.Reason += ", but " + ambiguity
	}
	m.found[best.field.Name] = out
	if m.bound[best.Local] = out.Certain; !out.Certain {
		m.proposed[best.Local] = best.field.Name
	}
}

const maxAlternatives = 3

// compare scores local field j as a candidate for f. It returns false if they have nothing in
// common.
func compare(p *pact.Pact, f *pact.Field, schema *connectors.Schema, j int) (candidate, bool) {
	local := &schema.Fields[j]
	out := candidate{Match: Match{Local: local.Name, field: f, local: local}}
	if f.Type.IsCollection() {
		return out, false
	}
	out.score, out.Reason = scoreName(string(f.Name), local)
	values := ValuesOf(f)
	if len(values) > 0 && len(local.Values) > 0 && local.Kind == connectors.FieldEnum {
		t := matchOptions(values, local.Values)
		out.table = &t
		if out.score < scoreSameOptions && t.matchedRows() >= 2 && 3*t.matchedRows() >= 2*len(values) {
			out.score, out.Reason = scoreSameOptions, "its options resemble the values of "+string(f.Name)
		}
	}
	fits := binding.Compatible(f.Type, local.Kind) || binding.FitsExact(f, local)
	if out.score == 0 && fits && isDistinctive(f.Type) && isOnlyOfKind(p, f, schema, local) {
		out.byKind = true
		out.score, out.Reason = scoreOnlyOfKind, fmt.Sprintf("it is the only %s field on both sides", local.Kind)
	}
	if out.score == 0 {
		return out, false
	}
	// A cell with another word waits in the inbox, so nobody is subscribed by a guess.
	out.isPlain = f.Type == pact.TypeConsent && local.Kind == connectors.FieldText && out.score >= scoreSameLabel
	if reason := manualRuleReason(f, local, out.table, fits); reason != "" && !out.isPlain {
		out.needsManualRule, out.Reason = true, out.Reason+", but "+reason
		out.score -= penaltyManualRule
	}
	if local.Custom {
		out.score -= penaltyCustom
	}
	return out, out.score > 0
}

// scoreName scores the similarity of a pact field's name to a local field's name or label.
func scoreName(name string, local *connectors.FieldSchema) (score int, reason string) {
	want, own, label := stripPrefixes(name), stripPrefixes(local.Name), stripPrefixes(local.Label)
	switch {
	case name == local.Name, want != "" && want == own:
		return scoreSameName, "same name"
	case want == "":
		return 0, ""
	case want == label:
		return scoreSameLabel, "its label matches"
	case local.Kind == connectors.FieldRef && want+" id" == own:
		return scoreSameLabel, "it is the foreign key of that name"
	}
	for _, other := range []string{own, label} {
		if a, b := fieldSynonyms[want], fieldSynonyms[other]; len(a) > 0 && len(b) > 0 && a[0] == b[0] {
			return scoreSynonym, quote(other) + " is a synonym of " + name
		}
	}
	for _, other := range []string{own, label} {
		for word := range strings.FieldsSeq(want) {
			if len(word) > 2 && slices.Contains(strings.Fields(other), word) {
				return scoreSharedWord, "both names contain " + quote(word)
			}
		}
	}
	return 0, ""
}

// manualRuleReason explains why the user must write the rule for a local field, or returns "".
func manualRuleReason(f *pact.Field, local *connectors.FieldSchema, t *table, fits bool) string {
	switch {
	case t != nil && t.matchedRows() == 0 && t.numeric:
		return "its options are plain numbers: map each value to one"
	case t != nil && t.matchedRows() == 0:
		return "none of its options matches a pact value"
	case t != nil && t.numeric:
		return "its options are plain numbers: check which one is the highest"
	case t != nil:
		return ""
	case f.Type == pact.TypeConsent && local.Kind == connectors.FieldBool:
		return "it is a boolean: check that true means unsubscribed"
	case f.Type == pact.TypeMoney && !fits:
		return fmt.Sprintf("it is a %s field: fill in the currency, or use parts if another field has it", local.Kind)
	case f.Type == pact.TypeItems && !fits, f.Type == pact.TypeTextList && !fits, f.Type == pact.TypeAddress && !fits:
		return fmt.Sprintf("it is a %s field, which may not hold %s", local.Kind, f.Type)
	case len(f.Choices()) > 0 || f.Type == pact.TypeBool && !fits:
		return fmt.Sprintf("it is a %s field with no list of options: fill in the map", local.Kind)
	case !fits:
		return fmt.Sprintf("it is a %s field, which needs read and write expressions to become %s", local.Kind, f.Type)
	}
	return ""
}

// isDistinctive reports whether a record usually has few fields of type t.
func isDistinctive(t pact.FieldType) bool {
	return t == pact.TypePerson || t == pact.TypeRichText || t == pact.TypeTextSet || t == pact.TypeMoney || t.HasParts()
}

// isOnlyOfKind reports whether f and local are the only fields of their types.
func isOnlyOfKind(p *pact.Pact, f *pact.Field, schema *connectors.Schema, local *connectors.FieldSchema) bool {
	for i := range p.Fields {
		if other := &p.Fields[i]; other != f && other.Type == f.Type {
			return false
		}
	}
	for i := range schema.Fields {
		if other := &schema.Fields[i]; other != local && other.Kind == local.Kind {
			return false
		}
	}
	return true
}
