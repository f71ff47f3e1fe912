// Package builtin produces the files of the built-in pacts and of the connectors'
// ready bindings for them. Any two ready bindings of one pact work together.
//
// Within agent, it may import core/wording and pactfile.
package builtin

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file generates the two files that a user needs for a common sync. Pact returns a built-in pact, such as the pact for
// tickets. Binding returns a connector's ready binding for such a pact. A connector supplies the body of that binding as YAML
// text, and this package adds the header and edits the text to fit the pact.

// Ticket is the name of the built-in pact for issue trackers and service desks.
const Ticket = "ticket"

// Order is the name of the built-in pact for orders, their customers and their payments.
const Order = "order"

const pactHeader = `# The fields that the members share. Offer them to a partner with "entente sync invite",
# or as a new version with "entente sync apply".
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%s]
`

// pactBodies has a file for each pact, from the key after "members" on. In it, $MEMBERS stands for
// the list of members.
//
//go:embed pacts/*.yaml
var pactBodies embed.FS

// Names returns the names of the built-in pacts, sorted.
func Names() []string {
	files, _ := pactBodies.ReadDir("pacts") // the directory is embedded
	return lists.Map(files, func(f fs.DirEntry) string { return strings.TrimSuffix(f.Name(), ".yaml") })
}

// Pact returns the file of the built-in pact builtinName, under the given name and
// for the given members, and the loaded pact. It fails for an unknown built-in
// pact, an invalid name, or missing or repeated members.
func Pact(builtinName string, name crdt.Pact, members ...crdt.Site) ([]byte, *pact.Pact, error) {
	return PactWith(builtinName, nil, name, members...)
}

// PactWith is like [Pact], and adds the named [Extras].
func PactWith(builtinName string, extras []string, name crdt.Pact, members ...crdt.Site) ([]byte, *pact.Pact, error) {
	file, err := pactBodies.ReadFile("pacts/" + builtinName + ".yaml")
	if err != nil {
		return nil, nil, fmt.Errorf("no built-in pact %q; %s", builtinName, yamlfile.DidYouMean(builtinName, Names()))
	}
	body, err := withExtras(builtinName, string(file), extras)
	if err != nil {
		return nil, nil, err
	}
	quoted := lists.Map(lists.Strings(members), yamlfile.FormatText)
	list := strings.Join(quoted, ", ")
	text := fmt.Appendf(nil, pactHeader+"%s", yamlfile.FormatText(string(name)), list, strings.ReplaceAll(body, "$MEMBERS", list))
	p, findings := pactfile.Load(builtinName+".yaml", text)
	if p == nil {
		// The position is of no use, because the file does not exist yet.
		return nil, nil, fmt.Errorf("invalid pact: %s: %s", strings.TrimPrefix(findings[0].Path, "/"), findings[0].Message)
	}
	return text, p, nil
}

// Describe returns the title of a built-in pact, and a sentence about what it syncs.
func Describe(builtinName string) (title, summary string) {
	d := map[string][2]string{
		Ticket:    {"Tickets", "Issues and service requests with status, priority, assignee, comments and attachments."},
		"contact": {"Contacts", "People, including leads, with their companies, campaigns and consent to marketing e-mail."},
		"catalog": {"Products and stock", "Products, variants, prices, and the stock at each location."},
		"order":   {"Orders", "Orders with their lines, customers, payments and refunds."},
		"event":   {"Calendar events", "Events with their times, places and descriptions."},
	}[builtinName]
	return d[0], d[1]
}

// Identify returns the name of the built-in pact that p is based on, or "". p may have any name, members, writers and extras. p
// may either add fields or leave out optional fields, but not both.
func Identify(p *pact.Pact) string {
	for _, name := range Names() {
		original, err := baseOf(name, p)
		if err == nil && isBasedOn(p, original) {
			return name
		}
	}
	return ""
}

