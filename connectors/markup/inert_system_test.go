//go:build servers && long

package markup

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

// liveTexts are references in Redmine, GitHub or Jira. Their targets exist in the oracles.
var liveTexts = []string{
	"{{include(Plan)}}", "{{Include(sync:Plan)}}", "{{hello_world}}", "{{collapse(a)\nb\n}}", "{{macro(0)}}", "@ada", "@admin please", "(@ada)", "user:ada", "user@ada", "user#1",
	"#30", "##30", "sync:#30", "#note-1", "r12", "commit:12", "version:1.0", `version:"1.0"`, "project:sync", "source:a", "[[Plan]]", "[[sync:Plan|a]]",
	"@org/team", "org/repo#3", "GH-3",
	"[~ada]", "[~accountid:5b10]", "[^a.png]", "!a.png!", "{anchor:a}", "{color:red}a{color}", "{panel}a{panel}", "{adf}{}{adf}", "OPS-12", "(x)", ":)",
	"https://e.org/@ada", `"https://e.org/,#30`, "xhttp://e.org/[~ada]", "http://e/-r12", "https://e.org/{{include(Plan)}}", "</pre>@ada", "</code>#30", "~~~", "```", "\n> a\n",
}

// hostileTexts returns canonical texts with each of liveTexts in each context, and
// generated texts that combine them with other markup.
func hostileTexts() (texts []string) {
	wrap := func(k tree.Kind, children ...tree.Node) tree.Node {
		return tree.Node{Kind: k, Children: children, Level: 1, Target: "https://e.org/"}
	}
	for _, live := range liveTexts {
		text, code, fence := tree.Text(live), tree.Node{Kind: tree.KindCode, Text: live}, tree.Node{Kind: tree.KindCodeBlock, Text: live}
		for _, block := range []tree.Node{
			text, code, fence,
			{Kind: tree.KindCodeBlock, Text: live, Target: "sh"},
			tree.Text("see " + live + " now"), tree.Text(live + ", " + live + "."),
			wrap(tree.KindStrong, text), wrap(tree.KindStrong, wrap(tree.KindEmph, text, code)), wrap(tree.KindLink, text), wrap(tree.KindLink, code), wrap(tree.KindHeading, text),
			{Kind: tree.KindImage, Text: "a " + live + " b", Target: "https://e.org/a.png"},
			{Kind: tree.KindImage, Target: "tel:" + live},
			{Kind: tree.KindLink, Target: "https://e.org/" + live, Children: []tree.Node{tree.Text("a")}},
			{Kind: tree.KindImage, Target: "https://e.org/" + live},
			wrap(tree.KindTable, wrap(tree.KindRow, wrap(tree.KindCell, text), wrap(tree.KindCell, code))),
			wrap(tree.KindQuote, text, fence), wrap(tree.KindQuote, fence), wrap(tree.KindBulletList, wrap(tree.KindItem, text, fence)), wrap(tree.KindOrderedList, wrap(tree.KindItem, fence)),
			wrap(tree.KindBulletList, wrap(tree.KindItem, wrap(tree.KindQuote, text, fence), wrap(tree.KindHeading, text), fence, text)),
		} {
			texts = append(texts, commonmark.Render(tree.Normalize([]tree.Node{block})))
		}
	}
	generator := rapid.Custom(func(t *rapid.T) string {
		return commonmark.Render(tree.Normalize(insertLive(t, treetest.DrawBlocks(t, 2))))
	})
	for seed := range 1000 {
		texts = append(texts, generator.Example(seed))
	}
	return texts
}

func insertLive(t *rapid.T, nodes []tree.Node) []tree.Node {
	for i := range nodes {
		n := &nodes[i]
		if n.Kind == tree.KindText || n.Kind == tree.KindCode || n.Kind == tree.KindCodeBlock {
			n.Text += rapid.SampledFrom([]string{"", " "}).Draw(t, "space") + rapid.SampledFrom(liveTexts).Draw(t, "live")
		}
		insertLive(t, n.Children)
	}
	return nodes
}

// writeHostile writes each hostile text, and then a selection of them as edits of each other.
func writeHostile(t *testing.T, f Format) []string {
	texts := hostileTexts()
	written := convertAll(t, Markdown, f, texts)
	for i := 0; i < len(texts); i += 5 {
		edited, err := Write(f, texts[i*7%len(texts)]+"\n\n"+texts[i]+" again", written[i])
		if err != nil {
			t.Fatal(err)
		}
		written = append(written, edited)
	}
	return written
}

