//go:build servers && long

package requests

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// console operates a site's web console as a user without script would: by the labels of what a page shows. It cannot
// enter YAML or an expression.
type console struct {
	t      *testing.T
	client *http.Client
	url    *url.URL
	page   *html.Node
	// entered has the values that the user has changed on the page, by the name of their control.
	entered map[string]string
}

func (c *site) signIn() *console {
	session, err := rig.SignIn(nil, c.Agent.Entente("console"))
	c.setup.must(err)
	k := &console{t: c.setup.T, client: session.Client, url: &url.URL{}}
	return k.load(session.URL+session.FirstPage, nil)
}

// load gets an address, or posts form to it unless that is nil.
func (k *console) load(address string, form url.Values) *console {
	k.t.Helper()
	target, err := k.url.Parse(address)
	if err != nil {
		k.t.Fatal(err)
	}
	var resp *http.Response
	if form == nil {
		resp, err = k.client.Get(target.String())
	} else {
		resp, err = k.client.PostForm(target.String(), form)
	}
	if err != nil {
		k.t.Fatal(err)
	}
	defer resp.Body.Close()
	if k.page, err = html.Parse(resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		k.t.Fatalf("%s: status %d, %v: %s", target, resp.StatusCode, err, textOf(k.page))
	}
	k.url, k.entered = resp.Request.URL, map[string]string{}
	return k
}

func attribute(n *html.Node, key string) (string, bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == key })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

func attrOf(n *html.Node, key string) string {
	value, _ := attribute(n, key)
	return value
}

func hasAttr(n *html.Node, key string) bool {
	_, ok := attribute(n, key)
	return ok
}

func textOf(n *html.Node) string {
	var all strings.Builder
	for d := range n.Descendants() {
		if d.Type == html.TextNode {
			all.WriteString(d.Data)
		}
	}
	return strings.Join(strings.Fields(all.String()), " ")
}

// lookUp returns the element below root whose text is name, or else the first whose text begins with it, or nil.
func lookUp(root *html.Node, element, name string) (found *html.Node) {
	for n := range root.Descendants() {
		switch {
		case n.Type != html.ElementNode || n.Data != element:
		case textOf(n) == name:
			return n
		case found == nil && strings.HasPrefix(textOf(n), name):
			found = n
		}
	}
	return found
}

func (k *console) find(root *html.Node, element, name string) *html.Node {
	k.t.Helper()
	n := lookUp(root, element, name)
	if n == nil {
		k.t.Fatalf("%s has no %s %q: %s", k.url.Path, element, name, textOf(root))
	}
	return n
}

func (k *console) byID(id string) *html.Node {
	for n := range k.page.Descendants() {
		if attrOf(n, "id") == id {
			return n
		}
	}
	return nil
}

// sync opens the fields and rules of the sync.
func (k *console) sync() *console {
	k.t.Helper()
	return k.load("/syncs/ticket/fields", nil)
}

func (k *console) follow(link string) *console {
	k.t.Helper()
	return k.load(attrOf(k.find(k.page, "a", link), "href"), nil)
}

// labeled returns the control that a label element belongs to.
func (k *console) labeled(label *html.Node) *html.Node {
	if hasAttr(label, "for") {
		return k.byID(attrOf(label, "for"))
	}
	return label.FirstChild
}

// labelOf returns the label of the control with a name, so that a test need not repeat a long one.
func (k *console) labelOf(name string) string {
	k.t.Helper()
	for n := range k.page.Descendants() {
		if n.Type == html.ElementNode && n.Data == "label" && attrOf(k.labeled(n), "name") == name {
			return textOf(n)
		}
	}
	k.t.Fatalf("%s has no label for the control %q: %s", k.url.Path, name, textOf(k.page))
	return ""
}

// switchLabel returns the label of the check box for a switch of the binding, such as "notes/links".
func (k *console) switchLabel(key string) string {
	k.t.Helper()
	return k.labelOf(fmt.Sprintf("%d/%s", adminv1.DraftEdit_KIND_SWITCH, url.PathEscape(key)))
}

