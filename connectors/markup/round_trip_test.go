package markup

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

// roundTrip returns a text after a round trip through each format in turn.
func roundTrip(t rapid.TB, text string, formats ...Format) string {
	for _, f := range formats {
		written, err := Write(f, text, "")
		if err == nil {
			text, err = Read(f, written)
		}
		if err != nil {
			t.Fatalf("%s: %v", f, err)
		}
	}
	return text
}

// checkStable fails if a second round trip through the formats changes a text.
func checkStable(t rapid.TB, text string, formats ...Format) {
	rest := roundTrip(t, text, formats...)
	if again := roundTrip(t, rest, formats...); again != rest {
		t.Fatalf("%s: %q reads back as\n%q, then as\n%q", formats, text, rest, again)
	}
}

func TestRoundTripThroughTwoFormatsIsStable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		formats := rapid.Permutation(Formats()).Draw(t, "formats")
		checkStable(t, commonmark.Render(tree.Normalize(treetest.DrawBlocks(t, 0))), formats[0], formats[1])
	})
}

// One format's substitute for content that it cannot express must be stable in the other.
func TestSubstitutesAreStable(t *testing.T) {
	for _, text := range []string{
		"> | a |  | b |\n> |-|-|-|",
		"![a](https://example.com/)b",
		"[a![b](https://example.com/b)c](https://example.com/)",
		"> [!TIP]\n>\n> # a\n>\n> > b",
		"- ```\n  [x] a\n  ```",
		"- \\[x] a",
		"- > \\[x] a",
		"3. # \\[ ] <https://example.com/>",
		"| `\\|\\|\\|` |\n|-|",
		"1. [x] a\n2. b",
		"```\n\n\n\na\n```",
		"```\na\n\n\n\n```",
		"```\n&amp;amp;lt;\n```",
		"> a\n> > b\n> > > c\n> > > > d",
	} {
		for _, a := range Formats() {
			for _, b := range Formats() {
				checkStable(t, text, a, b)
			}
		}
	}
}

func FuzzPair(f *testing.F) {
	all := Formats()
	for i, format := range all {
		for j := range all {
			f.Add(uint8(i), uint8(j), example(f, format))
		}
	}
	f.Fuzz(func(t *testing.T, i, j uint8, text string) {
		from, to := all[int(i)%len(all)], all[int(j)%len(all)]
		if canonical, err := Read(from, text); err == nil && len(canonical) < MaxBytes/64 { // ADF is that much longer
			checkStable(t, canonical, to, from)
		}
	})
}
