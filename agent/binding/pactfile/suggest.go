package pactfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file turns the problems that package pact finds into findings that help the file's author. A pact.Problem has a path and
// a message. reportProblem finds the exact value in the file, and adds a suggestion such as the name that was probably meant.

// quotedValue extracts the offending value from the message of a pact.Problem.
var quotedValue = regexp.MustCompile(`"([^"]*)"`)

// synonyms maps type names from other languages to field types.
var synonyms = map[string]pact.FieldType{
	"string": pact.TypeText, "str": pact.TypeText, "varchar": pact.TypeText,
	"markdown": pact.TypeRichText, "html": pact.TypeRichText, "rich_text": pact.TypeRichText,
	"select": pact.TypeEnum, "choice": pact.TypeEnum, "option": pact.TypeEnum, "status": pact.TypeEnum,
	"int": pact.TypeNumber, "integer": pact.TypeNumber, "float": pact.TypeDecimal, "double": pact.TypeDecimal, "currency": pact.TypeMoney,
	"link": pact.TypeRef, "reference": pact.TypeRef,
	"boolean": pact.TypeBool, "timestamp": pact.TypeDateTime, "time": pact.TypeDateTime, "user": pact.TypePerson, "mail": pact.TypeEmail,
	"set": pact.TypeTextSet, "list": pact.TypeTextSet, "tags": pact.TypeTextSet, "labels": pact.TypeTextSet, "array": pact.TypeTextSet,
	"log": pact.TypeComments, "comment": pact.TypeComments, "comments": pact.TypeComments, "worklog": pact.TypeWorklogs,
	"worklogs": pact.TypeWorklogs, "attachment": pact.TypeAttachments, "attachments": pact.TypeAttachments, "file": pact.TypeAttachments,
}

// reportProblem adds a finding for a problem at the offending value, with a suggestion.
func reportProblem(doc *yamlfile.Document, p *pact.Pact, problem pact.Problem) {
	word := ""
	if m := quotedValue.FindStringSubmatch(problem.Message); m != nil {
		word = m[1]
	}
	n, ok := doc.Get(problem.Path)
	if single, found := doc.Get(strings.TrimSuffix(problem.Path, "s")); !ok && found { // writer is a short form of writers
		n, ok = single, true
	}
	for _, item := range n.Items() {
		if text, isText := item.Text(); isText && word != "" && strings.HasPrefix(text, strings.TrimSuffix(word, "...")) {
			n = item
		}
	}
	root, path := "", problem.Path
	if rest, related := strings.CutPrefix(path, "/related/"); related {
		record, _, _ := strings.Cut(rest, "/")
		root = "/related/" + record
		path = strings.TrimPrefix(path, root)
		p = p.ViewFor(crdt.Type(record))
	}
	_, field, inField := strings.Cut(path, "/fields/")
	name, part, _ := strings.Cut(field, "/")
	f, _ := p.Field(crdt.Field(name))
	fail := func(suggestion string) { n.Fail("pact.invalid", suggestion, "%s", problem.Message) }
	switch {
	case root != "" && path == "/record":
		doc.Fail("pact.invalid", root, "rename it", "%s", problem.Message)
	case !ok:
		doc.Fail("pact.invalid", problem.Path, missingKeySuggestion(part), "%s", problem.Message)
	case isInvalidName(path, word):
		simple := yamlfile.DidYouMean(word, []string{strings.ReplaceAll(strings.ToLower(word), " ", "_")})
		if key, found := n.Get(word); found {
			key.FailKey("pact.invalid", simple, "%s", problem.Message)
			return
		}
		fail(simple)
	case path == "/key", path == "/primary_key":
		reportKey(p, n, problem.Message, word)
	case word == "" && !inField:
		fail(suggestionByPath[path])
	case !inField || part == "writers":
		fail(yamlfile.DidYouMean(word, lists.Strings(p.Members)))
	case f != nil:
		reportField(n, p, f, part, problem.Message)
	}
}

// isInvalidName reports whether the problem at path is that the name word has characters that are not allowed.
func isInvalidName(path, word string) bool {
	switch path {
	case "/members":
		_, err := crdt.ParseSite(word)
		return word != "" && err != nil
	case "/fields": // a duplicate has its own finding when the file is decoded
		return word != ""
	}
	return path == "/metadata/name" || path == "/record"
}

