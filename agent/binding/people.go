package binding

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads people tables, which map a person's e-mail address in the pact to that person's user name or address in the
// system. A binding has its table either inline or in a separate file. Bundle inlines such files, so that the binding's source
// is complete by itself. The file also checks the keys that show the people of a received comment as local users.

// KindPeople is the kind of a file with a people table.
const KindPeople = "People"

// maxPeople limits the rows of a people table.
const maxPeople = 100_000

type peopleFile struct {
	People yamlfile.Node `yaml:"people,required" as:"table" doc:"table from a person's email address in the pact to the local user name or address. In a list, the first is written and all are read"`
}

// LoadPeople loads a people file. The table is nil if there are findings.
func LoadPeople(name string, src []byte) (*mapping.People, []Finding) {
	var in peopleFile
	doc, findings := yamlfile.Load(name, src, KindPeople, &in)
	if len(findings) > 0 {
		return nil, findings
	}
	people := readPeople(in.People)
	if findings = doc.Findings(); len(findings) > 0 {
		return nil, findings
	}
	return people, nil
}

// readPeople loads the table at n and adds findings to n's document.
func readPeople(n yamlfile.Node) *mapping.People {
	if !n.Want(yamlfile.Mapping) {
		return nil
	}
	var rows []mapping.Row
	addressByName := map[string]string{}
	for i, e := range n.Entries() {
		if i >= maxPeople {
			n.Fail("binding.people", "", "more than %d people", maxPeople)
			break
		}
		row := mapping.Row{Path: e.Value.Path}
		address, p := mapping.ParsePerson(e.Key)
		if p != nil || address.AsText() != e.Key {
			e.Value.FailKey("binding.people", "write an email address in lower case", "%q is not a valid email address for a sync", e.Key)
			continue
		}
		row.Value = address
		for _, name := range oneOrMany(e.Value) {
			text := strings.TrimSpace(name.AsText())
			if text == "" {
				name.Fail("yaml.value", "", "must be a user name or email address")
				continue
			}
			key := strings.ToLower(text)
			if other, duplicate := addressByName[key]; duplicate {
				name.Fail("binding.people", "remove one of them", "%q is already mapped to %s", text, other)
				continue
			}
			addressByName[key] = e.Key
			row.Tuples = append(row.Tuples, []value.Value{value.Text(text)})
		}
		if len(row.Tuples) > 0 {
			rows = append(rows, row)
		}
	}
	return mapping.NewPeople(rows)
}

// inlinePeople formats a people table as one line of YAML.
func inlinePeople(p *mapping.People) string {
	var rows []string
	for _, r := range p.Table.Rows {
		names := lists.Map(slices.Concat(r.Tuples...), quote)
		rows = append(rows, quote(r.Value)+": ["+strings.Join(names, ", ")+"]")
	}
	return "{" + strings.Join(rows, ", ") + "}"
}

// quote formats a text as a JSON string, which is also valid YAML.
func quote(text value.Value) string {
	b, _ := json.Marshal(text.AsText()) // cannot fail for a string
	return string(b)
}

// Bundle returns src with the people files that it names inlined, so that it needs no other file. Nothing else changes, and line
// numbers are preserved. read returns a file by its path relative to the binding file.
func Bundle(name string, src []byte, read func(path string) ([]byte, error)) ([]byte, []Finding) {
	doc, findings := yamlfile.Parse(name, src)
	if doc == nil {
		return src, findings
	}
	return bundle(doc, yamlfile.UTF8(src), read)
}

func bundle(doc *yamlfile.Document, src []byte, read func(path string) ([]byte, error)) ([]byte, []Finding) {
	for _, e := range slices.Backward(doc.Node("/fields").Entries()) { // backward, so that earlier positions stay valid
		n := e.Value.Child("people")
		path, ok := n.Text()
		if !ok {
			continue
		}
		people := namedPeople(n, path, read)
		if people == nil {
			return src, doc.Findings()
		}
		if src, ok = n.Replace(src, inlinePeople(people)); !ok {
			n.Fail("binding.people", "write the path on one line", "the path spans several lines")
			return src, doc.Findings()
		}
	}
	return src, nil
}

// namedPeople loads the people file at path.
func namedPeople(n yamlfile.Node, path string, read func(path string) ([]byte, error)) *mapping.People {
	if read == nil {
		n.Fail("binding.people", "", "cannot read people file %q: the table must be inline here", path)
		return nil
	}
	src, err := read(path)
	if err != nil {
		n.Fail("binding.people", "paths are relative to the binding's file", "%s", err)
		return nil
	}
	people, findings := LoadPeople(path, src)
	if len(findings) > 0 {
		n.Fail("binding.people", "for all errors, run entente config lint "+path, "%s", findings[0].Error())
		return nil
	}
	return people
}

// Unbundle reverses Bundle. original is the binding as it was before bundling. Wherever src has the unchanged table of a people
// file that original names, the table is replaced by the file's path.
func Unbundle(src, original []byte, read func(path string) ([]byte, error)) []byte {
	doc, _ := yamlfile.Parse("", original)
	if doc == nil {
		return src
	}
	for _, e := range doc.Node("/fields").Entries() {
		n := e.Value.Child("people")
		if path, ok := n.Text(); ok {
			if people := namedPeople(n, path, read); people != nil {
				src = bytes.Replace(src, []byte("people: "+inlinePeople(people)), []byte("people: "+n.Raw()), 1)
			}
		}
	}
	return src
}

// checkCommentPeople validates the keys as_author and live_mentions.
func checkCommentPeople(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	for _, key := range []string{"as_author", "live_mentions"} {
		if node, ok := n.Get(key); ok && f.Type != pact.TypeComments {
			node.FailKey("binding.invalid", "remove the key", "%s applies only to comments", key)
			return
		}
	}
	if node := n.Child("as_author"); in.AsAuthor && !slices.Contains(f.Share, "email") {
		node.FailKey("binding.people", "add share: [email] to "+string(f.Name)+" in the sync", "as_author needs the authors' email addresses, which the sync does not share")
	}
}

// checkPeopleSupport warns of the keys as_author and live_mentions in a system that lacks these features.
func (b Checks) checkPeopleSupport(caps connectors.Capabilities) (out []Finding) {
	for _, r := range b.collections {
		c := caps.Collections[r.Local]
		warn := func(key, what string) {
			f := b.doc.Finding("binding.people", "/fields/"+string(r.Name)+"/"+key, "remove the key", "%s has no effect, because the system's API cannot %s", key, what)
			f.Warning = true
			out = append(out, f)
		}
		if r.AsAuthor && !c.Authors {
			warn("as_author", "add a comment in another user's name")
		}
		if r.LiveMentions && !c.Mentions {
			warn("live_mentions", "mention a user by name")
		}
	}
	return out
}
