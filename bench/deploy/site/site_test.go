//go:build servers || deploy

package site

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"golang.org/x/net/html"

	"github.com/entente-sync/entente/bench/rig"
)

func TestSiteBuildsStrictly(t *testing.T) {
	mkdocs, site := rig.Tool(t, "mkdocs"), t.TempDir()
	rig.Run(t, rig.Root(t), mkdocs, "build", "--strict", "--site-dir", site)

	t.Run("pages match CommonMark", func(t *testing.T) {
		docs, pages := rig.Root(t, "docs"), 0
		must(t, fs.WalkDir(os.DirFS(docs), ".", func(name string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(name, ".md") {
				pages++
				comparePage(t, docs, site, name)
			}
			return err
		}))
		if pages < 50 {
			t.Errorf("only %d pages were found", pages)
		}
	})

	t.Run("links to source files point at the repository", func(t *testing.T) {
		const want = `href="https://github.com/entente-sync/entente/blob/main/agent/DESIGN.md"`
		if !bytes.Contains(read(t, site, "architecture/index.html"), []byte(want)) {
			t.Errorf("the architecture page lacks %s", want)
		}
	})

	t.Run("dead links fail", func(t *testing.T) {
		dir := t.TempDir()
		for _, sub := range []string{"theme", "images"} {
			must(t, os.CopyFS(filepath.Join(dir, "docs", sub), os.DirFS(rig.Root(t, "docs", sub))))
		}
		settings, _, _ := strings.Cut(string(read(t, rig.Root(t), "mkdocs.yml")), "\nnav:")
		for name, text := range map[string]string{
			"mkdocs.yml":       settings + "\nnav: [index.md]\n",
			"docs/index.md":    "# Home\n\n[a](no-page.md) [b](#no-anchor) [c](../no-file.go) [d](../mkdocs.yml) [e](#home)\n",
			"docs/unlisted.md": "# Unlisted\n",
		} {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
		}
		out, err := rig.Try(t, dir, mkdocs, "build")
		if err == nil {
			t.Error("the build passed")
		}
		for _, want := range []string{"no-page.md", "#no-anchor", "../no-file.go", "unlisted.md", "Aborted with 4 warnings"} {
			if !strings.Contains(out, want) {
				t.Errorf("the output lacks %q:\n%s", want, out)
			}
		}
	})
}

// comparePage reports the first difference in words or structure between a built page and a
// rendering of its source by the rules that GitHub uses. It also finds a <placeholder> outside of
// code, which a browser would hide.
func comparePage(t *testing.T, docs, site, name string) {
	t.Helper()
	var rendered bytes.Buffer
	must(t, goldmark.New(goldmark.WithExtensions(extension.GFM)).Convert(read(t, docs, name), &rendered))
	dir := strings.TrimSuffix(name, ".md")
	if base := filepath.Base(dir); base == "index" || base == "README" {
		dir = filepath.Dir(dir)
	}
	want, got := outline(t, rendered.Bytes(), "body"), outline(t, read(t, site, dir+"/index.html"), "article")
	if slices.Equal(got, want) {
		return
	}
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	around := func(words []string) string { return strings.Join(words[max(0, i-12):min(len(words), i+12)], " ") }
	t.Errorf("docs/%s differs\non the site: %s\non GitHub:   %s", name, around(got), around(want))
}

// ignoredTags differ between the two renderings without a change in meaning.
var ignoredTags = []string{"article", "body", "div", "span", "p", "a", "tbody"}

// outline returns the words and tags inside the first element with the given tag.
func outline(t *testing.T, page []byte, tag string) []string {
	t.Helper()
	doc, err := html.Parse(bytes.NewReader(page))
	must(t, err)
	for n := range doc.Descendants() {
		if n.Type == html.ElementNode && n.Data == tag {
			var b strings.Builder
			writeOutline(&b, n)
			return strings.Fields(b.String())
		}
	}
	t.Fatalf("the page has no %s", tag)
	return nil
}

func writeOutline(b *strings.Builder, n *html.Node) {
	if n.Type == html.TextNode {
		b.WriteString(n.Data)
	}
	if n.Type != html.ElementNode || slices.ContainsFunc(n.Attr, addedByTheme) {
		return
	}
	if !slices.Contains(ignoredTags, n.Data) {
		b.WriteString(" <" + n.Data + "> ")
		defer b.WriteString(" </" + n.Data + "> ")
	}
	for child := range n.ChildNodes() {
		writeOutline(b, child)
	}
}

// addedByTheme reports whether an attribute marks a permalink or an edit button.
func addedByTheme(a html.Attribute) bool {
	return a.Key == "class" && (a.Val == "headerlink" || strings.HasPrefix(a.Val, "md-content__button"))
}

func read(t *testing.T, dir, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	return data
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
