package adf

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/patch"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Patch writes newNodes as an edit of the previous document, which was parsed as oldNodes.
func Patch(oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	doc := elementOf(previous.Root)
	parts, atoms := patch.Plan(patch.Options{Accepts: accepts}, previous.Root, oldNodes, newNodes)
	p := patcher{previous: previous, atoms: atoms, ids: map[string]bool{}}
	p.collectIDs(doc)
	doc = doc.with(p.children(parts, doc)...)
	doc.Version = 1
	return encode(doc)
}

// accepts reports whether a node can hold the children of b. Tasks and decisions hold
// only inline content.
func accepts(o *tree.Origin, b *tree.Node) bool {
	switch elementOf(o).Type {
	case "taskList":
		return areTasks(b.Children)
	case "taskItem":
		return areTasks([]tree.Node{*b})
	case "decisionList":
		return !slices.ContainsFunc(b.Children, func(item tree.Node) bool {
			return item.Level != 0 || len(item.Children) != 1 || item.Children[0].Kind != tree.KindParagraph
		})
	case "listItem": // the checkbox is part of its first paragraph
		return b.Level == 0
	case "blockTaskItem", "codeBlock":
		return false
	}
	return true
}

// areTasks reports whether items are tasks with one paragraph and only further tasks.
func areTasks(items []tree.Node) bool {
	return !slices.ContainsFunc(items, func(item tree.Node) bool {
		return item.Level == 0 || slices.ContainsFunc(item.Children[1:], func(b tree.Node) bool { return b.Kind != tree.KindBulletList || !areTasks(b.Children) })
	})
}

type patcher struct {
	previous *tree.SourceInfo
	atoms    []*tree.Origin
	ids      map[string]bool // the localId attributes of the previous document
	next     int
	// displaced holds the block atoms that have not been written yet because their current parent
	// does not allow them.
	displaced []*tree.Origin
}

func (p *patcher) collectIDs(e *element) {
	p.ids[attr(e.Attrs, "localId")] = true
	for _, c := range e.Content {
		p.collectIDs(c)
	}
}

func (p *patcher) newID() string {
	for {
		p.next++
		if id := "task-" + strconv.Itoa(p.next); !p.ids[id] {
			return id
		}
	}
}

// children returns the content of the node in.
func (p *patcher) children(parts []patch.Part, in *element) []*element {
	var out []*element
	for i := range parts {
		switch c := &parts[i]; {
		case c.Rebuilt:
			out = append(out, p.rebuild(c.Origin, c.Children)...)
		case c.Origin == nil:
			out = p.restore(out, p.write(c.Blocks, in.Type), in.Type)
		case c.Blocks == nil:
			out = append(out, elementsOf(c.Origin)...)
		default:
			out = p.restore(out, []*element{elementOf(c.Origin).with(p.inlines(c.Blocks[0].Children)...)}, in.Type)
		}
		out = p.flushDisplaced(out, in.Type)
	}
	return withRequiredParagraph(out, in.Type)
}

// withRequiredParagraph adds the empty paragraph that the schema requires in an empty node, and before
// a list at the start of an item.
func withRequiredParagraph(content []*element, in string) []*element {
	if len(content) == 0 || in == "listItem" && strings.HasSuffix(content[0].Type, "List") {
		return slices.Insert(content, 0, &element{Type: "paragraph"})
	}
	return content
}

// rebuild returns the node of o with other children, and the nested task lists that follow it.
func (p *patcher) rebuild(o *tree.Origin, children []patch.Part) []*element {
	e := elementOf(o)
	content := p.children(children, e)
	if title := attr(e.Attrs, "title"); title != "" && o.Role == tree.RoleWrapper {
		title = ""
		if at := slices.IndexFunc(content, func(c *element) bool { return c.Type == typeTitle }); at >= 0 {
			title = content[at].plainText()
			content = withRequiredParagraph(slices.Delete(content, at, at+1), e.Type)
		}
		e = e.with()
		e.Attrs = maps.Clone(e.Attrs)
		e.Attrs["title"] = title
	}
	if e.Type == "taskItem" || e.Type == "decisionItem" || content[0].Type == typeInlines {
		return append([]*element{e.with(content[0].Content...)}, content[1:]...)
	}
	return []*element{e.with(content...)}
}

// plainText returns the words of a node, with the URL of each link.
func (e *element) plainText() string {
	return tree.PlainInlines(tree.OneLine(new(reader).inlines(nil, e.Content)))
}

// render returns the nodes that the writer produces for a block.
func (p *patcher) render(blocks ...tree.Node) []*element {
	w := writer{previous: p.previous}
	return w.blocks(tree.LocalizeAttachments(tree.ImageAsLabel, blocks), "")
}

func (p *patcher) inlines(children []tree.Node) []*element {
	return p.render(tree.Paragraph(children...))[0].Content
}

