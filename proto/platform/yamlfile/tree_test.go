package yamlfile_test

import (
	"testing"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func parseTree(t *testing.T, text string) *yamlfile.Tree {
	t.Helper()
	tree, err := yamlfile.ParseTree([]byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return tree
}

func TestTreeKeepsTextAsText(t *testing.T) {
	for _, text := range []string{"", "no", "1.0", "null", "a: b # c", `it.x == "y"`, "it's \"x\"", "one\ntwo", "- a", "{a}", "*a", " a ", "a\u2028b", "\x00"} {
		tree := yamlfile.NewTree(yamlfile.Pair{Key: text + "k", Value: text, Comment: "one\ntwo: 2"})
		tree.Set(yamlfile.Line{{Key: "list", Value: []string{text}}}, "a", "b")
		read := parseTree(t, string(tree.Bytes()))
		got, _ := read.Node(text + "k").Scalar()
		item, _ := read.Node("a", "b", "list").Items()[0].Scalar()
		if got != text || item != text || len(read.Node().Entries()) != 2 {
			t.Errorf("%q was printed as\n%s", text, tree.Bytes())
		}
	}
}

func TestTreeKeepsComments(t *testing.T) {
	const before = "# top\na: 1 # one\n# above b\nb: {c: 2}\nd: x\n"
	tree := parseTree(t, before)
	changed := tree.Clone()
	changed.Set("new", "a")
	changed.Remove("b")
	changed.Rename("e", "d")
	changed.SetBefore("e", true, "f")
	if got, want := string(changed.Bytes()), "# top\na: new # one\nf: true\n# above b\ne: x\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := string(tree.Bytes()); got != before {
		t.Errorf("the original has become\n%s", got)
	}
}

func TestNodesAreEqualWhateverTheirLayout(t *testing.T) {
	first := parseTree(t, "a: {b: [1, x], c: true}").Node()
	for text, want := range map[string]bool{
		"a: # note\n  c: true\n  b:\n  - 1\n  - \"x\"": true,
		`a: {b: ["1", x], c: true}`:                    false,
		"a: {b: [x, 1], c: true}":                      false,
		"a: {b: [1, x]}":                               false,
		"a: {b: [1, x], d: true}":                      false,
	} {
		if first.Equal(parseTree(t, text).Node()) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