// control returns the control with a label.
func (k *console) control(label, element string) *html.Node {
	k.t.Helper()
	control := k.labeled(k.find(k.page, "label", label))
	if control.Data != element || hasAttr(control, "disabled") {
		k.t.Fatalf("%q on %s is a <%s>, want an enabled <%s>", label, k.url.Path, control.Data, element)
	}
	return control
}

// pick chooses an option of a list.
func (k *console) pick(label, option string) *console {
	k.t.Helper()
	list := k.control(label, "select")
	return k.change(list, attrOf(k.find(list, "option", option), "value"))
}

// enter types into a field of one line. Those for YAML and expressions have several.
func (k *console) enter(label, value string) *console {
	k.t.Helper()
	return k.change(k.control(label, "input"), value)
}

func (k *console) check(label string) *console { k.t.Helper(); return k.enter(label, "true") }

func formOf(n *html.Node) *html.Node {
	for n.Data != "form" {
		n = n.Parent
	}
	return n
}

// change sets a control, and updates its form if the page's script would.
func (k *console) change(control *html.Node, value string) *console {
	k.t.Helper()
	k.entered[attrOf(control, "name")] = value
	if form := formOf(control); hasAttr(form, "data-draft") {
		return k.load(attrOf(form, "action"), k.values(form))
	}
	return k
}

// values returns what a browser submits for a form.
func (k *console) values(form *html.Node) url.Values {
	values := url.Values{}
	for n := range form.Descendants() {
		name, value := attrOf(n, "name"), attrOf(n, "value")
		entered, isEntered := k.entered[name]
		switch {
		case name == "" || n.Data == "button" || hasAttr(n, "disabled"):
			continue
		case attrOf(n, "type") == "hidden":
		case attrOf(n, "type") == "checkbox":
			if isEntered && entered == "" || !isEntered && !hasAttr(n, "checked") {
				continue
			}
		case isEntered:
			value = entered
		case n.Data == "select":
			options := slices.DeleteFunc(slices.Collect(n.ChildNodes()), func(o *html.Node) bool { return o.Data != "option" })
			value = attrOf(options[max(0, slices.IndexFunc(options, func(o *html.Node) bool { return hasAttr(o, "selected") }))], "value")
		case n.Data == "textarea" && n.FirstChild != nil:
			value = n.FirstChild.Data
		}
		values.Add(name, value)
	}
	return values
}

func (k *console) press(button string) *console {
	k.t.Helper()
	b := k.find(k.page, "button", button)
	form := formOf(b)
	values := k.values(form)
	if hasAttr(b, "name") {
		values.Add(attrOf(b, "name"), attrOf(b, "value"))
	}
	return k.load(cmp.Or(attrOf(b, "formaction"), attrOf(form, "action")), values)
}

// save presses a button that saves, confirms the review if there is one, and requires a message of success.
func (k *console) save(button string) *console {
	k.t.Helper()
	k.press(button)
	for plan := k.byID("plan"); plan != nil; plan = k.byID("plan") {
		if !hasAttr(plan, "hx-post") {
			k.press("Apply changes")
			continue
		}
		time.Sleep(100 * time.Millisecond)
		values := k.values(formOf(plan))
		values.Set("step", "status")
		k.load(attrOf(plan, "hx-post"), values)
	}
	if flash := k.byID("flash"); flash == nil || !strings.Contains(attrOf(flash.FirstChild, "class"), "ok") {
		k.t.Fatalf("%q has not succeeded: %s", button, textOf(k.byID("main")))
	}
	return k
}

// await reloads the page of the sync until it shows a text, or no longer does.
func (k *console) await(want string, shown bool) *console {
	k.t.Helper()
	if !rig.Reaches(time.Minute, func() bool { return strings.Contains(textOf(k.sync().page), want) == shown }) {
		k.t.Fatalf("%q: shown is not %t: %s", want, shown, textOf(k.byID("main")))
	}
	return k
}