func TestTextIsInertInRedmine(t *testing.T) {
	// The last text is not converted, to check that the oracle detects live references.
	const control = "{{include(Plan)}} @ada #30 r12 [[Plan]] version:1.0"
	markdown := append(writeHostile(t, Markdown), control)
	sources := map[string][]string{"textile": append(writeHostile(t, Textile), control), "common_mark": markdown, "markdown": markdown}
	for _, text := range convertAll(t, Markdown, Plain, hostileTexts()) {
		sources[""] = append(sources[""], InertPlain(text, "")) // the formatting "none"
	}
	sources[""] = append(sources[""], control)
	for formatting, results := range renderInRedmine(t, sources) {
		for i, v := range results[:len(results)-1] {
			if len(v.Live) > 0 {
				t.Errorf("%q: %v in %q", formatting, v.Live, sources[formatting][i])
			}
		}
		if live := results[len(results)-1].Live; len(live) != 7 {
			t.Errorf("%s: the oracle finds only %v in the control", formatting, live)
		}
	}
}

// liveInJira returns the types of the nodes and marks that plain Markdown cannot produce.
func liveInJira(n *oracleADF) (found []string) {
	if slices.Contains([]string{"mention", "inlineCard", "emoji", "textColor", "mediaGroup"}, n.Type) || n.Type == "media" && n.attribute("type", "") != "external" {
		found = append(found, n.Type)
	}
	for _, c := range slices.Concat(n.Content, n.Marks) {
		found = append(found, liveInJira(&c)...)
	}
	return found
}

func TestTextIsInertInJira(t *testing.T) {
	sources := writeHostile(t, Wiki)
	results := runAtlassian(t, Wiki, append(sources, "[~ada] !a.png! OPS-12 (x) {color:red}a{color}"))
	for i, source := range sources {
		if v := results[i]; v.Error != "" {
			t.Errorf("%s in %q", v.Error, source)
		} else if live := liveInJira(v.Doc); len(live) > 0 {
			t.Errorf("%v in %q", live, source)
		}
	}
	if live := liveInJira(results[len(sources)].Doc); len(live) != 5 {
		t.Errorf("the oracle finds only %v in the control", live)
	}
}

// GitHub's search for references is not public. This test applies the documented syntax
// to the text that cmark-gfm leaves outside code and links.
func TestTextIsInertInGitHub(t *testing.T) {
	ignored := regexp.MustCompile(`(?s)<pre.*?</pre>|<code.*?</code>|<a .*?</a>|<[^>]*>`)
	reference := regexp.MustCompile(`(^|\W)@\w|#\d|\bGH-\d`)
	for _, source := range writeHostile(t, Markdown) {
		text := ignored.ReplaceAllString(renderInGitHub(t, source, true), " ")
		if found := reference.FindString(text); found != "" {
			t.Errorf("%q in %q", found, source)
		}
	}
}

// Plain text that looks like markup must look the same in Redmine and Jira.
func TestPlainTextLooksAsWritten(t *testing.T) {
	texts := append(slices.Clone(liveTexts[:slices.Index(liveTexts, "~~~")]),
		"cc @ann and @bob", "a@x.org or b@y.org", "if a<b and <eth0> is down", "</div> &amp; &lt;", "ls -la --color -x- *.go _a_ +1+ ^a^ ~a~ %d & %s ??a??",
		"h1. a\np. b\nbq. c\n* d\n# e\n> f\n|g|\n----", `C:\dir\*.txt \\host\`, "API(v2) a[1] ==a== \"a\":https://e.org/ !a!", "a -- b --- c", "<https://e.org/?a=1&b=2>.",
	)
	redmine := renderInRedmine(t, map[string][]string{"textile": convertAll(t, Plain, Textile, texts)})["textile"]
	jira := runAtlassian(t, Wiki, convertAll(t, Plain, Wiki, texts))
	for i, text := range texts {
		for oracle, got := range map[string]*meaning{"Redmine": meaningOfHTML(t, redmine[i].HTML), "Jira": meaningOfADF(jira[i].Doc)} {
			if visible := got.text.String(); !slices.Equal(strings.Fields(visible), strings.Fields(text)) {
				t.Errorf("%s shows %q as %q", oracle, text, visible)
			}
		}
	}
}
