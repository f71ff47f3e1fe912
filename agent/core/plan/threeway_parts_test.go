package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// items parses "k1 a2, k2" as two items, whose parts have a letter as name and a digit as value.
func items(text string) (out []value.Value) {
	for item := range strings.SplitSeq(text, ",") {
		parts := map[string]value.Value{}
		for part := range strings.FieldsSeq(item) {
			parts[part[:1]] = value.Text(part[1:])
		}
		if len(parts) > 0 {
			out = append(out, value.Map(parts))
		}
	}
	return out
}

func TestItems(t *testing.T) {
	for name, c := range map[string]struct{ base, a, b, want, clashes string }{
		"both add":                       {"k1", "k1, k2", "k1, k3", "k1, k2, k3", `[]`},
		"both add the same":              {"", "k1 a1", "k1 a1", "k1 a1", `[]`},
		"both add parts of one item":     {"", "k1 a1", "k1 b1", "k1 a1 b1", `[]`},
		"both add one key differently":   {"", "k1 a1", "k1 a2", "k1 a1", `["a"]`},
		"both add without a key":         {"", "a1, a3", "a2, a3", "a1, a3, a2", `[]`},
		"different parts":                {"k1 a1 b1 c1", "k1 a2 b1 c1", "k1 a1 b2", "k1 a2 b2", `[]`},
		"the same part":                  {"k1 a1", "k1 a2", "k1 a3", "k1 a2", `["a"]`},
		"part removed and changed":       {"k1 a1", "k1", "k1 a3", "k1", `["a"]`},
		"each removes one":               {"k1, k2", "k1", "k2", "", `[]`},
		"removed and changed":            {"k1 a1", "", "k1 a2", "", `[""]`},
		"changed and removed":            {"k1 a1", "k1 a2", "", "k1 a2", `[""]`},
		"removed, and seen only in part": {"k1 a1", "k1", "", "", `[]`},
		"equal keys by occurrence":       {"k1 a1, k1 a2", "k1 a3, k1 a4", "k1 a1, k1 a2 b1", "k1 a3, k1 a4 b1", `[]`},
		"first of equal keys removed":    {"k1 a1, k1 a2", "k1 a2", "k1 a1, k1 a3", "k1 a3", `[]`},
	} {
		merged, clashes := plan.MergeItems([]crdt.Field{"k"}, items(c.base), items(c.a), items(c.b))
		if got, want := value.List(merged...), value.List(items(c.want)...); !got.Equal(want) || fmt.Sprintf("%q", clashes) != c.clashes {
			t.Errorf("%s: got %s with clashes %q, want %s with %s", name, got, clashes, want, c.clashes)
		}
	}
}