// isBasedOn reports whether p has every record type of original, and the fields that both have are
// of the same type, target and values.
func isBasedOn(p, original *pact.Pact) bool {
	var adds, omits bool
	for _, t := range original.RecordTypes() {
		own, _ := p.RecordType(t.Name)
		common := 0
		for _, want := range t.Fields {
			switch got, ok := own.Field(want.Name); {
			case !ok && !want.Required:
			case !ok || !sameDefinition(got, &want):
				return false
			default:
				common++
			}
		}
		if common == 0 {
			return false
		}
		adds, omits = adds || common < len(own.Fields), omits || common < len(t.Fields)
	}
	return p.Record == original.Record && (!adds || !omits)
}

// Supported returns the built-in pacts for which a connector has a ready binding.
func Supported(spec connectors.Spec) []string {
	return slices.DeleteFunc(Names(), func(name string) bool {
		return spec.Bindings == nil || len(spec.Bindings(name, spec.Options)) == 0
	})
}

// StockTicketRules returns the body of a connector's ready ticket binding, with all extras and the product's defaults, or "".
func StockTicketRules(spec connectors.Spec, options any) string {
	if spec.Bindings == nil {
		return ""
	}
	if all := spec.Bindings(Ticket, options); len(all) > 0 {
		return all[0].Body
	}
	return ""
}

// Target is the system that a ready binding is written for.
type Target struct {
	// Site is the member that the binding is for.
	Site crdt.Site
	// Name is the binding's metadata.name: "acme-jira".
	Name string
	// Connection is the name of the connection in the agent's file.
	Connection string
	// System is the binding's system.name. Set it if several bindings share the
	// connection. Empty means Connection.
	System string
	Spec   connectors.Spec
	// Options are the connection's options, as in connectors.Env.Options.
	Options any
	// Scope is keyed as in a binding file.
	Scope map[string]string
	// Record selects the binding for one record type, unless it is empty. That binding gets Name and System without a suffix.
	Record crdt.Type
	// Schema describes the account's tickets. If it is set, the binding for the ticket pact has the account's fields, statuses
	// and priorities. If it is empty, the binding has the product's defaults.
	Schema connectors.Schema
}

// ErrNoBinding means that the pact is not built in, or that the connector has no
// ready binding for it.
var ErrNoBinding = errors.New("no ready binding")

const bindingComment = `# The ready binding of %s for the built-in %s pact. It assumes the product's default
# settings; "entente doctor" compares it with your system. Other members never see this file.
`

const accountComment = `# The ready binding of %s for the built-in %s pact, generated from your account.
# In a map, all values of a list are read, and the first is written. Other members never see this file.
`

const bindingHeader = `apiVersion: entente/v1
kind: Binding
metadata: {name: %s}
pact: %s@%d
`

const bindingDefaults = `share_number: true  # the other members see each record's number and URL
`

const ticketDefaults = `notes: {links: true, edits: true, commands: true}  # where only staff read them, users see the partners' numbers and lost edits, and can write /link or /sync
`

// Binding returns the complete file of the target's ready bindings for p, without the fields that p lacks. A field that only
// this site may write is only sent. A field that this site may not write is only received. The error wraps [ErrNoBinding] if
// there is no ready binding.
//
// If the pact has several record types, the file has one YAML document for each type that the system has. [SystemName] then
// extends the names of each binding and system.
func Binding(p *pact.Pact, t Target) ([]byte, error) {
	var all []connectors.ReadyBinding
	builtinName := Identify(p)
	if builtinName != "" && t.Spec.Bindings != nil {
		all = t.Spec.Bindings(builtinName, t.Options)
	}
	comment := bindingComment
	var documents [][]byte
	for _, ready := range all {
		original, err := baseOf(builtinName, p)
		if err == nil && builtinName == Ticket && ready.File != "" {
			ready.Body, err = fitExplicit(ready.Body, original, t.Schema)
		} else if err == nil && builtinName == Ticket {
			ready.Body, err = fitToExtras(ready.Body, original)
		}
		if err != nil {
			return nil, fmt.Errorf("fit the ready binding of connector %s to the pact: %w", t.Spec.Name, err)
		}
		if ready.File != "" {
			comment = explicitComment
		} else if builtinName == Ticket && len(t.Schema.Fields) > 0 {
			if ready.Body, err = fitToAccount(ready.Body, t.Schema); err != nil {
				return nil, fmt.Errorf("fit the ready binding of connector %s to the account: %w", t.Spec.Name, err)
			}
			comment = accountComment
		}
		view, one := p.ViewFor(crdt.Type(ready.Record)), t
		if t.Record != "" && t.Record != view.Record {
			continue
		}
		if t.Record == "" && len(p.Related) > 0 {
			one.Name, one.System = SystemName(t.Name, view), SystemName(cmp.Or(t.System, t.Connection), view)
		}
		documents = append(documents, document(view, original, builtinName, one, ready))
	}
	if len(documents) == 0 {
		return nil, fmt.Errorf("%w of connector %s for pact %s", ErrNoBinding, t.Spec.Name, p.Name)
	}
	return append(fmt.Appendf(nil, comment, t.Spec.Title, builtinName), bytes.Join(documents, []byte("---\n"))...), nil
}

