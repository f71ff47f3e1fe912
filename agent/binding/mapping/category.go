package mapping

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles statuses and priorities by their category. A connector sorts each status of an account into a category such
// as open, in progress or done. A rule with `unmapped: category` can therefore sync a status that an administrator has added
// after the binding was written. withCategories extends the rule's table with such statuses, and Detour uses the categories to
// find a way through a workflow that is only partly known.

// categories lists all categories. If several local values could be written, a value of an earlier category is preferred.
var categories = []connectors.Category{
	connectors.CategoryOpen, connectors.CategoryInProgress, connectors.CategoryDone,
	connectors.CategoryWaiting, connectors.CategoryClosed, connectors.CategoryCanceled,
	connectors.CategoryLow, connectors.CategoryNormal, connectors.CategoryHigh, connectors.CategoryUrgent,
}

// withCategories returns a copy of t that fits the values which the local field f has now. t must be for one local field.
//
// A value that t lacks is added to the rows of its category. For example, a new status In Review is read like In Progress.
//
// If the value that a row writes no longer exists, the row writes its value with the best category instead, but never a canceled
// status. Within a category, a value that was just added is preferred, because it is probably the old value under a new name.
func (t *Table) withCategories(f *connectors.FieldSchema) *Table {
	rows := slices.Clone(t.Rows)
	for _, c := range categories {
		for _, i := range t.rowsOf(f, c) {
			for _, text := range f.Categories[c] {
				if !t.HasLabel(0, text) {
					local, isNumber := value.ParseDecimal(text)
					if !isNumber || f.Kind != connectors.FieldNumber {
						local = value.Text(text)
					}
					rows[i].Tuples = append(slices.Clip(rows[i].Tuples), []value.Value{local})
				}
			}
		}
	}
	rank := func(tuple []value.Value) int {
		return slices.Index(append(slices.Clip(categories), ""), f.CategoryOf(LabelText(tuple[0])))
	}
	isGone := func(r Row) bool { return len(f.Values) > 0 && !slices.Contains(f.Values, LabelText(r.Tuples[0][0])) }
	for i, r := range rows {
		if r.Kind == RowList && isGone(r) {
			known := t.Rows[i].Tuples
			sorted := slices.Concat(r.Tuples[len(known):], known)
			slices.SortStableFunc(sorted, func(a, b []value.Value) int { return cmp.Compare(rank(a), rank(b)) })
			if f.CategoryOf(LabelText(sorted[0][0])) != connectors.CategoryCanceled {
				rows[i].Tuples = sorted
			}
		}
	}
	for i, r := range rows {
		if reader := t.indexOf(LabelText(r.Tuples[0][0])); r.Kind == RowWrite && reader >= 0 && isGone(r) {
			rows[i].Tuples = rows[reader].Tuples[:1]
		}
	}
	return NewTable(rows)
}

// rowsOf returns the indexes of the rows that should read the local values of category c. These are the rows that already list a
// value of c, or else of the broader category that includes c. If there are no such rows, rowsOf uses the row whose pact value
// is named like the broader category, such as "done".
func (t *Table) rowsOf(f *connectors.FieldSchema, c connectors.Category) []int {
	for _, text := range slices.Concat(f.Categories[c], f.Categories[c.Broad()]) {
		if found := t.listing(text); len(found) > 0 {
			return found
		}
	}
	switch i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Value.AsText() == string(c.Broad()) }); {
	case i < 0:
		return nil
	case t.Rows[i].Kind != RowList:
		return t.listing(LabelText(t.Rows[i].Tuples[0][0]))
	default:
		return []int{i}
	}
}

// listing returns the indexes of the rows that list a local value.
func (t *Table) listing(label string) (found []int) {
	for i, r := range t.Rows {
		if r.Kind == RowList && slices.ContainsFunc(r.Tuples, func(tuple []value.Value) bool { return LabelText(tuple[0]) == label }) {
			found = append(found, i)
		}
	}
	return found
}

