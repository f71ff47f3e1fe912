package builtin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file fits a connector's ready ticket binding to one account. The ready binding assumes the product's defaults, which are
// called stock here. An account may lack some fields, and has its own statuses and priorities. fitToAccount removes the rules
// for missing fields, and rebuilds the maps from the categories into which the connector has sorted the account's values.

// row is one row of a rule's map. A cell has one value for each local field.
type row struct {
	// name is the pact's value.
	name  string
	cells [][]string
	// writeOnly is true for a row of the form {write: VALUE}. It has a single cell, which another row reads.
	writeOnly bool
}

// rowCategories has, for each status and priority of the ticket pact, the categories whose values its row reads. The category
// that is best to write comes first.
var rowCategories = map[string][]connectors.Category{
	"open":        {connectors.CategoryOpen},
	"in_progress": {connectors.CategoryInProgress, connectors.CategoryWaiting},
	waiting:       {connectors.CategoryWaiting},
	"done":        {connectors.CategoryDone, connectors.CategoryClosed, connectors.CategoryCanceled},
	"low":         {connectors.CategoryLow},
	"normal":      {connectors.CategoryNormal},
	"high":        {connectors.CategoryHigh},
	"urgent":      {connectors.CategoryUrgent},
}

var (
	statusRows        = []string{"open", "in_progress", "done"}
	waitingStatusRows = []string{"open", "in_progress", waiting, "done"}
	priorityRows      = []string{"low", "normal", "high", "urgent"}
)

// fitter changes the body of a ready binding from the product's defaults to one sync and one account.
type fitter struct {
	ruletree.Rules
	account connectors.Schema
}

// dropRule removes a rule with the comment above it.
func (f fitter) dropRule(name string) {
	f.SetHeading("", "fields", name)
	f.RemoveRule(name)
}

// fitToAccount gives a ticket binding the account's fields, statuses and priorities.
func (f fitter) fitToAccount() {
	stock := f.Clone()
	for _, e := range stock.Node("fields").Entries() {
		if !slices.Contains([]string{"title", "comments", "attachments"}, e.Key) {
			f.fitRule(e.Key, e.Value)
		}
	}
	if f.isGoverned(stock.Rule("status")) {
		f.sendStatusOnly()
	}
}

// localsOf returns the local fields of a rule.
func localsOf(rule yamlfile.Node) []string {
	for _, key := range []string{"fields", "field"} {
		if n, ok := rule.Get(key); ok {
			return texts(n)
		}
	}
	return texts(rule)
}

// isGoverned reports whether only the system's own process may change the local field of a rule.
func (f fitter) isGoverned(rule yamlfile.Node) bool {
	return slices.ContainsFunc(f.account.Fields, func(s connectors.FieldSchema) bool { return s.Governed && slices.Contains(localsOf(rule), s.Name) })
}

// sendStatusOnly keeps other systems from changing the status and the resolution, and shows their status in a note.
func (f fitter) sendStatusOnly() {
	for _, name := range []string{"status", "resolution"} {
		f.SetInRule(name, "send", "direction")
		f.RemoveRule(name, "with")
	}
	f.RemoveTests()
	f.SetKey("on_change", []any{yamlfile.Line{{Key: "field", Value: "status"}, {Key: "note", Value: wording.StatusChanged}}})
}

// fitRule fits the rule of the pact field name to the account. It removes the rule if the account lacks a local field or cannot
// write it. A status that the system's own process governs keeps its rule.
func (f fitter) fitRule(name string, rule yamlfile.Node) {
	locals := localsOf(rule)
	fields := make([]connectors.FieldSchema, len(locals))
	for i, local := range locals {
		var ok bool
		if fields[i], ok = f.account.Field(local); !ok || fields[i].ReadOnly && !fields[i].Governed {
			f.dropRule(name)
			f.RemoveTests()
			return
		}
	}
	if table, ok := rule.Get("map"); ok {
		switch name {
		case "status", "priority":
			f.fitTable(name, parseRows(table, len(fields)), fields)
		case "type", "resolution":
			f.fitChoices(name, parseRows(table, 1), fields[0])
		}
		if len(fields) == 1 && len(fields[0].ValueIDs) > 0 {
			f.SetInRule(name, fields[0].ValueIDs, "ids")
		}
	}
	for _, e := range rule.Child("with").Entries() {
		f.fitConstants(name, e)
	}
}