// SystemName returns the name of a system that syncs the record type p.Record. The name is valid, and differs from the name for
// every other type.
//
// For a pact with one type, the name is base. Otherwise it is BASE-PACT-TYPE, or BASE-PACT if the type is named like its pact.
// The pact is part of the name because one connection may serve several pacts that have types of the same name.
func SystemName(base string, p *pact.Pact) string {
	full := func(record crdt.Type) string {
		switch {
		case len(p.Whole().Related) == 0:
			return base
		case string(record) == string(p.Name):
			return base + "-" + string(p.Name)
		}
		return base + "-" + string(p.Name) + "-" + string(record)
	}
	name := ValidName(full(p.Record))
	if name != full(p.Record) && slices.ContainsFunc(p.RecordTypes(), func(t pact.RecordType) bool { return t.Name != p.Record && ValidName(full(t.Name)) == name }) {
		return withDigest(name, full(p.Record))
	}
	return name
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9-]+`)

// ValidName returns the nearest name that the hub accepts for a system.
func ValidName(name string) string {
	valid := strings.Trim(invalidNameChars.ReplaceAllString(strings.ToLower(name), "-"), "-")
	if len(valid) > crdt.NameBytesMax {
		return withDigest(valid, name)
	}
	return valid
}

// withDigest appends a digest of original to name, which it shortens if necessary.
func withDigest(name, original string) string {
	return fmt.Sprintf("%.*s-%.3x", crdt.NameBytesMax-7, name, sha256.Sum256([]byte(original)))
}

// document returns one binding. p is the view for its record type, and original the built-in pact.
func document(p, original *pact.Pact, builtinName string, t Target, ready connectors.ReadyBinding) []byte {
	text := fmt.Appendf(nil, bindingHeader, yamlfile.FormatText(t.Name), p.Name, p.Version)
	if len(p.Whole().Related) > 0 {
		text = fmt.Appendf(text, "record: %s\n", yamlfile.FormatText(string(p.Record)))
	}
	text = append(text, "system:\n"...)
	if t.System != "" && t.System != t.Connection {
		text = fmt.Appendf(text, "  name: %s\n", yamlfile.FormatText(t.System))
	}
	text = fmt.Appendf(text, "  connection: %s\n  connector: %s\n", yamlfile.FormatText(t.Connection), t.Spec.Name)
	if ready.Object != "" {
		text = fmt.Appendf(text, "  object: %s\n", yamlfile.FormatText(ready.Object))
	}
	scope := map[string]string{}
	maps.Copy(scope, t.Scope)
	maps.Copy(scope, ready.Scope)
	if len(p.Whole().Related) == 0 { // otherwise the ready scope tells the record types apart
		maps.Copy(scope, t.Scope)
	}
	if len(scope) > 0 {
		text = fmt.Appendf(text, "  scope: %s\n", yamlfile.FormatMapping(scope))
	}
	body := withSystemMax(strings.TrimRight(ready.Body, "\n") + "\n")
	if !strings.Contains(body, "write_only: true") { // a message has no number for users, and cannot show notes
		if !strings.Contains("\n"+body, "\nshare_number:") {
			text = append(text, bindingDefaults...)
		}
		if builtinName == Ticket && !strings.Contains("\n"+body, "\nnotes:") {
			text = append(text, ticketDefaults...)
		}
	}
	for _, want := range original.ViewFor(p.Record).Fields {
		f, ok := p.Field(want.Name)
		if ok && !allowsDefault(p, f, t.Site) {
			body = regexp.MustCompile(`(?m)^(  `+regexp.QuoteMeta(string(f.Name))+`: \{.*), default: [^,}]*`).ReplaceAllString(body, "$1")
		}
		switch {
		case !ok:
			body = replaceRule(body, want.Name, func(string) string { return "" })
		case len(f.Writers) > 0 && !strings.Contains(body, "_only: true"): // read_only and write_only set the direction
			body = replaceRule(body, f.Name, func(rule string) string { return withDirection(rule, f, t.Site) })
		}
	}
	return append(text, body...)
}

var maxKey = regexp.MustCompile(`([{,\s])max:`)

// withSystemMax renames the size limit in a ready binding's rule for attachments to system_max. The key max is for a limit
// that the user has chosen, and that may therefore leave files behind without an alert.
func withSystemMax(body string) string {
	return rulePattern("attachments").ReplaceAllStringFunc(body, func(rule string) string { return maxKey.ReplaceAllString(rule, "${1}system_max:") })
}

// allowsDefault reports whether site may send a ready binding's default value for f. The site must be a writer of f, and f must
// have no pattern. f must not be in the natural key either, where a default would link unrelated records.
func allowsDefault(p *pact.Pact, f *pact.Field, site crdt.Site) bool {
	return f.MayWrite(site) && f.Pattern == "" && !slices.Contains(p.Key, f.Name)
}

// replaceRule replaces a field's rule, with the comments above it, in the body of a ready binding. If the body has that rule,
// replaceRule also removes the test cases, which come last and may depend on the rule.
func replaceRule(body string, field crdt.Field, replace func(string) string) string {
	rule := rulePattern(field)
	start := strings.Index("\n"+body, "\nfields:\n")
	if start < 0 || !rule.MatchString(body[start:]) {
		return body
	}
	if i := strings.Index(body, "\ntests:\n"); i >= 0 {
		body = body[:i+1]
	}
	return body[:start] + rule.ReplaceAllStringFunc(body[start:], replace)
}

// rulePattern matches a field's rule and the comments above it.
func rulePattern(field crdt.Field) *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(  #.*\n)*  ` + regexp.QuoteMeta(string(field)) + `:.*\n(   .*\n)*`)
}

// ruleStart matches the first line of a rule: its key, its value, and a comment.
var ruleStart = regexp.MustCompile(`(?m)^(  \w+:) ?(.*?)( +#.*)?$`)

// viaKey matches the key `via` of a rule, which is not allowed for a field that is only sent.
var viaKey = regexp.MustCompile(`(?m)^    via:.*\n(     .*\n)*`)

// withDirection adds the direction that site has for f, whose writers are limited, to its rule.
func withDirection(rule string, f *pact.Field, site crdt.Site) string {
	direction := "direction: both"
	if !f.MayWrite(site) {
		direction = "direction: receive"
	} else if len(f.Writers) == 1 {
		direction, rule = "direction: send", viaKey.ReplaceAllString(rule, "")
	}
	return ruleStart.ReplaceAllStringFunc(rule, func(line string) string {
		m := ruleStart.FindStringSubmatch(line)
		switch key, value, comment := m[1], m[2], m[3]; {
		case value == "":
			return line + "\n    " + direction
		case value[0] == '{':
			return key + " {" + direction + ", " + value[1:] + comment
		default:
			return key + " {" + direction + ", field: " + value + "}" + comment
		}
	})
}