// indexOf returns the index of the row that reads a local value, or -1.
func (t *Table) indexOf(label string) int { return append(t.listing(label), -1)[0] }

// Detour chooses the next status for a ticket when no known transitions lead from its status, from, to the goal, to. next lists
// the statuses that are one transition away. Detour returns "" if no status in next is suitable, or if the rule does not map by
// category. It prefers, in this order:
//   - A status that reads as the same pact value as the goal. Issue types have different workflows, so this ticket's workflow
//     may have Resolved in place of Done.
//   - A step toward the goal, such as In Progress between To Do and Done. Most systems reveal only the next transitions.
//   - A waiting or closed status that reads as the same pact value as the goal.
//
// A canceled status is never chosen.
func (r *Rule) Detour(from, to string, next []string) string {
	if !r.ByCategory || r.account == nil {
		return ""
	}
	f, goal := r.account, r.Table.indexOf(to)
	// The write expression has chosen this canceled status over the other statuses of its row, so they are not equivalent.
	if IsDerived(r) && f.CategoryOf(to) == connectors.CategoryCanceled {
		goal = -1
	}
	first := func(suits func(status string) bool, among ...connectors.Category) string {
		for _, c := range among {
			if i := slices.IndexFunc(f.Categories[c], func(s string) bool { return slices.Contains(next, s) && suits(s) }); i >= 0 {
				return f.Categories[c][i]
			}
		}
		return ""
	}
	isEquivalent := func(status string) bool { return goal >= 0 && r.Table.indexOf(status) == goal }
	// The statuses of a category are in no reliable order. But the usual status, such as In Progress, is listed first, and in a
	// workflow it comes before the other statuses, such as In Review.
	order := slices.Concat(f.Categories[connectors.CategoryOpen], f.Categories[connectors.CategoryWaiting], f.Categories[connectors.CategoryInProgress])
	position := func(status string) int {
		if f.CategoryOf(status).Broad() == connectors.CategoryDone {
			return len(order)
		}
		return slices.Index(order, status)
	}
	start, end := position(from), position(to)
	isStep := func(status string) bool {
		at := position(status)
		leavesPause := start == len(order) || f.CategoryOf(from) == connectors.CategoryWaiting
		staysOpen := f.CategoryOf(from) == connectors.CategoryOpen && f.CategoryOf(status) == connectors.CategoryOpen
		liesBetween := min(start, end) < at && at < max(start, end)
		advances := leavesPause || staysOpen || liesBetween
		return start >= 0 && end >= 0 && r.Table.indexOf(status) >= 0 && advances
	}
	return cmp.Or(
		first(isEquivalent, connectors.CategoryOpen, connectors.CategoryInProgress, connectors.CategoryDone),
		first(isStep, connectors.CategoryInProgress, connectors.CategoryOpen),
		first(isEquivalent, connectors.CategoryWaiting, connectors.CategoryClosed),
	)
}

// afterWaiting handles a ticket that has stopped waiting. base is the pact's value before the edit, and local has the new
// status. If ok is true, the edit is sent as v, which is in_progress.
//
// This matters if the new status stands for both open and in_progress, and would be sent as open. A system without a waiting
// status has shown the ticket as in progress, and must not move it back to the start. A status that is sent by a pair, as a
// value of its own, is left alone.
func (r *Rule) afterWaiting(base value.Value, local model.Tuple) (v value.Value, ok bool) {
	own, _ := r.Field.OwnValue(base.AsText())
	if r.Field.Type != pact.TypeEnum || base.AsText() != string(connectors.CategoryWaiting) && !category.Waits(own.Name) {
		return v, false
	}
	if _, paired := Paired(r, local); paired {
		return v, false
	}
	v, meanings := value.Text(string(connectors.CategoryInProgress)), r.Meanings(local)
	return v, slices.ContainsFunc(meanings, v.Equal) && (own.Name != "" || !slices.ContainsFunc(meanings, base.Equal))
}
