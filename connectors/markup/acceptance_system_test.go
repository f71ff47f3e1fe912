//go:build servers && long

package markup

import (
	"cmp"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

var (
	showFailures = flag.Bool("failures", false, "log each text that an oracle finds changed")
	corpusGlob   = flag.String("corpus", "", "also report the figures of the Markdown `files` that match this pattern")
)

// A corpus is a set of Markdown texts. Its figures are checked if it is a specification's
// examples, and otherwise only reported.
type corpus struct {
	name              string
	texts             []string
	autolink, checked bool
}

// Goals, in percent.
const (
	wordsGoal   = 99
	meaningGoal = 95
)

// meaningFloors apply to all examples without raw HTML or relative links. They are below
// meaningGoal where an oracle has no way to show some of the examples; see unsupportedByOracle.
var meaningFloors = map[Format]float64{Markdown: meaningGoal, Textile: meaningGoal, Wiki: 90}

var oracleNames = map[Format]string{Markdown: "cmark-gfm", Textile: "Redmine's renderer", Wiki: "Atlassian's wiki parser"}

// unsupportedByOracle describes the part of a meaning that the oracle of a format cannot produce from any
// text, or returns "". It does not depend on this package's output. The {adf} macro of Atlassian's
// converter does not count, because it is not part of Jira Data Center's wiki markup.
func unsupportedByOracle(f Format, m *meaning) string {
	if f == Markdown {
		return ""
	}
	var open []string
	previous := ""
	for _, s := range m.symbols {
		inItem, inQuote := slices.Contains(open, "<li>"), slices.Contains(open, "<blockquote>")
		isList := s.text == "<ul>" || strings.HasPrefix(s.text, "<ol ")
		isHeadingOrRule := s.isTag() && s.text[1] == 'h'
		noBlocksInItem := inItem && (f == Wiki || inQuote) // Redmine removes indentation in a quote
		switch st := s.style; {
		case strings.HasPrefix(s.text, "<ol ") && s.text != "<ol 1>":
			return "a list that does not start at 1"
		case noBlocksInItem && (s.text == "<blockquote>" || s.text == "<table>" || isHeadingOrRule):
			return "a quote, heading, rule or table in a list"
		case noBlocksInItem && (previous == "</ul>" || strings.HasPrefix(previous, "</ol ")) && s.text != "</li>" && !isList:
			return "text after a nested list"
		case f == Wiki && inQuote && (s.text == "<blockquote>" || s.text == "<table>" || isHeadingOrRule):
			return "a quote, heading, rule or table in a quote"
		case f == Wiki && st.code && (st.italic || st.strike):
			return "emphasized code"
		}
		if previous = s.text; strings.HasPrefix(s.text, "</") {
			open = open[:len(open)-1]
		} else if s.isTag() {
			open = append(open, s.text)
		}
	}
	return ""
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// commonMarkExamples returns the examples of the specification, which goldmark's module includes.
func commonMarkExamples(t *testing.T) (texts []string) {
	dir := runOracle(t, exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/yuin/goldmark"), nil)
	var examples []struct{ Markdown string }
	if err := json.Unmarshal(readFile(t, filepath.Join(strings.TrimSpace(string(dir)), "_test", "spec.json")), &examples); err != nil {
		t.Fatal(err)
	}
	for _, e := range examples {
		texts = append(texts, e.Markdown)
	}
	return texts
}

func gfmExamples(t *testing.T) (texts []string) {
	example := regexp.MustCompile("(?ms)^`{32} example[^\n]*\n(.*?)^\\.$")
	for _, m := range example.FindAllSubmatch(readFile(t, toolPath(t, "markup", "gfm-spec.txt")), -1) {
		texts = append(texts, strings.ReplaceAll(string(m[1]), "→", "\t"))
	}
	return texts
}

// recordedBodies returns the distinct bodies in Octokit's recordings of GitHub's webhooks.
func recordedBodies(t *testing.T) []string {
	bodies := map[string]bool{}
	recordings := readFile(t, toolPath(t, "github", "node_modules", "@octokit", "webhooks-examples", "api.github.com", "index.json"))
	for _, m := range regexp.MustCompile(`"body": *("(?:[^"\\]|\\.)+")`).FindAllSubmatch(recordings, -1) {
		var body string
		if err := json.Unmarshal(m[1], &body); err != nil {
			t.Fatal(err)
		}
		bodies[body] = true
	}
	return slices.Sorted(maps.Keys(bodies))
}

func corpora(t *testing.T) []corpus {
	all := []corpus{
		{"CommonMark", commonMarkExamples(t), false, true},
		{"GFM", gfmExamples(t), true, true},
		{"GitHub bodies", recordedBodies(t), true, false},
	}
	if len(all[0].texts) < 650 || len(all[1].texts) < 670 {
		t.Fatalf("found only %d and %d examples", len(all[0].texts), len(all[1].texts))
	}
	if paths, err := filepath.Glob(*corpusGlob); err != nil {
		t.Fatal(err)
	} else if len(paths) > 0 {
		extra := corpus{name: *corpusGlob, autolink: true}
		for _, path := range paths {
			extra.texts = append(extra.texts, string(readFile(t, path)))
		}
		all = append(all, extra)
	}
	return all
}

// rendering is a text in one format, with the result from that format's oracle.
type rendering struct {
	source  string
	meaning *meaning
	invalid string
}

// renderAll converts Markdown texts to every format, and sends each format to its oracle
// in one batch.
func renderAll(t *testing.T, texts []string) map[Format][]rendering {
	out := map[Format][]rendering{}
	for _, f := range Formats() {
		sources := convertAll(t, Markdown, f, texts)
		results := make([]oracleResult, len(texts))
		switch f {
		case Textile:
			results = renderInRedmine(t, map[string][]string{"textile": sources})["textile"]
		case Wiki, ADF:
			results = runAtlassian(t, f, sources)
		}
		for i, v := range results {
			r := rendering{source: sources[i], meaning: meaningOfADF(v.Doc), invalid: v.Error}
			switch f {
			case Textile:
				r.meaning = meaningOfHTML(t, v.HTML)
			case Markdown:
				r.meaning = meaningOfHTML(t, renderInGitHub(t, r.source, true, "--unsafe"))
			case HTML:
				r.meaning = meaningOfHTML(t, r.source)
			case Plain:
				r.meaning.characters(r.source, textStyle{})
			}
			out[f] = append(out[f], r)
		}
	}
	return out
}

// relativeURL matches a link or an image whose URL has no scheme.
var relativeURL = regexp.MustCompile(`(href|src)="[^":]*(["/?#])`)

var (
	openingFence = regexp.MustCompile("\\A(?:```+ *([^`\n]+)|~~~+ *([^~\n].*))\n")
	languageName = regexp.MustCompile(`^[\w+#.-]* *$`)
)

// withCodeBelowFence returns the text that the author means if it begins with code on the opening line of a fence.
// GitHub hides that code, but a copy must keep it as the first line of the block.
func withCodeBelowFence(text string) string {
	m := openingFence.FindStringSubmatch(text)
	if m == nil || languageName.MatchString(m[1]+m[2]) {
		return text
	}
	start := len(m[0]) - len(m[1]+m[2]+"\n")
	return text[:start] + "\n" + text[start:]
}

// corpusStats are the counts of one corpus.
type corpusStats struct {
	complete, invalidADF int
	eligible             int // without raw HTML or relative links
	same, possible       map[Format]int
	samePossible         map[Format]int
	unsupported          map[Format]map[string]int
}

func (n *corpusStats) add(t *testing.T, c corpus, text string, rendered func(Format) rendering) {
	reference := renderInGitHub(t, withCodeBelowFence(text), c.autolink, "--unsafe")
	want, losesWord := meaningOfHTML(t, reference), false
	hasHTML := strings.Contains(text, "<") && strings.Contains(renderInGitHub(t, text, c.autolink), "<!-- raw HTML omitted -->")
	isEligible := !hasHTML && !relativeURL.MatchString(reference)
	for _, f := range Formats() {
		r, problem := rendered(f), ""
		if word := want.lostWord(r.meaning.text.String()); word != "" {
			losesWord, problem = true, "loses the word "+word
		}
		if isEligible && oracleNames[f] != "" {
			problem = cmp.Or(problem, want.difference(r.meaning))
			n.addMeaning(f, problem == "", unsupportedByOracle(f, want))
		}
		if f == ADF && r.invalid != "" {
			n.invalidADF++
			t.Errorf("%q is invalid as ADF: %s", text, r.invalid)
		}
		if problem != "" && *showFailures {
			t.Logf("%s as %s: %s\n%.300q\n%.300q", c.name, f, problem, text, r.source)
		}
	}
	if isEligible {
		n.eligible++
	}
	if !losesWord {
		n.complete++
	}
}

func (n *corpusStats) addMeaning(f Format, same bool, unsupported string) {
	if same {
		n.same[f]++
	}
	if unsupported != "" {
		n.unsupported[f][unsupported]++
		return
	}
	n.possible[f]++
	if same {
		n.samePossible[f]++
	}
}

func TestExamplesKeepWordsAndMeaning(t *testing.T) {
	var texts []string
	all := corpora(t)
	for _, c := range all {
		texts = append(texts, c.texts...)
	}
	rendered, next := renderAll(t, texts), 0
	for _, c := range all {
		n := corpusStats{
			same: map[Format]int{}, possible: map[Format]int{}, samePossible: map[Format]int{},
			unsupported: map[Format]map[string]int{Textile: {}, Wiki: {}},
		}
		for _, text := range c.texts {
			n.add(t, c, text, func(f Format) rendering { return rendered[f][next] })
			next++
		}
		t.Logf("%s: %d invalid ADF documents", c.name, n.invalidADF)
		c.check(t, "lose no word in any format", n.complete, len(c.texts), wordsGoal)
		for _, f := range []Format{Markdown, Textile, Wiki} {
			c.check(t, "keep their meaning in "+oracleNames[f], n.same[f], n.eligible, meaningFloors[f])
			if len(n.unsupported[f]) > 0 {
				c.check(t, "  of those that it can show", n.samePossible[f], n.possible[f], meaningGoal)
				t.Logf("%s:   it cannot show %v", c.name, n.unsupported[f])
			}
		}
	}
}

func (c corpus) check(t *testing.T, what string, n, of int, least float64) {
	t.Helper()
	share := 100 * float64(n) / float64(max(of, 1))
	t.Logf("%s: %s: %d of %d (%.1f %%)", c.name, what, n, of, share)
	if c.checked && share < least {
		t.Errorf("%s: %s: want at least %v %%", c.name, what, least)
	}
}

// The examples have few combinations of blocks, so generated trees are validated too.
func TestADFIsValid(t *testing.T) {
	texts := []string{"> - [ ] a", "> - a\n>   - [x] b", "- a\n  - [ ] b", "> [!NOTE]\n> - [ ] a", "- - [ ] a", "- ```\n  a\n  ```", ""}
	generator := rapid.Custom(func(t *rapid.T) string { return commonmark.Render(tree.Normalize(treetest.DrawBlocks(t, 0))) })
	for seed := range 500 {
		texts = append(texts, generator.Example(seed))
	}
	documents := append(convertAll(t, Markdown, ADF, texts), `{"type":"doc","version":1,"content":[{"type":"text","text":"a"}]}`)
	results := runAtlassian(t, ADF, documents)
	for i, text := range texts {
		if results[i].Error != "" {
			t.Errorf("%.200q: %s", text, results[i].Error)
		}
	}
	if results[len(texts)].Error == "" {
		t.Error("the schema accepts a text node outside a paragraph")
	}
}
