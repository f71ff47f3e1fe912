package service

import (
	"cmp"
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
func (p *planner) matchPairs() {
	columns := p.findColumns()
	for i, pair := range p.Pairs {
		if len(pair.Cells) > 0 {
			if len(pair.Cells) <= max(columns[0], columns[1]) {
				continue
			}
			pair = &adminv1.LinkPair{Line: pair.Line, Local: pair.Cells[columns[0]], Partner: pair.Cells[columns[1]], Follows: pair.Follows}
			isHeader := i == 0 && !strings.ContainsAny(pair.Local, "0123456789") && p.local.find(pair.Local) == nil
			if isHeader || pair.Local == "" || pair.Partner == "" {
				continue
			}
		}
		p.addRow(pair, p.local.find(pair.Local))
	}
}

// titleWeight is what a pair with equal titles counts for findColumns. If both systems have plain numbers, only the titles
// show which column is whose.
const titleWeight = 10

// findColumns returns the columns of the local records and of the others: those that name the most pairs, or else the first two.
// A record counts once, because a column such as the number of votes has the same few numbers in every line.
func (p *planner) findColumns() [2]int {
	type use struct {
		columns [2]int
		record  *pairable
	}
	best, scores, counted := [2]int{0, 1}, map[[2]int]int{}, map[use]bool{}
	for _, pair := range p.Pairs {
		for i, name := range pair.Cells {
			for _, local := range p.local.find(name) {
				for j, otherName := range pair.Cells {
					others, columns := p.other.find(otherName), [2]int{i, j}
					if i == j || others == nil || counted[use{columns, local}] || counted[use{columns, others[0]}] {
						continue
					}
					counted[use{columns, local}], counted[use{columns, others[0]}] = true, true
					if scores[columns]++; local.hasTitleOf(others[0]) {
						scores[columns] += titleWeight
					}
					if scores[columns] > scores[best] {
						best = columns
					}
				}
			}
		}
	}
	return best
}
