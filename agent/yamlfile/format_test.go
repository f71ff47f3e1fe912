package yamlfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// keyOrder is a schema that defines the order of some keys.
var keyOrder = &yamlfile.Schema{Properties: yamlfile.Properties{
	{Name: "apiVersion", Schema: &yamlfile.Schema{}},
	{Name: "kind", Schema: &yamlfile.Schema{}},
	{Name: "match", Schema: &yamlfile.Schema{}},
	{Name: "fields", Schema: yamlfile.MapOf(&yamlfile.Schema{Properties: yamlfile.Properties{
		{Name: "field", Schema: &yamlfile.Schema{}}, {Name: "map", Schema: yamlfile.MapOf(&yamlfile.Schema{})}, {Name: "unmapped", Schema: &yamlfile.Schema{}},
	}})},
	{Name: "tests", Schema: yamlfile.ListOf(&yamlfile.Schema{Properties: yamlfile.Properties{{Name: "name", Schema: &yamlfile.Schema{}}}})},
}}

// format formats src and checks that formatting the result changes nothing.
func format(t interface{ Fatalf(string, ...any) }, src string) string {
	out, findings := yamlfile.Format("a.yaml", []byte(src), keyOrder)
	if len(findings) > 0 {
		t.Fatalf("%v\n%s", findings, src)
	}
	again, findings := yamlfile.Format("a.yaml", out, keyOrder)
	if len(findings) > 0 || string(again) != string(out) {
		t.Fatalf("%v\nfrom\n%s\nfirst\n%s\nagain\n%s", findings, src, out, again)
	}
	return string(out)
}

// Each file in testdata/format has an input, a line of dashes, and the expected output.
func TestFormat(t *testing.T) {
	files, err := filepath.Glob("testdata/format/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal(err, len(files))
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		src, want, _ := strings.Cut(string(text), "----\n")
		if got := format(t, src); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", file, got, want)
		}
	}
}

// Format accepts random layouts and is idempotent. Format itself checks that values and comments
// are preserved.
func TestFormatLaws(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		src := "kind: K\napiVersion: entente/v1\n" + mapping(t, 0, 3, "")
		format(t, src)
	})
}

var (
	keys    = rapid.SampledFrom([]string{"fields", "field", "map", "unmapped", "match", "tests", "name", "a", "To Do", `"quoted: key"`, "größe"})
	scalars = rapid.SampledFrom([]string{"x", "12", "'it''s # no comment'", `"a \"b\" {"`, "p1 and more", "{a: 1,  b: [ x,y ]}", "[]", "{}", "[ {unmapped: hold, field: x} ]", "true", "a#b", "it's"})
	notes   = rapid.SampledFrom([]string{"", "", "", " # why", "   # 'one more", " "})
	above   = rapid.SampledFrom([]string{"", "", "", "\n", "# above\n", "\n\n# above: {\n\n"})
	blocks  = rapid.SampledFrom([]string{"|\n%s  one\n%s    # two\n\n%s  three\n", ">-\n%s    one\n%s    two\n%s    three\n", "'one\n%s  two\n%s  three\n%s  four'\n", "{a: 1, # one\n%s  b: [x,\n%s y],\n%s c: 2}\n"})
)

// mapping draws a block mapping with the given indentation. first, if not empty, replaces the
// indentation of the first key.
func mapping(t *rapid.T, indent, depth int, first string) string {
	var b strings.Builder
	seen, space := map[string]bool{}, strings.Repeat(" ", indent)
	for range rapid.IntRange(1, 5).Draw(t, "keys") {
		key := keys.Draw(t, "key")
		if seen[key] {
			continue
		}
		seen[key] = true
		if first == "" {
			b.WriteString(strings.ReplaceAll(above.Draw(t, "above"), "# ", space+"# "))
			b.WriteString(space)
		}
		b.WriteString(first + key + ":")
		first = ""
		deeper := indent + rapid.IntRange(1, 4).Draw(t, "deeper")
		switch what := rapid.IntRange(0, 9).Draw(t, "what"); {
		case what < 5 || depth == 0:
			b.WriteString(strings.Repeat(" ", rapid.IntRange(1, 3).Draw(t, "gap")) + scalars.Draw(t, "scalar") + notes.Draw(t, "note") + "\n")
		case what == 5:
			fmt.Fprintf(&b, " "+blocks.Draw(t, "block"), space, space, space)
		case what < 8:
			b.WriteString(notes.Draw(t, "note") + "\n" + mapping(t, deeper, depth-1, ""))
		default:
			b.WriteString("\n")
			for range rapid.IntRange(1, 3).Draw(t, "items") {
				dash := strings.Repeat(" ", deeper) + "-" + strings.Repeat(" ", rapid.IntRange(1, 3).Draw(t, "dash"))
				if rapid.Bool().Draw(t, "scalar item") {
					b.WriteString(dash + scalars.Draw(t, "scalar") + notes.Draw(t, "note") + "\n")
				} else {
					b.WriteString(mapping(t, len(dash), depth-1, dash))
				}
			}
		}
	}
	return b.String()
}
