// Package builtin produces the files of the built-in pacts and of the connectors'
// ready bindings for them. Any two ready bindings of one pact work together.
//
// Within agent, it may import core/wording, pactfile and ruletree.
package builtin

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file has the built-in pacts, such as the pact for tickets, and recognizes the pacts that are based on them.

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

// Identify returns the kind of p: the name of the built-in pact that it is based on, or "". The terms name their kind by their first
// record type, which no later version can change. They keep the kind whichever fields and values are added, and whichever optional
// fields are removed.
func Identify(p *pact.Pact) string {
	for _, name := range Names() {
		if original := originals()[name]; p.Record == original.Record && isBasedOn(p, original) {
			return name
		}
	}
	return ""
}

// originals has each built-in pact without extras, by name.
var originals = sync.OnceValue(func() map[string]*pact.Pact {
	all := map[string]*pact.Pact{}
	for _, name := range Names() {
		_, all[name], _ = Pact(name, crdt.Pact(name), "site") // the embedded files are valid
	}
	return all
})

// isBasedOn tells the pacts that are based on original from others with the same record type, such as that of a table named tickets.
// p must have every record type and required field of original, and must define no field of original in another way.
func isBasedOn(p, original *pact.Pact) bool {
	var adds, omits, hasTypicalField bool
	for _, t := range original.RecordTypes() {
		own, _ := p.RecordType(t.Name)
		common := 0
		for _, want := range t.Fields {
			switch got, ok := own.Field(want.Name); {
			case !ok && !want.Required:
			case !ok || !fits(got, &want):
				return false
			default:
				common++
				hasTypicalField = hasTypicalField || !slices.Contains(pact.ExactTypes(), want.Type)
			}
		}
		if common == 0 {
			return false
		}
		adds, omits = adds || common < len(own.Fields), omits || common < len(t.Fields)
	}
	// A table has only plain columns, and one of them may be a title by chance.
	return !adds || !omits || hasTypicalField && p.Table == nil
}
