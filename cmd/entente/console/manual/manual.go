// Package manual serves the documentation in the console, so that it matches the running version and needs no Internet.
// The page docs/manual/12-inbox.md has the address /docs/manual/12-inbox.
//
// Within cmd/entente, it may import web.
package manual

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/docs"
)

//go:embed *.html
var files embed.FS

// Root is the address of the table of contents, and begins that of every page.
const Root = "/docs/"

// repository has the files that the binary lacks.
const repository = "https://github.com/entente-sync/entente/blob/main/"

const (
	suffix = ".md"
	index  = "index" + suffix
)

// Register adds the manual's pages and pictures to site.
func Register(site *web.Site) {
	views := site.Parse(files, nil)
	site.Handle("GET "+Root+"{name...}", func(r *web.Request) (web.Response, error) {
		name := r.PathValue("name")
		if strings.HasPrefix(name, "images/") && isEmbedded(name) {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, docs.Files, name) }), nil
		}
		if name = cmp.Or(name, "index") + suffix; !isEmbedded(name) {
			return nil, web.NotFoundf("the manual has no such page")
		}
		p, err := render(name)
		if err != nil {
			return nil, err
		}
		return views.Page("page.html", p.Title, p), nil
	})
}

func isEmbedded(name string) bool {
	info, err := fs.Stat(docs.Files, name)
	return err == nil && !info.IsDir()
}

type page struct {
	Title   string
	Content template.HTML
	IsIndex bool
}

// markdown omits raw HTML. It aligns the cells of tables with attributes, because the console allows no inline styles.
var markdown = goldmark.New(goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))))

// render converts one of docs.Files.
func render(name string) (page, error) {
	source, err := docs.Files.ReadFile(name)
	if err != nil {
		return page{}, err
	}
	p, root, anchors := page{IsIndex: name == index}, markdown.Parser().Parse(text.NewReader(source)), map[string]int{}
	visit(root, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.Heading:
			title := plainText(n, source)
			p.Title = cmp.Or(p.Title, title)
			n.SetAttributeString("id", []byte(anchorFor(title, anchors)))
		case *ast.Link:
			n.Destination = []byte(resolve(name, string(n.Destination)))
		case *ast.Image:
			n.Destination = []byte(resolve(name, string(n.Destination)))
		}
	})
	var out bytes.Buffer
	if err := markdown.Renderer().Render(&out, source, root); err != nil {
		return page{}, err
	}
	p.Content = template.HTML(scrollingTables.Replace(out.String()))
	return p, nil
}

// scrollingTables keeps a wide table from widening the page.
var scrollingTables = strings.NewReplacer(
	"<table>", `<div class="scroll" tabindex="0" role="group" aria-label="Table"><table><caption class="sr-only">Table</caption>`,
	"</table>", "</table></div>",
)

func visit(n ast.Node, fn func(ast.Node)) {
	fn(n)
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		visit(child, fn)
	}
}

func plainText(n ast.Node, source []byte) string {
	var out strings.Builder
	visit(n, func(n ast.Node) {
		if t, ok := n.(*ast.Text); ok {
			out.Write(t.Value(source))
		}
	})
	return out.String()
}

// anchorFor returns the anchor that GitHub gives a heading, because the pages link to those. seen counts the earlier ones.
func anchorFor(title string, seen map[string]int) string {
	anchor := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
	if seen[anchor]++; seen[anchor] > 1 {
		return fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
	}
	return anchor
}

// resolve returns the address in the console, or else in the repository, for a link in the page from.
func resolve(from, link string) string {
	u, err := url.Parse(link)
	if err != nil || u.IsAbs() || u.Path == "" {
		return link
	}
	name, anchor := path.Join(path.Dir(from), u.Path), (&url.URL{Fragment: u.Fragment}).String()
	switch {
	case name == index:
		return Root + anchor
	case isEmbedded(name):
		return Root + strings.TrimSuffix(name, suffix) + anchor
	}
	return repository + path.Join("docs", name) + anchor
}
