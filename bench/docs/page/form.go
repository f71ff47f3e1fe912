//go:build unix

package page

import (
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// form is an HTML form as a reader sees it.
type form struct {
	multipart bool
	// values are submitted. inputs has the type of each visible control, and options the values of each list.
	values  url.Values
	inputs  map[string]string
	options map[string][]string
}

// attribute returns the value of an attribute of n, and whether n has it.
func attribute(n *html.Node, name string) (string, bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

// valueOf returns the attribute value of n, or else its text.
func valueOf(n *html.Node) string {
	value, ok := attribute(n, "value")
	if !ok && n.FirstChild != nil {
		return n.FirstChild.Data
	}
	return value
}

// parseLastForm returns the last form of a page, with the values that it shows.
func parseLastForm(page string) (f *form, err error) {
	root, err := html.Parse(strings.NewReader(page))
	if err != nil {
		return nil, err
	}
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && n.Data == "form" {
			encoding, _ := attribute(n, "enctype")
			f = &form{encoding == "multipart/form-data", url.Values{}, map[string]string{}, map[string][]string{}}
		} else if name, ok := attribute(n, "name"); ok && f != nil {
			f.addControl(name, n)
		}
	}
	if f == nil {
		return nil, errors.New("the page has no form")
	}
	return f, nil
}

func (f *form) addControl(name string, n *html.Node) {
	kind, _ := attribute(n, "type")
	if kind != "hidden" {
		f.inputs[name] = kind
	}
	if kind != "checkbox" && kind != "file" && n.Data != "select" {
		f.values.Set(name, valueOf(n))
	}
	for option := range n.ChildNodes() {
		if option.Type != html.ElementNode {
			continue
		}
		if _, selected := attribute(option, "selected"); selected || len(f.options[name]) == 0 {
			f.values.Set(name, valueOf(option))
		}
		f.options[name] = append(f.options[name], valueOf(option))
	}
}

// enter sets a control, if a reader could.
func (f *form) enter(name, value string) error {
	if _, ok := f.inputs[name]; !ok {
		return fmt.Errorf("the page has no input %q", name)
	}
	if options, isList := f.options[name]; isList && !slices.Contains(options, value) {
		return fmt.Errorf("the list %q does not offer %q, only %q", name, value, options)
	}
	f.values.Set(name, value)
	return nil
}

// contentOf returns the content of the file that a test attaches under a name.
func contentOf(name string) string { return "The content of " + name }

// encode returns the request that submits the form.
func (f *form) encode() (contentType, body string) {
	if !f.multipart {
		return "application/x-www-form-urlencoded", f.values.Encode()
	}
	var out strings.Builder // which never fails
	w := multipart.NewWriter(&out)
	for name := range f.values {
		if value := f.values.Get(name); f.inputs[name] == "file" {
			file, _ := w.CreateFormFile(name, value)
			_, _ = io.WriteString(file, contentOf(value))
		} else {
			_ = w.WriteField(name, value)
		}
	}
	_ = w.Close()
	return w.FormDataContentType(), out.String()
}
