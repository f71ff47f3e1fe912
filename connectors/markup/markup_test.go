package markup

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

func TestMain(m *testing.M) { treetest.RunWithFixedSeed(m) }

// A line may end in any of the three ways.
func TestLineEndingsAreNormalized(t *testing.T) {
	for _, text := range []string{"a\n\nb", "a\r\n\r\nb", "a\r\rb", "a\n\rb"} {
		if got, err := Canonical(text); err != nil || got != "a\n\nb" {
			t.Errorf("%q is %q, %v", text, got, err)
		}
	}
}

// A second round trip through any system changes nothing.
func TestRoundTripIsStable(t *testing.T) {
	for _, f := range Formats() {
		t.Run(string(f), func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) { checkStable(t, commonmark.Render(tree.Normalize(treetest.DrawBlocks(t, 0))), f) })
		})
	}
}