// fitTable rebuilds the map of the status or the priority from the account's categories. stock has the rows of the ready
// binding, which stay if they already fit. fields has the rule's local fields.
func (f fitter) fitTable(name string, stock []row, fields []connectors.FieldSchema) {
	if slices.ContainsFunc(fields, func(s connectors.FieldSchema) bool { return len(s.Categories) == 0 }) {
		return
	}
	var rows []row
	switch {
	case name == "status":
		names := statusRows
		if slices.ContainsFunc(stock, func(r row) bool { return r.name == waiting }) {
			names = waitingStatusRows
		}
		if rows = categoryRows(names, &fields[0]); rows != nil && repeatsValues(stock) {
			shareWaitingStatuses(&rows[0], &rows[1], &fields[0], !slices.Contains(names, waiting))
		}
		if sameRows(rows, stock) {
			rows = nil
		}
	case hasStockValues(stock, fields): // the connector knows best what the product's own priorities mean
	case len(fields) == 1:
		rows = categoryRows(priorityRows, &fields[0])
	default:
		rows = matrixRows(&fields[0], &fields[1])
	}
	if rows != nil {
		f.RemoveTests()
		f.setRows(name, rows, fields)
	}
	if len(fields) == 1 {
		f.SetInRule(name, "category", "unmapped")
	}
}

// setRows replaces the map of a rule. Codes get their labels as a comment.
func (f fitter) setRows(name string, rows []row, fields []connectors.FieldSchema) {
	table := lists.Map(rows, func(r row) yamlfile.Pair { return r.pair(fields) })
	f.SetInRule(name, yamlfile.Block(table), "map")
}

// fitConstants fits the fields that are written together with one value of a rule, such as a resolution.
func (f fitter) fitConstants(name string, with yamlfile.Entry) {
	for _, e := range with.Value.Entries() {
		field, exists := f.account.Field(e.Key)
		switch done := field.Categories[connectors.CategoryDone]; {
		case exists && (len(field.Values) == 0 || slices.Contains(field.Values, e.Value.AsText())):
		case len(done) > 0:
			f.SetInRule(name, done[0], "with", with.Key, e.Key)
			f.RemoveTests()
		default:
			f.RemoveRule(name, "with", with.Key, e.Key)
			f.RemoveTests()
		}
	}
}

// categoryRows returns a row for each of names, with the values of f in that row's categories. If the account has no value for a
// row, the row writes the value of an adjacent row. The result is nil if a status field has nothing to write for done.
func categoryRows(names []string, f *connectors.FieldSchema) []row {
	rows := make([]row, len(names))
	for i, name := range names {
		rows[i].name = name
		for _, c := range rowCategories[name] {
			if c == connectors.CategoryWaiting && name != waiting && slices.Contains(names, waiting) {
				continue
			}
			at := i
			if c == connectors.CategoryWaiting && name != waiting && len(rows[i].cells) == 0 && len(rows[0].cells) > 0 {
				at = 0 // starting work must not put a ticket on hold
			}
			if c == connectors.CategoryCanceled && len(rows[i].cells) == 0 {
				return nil
			}
			for _, v := range f.Categories[c] {
				rows[at].cells = append(rows[at].cells, []string{v})
			}
		}
	}
	return fillEmptyRows(rows)
}

// repeatsValues reports whether a table lists a local value in several rows.
func repeatsValues(rows []row) bool {
	var all []string
	for _, r := range rows {
		if !r.writeOnly {
			all = append(all, slices.Concat(r.cells...)...)
		}
	}
	return len(lists.SortedSet(all)) < len(all)
}

// shareWaitingStatuses lists the waiting statuses in both the row open and the row inProgress. It is for a service desk in which
// each reply switches between Waiting for support and Waiting for customer. Such a switch neither starts nor stops the work.
//
// If all is false, the statuses of the category waiting are left out, because they have a row of their own.
func shareWaitingStatuses(open, inProgress *row, f *connectors.FieldSchema, all bool) {
	if open.writeOnly || inProgress.writeOnly || len(f.Categories[connectors.CategoryInProgress]) == 0 {
		return // the statuses already stand for both open and in_progress
	}
	for _, v := range f.Categories[connectors.CategoryOpen] {
		if category.Waits(v) {
			inProgress.cells = append(inProgress.cells, []string{v})
		}
	}
	if !all {
		return
	}
	for _, v := range f.Categories[connectors.CategoryWaiting] {
		open.cells = append(open.cells, []string{v})
	}
}

