package setup

import (
	"context"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// pairEqualNames pairs the statuses, priorities and types that have the same name in both systems of a site's own sync. All
// others keep the counterpart of their category.
func (c *proposal) pairEqualNames(context.Context) error {
	if len(c.sides) != 2 || len(c.terms.Members) != 1 || builtin.Identify(c.terms) != builtin.Ticket {
		return nil
	}
	for _, name := range []crdt.Field{"status", "priority", "type"} {
		f, ok := c.terms.Field(name)
		if !ok {
			continue
		}
		a, b := openChoices(c.sides[0], c.view(), f), openChoices(c.sides[1], c.view(), f)
		if a == nil || b == nil {
			continue
		}
		a.pairWith(b)
		b.pairWith(a)
	}
	return nil
}

// choices is the table of one field in a generated binding.
type choices struct {
	ruletree.Rules
	file   *generated
	field  *pact.Field
	local  connectors.FieldSchema
	before *binding.Binding // without pairs
}

// openChoices returns nil unless the side maps f to one local field by a table.
func openChoices(one *side, p *pact.Pact, f *pact.Field) *choices {
	all, _ := binding.LoadAll("", one.file.rules.Bytes(), p) // the binding of a tolerated mistake gets no pairs
	if len(all) != 1 || len(all[0].Locals(f.Name)) != 1 {
		return nil
	}
	local, _ := one.file.schema.Field(all[0].Locals(f.Name)[0])
	if local.Kind != connectors.FieldEnum || !one.file.rules[0].HasRule(string(f.Name), "map") {
		return nil
	}
	return &choices{one.file.rules[0], one.file, f, local, all[0].ForSystem(one.file.schema, connectors.Capabilities{})}
}

func (c *choices) label(local string) string {
	if label := c.local.ValueLabels[local]; label != "" {
		return label
	}
	return local
}

// find returns the only value whose label is like name, or "".
func (c *choices) find(name string) string {
	found := lists.Filter(c.local.Values, func(v string) bool { return lettersOf(c.label(v)) == lettersOf(name) })
	if len(found) != 1 || lettersOf(name) == "" {
		return ""
	}
	return found[0]
}

// lettersOf returns a name in lower case, without spaces and punctuation.
func lettersOf(name string) string {
	return strings.Join(strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), "")
}

func (c *choices) read(local string) (value.Value, *model.Problem) {
	return c.before.Get(c.field.Name, model.Tuple{{Name: c.local.Name, Value: value.Text(local)}})
}

// pairWith adds the pairs from c to target.
func (c *choices) pairWith(target *choices) {
	name := c.field.Name
	if !c.before.Sends(name) || !target.before.Receives(name) {
		return
	}
	for _, from := range c.local.Values {
		to := target.find(c.label(from))
		// Without this pair, canceled work would arrive as finished work.
		if canceled := target.local.Categories[connectors.CategoryCanceled]; to == "" && len(canceled) > 0 && c.local.CategoryOf(from) == connectors.CategoryCanceled {
			to = canceled[0]
		}
		general, problem := c.read(from)
		if to == "" || c.find(c.label(from)) != from || problem != nil || slices.Contains(target.local.Irreversible, to) {
			continue
		}
		if own, other := c.local.CategoryOf(from), target.local.CategoryOf(to); name == "status" && own != "" && other != "" &&
			(own.Broad() == connectors.CategoryDone) != (other.Broad() == connectors.CategoryDone) {
			continue // Resolved is finished in Jira, but not in Azure DevOps
		}
		// A closed ticket needs a pair even if its category has the same counterpart, which would leave a resolved copy as it is.
		usual, _ := target.before.Put(name, general, nil)
		if mapping.LabelText(usual.Get(target.local.Name)) == to && !target.hasOtherFinished(to) {
			continue
		}
		own := pact.OwnValue{General: general.AsText(), System: c.file.headers[0].System(), Name: c.label(from)}.String()
		c.setRow(own, mapping.RowSend, from)
		target.setRow(own, mapping.RowSet, to)
		if constants := builtin.WaitingConstants(target.file.stockRules, target.file.schema, to); name == "status" && len(constants) > 0 {
			target.SetInRule(string(name), constants, "with", own)
		}
	}
}

// hasOtherFinished reports whether local is one of several statuses that are read as done.
func (c *choices) hasOtherFinished(local string) bool {
	finished := lists.Filter(c.local.Values, func(v string) bool {
		general, _ := c.read(v)
		return general.AsText() == string(connectors.CategoryDone)
	})
	return len(finished) > 1 && slices.Contains(finished, local)
}

func (c *choices) setRow(own string, kind mapping.RowKind, local string) {
	c.SetInRule(string(c.field.Name), map[string]string{string(kind): local}, "map", own)
	c.RemoveTests()
}
