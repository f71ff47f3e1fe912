package scenario

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// normalizer is a random chain of rewrite rules that a system applies without declaring it. Some
// chains have a fixed point, some grow a text forever, and two chains need not share a fixed point.
type normalizer []rule

// rule is one step of a normalizer.
type rule struct {
	kind string
	arg  string
}

var ruleKinds = []string{"upper", "squeeze", "cut", "append", "wrap", "swap"}

func drawNormalizer(rng *rand.Rand) normalizer {
	var n normalizer
	for range 1 + rng.IntN(3) {
		n = append(n, rule{ruleKinds[rng.IntN(len(ruleKinds))], []string{".", "!", " x", "\n--"}[rng.IntN(4)]})
	}
	return n
}

// String describes the rules.
func (n normalizer) String() string {
	var parts []string
	for _, r := range n {
		parts = append(parts, fmt.Sprintf("%s %q", r.kind, r.arg))
	}
	return "undeclared normalizer: " + strings.Join(parts, ", ")
}

// cutAt is the length to which the rule "cut" truncates a text. It is long enough to keep the
// marker that identifies the edit.
const cutAt = 24

func (r rule) apply(t string) string {
	switch r.kind {
	case "upper":
		return strings.ReplaceAll(t, "about", "ABOUT")
	case "squeeze":
		return strings.Join(strings.Fields(t), " ")
	case "cut":
		return t[:min(len(t), cutAt)]
	case "append":
		return t + r.arg
	case "wrap":
		return "[" + t + "]"
	}
	return strings.ReplaceAll(strings.ReplaceAll(t, "[", "("), ".", ",")
}

// Apply returns v as the system stores it.
func (n normalizer) Apply(v value.Value) value.Value {
	if len(n) == 0 || v.Kind() != value.KindText {
		return v
	}
	t := v.AsText()
	for _, r := range n {
		t = r.apply(t)
	}
	return value.Text(t)
}

// drawUndeclaredNormalizer gives the system an undeclared normalizer. In half of the cases it also
// removes the capabilities that distinguish normalization from a user's edit.
func (s *System) drawUndeclaredNormalizer(rng *rand.Rand) {
	s.Normalizer = drawNormalizer(rng)
	s.traits = append(s.traits, s.Normalizer.String())
	if rng.IntN(2) == 0 {
		s.Caps.History, s.Caps.WriteRevision = false, false
		s.traits = append(s.traits, "no history or write revision")
	}
}