// fillEmptyRows makes each empty row write the value of the nearest row before it, or else after it.
func fillEmptyRows(rows []row) []row {
	for i := range rows {
		if len(rows[i].cells) > 0 {
			continue
		}
		neighbor := i - 1
		if i == 0 {
			neighbor = slices.IndexFunc(rows, func(r row) bool { return len(r.cells) > 0 })
		}
		rows[i].cells, rows[i].writeOnly = rows[neighbor].cells[:1], true
	}
	return rows
}

// matrixRows returns the rows of a priority that follows from two fields, such as impact and urgency. Two normal values give
// normal, and two high values give urgent. In each row, the most balanced combination comes first, and is therefore written.
func matrixRows(a, b *connectors.FieldSchema) []row {
	type cell struct {
		values []string
		spread int
	}
	cells := make([][]cell, len(priorityRows))
	for i, first := range priorityRows {
		for j, second := range priorityRows {
			at := min(max(i+j-1, 0), len(priorityRows)-1)
			for _, x := range a.Categories[connectors.Category(first)] {
				for _, y := range b.Categories[connectors.Category(second)] {
					cells[at] = append(cells[at], cell{[]string{x, y}, max(i-j, j-i) + 2*max(1-i-j, 0)})
				}
			}
		}
	}
	rows := make([]row, len(priorityRows))
	for i, name := range priorityRows {
		rows[i].name = name
		slices.SortStableFunc(cells[i], func(x, y cell) int { return cmp.Compare(x.spread, y.spread) })
		for _, c := range cells[i] {
			rows[i].cells = append(rows[i].cells, c.values)
		}
	}
	return fillEmptyRows(rows)
}

// hasStockValues reports whether the account still has the product's default values. Each field must either have exactly the
// values that stock uses for it, or list no values.
func hasStockValues(stock []row, fields []connectors.FieldSchema) bool {
	for i := range fields {
		used := map[string]bool{}
		for _, r := range stock {
			for _, cell := range r.cells {
				used[cell[i]] = true
			}
		}
		if values := fields[i].Values; len(values) > 0 && !slices.Equal(lists.SortedKeys(used), slices.Sorted(slices.Values(values))) {
			return false
		}
	}
	return true
}

// sameRows reports whether two tables read the same values and write the same values.
func sameRows(a, b []row) bool {
	return slices.EqualFunc(a, b, func(x, y row) bool {
		return x.name == y.name && x.writeOnly == y.writeOnly && slices.Equal(x.cells[0], y.cells[0]) &&
			slices.Equal(slices.Sorted(slices.Values(slices.Concat(x.cells...))), slices.Sorted(slices.Values(slices.Concat(y.cells...))))
	})
}

// texts returns the text of a scalar, or the texts in a list, including nested lists.
func texts(n yamlfile.Node) (all []string) {
	if text, ok := n.Text(); ok {
		return []string{text}
	}
	if n.Shape() == yamlfile.Scalar {
		return []string{n.Raw()}
	}
	for _, item := range n.Items() {
		all = append(all, texts(item)...)
	}
	return all
}

// parseRows returns the rows of a rule's map. width is the number of local fields.
func parseRows(table yamlfile.Node, width int) (rows []row) {
	for _, e := range table.Entries() {
		n, writeOnly := e.Value.Get("write")
		if !writeOnly {
			n = e.Value
		}
		rows = append(rows, row{e.Key, slices.Collect(slices.Chunk(texts(n), width)), writeOnly})
	}
	return rows
}

// pair returns the row as an entry of a map. fields has the rule's local fields.
func (r row) pair(fields []connectors.FieldSchema) yamlfile.Pair {
	var cells []any
	var labels []string
	for _, cell := range r.cells {
		if len(cell) > 1 {
			cells = append(cells, cell)
			continue
		}
		cells = append(cells, cell[0])
		if label := fields[0].ValueLabels[cell[0]]; label != "" && !strings.EqualFold(label, cell[0]) {
			labels = append(labels, label)
		}
	}
	out := yamlfile.Pair{Key: r.name, Value: cells, Comment: strings.Join(labels, ", ")}
	switch {
	case r.writeOnly:
		out.Value = yamlfile.Line{{Key: "write", Value: cells[0]}}
	case len(cells) == 1 && len(fields) == 1:
		out.Value = cells[0]
	}
	return out
}
