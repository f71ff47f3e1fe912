package service

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// mentionPatterns find a record's name in a text, the clearest first. The last is only for plain texts such as titles, because a
// description may mention any record in passing.
var mentionPatterns = []*regexp.Regexp{
	regexp.MustCompile(`^\s*(\S+)\s*$`),                          // the whole value
	regexp.MustCompile(`(https?://[^\s"'<>|\\)\]]*[[:alnum:]])`), // a link in any markup, as in Unito's footer
	regexp.MustCompile(`\[([\w#-]+)\\?\]`),                       // [OPS-12], which Markdown may escape
	regexp.MustCompile(`(#\d+|\b[[:alpha:]]\w*-?\d+)\b`),         // #12, OPS-12 or INC0010012
}

// findMentions returns the names in a value that look like those of the records in x. The records need not exist.
func (x *pairIndex) findMentions(v value.Value, kind connectors.FieldKind) (names []string) {
	text, patterns := textOf(v), mentionPatterns
	if x.find(text) != nil { // it may be a key
		return []string{strings.TrimSpace(text)}
	}
	if kind != connectors.FieldText {
		patterns = patterns[:len(patterns)-1]
	}
	for i := 0; i < len(patterns) && names == nil; i++ {
		for _, match := range patterns[i].FindAllStringSubmatch(text, -1) {
			if shape := nameShape(match[1]); shape != "" && x.shapes[shape] {
				names = lists.Add(names, match[1])
			}
		}
	}
	return names
}

// textOf returns a text in its markup, or a number. It returns "" for the integer 0, which many systems have in an empty field.
func textOf(v value.Value) string {
	if v.AsInt() != 0 {
		return strconv.FormatInt(v.AsInt(), 10)
	}
	formatted, _, _ := connectors.SplitFormatted(v)
	return cmp.Or(formatted, v.AsText(), v.AsDecimal())
}

// matchField makes a row for each mention in the requested field. Of several in one record, only those with its title count, if any has that.
func (p *planner) matchField() {
	for _, rec := range p.local.all {
		names := lists.Filter(rec.mentions, func(name string) bool { return slices.ContainsFunc(p.other.find(name), rec.hasTitleOf) })
		if len(names) == 0 {
			names = rec.mentions
		}
		for _, name := range names {
			p.addRow(&adminv1.LinkPair{Local: rec.Number, Partner: name}, []*pairable{rec})
		}
	}
}

// listFields returns the fields of a system that can hold a name, and counts their mentions of other in the sample x. A plain number
// counts only if its record has the same title, because it may be an estimate or a customer's ID.
func (x *pairIndex) listFields(system *System, other *pairIndex) (fields []*adminv1.PairField) {
	for _, f := range schemaOf(system).Fields {
		if f.Kind != connectors.FieldText && f.Kind != connectors.FieldRichText && f.Kind != connectors.FieldNumber {
			continue
		}
		field := &adminv1.PairField{System: system.Name, Name: f.Name, Label: cmp.Or(f.Label, f.Name)}
		for _, rec := range x.all {
			isClear := func(name string) bool {
				return nameShape(name) != "0" || slices.ContainsFunc(other.find(name), rec.hasTitleOf)
			}
			if rec.system == system.Name && slices.ContainsFunc(other.findMentions(rec.fields[f.Name], f.Kind), isClear) {
				field.Mentions++
			}
		}
		fields = append(fields, field)
	}
	return fields
}

// matchPairs makes a row for every requested pair.
func (p *planner) matchPairs() (err error) {
	isLine := func(pair *adminv1.LinkPair) bool { return len(pair.Cells) > 0 }
	pairs := lists.Without(p.Pairs, isLine)
	if lines := lists.Filter(p.Pairs, isLine); len(lines) > 0 {
		if p.list, err = readPairList(lines, [2]*pairIndex{&p.local, &p.other}, p.namesOfSides()); err != nil {
			return err
		}
		pairs = append(pairs, p.list.pairs()...)
	}
	for _, pair := range pairs {
		p.addRow(pair, p.local.find(pair.Local))
	}
	return nil
}

// namesOfSides returns what a header may call the local side and the other side.
func (p *planner) namesOfSides() (names [2]sideNames) {
	addSystem := func(n *sideNames, s *System) {
		n[byID], n[byProduct] = append(n[byID], s.Name), append(n[byProduct], s.Connection, s.Connector)
		n[byScope] = slices.AppendSeq(n[byScope], maps.Values(s.Binding.Scope()))
		if len(p.others) > 0 { // what a partner calls its records is unknown, and may be the same
			n[byNoun] = append(n[byNoun], s.Noun())
		}
	}
	local, other := &names[0], &names[1]
	addSystem(local, p.system)
	for _, s := range p.others {
		addSystem(other, s)
	}
	for _, r := range p.other.all {
		if r.site == p.env.Site {
			other[byID] = lists.Add(other[byID], r.system)
			continue
		}
		other[byID], other[byProduct] = lists.Add(other[byID], string(r.site)), lists.Add(other[byProduct], r.system)
		local[byID] = lists.Add(local[byID], string(p.env.Site))
		if r.system == p.system.Name { // a name that both sides use names neither
			other[byID] = lists.Add(other[byID], r.system)
		}
	}
	return names
}
