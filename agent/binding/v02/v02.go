// Package v02 converts the binding files of version 0.2. Some defaults have changed since then, so that the same text would share
// more, or less. The conversion writes the settings under which a binding keeps its meaning.
//
// Within agent, it may import binding/bindingfile.
package v02

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Convert returns the text of a binding file of version 0.2 with the settings that keep its meaning, and one sentence for
// each change. It only adds keys, and keeps comments and layout. Converting the result again changes nothing. The caller must know
// that src comes from version 0.2, because the text does not show that.
//
// connectorOf has the connector of each connection, by the connection's name. It is needed for a binding without the key
// system.connector.
//
// A document that is malformed or no binding stays as it is, for the loader to report. An error means that a setting has no
// equivalent, or that the file's layout cannot be edited. Its message says what to do.
func Convert(src []byte, connectorOf map[string]string) (out []byte, notices []string, err error) {
	text := bytes.ReplaceAll(src, []byte("\r\n"), []byte("\n"))
	done := 0
	for _, span := range yamlfile.Spans(text) {
		d := newDocument(string(text[span[0]:span[1]]), connectorOf)
		if err := d.convert(); err != nil {
			return nil, nil, fmt.Errorf("binding %s: %w", d.name(), err)
		}
		out = append(append(out, text[done:span[0]]...), d.text...)
		done, notices = span[1], append(notices, d.notices...)
	}
	if len(notices) == 0 {
		return src, nil, nil
	}
	out = append(out, text[done:]...)
	if len(text) < len(src) {
		out = bytes.ReplaceAll(out, []byte("\n"), []byte("\r\n"))
	}
	return out, notices, nil
}

// document is one binding during its conversion.
type document struct {
	root      yamlfile.Node // before the conversion
	connector string
	text      string
	notices   []string
}

func newDocument(text string, connectorOf map[string]string) *document {
	d := &document{root: bindingfile.Node(text), text: text}
	connection := cmp.Or(d.get("system", "connection"), d.get("system", "name"))
	d.connector = cmp.Or(d.get("system", "connector"), connectorOf[connection], connection)
	return d
}

// get returns the text at path, or "".
func (d *document) get(path ...string) string { return d.root.Child(path...).AsText() }

func (d *document) name() string { return d.get("metadata", "name") }

func (d *document) isTable() bool {
	return slices.Contains([]string{"mysql", "postgres", "sqlite"}, d.connector)
}

