package jobs

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/entente-sync/entente/bench/rig"
)

// page is a page of the console as a browser without scripts shows it.
type page struct {
	t       *testing.T
	console *rig.Console
	url     *url.URL
	root    *html.Node
	// typed has the values that the user has given to controls, by their names.
	typed url.Values
}

func readPage(t *testing.T, console *rig.Console, resp *http.Response, err error) *page {
	t.Helper()
	rig.Must(t, err)
	defer resp.Body.Close()
	root, err := html.Parse(resp.Body)
	rig.Must(t, err)
	return &page{t: t, console: console, url: resp.Request.URL, root: root, typed: url.Values{}}
}

func attribute(n *html.Node, name string) (value string, ok bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

func valueOf(n *html.Node, name string) string {
	value, _ := attribute(n, name)
	return value
}

func textOf(root *html.Node) string {
	var words []string
	for n := range root.Descendants() {
		if n.Type == html.TextNode {
			words = append(words, strings.Fields(n.Data)...)
		}
	}
	return strings.Join(words, " ")
}

func (p *page) text() string { return textOf(p.root) }

func (p *page) fail(format string, args ...any) {
	p.t.Helper()
	p.t.Fatalf(format+" in %s: %.2500s", append(args, p.url.RequestURI(), textOf(p.find("main", "")))...)
}

func (p *page) want(texts ...string) *page {
	p.t.Helper()
	for _, text := range texts {
		if !strings.Contains(p.text(), text) {
			p.fail("%q is missing", text)
		}
	}
	return p
}

// find returns the first element with a tag whose text begins with label, or nil.
func (p *page) find(tag, label string) *html.Node {
	for n := range p.root.Descendants() {
		if n.Data == tag && n.Type == html.ElementNode && strings.HasPrefix(textOf(n), label) {
			return n
		}
	}
	return nil
}

func (p *page) resolve(reference string) string {
	p.t.Helper()
	u, err := p.url.Parse(reference)
	rig.Must(p.t, err)
	return u.String()
}

// follow clicks a link.
func (p *page) follow(label string) *page {
	p.t.Helper()
	link := p.find("a", label)
	if link == nil {
		p.fail("no link %q", label)
	}
	resp, err := p.console.Get(p.resolve(valueOf(link, "href")))
	return readPage(p.t, p.console, resp, err)
}

// options returns what a list, or a group of radio buttons or checkboxes, offers.
func (p *page) options(name string) (values []string) {
	for n := range p.root.Descendants() {
		if n.Data == "input" && valueOf(n, "name") == name || n.Data == "option" && valueOf(n.Parent, "name") == name {
			values = append(values, valueOf(n, "value"))
		}
	}
	return values
}

func (p *page) isRequired(name string) bool {
	return slices.ContainsFunc(slices.Collect(p.root.Descendants()), func(n *html.Node) bool {
		return valueOf(n, "name") == name && valueOf(n, "aria-required") == "true"
	})
}

// set gives values to a control, which the page must have.
func (p *page) set(name string, values ...string) *page {
	p.t.Helper()
	if p.options(name) == nil {
		p.fail("no control %s", name)
	}
	p.typed[name] = values
	return p
}

// values returns what a browser would send of the controls below root.
func (p *page) values(root *html.Node) url.Values {
	values := url.Values{}
	for n := range root.Descendants() {
		name, kind := valueOf(n, "name"), valueOf(n, "type")
		_, isChecked := attribute(n, "checked")
		switch {
		case name == "", kind == "file":
		case p.typed.Has(name):
			values[name] = p.typed[name]
		case n.Data == "select":
			values.Set(name, selectedOption(n))
		case n.Data == "input" && (isChecked || kind != "radio" && kind != "checkbox"):
			values.Add(name, valueOf(n, "value"))
		}
	}
	return values
}

func selectedOption(list *html.Node) string {
	options := slices.DeleteFunc(slices.Collect(list.Descendants()), func(n *html.Node) bool { return n.Data != "option" })
	i := slices.IndexFunc(options, func(n *html.Node) bool { _, ok := attribute(n, "selected"); return ok })
	return valueOf(options[max(i, 0)], "value")
}

// press submits the form of a button.
func (p *page) press(label string) *page {
	p.t.Helper()
	button := p.find("button", label)
	if button == nil {
		p.fail("no button %q", label)
	}
	return p.pressButton(button)
}

func (p *page) pressButton(button *html.Node) *page {
	p.t.Helper()
	form := button
	for form.Data != "form" {
		form = form.Parent
	}
	values := p.values(form)
	if name := valueOf(button, "name"); name != "" {
		values.Set(name, valueOf(button, "value"))
	}
	resp, err := p.console.PostForm(p.resolve(valueOf(form, "action")), values)
	return readPage(p.t, p.console, resp, err)
}

// pressPrimary presses the first button that the page emphasizes.
func (p *page) pressPrimary() *page {
	p.t.Helper()
	for n := range p.root.Descendants() {
		if n.Data == "button" && slices.Contains(strings.Fields(valueOf(n, "class")), "primary") {
			return p.pressButton(n)
		}
	}
	p.fail("no primary button")
	return nil
}
