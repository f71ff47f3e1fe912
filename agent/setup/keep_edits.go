package setup

import (
	"context"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// A user edits the fields in the preview, goes back, and changes a choice. The rules are then generated again. This file makes the
// edits again in the new rules. An edit is a key whose value differs from the one that was generated.

// editKeeper has the steps of a proposal that keep the edits of a replaced setup.
type editKeeper struct{ *proposal }

// keepEdits makes the edits of the replaced setup in the new sides. If the rules would not load with all of them, it keeps only the
// removals, so that nothing is shared that the user has left out.
func (c editKeeper) keepEdits(context.Context) error {
	if c.replaced == nil {
		return nil
	}
	c.keepAddedFields()
	for side, one := range c.sides {
		for i, h := range one.file.headers {
			old := lists.Find(c.removed, func(old *binding.Header) bool {
				return old.Connection() == h.Connection() && old.RecordIn(c.terms) == h.RecordIn(c.terms) && (old.System() == h.System() || !c.hasSystem(old.System()))
			})
			if old == nil {
				continue
			}
			_, source := old.Source()
			generated, generatedErr := ruletree.Parse([]byte(c.replaced.GeneratedRules[old.System()]))
			edited, err := ruletree.Parse(binding.Document(source))
			if err != nil || generatedErr != nil { // the user has renamed the system in its file
				continue
			}
			next := one.file.rules[i].Clone()
			lost := repeatEdits(generated, edited, next, true)
			if _, findings := binding.Load("", next.Bytes(), c.view()); yamlfile.Err(findings) != nil {
				next = one.file.rules[i].Clone()
				lost = repeatEdits(generated, edited, next, false)
			}
			if *one.file.rules[i].Tree = *next.Tree; len(lost) > 0 {
				c.note(side, "your changes of "+english.WordSeries(lost, "and")+" do not fit the new choices, and were not kept")
			}
		}
	}
	return nil
}

func (c editKeeper) hasSystem(name string) bool {
	return slices.ContainsFunc(c.sides, func(one *side) bool { return lists.ContainsBy(one.file.headers, (*binding.Header).System, name) })
}

// repeatEdits makes the differences between generated and edited in next. It returns the keys for which it has not: those to which the
// new choices give another value, and all but the removals unless isComplete is true.
func repeatEdits(generated, edited, next ruletree.Rules, isComplete bool) (lost []string) {
	paths := [][]string{{"system", "scope", tables.UnsharedColumns}}
	for _, rules := range []ruletree.Rules{generated, edited} {
		for _, e := range rules.Node().Entries() {
			if !slices.Contains([]string{"fields", "metadata", "pact", "system"}, e.Key) {
				paths = append(paths, []string{e.Key})
			}
		}
		for _, e := range rules.Node("fields").Entries() {
			paths = append(paths, []string{"fields", e.Key})
		}
	}
	for _, path := range paths {
		switch before, wanted, now := generated.Node(path...), edited.Node(path...), next.Node(path...); {
		case wanted.Equal(before), wanted.Equal(now):
		case !edited.Has(path...) && (path[0] == "fields" || path[0] == "tests" || now.Equal(before)):
			next.Remove(path...)
		case now.Equal(before) && (isComplete || path[0] == "system"):
			next.SetBefore("fields", wanted, path...)
		default:
			lost = lists.Add(lost, strings.ReplaceAll(path[len(path)-1], "_", " "))
		}
	}
	return lost
}

// keepAddedFields gives the new terms the fields and values that the user has added to those of the replaced setup.
func (c editKeeper) keepAddedFields() {
	generated, generatedErr := pact.Decode(c.replaced.GeneratedTerms)
	edited, err := pact.Decode(c.replaced.Draft)
	if err != nil || generatedErr != nil {
		return
	}
	next := *c.terms
	next.Related = slices.Clone(next.Related)
	withAdded := func(t pact.RecordType) []pact.Field {
		before, _ := generated.RecordType(t.Name)
		after, _ := edited.RecordType(t.Name)
		fields := slices.Clone(t.Fields)
		for _, f := range after.Fields {
			old, existed := before.Field(f.Name)
			switch i, exists := slices.BinarySearchFunc(fields, f, func(a, b pact.Field) int { return strings.Compare(string(a.Name), string(b.Name)) }); {
			case !existed && !exists:
				fields = slices.Insert(fields, i, f)
			case existed && exists && slices.Equal(old.Values, fields[i].Values):
				fields[i].Values = f.Values
			}
		}
		return fields
	}
	next.Fields = withAdded(next.RecordTypes()[0])
	for i, t := range next.Related {
		next.Related[i].Fields = withAdded(t)
	}
	if next.Validate() == nil { // otherwise the rules for those fields do not load, and are reported as lost
		c.terms = &next
	}
}
