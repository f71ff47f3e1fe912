package html

import (
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

var (
	sectionTags = scan.Set("tbody tfoot thead")
	// layoutTags lists the elements that a cell with one line of text cannot show.
	layoutTags = scan.Set("blockquote h1 h2 h3 h4 h5 h6 ol pre table ul")
)

// isDataTable reports whether a table holds data. E-mail also uses tables to lay out a
// page, and their cells are read as ordinary blocks. So are those of a malformed table.
func isDataTable(table *element) bool {
	rows, ok := tableRows(nil, table)
	if role := table.get("role"); !ok || role == "presentation" || role == "none" {
		return false
	}
	columns, header, structured, multiline := 0, false, false, false
	for _, row := range rows {
		cells := 0
		for _, cell := range row.children {
			if cell.isEmpty() {
				continue
			}
			if cell.name != "td" && cell.name != "th" || cell.contains(func(name string) bool { return name == "table" }) {
				return false
			}
			cells++
			header = header || cell.name == "th"
			structured = structured || cell.contains(func(name string) bool { return layoutTags[name] })
			lines := 0
			multiline = multiline || cell.contains(func(name string) bool {
				if blockTags[name] {
					lines++
				}
				return name == "br" || lines > 1
			})
		}
		columns = max(columns, cells)
	}
	return header || columns > 1 && !structured && (len(rows) > 1 || !multiline)
}

// tableRows appends the rows of a table or section. It reports false if that has other
// content.
func tableRows(rows []*element, e *element) (_ []*element, ok bool) {
	for _, c := range e.children {
		switch {
		case c.isEmpty(), c.name == "caption" && e.name == "table", c.name == "colgroup" && !c.block, c.name == "col":
		case c.name == "tr":
			rows = append(rows, c)
		case sectionTags[c.name]:
			if rows, ok = tableRows(rows, c); !ok {
				return nil, false
			}
		default:
			return nil, false
		}
	}
	return rows, true
}

// contains reports whether the name of a descendant matches.
func (e *element) contains(match func(name string) bool) bool {
	return slices.ContainsFunc(e.children, func(c *element) bool { return match(c.name) || c.contains(match) })
}

// table appends the caption and the rows of a data table.
func (r *reader) table(out []tree.Node, e *element, parent *tree.Origin) []tree.Node {
	table := r.container(parent, e, tree.KindTable)
	var spans tree.SpanGrid
	var section func(e *element, parent *tree.Origin)
	section = func(e *element, parent *tree.Origin) {
		for _, c := range e.children {
			switch {
			case c.name == "caption":
				out = r.blocks(out, []*element{c}, parent)
			case sectionTags[c.name] && !c.isHidden():
				section(c, r.record(parent, c, tree.RoleWrapper, 0))
			case c.name == "tr" && !c.isHidden():
				table.Children = append(table.Children, r.row(c, parent, &spans))
			default:
				r.record(parent, c, tree.RoleOpaque, 0)
			}
		}
	}
	section(e, table.Origin)
	return append(out, table)
}

func (r *reader) row(e *element, parent *tree.Origin, spans *tree.SpanGrid) tree.Node {
	row := r.container(parent, e, tree.KindRow)
	row.Children = make([]tree.Node, 0, len(e.children))
	for _, c := range e.children {
		if c.isEmpty() {
			r.record(row.Origin, c, tree.RoleOpaque, 0)
			continue
		}
		cell := r.container(row.Origin, c, tree.KindCell)
		if cell.Children = r.blocks(nil, c.children, cell.Origin); cell.Origin != nil {
			cell.Origin.Cell = cell.Children
		}
		columns, _ := strconv.Atoi(c.get("colspan")) // 0, which counts as 1, if it is no number
		rows, _ := strconv.Atoi(c.get("rowspan"))
		row.Children = spans.Place(row.Children, cell, columns, rows)
	}
	spans.EndRow()
	return row
}