func (d *document) convert() error {
	if d.get("kind") != "Binding" {
		return nil
	}
	for _, step := range []func() error{d.keepType, d.keepRequester, d.keepResolutions, d.keepFiles, d.keepEditBrake, d.keepLeads} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// add sets a key unless the binding has it. A new key at the top level follows the key after. effect completes the notice.
func (d *document) add(after, value, effect string, path ...string) error {
	if _, isSet := bindingfile.Node(d.text, path...).Scalar(); isSet {
		return nil
	}
	text, err := yamlfile.SetAfter(d.text, after, value, path...)
	if path[0] == "fields" { // the rule may have the short form
		text, err = bindingfile.SetInRule(d.text, path[1], value, path[2:]...)
	}
	setting := strings.Join(path, ".") + ": " + value
	if err != nil {
		return fmt.Errorf("cannot add %s; add it to the file, and start again: %w", setting, err)
	}
	d.text = text
	d.notices = append(d.notices, fmt.Sprintf("Binding %s now has %s, so that %s.", d.name(), setting, effect))
	return nil
}

// keepType writes the type of work items, which was Issue by default in Azure DevOps, and is now any type.
func (d *document) keepType() error {
	const defaultType, typeTerm = "Issue", "[System.WorkItemType] = "
	if d.connector != "azuredevops" || d.get("system", "scope", "type") != "" {
		return nil
	}
	scopes := []yamlfile.Node{d.root.Child("system", "scope")}
	for _, route := range d.root.Child("routes").Items() {
		if scope, ok := route.Get("scope"); ok {
			scopes = append(scopes, scope)
		}
	}
	hasOtherType := func(scope yamlfile.Node) bool {
		return !strings.EqualFold(cmp.Or(scope.Child("type").AsText(), defaultType), defaultType)
	}
	lacksTerm := func(scope yamlfile.Node) bool { return !strings.HasPrefix(scope.Child("wiql").AsText(), typeTerm) }
	switch {
	case !slices.ContainsFunc(scopes, hasOtherType):
		return d.add("", defaultType, "it still syncs only work items of that type", "system", "scope", "type")
	// The system of a route is named for the keys that both scopes set differently. A type in system.scope would rename it, and so
	// lose its links.
	case slices.ContainsFunc(scopes, lacksTerm):
		return fmt.Errorf("a route has scope.type, but system.scope has none; begin the wiql of system.scope and of each route's scope "+
			"with its own type, as in wiql: \"%s'%s' AND (EARLIER CONDITION)\", and start again", typeTerm, defaultType)
	}
	return nil
}

// keepRequester keeps the name of a ticket's requester from being shared together with the ticket's number.
func (d *document) keepRequester() error {
	sharesNumber, _ := d.root.Child("share_number").Scalar()
	linksByNumber := d.get("on_existing") == "link" && len(d.root.Child("link_by").Items()) == 0
	hasNoTickets := d.isTable() || slices.Contains([]string{"csv", "mailchimp", "shopify", "stripe", "woocommerce"}, d.connector)
	if hasNoTickets || sharesNumber != true && !linksByNumber {
		return nil
	}
	return d.add("share_number", "false", "the name of a ticket's requester is still not shared with its number", "share_requester")
}

// keepResolutions keeps the text with which a ticket was resolved from being shared as a comment.
func (d *document) keepResolutions() error {
	switch d.connector {
	case "servicenow":
		// Any other table may extend incident.
		isOther := slices.Contains([]string{"change_request", "problem", "sc_req_item"}, d.get("system", "scope", "table"))
		if !isOther || len(d.root.Child("routes").Items()) > 0 {
			return d.add("", "none", "close notes are still not sent as comments", "system", "scope", "resolutions")
		}
	case "servicedeskplus":
		if d.isRequest() {
			return d.add("", "none", "resolutions are still not sent as comments", "system", "scope", "resolutions")
		}
	}
	return nil
}

func (d *document) isRequest() bool { return cmp.Or(d.get("system", "object"), "request") == "request" }

// keepFiles lets the files leave that no comment shows. The file of an internal comment stays, as it did.
func (d *document) keepFiles() error {
	// The key has no effect in a service project of Jira, or in Redmine if the account sees private notes.
	hasLoose := slices.Contains([]string{"jira", "redmine", "servicenow"}, d.connector) || d.connector == "servicedeskplus" && d.isRequest()
	for _, rule := range d.root.Child("fields").Entries() {
		// Only the pact has the field's type, so the names decide.
		isFiles := rule.Key == "attachments" || cmp.Or(rule.Value.AsText(), rule.Value.Child("field").AsText()) == "attachments"
		if hasLoose && isFiles && cmp.Or(rule.Value.Child("direction").AsText(), d.get("direction")) != "receive" {
			return d.add("", "true", "files that no comment shows are still sent", "fields", rule.Key, "all_files")
		}
	}
	return nil
}

// keepEditBrake keeps the approval for an edit of most rows, which tables within one company no longer need by default. The
// hourly limits of version 0.2 grew with the table. A fixed limit would stop changes that passed, and would replace the approval.
func (d *document) keepEditBrake() error {
	if !d.isTable() {
		return nil
	}
	return d.add("system", "most_rows", "an edit of most rows still needs approval; a table has no other hourly limits than those under brakes",
		"brakes", "change_out")
}

// keepLeads keeps the field lead_status in Mailchimp, and its tags out of the field tags.
func (d *document) keepLeads() error {
	if d.connector != "mailchimp" || d.get("system", "object") == "campaign" {
		return nil
	}
	return d.add("", "true", "members with a tag such as \"Lead: new\" are still leads", "system", "scope", "leads")
}