// suggestionByPath has the suggestions for problems that quote no value.
var suggestionByPath = map[string]string{
	"/metadata/version": "start at 1, and increase it with each change",
	"/members":          "list every participating site, including yours",
	"/fields":           "define at least one field",
	"/limits":           "write a number, or remove the key",
}

// missingKeySuggestion returns the suggestion for a missing key of a field.
func missingKeySuggestion(part string) string {
	if part == "values" {
		return "list them: values: [new, closed]"
	}
	return "add it"
}

// reportKey adds a finding about the key or primary key of a record type. word is the field name that message quotes, if any.
func reportKey(p *pact.Pact, n yamlfile.Node, message, word string) {
	if field, _, ok := strings.Cut(message, " may be empty"); ok {
		for _, item := range n.Items() {
			if item.AsText() == field {
				n = item
			}
		}
		n.Fail("pact.invalid", "add required: true to "+field, "%s may be empty", field)
		return
	}
	var fields []string
	for _, f := range p.Fields {
		fields = append(fields, string(f.Name))
	}
	n.Fail("pact.invalid", yamlfile.DidYouMean(word, fields), "%s", message)
}

// reportField adds a finding about one key in the definition of the field f. part is the name of that key, such as "type".
func reportField(n yamlfile.Node, p *pact.Pact, f *pact.Field, part, message string) {
	const removeKey = "remove the key"
	var suggestion string
	switch part {
	case "type":
		types := lists.Strings(pact.Types())
		suggestion = cmp.Or(yamlfile.DidYouMean(string(f.Type), types), "known: "+strings.Join(types, ", "))
		if known, ok := synonyms[strings.ToLower(string(f.Type))]; ok {
			suggestion = "use the type " + string(known)
		}
	case "to":
		types := lists.Map(p.RecordTypes(), func(t pact.RecordType) string { return string(t.Name) })
		suggestion = removeKey
		if !slices.Contains(types, string(f.To)) {
			suggestion = yamlfile.DidYouMean(string(f.To), types)
		}
	case "default":
		suggestion = "use a valid value for the field, or remove the key"
		if f.Type == pact.TypeEnum {
			suggestion = yamlfile.DidYouMean(f.Default, f.Values)
		}
	case "conflict":
		switch site, prefers := f.Conflict.Preferred(); {
		case f.Type == pact.TypeConsent:
			suggestion = removeKey
		case prefers:
			n.FailAt(n.InnerPosition(1, len("prefer ")), "pact.invalid", yamlfile.DidYouMean(string(site), lists.Strings(p.Members)), "%s", message)
			return
		default:
			suggestion, message = "use newest, ask, merge, or prefer SITE", fmt.Sprintf("invalid conflict policy %q for this field", f.Conflict)
		}
	case "values":
		suggestion = removeKey
		if f.Type == pact.TypeEnum {
			suggestion = "list distinct values: values: [new, closed]"
		}
	case "max", "withdraw", "share":
		suggestion = removeKey
	case "visibility":
		suggestion = removeKey
		if f.Type.HasVisibility() {
			suggestion = "use public or internal"
		}
		suggestion += "; every member can read every field of a sync; to hide this field from a member, share it in a separate sync without that member"
	case "key", "fields":
		suggestion = "write {type: items, key: [sku], fields: {sku: {type: text}}}"
	case "pattern":
		suggestion = "write a regular expression (RE2), such as '^[A-Z]+-[0-9]+$'"
	}
	n.Fail("pact.invalid", suggestion, "%s", message)
}

// explainMisplacedFields handles a field that is defined under the key `related`, which lists record types. That happens if a
// user appends a field to the end of the file. The findings about such an entry are replaced by one finding that explains the
// mistake. doc is nil only if the findings are about the file's syntax.
func explainMisplacedFields(doc *yamlfile.Document, findings []yamlfile.Finding) []yamlfile.Finding {
	if doc == nil {
		return findings
	}
	for _, e := range doc.Node("/related").Entries() {
		at := yamlfile.Join("/related", e.Key)
		if doc.Has(at+"/fields") || !doc.Has(at+"/type") {
			continue
		}
		findings = slices.DeleteFunc(findings, func(f yamlfile.Finding) bool { return strings.HasPrefix(f.Path+"/", at+"/") })
		findings = append(findings, doc.Finding("pact.invalid", at, "move it under fields, or under the fields of a related type",
			"%s is a field, but related lists record types", e.Key))
	}
	return findings
}