// write returns new blocks as children of a node of type in. The writer enforces the rules for each
// parent type, so the blocks are written inside a temporary parent of that type.
func (p *patcher) write(blocks []tree.Node, in string) (out []*element) {
	filler := tree.Paragraph(tree.Text("-"))
	switch in {
	case "doc", "expand", "layoutColumn", "bodiedExtension":
		return p.render(blocks...)
	case "taskList", "decisionList":
		for i := range blocks {
			item := &element{Type: "decisionItem", Attrs: map[string]any{"localId": "", "state": "DECIDED"}, Content: p.inlines(blocks[i].Children[0].Children)}
			if in == "taskList" {
				item.Type, item.Attrs["state"] = "taskItem", taskStates[blocks[i].Level]
			}
			out = append(append(out, item), p.write(blocks[i].Children[1:], "taskItem")...)
		}
		return out
	case "taskItem", "decisionItem":
		for i := range blocks {
			if blocks[i].Kind == tree.KindParagraph {
				out = append(out, p.render(blocks[i])...)
			} else {
				out = append(out, &element{Type: "taskList", Attrs: map[string]any{"localId": ""}, Content: p.write(blocks[i].Children, "taskList")})
			}
		}
		return out
	case "listItem":
		return p.write([]tree.Node{{Kind: tree.KindItem, Children: append([]tree.Node{filler}, blocks...)}}, "bulletList")[0].Content[1:]
	}
	switch blocks[0].Kind {
	case tree.KindItem:
		return p.render(tree.Node{Kind: tree.KindBulletList, Children: append([]tree.Node{{Kind: tree.KindItem, Children: []tree.Node{filler}}}, blocks...)})[0].Content[1:]
	case tree.KindCell:
		return p.write([]tree.Node{{Kind: tree.KindRow, Children: blocks}}, "table")[0].Content
	case tree.KindRow:
		return p.render(tree.Node{Kind: tree.KindTable, Children: append([]tree.Node{{Kind: tree.KindRow, Children: []tree.Node{{Kind: tree.KindCell}}}}, blocks...)})[0].Content[1:]
	}
	if in == "blockquote" {
		return p.render(tree.Node{Kind: tree.KindQuote, Children: blocks})[0].Content
	}
	return p.render(tree.Node{Kind: tree.KindPanel, Text: tree.Panels[0], Children: blocks})[0].Content
}

// restore appends new nodes, with atoms in place of their markers.
func (p *patcher) restore(out, nodes []*element, in string) []*element {
	for _, e := range nodes {
		if id, ok := e.Attrs["localId"].(string); ok && (id == "" || strings.HasPrefix(id, "task-")) && strings.Contains("taskList taskItem decisionItem", e.Type) {
			e.Attrs["localId"] = p.newID()
		}
		switch {
		case len(e.Content) == 0 || e.Type == "codeBlock":
			out = append(out, e)
		case inlineTypes[e.Content[0].Type]:
			out = p.restoreInlines(out, e, in)
		default:
			out = append(out, e.with(withRequiredParagraph(p.restore(nil, e.Content, e.Type), e.Type)...))
		}
		out = p.flushDisplaced(out, in)
	}
	return out
}

// restoreInlines appends a node with inline content. An atom that is a block splits a
// paragraph.
func (p *patcher) restoreInlines(out []*element, e *element, in string) []*element {
	var content []*element
	split := false
	flush := func() {
		if split {
			content = trimInlines(content)
		}
		if len(content) > 0 || e.Type != "paragraph" {
			out = append(out, e.with(joinTexts(content)...))
		}
		content = nil
	}
	for _, c := range e.Content {
		if c.Type != "text" {
			content = append(content, c)
		}
		for rest := c.Text; rest != ""; {
			before, atom, after := patch.CutMarker(rest, p.atoms)
			if rest = after; before != "" {
				content = append(content, &element{Type: "text", Text: before, Marks: c.Marks})
			}
			switch {
			case atom == nil:
			case atom.ADFParent != "":
				if p.displaced = append(p.displaced, atom); e.Type == "paragraph" {
					split = true
					flush()
					out = p.flushDisplaced(out, in)
				}
			case elementOf(atom).Type == "text":
				content = append(content, &element{Type: "text", Text: elementOf(atom).Text, Marks: slices.Concat(c.Marks, elementOf(atom).Marks)})
			default:
				content = append(content, elementOf(atom))
			}
		}
	}
	flush()
	return out
}

// flushDisplaced appends the displaced atoms if a node of type in allows them.
func (p *patcher) flushDisplaced(out []*element, in string) []*element {
	for len(p.displaced) > 0 {
		atom := p.displaced[0]
		holdsMedia := slices.Contains([]string{"listItem", "blockquote", "panel", "tableCell", "tableHeader", "expand", "nestedExpand", "layoutColumn"}, in)
		if in != "doc" && in != atom.ADFParent && (elementOf(atom).Type != "mediaSingle" || !holdsMedia) {
			break
		}
		out, p.displaced = append(out, elementOf(atom)), p.displaced[1:]
	}
	return out
}

// trimInlines removes the breaks and spaces at both ends of inline content.
func trimInlines(content []*element) []*element {
	isSpace := func(e *element) bool {
		return e.Type == "hardBreak" || e.Type == "text" && strings.TrimSpace(e.Text) == ""
	}
	for len(content) > 0 && isSpace(content[0]) {
		content = content[1:]
	}
	for len(content) > 0 && isSpace(content[len(content)-1]) {
		content = content[:len(content)-1]
	}
	return content
}

// joinTexts merges adjacent text nodes with the same marks.
func joinTexts(content []*element) (out []*element) {
	for len(content) > 0 {
		first, n := content[0], 1
		leaf, _ := parseText(first) // a link that represents an image stays a node of its own
		for n < len(content) && first.Type == "text" && leaf.Kind != tree.KindImage && content[n].Type == "text" && reflect.DeepEqual(content[n].Marks, first.Marks) {
			n++
		}
		if n > 1 {
			var text strings.Builder
			for _, e := range content[:n] {
				text.WriteString(e.Text)
			}
			first = &element{Type: "text", Text: text.String(), Marks: first.Marks}
		}
		out, content = append(out, first), content[n:]
	}
	return out
}
