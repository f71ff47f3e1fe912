package binding

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Selection returns the local fields and collections that the binding uses, so that a connector can skip all other fields and
// collections. All fields are selected if the match uses `it` other than as it.NAME.
//
// Comments are always selected, because a comment can explain a change that an automation rule made. They are optional, unless
// the binding syncs, reads or writes comments.
func (b *Binding) Selection() connectors.Selection { return b.selection }

// findSelection computes the result of Binding.Selection.
func findSelection(b *Binding) connectors.Selection {
	sel := connectors.Selection{Collections: []connectors.Collection{connectors.Comments}, OptionalComments: b.onDelete.Comment == "" && !b.notes.Commands}
	used := lists.Map(b.collections, mapping.CollectionRule.Collection)
	for _, c := range append(used, b.readEntries...) {
		sel.OptionalComments = sel.OptionalComments && c != connectors.Comments
		sel.Collections = lists.Add(sel.Collections, c)
	}
	fields := slices.AppendSeq(slices.Collect(maps.Keys(b.onCreate)), maps.Keys(b.onDelete.Set))
	if b.notes.LinkFrom != "" {
		fields = append(fields, b.notes.LinkFrom)
	}
	for _, r := range b.fields {
		if fields = append(fields, r.Locals...); mapping.WritesExactly(r) {
			sel.Exact = append(sel.Exact, r.Locals...)
		}
		for _, extras := range r.With {
			fields = slices.AppendSeq(fields, maps.Keys(extras))
		}
	}
	slices.Sort(sel.Exact)
	sel.Paths = findPaths(fields, b.match)
	if b.match != nil {
		members := b.match.Members()
		if b.match.UsesOfIt() > len(members) {
			return sel
		}
		for _, member := range members {
			fields = append(fields, member.Name)
		}
	}
	fields = slices.DeleteFunc(fields, isPseudoField)
	sel.Fields = append([]string{}, lists.SortedSet(fields)...)
	return sel
}

// ReadEntries returns the collections that the expressions of b read. It is not nil.
func ReadEntries(b *Binding) []connectors.Collection {
	return append([]connectors.Collection{}, b.readEntries...)
}
